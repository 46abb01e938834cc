#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# open.sh [VERSION...] - today's module and programs open the frozen files of these releases, or of
# all. TAP on stdout. See README.
# machine: um-sim -m 768 -t 900
set -u
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../tools/lab/guest.sh"
# shellcheck source=tests/frozen/machines.sh
. "$TOP/tests/frozen/machines.sh"
# shellcheck source=tests/module/drift.sh
. "$TOP/tests/module/drift.sh"
LIBRARY=$RAFT_TOOLS PACKAGE=$TOP/tools/libraftko/python:$TOP/examples
KEPT=$TMP/kept EXPECTED=$TMP/expected

has_group() { [ -e "$TMP/node1/etc/$1.conf" ]; }
groups_of_release() { basename -s .conf "$TMP"/node1/etc/*.conf; }

thaw() {
	local conf
	tar -x -f "tests/frozen/$version.tar.xz" -C "$TMP"
	machines_up
	# The upgrade step for a group without a key.
	for conf in "$TMP"/node[123]/etc/*.conf; do
		! grep -q ^Keys "$conf" || continue
		(umask 077; echo none >"${conf%.conf}.key")
		sed -i '/^\[Group\]/a Keys = /etc/raft/%g.key' "$conf"
	done
}

# boot I...: starts all groups as the units do. No file may need a warning or a repair.
boot() {
	local group i
	for i; do
		for group in $(groups_of_release); do
			is "$(errors ctl "$i" up --boot "$group")" "" "the warnings of $group on machine $i"
		done
	done
}

has_plain() {
	ctl "$1" read -g plain
	is "$(ctl "$1" snapshot -g plain --save -)" state "the snapshot of machine $1"
	raft_log plain "$1" | cmp - "$EXPECTED/commands"
}

has_total() { is "$(replica "$1" <<<'print(int(node.propose(b"0")))')" "$(<"$EXPECTED/total")" "the total of machine $1"; }

has_store() {
	keys "$1" | diff - "$EXPECTED/keys"
	leases "$1" | diff - "$EXPECTED/leases"
}

# Each retry gets its first outcome, and is not applied again.
has_sessions() {
	local file
	is "$(ctl "$1" propose -g plain --session "$(<"$EXPECTED/session")" --serial 2 once)" \
		"$(<"$EXPECTED/index")" "the index of a retry"
	for file in "$KEPT"/session.[12]; do
		[ -e "$file" ] || continue
		replica "$1" <<-END
			stored = pathlib.Path("$file")
			session = raftko.BlockingSession(node, resume=stored.read_bytes())
			assert session.retry() == pathlib.Path("$file.result").read_bytes()
		END
	done
}

holds_address() { ns "$1" ip address | grep -q 10.77.0.100; }

has_service() {
	local i options=(--saved)
	i=$(raft_wait_leader web "$@")
	[ -e "$TMP/node$i/etc/web.lead" ] || options=(--address 10.77.0.100/24%eth0 --stop 1s)
	ctl "$i" lead web "${options[@]}" &
	until_true holds_address "$i"
}

serves_all() {
	local group i
	for group in $(groups_of_release); do raft_wait_leader "$group" "$@"; done
	has_sessions "$1"
	for i; do
		has_plain "$i"
		! has_group total || has_total "$i"
		! has_group store || daemon_up "$i"
	done
	! has_group web || has_service "$@"
	has_group store || return 0
	for i; do
		has_store "$i"
		keys "$i" 5 | diff - "$EXPECTED/keys-at-5"
	done
}

stores_newest_format() { grep -q 'stores format 4' "$TMP/daemon.$1"; }

# Each daemon verifies its store as it saves it. One then loads that snapshot, and all must agree.
saves_store() {
	local i last
	last=$(raft_get store 1 last)
	for i in 1 2 3; do ctl $i set -g store SnapshotAt=1; done
	until_true has_saved_beyond "$last"
	daemon_down 1
	mark
	daemon_up 1
	has_store 1
	group=store agree state 1 2 3
	for i in 1 2 3; do is "$(raft_get store $i outvoted_stops)" 0 "the stops on machine $i"; done
}
has_saved_beyond() {
	local i
	printf '%040000d\n' 0 | ctl 1 propose -g store -q -
	for i in 1 2 3; do [ "$(raft_get store $i snapshot)" -gt "$1" ] || return; done
}

# Machine 4 has left. Its old configuration, even with a list of peers, must not begin a new group.
stays_away() {
	cp -p "$TMP"/node4/etc/plain.left-*/plain.{conf,key} "$TMP/node4/etc"
	sed -i '/^Listen/d; $a [Peer]\nId = 4\nAddress = 10.77.0.4:7000' "$TMP/node4/etc/plain.conf"
	refused 1 'has left' ctl 4 up plain
	rm "$TMP"/node4/etc/plain.{conf,key}
}

