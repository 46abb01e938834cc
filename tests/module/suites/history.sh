#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# history.sh [KERNEL] [FUNC...] - runs clients (history.c) on all nodes of a group while a nemesis
# injects faults, and checks their history with build/lincheck. The nodes are namespaces of one
# machine. t_service runs a service under raftctl lead instead, with the checker in service.sh.
# t_etcd_* run clients of raft-etcd. TAP on stdout; the histories go to build/histories.
#
#   HISTORY_SECONDS  how long to inject faults in each history
#   SEED             random seed of the nemesis and the clients
#   TROUBLES         inject only these kinds of faults, such as "cut pause"
#
# SEED determines the order and duration of the faults, but not the state that they hit, such as
# which node leads. The faults are logged as comments in the history. Use the kernel um-sim only for
# t_address*: its simulated time needs idle periods, and the other tests' clients are never idle.
# machine: um --faults -m 2048 -t 20000 --ext4 2G -o build/histories -e HISTORY_SECONDS -e SEED -e TROUBLES
set -u
export HISTORY_SECONDS=${HISTORY_SECONDS:-60} SEED=${SEED:-$((RANDOM % 32768))}
[ "${LAB_GUEST:-}" != um ] || RAFT_ET=${RAFT_ET:-300ms}
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
echo "# SEED=$SEED HISTORY_SECONDS=$HISTORY_SECONDS"
TMP=/run/t LOG=/run/t.log
RAFT_DIR=/mnt/t
LOG_SIZE=128M		# there is no compaction
export TMP
TEST_LIMIT=$((HISTORY_SECONDS + 900))
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/nemesis.sh
. "$TOP/tests/module/nemesis.sh"
# shellcheck source=tests/module/service.sh
. "$TOP/tests/module/service.sh"
# shellcheck source=tests/module/address.sh
. "$TOP/tests/module/address.sh"
set +e
touch "$LAB_EXPECT"
mkdir -p "$TMP"
only=("$@")

# --- The clients -----------------------------------------------------------

HISTORY=''	# path of the history file
CLIENTS=''	# PID of the client process

# Log a fault injection event, with a timestamp from the same clock as the clients' history.
note() {
	local up
	read -r up _ </proc/uptime
	echo "# ${up/./}0000000 $*" >>"$TMP/nemesis"
}

clients_start() { # clients_start NODES MODEL [OPTION...]
	local n=$1 model=$2
	shift 2
	HISTORY=$LAB_OUT/$model-$n.history
	# The clients are never idle. Without nice, they would starve the nemesis on one slow CPU.
	nice -n 19 "$RAFT_TOOLS/history" -n "$n" -s "$SEED" "$@" "$model" "$HISTORY" 2>"$TMP/clients" &
	CLIENTS=$!
	until_true test -s "$HISTORY" || fail "no clients"
}

# Stop the clients. Fails if a node does not answer their final reads.
clients_end() {
	kill "$CLIENTS" 2>/dev/null || :
	wait "$CLIENTS" || fail "the clients: $(cat "$TMP/clients")"
	[ ! -e "$TMP/nemesis" ] || cat "$TMP/nemesis" >>"$HISTORY"
}

# Print the summary of the last test as TAP comments.
tell() { [ ! -s "$TMP/told" ] || sed 's/^/# /' "$TMP/told"; rm -f "$TMP/told"; }

# judge CODE [LEAST]: check the history with judge.sh, which must exit with CODE.
judge() {
	local rc=0
	"$TOP/tests/module/suites/judge.sh" "$HISTORY" "${2:-5}" >"$TMP/verdict" || rc=$?
	cat "$TMP/verdict"
	sed "s|$LAB_OUT/||; 1q" "$TMP/verdict" >>"$TMP/told"
	is $rc "$1" "verdict of judge.sh"
}

# ops NODE REGEX: count the operations of NODE's clients in the history. REGEX is matched from the
# third field of a line, which is the time at which the operation returned.
ops() { grep -cE "^$1[0-9]{2} [0-9]+ $2" "$HISTORY" || :; }

