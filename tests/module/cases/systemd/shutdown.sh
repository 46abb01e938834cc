# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shutdown.sh - all machines shut down together, with a program that needs ten seconds to stop.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

story_is() { [ "$(xargs <"$TMP/story")" = "$1" ]; }

# The program runs on machine 1, and machines 2 and 3 are standbys.
slow_program() {
	local i
	demo 3
	: >"$TMP/story"
	install /dev/stdin "$TMP/program" <<-END
		#!/bin/sh
		trap 'trap "" TERM; echo stopping >>$TMP/story; sleep 10; echo clean >>$TMP/story; exit' TERM
		echo started >>$TMP/story
		sleep infinity & wait
	END
	for i in 1 2 3; do at $i "raftctl lead demo --enable -- $TMP/program"; done
	until_true story_is started
	is "$(raft_leader demo 1 2 3)" 1 "the leader"
}

t_shutdown_all() {
	local i command jobs=()
	command=$(sed -n '/^Shut down all machines/,/^systemd$/p' "$TOP/Documentation/operate/start-stop.rst" |
		grep -oP '``\Ksystemctl[^`]*')
	slow_program
	for i in 2 3 1; do at $i "$command"; done
	is "$(matching killed journal 1 -u raft-lead@demo)" "" "the kills in the journal"
	for i in 1 2 3; do systemd_shutdown $i & jobs+=($!); done
	all_succeed "${jobs[@]}"
	story_is 'started stopping clean' || fail "the program's story: $(xargs <"$TMP/story")"
	systemd_boot 1 2 3
	until_true story_is 'started stopping clean started'
}
t "the manual's shutdown of all machines lets the program end, and it returns after the boot" t_shutdown_all

t_shutdown_kill_logged() {
	slow_program
	systemd_shutdown 2
	systemd_shutdown 3 &
	at 1 'systemctl stop raft-lead@demo'
	wait $!
	story_is 'started stopping' || fail "the program's story: $(xargs <"$TMP/story")"
	journal 1 -u raft-lead@demo | grep 'did not exit in time, and was killed'
}
t "without a majority, the program is killed, and the journal says so" t_shutdown_kill_logged
