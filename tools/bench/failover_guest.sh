#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# failover_guest.sh SYSTEM - runs in the guest of failover.sh: owns three nodes, what keeps a
# service on one of them, and what goes wrong there. A line for each measurement:
#
#	SYSTEM FAILURE SECONDS-WITHOUT-THE-SERVICE SECONDS-WITH-TWO
#
#   lead         raftctl lead
#   keepalived   VRRP; its notify scripts start and stop the service, a check looks each second
#   etcdctl      etcdctl lock, with a cluster of etcd on the same nodes
#
# All have their defaults, but keepalived does not go back to the first node by itself. What ends
# is started again after a second, as by systemd, which also ends what is left of it. $FAILURES of
# the node where the service runs:
#
#   killed   the process of the service is killed
#   cut      the switch forgets the node, whose cable stays in, for 20 s
#   still    all of the node stands still for 20 s, while its clocks go on
#
# The service is ticker.c. A tenth of a second in which it writes nothing is one without it.
set -eu
TOP=$(cd "$(dirname "$0")/../.." && pwd)
RAFT_DIR=/run/conf
# shellcheck source=tools/lab/netns.sh
. "$TOP/tools/lab/netns.sh"
# shellcheck source=tools/lab/cluster.sh
. "$TOP/tools/lab/cluster.sh"
# shellcheck source=tools/bench/systems.sh
. "$TOP/tools/bench/systems.sh"
# shellcheck source=tests/module/service.sh
. "$TOP/tests/module/service.sh"

TICKS=/run/ticks
FAILS_FOR=20 AFTERWARDS=10	# seconds
ADDR=10.77.0.100/24%eth0
system=$1
cgroups=/sys/fs/cgroup
KO_LOG=8M
export RAFT_TOKEN=0		# of those that have none

ticker() { echo "$RAFT_TOOLS/module-ticker" "$TICKS" "$1"; }
# become I CMD...: at node I.
become() { exec nsenter "--net=/run/netns/n$1" "${@:2}"; }

# --- What keeps the service on one node ----------------------------------------

lead_begin() { raft_load; ko_up /run/logs 100; }
# shellcheck disable=SC2046
lead_at() { become "$1" "$RAFT_TOOLS/raftctl" lead g --address $ADDR -- $(ticker "$1"); }

etcdctl_begin() { etcd_up /run/logs 100; }
# shellcheck disable=SC2046
etcdctl_at() {
	ETCDCTL_API=3 become "$1" "$BENCH_ETCD/etcdctl" --endpoints 10.77.0.1:2379,10.77.0.2:2379,10.77.0.3:2379 \
		lock service $(ticker "$1")
}

# The service of keepalived is a unit of its own, here: a process whose id is in a file.
keepalived_begin() {
	cat >/run/service <<-END
		#!/bin/sh
		# Scripts of a start and a stop run at once; systemd does one after the other.
		[ \$1 = check ] || { exec 9>/run/lock.\$2; flock 9; }
		case \$1 in
		start) [ -e /run/service.\$2 ] || { RAFT_TOKEN=0 setsid $(ticker "\$2") 9>&- & echo \$! >/run/service.\$2; } ;;
		stop) [ ! -e /run/service.\$2 ] || kill -KILL \$(cat /run/service.\$2); rm -f /run/service.\$2 ;;
		check) [ ! -e /run/service.\$2 ] || kill -0 \$(cat /run/service.\$2) ;;
		esac
	END
	chmod 755 /run/service
}
keepalived_at() {
	local i peers=''
	for i in 1 2 3; do [ "$i" = "$1" ] || peers+=" 10.77.0.$i"; done
	cat >"/run/keepalived.$1" <<-END
		global_defs {
			script_user root
			enable_script_security
		}
		vrrp_script service {
			script "/run/service check $1"
			interval 1
			timeout 5
		}
		vrrp_instance service {
			state BACKUP
			nopreempt
			interface eth0
			virtual_router_id 51
			priority $((100 + $1))
			unicast_src_ip 10.77.0.$1
			unicast_peer {$(printf '\n%s' $peers)
			}
			virtual_ipaddress {
				${ADDR/\%/ dev }
			}
			track_script {
				service
			}
			notify_master "/run/service start $1"
			notify_backup "/run/service stop $1"
			notify_fault "/run/service stop $1"
			notify_stop "/run/service stop $1"
		}
	END
	rm -f "/run/service.$1"
	LD_LIBRARY_PATH=$KEEPALIVED/usr/lib/x86_64-linux-gnu:$KEEPALIVED/lib/x86_64-linux-gnu become "$1" \
		"$KEEPALIVED/usr/sbin/keepalived" --vrrp --dont-fork --log-console --use-file="/run/keepalived.$1" \
		--pid="/run/keepalived.$1.pid" --vrrp_pid="/run/vrrp.$1.pid"
}

