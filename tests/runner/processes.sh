# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# processes.sh - lists and kills the processes of a running test, without procps. Source this file.

# family PID: prints PID and the pids of all its descendants, parents before their children.
family() {
	cat /proc/[0-9]*/stat 2>/dev/null | awk -v root="$1" '
		function list(pid,    n, i, each) {
			print pid
			n = split(children[pid], each)
			for (i = 1; i <= n; i++) list(each[i])
		}
		{ pid = $1; sub(/.*\) /, ""); children[$2] = children[$2] " " pid }
		END { list(root) }'
}

# command_lines PID: prints the command lines of PID and its descendants. Interpreter names (such as
# bash) and duplicate lines are left out.
command_lines() {
	local pid words
	for pid in $(family "$1"); do
		mapfile -d '' words 2>/dev/null <"/proc/$pid/cmdline" || continue
		[[ ${words[0]:-} != *@(/sh|bash|python3) ]] || words=("${words[@]:1}")
		words=("${words[@]#"$PWD/"}")
		[ ${#words[@]} = 0 ] || echo "${words[*]//$'\n'/ }"
	done | cut -c1-160 | awk '!seen[$0]++'
}

# running_program PID: prints the command line of the innermost test program that runs under PID.
running_program() {
	command_lines "$1" | awk 'NR == 1 || /^(-B )?(tests\/|build\/(unit|fuzz|raft-sim)|[^ ]*_test\.py)/ && !/-tap\.sh/ { last = $0 }
		END { print last }'
}

# end_family PID: kills PID's process group and all its descendants, because emulators run in other
# process groups. SIGTERM is sent before SIGKILL, so that scripts can remove their files.
end_family() {
	local pids
	mapfile -t pids < <(family "$1")
	kill -- "-$1" "${pids[@]}"
	for _ in {1..25}; do kill -0 -- "-$1" && sleep 0.2; done
	kill -KILL -- "-$1" "${pids[@]}"
} 2>/dev/null
