# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154,SC2317 # operator.sh reads the variables, and calls the functions
# program.sh - cases for the pages about a state machine of one's own. It is examples/account.py, in
# the group "demo". Its client replaces the watchers of watch.sh.

# account_edit NAME SCRIPT: makes $TMP/NAME.py from the example, with this script for sed.
account_edit() {
	sed "$2" "$TOP/examples/account.py" >"$TMP/$1.py"
	! cmp -s "$TOP/examples/account.py" "$TMP/$1.py" || fail "the edit for $1 does not fit the example"
}

# account_deploy FILE: three machines form the group, and run that version.
account_deploy() {
	local i
	systemd_boot 1 2 3
	at 1 'raftctl create demo --log-size 16M --force' >"$TMP/token"
	for i in 1 2 3; do
		[ $i = 1 ] || at $i 'raftctl join demo 10.77.0.1' <"$TMP/token"
		unit_file $i account.service '[Service]' 'ExecStart=/usr/local/bin/account demo' Restart=always RestartSec=5 \
			"Environment=LD_LIBRARY_PATH=$RAFT_TOOLS PYTHONPATH=$TOP/tools/libraftko/python PYTHONPYCACHEPREFIX=$TMP/pyc"
		at $i "mount -t tmpfs bin /usr/local/bin; install $1 /usr/local/bin/account; systemctl start account"
	done
	for i in 1 2 3; do at $i 'raftctl health demo --programs'; done
	SCOPE=(demo)
	echo 0 1 >"$TMP/model"
	: >"$TMP/wrong"
	watchers_start() {
		BEGAN=() ENDED=()
		account_client >"$TMP/gaps.demo" &
		WATCHER=([demo]=$!)
		echo $! >"$TMP/client"
	}
}

# Asks the machines in turn until SIGTERM, and prints each gap as watch.sh expects. $TMP/model has the
# balance and the version that it predicts, and $TMP/wrong gets each machine that answers otherwise.
account_client() {
	local balance version session serial=0 node=0 ends='' verbs=(withdraw deposit) verb answer expected last now
	trap ends=1 TERM
	read -r balance version <"$TMP/model"
	session=$(ctl 1 session demo)
	note_time last
	until [ -n "$ends" ]; do
		serial=$((serial + 1)) verb=${verbs[serial % 2]}
		until node=$((node % 3 + 1))
			answer=$(ctl $node propose -g demo --session "$session" --serial $serial --timeout 500ms --result "$verb" $serial 2>/dev/null)
		do sleep 0.1; done
		# The first withdrawal that works shows that version 2 is switched on.
		[[ $verb == deposit || $answer == invalid* ]] || version=2
		case $verb,$version in
		deposit,*) balance=$((balance + serial)) expected=$balance ;;
		withdraw,2) balance=$((balance - serial)) expected=$balance ;;
		*) expected='invalid in version 1' ;;
		esac
		[ "$answer" = "$expected" ] || echo $node >>"$TMP/wrong"
		echo "$balance $version" >"$TMP/model"
		note_time now
		((now - last <= 500)) || echo "$last $now"
		last=$now
		sleep 0.3
	done
}

# stops_at REGEX PAGE TITLE: the operator cannot finish that runbook. This also ends its client.
stops_at() {
	fails_with "$1" follow "${@:2}"
	kill "$(<"$TMP/client")"
	until_true test ! -e "/proc/$(<"$TMP/client")/cwd"
}

releases_are() { is "$(ctl 2 status demo | grep -oP '\(release \K\d+' | xargs)" "$1" "the releases"; }

# all_agree VERSION: no answer was wrong, and every machine has the predicted balance in that version.
all_agree() {
	local i balance version
	is "$(output cat "$TMP/wrong")" "" "machines with a wrong answer"
	read -r balance version <"$TMP/model"
	is "$version" "$1" "the version that the client has met"
	((balance)) || fail "the client has had no answer"
	for i in 1 2 3; do is "$(ctl $i propose -g demo --result deposit 0)" "$balance" "the balance on machine $i"; done
}

t_new_version() {
	account_edit one 's/VERSION = 2/VERSION = 1/; /elif verb == b"withdraw"/,+1d'
	account_edit wrong 's/self.balance += number/& - 1/'
	account_deploy "$TMP/one.py"
	PAGES=$TOP/Documentation/use

	echo "--- a wrong version is stopped at the first machine"
	CHOICE['account-2.py']=$TMP/wrong.py
	stops_at 'step 3 failed on machine 1' new-version 'Deploy the program'
	grep -q '^demo: DRIFTED: node 1' "$TMP/failure" || fail "$(<"$TMP/failure")"
	releases_are '2 1 1'

	echo "--- the way back skips step 1"
	refused 1 DRIFTED systemd_on 1 'raftctl health demo --may-stop >&2'
	CHOICE['account-2.py']=$TMP/one.py ORDER=(1)
	substitute 'raftctl health demo --may-stop' true "nothing, on the way back from a drift"
	follow new-version 'Deploy the program'
	SUBSTITUTE=()
	is "$(sort -u "$TMP/wrong")" 1 "machines with a wrong answer"
	: >"$TMP/wrong"
	all_agree 1

	echo "--- a forgotten machine is noticed"
	CHOICE['account-2.py']=$TOP/examples/account.py ORDER=(1 2)
	follow new-version 'Deploy the program'
	stops_at 'step 2 failed on machine 1' new-version 'Switch it on'
	releases_are '2 2 1'
	all_agree 1

	ORDER=(3)
	follow new-version 'Deploy the program'
	all_agree 1
	follow new-version 'Switch it on'
	all_agree 2
}
t "ship a new version: a wrong one is stopped, a forgotten machine noticed, and a right one passes" t_new_version

# Meanwhile the client times out, and retries in its session.
write_fix() { sleep 3; }
status_warns() { ctl 1 status demo | grep WARNING; }

t_fatal_command() {
	local index
	account_edit fragile 's/^        match = /        command.decode()\n&/'
	account_deploy "$TMP/fragile.py"
	index=$(printf 'deposit \xa35' | ctl 1 propose -g demo --stdin)
	patiently status_warns
	refused 1 'NO STANDBY' systemd_on 1 'raftctl health demo --may-stop >&2'
	WHO['your workstation']=1 HAND[3]=write_fix CHOICE=([57]=$index ['account-fixed.py']=$TOP/examples/account.py)
	after_step() { [ "$1" != 1 ] || journal 1 -u account | grep "^account.py: apply() failed at index $index: Unicode"; }
	follow fatal-command 'Fix the program'
	all_agree 1
}
t "a command crashes every replica" t_fatal_command
