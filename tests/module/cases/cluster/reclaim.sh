# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# reclaim.sh - the module leaves other programs' page cache alone.
# machine: um

# Any request for many contiguous pages would wake kswapd on a fragmented machine, if its flags allow.
t_no_costly_reclaim() {
	local i index tracing=/sys/kernel/tracing event=/sys/kernel/tracing/events/kmem/mm_page_alloc
	cluster g 3 -s 32M
	echo 'order > 3' >$event/filter
	echo >$tracing/trace
	echo 1 >$event/enable
	large 1 propose g a 3 1000000
	large 2 propose g b 3 40000
	raft_level g 1 2 3
	raft_down g 3
	raft_wait_leader g 1 2 >/dev/null
	index=$(ctl 1 propose -g g missed)
	raft_level g 1 2
	for i in 1 2; do head -c 2M /dev/zero | snap $i --file - --index "$index"; done
	# A start allocates its long-lived structures once, and may ask for contiguous pages.
	echo 'order > 3 && comm != "raftctl"' >$event/filter
	raft_up g 3
	shows 3 snapshot "$index"
	echo 0 | tee $event/enable >$event/filter
	grep -q 'mm_page_alloc.* order=8 ' $tracing/trace || fail "no large command was traced"
	! grep -E 'gfp_flags=.*(RECLAIM|GFP_(NOWAIT|ATOMIC|KERNEL|NOIO|NOFS))' $tracing/trace || fail "these may wake kswapd"
}
t "large commands and snapshots do not wake kswapd" t_no_costly_reclaim
