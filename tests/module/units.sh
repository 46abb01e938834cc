# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# units.sh - the group demo on machines under systemd. Source it.

# shellcheck source=tools/lab/systemd.sh
. "$TOP/tools/lab/systemd.sh"

journal() { systemd_on "$1" "journalctl --sync; journalctl -q -o cat ${*:2}"; }
at() { systemd_on "$@" || fail "$(journal "$1" -n 18)"$'\n'"machine $1: $2"; }
# demo N: machines 1 to N boot, and form the group. Node 1 leads.
demo() {
	local i
	systemd_boot 1
	at 1 'raftctl create demo --log-size 1M --force' >"$TMP/token"
	for ((i = 2; i <= $1; i++)); do
		systemd_boot $i
		at $i 'raftctl join demo 10.77.0.1' <"$TMP/token"
	done
}
# unit_is I STATE UNIT: UNIT on machine I must be in STATE.
unit_is() { at "$1" "[ \$(systemctl is-active $3) = $2 ]"; }
# unit_gets I STATE UNIT: waits up to a minute for UNIT to reach STATE.
unit_gets() { at "$1" "until [ \$(systemctl is-active $3) = $2 ]; do [ \$SECONDS -lt 60 ]; sleep 2; done"; }
# unit_file I PATH LINE...: installs a unit or a drop-in on machine I.
unit_file() {
	printf '%s\n' "${@:3}" | install -D -m 644 /dev/stdin "$TMP/node$1.units/$2"
	at "$1" 'systemctl daemon-reload'
}
restart_machine() { systemd_shutdown "$1"; systemd_boot "$1"; }
