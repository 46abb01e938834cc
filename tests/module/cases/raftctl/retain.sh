# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# retain.sh - create --retain, and the warnings about a log that will fill.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

t_create_retain() {
	local i
	create --force --retain 256K 2>"$TMP/err"
	! grep 'commands fit' "$TMP/err" || fail "this log never fills"
	joins 2
	stop 1 2
	boot 1 2
	seq -f %030000g 100 | propose g 2 -q
	for i in 1 2; do ctl $i showconf g | grep -x 'RetainBytes = 262144'; done
}
t "a group with --retain takes three times its log's size after a join and a reboot" t_create_retain 2

t_create_retain_sizes() {
	local size
	for size in 0 -1 many 99999999G; do refused 2 'expected a size' create --retain $size; done
	refused 2 'three quarters' create --retain 800K
	refused 2 'option' on 1 restore g /dev/null --retain 1M
	untouched 1
	succeeds_saying 'bytes, not commands' on 1 create g --force --retain 10000
	is "$(ctl 1 show g log_size)" $((64 << 20)) "the log for a small limit"
	wipe 1
	on 1 create g --force --retain 50M
	is "$(ctl 1 show g log_size)" $((100 << 20)) "the log for a large limit"
}
t "the log size follows --retain, and a bad limit leaves nothing" t_create_retain_sizes 1

t_create_capacity() {
	local n
	succeeds_saying 'small commands fit.*--retain' create --force
	n=$(grep -oP 'about \K\d+' "$TMP/err")
	seq $((n * 9 / 10)) | propose g 1 -q -J 1
	seq $((n / 4)) | refused 1 full propose g 1 -q -J 1
}
t "a plain create says how many commands fit" t_create_capacity 1

t_create_retained_count() {
	local n kept
	succeeds_saying 'small commands are retained' create --force --retain 512K --log-size 4M
	n=$(grep -oP 'about \K\d+' "$TMP/err")
	seq $((n * 6)) | propose g 1 -q -J 1
	sleep 5
	kept=$(raft_log g 1 | wc -l)
	((kept >= n * 9 / 10 && kept < n * 3)) || fail "$kept commands are retained, not about $n"
}
t "create --retain says how many commands are retained" t_create_retained_count 1

t_set_retention_lapses() {
	create --force
	succeeds_saying 'until the node restarts.*/etc/raft/g.conf' on 1 set g RetainEntries=10
	is "$(output on 1 set g Priority=1 2>&1)" "" "the output for another setting"
	echo 'RetainEntries = 20' >>"$TMP/node1/etc/g.conf"
	is "$(output on 1 set g RetainEntries=20 2>&1)" "" "the output for the saved limit"
	rm "$TMP/node1/etc/g.conf"
	on_machine 1 "script -qec 'raftctl set g RetainBytes=64K' /dev/null" | grep 'until the node restarts'
}
t "set warns of a retention limit that the configuration lacks" t_set_retention_lapses 1
