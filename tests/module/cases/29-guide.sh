# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# 29-guide.sh - the examples in README.md and the manual do what they say.

# example FILE SECTION N: the Nth example in that section of a document, for the lab's addresses.
example() {
	awk -v section="$2" -v n="$3" '
		$0 == section { there = NR }
		there && NR > there + 1 && /^[=-]+$/ { exit }
		there && /^    / { if (!inside) k++; inside = 1; if (k == n) print substr($0, 5); next }
		/./ { inside = 0 }' "$TOP/$1" | sed 's/192\.0\.2\./10.77.0./g' | grep . || fail "$1 has no example $3 in $2"
}
# guide I PAGE SECTION N: runs an example from Documentation/operate on node I.
guide() {
	example "Documentation/operate/$2.rst" "$3" "$4" >"$TMP/guide"
	# shellcheck disable=SC2016 # that shell knows $RAFT_TOOLS
	(cd "$TMP" && PATH=$RAFT_TOOLS:$PATH ns "$1" bash -euc '. ./guide')
}

# three_machines PAGE SECTION N: example N generates the key, and each node runs example N + 1.
# Each node has its own files, as on a separate machine.
three_machines() {
	local i pids=()
	mkdir -p /etc/raft /var/lib/raft
	example "$@" >"$TMP/genkey"
	PATH=$RAFT_TOOLS:$PATH bash -eu "$TMP/genkey"
	for i in 1 2 3; do
		mkdir -p "$TMP/node$i"/{etc,lib}
		cp /etc/raft/demo.key "$TMP/node$i/etc/"
		on_machine $i "$(example "$1" "$2" $(($3 + 1)) | sed "s/--node 1/--node $i/")" >"$TMP/start.$i" 2>&1 &
		pids+=($!)
	done
	rm /etc/raft/demo.key
	for i in "${pids[@]}"; do wait "$i" || fail "$(cat "$TMP"/start.*)"; done
	ctl 3 status demo | grep -qE '^  keys     [0-9a-f]{8}$' || fail "it has no key: $(ctl 3 status demo)"
	# In the transcripts, node 1 leads.
	raft_wait_leader demo 1 2 3 >/dev/null
	raft_level demo 1 2 3
	until_true ctl 1 transfer demo 1 >/dev/null
}
on_machine() {
	PATH=$RAFT_TOOLS:$PATH ns "$1" unshare -m bash -euc \
		"mount --bind $TMP/node$1/etc /etc/raft; mount --bind $TMP/node$1/lib /var/lib/raft; $2" </dev/null
}
# transcript PAGE SECTION N: runs the "nodeI# " lines, which must print the log that the page shows.
transcript() {
	local i command
	example "$@" >"$TMP/shown"
	while read -r i command; do
		on_machine "$i" "$command" || fail "node $i: $command"
	done < <(sed -nE 's/^node([0-9])# /\1 /p' "$TMP/shown") >"$TMP/printed"
	is "$(grep '^set ' "$TMP/printed")" "$(grep '^set ' "$TMP/shown")" "the log in $2"
}

t_readme() {
	three_machines README.md "## Run it on three machines" 2
	transcript README.md "$(head -1 "$TOP/README.md")" 1
}
t "README: a cluster on three machines" t_readme

t_quick_start() {
	local page=Documentation/quick-start.rst members=Documentation/operate/membership.rst
	three_machines $page "Start the cluster" 1
	transcript $page "Write and read" 1
	transcript $page "Stop the leader" 1

	raft_down demo 3
	raft_wait_leader demo 1 2 >/dev/null
	transcript $members "Remove a node, or replace a dead machine" 1
	mkdir -p "$TMP"/node4/{etc,lib}
	cp "$TMP/node1/etc/demo.key" "$TMP/node4/etc/"
	example $members "Add a node" 1 >"$TMP/node4/etc/demo.conf"
	transcript $members "Add a node" 2
	is "$(ctl 4 member list demo | cut -f1,2 | xargs)" "1 voter 2 voter 4 voter" "the members"
}
t "the manual: the quick start, and a dead machine is replaced" t_quick_start 4

t_man_example() {
	example Documentation/quick-start.rst "Start the cluster" 2 |
		sed -n 's/^Keys.*/LogSize = 1M/; /^\[Group/,/^END/{/^END/!p}' >"$TMP/demo.conf"
	sed -n '/^for i in 1 2 3/,/^\.Ed/{/^\.Ed/!p}' "$TOP/tools/raftctl/raftctl.8" >"$TMP/example"
	(cd "$TMP" && PATH=$RAFT_TOOLS:$PATH bash -eu ./example >/dev/null)
	raft_level demo 1 2 3
	is "$(raft_log demo 1)" "set x = 1" "the log"
}
t "raftctl(8): a cluster on one machine" t_man_example

