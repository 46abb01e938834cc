# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# usage.sh - raftctl's own features (group lists, line input, exit codes), and raft-bench.
# machine: vm

t_lists() {
	cluster g 3
	raft_conf h 3 -p 7001 Bootstrap=majority
	raft_up h 1 2
	# nsenter keeps the old namespace's /sys. raftctl must still list this namespace's groups.
	is "$(ctl 1 show | grep ^group: | tr '\n' ' ')" "group: g group: h " "groups of n1"
	is "$(ctl 3 show | grep ^group: | tr '\n' ' ')" "group: g " "groups of n3"
	is "$(lab_in 2 "$RAFT_TOOLS/raftctl" dump | grep -c ^group)" 2 "groups of n2"
	is "$(ctl 2 dump h | grep -c ^peer)" 3 "peers of h"
	is "$(ctl 4 status)" "no groups here" "status of n4"
	ctl 1 status | grep -q '^group h, node 1: ' || fail "no page of h"
	json ctl 1 status --json
	json ctl 1 events --now --json
	is "$(ctl 1 events --now | grep -c '^exists group')" 2 "events of n1"
	is "$(ctl 3 show role)" "$(ctl 3 show g role)" "a field without a name"
	refused 2 'is no field' ctl 1 show g nonsense
	refused 4 'not exactly one runs here: g, h$' ctl 1 show role
	grep -q 'choose a group with -g NAME' "$TMP/err" || fail "no advice for two groups"
	refused 4 'not exactly one runs here: none does$' ctl 4 show role
	grep -q 'raftctl create NAME' "$TMP/err" || fail "no advice without a group"
	ctl 2 down --all
	is "$(ctl 2 status)" "no groups here" "n2 after down --all"
	is "$(ctl 1 show | grep -c ^group:)" 2 "groups of n1 after that"
}
t "groups are listed by network namespace" t_lists 4

# The systemd unit runs raftctl up --boot. That command must refuse an outdated log, which may lack
# entries that this node has acknowledged.
t_boot_old_log() {
	local conf=$RAFT_DIR/g.conf log=$RAFT_DIR/disk/g.log
	export STATE_DIRECTORY=$RAFT_DIR/disk CONFIGURATION_DIRECTORY=$RAFT_DIR
	RAFT_LOG=$log cluster g 1
	lines old 3 | propose g 1 -q
	raft_down g 1
	# The disk fails to mount, and the node starts a new log beneath the mount point.
	mv "$RAFT_DIR/disk" "$RAFT_DIR/old"
	refused 1 'is the file system mounted' ctl 1 up --boot --node 1 "$conf"
	ctl 1 up --lost-nothing --node 1 "$conf"
	raft_down g 1
	mv "$RAFT_DIR/disk" "$RAFT_DIR/new"
	mv "$RAFT_DIR/old" "$RAFT_DIR/disk"
	refused 1 'is an old log' ctl 1 up --boot --node 1 "$conf"
	rm -r "$RAFT_DIR/disk"
	mv "$RAFT_DIR/new" "$RAFT_DIR/disk"
	ctl 1 up --boot --node 1 "$conf"
	raft_down g 1
	# The node runs with a copy of its log on another disk. That disk is missing at the next
	# boot.
	mkdir "$RAFT_DIR/other"
	cp "$log"* "$RAFT_DIR/other"
	ctl 1 up --node 1 --log "$RAFT_DIR/other/g.log" "$conf"
	lines new 3 | propose g 1 -q
	raft_down g 1
	mv "$RAFT_DIR/other" "$RAFT_DIR/unmounted"
	refused 1 "is an old log.* $RAFT_DIR/other/g.log" ctl 1 up --boot --node 1 "$conf"
	# Move the current log to the configured path. raftctl must recognize it there.
	mv "$RAFT_DIR/unmounted/g.log"* "$RAFT_DIR/disk"
	ctl 1 up --boot --node 1 "$conf"
	raft_wait_leader g 1 >/dev/null
	same_logs g 1
	once 3 new
}
t "up --boot starts no log that is older than the last start" t_boot_old_log 1

