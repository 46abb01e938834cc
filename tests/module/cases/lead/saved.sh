# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# saved.sh - raftctl lead --enable, --show and --disable. suites/nginx.sh has them under systemd.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

lead_on() { on_machine "$1" "exec raftctl lead g $(printf '%q ' "${@:2}")"; }

t_lead_saved() {
	local file=$TMP/node1/etc/g.lead words=('' " it's #1 = \$x \\" --enable) shown
	rm -rf /run/raft
	cluster g 1
	refused 1 'no service is saved' lead_on 1 --show
	lead_on 1 --enable --stop 1s --addr 10.77.0.100/24%eth0 -- printf '[%s]' "${words[@]}"
	is "$(stat -c '%U %a' "$file")" "root 600" "the file"
	shown=$(lead_on 1 --show)
	refused 2 'no interface "eht0"' lead_on 1 --enable --address 10.77.0.100/24%eht0
	refused 2 'line break' lead_on 1 --enable --post-up $'true\nfence'
	refused 1 'needs a group with a key' lead_on 1 --enable --fence -- true
	refused 2 'takes no settings' lead_on 1 --disable --check true
	sed -i '1s/^/\xef\xbb\xbf/; s/$/\r/' "$file"
	is "$(lead_on 1 --show)" "$shown" "the options after refused changes, and with CRLF"
	echo 'chek = true' >>"$file"
	refused 2 'g.lead:9: expected' lead_on 1 --saved
	chmod 666 "$file"
	refused 2 'others than root' lead_on 1 --saved
	lead_on 1 --disable
	[ ! -e "$file" ] || fail "--disable leaves the file"
	on_machine 1 "$shown"
	is "$(lead_on 1 --saved)" "$(printf '[%s]' "${words[@]}")" "the command's arguments"
	is "$(raft_log g 1 | grep -c 'printf\|10\.77')" 0 "settings in the log"
	reports 1 nowhere
	on_machine 1 'raftctl status g' >"$TMP/page"
	! grep 'full one day' "$TMP/page" || fail "the status warns of a log that the kernel compacts"
	refused 1 'no raftctl lead' ctl 1 lead g --sta
	ctl 1 lead g --c
}
t "saved options come back as they were given" t_lead_saved 1

t_lead_differs() {
	holders 3
	move_to 1
	is "$(cat "$TMP"/keeper.* | grep -c differ)" 0 "warnings about equal settings"
	kill "${keeper[2]}" "${keeper[3]}"
	hold 2 --stop 5s
	hold 3 --check true
	keeper_says 2 "differ from node 1's: --stop is 4000 ms there, and 5000 ms here"
	keeper_says 3 'only this node has --check'
	refused 0 'only this node has --check' ctl 3 lead g --status
	refused 0 'other addresses' lead_on 2 --enable --address 10.88.0.101/24%eth1
}
t "a node says so if its settings differ from the leader's" t_lead_differs 4
