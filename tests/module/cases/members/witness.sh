# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# witness.sh - witnesses: voters that store no commands, for a third site with a small disk.
# machine: um

# witness_conf NAME I: marks node I as a witness, and copies the file to small/, with a 1 MiB log.
witness_conf() {
	sed "/^Id = $2\$/a Witness = yes" -i "$RAFT_DIR/$1.conf"
	sed 's/^LogSize = .*/LogSize = 1M/' "$RAFT_DIR/$1.conf" >"$RAFT_DIR/$1.small"
	mkdir -p "$RAFT_DIR/small"
	mv "$RAFT_DIR/$1.small" "$RAFT_DIR/small/$1.conf"
}

# big NAME I N: proposes N commands of 50 KB, each beginning with SECRET.
big() {
	local k
	for ((k = 0; k < $3; k++)); do
		{ printf SECRET-%s- "$k"; head -c 50000 /dev/zero | tr '\0' x; } | ctl "$2" propose -g "$1" - >/dev/null
	done
}

t_witness() {
	raft_conf g 3
	witness_conf g 3
	raft_up g 1 2
	ctl 3 up "$RAFT_DIR/small/g.conf" --node 3
	raft_wait_leader g 1 2 3 >/dev/null
	shows 3 role witness
	is "$(lab_in 1 cat /sys/class/raft/g/peers/3/flags)" witness "flags of node 3"
	is "$(ctl 1 member list g | awk '$1 == 3 { print $2 }')" witness "kind of node 3"
	# Propose more data than the witness's log could hold.
	big g 1 40
	ctl 3 propose -g g at-the-witness >/dev/null
	raft_level g 1 2 3
	refused 1 'is a witness' ctl 3 read -g g
	refused 1 'is a witness' ctl 3 tail -g g --no-follow
	refused 1 'or is a witness' ctl 1 transfer -g g 3
	! grep -q SECRET "$RAFT_DIR/g.3.log" || fail "the witness has commands"
	grep -q SECRET "$RAFT_DIR/g.1.log" || fail "node 1 has none"
	"$RAFT_TOOLS/raftdump" "$RAFT_DIR/g.3.log" | grep -q 'left out' || fail "$("$RAFT_TOOLS/raftdump" "$RAFT_DIR/g.3.log" | tail -n 3)"
	same_logs g 1 2
}
t "a witness with 1 MiB in a group that has more" t_witness

# The leader caches an encoded batch for reuse across followers, but witnesses must get the batch
# without its commands. The test uses batches that fit into the cache, and batches that do not.
t_witness_batches() {
	local i leader
	raft_conf g 5
	for i in 1 5; do witness_conf g $i; done
	raft_up g 1 2 3 4 5
	leader=$(raft_wait_leader g 1 2 3 4 5)
	for i in 100 2000; do
		ns "$leader" "$RAFT_TOOLS/raft-bench" propose -g g -t 64 -b 64 -n 512 -s $i >/dev/null
	done
	raft_level g 1 2 3 4 5
	for i in 1 5; do ! grep -qF .......... "$RAFT_DIR/g.$i.log" || fail "witness $i has commands"; done
	for i in 1 2 3 4 5; do is "$(raft_get g $i msgs_bad)" 0 "bad messages at node $i"; done
	same_logs g 2 3 4
}
t "batches reach the voters whole, and the witnesses without commands" t_witness_batches 5

t_witness_counts() {
	raft_conf g 3
	witness_conf g 3
	raft_up g 1 2 3
	leader=$(raft_wait_leader g 1 2 3)
	[ "$leader" != 3 ] || fail "a witness leads"
	lines a 20 | propose g 1 -q
	# The witness and one full voter form a quorum, also after both restart.
	raft_down g 1
	leader=$(raft_wait_leader g 2 3)
	is "$leader" 2 "leader"
	lines b 20 | propose g 2 -q
	raft_down g 3
	raft_down g 2
	raft_up g 2 3
	is "$(raft_wait_leader g 2 3)" 2 "leader after both were down"
	shows 3 role witness
	lines c 20 | propose g 2 -q
	raft_up g 1
	same_logs g 1 2
	once 20 a
	once 20 b
	once 20 c
}
t "a witness votes and counts, and never leads" t_witness_counts

t_witness_added() {
	cluster g 3
	blank g 4
	lines a 50 | propose g 1 -q
	member 1 add-witness "$(where 4)" >/dev/null
	shows 4 role witness
	refused 1 'member already' member 2 add-witness "$(where 4)"
	refused 1 'no witness' member 2 demote 4
	lines b 20 | propose g 4 -q
	raft_level g 1 2 3 4
	same_logs g 1 2 3
	once 20 b
	refused 1 'half of the voters' member 1 change -1 -2 "+$(where 5),witness"
	member 2 remove 4 >/dev/null
	shows 4 removed yes
	refused 1 'did not catch up' member 1 add "$(where 4)" --timeout 300s
}
long "a witness is added, and cannot become a voter with its log" t_witness_added 4

t_witness_never_fits() {
	raft_conf g 3 ProposeTimeout=5s
	witness_conf g 3
	raft_up g 1 2
	ctl 3 up "$RAFT_DIR/small/g.conf" --node 3
	raft_wait_leader g 1 2 3 >/dev/null
	raft_level g 1 2 3
	head -c 1M /dev/zero >"$TMP/x"
	refused 1 "log is full" ctl 3 propose -g g --stdin <"$TMP/x"
	probe 3 writable g
	klog_gets "too large for the log of node 3"
}
t "a witness refuses a command that is larger than its log" t_witness_never_fits