t_guide_restore() {
	local total conf=/etc/raft/demo.conf
	program=("$RAFT_TOOLS/example-total")
	cluster demo 3 -s 1M SnapshotAt=5
	ones 1
	counter_at 1
	is "$(total 1 0)" 1 "the total before the load"
	ones 300
	until_true has_snapshot 1 0 || fail "node 1 has no snapshot: $(cat "$TMP/counter.1")"
	guide 1 backup "Back up the state" 1
	total=$(tr '\0' '\n' <"$TMP/backup" | tail -n 1)
	[ "$total" -gt 0 ] || fail "the backup is '$total'"
	raft_down demo 1 2 3
	rm "$RAFT_DIR"/demo.*

	mkdir -p /etc/raft /var/lib/raft "$TMP/2"
	printf '[Group]\nId = 99\nLog = %s\n[Peer]\nId = 1\nAddress = 10.77.0.1:7000\n' "$RAFT_DIR/%g.%n.log" >$conf
	guide 1 backup Restore 1
	counter_at 1
	is "$(total 1 0)" "$total" "the total after the restore"
	printf '[Group]\nId = 99\nNode = 2\nListen = 10.77.0.2:7000\nLog = %s\n' "$RAFT_DIR/%g.%n.log" >"$TMP/2/demo.conf"
	ctl 2 join "$TMP/2/demo.conf" 10.77.0.1:7000
	counter_at 2
	is "$(total 2 1)" $((total + 1)) "the total at a node that joined"
	kill "${counters[@]}"
}
t "the manual: a backup is restored into a new group" t_guide_restore

# Keys are switched on, then changed: each node syncs after each step, as the guide has it. All
# nodes share /etc/raft here, so nothing has to be copied.
guide_step() {
	local i
	guide "$leader" security "Key rotation" "$1"
	for i in $2; do guide "$i" security "Key rotation" 2; done
}
all_new() { [ "$(ctl "$leader" show demo | grep -c "^  peer:.* key=$(ctl "$leader" show demo keys | cut -d' ' -f1)\$")" = 3 ]; }
t_guide_keys() {
	local others id i conf=/etc/raft/demo.conf
	mkdir -p /etc/raft /var/lib/raft
	RAFT_ET=2s cluster demo 3
	others=$(others 3 "$leader")
	sed 's|^\[Group\]|&\nKeys = /etc/raft/demo.key|' "$RAFT_DIR/demo.conf" >$conf
	example Documentation/operate/security.rst "Key rotation" 1 | sed 's/^cp demo.key old .*: //' >"$TMP/enable"
	(cd "$TMP" && PATH=$RAFT_TOOLS:$PATH bash -euc '. ./enable')
	for i in 1 2 3; do guide $i security "Key rotation" 2; done
	guide_step 3 "$others $leader"
	until_true all_new || fail "not all send with the key: $(ctl "$leader" status demo)"
	id=$(ctl 1 show demo keys)
	for i in $others; do ctl "$i" read demo >/dev/null; done
	guide_step 4 "$leader $others"
	is "$id" "$(ctl 2 show demo keys) none" "keys before the last step"

	guide_step 1 "1 2 3"
	guide_step 3 "$others $leader"
	until_true all_new || fail "not all send with the new key: $(ctl "$leader" status demo)"
	for i in $others; do ctl "$i" read demo >/dev/null; done
	guide_step 4 "$leader $others"
	isnt "$(ctl 3 show demo keys)" "${id% none}" "the key after the change"
	ctl 1 propose -g demo sealed >/dev/null
	same_logs demo 1 2 3
	rm /etc/raft/demo.*
}
t "the manual: keys are switched on and changed" t_guide_keys

# Members pass the filter, and nobody else does.
t_guide_filter() {
	local i
	RAFT_ET=2s cluster demo 3
	for i in 1 2 3; do guide $i security Firewall 1; done
	ctl "$leader" transfer demo >/dev/null
	ctl 1 propose -g demo filtered >/dev/null
	mkdir "$TMP/4"
	printf '[Group]\nNode = 4\nListen = 10.77.0.4:7000\nLogSize = 1M\nLog = %s\n' "$RAFT_DIR/%g.%n.log" >"$TMP/4/demo.conf"
	refused 5 . ctl 4 join "$TMP/4/demo.conf" 10.77.0.1:7000 --timeout 3s
	guide 1 security Firewall 2
}
t "the manual: a packet filter that lets in members only" t_guide_filter 4
