#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# address_guest.sh SYSTEM - runs in the guest of address.sh. Prints a line for each measurement:
#
#	SYSTEM FAILURE LONGEST-MS-WITHOUT-AN-ANSWER REQUESTS-THAT-TWO-NODES-ANSWERED
#
#   lead, keepalived    default timers
#   lead-fast           election timeout 100 ms, heartbeat 10 ms
#   keepalived-fast     VRRP 3 with adverts every 100 ms
#
# keepalived has high priorities, which make its skew time short, and does not preempt. $FAILURES of
# the node that has the address:
#
#   cut     the switches drop all its traffic, but its links stay up
#   split   it is cut off from the other nodes, but not from the client
#   link    the link to the client goes down
#   check   its health check fails
set -eu
TOP=$(cd "$(dirname "$0")/../.." && pwd)
RAFT_DIR=/run/conf
# shellcheck source=tools/lab/netns.sh
. "$TOP/tools/lab/netns.sh"
# shellcheck source=tools/lab/cluster.sh
. "$TOP/tools/lab/cluster.sh"
# shellcheck source=tests/module/address.sh
. "$TOP/tests/module/address.sh"

system=$1 version=2 advert=1 at=0
[[ $system != *-fast ]] || RAFT_ET=100ms version=3 advert=0.1

# SYSTEM_at I [CHECK]
lead_at() { holder_at "$1" ${2:+--check "$2"}; }
keepalived_at() {
	cat >"/run/keepalived.$1" <<-END
		global_defs {
			script_user root
			vrrp_version $version
		}
		vrrp_script check {
			script "${2:-/bin/true}"
		}
		vrrp_instance address {
			state BACKUP
			nopreempt
			interface eth0
			virtual_router_id 51
			priority $((264 - 10 * $1))
			advert_int $advert
			virtual_ipaddress {
				10.88.0.100/24 dev eth1
			}
			track_script {
				${2:+check}
			}
		}
	END
	LD_LIBRARY_PATH=$KEEPALIVED/usr/lib/x86_64-linux-gnu:$KEEPALIVED/lib/x86_64-linux-gnu \
		exec nsenter "--net=/run/netns/n$1" "$KEEPALIVED/usr/sbin/keepalived" --vrrp --dont-fork \
		--log-console --use-file="/run/keepalived.$1" --pid="/run/main.$1.pid" --vrrp_pid="/run/vrrp.$1.pid"
}

port() { ip -n labbr link set "$@"; }
split_on() { port "v$1" nomaster; }
split_off() { port "v$1" master br0; }
cut_on() { split_on "$1"; port "s$1" nomaster; }
cut_off() { split_off "$1"; port "s$1" master br1; }
link_on() { port "s$1" down; }
link_off() { port "s$1" up; }
check_on() { touch "/run/sick.$1"; }
check_off() { rm "/run/sick.$1"; }

answers() { until_true answered_by_other "$1" || { tail /run/daemon.?; exit 1; }; }

# longest_gap OLD FROM-MS: a node whose check fails still answers pings, but those do not count.
longest_gap() {
	awk -v failure="$failure" -v old="$1" -v from="$2" '
		$2 != "ping" || (failure == "check" && $3 == old && $1 > from) { next }
		last && $1 - last > gap { gap = $1 - last }
		{ last = $1 }
		END { print gap }' $ANSWERS
}

# Each round has new daemons, so that no pause after a failure carries over.
measure() {
	local i old up check='' pids=()
	rm -rf /run/raft
	for i in 1 2 3; do
		[ "$failure" != check ] || check="/usr/bin/test ! -e /run/sick.$i"
		"${system%-fast}_at" $i "$check" >/run/daemon.$i 2>&1 &
		pids+=($!)
	done
	sleep "5.$((RANDOM % 10))$((RANDOM % 10))$((RANDOM % 10))"
	ask 10 ping arp
	pids+=($!)
	answers 0
	old=$at
	read -r up _ </proc/uptime
	"${failure}_on" "$old"
	answers "$old"
	echo "$system $failure $(longest_gap "$old" "${up/./}0") $(answered_twice | wc -l)"
	"${failure}_off" "$old"
	kill "${pids[@]}"
	wait "${pids[@]}" 2>/dev/null || :
}

lab_net_up 4
client_net_up
if [[ $system == lead* ]]; then
	raft_load
	raft_conf g 3
	raft_up g 1 2 3
fi
for failure in $FAILURES; do
	for ((round = 0; round < ROUNDS; round++)); do measure; done
done
