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
warnings() {
	refused 124 '' ns 1 timeout 1 "$RAFT_TOOLS/raftctl" lead g --check "$1" -- sleep 600
	or_none grep -c 'also matches' "$TMP/err"
}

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

# As on RHEL, /bin/sh is bash, which replaces itself with a simple command.
t_check_on_hung_disk() {
	rm -rf /run/raft
	cluster g 1
	part db 0 1
	trap 'dmsetup resume db' EXIT
	ns 1 unshare -m bash -c 'mount --bind /bin/bash /bin/sh && exec "$@"' - "$RAFT_TOOLS/raftctl" lead g \
		--stop 1s --post-up true --check 'dd if=/dev/mapper/db count=1 bs=4k iflag=direct status=none' &
	reports 1 running
	dmsetup suspend --noflush --nolockfs db
	sleep 20
	reports 1 degraded
	is "$(pgrep -cx dd)" 1 "the number of hung checks"
	dmsetup resume db
	reports 1 running
}
t "a simple check that cannot be killed is not started again" t_check_on_hung_disk 1
