# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# saved.sh - raftctl lead --enable, --show and --disable, which manage a service's saved options.
# suites/nginx.sh tests these commands under systemd.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

lead_on() { on_machine "$1" "exec raftctl lead g $(printf '%q ' "${@:2}")"; }

t_lead_saved() {
	local file=$TMP/node1/etc/g.lead words=('' " it's #1 = \$x \\" '--enable ') shown
	rm -rf /run/raft
	cluster g 1
	refused 1 'no service is saved' lead_on 1 --show
	succeeds_saying 'check: /nowhere/check: No such file' lead_on 1 --enable --post-up true --check '/nowhere/check -q'
	succeeds_saying 'only bash has /dev/tcp' lead_on 1 --enable --post-up true --check '</dev/tcp/127.0.0.1/80'
	(cd "$TMP" && touch check.log && lead_on 1 --enable --post-up true --check 'true >./check.log')
	succeeds_saying 'post-up: /etc/passwd: Permission denied' lead_on 1 --enable --post-up '/etc/passwd>/dev/null'
	is "$(errors lead_on 1 --enable --post-up '/bin/tru?' --pre-down /bin/true)" "" "warnings about hooks that work"
	lead_on 1 --enable --stop 1s --addr 10.77.0.100/24%eth0 -- printf '[%s]' "${words[@]}"
	is "$(stat -c '%U %a' "$file")" "root 600" "the file"
	shown=$(lead_on 1 --show)
	refused 2 'no interface "eht0"' lead_on 1 --enable --address 10.77.0.100/24%eht0
	refused 2 'full path of ./attach' lead_on 1 --enable --post-up 'A=/b ./attach now'
	refused 2 'full path of bin/detach' lead_on 1 --enable --post-up true --pre-down bin/detach
	refused 2 'line break' lead_on 1 --enable --post-up $'true\nfence'
	refused 1 'needs a group with a key' lead_on 1 --enable --fence -- true
	refused 2 'takes no settings' lead_on 1 --disable --check true
	sed -i '1s/^/\xef\xbb\xbf/; s/$/\r/' "$file"
	is "$(lead_on 1 --show)" "$shown" "the options after refused changes, and with CRLF"
	sed -i -E '/= 1s|printf/s/\r/ \t\r/' "$file"
	sed -i -z 's/\n//g' "$file"
	is "$(lead_on 1 --show)" "$shown" "the options with trailing blanks, and with CR"
	echo 'chek = true' >>"$file"
	refused 2 'g.lead:9: expected' lead_on 1 --saved
	chmod 666 "$file"
	refused 2 'others than root' lead_on 1 --saved
	lead_on 1 --disable
	[ ! -e "$file" ] || fail "--disable leaves the file"
	on_machine 1 "$shown"
	is "$(lead_on 1 --saved)" "$(printf '[%s]' "${words[@]}")" "the command's arguments"
	is "$(matching 'printf|10\.77' raft_log g 1)" "" "settings in the log"
	reports 1 nowhere
	on_machine 1 'raftctl status g' >"$TMP/page"
	! grep 'full one day' "$TMP/page" || fail "the status warns of a log that the kernel compacts"
	refused 1 'no raftctl lead' ctl 1 lead g --status
	ctl 1 lead g --cleanup
}
t "saved options come back as they were given" t_lead_saved 1

t_lead_differs() {
	holders 3
	move_to 1
	is "$(matching differ cat "$TMP"/keeper.*)" "" "warnings about equal settings"
	kill "${keeper[2]}" "${keeper[3]}"
	hold 2 --stop 5s
	hold 3 --check true
	keeper_says 2 "differ from node 1's: --stop is 4000 ms there, and 5000 ms here"
	keeper_says 3 'only this node has --check'
	succeeds_saying 'only this node has --check' ctl 3 lead g --status
	succeeds_saying 'other addresses' lead_on 2 --enable --address 10.88.0.101/24%eth1
}
t "a node says so if its settings differ from the leader's" t_lead_differs 4

# A mock systemctl that starts and stops the unit raft-lead@g of machine 1.
mock_systemd() {
	mkdir -p "$TMP/bin"
	cat >"$TMP/bin/systemctl" <<-END
		#!/bin/sh
		case \$2 in
		stop) [ ! -e $TMP/pid ] || { kill \$(cat $TMP/pid); rm $TMP/pid; flock /run/raft/g.1.lead true; } ;;
		start)
			! grep -q broken /etc/raft/g.lead || exit 1
			[ -e $TMP/pid ] || { raftctl lead g --saved 2>>$TMP/keeper.1 & echo \$! >$TMP/pid; }
			until [ -e /run/raft/g.options ]; do sleep 0.1; done ;;
		esac
	END
	chmod +x "$TMP/bin/systemctl"
}
# under_systemd COMMANDS: runs COMMANDS on machine 1 with the mock systemctl. Hiding /proc/1 makes
# raftctl assume that it is in systemd's network namespace.
under_systemd() {
	on_machine 1 "mount -n -t tmpfs -o X-mount.mkdir none /run/systemd; mkdir /run/systemd/system
		mount -n -t tmpfs none /proc/1; PATH=$TMP/bin:\$PATH; $1"
}
service_metric() { on_machine 1 'raftctl metrics' | sed -n 's/^raft_service_running.* //p'; }

t_lead_edited() {
	local enable='raftctl lead g --enable --stop 1s --address 10.77.0.100/24%eth0' first shown
	cluster g 1
	mock_systemd
	under_systemd "$enable"
	first=$(<"$TMP/pid")
	under_systemd "$enable"
	is "$(<"$TMP/pid")" "$first" "the keeper after a repeated command"
	echo 'address = 10.77.0.101/24%eth0' >>"$TMP/node1/etc/g.lead"
	succeeds_saying 'has changed' lead_on 1 --show
	shown=$(<"$TMP/out")
	under_systemd "$shown"
	until_true has_address 1 10.77.0.101 || fail "the edited options are not applied"
	refused 1 'undoing the change' under_systemd "$enable --check broken"
	is "$(lead_on 1 --show 2>&1)" "$shown" "the options after a failed change"
	under_systemd 'raftctl lead g --disable'
	is "$(output service_metric)" "" "the metric after --disable"
	lead_on 1 --enable --post-up true
	is "$(service_metric)" 0 "the metric of a saved service that has never run"
}
t "the saved options are the running ones" t_lead_edited 1
