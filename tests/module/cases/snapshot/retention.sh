# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# retention.sh - with RetainEntries or RetainBytes, the kernel compacts the log by itself. It must
# keep the newest commands, as many as the limit and the size of the log allow.
# machine: um

# shellcheck source=tests/module/space.sh
. "$TOP/tests/module/space.sh"
# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

kept() { sleep 1; raft_log g "$1" | wc -l; }
# put I COUNT BYTES [OPTION...]: proposes COUNT commands of this size on node I.
put() { propose g "$1" -q "${@:4}" < <(commands_of "$3" | head -n "$2"); }

t_retention_set() {
	local n
	cluster g 1 -s 4M
	put 1 800 3000 --batch 32
	is "$(output ctl 1 set g RetainEntries=900 2>&1)" "" "the output for a limit that fits"
	succeeds_saying 'the log, not the limit, decides' ctl 1 set g RetainEntries=2000
	is "$(kept 1)" 800 "the commands"
	for n in {1..8}; do
		put 1 200 3000 --batch 32
		[ "$(kept 1)" -ge 950 ] || fail "only $(kept 1) commands are kept in round $n"
	done
	status_says 1 'NOTE     retention: .*the log, not.*decides'
}
t "a limit beyond the log keeps three quarters of it, and set and status say so" t_retention_set 1

# Compares the write speed under a small and a large retention limit. The clock is simulated, so the
# measured time consists of network round trips and waits, not of CPU time.
t_retention_pace() {
	local limit began took=()
	for limit in 1M 64M; do
		cluster g 3 -s 8M RetainBytes=$limit
		ns "$leader" tc qdisc add dev eth0 root netem delay 600us
		began=${EPOCHREALTIME/./}
		put "$leader" 4000 4000 --batch 32
		took+=($((${EPOCHREALTIME/./} - began)))
		ns "$leader" tc qdisc del dev eth0 root
		raft_down g 1 2 3
		rm "$RAFT_DIR"/g.*
	done
	((took[1] < 2 * took[0])) || fail "the writer needs ${took[1]} us instead of ${took[0]}"
}
t "the frequent compactions of a crowded log do not stall a writer" t_retention_pace

t_retention_restored() {
	local limit
	create --log-size 4M
	put 1 600 500 --batch 32
	ctl 1 propose --session "$(ctl 1 session g)" --serial 1 last
	ctl 1 backup g "$TMP/backup"
	on 2 restore g "$TMP/backup"
	for limit in 601 100; do
		ctl 2 set g RetainEntries=$limit
		is "$(kept 2)" $limit "the commands"
	done
}
t "the entries that a restore appends cost no command" t_retention_restored 2

t_retention_slow_write() {
	local fault
	sectors 4096
	cluster g 3 -s 4M RetainBytes=1M
	fault=$(hooks "$leader")
	put "$leader" 500 10 --batch 64
	echo "stall 400000000" >"$fault"
	put "$leader" 2000 10 --batch 64
	is "$(kept "$leader")" 2500 "the commands"
}
t "a slow write during a burst drops nothing" t_retention_slow_write

# A program keeps the old snapshot open, as a transfer to a follower would. The next snapshot has to
# wait for that file, but writes must continue.
t_retention_busy() {
	cluster g 1 -s 4M RetainEntries=10
	put 1 100 10
	until_true at_least 1 snapshot 1 || fail "no snapshot"
	start_ready 1 "$RAFT_TOOLS/module-machine" open stay
	put 1 3000 3000 --batch 8
	! klog_has 'no snapshot could be taken|is full' || fail "the kernel log reports a failure"
}
t "a snapshot file that is in use does not stop the writes" t_retention_busy 1

t_retention_slow_follower() {
	local n
	cluster g 3 -s 16M RetainBytes=2M
	ip netns exec labbr tc qdisc add dev v$((leader % 3 + 1)) root netem rate 2mbit
	for n in {1..80}; do
		put "$leader" 20 30000
		sleep 0.1
	done
	! klog_has 'no snapshot could be taken|is full' || fail "the kernel log reports a failure"
}
t "a follower that catches up does not stop the writes" t_retention_slow_follower

