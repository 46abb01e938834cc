# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # the script from pages.py sets $current, and reads ORDER
# operator.sh - follows a runbook on the machines of deployment.sh, step by step. Source it.
#
# A case declares only what the page leaves to the operator, and then calls follow:
#
#   WHO[PHRASE]="1 2"                 the machines that a step's "On PHRASE" means
#   ORDER=(2 3 1)                     "the next machine", in turn
#   SCOPE=(web)                       the groups that stand for "demo"; by default both
#   CHOICE[TEXT]=OTHER                a value in a command, such as a size
#   HAND[STEP]=FUNCTION               does a step that has no command, on the machine $1
#   substitute COMMAND FUNCTION WHY   stands in for a command that the lab cannot run
#   ONLINE=1                          the runbook promises that clients can write after each step

declare -A WHO=() CHOICE=() HAND=() SUBSTITUTE=() TOKEN=()
ORDER=(1 2 3) SCOPE=(web store) ONLINE='' PAGES=$TOP/Documentation/runbooks
COMMAND_LIMIT=60

remark() { echo "$*" >>"$TMP/remarks"; }
substitute() { SUBSTITUTE[$1]=$2; remark "instead of $1: $3"; }

machines_of() {
	local leader
	case $1 in
	node[1-9] | node[1-9]' only') echo "${WHO[$1]:-${1:4:1}}" ;;
	'the next machine' | 'that machine') echo "$current" ;;
	'each machine' | 'each remaining machine') echo "${MEMBERS[*]}" ;;
	'each machine but node'[1-9]) echo "${MEMBERS[*]/${1: -1}/}" ;;
	'each machine, the leader '*)
		leader=$(leader_of "${SCOPE[0]}")
		if [[ $1 == *first ]]; then echo "$leader ${MEMBERS[*]/$leader/}"; else echo "${MEMBERS[*]/$leader/} $leader"; fi
		;;
	'each machine with a new node') echo "${WHO[$1]:-${MEMBERS[*]}}" ;;
	*) echo "${WHO[$1]?the case must say which machines are \"$1\"}" ;;
	esac
}

# A case may replace this function.
takes_backups() { :; }

condition_holds() {
	case $1 in
	'' | 'with metrics') ;;
	'with backups') takes_backups "$machine" ;;
	'with a service') [ "$group" = web ] && is_server "$machine" ;;
	'without raft-etcd') [ "$group" != store ] ;;
	'with raft-etcd') [ "$group" = store ] ;;
	*) fail "step $step: reading.rst does not explain the condition '$1'" ;;
	esac
}

# adapt TEXT: sets $text to TEXT with the group's name and the operator's choices.
adapt() {
	local key
	[[ $1 != *demo* || -n $group ]] || fail "step $step names a group, but does not say 'for each group'"
	text=${1//demo/$group}
	for key in "${!CHOICE[@]}"; do text=${text//"$key"/${CHOICE[$key]}}; done
}

# execute COMMAND: the operator pastes a token only if an earlier step has printed it.
execute() {
	local shell="bash -c ${1@Q}" input=''
	case $1 in
	'raftctl join '*) input=${TOKEN[$group]:-} ;;
	'raftctl recover '*) input=$group shell="script -qec ${1@Q} /dev/null" ;;
	esac
	systemd_on "$machine" "exec timeout -v $COMMAND_LIMIT $shell" <<<"$input"
}

# type_command CONDITION COMMAND REGEX...: COMMAND must succeed, and print a line for each REGEX.
type_command() {
	local text output regex name status=0
	condition_holds "$1" || return 0
	adapt "$2"
	echo "node$machine# $text"
	if [ -n "${SUBSTITUTE[$text]:-}" ]; then
		"${SUBSTITUTE[$text]}" "$machine"
		return
	fi
	output=$(execute "$text" 2>&1) || status=$?
	output=${output//$'\r'/$'\n'}
	[ -z "$output" ] || echo "$output"
	[ $status = 0 ] || fail "step $step failed on machine $machine, with exit code $status: $text"
	[[ ! $output =~ raft1-[[:graph:]]+ ]] || TOKEN[$group]=${BASH_REMATCH[0]}
	for regex in "${@:3}"; do
		for name in ${group:-${SCOPE[*]}}; do
			grep -qxE -- "${regex//demo/$name}" <<<"$output" || fail "step $step printed no line /$regex/: $text"
		done
	done
}

save_file() {
	local text path
	adapt "$1"
	path=$text
	adapt "$2"
	at "$machine" "cat >$path" <<<"$text"
}

by_hand() { "${HAND[$step]:?the case must say how to do step $step}" "$machine"; }

# run_step NUMBER PHRASE each|once
run_step() {
	local step=$1 machines machine group groups=("${SCOPE[@]}")
	[[ $3 == each || ${#SCOPE[@]} == 1 ]] || groups=('')
	machines=$(machines_of "$2")
	echo "--- step $step, on $2"
	note_time "BEGAN[step]"
	for machine in $machines; do
		for group in "${groups[@]}"; do "step_$step"; done
	done
	note_time "ENDED[step]"
	[ -z "$ONLINE" ] || clients_write "$(bystander)"
	after_step "$step"
}

# for_each_group FUNCTION: calls FUNCTION once for each group, as if that were the only one.
for_each_group() {
	local groups=("${SCOPE[@]}") one SCOPE
	for one in "${groups[@]}"; do
		SCOPE=("$one")
		"$1"
	done
}

# Prints a member on which the runbook stops nothing at present.
bystander() { if [ "${current:-}" = 1 ]; then echo 2; else echo 1; fi; }
# A case may replace this function, to check a promise that holds between two steps.
after_step() { :; }

# follow PAGE TITLE
follow() {
	local script current page=$PAGES/$1.rst
	[ -e "$page" ] || page=$PAGES/../$1.rst
	script=$("$TOP/tests/runbooks/pages.py" script "$page" "$2")
	echo "=== $2: ${SCOPE[*]}"
	TOKEN=()
	watchers_start
	eval "$script"
}
