#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# um.sh - runs a script as root under User-mode Linux, on one CPU. The overhead is about 0.5 s.
#
#   um.sh [options] SCRIPT [ARGS]
#   -d, --debug        the kernel with KASAN, lockdep, kmemleak
#   --newest           Debian's newest kernel, instead of 6.12
#   -t, --timeout S    default 300
#   -m, --mem MIB      default 512 (debug: 1024)
#   -o, --out DIR      writable in the guest as /mnt/out
#   -e, --env N[=V]    a variable for the script (repeated)
#   --disk FILE        /dev/ubda, ubdb, ... (repeated)
#   --time-travel      simulated time: sleeping costs nothing
#   --no-leaks         do not wait 5 s for kmemleak at the end (debug)
#   -i                 interactive; SCRIPT defaults to a shell
#   -v                 copy the kernel log to stderr while it runs
#   --append WORDS     add WORDS to the kernel's command line
#
# The guest sees the host's files (writes stay in its memory) and runs SCRIPT in the
# caller's directory; stdout is what it prints. Exit code: the script's, or 125 if the
# kernel died or logged a BUG, WARNING, leak ..., 124 timed out, 123 switched off.
# To allow a kernel message, the script appends a regular expression to the file $LAB_EXPECT.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/lib.sh"

kernel=um timeout=300 mem='' noleaks='' ubd=()
own_option() {
	case $1 in
	-d | --debug) kernel=um-debug ;;
	--newest) kernel=um-newest append+=' seccomp=auto' ;;	# Page faults cost less than with ptrace.
	--disk) ubd+=("ubd${#ubd[@]}=$(readlink -f -- "$2")") taken=2 ;;
	--time-travel) append+=' time-travel=inf-cpu' ;;
	--no-leaks) noleaks=1 ;;
	*) die "no such option: $1" ;;
	esac
}
guest_arguments "$@"
[ -n "$mem" ] || { mem=512; [ $kernel != um-debug ] || mem=1024; }

check_paths "$out" "${TMPDIR:-}"
paths=$("$LAB/kernel.sh" $kernel) || die "no kernel"
eval "$paths"
busybox=$("$LAB/busybox.sh")

pid=
cleanup() {
	local uml		# UML has its own session, with one host process per guest process
	uml=$(cat "$ctl/um/pid" 2>/dev/null) || :
	[ -z "$pid" ] || { kill "$pid" && wait "$pid"; } 2>/dev/null || :
	[ -z "$uml" ] || kill -KILL -- "-$uml" 2>/dev/null || :
	# The module of "make coverage" leaves its counters here.
	[ -z "${RAFT_COVERAGE:-}" ] || find "$ctl" -name '*.gcda' -exec mv -t "$RAFT_COVERAGE" {} +
	rm -rf "$ctl"
}
guest_control

# UML keeps the guest's memory in a file. Use /dev/shm if it has enough room, and allows execution.
ram_dir() {
	local free
	free=$(df -Pm /dev/shm 2>/dev/null | awk 'NR == 2 { print $4 }')
	[[ $(grep ' /dev/shm ' /proc/mounts | tail -n 1) != *noexec* ]] || free=0
	if [ "${free:-0}" -gt "$mem" ]; then echo /dev/shm; else echo "$ctl"; fi
}

# Each system call and page fault of the guest switches between two host processes. That is twice
# as fast if both stay on one CPU, so take a CPU that no other guest holds.
pin=()
pin_to_free_cpu() {
	local allowed range cpu
	allowed=$(sed -n 's/^Cpus_allowed_list:\s*//p' /proc/self/status)
	for range in ${allowed//,/ }; do
		for ((cpu = ${range%-*}; cpu <= ${range#*-}; cpu++)); do
			exec 6>"$CACHE/.lock-cpu$cpu"
			flock -n 6 || continue
			pin=(taskset -c "$cpu")
			return
		done
	done
}
pin_to_free_cpu

TMPDIR=$(ram_dir)
export TMPDIR GLIBC_TUNABLES=glibc.pthread.rseq=0
t0=$SECONDS

# Give UML pipes, because it makes its output descriptors non-blocking. The kernel logs to ttyS0.
if [ -n "$tty" ]; then
	con0=fd:0,fd:1 relay=
	exec 4>&1 5<&0
else
	con0=null,fd:1
	exec 4> >(exec cat) 5</dev/null
	relay=$!
fi
exec 3> >(if [ -n "$verbose" ]; then exec tee "$ctl/klog" >&2; else exec cat >"$ctl/klog"; fi)
# shellcheck disable=SC2086
timeout ${tty:+--foreground} -k 5 "$timeout" "${pin[@]}" "$LINUX" "mem=${mem}M" rootfstype=hostfs ro "init=$LAB/um-init" \
	"uml_dir=$ctl" umid=um con=null con0=$con0 ssl=null ssl0=null,fd:3 console=ttyS0 \
	loglevel=7 panic=-1 ${ubd[@]+"${ubd[@]}"} \
	"lab_ctl=$ctl" "lab_out=${out:-$ctl/out}" "lab_modules=$MODULES/lib/modules/$KVER" "lab_busybox=$busybox" \
	${noleaks:+lab_noleaks=1} ${tty:+lab_tty=1} $append <&5 >&4 2>&3 4>&- 5>&- &
pid=$!
exec 3>&- 4>&- 5>&-
status=0
wait "$pid" || status=$?
pid=
[ $((SECONDS - t0)) -lt "$timeout" ] || touch "$ctl/timeout"
[ -z "$relay" ] || wait "$relay" || :
verdict "$ctl" "$status"
