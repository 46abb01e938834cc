# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# witness.sh - raftctl lead on two servers and a witness.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

t_lead_beside_witness() {
	create
	joins 2
	joins 3 --witness
	succeeds_saying 'prefer an ordinary third node' on 1 lead g --enable -- sleep 1d
	stop 2
	ctl 1 propose missed
	! status_has 1 WAITING || fail "a group with a leader is said to wait"
	stop 1
	boot 2
	sleep 5
	status_says 2 'WAITING  a witness elects no node.*start node 1'
	boot 1
	has_log 2 missed
}
t "--enable warns of a witness, and the status says why a lagging server is not elected" t_lead_beside_witness