# half_a_line CMD...: runs CMD with a stdin that fails after a line and a half.
half_a_line() {
	python3 -c 'import os, sys
r, w = os.pipe2(os.O_NONBLOCK)
os.write(w, b"whole\nhal")
os.dup2(r, 0)
os.execvp(sys.argv[1], sys.argv[1:])' "$@"
}

t_stdin_fails() {
	cluster g 1
	refused 1 'stdin: Resource temporarily' half_a_line nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" propose -g g -
	is "$(raft_log g 1)" whole "the log"
}
t "a line that could not be read to its end is not proposed" t_stdin_fails 1

t_stdin() {
	cluster g 3
	printf 'a\n\nb\n' >"$TMP/in"
	refused 1 '^raftctl: line 2: .*1 to 1048576' ctl 1 propose -g g - <"$TMP/in"
	grep -q '1 committed, 1 failed, 0 unknown' "$TMP/err" || fail "no sum"
	refused 1 'line 2:' ctl 2 propose -g g -k - <"$TMP/in"
	ctl 3 propose -g g --keep-newline - <"$TMP/in" >/dev/null
	ctl 1 propose -g g two words >/dev/null
	json ctl 2 propose -g g --json x
	raft_level g 1 2 3
	is "$(raft_log g 1 | tr '\n' ,)" "a,a,b,a,,b,two words,x," "the log"
	is "$(ctl 1 tail -g g --no-follow -n 3 | tr '\n' ,)" "b,two words,x," "the last three"
	json ctl 1 tail -g g --no-follow --json
	seq 500 | ctl 2 propose -g g -q -J 16 -
	raft_level g 1 2 3
	is "$(ctl 3 tail -g g --no-follow -n 500 | sort -n | cksum)" "$(seq 500 | cksum)" "16 jobs"
	seq 500 | ctl 1 propose -g g -q --batch 64 -
	raft_level g 1 2 3
	is "$(ctl 3 tail -g g --no-follow -n 500 | cksum)" "$(seq 500 | cksum)" "batches"
	# A batch is proposed up to its first bad line. With -k, the later lines follow too.
	refused 1 '^raftctl: line 2: .*1 to 1048576' ctl 1 propose -g g --batch 3 - <"$TMP/in"
	refused 1 '^raftctl: line 2: .*1 to 1048576' ctl 2 propose -g g -k -b 3 - <"$TMP/in"
	raft_level g 1 2 3
	is "$(ctl 3 tail -g g --no-follow -n 4 | tr '\n' ,)" "500,a,a,b," "batches with an empty line"
}
t "lines of stdin are commands" t_stdin

t_terminal() {
	cluster g 3
	printf 'bell\a \033[2J \302\233 \377' | ctl 1 propose -g g --stdin >/dev/null
	raft_level g 1 2
	is "$(raft_log g 2)" 'bell\x07 \x1b[2J \xc2\x9b \xff' "tail"
	is "$(ctl 2 tail -g g --no-follow --json | grep -c base64)" 1 "base64"
	json ctl 2 tail -g g --no-follow --json
}
t "a command cannot write to a terminal" t_terminal

t_stopped() {
	local rc=0
	raft_conf g 3
	raft_up g 1
	ctl 1 propose -g g lonely 2>"$TMP/err1" &
	ctl 1 tail -g g 2>"$TMP/err2" &
	sleep 0.5
	raft_down g 1
	wait %1 || rc=$?
	is $rc 3 "exit code of propose"
	grep -q UNKNOWN "$TMP/err1" || fail "propose said: $(cat "$TMP/err1")"
	rc=0
	wait %2 || rc=$?
	is $rc 4 "exit code of tail"
}
t "whoever waits is told when the group stops" t_stopped