# Machine 4 was interrupted while it left the group "total".
finishes_leaving() {
	refused 1 'repeat raftctl leave total' ctl 4 join total 10.77.0.1 --token-file "$KEPT/total.token"
	ctl 4 leave total
	test ! -e "$TMP/node4/etc/total.leaving"
	ls "$TMP"/node4/{etc/total.left-*/total.conf,lib/total.left-*/total.log}
}

t_whole() {
	local file i
	thaw
	for file in "$TMP"/node[123]/lib/*.log "$KEPT"/*.backup; do
		[ ! -e "$file" ] || "$RAFT_TOOLS/raftdump" --check "$file"
	done
	boot 1 2 3
	serves_all 1 2 3
	for i in 1 2 3; do ! has_group store || until_true stores_newest_format $i; done
	! has_group store || saves_store
	! grep -qs ^left "$TMP/node4/lib/plain.place" || stays_away
	[ ! -e "$TMP/node4/etc/total.leaving" ] || finishes_leaving
	[ -e "$KEPT/plain.token" ] || return 0
	ctl 4 join plain 10.77.0.1 --token-file "$KEPT/plain.token"
	has_plain 4
}

# Machine 1 last ran the release's daemon, which holds raft-etcd's store in that release's format.
t_member_down() {
	thaw
	boot 2 3
	serves_all 2 3
	has_group store || return 0
	request 2 kv/put '{"key":"more","value":"more"}'
	keys 3 >"$EXPECTED/keys"
	grep '"more"' "$EXPECTED/keys"
	boot 1
	daemon_up 1
	until_true stores_newest_format 1
	has_store 1
}

# Reinstalled machines know each other only from the members that the backup names.
refuses_second_restore() {
	rm -rf "$TMP"/node[12]/{etc,lib}/*
	ctl 1 restore plain "$KEPT/plain.backup"
	refused 1 "old member at $(head -n 1 "$EXPECTED/members") " ctl 2 restore plain "$KEPT/plain.backup"
}

t_backups() {
	local group
	thaw
	rm -rf "$TMP"/node4/{etc,lib}/*
	for group in plain total store; do ctl 4 restore $group "$KEPT/$group.backup"; done
	has_plain 4
	has_total 4
	daemon_up 4
	has_store 4
	succeeds_saying 'end at revision 15,' "$RAFT_TOOLS/raft-etcd" history "$KEPT/store.backup"
	[ ! -e "$EXPECTED/members" ] || refuses_second_restore
}

# The last file of each chain has the state of the full backups, and an earlier file has its own minute.
t_chains() {
	thaw
	rm -rf "$TMP"/node[34]/{etc,lib}/*
	ctl 4 restore plain "$KEPT"/plain.chain/0003_*.commands
	has_plain 4
	ctl 4 restore store "$KEPT"/store.chain/0002_*.commands
	daemon_up 4
	has_store 4
	ctl 3 restore earlier "$KEPT"/plain.chain/0002_*.commands
	raft_log earlier 3 | cmp - <(lines late 3)
}

# Each saved option has its effect. The release's day stays until it expires, here and in the copy.
t_schedule() {
	local first second third
	thaw
	first=$(ls "$KEPT/plain.days")
	second=$(date -u -I -d "$first + 1 day") third=$(date -u -I -d "$first + 2 days")
	began=$(date +%s)
	trap 'date -s "@$began" >/dev/null' EXIT
	date -u -s "$second 12:00"
	boot 1 2 3
	mount_backups 1
	ns 1 cp -a "$KEPT/share/." "$SHARE"
	"$RAFT_TOOLS/raftdump" --raw "$KEPT/plain.days" | cmp - "$EXPECTED/commands"
	ctl 1 backup plain --saved
	has_days "$first $second"
	is "$(<"$TMP/copied from")" /var/backups/raft/plain "the folder of the copy command"
	sleep 120
	ctl 1 backup plain --saved
	is "$(find "$KEPT/plain.days/$second" -type f | wc -l)" 1 "the backups of one hour"
	date -u -s "$third 12:00"
	ctl 1 backup plain --saved
	has_days "$second $third"
}
has_days() {
	is "$(cd "$KEPT/plain.days" && echo *)" "$1" "the days"
	is "$(ns 1 sh -c "cd $SHARE/plain-* && echo 2*")" "$1" "the days of the copy"
}

# shellcheck disable=SC2046
[ $# != 0 ] || set -- $(basename -s .tar.xz tests/frozen/*.tar.xz | sort -V)
for version; do
	t "the files of $version open whole" t_whole 4
	t "... also with one member of three down" t_member_down 4
	# The first two releases had no backups.
	[[ $version == 0.1+2026@(1127|1229) ]] || t "... and its backups are restored" t_backups 4
	# Chains began with 0.13.
	[[ $version == 0.@([1-9]|1[012]|1+*) ]] || t "... and so are its chains of backups" t_chains 4
	# Saved options of backups began with 0.14.
	[[ $version == 0.@([1-9]|1[0-3]|1+*) ]] || t "... and its scheduled backups go on" t_schedule 4
done
tests_done
