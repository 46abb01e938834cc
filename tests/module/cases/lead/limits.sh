# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# limits.sh - the manual's limits of failover are real, and the way out of each works.
# machine: um

# shellcheck source=tests/module/address.sh
. "$TOP/tests/module/address.sh"
# shellcheck disable=SC2034
RAFT_ET=1s

# keepers GROUP OPTION...: starts raftctl lead on three nodes, and waits for the service.
keepers() {
	local i
	for i in 1 2 3; do
		nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/raftctl" lead "$@" &>>"$TMP/said" &
		keeper[i]=$!
	done
	until_true grep -q 'the service starts' "$TMP/said"
	sleep 12
	leader=$(raft_leader "$1" 1 2 3)
}
end_keepers() { kill "${keeper[@]}"; wait "${keeper[@]}" || :; rm "$TMP/said"; }
starts() { grep -c 'the service starts' "$TMP/said"; }

t_limit_freeze() {
	local i term
	for i in 1 2 3; do
		part disk$i $((i * 16)) 16
		mkfs.ext4 -q /dev/mapper/disk$i
		mount -m /dev/mapper/disk$i /mnt/t$i
	done
	RAFT_LOG=/mnt/t%n/%g.log cluster g 3 -s 1M
	RAFT_LOG=/mnt/t%n/%g.log cluster idle 3 -s 1M
	keepers idle -- sleep infinity
	freeze_leader() {
		until_true ctl 1 transfer g "$leader"
		term=$(raft_get g 1 term)
		fsfreeze -f "/mnt/t$leader"
		ctl "$leader" propose -g g x &
		sleep 3
		fsfreeze -u "/mnt/t$leader"
		wait $!
		sleep 5
	}
	freeze_leader
	isnt "$(raft_get g 1 term)" "$term" "the term of the busy group"
	for i in 1 2 3; do ctl $i set g ElectionTimeout=5s; done
	freeze_leader
	is "$(raft_get g 1 term) $(starts)" "$term 1" "the term with a long timeout, and the starts in the idle group"
}
t "a frozen file system deposes a busy leader, but not an idle or a patient one" t_limit_freeze

t_limit_snat() {
	cluster g 3
	keepers g --address 10.77.0.100/24%eth0
	# A stateless rewrite stands in for SNAT, which this kernel lacks.
	snat() {
		ns "$leader" nft "add table ip s; flush table ip s; add chain ip s o { type filter hook postrouting priority 100; }
			add rule ip s o $1; add rule ip s o oifname eth0 ip saddr set 10.77.0.100"
	}
	snat 'udp dport 7000 return'
	sleep 20
	is "$(starts)" 1 "the starts with the port exempted"
	! klog_has 'drops Raft' || fail "a warning although nothing is dropped"
	snat continue
	klog_gets 'drops Raft packets whose source is a floating address'
}
t "SNAT to the floating address is logged, and exempting the port avoids it" t_limit_snat

t_limit_service_network() {
	answers() { ns 4 ping -qc 1 -W 2 10.88.0.100; }
	client_net_up
	cluster g 3
	keepers g --address 10.88.0.100/24%eth1
	ip -n labbr link set "s$leader" nomaster
	sleep 30
	! answers || fail "the limit is gone: update the manual"
	ip -n labbr link set "s$leader" master br1
	end_keepers
	keepers g --address 10.88.0.100/24%eth1 --check 'ping -c 1 -W 1 10.88.0.4'
	ip -n labbr link set "s$leader" nomaster
	until_true answers
}
t "a service network that is dead behind its carrier moves the address only with a ping as check" t_limit_service_network 4

t_limit_switch_outage() {
	outage() {
		local i
		for i in 1 2 3; do ip -n labbr link set v$i nomaster; done
		sleep 4
		for i in 1 2 3; do ip -n labbr link set v$i master br0; done
		sleep 90
	}
	cluster g 3
	keepers g -- sleep infinity
	outage
	is "$(starts)" 2 "the starts with equal priorities"
}
t "without priorities, an outage of the whole network restarts the service only once" t_limit_switch_outage

t_limit_frozen_keeper() {
	local i
	cluster g 3
	cluster other 3
	for i in 1 2 3; do ns $i "$RAFT_TOOLS/example-total" other & done
	keepers g -- sleep infinity
	kill -STOP "${keeper[leader]}"
	sleep 30
	is "$(starts)" 2 "the starts, long before the wait for a stopping program would end"
}
t "a frozen keeper does not delay the failover if the state machine has another group" t_limit_frozen_keeper
