# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# rejoin.sh - a join that is repeated, after a kill or with the members' shared file.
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
