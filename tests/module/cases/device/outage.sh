# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# outage.sh - what the kernel log, raftctl tail and libraftko do on a node that has lost touch.
# machine: um

lost_leaders() { klog_since "$count" | grep -c "g: node $1 has lost its leader" || :; }

t_lost_leader_logged() {
	local i term
	cluster g 3
	term=$(raft_get g "$leader" term)
	is "$(lost_leaders .)" 0 "lost leaders before the first election"
	pull 1 2 3
	sleep 100
	for i in 1 2 3; do
		klog_has "g: node $i has lost its leader: node $leader led in term $term\$"
		is "$(lost_leaders $i)" 1 "the lines of node $i in one outage"
	done
	mend 1 2 3
	leader=$(raft_wait_leader g 1 2 3)
	klog_gets "g: node $leader became the leader in term $(raft_get g "$leader" term)\$"
	raft_down g "$((leader % 3 + 1))"
	is "$(lost_leaders .)" 3 "the lines after a stop"
}
t "the kernel log says once when a node has lost its leader" t_lost_leader_logged

t_handover_not_lost() {
	local old
	cluster g 5
	ctl 1 transfer g $((leader % 5 + 1))
	old=$(raft_wait_leader g 1 2 3 4 5)
	ctl "$old" down g
	sleep 10
	raft_up g "$old"
	leader=$(raft_wait_leader g 1 2 3 4 5)
	member "$leader" demote "$leader"
	sleep 10
	is "$(lost_leaders .)" 0 "lost leaders after a transfer, a stop and a demotion"
	old=$(raft_wait_leader g 1 2 3 4 5)
	ctl "$old" down g --no-transfer
	klog_gets "has lost its leader: node $old led"
}
t "a hand-over logs no lost leader, but a stop without one does" t_handover_not_lost 5

# The successor's disk hangs, so it cannot store its own vote.
t_handover_fails() {
	local term
	part t2 0 1
	raft_conf g 2
	raft_up g 1
	ctl 2 up "$RAFT_DIR/g.conf" --node 2 --log /dev/mapper/t2
	until_true ctl 1 transfer g 1
	sleep 10
	term=$(raft_get g 1 term)
	dmsetup suspend --noflush --nolockfs t2
	trap 'dmsetup resume t2' EXIT
	! ctl 1 transfer g 2 || fail "the transfer has succeeded"
	klog_gets "node 1 has lost its leader: node 1 led in term $term\$"
	klog_gets "node 2 has lost its leader: node 1 led in term $term\$"
}
t "a hand-over that leaves no leader is logged as a lost leader" t_handover_fails 2

tail_from() { ctl "$1" tail --no-follow --from "${@:2}"; }

t_tail_beyond_end() {
	local last lags
	cluster g 3
	patient g
	lags=$((leader % 3 + 1))
	last=$(ctl $lags propose one)
	is "$(errors tail_from $lags $((last + 1)))" "" "the warnings at the end of the log"
	refused 1 "the log ends at index $last" tail_from $lags $((last + 2))
	is "$(output cat "$TMP/out")" "" "stdout"

	# This node still knows a leader, but cannot tell that the index exists.
	pull $lags
	lines more 5 | propose g "$leader" -q
	is "$(errors tail_from $lags $((last + 4)) --local)" "" "the warnings on a node that lags"
	is "$(tail_from $lags "$last" --local)" one "the log without a quorum"
}
t "raftctl tail refuses an index beyond the log, unless the node may lag" t_tail_beyond_end

t_tail_after_retention() {
	cluster g 1 RetainEntries=10
	lines old 200 | propose g 1 -q
	until_true at_least 1 first 100
	succeeds_saying 'the commands up to [0-9]+ are gone' tail_from 1 1
}
t "raftctl tail does not claim that retention keeps commands in a snapshot" t_tail_after_retention 1

# Builds "client MS", which opens a session. After each MS without one, it reopens its handle.
build_session_client() {
	cc -I"$TOP/tools/libraftko" -xc -o "$TMP/client" - -L"$RAFT_TOOLS" -Wl,-rpath,"$RAFT_TOOLS" -lraftko <<-'END'
		#include <errno.h>
		#include <stdlib.h>
		#include <raftko.h>

		static void done(void *opened, const struct raftko_reply *reply)
		{
			*(int *)opened = reply->outcome == RAFTKO_DONE;
			if (reply->error && reply->error != -ETIMEDOUT)
				exit(1);
		}

		int main(int argc, char **argv)
		{
			int opened = 0;
			struct raftko_request q = { .size = sizeof(q), .timeout_ms = atoi(argv[1]), .done = done, .arg = &opened };
			struct raftko *r;

			while (!opened) {
				if (raftko_open(&r, "g", NULL, NULL) || raftko_session(r, &q) || raftko_wait(r))
					return 1;
				raftko_close(r);
			}
		}
	END
}

t_openings_wait() {
	local node before patient_client
	build_session_client
	lab_static_arp
	RAFT_ET=1s cluster g 3
	node=$((leader % 3 + 1))
	before=$(raft_get g "$leader" sessions)
	ns $node tc qdisc add dev eth0 root netem loss 100%
	ns $node "$TMP/client" 3600000 &
	patient_client=$!
	ns $node "$TMP/client" 15000 &
	sleep 200
	isnt "$(raft_get g $node leader)" 0 "the leader that the mute node hears"
	[ "$(raft_get g $node pending)" -le 2 ] || fail "$(raft_get g $node pending) openings are pending"
	is "$(for pid in $(ip netns pids n$node); do ls /proc/"$pid"/task; done | awk 'END { print NR <= 5 }')" 1 "few threads"
	ns $node tc qdisc del dev eth0 root
	all_succeed $patient_client $!
	[ "$(raft_get g "$leader" sessions)" -le $((before + 4)) ] || fail "$(raft_get g "$leader" sessions) sessions"
}
t "libraftko's session openings do not pile up on a node that cannot send" t_openings_wait

t_opening_on_witness() {
	build_session_client
	lab_static_arp
	RAFT_ET=1s raft_conf g 3
	sed -i '/^Id = 3$/a Witness = yes' "$RAFT_DIR/g.conf"
	raft_up g 1 2 3
	raft_wait_leader g 1 2 3 >/dev/null
	ns 3 tc qdisc add dev eth0 root netem loss 100%
	ns 3 "$TMP/client" 3600000 &
	sleep 15
	ns 3 tc qdisc del dev eth0 root
	all_succeed $!
}
t "a witness, which refuses barriers, still opens a session after a timeout" t_opening_on_witness