# --- Nodes, as systemd keeps them ----------------------------------------------

# unit I: while $cgroups/unit.I is there.
unit() {
	local group=$cgroups/unit.$1
	while [ -d "$group" ]; do
		(
			echo $BASHPID >"$group/cgroup.procs"
			"${system}_at" "$1"
		) >>"/run/unit.$1" 2>&1 || :
		echo 1 >"$group/cgroup.kill" || return 0
		sleep 1
	done
}

begin() {
	local i
	rm -f "$TICKS"
	for i in 1 2 3; do
		mkdir $cgroups/unit.$i
		unit $i 2>/dev/null &
		units[i]=$!
	done
	until_true runs_for_long || { tail -n 20 /run/unit.?; exit 1; }
}

# runs_for_long: on one node, and there for a while; it is $at.
runs_for_long() {
	at=$(tail -n 500 "$TICKS" 2>/dev/null | cut -d' ' -f3 | sort | uniq -c | awk '$1 == 500 { print $2 }')
	[ -n "$at" ]
}

unit_gone() { find "$1" -depth -type d -exec rmdir {} + 2>/dev/null; }

end() {
	local i
	kill "${units[@]}"
	wait "${units[@]}" 2>/dev/null || :
	for i in 1 2 3; do
		echo 1 >$cgroups/unit.$i/cgroup.kill
		until_true unit_gone $cgroups/unit.$i
	done
}

# --- What goes wrong -------------------------------------------------------------

killed_on() { pkill -KILL -f "^$(ticker "$1")"; }
killed_off() { :; }

cut_on() { ip -n labbr link set "v$1" nomaster; }
cut_off() { ip -n labbr link set "v$1" master br0; }

# node_fault I WORD: to the thread of raft.ko there.
node_fault() {
	local file
	file=$(grep -l "^node $1\$" /sys/kernel/debug/raft/*/progress 2>/dev/null) || return 0
	echo "$2" >"${file%progress}fault"
}
still_on() {
	ip netns pids "n$1" | xargs kill -STOP || :
	node_fault "$1" pause
}
still_off() {
	ip netns pids "n$1" | xargs kill -CONT || :
	node_fault "$1" resume
}

now_ms() {
	local up
	read -r up _ </proc/uptime
	echo "${up/./}0"
}

# measured FROM TO: what the ticks say of that time.
measured() {
	sort -n "$TICKS" | awk -v from="$1" -v slots=$((($2 - $1) / 100)) '
		$1 >= from && $1 < from + 100 * slots {
			slot = int(($1 - from) / 100)
			if (!(slot in node)) { node[slot] = $3; ran++ } else if (node[slot] != $3) two[slot]
		}
		END { for (slot in two) n++; printf "%.1f %.1f\n", (slots - ran) / 10, n / 10 }'
}

lab_net_up 3
mkdir -p /run/logs/{1,2,3}
mountpoint -q $cgroups || mount -t cgroup2 none $cgroups
"${system}_begin" >&2
for ((round = 0; round < ROUNDS; round++)); do
	for failure in $FAILURES; do
		begin
		from=$(now_ms)
		"${failure}_on" "$at"
		sleep $FAILS_FOR
		"${failure}_off" "$at"
		sleep $AFTERWARDS
		echo "$system $failure $(measured "$from" "$(now_ms)")"
		end
	done
done
[ "$system" != etcdctl ] || etcd_down