t_start() {
	refused 2 'Heartbeat is "10", expected' ctl 1 start s --node 1 \
		--peer 1=10.77.0.1:7000 --heartbeat 10
	refused 2 'node 2 has no \[Peer\]' ctl 1 start s --node 2 --peer 1=10.77.0.1:7000
	refused 2 'expected at least one' ctl 1 start s --node 1 --peer 1=10.77.0.1:7000,learner
	ctl 1 start s --node 1 --peer '1=[fd77::1]:7000' --log "$RAFT_DIR/s.log" \
		--log-size 4M --election-timeout 200ms --keys "$(raft_none_key)"
	is "$(ctl 1 wait-leader)" 1 leader
	showconf_plain 1 >"$RAFT_DIR/s.conf"
	ctl 1 checkconf "$RAFT_DIR/s.conf" >/dev/null
	grep -q 'Address = \[fd77::1\]:7000' "$RAFT_DIR/s.conf" || fail "no address"
	ctl 1 propose kept >/dev/null
	ctl 1 stop
	ctl 1 up "$RAFT_DIR/s.conf" --log "$RAFT_DIR/s.log"
	ctl 1 wait-leader s >/dev/null
	is "$(ctl 1 tail --no-follow)" kept "after showconf, stop and up"
}
t "start without a file, and showconf" t_start

t_plain_file() {
	rmmod raft
	echo lost >/dev/raft
	insmod "$RAFT_KO"
	klog_gets "/dev/raft is not this device"
	raft_conf g 1
	refused 1 'is a plain file.*move it away' ctl 1 up "$RAFT_DIR/g.conf" --node 1
	refused 1 'is a plain file.*move it away' ctl 1 status
	is "$(cat /dev/raft)" lost "the file"
	rmmod raft
	rm /dev/raft
	raft_load
	cluster g 1
}
t "a plain file where /dev/raft should be" t_plain_file 1

t_nothing_left() {
	raft_conf g 3
	refused 1 'not one of this network' ctl 2 up "$RAFT_DIR/g.conf" --node 1
	[ ! -e "$RAFT_DIR/g.1.log" ] || fail "a log was made for nothing"
	raft_conf big 3 -s 100G
	refused 1 'no room for the log' ctl 1 up "$RAFT_DIR/big.conf" --node 1
	[ ! -e "$RAFT_DIR/big.1.log" ] || fail "a part of a log was left"
}
t "what is refused leaves no file" t_nothing_left

t_bench() {
	local rc=0
	cluster g 3
	json ns 1 "$RAFT_TOOLS/raft-bench" propose -g g -n 200 -t 4 --json
	grep -q '"done":200,"failed":0,"unknown":0' "$TMP/json" || fail "$(cat "$TMP/json")"
	raft_level g 1 2 3
	is "$(raft_log g 3 | sort -u | wc -l)" 200 "commands, all different"
	json ns 1 "$RAFT_TOOLS/raft-bench" propose -g g -n 400 -t 16 -b 8 --json
	grep -q '"threads":16,"batch":8,.*"done":400,"failed":0,"unknown":0' "$TMP/json" || fail "$(cat "$TMP/json")"
	raft_level g 1 2 3
	is "$(raft_log g 3 | sort -u | wc -l)" 600 "commands with those of batches, all different"
	json ns 1 "$RAFT_TOOLS/raft-bench" fsync "$RAFT_DIR" -n 20 --json
	ns 2 "$RAFT_TOOLS/raft-bench" udp-server 10.77.0.2:9000 &
	sleep 0.5
	json ns 1 "$RAFT_TOOLS/raft-bench" udp 10.77.0.2:9000 -n 50 --json
	kill $!
	ns 1 "$RAFT_TOOLS/raft-bench" propose -g nobody 2>/dev/null || rc=$?
	is $rc 4 "exit code without a group"
}
realtime "raft-bench" t_bench
