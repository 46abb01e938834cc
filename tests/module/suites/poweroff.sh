#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# poweroff.sh - repeatedly cuts the power at a random moment under load, on the same disk. Every
# acknowledged command must survive exactly once on every node. TAP on stdout.
#
#   [ROUNDS=3] [SEED=N] poweroff.sh [ext4|xfs]
#
# raftctl prints the acknowledgments to the host (through /mnt/out), where they survive the power
# failure. poweroff-guest.sh compares the log with them after the next boot.
set -eu
cd "$(dirname "$0")/../../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
type=${1:-ext4} ROUNDS=${ROUNDS:-3}
RANDOM=${SEED:=$$}
echo "# SEED=$SEED"
tmp=$(mktemp -d)
vm=''
# Kill QEMU first, so that the guest gets no warning. Then kill vm.sh, which might reboot it.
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
"mkfs.$type" -q "$tmp/disk.img"

# boot ROUND LAST: boot, and wait until the guest has checked earlier rounds and proposes again.
boot() {
	tools/lab/boot.sh --disk "$tmp/disk.img" -o "$tmp/out" --pidfile "$tmp/pid" -e "LAST=$2" \
		tests/module/suites/poweroff-guest.sh "$1" "$type" >"$tmp/log" 2>&1 &
	vm=$!
	until [ -e "$tmp/out/running.$1" ]; do
		kill -0 $vm 2>/dev/null || break
		sleep 0.2
	done
}

# Print the tail of the output of the guest and vm.sh, followed by the guest's last stage.
show_log() {
	tail -n 80 "$tmp/log" | sed 's/^/# /'
	grep -a '^stage: ' "$tmp/log" | tail -n 1 | sed 's/^/# the last /'
}

# Print vm.sh's diagnostics for a boot that hung, even if the retry succeeded.
show_hangs() { ! grep -aq '^vm.sh: the machine hangs' "$tmp/log" || sed 's/^/# /' "$tmp/log"; }

# ends_with CODE: check vm.sh's exit code. A kernel warning or crash must not pass as a power cut.
ends_with() {
	local rc=0
	wait "$vm" || rc=$?
	rm -f "$tmp/pid"
	vm=''
	[ $rc = "$1" ] || { tap_fail "the machine of round $round ended with $rc"; show_log; }
}

# Each round is checked by the boot that follows.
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
