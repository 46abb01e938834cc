# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# backup_drift.sh - a node whose replica has drifted does not replace a good backup.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"
# shellcheck source=tests/module/drift.sh
. "$TOP/tests/module/drift.sh"

# Fewer heartbeats make the minute between two checks cheaper to simulate.
# shellcheck disable=SC2034 # read by raft_conf
RAFT_ET=3s
OUT=$TMP/backups

report() { "$RAFT_TOOLS/raftdump" --check "$1"; }
is_marked() { [[ $(report "$1") == *', DRIFTED: '*whole ]] || fail "$1 is not marked: $(report "$1")"; }
is_good() { [[ $(report "$1") == *whole && $(report "$1") != *DRIFTED* ]] || fail "$1 is not good: $(report "$1")"; }
files() { find "$OUT" -maxdepth 1 -type f -printf '%f\n' | LC_ALL=C sort | xargs; }
has_verdict() { start_ready "$1" "$TOP/tests/module/progs/verdict.py" g "$2"; }

# replicas_with_snapshots: three replicas agree, and each has saved its state. Sets $replicas.
replicas_with_snapshots() {
	local i
	mkdir "$OUT"
	cluster g 3 -s 1M
	use_python_package
	for i in 1 2 3; do
		nsenter "--net=/run/netns/n$i" "$TOP/tests/module/progs/drifting.py" --digest quick 2>"$TMP/said$i" &
		replicas[i]=$!
	done
	seq -f %02000g 300 | propose g 1 -q --batch 20
	for i in 1 2 3; do within 20 at_least $i snapshot 1; done
	agree state 1 2 3
}
is_unfit() { ctl "$1" metrics | grep -q '^raft_state_machine_fit.* 0$'; }

t_backup_one_drifted() {
	local replicas=() sum
	replicas_with_snapshots
	ctl 1 backup g "$OUT/night"
	ctl 1 backup g "$TMP/day/"
	sum=$(cksum "$OUT"/*)
	kill -USR1 "${replicas[1]}"
	within 80 is_unfit 1
	refused 1 'has drifted.*use another node, or raftctl backup --force' ctl 1 backup g "$OUT/night"
	refused 1 'has drifted' ctl 1 backup g - --local
	[ ! -s "$TMP/out" ] || fail "a part of a backup went to stdout"
	refused 1 'has drifted' ctl 1 backup g "$OUT/next-day/"
	is "$(cksum "$OUT"/*)" "$sum" "the files after the refusals"

	ctl 2 propose -g g -q 7
	ctl 1 backup g "$TMP/day/"
	is_good "$TMP"/day/0002_*.commands
	ctl 2 backup g "$TMP/sound"
	is_good "$TMP/sound"

	succeeds_saying 'before the drift, which is now in .*/night.kept-1$' ctl 1 backup g "$OUT/night" --force
	is_marked "$OUT/night"
	is_good "$OUT/night.kept-1"
	"$RAFT_TOOLS/raftdump" --check --json "$OUT/night" | grep '"drifted": *true'
	on_machine 4 "raftctl restore t $OUT/night --address 10.77.0.4" | grep '^Backup of .*DRIFTED'
}
t "a drifted node refuses a full backup, but saves its commands, and a sound node does both" t_backup_one_drifted 4

# nights DAY...: node 1 takes the backups of these weekdays, each with one more command.
nights() {
	local day
	for day; do
		ctl 1 propose -g g -q 1
		ctl 1 backup g "$OUT/g.$day.backup"
	done
}

t_backup_all_drifted() {
	local replicas=() i
	replicas_with_snapshots
	nights Mon Tue Wed
	cp "$OUT/g.Wed.backup" "$TMP/newest"
	kill -USR1 "${replicas[2]}" "${replicas[3]}"
	nap 1
	kill -USR1 "${replicas[3]}"
	for i in 1 2 3; do within 80 verdict_is $i drifted; done
	nap 10
	nights Mon Wed Tue Mon Wed
	is "$(files)" "$(echo g.{Mon,Tue,Wed}.backup{,.kept-1})" "the files"
	cmp "$OUT/g.Wed.backup.kept-1" "$TMP/newest"
	for i in Mon Tue Wed; do is_marked "$OUT/g.$i.backup"; done
}
t "if all nodes have drifted, backups go on, and each good file is kept once" t_backup_all_drifted

with_state() {
	echo state >"$TMP/state"
	snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g state)"
}

t_backup_drift_ends() {
	local verdict
	mkdir "$OUT"
	cluster g 1
	has_verdict 1 outvoted
	nights Mon
	is_good "$OUT/g.Mon.backup"
	with_state
	kill $!
	refused 1 'has drifted' ctl 1 backup g "$OUT/g.Mon.backup"

	has_verdict 1 drifted
	verdict=$!
	nights Mon
	for _ in 1 2; do ctl 1 backup g "$TMP/day/"; done
	is_marked "$TMP"/day/0002_*.commands
	kill $verdict
	within 5 verdict_is 1 ''
	ctl 1 backup g "$TMP/day/"
	is_good "$TMP"/day/0003_*.backup
}
t "a backup without a snapshot is always good, and a repaired node begins a new chain" t_backup_drift_ends 1

# The drift may be older than the full backup with which the chain begins.
t_backup_repaired() {
	local replicas=()
	replicas_with_snapshots
	ctl 1 backup g "$TMP/day/"
	kill -USR1 "${replicas[1]}"
	within 80 is_unfit 1
	ctl 1 backup g "$TMP/day/"

	# The drift is remembered without the program, and until its successor has been compared.
	kill "${replicas[1]}"
	within 5 verdict_is 1 ''
	ctl 1 backup g "$OUT/stopped" --force
	is_marked "$OUT/stopped"
	ctl 1 backup g "$TMP/day/" | grep '0003_.*commands$'
	kill "${replicas[2]}"
	ctl 2 backup g "$OUT/sound"
	is_good "$OUT/sound"

	# A restart of the node ends that memory, but proves nothing.
	raft_down g 1
	raft_up g 1
	ctl 1 backup g "$TMP/day/" | grep '0004_.*commands$'
	nsenter --net=/run/netns/n1 "$TOP/tests/module/progs/drifting.py" --digest quick 2>"$TMP/said1" &
	agree state 1
	ctl 1 backup g "$TMP/day/" | grep '0005_.*backup$'
	ctl 1 backup g "$TMP/day/" | grep '0006_.*commands$'

	# A comparison also ends it.
	has_verdict 1 drifted
	kill $!
	within 5 verdict_is 1 ''
	mark
	ctl 1 propose -g g -q 1
	agree state 1
	ctl 1 backup g "$OUT/cured"
	is_good "$OUT/cured"
}
t "a drift is remembered while its program is stopped, and a full backup follows its repair" t_backup_repaired

t_backup_drifted_etcd() {
	mkdir "$OUT"
	cluster g 1 -s 1M
	daemons 1
	seq -f %02000g 300 | propose g 1 -q --batch 20
	within 20 at_least 1 snapshot 1
	etcdctl_on 1 snapshot save "$OUT/good"
	has_verdict 1 drifted
	etcdctl_on 1 snapshot save "$OUT/marked"
	is_marked "$OUT/marked"
	has_verdict 1 outvoted
	refused 5 'has drifted.*use another node' etcdctl_on 1 snapshot save "$OUT/good"
	is_good "$OUT/good"
}
t "etcdctl snapshot save is marked or refused in the same way" t_backup_drifted_etcd 1