# more_ops N NODE REGEX: wait for N more matching operations.
more_ops() {
	local more=$1 before
	shift
	before=$(ops "$@")
	ops_now() { [ $(($(ops "$@") - before)) -ge "$more" ]; }
	until_true ops_now "$@" || fail "node $1: not $more operations in $RAFT_PATIENCE s"
}

# --- Nodes that come and go ------------------------------------------------

addr() { echo "$1=10.77.0.$1:7000"; }

# leading: set $leader to the leader with the highest term, or to 0 if there is none.
leading() {
	local i best=0
	leader=0
	for i in $nodes_all; do
		peek "$i" && [ "${P[role]}" = leader ] && [ "${P[term]}" -gt $best ] || continue
		leader=$i best=${P[term]}
	done
}

# Write a configuration without members, for a node that waits to be added to the group. The file
# also works for later restarts, because the node then finds the members in its log.
blank() {
	mkdir -p "$RAFT_DIR/n$1"
	cat >"$RAFT_DIR/n$1/g.conf" <<-CONF
		[Group]
		Node = $1
		Listen = 10.77.0.$1:7000
		$(raft_plaintext)
		Log = $RAFT_DIR/%g.%n.log
		LogSize = $LOG_SIZE
		ElectionTimeout = $RAFT_ET
		CheckQuorum = $CHECK_QUORUM
	CONF
}

up_once() {
	local conf=$RAFT_DIR/n$1/g.conf
	[ -e "$conf" ] || conf=$RAFT_DIR/g.conf
	peek "$1" || ctl "$1" up "$conf" --node "$1" 2>"$TMP/up.$1"
}
up() { until_true up_once "$1" || fail "node $1 does not start: $(cat "$TMP/up.$1")"; }
down() { ctl "$1" down g 2>/dev/null || :; }

# inject NODE WORD...: write a command to the node's fault hooks, if the node is running.
inject() {
	peek "$1" || return 0
	tried "$2" inject_word "${@:2}" || :
}
inject_word() { echo "$*" >"$peeked/fault"; }

# tried NAME CMD...: run CMD, and record whether it succeeded. Injected faults may make CMD fail
# occasionally, so worked() only checks that it did not always fail.
tried() {
	if "${@:2}"; then echo "$1" >>"$TMP/worked"; else
		echo "$1" >>"$TMP/failed"
		return 1
	fi
}
# worked: fail if an action was tried at least three times and never succeeded.
worked() {
	local never
	touch "$TMP/worked" "$TMP/failed"
	never=$(sort "$TMP/failed" | uniq -c | awk '$1 >= 3 { print $2 }' | grep -vxFf "$TMP/worked") || :
	is "$never" "" "troubles that never came about"
}

# order WORD...: run raftctl on the leader, or on node 1 if there is no leader. Kill raftctl after
# $order_limit seconds, in case its request was lost.
order_limit=4
order() { tried order order_now "$@"; }
order_now() {
	leading
	timeout -s KILL "$order_limit" nsenter "--net=/run/netns/n$((leader ? leader : 1))" \
		"$RAFT_TOOLS/raftctl" "$@" -g g >/dev/null 2>>"$TMP/orders"
}

# --- Faults: KIND_begin NODE OTHER, KIND_end NODE OTHER ----------------------

down_begin() { down "$1"; }
down_end() { up "$1"; }

crash_begin() { inject "$1" crash; down "$1"; }
crash_end() { up "$1"; }

torn_begin() { inject "$1" crash torn; down "$1"; }
torn_end() { up "$1"; }

# The power fails everywhere.
black_begin() { local i; for i in $nodes_all; do inject "$i" crash; done; for i in $nodes_all; do down "$i"; done; }
black_end() { local i; for i in $nodes_all; do up "$i"; done; }

# Delete the node's namespace and kill its processes, as if its machine had died.
netns_begin() {
	ip netns pids "n$1" | xargs -r kill -KILL || :
	ip netns del "n$1"
}
netns_end() {
	link_again() {
		printf 'link add v%s type veth peer name eth0 netns n%s\nlink set v%s addrgenmode none master br0 up\n' "$1" "$1" "$1" |
			ip -n labbr -batch - 2>/dev/null
	}
	ip netns add "n$1"
	until_true link_again "$1" || fail "no network for node $1"
	lab_node_up "$1" -n "n$1"
	up "$1"
}

