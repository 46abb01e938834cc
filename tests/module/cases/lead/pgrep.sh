# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# pgrep.sh - raftctl lead: checks and hooks that search the arguments of all processes.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

# save_check CHECK: saves a service with this health check. The pkill in its hook would kill the
# hook's own shell if the hook's text appeared in that shell's arguments.
save_check() {
	on_machine 1 "exec raftctl lead g --enable --stop 1s --post-up 'pkill -f old.cfg; :' --check \"$1\"" 2>"$TMP/said"
}

t_pgrep_check() {
	local server
	rm -rf /run/raft
	cluster g 1
	(exec -a 'server -f web.cfg' sleep 1d) &
	server=$!
	save_check "cd / && false || pgrep -f 'f web.cfg' | grep -q . # a comment"
	on_machine 1 'exec raftctl lead g --saved' 2>"$TMP/keeper.1" &
	sleep 4
	reports 1 running
	! grep 'also matches' "$TMP"/{said,keeper.1} || fail "a needless warning"
	kill $server
	sleep 3
	reports 1 degraded
}
t "a compound check with pgrep -f fails once its server is gone" t_pgrep_check 1

# warnings CHECK: runs raftctl lead with this health check, and counts its "also matches" warnings.
warnings() { ns 1 timeout 1 "$RAFT_TOOLS/raftctl" lead g --check "$1" -- sleep 600 2>&1 | grep -c 'also matches' || :; }

t_pgrep_warning() {
	local check
	cluster g 1
	for check in 'pgrep -f web.cfg' 'true&&/bin/pkill -0 --full "a b" 2>/dev/null' "pgrep -u root -if '[S]leep 6'"; do
		is "$(warnings "$check")" 1 "the warnings for $check"
	done
	for check in 'pgrep sleep; test -f x' "pgrep -f '^sleep'" 'pgrep -f [w]eb' "pgrep -xf 'sleep 600'" "pgrep -f '("; do
		is "$(warnings "$check")" 0 "the warnings for $check"
	done
	save_check "pgrep -f ' g '"
	grep 'also matches' "$TMP/said" || fail "no warning for a pattern that matches the group's name"
}
t "a pattern that matches the keeper's own arguments gets a warning, and no other does" t_pgrep_warning 1
