# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154 # variables that are shared with the driver
# once.sh - examples/once.c applies each command once, and its outcomes are true.
#
# Each node has two writers. A gate holds them until the next fault has begun: one writer before it
# opens its session, and the other before it proposes. The group has no state machine. Instead,
# make_room copies the commands to a file, and then drops them.

# shellcheck source=tests/module/tour/writer.sh
. "$TOUR/writer.sh"
ROLES='opener proposer'

set_up() { exec {gate}>"$TMP/gate"; }
once_at() { ns "$1" env LD_PRELOAD="$RAFT_TOOLS/module-gate.so" GATE="$TMP/gate" GATE_AT="$at" "$ONCE" /dev/raft "$2"; }
run_opener() { at=session write_next "$1" 1; }
run_proposer() { at=propose PADDING=" ${FILLER:0:6000}" write_next "$1" 2; }
progress() { appended "$1"; }

before_fault() { make_room; flock "$gate"; doze $((PAUSE + 2)); }
fault_began() { flock -u "$gate"; }

# Each pending proposal enters the log after the repair, so a writer must not have more than one.
outage_ends() {
	local i
	for i in 1 2 3; do
		[ "$(raft_get $GROUP $i pending)" -le 2 ] || fail "retries pile up: node $i has $(raft_get $GROUP $i pending) pending"
	done
}

copied=0
copy_commands() {
	local from=$((copied + 1)) source
	source=$(raft_leader $GROUP 1 2 3)
	copied=$(raft_get $GROUP "$source" applied)
	epoch
	ctl "$source" tail --no-follow --local --long --from $from |
		awk -v epoch="$epoch" -v last="$copied" '$1 <= last && $4 ~ /^[0-9]+$/ { print epoch, $1, $4 }' >>"$TMP/applied"
}
# A node that is down, lags or has nothing new refuses the snapshot.
make_room() {
	local i
	copy_commands
	for i in 1 2 3; do ctl $i snapshot $GROUP --empty --index "$copied" &>/dev/null || :; done
}

# The writers are frozen, so that none of their commands is taken for the backup's.
before_restore() { copy_commands; signal STOP 1 2 3; }
after_restore() { copied=$(ctl 1 read); signal CONT 1 2 3; }

judge() {
	finish opener proposer
	copy_commands
	judge_appends "$TMP/applied"
}

# --- Advice that does not work -----------------------------------------------

RETRY_EACH_TIMEOUT='s/^#define FOREVER .*/#define FOREVER 0/'

# Retry after each timeout, and take any other error for "never". When the retries have used up the
# node's room, that error is EAGAIN, and the earlier attempts commit after the repair.
variant_never_after_eagain() {
	rejected 'not linearizable' cut
	SETTINGS=('MaxUncommitted = 16K')
	weaken once.c "$RETRY_EACH_TIMEOUT" \
		's/if (!ioctl(dev, RAFT_IOC_PROPOSE, p))/while (ioctl(dev, RAFT_IOC_PROPOSE, p)) if (errno != ETIMEDOUT) err(1, "propose");/'
	ONCE=$weakened
	outage_ends() { :; }
}

variant_retries_proposal() {
	rejected 'retries pile up' cut
	weaken once.c 's/p = { .size = sizeof(p), .timeout_ms = FOREVER/p = { .size = sizeof(p)/' \
		's/if (!ioctl(dev, RAFT_IOC_PROPOSE, p))/while (ioctl(dev, RAFT_IOC_PROPOSE, p) \&\& errno == ETIMEDOUT); if (p->index)/'
	ONCE=$weakened
}

variant_retries_session() {
	rejected 'retries pile up' cut
	weaken once.c 's/sizeof(session), .timeout_ms = FOREVER/sizeof(session)/' \
		's/if (ioctl(dev, RAFT_IOC_SESSION, &session))/while (ioctl(dev, RAFT_IOC_SESSION, \&session)) if (errno != ETIMEDOUT)/'
	ONCE=$weakened
}

# After a timeout, look for the command on another node, after a barrier, and repeat it there.
variant_looks_first() {
	rejected 'not linearizable' mute
	once_at() {
		local other=$(($1 % 3 + 1))
		ctl "$1" propose "$2" && return
		ctl $other read >/dev/null && ! ctl $other tail --no-follow --local | grep -qxF "$2" || return 3
		ctl $other propose "$2"
	}
	outage_ends() { :; }
}

variant_forgets_undecided() {
	rejected 'not linearizable' evicted
	weaken once.c '/undecided |= /d'
	ONCE=$weakened
}
