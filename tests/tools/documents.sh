#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# documents.sh - raftctl understands each command that README and documents show, and the
# configuration in raft.conf(5) is valid. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$tmp" || exit 2

sed -n '/^\[Group\]/,/^\.Ed/{/^\.Ed/!{/^Log /!p}}' "$top/tools/raftctl/raft.conf.5" >demo.conf
run ctl checkconf "$tmp/demo.conf" --node 1
is "$rc" 0 "the configuration in raft.conf(5)"

# Extract the raftctl commands from the indented examples, without comments or shell syntax. Skip
# lead, create, join and restore, which need more than the mock: tests in guests run those.
# tests/runbooks executes the runbooks, and the commands for Ansible. "raftctl 0.14" is output.
mapfile -t pages < <(find "$top/Documentation" -name '*.rst' ! -path '*/Documentation/runbooks/*')
# shellcheck disable=SC2016 # the documents say $(
sed -e :a -e '/\\$/{N;s/\\\n//;ba}' "$top"/README.md "${pages[@]}" | grep -E '^ {3,}' |
	grep -vE '`|raftctl (lead|create|join|restore|recover .*--create|[0-9])|^ *(raftctl:|NOTE|ansible) ' | sed "s,/etc/raft/demo.key,$tmp/demo.key," | sed 's/  *#.*//; s/"$([^)]*)"/1/; s/$session/1/; s/%i/demo/g' |
	grep -oE '\braftctl [^&|;>()]*' | sed 's/ *$//' | sort -u >commands
( umask 077; ctl genkey >demo.key )
# The mock replaces only the device. As root, commands such as backup --enable would change this machine.
harmless=()
[ $EUID != 0 ] || harmless=(setpriv --reuid 65534 --regid 65534 --clear-groups)
cp "$top"/build/{raftctl,standin.so} .
n=0
while read -r _ line; do
	fresh
	mkdir "$STANDIN/etc"
	sed "s,^\[Group\],&\nNode = 1\nLogSize = 1M\nLog = $tmp/demo.log," demo.conf >"$STANDIN/etc/demo.conf"
	cp demo.key "$STANDIN/etc/"
	[ $EUID != 0 ] || chown -R 65534:65534 .
	# shellcheck disable=SC2086
	run "${harmless[@]}" timeout 1 env LD_PRELOAD="$tmp/standin.so" ./raftctl $line </dev/null
	n=$((n + 1))
	[[ $rc != @(2|126|127) ]] || tap_fail "raftctl $line" err
done <commands
if [ $n -gt 20 ]; then is 0 0 "$n commands in documents"; else is $n "more than 20" "commands in documents"; fi
tap_done
