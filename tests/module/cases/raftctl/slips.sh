# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# slips.sh - operator errors with create, join and backup neither lose data nor reveal the token.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

first_node() { on_machine 1 "raftctl create g --log-size 1M" >"$TMP/token"; }
join_as() { on_machine 2 "raftctl join $1 10.77.0.1 --token-file $TMP/token ${*:2}"; }

t_slip_name() {
	first_node
	grep '^.Group\|^Id\|^Keys\|^LogSize' "$TMP/node1/etc/g.conf" | sed s/g.key/typo.key/ >"$TMP/typo.conf"
	join_as "$TMP/typo.conf" --learner
	ctl 2 down typo
	refused 1 'already node 2 .*/typo.conf' join_as g
	is "$(output find "$TMP/node2" -name 'g.*')" "" "files of the second name"
	rm "$TMP"/node2/*/typo.*
	join_as g
}
t "a machine cannot be the same node under two names" t_slip_name 2

t_slip_log() {
	first_node
	join_as g --learner --node 5 --log /var/lib/raft/first.log
	ctl 2 down g
	refused 2 'Log differs' join_as g --log /var/lib/raft/second.log
	refused 2 'Node differs' join_as g --node 6
	join_as g --learner --node 5 --log /var/lib/raft/first.log
}
t "a repeated join cannot give its node a second log or id" t_slip_log 2

t_slip_draft() {
	local etc=$TMP/node1/etc
	first_node
	echo state | ctl 1 snapshot g --file - --index "$(ctl 1 propose one)"
	ctl 1 down g
	sed 's/^Id = .*/Id = 7/' "$etc/g.conf" >"$etc/g.creating"
	mv "$etc/g.conf" "$TMP/node1/lib/g.log" "$TMP"
	refused 1 'g.snap.0 already exists' first_node
	# Now the draft configuration g.creating has the snapshot's group id. So create treats the
	# snapshot as a leftover of its own interrupted run, and discards it.
	mv "$TMP/g.conf" "$etc/g.creating"
	first_node
	mv "$etc"/g.{conf,creating}
	ctl 1 propose precious
	ctl 1 backup g "$TMP/backup"
	ctl 1 down g
	refused 1 'with other arguments' on_machine 1 "raftctl restore g $TMP/backup --log-size 8M"
	refused 3 'it is DONE' on_machine 1 "raftctl create g --log-size 1M >/dev/full"
	first_node
	is "$(raft_log g 1)" precious "the log"
}
t "the repeat of an interrupted create spares its log, and another group's snapshots" t_slip_draft 1

t_slip_suspend() {
	first_node
	# Stop raftctl at its prompt, turn echo on, and resume it, as a shell does for Ctrl-Z and
	# fg.
	cat >"$TMP/suspend" <<-'EOF'
		raftctl join g 10.77.0.1 </dev/tty &
		until stty | grep -qw -- -echo; do sleep 0.1; done
		kill -STOP $!; stty echo; kill -CONT $!
		sleep 1; touch "$TMP/resumed"
		wait
	EOF
	on_machine 2 "{ until [ -e $TMP/resumed ]; do sleep 1; done; tail -n 1 $TMP/token; sleep 10; } |
		script -qec 'bash $TMP/suspend' /dev/null" >"$TMP/screen"
	grep Joined "$TMP/screen" || fail "$(<"$TMP/screen")"
	! grep -q raft1- "$TMP/screen" || fail "the token is on the screen"
}
t "the token stays hidden after the prompt was suspended" t_slip_suspend 2

t_slip_stderr() {
	first_node
	ctl 1 backup g - >"$TMP/backup" 2>&1
	"$RAFT_TOOLS/raftdump" --check "$TMP/backup"
}
t "a backup is valid although stderr goes to the same file" t_slip_stderr 1

t_slip_empty_snapshot() {
	first_node
	echo state | ctl 1 snapshot g --file - --index "$(ctl 1 propose one)"
	seq -f %04000g 300 | refused 1 'log is full' propose g 1 -q --batch 50
	! grep 'raftctl snapshot' "$TMP/err" || fail "propose recommends a command that erases the state"
	seq 1000 | refused 1 'log is full' propose g 1 -q
	status_says 1 'FULL .*start its state machine or read its journal'
	refused 2 'empty.* discards' ctl 1 snapshot g
	refused 1 'would discard' ctl 1 snapshot g --empty
}
t "the advice for a full log does not lead to erasing a state machine's state" t_slip_empty_snapshot 1

t_join_other_name() {
	create --force
	ctl 1 set g RetainEntries=500
	refused 1 'the token is for the group g' on 2 join orders 10.77.0.1 "<$TMP/token"
	grep 'raftctl join FILE' "$TMP/err"
	sed -n '/^.Group/,$p' "$TMP/err" >"$TMP/orders.conf"
	untouched 2
	members_are 1 "1 voter"
	on 2 join "$TMP/orders.conf" 10.77.0.1 "<$TMP/token"
	on 2 join orders 10.77.0.1 "<$TMP/token"
	ctl 2 showconf orders | grep -x 'RetainEntries = 500'
	ctl 1 transfer g 2
	joins 3
	members_are 1 "1 voter 2 voter 3 voter"
}
t "join refuses a group of another name; an alias works, even on the leader" t_join_other_name

t_sync_foreign_file() {
	create --force
	sed -i 's/^Node.*/Node = 2/' "$TMP/node1/etc/g.conf"
	refused 1 'leave the node running, and restore its own Node' on 1 sync g
	sed -i 's/^Id.*/Id = 7/' "$TMP/node1/etc/g.conf"
	refused 1 'leave the node running, and undo' on 1 sync g
}
t "sync with another node's file advises no stop" t_sync_foreign_file 1

t_recover_removed() {
	create --force
	joins 2
	ctl 1 member remove g 2
	shows 2 removed yes
	stop 1 2
	succeeds_saying 'node 2 was removed' on 2 recover g --yes-i-lost-the-majority
	on 1 recover g --yes-i-lost-the-majority 2>"$TMP/err"
	! grep removed "$TMP/err" || fail "a member is called removed"
}
t "recover warns if the survivor was removed" t_recover_removed 2
