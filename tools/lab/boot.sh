#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# boot.sh [KERNEL] [OPTION...] SCRIPT [ARGS] - builds the programs and the module, and runs SCRIPT
# in the machine that it declares, in one or more lines such as:
#
#   # machine: um-sim --faults -m 1024 -e SEED
#
# The command line replaces the kernel of that line, and adds to its options.
#
#   KERNEL         um, um-sim (on simulated time), um-debug, um-newest;
#                  in QEMU: vm or stock, stock-X, kcsan
#   --faults       the module has the fault hooks and the mutants
#   --blank SIZE   a new disk;  --ext4 SIZE: with a file system
#   others         go to um.sh or vm.sh
#
# The script gets TOP and all variables RAFT_* and TEST_*. RAFT_TOOLS and RAFT_KO are the programs
# and the module; each is built only if the caller has not set its variable. um-sim is 6.12, or
# the kernel in LAB_SIM_KERNEL unless the caller brings its own module.
set -eu
. "$(dirname "$0")/lib.sh"
export TOP=${LAB%/tools/lab}
kernel='' faults='' options=()
disks=$(mktemp -d)
trap 'rm -rf "$disks"' EXIT

# parse WORD...: leaves the words after the options in rest.
parse() {
	local disk
	[[ ${1:-} != @($LAB_KERNELS) ]] || { kernel=$1; shift; }
	while [[ ${1:-} == -* ]]; do
		case $1 in
		--faults) faults=$1 ;;
		--time-travel | --count | --no-leaks | -v | -i) options+=("$1") ;;
		-o) mkdir -p "$2"; options+=("$1" "$2"); shift ;;
		--blank | --ext4)
			disk=$(mktemp -p "$disks")
			truncate -s "$2" "$disk"
			[ "$1" = --blank ] || mkfs.ext4 -qF "$disk"
			options+=(--disk "$disk")
			shift
			;;
		*) options+=("$1" "$2"); shift ;;
		esac
		shift
	done
	rest=("$@")
}

parse "$@"
[ -f "${rest[0]:-}" ] || die "which script? see the top of this file"
chosen=$kernel given=("${options[@]}") command=("${rest[@]}") options=()
read -ra line < <(sed -n 's/^# machine: //p' "${command[0]}" | xargs)
parse "${line[@]}"
kernel=${chosen:-$kernel} options+=("${given[@]}")

if [ "$kernel" = um-sim ]; then
	kernel=um options+=(--time-travel)
	[ -n "${RAFT_KO:-}" ] || kernel=$LAB_SIM_KERNEL
fi
case $kernel in
'') die "${command[0]} has no line '# machine: KERNEL', and no kernel is named" ;;
um) emulator=(um.sh) ;;
um-debug) emulator=(um.sh -d) ;;
um-newest) emulator=(um.sh --newest) ;;
*) kernel=${kernel/#vm/stock} emulator=(vm.sh --kernel "$kernel") ;;
esac
[ -n "${RAFT_TOOLS:-}" ] || make -s -C "$TOP" guest-programs >&2
[ -n "${RAFT_KO:-}" ] || RAFT_KO=$("$LAB/module.sh" "$kernel" $faults)
export RAFT_KO RAFT_TOOLS=${RAFT_TOOLS:-$TOP/build}
# These come first, so that the caller's -e overrides them.
for name in TOP "${!RAFT_@}" "${!TEST_@}"; do options=(-e "$name" "${options[@]}"); done
# Run the emulator in the background, so that the trap can forward a signal at once.
"$LAB/${emulator[0]}" "${emulator[@]:1}" "${options[@]}" "${command[@]}" <&0 &
trap 'kill $!; wait $!; exit 143' INT TERM HUP
wait $!