slow_begin() { ns "$1" tc qdisc replace dev eth0 root netem delay 60ms 50ms loss 15% duplicate 10% reorder 20%; }
slow_end() { mute_end "$1"; }

pause_begin() { inject "$1" pause; }
pause_end() { inject "$1" resume; }

# Pause and partition the node. It resumes before the partition heals, so its state is stale.
swoon_begin() { cut_begin "$1"; inject "$1" pause; }
swoon_end() { inject "$1" resume; nap 300; cut_end "$1"; }

disk_begin() { inject "$1" stall 1500000000; }
disk_end() { inject "$1" disk-ok; }

settings_begin() { tried settings ctl "$1" set -g g ElectionTimeout=150ms Heartbeat=40ms LeaseDrift=50% 2>/dev/null || :; }
settings_end() { ctl "$1" set -g g "ElectionTimeout=$RAFT_ET" Heartbeat=0 LeaseDrift=0 2>/dev/null || :; }

lax_begin() { tried settings ctl "$1" set -g g CheckQuorum=off PreVote=off 2>/dev/null || :; }
lax_end() { ctl "$1" set -g g "CheckQuorum=$CHECK_QUORUM" PreVote=on 2>/dev/null || :; }

transfer_begin() { order transfer "$1" || :; }
transfer_end() { order transfer || :; }

demote_begin() { order member demote "$1" || :; }
demote_end() { order member promote "$1" || :; }

# Replace a node and wipe its disk, but only after its removal from the group has succeeded.
replace_begin() {
	order member remove "$1" || return 0
	note "node $1 is removed, and its log"
	down "$1"
	rm -f "$RAFT_DIR/g.$1".{log,snap.?}
	blank "$1"
	up "$1"
}
replace_end() { order member add "$(addr "$1")" || :; }

# A joint change: replace NODE with a non-member if there is one, otherwise demote two voters.
joint_begin() {
	local i spare=''
	for i in $nodes_all; do
		peek "$i" && [ "${P[member]}" = 0 ] && spare=$i
	done
	if [ -n "$spare" ] && [ "$spare" != "$1" ]; then
		order member change "+$(addr "$spare")" "-$1" || :
	else
		order member change "$1=learner" "$2=learner" || :
	fi
}
joint_end() {
	order member change "+$(addr "$1")" "$2=learner" || order member change "$1=voter" "$2=voter" || :
}

# --- The nemesis -----------------------------------------------------------

ALL='down down crash torn black netns cut cut cut cut mute deaf slow slow pause pause swoon
	swoon disk settings lax transfer transfer demote replace replace joint joint'
WANTED=${TROUBLES:-}
kinds=()
HOLD_MS=2500		# a fault lasts 200 ms plus a random time below this

# kinds_are KIND...: select the kinds of faults, unless TROUBLES overrides them.
kinds_are() { read -ra kinds -d '' <<<"${WANTED:-$*}" || :; }

