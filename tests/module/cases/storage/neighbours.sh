# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# neighbours.sh - the I/O scheduling classes of the log's writes and reads. `make latency` measures
# the effect of the writes' class.
# machine: um

# shellcheck source=tests/module/scrub.sh
. "$TOP/tests/module/scrub.sh"

log_thread() { pgrep '^raft_wal/'; }
io_class() { ionice -p "$(log_thread)"; }

t_io_class() {
	cluster g 1
	is "$(io_class)" "best-effort: prio 0" "the default I/O class"
	ionice -c 1 -n 2 -p "$(log_thread)"
	ctl 1 propose -g g x
	is "$(io_class)" "realtime: prio 2" "the I/O class after ionice and a write"
	raft_down g 1
	raft_unload
	refused 1 'Invalid' insmod "$RAFT_KO" realtime_io=maybe
	insmod "$RAFT_KO" realtime_io=1
	raft_up g 1
	is "$(io_class)" "realtime: prio 4" "the I/O class with realtime_io"
	echo 0 >/sys/module/raft/parameters/realtime_io
	raft_down g 1
	raft_up g 1
	is "$(io_class)" "best-effort: prio 0" "the I/O class after the parameter was cleared"
}
t "the log is written in the real-time I/O class only on request" t_io_class 1

REQUESTS=/sys/kernel/tracing/events/block/block_rq_issue

read_log() { ns 1 ionice "$@" "$RAFT_TOOLS/raftctl" tail g --no-follow; }

# read_priorities COMMAND...: prints the priorities of the disk's reads during the command.
read_priorities() {
	: >/sys/kernel/tracing/trace
	echo 1 >$REQUESTS/enable
	"$@" >/dev/null
	echo 0 >$REQUESTS/enable
	sed -nE 's/.* RS? .* (\w+,[0-9]+,[0-9]+) \[.*/\1/p' /sys/kernel/tracing/trace | sort -u
}

t_idle_reader() {
	grep -q ioprio $REQUESTS/format || lacking vm "I/O priority in the trace"
	part t1 0 4
	RAFT_LOG=/dev/mapper/t1 window_cluster 1
	window_text old 1000 | propose g 1 -q --batch 50
	until_true window_moved 1
	is "$(read_priorities read_log -c 3)" be,0,7 "the reads of an idle-class reader"
	is "$(read_priorities read_log -c 2 -n 1)" be,0,1 "the reads of a best-effort reader"
}
t "old entries are never read in the idle I/O class, which could hold up a write" t_idle_reader 1

t_scrub_io_class() {
	grep -q ioprio $REQUESTS/format || lacking vm "I/O priority in the trace"
	part t1 0 4
	RAFT_LOG=/dev/mapper/t1 cluster g 1
	ionice -c 1 -n 2 -p "$(log_thread)"
	churn 1 10
	hurry 1
	more_scrubs 1
	is "$(read_priorities more_scrubs 1)" rt,0,2 "the reads of the scrub"
}
t "the scrub reads in the I/O class of the log's writes, which may wait for it" t_scrub_io_class 1
