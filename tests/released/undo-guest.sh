# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # upgrade-guest.sh has the variables
# undo-guest.sh - a case of upgrade-guest.sh: raft-etcd history equals a watch, and undo equals a model.

oracle() { ns 1 env "PATH=$RAFT_TOOLS:$PATH" /usr/bin/python3 -B "$TOP/tests/etcd/undo_oracle.py" "$TMP" "$SEED" "$@"; }
open_daemon_up() { RAFT_ETCD_ALLOW='*' daemon_up "$1" --listen "10.77.0.$1:2379"; }

# Node 1 has founded the group. Node 3 has the released daemon.
watched_store_up() {
	local i
	open_daemon_up 1
	for i in 2 3; do
		with_token $i 10.77.0.1 >/dev/null
		open_daemon_up $i
	done
	stores_format 1 4
	oracle watch &
	until_true rm "$TMP/watching"
}

# minute DAY ROUND [FAULT...]: random clients write beside the fault, and a backup follows.
minute() {
	local clients
	oracle load "$2" &
	clients=$!
	sleep 2
	"${@:3}"
	wait $clients
	# Let the short leases end.
	sleep 15
	ctl 1 backup g "$TMP/backups/$1/" >/dev/null
}
cut_off() { ip -n n2 link set eth0 down; sleep 12; ip -n n2 link set eth0 up; }
daemon_killed() { kill -KILL "${daemons[2]}"; wait "${daemons[2]}" || :; open_daemon_up 2; }

t_etcd_undo() {
	local i earlier
	installed 1 today
	installed 2 today
	installed 3 released
	ctl 1 create g --log-size 8M >"$TMP/token"
	mkdir "$TMP/backups"
	watched_store_up
	minute 2027-01-08 1
	minute 2027-01-08 2 cut_off
	earlier=$(find "$TMP/backups" -type f | sort | tail -n 1)
	minute 2027-01-09 3 daemon_killed
	minute 2027-01-09 4 ctl 1 transfer g 3
	oracle undo 15
	minute 2027-01-09 5
	oracle compare

	for i in 1 2 3; do
		daemon_down $i
		ctl $i leave g --force >/dev/null
	done
	ctl 1 restore g "$earlier" >"$TMP/token"
	watched_store_up
	minute 2027-01-10 6
	minute 2027-01-10 7
	oracle undo 10
	minute 2027-01-10 8
	oracle compare
}
t "raft-etcd: history equals a watch, and undo a model, across a full backup, a restore and a released daemon" t_etcd_undo
