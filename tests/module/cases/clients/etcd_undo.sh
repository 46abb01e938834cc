# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# etcd_undo.sh - raft-etcd history and undo, on the backups of one node. released/undo-guest.sh has the seeded test.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

b64() { printf %b "$1" | base64 -w0; }
# put KEY VALUE [FIELD], delete KEY [END] and now print the store's revision.
revision_of() { call 1 "$@" | grep -oP '"revision":"\K\d+'; }
put() { revision_of kv/put "{\"key\":\"$(b64 "$1")\",\"value\":\"$(b64 "$2")\"${3:+,$3}}"; }
delete() { revision_of kv/deleterange "{\"key\":\"$(b64 "$1")\",\"range_end\":\"$(b64 "${2:-}")\"}"; }
now() { revision_of kv/range '{"key":"none"}'; }
grant() { call 1 lease/grant "{\"ID\":$1,\"TTL\":$2}" | grep -q TTL; }
compact() { revision_of kv/compaction "{\"revision\":$(now)}" >/dev/null; }
keys() { etcdctl_on 1 get --prefix / | paste -d= - - | xargs; }

# back_up [DAY [OPTION...]]: adds a file to that day of the folder $TMP/b.
back_up() { sleep 1; ctl 1 backup g "$TMP/b/2027-01-0${1:-1}/" "${@:2}" >/dev/null; }
snapshot() {
	local index
	index=$(raft_get g 1 applied)
	until (($(raft_get g 1 first) > index)); do seq -f %030000g 20 | ctl 1 propose -g g -q -; sleep 1; done
}
history_of() { "$RAFT_TOOLS/raft-etcd" history "$@"; }
changes() { history_of "$TMP/b" "$@" 2>"$TMP/notices" | cut -d' ' -f2,4- | xargs -d'\n'; }
undo() { ns 1 "$RAFT_TOOLS/raft-etcd" undo "$TMP/b" "$@"; }
verdicts() { undo "$@" 2>"$TMP/notices" | sed -E '$d; s/ +/ /g' | paste -sd,; }

on_node() { on_machine 1 "raftctl $1" >/dev/null; }
daemon_up() { daemons 1; daemon_says 1 'serves at'; }
node_down() { kill_daemon 1; rm "$TMP/said1"; on_node 'down g'; }
store() {
	on_node "create g --address 10.77.0.1 --log-size ${1:-2M} --force"
	daemon_up
	mkdir "$TMP/b"
	back_up
}

t_history_kinds() {
	local began=$EPOCHSECONDS time
	store
	{
		put /a/1 secret; put /a/2 x; put /a/1 y
		delete /a/ /a0
		grant 1 600; grant 2 3
		put /revoked x '"lease":1'; put /expired x '"lease":2'
		revision_of lease/revoke '{"ID":1}'
		sleep 10
		put '/odd\e[2J\n\0' 'new\nline'
	} >/dev/null
	sleep 300
	back_up
	is "$(changes '/a/*')" '2 create /a/1 3 create /a/2 4 update /a/1 5 delete /a/1 5 delete /a/2' "a deletion by prefix"
	is "$(changes /revoked '/exp*')" '6 create /revoked 7 create /expired 8 revoke /revoked 9 expire /expired' "the ends of leases"
	is "$(history_of "$TMP/b" '/odd*' --values | cut -d' ' -f3-)" 'node1 create /odd\x1b[2J\x0a\x00'$'\n\t''new\x0aline' "odd bytes"
	is "$(matching secret history_of "$TMP/b")" "" "values without --values"
	time=$(date -d "$(history_of "$TMP/b" /a/2 | head -n 1 | cut -d' ' -f1)" +%s)
	((time >= began && time < EPOCHSECONDS - 300)) || fail "the time $time is not that of the write"
	succeeds_saying 'must match the whole key' history_of "$TMP/b" /a/

	node_down
	raft_unload
	chmod -R a+rX "$TMP"
	install -m 755 "$RAFT_TOOLS/raft-etcd" "$TMP/raft-etcd"
	is "$(setpriv --reuid nobody "$TMP/raft-etcd" history "$TMP/b" | wc -l)" 10 "the changes without root and module"
	raft_load
}
t "history lists each kind of change as text, without root or the module" t_history_kinds 1

