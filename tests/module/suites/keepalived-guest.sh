#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # lib.sh reads the variables
# keepalived-guest.sh CASE - runs one case in the guest of keepalived.sh. TAP on stdout.
#
# $KEEPALIVED and $HAPROXY have the unpacked packages. Machines 1 and 2 are the servers, and machine
# 4 is the client.
# machine: um-sim -m 1024 -t 900
set -u
export TMP=/run/t
LOG=/run/t.log
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
set +e
touch "$LAB_EXPECT"
only=("$1")
for file in shared units address; do
	# shellcheck disable=SC1090
	. "$TOP/tests/module/$file.sh"
done

PAGE=Documentation/use/keepalived.rst
# The time that an operator takes between two commands.
TYPING_SECONDS=6

# --- The page ----------------------------------------------------------------

# printed SECTION N: prints the section's Nth example, for the network of address.sh.
printed() { example $PAGE "$1" "$2" | sed -E 's/10\.77\.0\.10\b/10.88.0.100/g; s/10\.77\./10.88./g; s/%eth0/%eth1/'; }

# promised_ms REGEX: prints the time that the page states. REGEX has N in place of the seconds.
promised_ms() {
	[[ $(tr -s '\n ' ' ' <"$TOP/$PAGE") =~ ${1/N/([0-9]+)} ]] || fail "the page does not say: $1"
	echo $((BASH_REMATCH[1] * 1000))
}

