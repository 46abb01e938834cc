# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# playbook.sh - create and join on machines that are members, clones, or have leftover files.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

t_join_after_restore() {
	three
	ctl 1 backup g "$TMP/backup"
	stop 2 3
	wipe 1
	on 1 restore g "$TMP/backup" >"$TMP/token"
	refused 2 'another group.*Which group has the data' on 2 join g 10.77.0.1 "<$TMP/token"
	refused 2 'another group' on_machine 2 "{ sleep 1; cat $TMP/token; } | raftctl join g 10.77.0.2"
	cksum "$TMP"/node2/*/* >"$TMP/before"
	refused 5 'no answer' on 2 join g 10.77.0.1
	sed 1d "$TMP/node2/etc/g.conf" >"$TMP/g.conf"
	refused 5 'no answer' on 2 join "$TMP/g.conf" 10.77.0.1 --timeout 5s
	cksum "$TMP"/node2/*/* | cmp - "$TMP/before"
	# The join is directed at this machine's own address. Only the local node of the old group
	# can reply there, so raftctl starts that node. The join must fail and stop the node again.
	refused 5 'no leader' on 2 join g 10.77.0.2
	stopped 2
	rm "$TMP"/node2/*/g.*
	joins 2
	members_are 2 "1 voter 2 voter"
}
t "a join with the files of a replaced group does not restart that group" t_join_after_restore

t_join_member() {
	create
	stop 1
	joins 1
	joins 2
	stop 2
	sleep 5
	# The group cannot elect a leader until node 2 runs, so the join must not wait for one
	# first.
	joins 2
	ctl 1 set g Join=off
	ctl 2 set g Join=off
	joins 2
	is "$(on_machine 2 "echo ssh raft1-b | { raftctl join g 10.77.0.1 >&2; cat; }")" "ssh raft1-b" "the rest of stdin"
	on_machine 2 "mkfifo $TMP/idle; raftctl join g 10.77.0.1 <>$TMP/idle"
	ctl 1 set g Join=on
	ctl 2 set g Join=on
	joins 3
	queries_only 3
	sleep 10
	refused 5 'hears no leader' joins 3
}
t "join on a member succeeds if, and only if, the node works" t_join_member

t_create_on_member() {
	local id
	three
	id=$(ctl 1 show g group_id)
	ctl 1 backup g "$TMP/backup"
	# Another group on this machine, running or stopped, does not block create.
	on 3 create second --log-size 1M
	stop 3
	on 3 create third --log-size 1M
	mv "$TMP/node3/etc/g.conf" "$TMP"
	refused 1 'counts this machine as its node 3' on 3 create fourth --log-size 1M
	mv "$TMP/g.conf" "$TMP/node3/etc"
	boot 3
	wipe 1
	refused 1 "counts this machine as its node 1.*$id" create
	refused 1 'counts this machine as its node 1' on 1 restore g "$TMP/backup"
	untouched 1
	create --force
	status_says 1 "WARNING  group $id expects a node here"
	klog_gets 'counts this machine as node 1 of group'
	stop 2 3
	sleep 6
	is "$(ctl 1 show g stray_group)" 0x0000000000000000 "the stray group, after it has stopped"
}
t "create and restore refuse a reinstalled member, and the status shows the calls" t_create_on_member

t_create_on_leaderless_member() {
	create --address fd77::1
	via=fd77::1 joins 2
	wipe 1
	sleep 10
	refused 1 'node 2 calls from \[fd77::2]:7000' create
}
t "... also over IPv6, and without a leader" t_create_on_leaderless_member 2

# use_keys FILE...: installs the keys from these files on the running nodes 1 and 2.
use_keys() {
	local i
	for i in 2 1; do
		(cd "$TMP" && cat "$@" >"node$i/etc/g.key")
		on $i sync g
	done
	sleep 3
}
t_join_old_key() {
	local key=$TMP/node2/etc/g.key
	three
	stop 3
	cp "$key" "$TMP/old"
	ctl 1 genkey >"$TMP/new"
	use_keys old new
	use_keys new old
	joins 2
	use_keys new
	refused 2 'token seems outdated.  Keep the file.*raftctl token g' joins 2
	rm "$key"
	refused 5 'current key' joins 2
	[ ! -e "$key" ] || fail "the revoked key was installed"
	on 1 token g >"$TMP/token"
	joins 2
	cmp "$key" "$TMP/new"
	refused 2 'g.key is outdated: move it away' joins 3
	rm "$TMP/node3/etc/g.key"
	joins 3
}
t "after a key rotation, join tells an old token from an old key file" t_join_old_key

t_join_clone() {
	three
	cp -a "$TMP/node2" "$TMP/node4"
	refused 1 'a copy of node 2, which runs at 10.77.0.2' joins 4
	refused 1 'a copy of node 2' joins 4 --address 10.77.0.4
	sed -i s/10.77.0.2/10.77.0.4/ "$TMP/node4/etc/g.conf"
	refused 1 'a copy of node 2' joins 4 --address 10.77.0.4
	sed 1d "$TMP/node4/etc/g.conf" >"$TMP/g.conf"
	refused 1 'a copy of node 2' on 4 join "$TMP/g.conf" 10.77.0.1
	stopped 4
	shows_now 1 alarm none
	boot 4
	refused 1 'a copy of node 2' joins 4
	stop 2 4
	refused 1 'If the node has moved here' joins 4
	boot 2
	refused 2 'Listen differs' joins 2 --address 10.77.0.2:7001
	# A cloned machine that has a member's configuration, but not its log, joins as a new node.
	rm "$TMP"/node4/lib/*
	cp "$TMP"/node{2,4}/etc/g.conf
	joins 4
	members_are 4 "1 voter 2 voter 3 voter 4 voter"
}
t "join refuses a copy of a member" t_join_clone 4

t_clone_is_no_wrong_key() {
	three
	pull 3
	cp -a "$TMP/node3" "$TMP/node4"
	ns 4 ip addr flush dev eth0
	ns 4 ip addr add 10.77.0.3/24 dev eth0
	boot 4
	ctl 4 propose -t 60s one
	pull 4
	mend 3
	status_says 1 'refused .* from an earlier start'
	! grep 'wrong key' "$TMP/page" || fail "the key is right"
}
t "the datagrams of a node that a copy has shut out do not count as a wrong key" t_clone_is_no_wrong_key 4

t_join_floating_address() {
	local i
	for i in 1 2; do
		on $i create own$i --log-size 1M --address "10.77.0.$i:7001"
		on $i lead own$i --address "10.77.0.10$i/24%eth0" &
		until_true ip -n n$i route replace 10.77.0.0/24 dev eth0 src "10.77.0.10$i" 2>/dev/null
	done
	refused 2 'moves with raftctl lead' create --address 10.77.0.101
	on 1 create unrouted --log-size 1M | grep 'at 10.77.0.1:7000'
	ip -n n1 route add default via 10.77.0.9 src 10.77.0.101
	create
	joins 2
	is "$(ctl 1 member list g | cut -f3 | xargs)" "10.77.0.1:7000 10.77.0.2:7000" "the addresses"
}
t "create and join never take a floating address" t_join_floating_address 2

t_token_forms() {
	local token form
	create
	token=$(on 1 token g)
	for form in '%s\xc2\xa0' '\xe2\x80\x9c%s\xe2\x80\x9d' '\xef\xbb\xbf%s\r\n' 'raft1-a: %s'; do
		# shellcheck disable=SC2059
		printf "$form" "$token" >"$TMP/token"
		joins 1
	done
	for form in UTF-16 UTF-16LE UTF-16BE; do
		iconv -t $form <<<"$token" >"$TMP/token"
		refused 2 'the token is in UTF-16: save the file as UTF-8' joins 1
		refused 2 'stdin: the token is in UTF-16' on 1 join g 10.77.0.1 "<$TMP/token"
	done
	# NUL bytes without a token are not UTF-16, as in a loop over the output of find -print0.
	on 1 join g 10.77.0.1 "</dev/zero"
	printf '%s\xe2\x80\x93%s\n' "${token:0:30}" "${token:31}" >"$TMP/token"
	refused 2 'non-ASCII character' joins 1
	refused 2 'stdin: the token is incomplete' on 1 join g 10.77.0.1 "<<<${token:0:40}"
}
t "a token is found between curly quotes, and refused in UTF-16" t_token_forms 1