pick() { shift $((RANDOM % $#)); picked=$1; }

# keeps_newest I COUNT: node I's log must still have the last COUNT commands of $TMP/acked.
keeps_newest() {
	local oldest
	oldest=$(tail -n "$2" "$TMP/acked" | sed -n 1p)
	# Check the snapshot's index too. After a restart, the commands that the snapshot covers
	# cannot be read.
	! at_least "$1" first $((oldest + 1)) && ! at_least "$1" snapshot "$oldest" ||
		fail "node $1 has dropped command $oldest: $(ctl "$1" status g)"
}

# One random run writes twice the log's size. No command may be refused. After each burst, every
# node must have the newest commands that fit both the retention limit and three quarters of the log
# (half, for logs under 16 MiB).
retention_run() {
	local block=$1 picked mib size cost percent limit count round i lagging
	pick 1 2 4 8 16 16 64; mib=$picked
	pick 30 100 1000 4000; size=$(((mib << 20) / (picked + RANDOM % picked)))
	size=$((size < LARGE ? size : LARGE))
	cost=$(((size + 128 + block - 1) / block * block))
	pick 10 40 70 75 75 90 300; percent=$picked
	pick RetainBytes=$(((mib << 20) * percent / 100)) RetainEntries=$(((mib << 20) * percent / 100 / cost)); limit=$picked
	count=$((mib < 16 ? 50 : 75))
	count=$(((mib << 20) * (percent < count ? percent : count) / 100 / cost))
	echo "seed $seed: ${mib}M, blocks of $block, commands of $size, $limit" | tee -a "$TMP/remarks"
	cluster g 3 -s "${mib}M" "$limit" ProposeTimeout=60s
	: >"$TMP/acked"
	printf "%0${size}d\n" 0 >"$TMP/command"
	for round in {1..12}; do
		leader=$(raft_wait_leader g 1 2 3) lagging=$((leader % 3 + 1))
		pick 1 2 3
		case $((RANDOM % 5)) in
		0 | 1) i=$(hooks "$picked"); echo "stall 400000000" >"$i" ;;
		2) pull $lagging ;;
		3) raft_down g "$picked"; raft_up g "$picked" ;;
		esac
		pick "$leader" $((lagging % 3 + 1)); i=$picked
		pick 1 8 64
		awk -v n=$(((mib << 20) / 6 / cost)) '{ while (n--) print }' "$TMP/command" |
			propose g "$i" --batch "$picked" >>"$TMP/acked" || fail "a refusal in round $round"
		mend $lagging
		raft_level g 1 2 3
		for i in 1 2 3; do keeps_newest $i $count; done
	done
	raft_down g 1 2 3
	rm "$RAFT_DIR"/g.*
}

retention_runs() {
	local seed
	sectors "$1"
	for seed in ${RETENTION_SEEDS:-1 2 3}; do
		RANDOM=$((seed * 7919 + $1))
		retention_run "$1"
	done
}
t_retention_random_512() { retention_runs 512; }
t "random limits, sizes, slow writes and lagging followers: what fits is kept" t_retention_random_512
t_retention_random_4096() { retention_runs 4096; }
t "... also with blocks of 4096 bytes" t_retention_random_4096

t_retention_old_refusal() {
	cluster g 1 -s 2M
	put 1 330 3000 --batch 32
	refused 1 'log is full' ctl 1 propose --stdin < <(head -c 1000000 /dev/zero)
	put 1 200 3000 --batch 32
	ctl 1 set g RetainEntries=1000
	[ "$(kept 1)" -ge 300 ] || fail "only $(kept 1) commands are kept"
}
t "a large command that was refused long ago costs no other" t_retention_old_refusal 1
