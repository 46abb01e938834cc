# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2119,SC2120 # the cases pass options
# machines.sh - the group g, formed by create and join on machines with their own files. Source it.

# on I ARGS...: runs raftctl on machine I.
on() { on_machine "$1" "exec raftctl ${*:2}"; }
create() { on 1 create g --log-size 1M "$@" >"$TMP/token"; }
# joins I [OPTION...]: machine I joins through node 1, or through the address $via.
joins() { on "$1" join g "${via:-10.77.0.1}" --token-file "$TMP/token" "${@:2}"; }
three() { create; joins 2; joins 3; }
members_are() {
	ctl "$1" read g >/dev/null
	is "$(ctl "$1" member list g | cut -f1,2 | xargs)" "$2" "the members"
}
untouched() {
	is "$(output find "$TMP/node$1" -type f)" "" "files on machine $1"
	refused 4 . ctl "$1" status g
}
stop() { local i; for i; do ctl "$i" down g --no-transfer; done; }
boot() { local i; for i; do on "$i" up --boot g; done; }
has_log() { ctl "$1" read g >/dev/null; is "$(raft_log g "$1" | xargs)" "$2" "the log of machine $1"; }
# queries_only I: drops machine I's incoming datagrams, except replies to raftctl's own queries,
# which have the receiver id 0xffffffff.
queries_only() {
	ns "$1" nft 'add table inet t; add chain inet t in { type filter hook input priority 0; }
		add rule inet t in udp dport 7000 @th,224,32 != 0xffffffff drop'
}
stopped() { refused 4 . ctl "$1" status g; }
wipe() { local i; for i; do stop "$i" 2>/dev/null || :; rm -r "$TMP/node$i"; done; }
