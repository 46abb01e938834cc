#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# open-vm.sh - today's module opens the frozen logs that have the hash of a generation id. TAP on stdout.
#
# If the hash of an id ever changed, each node would take an upgrade for a restore. This VM has the id
# under which the group "id1" was stored.
# machine: vm --vmgenid 00000001-0123-4567-89ab-cdef01234567
set -u -o pipefail
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. "$TOP/tests/tap.sh"
PATH=$RAFT_TOOLS:$PATH

thaw() {
	rm -rf /etc/raft /var/lib/raft
	tar -x -f "$1" -C / --transform 's|^vm/etc|etc/raft|;s|^vm/lib|var/lib/raft|' vm/etc vm/lib
}
has_command() { raftctl read -g "$1" --timeout 60s && [ "$(raftctl tail "$1" --no-follow)" = "$1" ]; }
is_restored() { raftctl status "$1" | grep RESTORED; }

has_same_id() { raftctl up id1 && has_command id1 && ! is_restored id1; }
has_other_id() { raftctl up id2 && is_restored id2 && raftctl up id2 --lost-nothing && has_command id2; }

insmod "$RAFT_KO"
for archive in tests/frozen/*.tar.xz; do
	version=$(basename "$archive" .tar.xz)
	# Generation ids began with 0.14.
	[[ $version != 0.@([1-9]|1[0-3]|1+*) ]] || continue
	thaw "$archive"
	tap_check "a log of $version raises no doubt under its own generation id" has_same_id
	raftctl down --all
	tap_check "... but does under another id, and opens whole" has_other_id
	raftctl down --all
done
tap_done
