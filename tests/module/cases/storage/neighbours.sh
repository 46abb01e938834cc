# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# neighbours.sh - the I/O scheduling class of the thread that writes the log. `make latency`
# measures the effect of that class.
# machine: um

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
