# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# rejoin.sh - raftctl join can be repeated, both after it was killed and with a configuration file
# that all members share.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

t_join_killed_refused() {
	local n=0 before
	create --force
	joins 2
	until [ -e "$TMP/node3/lib/g.snap.1" ]; do
		rm -rf "$TMP/node3"
		on_machine 3 "KILL_AT=$((++n)) LD_PRELOAD=$RAFT_TOOLS/module-kill.so \
			exec raftctl join g 10.77.0.1 --replace 2 <$TMP/token" || is $? 137 "the killed join"
	done
	for _ in 'with an empty log' 'without a log'; do
		before=$(find "$TMP/node3" -type f | sort)
		refused 1 'still running' joins 3 --replace 2
		is "$(find "$TMP/node3" -type f | sort)" "$before" "the files"
		rm -f "$TMP"/node3/lib/*
	done
	joins 3
	stop 3
	refused 1 'still running' joins 3 --replace 2
	ls "$TMP"/node3/{etc,lib}/g.place
}
t "a join that is killed and then refused leaves no note, but a member keeps its notes" t_join_killed_refused

deploy() { on_machine "$1" "cp $RAFT_DIR/g.conf /etc/raft"; }
is_deployed() { cmp "$RAFT_DIR/g.conf" "$TMP/node$1/etc/g.conf"; }
play() { deploy "$1"; on "$1" join g 10.77.0.1 "${@:2}"; }
# shared_group LOG: starts nodes 1 and 2 from the same configuration file, with the log path LOG.
shared_group() {
	RAFT_LOG=$1 raft_conf g 2 -s 1M
	deploy 1
	deploy 2
	boot 1 2
	ctl 1 propose kept
}

t_join_shared_file() {
	shared_group /var/lib/raft/g.%n.log
	play 2
	stop 2
	play 2
	is_deployed 2
	play 3 --address 10.77.0.3:7003
	cp "$TMP/node3/etc/g.conf" "$TMP/first"
	play 3
	cmp "$TMP/first" "$TMP/node3/etc/g.conf"
	stop 3
	deploy 3
	refused 2 'repeat raftctl join' on 3 up g
	refused 5 'repeat raftctl join' on 3 up g --boot --wait-address 1s
	play 3
	cmp "$TMP/first" "$TMP/node3/etc/g.conf"
	stop 3
	boot 3
	has_log 3 kept
	members_are 3 "1 voter 2 voter 3 voter"
}
t "a play that deploys the shared file and joins can be repeated on every node" t_join_shared_file

t_join_shared_refused() {
	shared_group /var/lib/raft/g.log
	queries_only 3
	refused 5 'repeat the command' play 3 --timeout 2s
	stop 3
	ns 3 nft flush ruleset
	play 3
	cp -a "$TMP/node3" "$TMP/node4"
	refused 1 'a copy of node 3' play 4
	is_deployed 4
	stopped 4
	ctl 1 member remove g 3
	sleep 3
	refused 1 'was removed' play 3
	is_deployed 3
}
t "the play finishes an interrupted join, but refuses a copy and a removed node" t_join_shared_refused 4
