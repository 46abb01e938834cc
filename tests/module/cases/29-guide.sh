# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# 29-guide.sh - the examples in README.md and Documentation/admin-guide.rst do what they say.

# example FILE SECTION N: the Nth example in that section of a document, for the lab's addresses.
example() {
	awk -v section="$2" -v n="$3" '
		$0 == section { there = NR }
		there && NR > there + 1 && /^[=-]+$/ { exit }
		there && /^    / { if (!inside) k++; inside = 1; if (k == n) print substr($0, 5); next }
		/./ { inside = 0 }' "$TOP/$1" | sed 's/192\.0\.2\./10.77.0./g' | grep . || fail "$1 has no example $3 in $2"
}
# guide I SECTION N: do at node I what the admin guide says.
guide() {
	example Documentation/admin-guide.rst "$2" "$3" >"$TMP/guide"
	# shellcheck disable=SC2016 # that shell knows $RAFT_TOOLS
	(cd "$TMP" && PATH=$RAFT_TOOLS:$PATH ns "$1" bash -euc '. ./guide')
}

# Each node has files of its own, as on a machine of its own.
t_readme() {
	local i pids=()
	mkdir -p /etc/raft /var/lib/raft
	example README.md "## Run it on three machines" 2 >"$TMP/genkey"
	PATH=$RAFT_TOOLS:$PATH bash -eu "$TMP/genkey"
	mv /etc/raft/demo.key "$TMP/"
	{
		echo 'mount -t tmpfs none /etc/raft && mount -t tmpfs none /var/lib/raft'
		echo "cp $TMP/demo.key /etc/raft/"
		example README.md "## Run it on three machines" 3
	} >"$TMP/readme"
	for i in 1 2 3; do
		PATH=$RAFT_TOOLS:$PATH ns $i unshare -m bash -eu "$TMP/readme" >"$TMP/readme.$i" &
		pids+=($!)
	done
	for i in "${pids[@]}"; do wait "$i" || fail "$(cat "$TMP"/readme.*)"; done
	for i in 1 2 3; do grep -qx 'set x = 1' "$TMP/readme.$i" || fail "node $i prints no log: $(cat "$TMP/readme.$i")"; done
	raft_level demo 1 2 3
	is "$(raft_log demo 2 | sort | uniq -c | xargs)" "3 set x = 1" "the log"
	ctl 3 status demo | grep -qE '^  keys     [0-9a-f]{8}$' || fail "it has no key: $(ctl 3 status demo)"
}
t "README: a cluster on three machines" t_readme

t_guide_restore() {
	local total conf=/etc/raft/demo.conf
	program=("$RAFT_TOOLS/example-total") file=''
	cluster demo 3 -s 1M SnapshotAt=5
	ones 1
	counter_at 1
	is "$(total 1 0)" 1 "the total before the load"
	ones 300
	until_true has_snapshot 1 0 || fail "node 1 has no snapshot: $(cat "$TMP/counter.1")"
	guide 1 "Backup and restore" 1
	total=$(cat "$TMP/backup")
	[ "$total" -gt 0 ] || fail "the backup is '$total'"
	raft_down demo 1 2 3
	rm "$RAFT_DIR"/demo.*

	mkdir -p /etc/raft /var/lib/raft "$TMP/2"
	printf '[Group]\nId = 99\nLog = %s\n[Peer]\nId = 1\nAddress = 10.77.0.1:7000\n' "$RAFT_DIR/%g.%n.log" >$conf
	guide 1 "Backup and restore" 2
	counter_at 1
	is "$(total 1 0)" "$total" "the total after the restore"
	printf '[Group]\nId = 99\nNode = 2\nListen = 10.77.0.2:7000\nLog = %s\n' "$RAFT_DIR/%g.%n.log" >"$TMP/2/demo.conf"
	ctl 2 join "$TMP/2/demo.conf" 10.77.0.1:7000
	counter_at 2
	is "$(total 2 1)" $((total + 1)) "the total at a node that joined"
	kill "${counters[@]}"
}
t "the admin guide: a backup is restored into a new group" t_guide_restore

# Keys are switched on, then changed: each node syncs after each step, as the guide has it. All
# nodes share /etc/raft here, so nothing has to be copied.
guide_step() {
	local i
	guide "$leader" "Switch keys on, or change the key" "$1"
	for i in $2; do guide "$i" "Switch keys on, or change the key" 2; done
}
all_new() { [ "$(ctl "$leader" show demo | grep -c "^  peer:.* key=$(ctl "$leader" show demo keys | cut -d' ' -f1)\$")" = 3 ]; }
t_guide_keys() {
	local others id i conf=/etc/raft/demo.conf
	mkdir -p /etc/raft /var/lib/raft
	RAFT_ET=2s cluster demo 3
	others=$(others 3 "$leader")
	sed 's|^\[Group\]|&\nKeys = /etc/raft/demo.key|' "$RAFT_DIR/demo.conf" >$conf
	guide_step 1 "1 2 3"
	guide_step 3 "$others $leader"
	until_true all_new || fail "not all send with the key: $(ctl "$leader" status demo)"
	id=$(ctl 1 show demo keys)
	for i in $others; do ctl "$i" read demo >/dev/null; done
	guide_step 4 "$leader $others"
	is "$id" "$(ctl 2 show demo keys) none" "keys before the last step"

	example Documentation/admin-guide.rst "Switch keys on, or change the key" 1 |
		sed 's/^echo none > old .*: //' >"$TMP/change"
	(cd "$TMP" && PATH=$RAFT_TOOLS:$PATH bash -euc '. ./change')
	for i in 1 2 3; do guide $i "Switch keys on, or change the key" 2; done
	guide_step 3 "$others $leader"
	until_true all_new || fail "not all send with the new key: $(ctl "$leader" status demo)"
	for i in $others; do ctl "$i" read demo >/dev/null; done
	guide_step 4 "$leader $others"
	isnt "$(ctl 3 show demo keys)" "${id% none}" "the key after the change"
	ctl 1 propose -g demo sealed >/dev/null
	same_logs demo 1 2 3
	rm /etc/raft/demo.*
}
t "the admin guide: keys are switched on and changed" t_guide_keys

# Members pass the filter, and nobody else does.
t_guide_filter() {
	local i
	RAFT_ET=2s cluster demo 3
	for i in 1 2 3; do guide $i Security 1; done
	ctl "$leader" transfer demo >/dev/null
	ctl 1 propose -g demo filtered >/dev/null
	mkdir "$TMP/4"
	printf '[Group]\nNode = 4\nListen = 10.77.0.4:7000\nLogSize = 1M\nLog = %s\n' "$RAFT_DIR/%g.%n.log" >"$TMP/4/demo.conf"
	refused 5 . ctl 4 join "$TMP/4/demo.conf" 10.77.0.1:7000 --timeout 3s
	guide 1 Security 2
}
t "the admin guide: a packet filter that lets in members only" t_guide_filter 4
