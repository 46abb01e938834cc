#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# poweroff.sh - the power fails at a random moment under proposals, again and again, on the
# same disk: every acknowledged command is there exactly once, on every node. TAP on stdout.
#
#   [ROUNDS=3] [SEED=N] poweroff.sh
#
# The acknowledgements are on the host (what raftctl printed, through /mnt/out), where no
# power fails; poweroff-guest.sh compares the log with them after the next boot.
set -eu
cd "$(dirname "$0")/../../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
ROUNDS=${ROUNDS:-3}
RANDOM=${SEED:=$$}
echo "# SEED=$SEED"
tmp=$(mktemp -d)
vm=''
# QEMU first, so that nobody in the guest is told; then vm.sh, which could boot it again.
power_off() {
	[ ! -s "$tmp/pid" ] || kill -KILL "$(cat "$tmp/pid")" 2>/dev/null || :
	[ -z "$vm" ] || { kill "$vm" && wait "$vm"; } 2>/dev/null || :
	rm -f "$tmp/pid"
	vm=''
}
cleanup() {
	power_off
	rm -rf "$tmp"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
mkdir "$tmp/out"
truncate -s 512M "$tmp/disk.img"
mkfs.ext4 -q -F "$tmp/disk.img"

# boot ROUND LAST: until the guest has judged the rounds before, and proposes again.
boot() {
	tools/lab/boot.sh --disk "$tmp/disk.img" -o "$tmp/out" --pidfile "$tmp/pid" -e "LAST=$2" \
		tests/module/suites/poweroff-guest.sh "$1" >"$tmp/log" 2>&1 &
	vm=$!
	until [ -e "$tmp/out/running.$1" ]; do
		kill -0 $vm 2>/dev/null || break
		sleep 0.2
	done
}

# The end of what the guest and vm.sh said, and as the last line where the guest is.
show_log() {
	tail -n 80 "$tmp/log" | sed 's/^/# /'
	grep -a '^stage: ' "$tmp/log" | tail -n 1 | sed 's/^/# the last /'
}

# What vm.sh found out about a boot that hung, although the next one did not.
show_hangs() { ! grep -aq '^vm.sh: the machine hangs' "$tmp/log" || sed 's/^/# /' "$tmp/log"; }

# ends_with CODE: of vm.sh. A kernel that complains or dies must not pass for a loss of power.
ends_with() {
	local rc=0
	wait "$vm" || rc=$?
	rm -f "$tmp/pid"
	vm=''
	[ $rc = "$1" ] || { tap_fail "the machine of round $round ended with $rc"; show_log; }
}

# Each round is judged by the boot that follows.
for ((round = 0; round <= ROUNDS; round++)); do
	last=''
	[ "$round" -lt "$ROUNDS" ] || last=1
	boot "$round" "$last"
	if [ ! -e "$tmp/out/good.$round" ]; then
		tap_fail "power-off, round $round"
		show_log
		break
	fi
	show_hangs
	[ "$round" = 0 ] || tap_pass "power-off, round $round: $(cat "$tmp/out/good.$round")"
	[ -n "$last" ] && break
	delay=$((RANDOM % 5000 + 500))
	sleep "$((delay / 1000)).$(printf %03d $((delay % 1000)))"
	kill -KILL "$(cat "$tmp/pid")" || tap_fail "the machine of round $round was already off"
	ends_with "$LAB_OFF"
	[ $tap_failures = 0 ] || break
done
[ $tap_failures != 0 ] || ends_with 0
tap_done
