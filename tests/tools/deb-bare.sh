#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb-bare.sh SUITE FOLDER - runs make deb in a new Debian root that has only make, and installs the
# library's packages there as the manual says. FOLDER gets all packages. TAP on stdout.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
. tests/tap.sh
suite=${1:?which suite} folder=${2:?which folder}
. tests/ports/root.sh

packages() { find "$root/src/build/deb" -name '*.deb' -printf '%f\n' | cut -d_ -f1 | LC_ALL=C sort | xargs; }

new_root "$suite" make
tap_check "$suite: make deb, with only make installed" inside make deb
[ $tap_failures = 0 ] || tap_done
cp "$root"/src/build/deb/*.deb "$folder"
tap_check "$suite: it builds each package" \
	[ "$(packages)" = "libraftko-dev libraftko0 python3-raftko raft-dkms raft-etcd raft-tools" ]
tap_check "$suite: no package was removed, and no kernel installed" host_is_left_alone
tap_check "$suite: the manual's command installs the library" \
	inside sh -c "cd build/deb && $(grep '^ *apt install .*libraftko0' Documentation/operate/install.rst) -y"
tap_check "$suite: Python finds it" inside python3 -c 'import raftko'
tap_check "$suite: the examples are executable" inside test -x /usr/share/doc/python3-raftko/examples/notes.py
tap_done