now_ms() {
	local up
	read -r up _ </proc/uptime
	echo $((10#${up/./}0))
}

says() { systemd_on "$1" "$2" | grep -E "^$3\b"; }

# follow SECTION N: types each command of that example on the machine that its prompt names.
# ${TYPED[K]} is then the time at which command K began, counted from 0.
follow() {
	local prompt command i
	printed "$1" "$2" >"$TMP/commands"
	TYPED=()
	while read -r -u 3 prompt command; do
		[[ $prompt =~ ^node([1-3])#$ ]] || fail "the page names no machine for: $prompt $command"
		i=${BASH_REMATCH[1]}
		sleep $TYPING_SECONDS
		TYPED+=("$(now_ms)")
		echo "$prompt $command"
		case $command in
		*'# prints a secret token') at "$i" "$command" >"$TMP/token" ;;
		*'# repeat until it names '*) until_true says "$i" "$command" "${command##*names }" ;;
		*) at "$i" "$command" <"$TMP/token" ;;
		esac
	done 3<"$TMP/commands"
}

# --- The servers -------------------------------------------------------------

# The guest's writes stay in its memory, so this installs nothing on the host.
packages_install() {
	local package
	systemd_install
	# haproxy.service mounts /dev/log there.
	install -D /dev/null /var/lib/haproxy/dev/log
	ln -sf /run/systemd/journal/socket /dev/log
	for package in "$KEEPALIVED" "$HAPROXY"; do
		cp -a "$package"/usr/sbin/. /usr/sbin
		find "$package" -name 'lib*.so.*' -exec cp -an -t /usr/lib/x86_64-linux-gnu {} +
		cp "$package"/lib/systemd/system/*.service "$SYSTEMD_STAGE/usr/lib/systemd/system"
	done
}

# server_start I PRIORITY. The master's default route has the floating address as its source, so
# "raftctl create" would choose that address by default.
server_start() {
	at "$1" 'for dir in /etc/haproxy /etc/keepalived; do mount -t tmpfs -o X-mount.mkdir,mode=755 none $dir; done'
	{
		printed 'HAProxy on the floating address' 1
		printf '%s\n' 'backend servers' 'mode http' 'http-request return status 200'
	} | at "$1" 'cat >/etc/haproxy/haproxy.cfg'
	at "$1" 'cat >/etc/keepalived/keepalived.conf' <<-EOF
		global_defs {
			script_user root
		}
		vrrp_script haproxy {
			script "/usr/bin/pgrep -x haproxy"
			interval 2
		}
		vrrp_instance web {
			interface eth1
			virtual_router_id 51
			priority $2
			virtual_ipaddress {
				10.88.0.100/24
			}
			virtual_routes {
				src 10.88.0.100 to 0.0.0.0/0 via 10.88.0.4 dev eth1
			}
			track_script {
				haproxy
			}
		}
	EOF
	at "$1" "systemctl -q enable --now haproxy keepalived; $(printed 'HAProxy on the floating address' 2)"
}

# --- The client --------------------------------------------------------------

client_start() {
	ask 50 arp echo
	"$RAFT_TOOLS/runbook-web" watch 10.88.0.100 80 $'GET / HTTP/1.0\r\n\r\n' /run/netns/n4 >>"$TMP/gaps" &
	sleep 1
}

# holders_were NODE...: these nodes have had the address since the last call, in this order, and
# never two at once.
holders_were() {
	is "$(output answered_twice)" "" "requests that two machines answered"
	is "$(awk '$3 != last { print $3 } { last = $3 }' "$ANSWERS" | xargs)" "$*" "the holders"
	: >"$ANSWERS"
}

# outage WHAT FROM UNTIL: since the last call, HTTP has had one outage, between these times in ms.
outage() {
	local from to
	is "$(wc -l <"$TMP/gaps")" 1 "the number of outages at $1"
	read -r from to <"$TMP/gaps"
	: >"$TMP/gaps"
	# An outage begins at the last success, which can be just before the command.
	((from + 500 >= $2 && to <= $3)) || fail "$1: the outage lasts from $from to $to, not from $2 to $3"
	echo "$1: $((to - from)) ms of outage, which ends $(($3 - to)) ms before the page's limit" >>"$TMP/remarks"
}

# --- Cases -------------------------------------------------------------------

t_switch_over() {
	local stopped limit
	client_net_up
	packages_install
	systemd_boot 1 2 3
	server_start 1 150
	server_start 2 100
	sleep 10
	client_start
	: >"$TMP/token"

	follow 'Switch over' 1
	is "$(output ctl 1 member list web | grep -oE '10\.88\.0\.[0-9]+' | xargs)" "10.88.0.1 10.88.0.2 10.88.0.3" "the members"
	# The page must not depend on the master being the group's leader.
	at 1 'raftctl transfer web 3'
	follow 'Switch over' 2
	stopped=${TYPED[-1]}
	follow 'Switch over' 3
	limit=$(promised_ms 'until N seconds after the first command of step 3')
	outage "the switch-over" "$stopped" $((TYPED[0] + limit))
	holders_were 1

	follow 'Switch over' 4
	limit=$(promised_ms 'interrupts clients for up to N seconds')
	outage "the stop of the server" "${TYPED[0]}" $((TYPED[0] + limit))
	holders_were 1 2

	follow 'Return to keepalived' 1
	sleep 15
	limit=$(promised_ms 'until N seconds after the third')
	outage "the return" "${TYPED[1]}" $((TYPED[2] + limit))
	holders_were 2 1
	at 1 'systemctl stop haproxy'
	sleep 15
	holders_were 1 2
}
t "HAProxy's address moves from keepalived to raftctl and back, and never has two holders" t_switch_over 4

# uplink I ADDRESS: connects machine I to the provider's switch.
uplink() {
	ip -n labbr link add "w$1" up master wan type veth peer name eth1 netns "n$1"
	ip -n "n$1" -batch - <<<"address add $2 dev eth1"$'\n''link set eth1 up'
}

# source_seen I ADDRESS PORT: prints the source address that the router gets from machine I.
source_seen() { echo | ns "$1" socat -t 2 - "UDP:$2:$3"; }
is_seen_as() { [ "$(source_seen "${@:2}")" = "$1" ]; }
comes_from() { until_true is_seen_as "$@" || fail "machine $2 reaches $3:$4 from '$(source_seen "${@:2}")', not from $1"; }

# Machine 3 is the provider's router, and also has the internet's address 198.18.0.1.
t_gateway() {
	local i port command
	command=$(example $PAGE 'A NAT gateway' 1)
	ip -n labbr link add wan up type bridge
	for i in 1 2 3; do uplink $i 172.16.0.$i/24; done
	ip -n n3 -batch - <<<'address add 203.0.113.1/29 dev eth1'$'\n''address add 198.18.0.1/32 dev lo'$'\n''link del eth0'
	for port in 53 7000; do
		ns 3 socat "UDP-RECVFROM:$port,fork,bind=198.18.0.1" SYSTEM:'read -r _; echo $SOCAT_PEERADDR' &
	done
	ip -n n4 route add default via 10.77.0.10
	cluster web 2
	for i in 1 2; do
		ns $i sysctl -qw net.ipv4.ip_forward=1
		ip -n "n$i" route add default via 172.16.0.3 metric 100
		ns $i nft 'add table ip nat; add chain ip nat postrouting { type nat hook postrouting priority srcnat; }
			add rule ip nat postrouting oifname eth1 masquerade'
		on_machine $i "exec ${command/ --enable/}" &
	done
	until_true ctl 1 lead web --status
	leader=$(raft_wait_leader web 1 2)
	comes_from "172.16.0.$leader" 4 198.18.0.1 53

	for i in 1 2; do { echo 'flush ruleset'; example $PAGE 'A NAT gateway' 2; } | ns $i nft -f -; done
	for i in "$leader" $((3 - leader)); do
		ctl 1 transfer web "$i"
		comes_from 203.0.113.2 4 198.18.0.1 53
		comes_from 203.0.113.2 "$i" 198.18.0.1 53
		comes_from "172.16.0.$i" "$i" 198.18.0.1 7000
		comes_from 172.16.0.$((3 - i)) $((3 - i)) 198.18.0.1 53
	done
}
t "a gateway masquerades with its own address, and the page's rule gives it the floating one" t_gateway 4

tests_done
