# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# rights.sh - what users other than root may do.
# machine: vm

# as_group GID PROGRAM ARGS...: runs PROGRAM on node 1 as an unprivileged user in Unix group GID.
as_group() {
	local gid=$1 program=$2
	shift 2
	[ -e "$TMP/$program" ] || cp "$RAFT_TOOLS/$program" "$TMP/"
	ns 1 setpriv --reuid 65534 --regid "$gid" --clear-groups "$TMP/$program" "$@"
}
# may_state GID: succeeds if this Unix group may take a snapshot and report results.
may_state() {
	as_group "$1" raftctl propose -g g next >/dev/null
	as_group "$1" raftctl snapshot g --empty --force >/dev/null && as_group "$1" module-probe applied g
}
may_not_state() {
	as_group "$1" raftctl propose -g g next >/dev/null || fail "group $1 may not propose any more"
	refused 1 'StateGroup' as_group "$1" raftctl snapshot g --empty --force
	refused 1 'EPERM' as_group "$1" module-probe applied g
}

t_state_group() {
	cluster g 1
	chmod 666 /dev/raft
	# By default, any user with write access may act as the state machine.
	may_state 4242 || fail "an ordinary user's state machine is refused"
	ctl 1 set -g g StateGroup=4242
	may_state 4242 || fail "a member of the group of users is refused"
	may_not_state 4243
	ctl 1 snapshot g --empty --force >/dev/null || fail "root is refused"
	is "$(ctl 1 showconf g | grep StateGroup)" "StateGroup = 4242" "the setting"
	ctl 1 set -g g StateGroup=root
	may_not_state 4242
	# Start with StateGroup in the configuration file, then remove it with sync.
	raft_down g 1
	sed -i 's/^LogSize/StateGroup = 4243\n&/' "$RAFT_DIR/g.conf"
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	may_not_state 4242
	may_state 4243 || fail "the group of users in the file is refused"
	sed -i '/^StateGroup/d' "$RAFT_DIR/g.conf"
	ctl 1 sync "$RAFT_DIR/g.conf" >"$TMP/sync"
	is "$(cat "$TMP/sync")" "StateGroup = any" "what sync has changed"
	may_state 4242 || fail "the right does not come back"
}
t "who may speak for the state machine: any writer, or a group of users" t_state_group 1
