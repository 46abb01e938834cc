# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# guide.sh - the examples in README.md and the manual do what they say.
# machine: um

# guide I PAGE SECTION N: runs an example from Documentation/operate on node I.
guide() {
	example "Documentation/operate/$2.rst" "$3" "$4" >"$TMP/guide"
	# shellcheck disable=SC2016 # that shell knows $RAFT_TOOLS
	(cd "$TMP" && PATH=$RAFT_TOOLS:$PATH ns "$1" bash -euc '. ./guide')
}

# transcript PAGE SECTION N: replays example N from a section of the manual. Each command with the
# prompt "nodeI#" runs on machine I, with the join token on stdin. The commands must print the log
# entries and results that the example shows.
transcript() {
	local i command
	example "$@" >"$TMP/shown"
	grep -q node1 /etc/hosts || printf '10.77.0.%s\n' '1 node1' '2 node2' >>/etc/hosts
	touch "$TMP/token"
	while read -r i command; do
		# Use /dev/raft. The test machines are network namespaces, and a group in such a
		# namespace gets no device files of its own.
		command=${command/raft-demo\/log/raft}
		on_machine "$i" "exec <$TMP/token; $command" >"$TMP/out" || fail "node $i: $command"
		if grep -q raft1- "$TMP/out"; then tee "$TMP/token"; else cat; fi <"$TMP/out"
	done < <(sed -nE 's/^node([0-9])# /\1 /p' "$TMP/shown") >"$TMP/printed"
	is "$(grep '^set ' "$TMP/printed")" "$(grep '^set ' "$TMP/shown")" "the log in $2"
	is "$(output or_none grep -E '^(Created|Joined|Removed) ' "$TMP/shown" | grep -vxFf "$TMP/printed")" "" "not printed in $2"
}

t_readme() {
	transcript README.md "## On three machines" 2
}
t "README: a cluster on three machines" t_readme

t_readme_idea() {
	cluster demo 3
	transcript README.md "$(head -n 1 "$TOP/README.md")" 1
	is "$(<"$TMP/printed")" "set x = 1" "the output"
}
t "README: a shell writes on one machine, and another machine reads" t_readme_idea

t_quick_start() {
	local page=Documentation/quick-start.rst members=Documentation/operate/membership.rst
	transcript $page "Start the cluster" 1
	transcript $page "Write and read" 1
	transcript $page "Stop the leader" 1

	transcript $members "Add a node" 1
	is "$(ctl 1 member list demo | cut -f1,2 | xargs)" "1 voter 2 voter 3 voter 4 voter" "the members"
}
t "the manual: the quick start, and a fourth node" t_quick_start 4

discard() { on_machine "$1" "$(example Documentation/operate/start-stop.rst "Start from scratch" 1)"; }

# playbook: runs the manual's script that sets up three machines.
playbook() {
	grep -q node3 /etc/hosts || printf '10.77.0.%s\n' '1 node1' '2 node2' '3 node3' >>/etc/hosts
	# shellcheck disable=SC2317 # the example calls it
	ssh() { on_machine "${1#node}" "${*:2} <&5" 5<&0; }
	example Documentation/operate/limitations.rst "Form a group from a shell script" 1 |
		sed 's/create demo/& --log-size 1M/' >"$TMP/guide"
	eval "$(<"$TMP/guide")"
	is "$(ctl 1 member list demo | cut -f1,2 | xargs)" "1 voter 2 voter 3 voter" "the members"
}
t_guide_playbook() {
	local i
	playbook
	for i in 1 2 3; do is "$(raft_get demo $i node)" $i "the id of node$i"; done
	ctl 1 propose old
	for i in 3 1; do
		ctl $i down demo --no-transfer
		rm -r "$TMP/node$i"
		playbook
		is "$(raft_log demo $i)" old "the log of the reinstalled machine $i"
	done
	for i in 1 2 3; do discard $i; done
	playbook
	ctl 2 propose new
	is "$(raft_log demo 2)" new "the log of the new group"
}
t "the manual: the script repairs reinstalled machines, and a group starts from scratch" t_guide_playbook

t_guide_discard() {
	local etc=$TMP/node1/etc
	on_machine 1 "raftctl create demo --log-size 1M; raftctl create demo.eu --log-size 1M
		raftctl lead demo --enable -- sleep 1000; echo secret >/etc/raft/demo.password
		raftctl backup demo $TMP/backup; raftctl down demo"
	refused 1 'already exists' on_machine 1 "raftctl restore demo $TMP/backup"
	is "$(sed -n 's/.*files away: //p' "$TMP/err")" \
		"$(echo /etc/raft/demo.{conf,key,place} /var/lib/raft/demo.{log,snap.0,snap.1,place})" "the advice"
	discard 1
	on_machine 1 "raftctl restore demo $TMP/backup; raftctl lead demo --show
		raftctl down --all; raftctl up --boot demo.eu"
	is "$(<"$etc/demo.password")" secret "the password"
}
t "the manual: a restore keeps the saved service, the password and a second group" t_guide_discard 1

