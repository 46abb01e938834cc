#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# languages-guest.sh - runs the programs of languages.sh beside a second group. TAP on stdout.
# machine: um -m 1024 -t 900
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. tests/tap.sh
PATH=$RAFT_TOOLS:/usr/bin:$PATH built=$TOP/build/languages
languages=(Shell C Python Go Rust Java Node)
declare -A programs=([Shell]="bash -e $built/shell.sh" [C]=$built/c [Python]="python3 $built/python.py" [Go]=$built/go
	[Rust]=$built/rust [Java]="java -Xint -XX:+UseSerialGC -cp $built Snippet" [Node]="node $built/node.mjs")

# shellcheck disable=SC2086
run() { timeout 120 ${programs[$1]} "${@:2}" >out 2>err; }
start() {
	(umask 077; raftctl genkey >key)
	raftctl start "$1" --node 1 --peer 1=127.0.0.1:7000 --keys "$PWD/key" --log "$PWD/$1.log" --log-size 16M "${@:2}" 2>err
}
renew() { raftctl down demo; rm demo.*; start demo "$@"; }
commands() { raftctl tail demo --no-follow | wc -l; }

mkdir /run/languages
cd /run/languages
raft_load
start other
start demo
seq 200000 | head -c 1048576 >./command

# The first read returns several records, with and without padding.
is_exact() {
	printf '%s\n' a 12345678 abc | raftctl propose -g demo -q - &&
		run "$1" && [ "$(commands)" = 4 ] && cmp out <(printf a12345678abc; cat command)
}
# Succeeds if the call that the manual warns against really breaks command boundaries. In Go it
# merges two commands, and in the other languages it splits one command.
is_wrong() {
	run "$1" wrong || return
	if [ "$1" = Go ]; then [ "$(commands)" = 5 ]; else [ "$(commands)" -gt 5 ]; fi
}
check() { if "${@:2}"; then tap_pass "$1"; else tap_fail "$1" err; fi; }

for language in "${languages[@]}"; do
	check "$language writes 1 MiB as one command, and reads whole records" is_exact "$language"
	check "$language: the call that the page warns of splits or merges commands" is_wrong "$language"
	renew
done

# The program blocks while it prints the first record, and a snapshot replaces the second one.
is_overtaken() {
	local pid code=0
	head -c 1048575 ./command | raftctl propose -g demo -q --stdin
	# shellcheck disable=SC2086
	timeout 120 ${programs[$1]} >fifo 2>err &
	pid=$!
	{
		read -r -n 1 _
		raftctl snapshot demo --empty >/dev/null
		cat >/dev/null
	} <fifo
	wait $pid || code=$?
	[ $code = 1 ] && [ ! -s err ]
}
mkfifo fifo
for language in "${languages[@]:1}"; do
	check "$language: a reader that is overtaken gets flag 1" is_overtaken "$language"
	renew
done

has_read_all() { [ "$(stat -c %s out)" = 1048576 ]; }
exits_while_reading() {
	: >out
	run Node exit &
	until_true has_read_all && sleep 1 && : >fifo && wait $!
}
check "Node can exit while it waits for a command" exits_while_reading
renew

python3 "$built/follow.py" >followed &
reader=$!
has_read() { [ "$(xargs <followed)" = "$1" ]; }
seen=''
reads() { seen+=${seen:+ }$2; tap_check "the reader $1" until_true has_read "$seen"; }
reads begins 0:first
raftctl down demo
sleep 2
start demo
printf restarted >/dev/raft-demo/log
reads "survives a restart" 0:restarted
kill -STOP $reader
until_true grep -q '^State:.T' /proc/$reader/status
printf state | raftctl snapshot demo --file - --index "$(raftctl propose -g demo unread)" >/dev/null
printf compacted >/dev/raft-demo/log
kill -CONT $reader
reads "loads the snapshot that overtook it" "1:state 0:compacted"
raftctl down --all
raft_unload
sleep 2
raft_load
start demo
printf reloaded >/dev/raft-demo/log
reads "survives a reload of the module" 0:reloaded
kill $reader

# Without a quorum, each write times out and stays pending.
renew --peer 2=127.0.0.1:7001 --propose-timeout 1500ms
echo short >./command
# times_out WRITES COMMAND...: COMMAND must time out, and leave WRITES more proposals pending.
times_out() {
	local before
	before=$(</sys/class/raft/demo/pending)
	! "${@:2}" 2>err && grep -qi 'connection timed out' err && [ "$(</sys/class/raft/demo/pending)" = $((before + $1)) ]
}
for language in "${languages[@]}"; do check "$language reports a timeout, and does not write again" times_out 1 run "$language"; done
check "Go's deadline does not end the wait" times_out 1 run Go wrong
check "a buffered file repeats the write" times_out 2 \
	python3 -c 'with open("/dev/raft-demo/log", "wb") as log: log.write(b"x"), log.flush()'
tap_done
