# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# guest.sh - the preamble for a script that has a line "# machine:". Source it.
#
# On the host, it reruns the script through boot.sh. A first argument that names a kernel overrides
# the declared one. In the guest, it enters the work tree and sources netns.sh and cluster.sh.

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
