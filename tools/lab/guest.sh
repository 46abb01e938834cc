# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# guest.sh - the beginning of a script with a line "# machine:". Source it.
#
# On the host, boot.sh takes over; a first argument that names a kernel replaces the declared one.
# In the guest, the script goes on at the top of the work tree, with netns.sh and cluster.sh.

# shellcheck source=tools/lab/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"
if [ -z "${LAB_GUEST:-}" ]; then
	script=$(realpath "$0")
	cd "$LAB/../.." || exit
	[[ ${1:-} != @($LAB_KERNELS) ]] || exec "$LAB/boot.sh" "$1" "$script" "${@:2}"
	exec "$LAB/boot.sh" "$script" "$@"
fi
cd "$TOP" || exit
# shellcheck source=tools/lab/netns.sh
. "$LAB/netns.sh"
# shellcheck source=tools/lab/cluster.sh
. "$LAB/cluster.sh"
