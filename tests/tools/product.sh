#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# product.sh - the product builds, installs and uninstalls in a tree without tests and without the
# developers' tools. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tools/lab/lib.sh
. "$top/tools/lab/lib.sh"
KDIR=''
eval "$("$LAB/kernel.sh" headers 6.1)"
# Always the same path, so that ccache finds the module's objects.
tree=$CACHE/product stage=$tmp/stage
lab_lock product
use_ccache
rm -rf "$tree"
mkdir "$tree"
tar -c -C "$top" --exclude=./{.git,build,tests,tools/{lab,sim,bench}} . | tar -x -C "$tree"

makes() {
	run make -C "$tree" "KDIR=$KDIR" "$@"
	is "$rc" 0 "make $1, without the test rigs"
}
installed() { find "$stage" ! -type d "$@" -printf '%f\n' | sort | xargs; }

makes all
makes install etcd-install "DESTDIR=$stage"
is "$(installed -path '*/sbin/*') $(installed -name '*.ko')" "raft-etcd raftctl raftdump raft.ko" "programs and module"
is "$(cat "$tmp/err")" "" "make install prints no errors"
module=$(find "$stage" -name raft.ko)
is "$(readelf -S "$module" | grep -c debug_info) $(modinfo -F signer "$module")" "0 " "the module is stripped, and unsigned"
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=owner -keyout "$tmp/key" -outform DER -out "$tmp/cert" 2>/dev/null
makes modules_install "DESTDIR=$stage" "SIGN_KEY=$tmp/key" "SIGN_CERT=$tmp/cert"
is "$(modinfo -F signer "$module")" owner "SIGN_KEY signs it"
SIGN_KEY=$tmp/typo SIGN_CERT=$tmp/cert run "$tree/tools/dist/module-install.sh" "$tree/build/module/raft.ko" "$KDIR" "$module"
is "$rc $(modinfo -F signer "$module")" "1 owner" "a wrong key leaves the installed module alone"
touch "$stage/etc/raft/demo.key"
makes uninstall "DESTDIR=$stage"
is "$(installed ! -name 'modules.*')" demo.key "only the user's files are left"
makes deb
is "$(cd "$tree/build/deb" && printf '%s\n' *.deb | cut -d_ -f1 | xargs)" \
	"libraftko-dev libraftko0 python3-raftko raft-dkms raft-etcd raft-tools" "packages"
run dpkg-deb -c "$tree"/build/deb/raft-tools_*.deb
has doc/raft-tools/html/man/raftctl.8.html "$tmp/out" "raft-tools has the manual"
rm -rf "$tree"
tap_done