t_guide_recover_peers() {
	local i
	RAFT_LOG=/var/lib/raft/%g.log raft_conf demo 3 -s 1M
	for i in 1 2 3; do on_machine $i "cp $RAFT_DIR/demo.conf /etc/raft; raftctl up demo"; done
	ctl 1 propose kept
	raft_level demo 1 2 3
	raft_down demo 1 2 3
	on_machine 2 "raftctl recover demo --create --yes-i-lost-the-majority" >"$TMP/token"
	# Operator error: the data is deleted, but the old configuration file is kept.
	on_machine 1 "rm /var/lib/raft/demo.*; raftctl up demo"
	refused 1 'run raftctl leave --force demo' on_machine 1 "raftctl join demo 10.77.0.2"
	for i in 1 3; do
		discard $i
		on_machine $i "raftctl join demo 10.77.0.2 <$TMP/token"
		is "$(raft_log demo $i)" kept "the log of machine $i"
	done
}
t "the manual: a group with a hand-written list is recovered as one group" t_guide_recover_peers

t_guide_copy() {
	step() { example Documentation/operate/limitations.rst "Copy a whole node" "$1" | sed "s,/backup,$TMP,g"; }
	on_machine 1 "raftctl create demo --log-size 1M"
	echo state | ctl 1 snapshot demo --file - --index "$(ctl 1 propose early)" --keep 0
	ctl 1 propose late
	raft_down demo 1
	on_machine 1 "$(step 1)"
	on_machine 2 "$(step 2) --yes-i-lost-the-majority" >"$TMP/token"
	on_machine 3 "raftctl join demo 10.77.0.2 <$TMP/token"
	is "$(ctl 3 snapshot demo --save -) $(raft_log demo 3 | tail -n 1)" "state late" "the data"
}
t "the manual: a copy of a created node becomes a new group" t_guide_copy

t_man_example() {
	(umask 077; ctl 1 genkey >"$TMP/demo.key")
	sed -n "s|^Keys = /etc/raft|LogSize = 1M\\nKeys = $TMP|"'; s/10\.0\.0\./10.77.0./; /^\[Group\]/,/^\.Ed/{/^\.Ed/!p}' \
		"$TOP/tools/raftctl/raft.conf.5" >"$TMP/demo.conf"
	sed -n '/^for i in 1 2 3/,/^\.Ed/{/^\.Ed/!p}' "$TOP/tools/raftctl/raftctl.8" >"$TMP/example"
	(cd "$TMP" && PATH=$RAFT_TOOLS:$PATH bash -eu ./example >/dev/null)
	raft_level demo 1 2 3
	is "$(raft_log demo 1)" "set x = 1" "the log"
}
t "raftctl(8): a cluster on one machine" t_man_example

t_guide_backup() {
	local page=Documentation/operate/backup.rst
	cd "$TMP" || exit
	program=("$RAFT_TOOLS/example-total")
	cluster demo 3 -s 1M SnapshotAt=5
	ones 30
	counter_at 2
	until_true has_snapshot 2 0 || fail "node 2 has no snapshot: $(cat "$TMP/counter.2")"
	kill "${counters[2]}"
	ones 20
	transcript $page "Take a backup" 1
	diff <(grep -v '^node' shown | tr -d 0-9.) <(tr -d 0-9. <printed)
}
t "the manual: a backup prints what is shown" t_guide_backup

t_guide_saved_snapshot() {
	local i total
	program=("$RAFT_TOOLS/example-total")
	cluster demo 1 -s 1M SnapshotAt=5
	ones 5
	counter_at 1
	until_true has_snapshot 1 0 || fail "node 1 has no snapshot: $(cat "$TMP/counter.1")"
	ctl 1 snapshot demo --save "$TMP/backup"
	total=$(tr '\0' '\n' <"$TMP/backup" | tail -n 1)
	[ "$total" -gt 0 ] || fail "the copy is '$total'"
	on_machine 2 "raftctl create demo --log-size 1M" >"$TMP/token"
	guide 2 limitations "Restore a saved snapshot" 1
	for i in 3 4; do on_machine $i "raftctl join demo 10.77.0.2 <$TMP/token"; done
	for i in 2 3 4; do
		counter_at $i
		is "$(total $i 0)" "$total" "the total on machine $i"
	done
}
t "the manual: a copy from snapshot --save reaches all three nodes of a new group" t_guide_saved_snapshot 4
