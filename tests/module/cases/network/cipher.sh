# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# cipher.sh - nodes negotiate AES-GCM, and fall back to XChaCha20-Poly1305.
# machine: vm

cipher_cluster() {
	# User-mode Linux has no AES instructions. There, only the module's test build (with fault
	# hooks) chooses AES-GCM.
	[ "$LAB_GUEST" != um ] || [ -n "${TEST_FAULTS:-}" ] || skip "a module without fault hooks"
	(umask 077; "$RAFT_TOOLS/raftctl" genkey >"$TMP/key")
	RAFT_ET=4s cluster g "$1" "Keys=$TMP/key"
}

has_cipher() { ctl "$1" status g | grep -E "^  cipher +$2 with node .*$3" >/dev/null; }
# uses_cipher I CIPHER PEER: waits until node I uses CIPHER with PEER.
uses_cipher() { until_true has_cipher "$@" || fail "not $2: $(ctl "$1" status g)"; }

# The commands are large, so that some datagrams cross a page boundary in the receive buffer.
t_cipher() {
	local i
	cipher_cluster 2
	uses_cipher 1 AES-256-GCM 2
	ctl "$leader" read -g g >/dev/null
	start_ready 1 "$RAFT_TOOLS/module-decrypt" "$(<"$TMP/key")" 150 >"$TMP/plain"
	for i in 1 2; do lines secret 8000 | ctl $i propose -g g -q --stdin; done
	all_succeed $!
	grep -aq secret-1 "$TMP/plain" || fail "no command was sent with AES-GCM"
	same_logs g 1 2
	for i in 1 2; do is "$(raft_get g $i keys_refused)" 0 "datagrams that node $i refused"; done
}
t "nodes choose AES-GCM, and OpenSSL opens their datagrams" t_cipher 2

# restart_with_gcm I Y|N: restarts node I with or without AES-GCM. PreVote is turned off, so that
# any loss of contact with the leader shows as an election.
restart_with_gcm() {
	echo "$2" >/sys/module/raft/parameters/aes_gcm
	raft_down g "$1"
	raft_up g "$1"
	ctl "$1" set -g g PreVote=off
	ctl "$1" propose -g g -q "after-$2"
}

t_cipher_downgrade() {
	local follower term
	cipher_cluster 3
	follower=$((leader % 3 + 1)) term=$(raft_get g "$leader" term)
	uses_cipher "$leader" AES-256-GCM $follower
	restart_with_gcm $follower N
	uses_cipher "$leader" XChaCha20-Poly1305 $follower
	uses_cipher "$leader" AES-256-GCM $((follower % 3 + 1))
	is "$(raft_get g $follower keys_refused)" 0 "datagrams with a wrong key"
	# Change the leader's keys while aes_gcm=N. The leader has already offered AES-GCM to its
	# peers, so it must keep supporting that cipher.
	"$RAFT_TOOLS/raftctl" genkey >>"$TMP/key"
	ctl "$leader" sync "$RAFT_DIR/g.conf"
	restart_with_gcm $follower Y
	uses_cipher "$leader" AES-256-GCM $follower
	same_logs g 1 2 3
	is "$(raft_get g $follower term)" "$term" "the term"
}
t "a node restarts without AES-GCM, and with it again, and no election follows" t_cipher_downgrade

t_cipher_offer_expires() {
	local follower
	cipher_cluster 3
	follower=$((leader % 3 + 1))
	uses_cipher "$leader" AES-256-GCM $follower
	ns $follower tc qdisc add dev eth0 root netem loss 100%
	echo N >/sys/module/raft/parameters/aes_gcm
	raft_down g $follower
	raft_up g $follower
	shows $follower leader "$leader"
}
t "... and it hears its leader even if its own datagrams are lost" t_cipher_offer_expires