t_history_faults() {
	local n files all='2 create /1 3 create /2 4 create /3 5 create /4'
	store
	for n in 1 2 3; do put /$n x; back_up; done
	put /4 x
	snapshot
	back_up 2
	files=("$TMP"/b/2027-01-01/*)
	is "$(changes)" "$all" "the changes of two days"
	is "$(history_of "$TMP/b" | cut -c1 | xargs)" '2 2 2 <' "the times of three commands, and of a change in a snapshot"
	refused 1 'name its folder' history_of "${files[1]}"
	refused 1 'not a backup' history_of /etc/passwd
	refused 1 'no backup is there' history_of "$TMP/node1"

	printf '\377' | dd of="${files[2]}" bs=1 seek=545 conv=notrunc status=none
	refused 1 "${files[2]}: the backup is damaged" history_of "$TMP/b"
	grep "${files[3]} and 0 later files were skipped" "$TMP/err"
	is "$(changes)" "$all" "the changes, with the snapshot's in place of a damaged file's"

	put /5 x
	compact
	put /6 x
	snapshot
	back_up 3
	is "$(changes '/[4-6]')" '5 create /4 7 create /6' "the changes around a gap"
	grep 'no backup has the changes of the revisions 6\.\.6' "$TMP/notices"
	refused 1 'lack some of these revisions' undo 5..7 '*' --write
	is "$(verdicts 7)" 'delete /6' "an undo after the gap"
}
t "history names damaged files and gaps, and a snapshot fills in what it can" t_history_faults 1

t_history_progress() {
	local slowly
	store
	put /a x
	for _ in 1 2 3; do back_up; done
	slowly=(strace -o /dev/null -e trace=openat -e inject=openat:delay_enter=300ms "$RAFT_TOOLS/raft-etcd" history "$TMP/b")
	script -qec "${slowly[*]}" /dev/null | grep 'reading the backups: .* of 4 files'
	"${slowly[@]}" 2>"$TMP/stderr"
	is "$(matching reading cat "$TMP/stderr")" "" "the progress without a terminal"
}
t "history shows its progress only on a terminal" t_history_progress 1

# ahead TIME COMMAND...: runs COMMAND while the clock is ahead by TIME.
ahead() { date -s "+$1" >/dev/null; "${@:2}"; date -s "-$1" >/dev/null; }

t_history_clock() {
	store
	put /1 x
	ahead '1 hour' back_up
	put /2 x
	back_up
	is "$(changes)" '2 create /1 3 create /2' "the changes"
}
t "history follows a chain whose clock was set back" t_history_clock 1

t_history_future_day() {
	back_up_today() { sleep 1; ctl 1 backup g "$TMP/b/$(date -u +%F)/" >/dev/null; }
	store
	rm -r "$TMP"/b/*
	put /1 x
	back_up_today
	ahead '400 days' back_up_today
	put /2 x
	back_up_today
	is "$(changes)" '2 create /1 3 create /2' "the changes"
	grep "$(date -u -d '+400 days' +%Y-).* is in the future.* move them away" "$TMP/notices"
	is "$(verdicts 3)" 'delete /2' "the undo of a later write"

	# Now it is the reader whose clock is wrong.
	put /3 x
	ahead '500 days' back_up_today
	is "$(verdicts 4)" 'delete /3' "the undo of a write in the newest day"
}
t "a day that a wrong clock has left in the future hides no later write" t_history_future_day 1

t_history_rollback() {
	store
	put /kept x
	node_down
	cp -a "$TMP/node1" "$TMP/disks"
	on_node 'up g'
	daemon_up
	put /lost x
	back_up
	node_down
	cp -a "$TMP/disks/." "$TMP/node1"
	on_node 'up g'
	daemon_up
	put /other x
	back_up 2
	is "$(changes /lost /other)" '3 create /lost 3 create /other' "the changes"
	grep 'has lost commands, so revisions repeat' "$TMP/notices"
	is "$(verdicts 3)" 'delete /other' "the undo of a repeated revision"
}
t "after a rollback of the disk, history says so, and undo takes the running log" t_history_rollback 1

t_undo_skips() {
	local key first last
	store
	grant 1 600
	for key in back changed again-early again-late; do put /shop/$key old; done
	put /shop/lock old '"lease":1'
	put /other old
	first=$(put /shop/back bad)
	put /other new
	delete /shop/ /shop0
	put /shop/held bad '"lease":1'
	last=$(put /shop/made bad)
	put /shop/changed new
	put /shop/again-early new; delete /shop/again-early
	back_up
	put /shop/again-late new; delete /shop/again-late
	key='delete /shop/made,put back /shop/back,skip (changed later) /shop/changed,skip (changed later) /shop/again-early'
	key="skip (has a lease) /shop/held,$key,skip (changed later) /shop/again-late,skip (has a lease) /shop/lock"
	is "$(verdicts "$first..$last" '/shop/*')" "$key" "the preview"
	is "$(keys)" '/other=new /shop/changed=new /shop/held=bad /shop/made=bad' "the keys after the preview"
	is "$(verdicts "$first..$last" '/shop/*' --write)" "$key" "the undo"
	is "$(keys)" '/other=new /shop/back=old /shop/changed=new /shop/held=bad' "the keys after the undo"
	is "$(verdicts "$first..$last" /shop/{back,made} --write)" \
		'skip (already undone) /shop/made,skip (already undone) /shop/back' "a repetition"
	delete /shop/back
	is "$(verdicts "$first..$last" /shop/back --write)" 'skip (changed later) /shop/back' "a repetition after a deletion"
}
t "undo puts values back, and skips later writes, later deletions and leases" t_undo_skips 1

t_undo_uncertain() {
	local bad
	store
	put /gone old; put /over old; put /changed old
	bad=$(delete /changed /h)
	put /over bad
	back_up
	put /changed new
	put /x x
	compact
	is "$(verdicts "$bad..$((bad + 1))" '*')" \
		'put back (uncertain) /gone,put back /over,skip (changed later) /changed' "the preview"
	grep 'may have been created and deleted again' "$TMP/notices"
	undo "$bad..$((bad + 1))" '*' --write
	is "$(keys)" '/changed=new /gone=old /over=old /x=x' "the keys"
}
t "if later revisions are unknown, the preview marks each missing key, and --write puts it back" t_undo_uncertain 1

t_undo_refusals() {
	local before
	store
	put /a old; put /a bad
	back_up
	refused 2 'add a pattern' undo 2..3
	refused 2 'FIRST..LAST is expected' undo 3..2 '*'
	refused 2 'no option --write' history_of "$TMP/b" --write
	refused 1 'no matching key' undo 3 /b
	refused 1 'end at revision 3' undo 4
	refused 1 'Connection refused' undo 3 --endpoints 127.0.0.1:1

	put /a worse
	snapshot
	ns 1 "$TOP/tests/module/progs/verdict.py" g drifted 2>"$TMP/ready" &
	until_true grep -qsx ready "$TMP/ready"
	back_up 2 --force
	kill $!
	refused 1 'marked DRIFTED' undo 4 --write
	is "$(verdicts 2)" 'skip (changed later) /a' "the undo of a revision whose own file is sound"

	before=$(keys)
	node_down
	on_node 'leave g --force'
	on_node "restore g $(echo "$TMP"/b/2027-01-01/*.commands) --address 10.77.0.1"
	daemon_up
	refused 1 'another group than the backup' undo 3 --write
	is "$before $(keys)" '/a=worse /a=bad' "the keys before and after the restore"
	put /b x
	back_up 3
	is "$(changes | sed -E 's/[0-9]{10,}/N/')" '2 create /a 3 update /a 4 update /a N create /b' "the changes"
	grep 'the revision jumps from 3 to [0-9]*: a restore' "$TMP/notices"
	refused 1 'a restore has discarded' undo 4 --write
	undo 3 --write
	is "$(keys)" '/a=old /b=x' "the keys after the undo of a revision that the restore has kept"
}
t "undo refuses a drifted backup, another group and discarded revisions" t_undo_refusals 1

t_undo_recovered() {
	store
	put /a old; put /a bad
	back_up
	node_down
	on_node 'recover g --create --yes-i-lost-the-majority'
	daemon_up
	refused 1 'another history|another group' undo 3 --write
	is "$(keys)" /a=bad "the keys"
}
t "undo refuses a backup from before a recovery" t_undo_recovered 1

t_undo_repeated() {
	local n bad
	store 32M
	for n in {0..3}; do
		revision_of kv/txn "{\"success\":[$(seq -f "{\"request_put\":{\"key\":\"key${n}%04g\",\"value\":\"same\"}}" 100 | paste -sd,)]}"
	done
	for n in 1500000 1572840; do
		printf '{"key":"big%s","value":"%s"}' "${n:1:1}${n:2:1}AAA" "$(head -c $n /dev/zero | base64 -w0)" >"$TMP/big"
		revision_of kv/put "@$TMP/big"
	done
	bad=$(delete '\0' '\0')
	back_up
	# The full stdout ends the command after its first transaction.
	refused 1 'stdout' ns 1 sh -c "exec $RAFT_TOOLS/raft-etcd undo $TMP/b $bad --write >/dev/full"
	is "$(undo "$bad" --write | cut -c1-21 | uniq -c | xargs)" \
		'128 skip (already undone) 273 put back 1 skip (too large) 1 Done: 273 put back, 0' "the repetition"
	is "$(call 1 kv/range '{"key":"AA==","range_end":"AA==","count_only":true}' | grep -oP '"count":"\K\d+')" 401 "the keys"
}
t "a repetition finishes an interrupted undo, and the largest value blocks no other key" t_undo_repeated 1
