# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shell-rc.sh - the environment and the commands of each shell in make shell.

[[ $PATH == "$RAFT_TOOLS":* ]] || PATH=$RAFT_TOOLS:$PATH
export CPATH=$TOP/uapi:$TOP/tools/libraftko PYTHONPATH=$TOP/tools/libraftko/python
export LIBRARY_PATH=$RAFT_TOOLS LD_LIBRARY_PATH=$RAFT_TOOLS
PS1='\h# ' HISTFILE=/lab/history
# shellcheck source=tools/raftctl/raftctl.bash-completion
. "$TOP/tools/raftctl/raftctl.bash-completion"

# enter_node I COMMAND...: this process becomes COMMAND on node I.
enter_node() { exec nsenter --target "$(<"/lab/node$1.pid")" --net --mount --uts --root env -C "$PWD" "${@:2}"; }

# node I [COMMAND...]: runs COMMAND on node I. Without one, this shell moves there.
node() {
	if [[ ${1:-} != [123] ]]; then
		echo "usage: node 1|2|3 [COMMAND...]" >&2
		return 2
	elif [ $# = 1 ]; then
		[[ $- != *i* ]] || history -a
		enter_node "$1" bash --rcfile "$TOP/tools/lab/demo/shell-rc.sh" -i
	elif [ /dev/stdout -ef /dev/raft ]; then
		# The caller opened /dev/raft in its own namespace, so reopen it on node I.
		(enter_node "$1" bash -c '"$@" >/dev/raft' node "${@:2}")
	else
		(enter_node "$@")
	fi
}

# The prompts of the manual are commands, so that its lines can be pasted.
for i in 1 2 3; do eval "node$i#() { node $i \"\$@\"; }"; done

wipe() {
	local i
	for i in 1 2 3; do node $i sh -c 'raftctl down --all --no-transfer && rm -rf /etc/raft/* /var/lib/raft/*' || return; done
}