# draw_trouble: set $drawn to a random kind of fault. Kinds are drawn without replacement, and the
# deck is refilled when it is empty.
DECK=()
draw_trouble() {
	local i
	[ ${#DECK[@]} != 0 ] || DECK=("${kinds[@]}")
	draw ${#DECK[@]}
	i=$drawn drawn=${DECK[drawn]}
	unset "DECK[i]"
	DECK=("${DECK[@]}")
}

# draw N: set $drawn to a random number below N. The number is not printed, because a command
# substitution would not advance this shell's RANDOM.
draw() { drawn=$((RANDOM * 32768 + RANDOM)); drawn=$((drawn % $1)); }
nap() { sleep "$(($1 / 1000)).$(printf %03d $(($1 % 1000)))"; }

# Inject one or two faults. Random values are drawn first, so that SEED determines the schedule.
trouble() {
	local victim one two='' node other role single hold_ms gap_ms
	draw_trouble; one=$drawn
	draw "$n"; node=$((drawn + 1))
	draw $((n - 1)); other=$(((node + drawn) % n + 1))
	draw 2; role=$drawn
	draw 3; single=$drawn
	[ "$single" != 0 ] || { draw_trouble; two=$drawn; }
	draw "$HOLD_MS"; hold_ms=$((drawn + 200))
	draw 800; gap_ms=$((drawn + 50))
	leading
	victim=$((role && leader ? leader : node))
	[ "$victim" != "$other" ] || other=$((victim % n + 1))
	if [ "$single" = 0 ]; then
		note "$one $victim, $two $other for $hold_ms ms"
		"${two}_begin" "$other" "$victim"
	else
		note "$one $victim for $hold_ms ms"
	fi
	"${one}_begin" "$victim" "$other"
	nap "$hold_ms"
	note "end of $one $victim"
	"${one}_end" "$victim" "$other"
	[ "$single" != 0 ] || "${two}_end" "$other" "$victim"
	nap "$gap_ms"
}

be_voter() {
	peek "$1" && ((P[member] && !(P[member_flags] & 1))) && return
	order member promote "$1" || order member add "$(addr "$1")"
	return 1
}

# Print diagnostics for a stuck group. Two samples show whether the terms keep growing.
tell_stuck() {
	local i
	tail -n 3 "$TMP/orders"
	tail -n 6 "$TMP/nemesis"
	for _ in 1 2; do
		for i in $nodes_all; do
			peek "$i" || continue
			echo "node $i: ${P[role]} in term ${P[term]}, last term ${P[last_term]}, member ${P[member]}, flags ${P[member_flags]}"
		done
		sleep 3
	done
}

# Start all nodes, and make each a voter again.
heal() {
	local i order_limit=$((RAFT_PATIENCE / 4))
	note heal
	for i in $nodes_all; do up "$i"; done
	for i in $nodes_all; do
		until_true be_voter "$i" || fail "node $i does not get a vote: $(tell_stuck)"
	done
}

# start N BLANK: start nodes 1 to N with their logs on disk. The last BLANK nodes are not members
# yet. With CHECK_QUORUM=off, there are no leases, and a partitioned leader does not step down.
CHECK_QUORUM=on
start() {
	local i blank=$2
	n=$1 nodes_all=$(seq -s ' ' "$1")
	modprobe sch_netem 2>/dev/null || :
	# Skip the disk if time is simulated. While the guest waits for the host to write, its clock
	# would jump ahead to the next timer.
	grep -q time-travel /proc/cmdline || mount -t ext4 "$(ls /dev/vda /dev/ubda 2>/dev/null)" "$RAFT_DIR"
	rm -rf "${RAFT_DIR:?}"/*
	raft_conf g $((n - blank)) -s $LOG_SIZE "CheckQuorum=$CHECK_QUORUM"
	for ((i = n - blank + 1; i <= n; i++)); do blank "$i"; done
	for i in $nodes_all; do up "$i"; done
	# shellcheck disable=SC2046
	leader=$(raft_wait_leader g $(seq $((n - blank))))
}

# storm CMD...: inject faults for HISTORY_SECONDS or until CMD fails, then heal the group.
storm() {
	local end=$((SECONDS + HISTORY_SECONDS))
	steps=0
	RANDOM=$SEED
	while [ $SECONDS -lt $end ] && "$@"; do
		trouble
		steps=$((steps + 1))
	done
	heal
}

# history_of N MODEL [OPTION...]: record and check a history of N nodes under faults. One of the
# nodes is not a member at first.
history_of() {
	kinds_are "$ALL"
	start "$1" 1
	clients_start "$@"
	storm kill -0 "$CLIENTS"
	clients_end
	worked
	echo "$steps troubles, $(raft_get g 1 applied) entries, $(raft_get g 1 log_room) bytes of the log are free" >"$TMP/told"
	judge 0 100
	# shellcheck disable=SC2086
	same_logs g $nodes_all
}

t_register() { history_of 4 register; }
t "register, some reads by lease: 4 nodes in trouble, linearizable" t_register 4
tell

t_list() { CHECK_QUORUM=off; history_of 5 list; }
t "list, leaders that do not notice: 5 nodes in trouble, linearizable" t_list 5
tell

# cut_off_leader [OPTION...]: partition the leader. Its clients read while the other nodes write.
cut_off_leader() {
	CHECK_QUORUM=off
	start 3 0
	clients_start 3 register -k 1 -l 0 "$@"
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	more_ops 5 "$leader" '[0-9]+ 0/write'
	cut_begin "$leader"
	more_ops 10 "$1" '[0-9]+ 0/write'
}

t_no_barrier() {
	cut_off_leader -b
	more_ops 5 "$leader" '[0-9]+ 0/read'
	cut_end "$leader"
	clients_end
	judge 1
	grep -q 'not linearizable' "$TMP/verdict" || fail "no reason"
}
t "a leader that is cut off: a history with reads without a barrier is rejected" t_no_barrier
tell

t_barrier() {
	cut_off_leader
	more_ops 5 "$leader" '- 0/read fail'
	cut_end "$leader"
	clients_end
	judge 0
}
t "a leader that is cut off: its readers wait, linearizable" t_barrier
tell

# --- Clients of raft-etcd ----------------------------------------------------

# daemon_stays I PID: restart raft-etcd on node I whenever it exits, as long as PID is alive.
daemon_stays() {
	while kill -0 "$2" 2>/dev/null; do
		ns "$1" "$RAFT_TOOLS/raft-etcd" --name "n$1" 2>>"$LAB_OUT/daemon.$1" || :
		sleep 0.3
	done
}
signal_daemon() { pkill "-$1" -f "raft-etcd --name n$2" || :; }

daemon_killed_begin() { signal_daemon KILL "$1"; }
daemon_killed_end() { :; }

daemon_stopped_begin() { signal_daemon STOP "$1"; }
daemon_stopped_end() { signal_daemon CONT "$1"; }

# Delay only incoming packets: the node's proposals reach the leader at once, but replies are late.
lag_begin() { nsenter --net=/run/netns/labbr tc qdisc replace dev "v$1" root netem delay 2s; nap 1500; }
lag_end() { deaf_end "$1"; }

# etcd_clients_start [serializable]: start raft-etcd on each node, and then the clients.
etcd_clients_start() {
	local i me=$BASHPID
	for i in $nodes_all; do daemon_stays "$i" "$me" & done
	HISTORY=$LAB_OUT/etcd-$count.history
	rm -f "$HISTORY"
	/usr/bin/python3 -B "$TOP/tests/etcd/${ETCD_CLIENTS:-history}.py" "$n" "$SEED" "$HISTORY" "$@" \
		>"$TMP/leases" 2>"$TMP/clients" &
	CLIENTS=$!
	# If the test fails, kill the clients, or they would write to the next test's group.
	trap 'kill -KILL "$CLIENTS" 2>/dev/null || :' EXIT
	until_true test -s "$HISTORY" || fail "no clients: $(cat "$TMP/clients")"
	more_ops 3 "$leader" '[0-9]+ [0-9]/write'
}

t_etcd_history() {
	LOG_SIZE=2M
	kinds_are "$ALL lag lag lag daemon_killed daemon_killed daemon_stopped daemon_stopped"
	start 4 1
	ETCD_CLIENTS=holders etcd_clients_start
	storm kill -0 "$CLIENTS"
	for i in $nodes_all; do more_ops 1 "$i" '[0-9]+ [0-9]/write'; done
	clients_end
	worked
	echo "$steps troubles, $(raft_get g 1 applied) entries, the last snapshot at $(raft_get g 1 snapshot)" >"$TMP/told"
	cat "$TMP/leases" >>"$TMP/told"
	judge 0 100
}
long "raft-etcd: 4 nodes in trouble, linearizable, leases last, and all watches hear the same" t_etcd_history 4
tell

t_etcd_serializable() {
	start 3 0
	etcd_clients_start serializable
	cut_begin "$leader"
	more_ops 5 $((leader % 3 + 1)) '[0-9]+ 0/write'
	more_ops 2 "$leader" '[0-9]+ 0/read'
	cut_end "$leader"
	clients_end
	judge 1
}
long "raft-etcd: serializable reads at a node that is cut off are rejected" t_etcd_serializable
tell

# The module's thread pauses for longer than ProposeTimeout. Each write must still apply only once.
t_etcd_once() {
	local round
	start 1 0
	ctl 1 set g ProposeTimeout=100ms
	etcd_clients_start
	for ((round = 0; round < 6; round++)); do
		pause_begin 1
		nap 600
		pause_end 1
		more_ops 2 1 '[0-9]+ [0-9]/write'
	done
	clients_end
	judge 0 1
}
t "raft-etcd: a write happens once though the module's thread stands still" t_etcd_once 1
tell

# --- A service of raftctl lead -----------------------------------------------

TICKS=$TMP/ticks
# These faults hit the two processes of raftctl lead: the keeper, which runs the service, and the
# guard, which kills the service if the keeper fails. "killed" kills the keeper. The other faults
# cut the node's link, and send SIGSTOP to the keeper ("frozen"), the guard ("unguarded") or both
# ("helpless"). In the last case nothing can stop the service, so two instances may run.
OF_KEEPERS='frozen unguarded killed helpless helpless'

# service_stays I PID: while PID is alive, restart raftctl lead on node I whenever it exits, as
# systemd would.
service_stays() {
	while kill -0 "$2" 2>/dev/null; do
		( "${KEEPER:-service_at}" "$1" --stop 1s ) 2>>"$TMP/keeper.$1" &
		echo $! >"$TMP/keeper_pid.$1"
		wait $! || :
		sleep 0.3
	done
}

# halt I keeper|guard...: send SIGSTOP to these processes of node I. "go I" resumes them.
halt() {
	local what pid
	for what in "${@:2}"; do
		pid=$(cat "$TMP/keeper_pid.$1")
		[ "$what" = keeper ] || pid=$(guard_of "$pid") || continue
		kill -STOP "$pid" 2>/dev/null || continue
		echo "$pid" >>"$TMP/halted.$1"
	done
}
go() {
	[ ! -e "$TMP/halted.$1" ] || xargs kill -CONT <"$TMP/halted.$1" 2>/dev/null || :
	rm -f "$TMP/halted.$1"
}

frozen_begin() { halt "$1" keeper; cut_begin "$1"; }
frozen_end() { cut_end "$1"; go "$1"; }

unguarded_begin() { halt "$1" guard; cut_begin "$1"; }
unguarded_end() { frozen_end "$1"; }

killed_begin() { kill -KILL "$(cat "$TMP/keeper_pid.$1")" 2>/dev/null || :; }
killed_end() { :; }

helpless_begin() {
	stat -c %s "$TICKS" >"$TMP/since.$1"
	halt "$1" keeper guard
	cut_begin "$1"
}
# Nothing could stop this node's service since helpless_begin, so it may have overlapped with another
# instance. Record its fencing tokens, so that the checker ignores those overlaps.
helpless_end() {
	tail -c "+$(($(cat "$TMP/since.$1") + 1))" "$TICKS" | awk -v node="$1" '$3 == node { print $2 }' | sort -u >>"$TMP/excused"
	frozen_end "$1"
}

seen_two() { two | grep -q "^token $token "; }
serves() { until_true started "$token" || fail "the service does not start: $(tail -n 3 "$TMP"/keeper.*)"; }

t_service() {
	local i me=$BASHPID
	HOLD_MS=6000
	kinds_are "$ALL $OF_KEEPERS"
	: >"$TMP/excused"
	start 3 1
	for i in $nodes_all; do service_stays "$i" "$me" & done
	serves
	storm true
	# Test the checker itself. With both processes of raftctl lead suspended, the old service
	# keeps running, so the checker must see two instances.
	serves
	helpless_begin "$at"
	until_true seen_two || fail "the judge sees one service where two run"
	helpless_end "$at"
	worked
	cp "$TICKS" "$TMP/nemesis" "$TMP/excused" "$TMP"/keeper.? "$LAB_OUT/"
	two >"$TMP/two"
	is "$(output or_none grep -vf <(sed 's/^/^token /' "$TMP/excused") "$TMP/two" | head -n 5)" "" "two at once"
	awk -v steps="$steps" '$2 > last { starts++; last = $2 } NR > 1 && $1 - before > 100 { without += $1 - before } { before = $1 }
		END { printf "%d troubles, %d starts; in %d s the service ran nowhere for %d s\n", steps, starts, ($1 - first) / 1000, without / 1000 }
		NR == 1 { first = $1 }' <(sort -n "$TICKS") >"$TMP/told"
	echo "two ran $(wc -l <"$TMP/two") times, each time where nobody was left to stop the first" >>"$TMP/told"
}
long "raftctl lead: 3 nodes in trouble, never two but where nobody is left to stop one" t_service
tell

# --- An address behind a gate -------------------------------------------------

# Freeze everything on the node: both processes of raftctl lead, and the module's thread.
dead_begin() { halt "$1" keeper guard; swoon_begin "$1"; }
dead_end() { go "$1"; swoon_end "$1"; }

deposed_begin() { halt "$1" keeper guard; transfer_begin "$2"; }
deposed_end() { go "$1"; }

stopped_begin() { halt "$1" keeper guard; down "$1"; }
stopped_end() { up "$1"; go "$1"; }

all_killed_begin() {
	halt "$1" keeper guard
	[ ! -e "$TMP/halted.$1" ] || xargs kill -KILL <"$TMP/halted.$1" || :
}
all_killed_end() { go "$1"; }

cable_begin() { ip -n labbr link set "s$1" down; }
cable_end() { ip -n labbr link set "s$1" up; }

machine_begin() { netns_begin "$1"; }
machine_end() { netns_end "$1"; until_true client_link_up "$1"; }

# address_storm CMD...: inject faults while CMD succeeds, and record which nodes answer for the
# floating IP address. Unlike in t_service, no fault excuses two nodes being active at once.
address_storm() {
	local i me=$BASHPID
	KEEPER=${KEEPER:-holder_at} RAFT_ET=100ms LOG_SIZE=8M
	kinds_are "${ALL/netns/machine} frozen unguarded killed dead dead dead deposed deposed stopped all_killed cable"
	rm -rf /run/raft
	client_net_up
	start 3 0
	for i in $nodes_all; do service_stays "$i" "$me" & done
	ask 20 ping echo arp nd
	until_true answered_by_other 0 || fail "no answer: $(tail -n 3 "$TMP"/keeper.?)"
	storm "$@"
	cp $ANSWERS "$TMP/nemesis" "$TMP"/keeper.? "$LAB_OUT/"
	until_true answered_by_other 0 || fail "no answer at the end: $(tail -n 3 "$TMP"/keeper.?)"
	worked
	moves=$(awk '$2 == "arp" && $3 != node { node = $3; n++ } END { print n - 1 }' $ANSWERS)
	echo "$steps troubles, $moves moves, $(wc -l <$ANSWERS) answers, $(answered_twice | wc -l) of them second ones" >"$TMP/told"
}

t_address() {
	address_storm true
	is "$(output answered_twice | head -n 5)" "" "two nodes answered"
	[ "$moves" -gt $((steps / 20)) ] || fail "the address has hardly moved"
}
long "an address: 3 nodes in trouble, and never two that answer" t_address 4
tell

# The hook records whether its node has the address. It takes 0.2 s, and fails in every fourth second.
hooked_holder_at() {
	holder_at "$@" --standby "ip -o addr | grep -c 10.88.0.100/ >>$TMP/standby; sleep 0.2; [ \$((\$(date +%s) % 4)) != 0 ]"
}
t_address_standby() {
	KEEPER=hooked_holder_at t_address
	is "$(sort -u "$TMP/standby")" 0 "the floating addresses that --standby has seen"
}
long "an address with --standby: never two that answer, and no hook beside the address" t_address_standby 4
tell

no_second_answer() { [ -z "$(output answered_twice)" ]; }
t_address_ungated() {
	raft_unload
	RAFT_MUTANT=gate-always-open raft_load
	HISTORY_SECONDS=600 address_storm no_second_answer
	is "$(answered_twice | cut -d' ' -f1 | sort -u | xargs)" "arp echo nd" "requests that two nodes answered"
}
long "an address: without the gate, the judge sees two nodes answer" t_address_ungated 4
tell

tests_done
