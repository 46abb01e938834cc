#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# module-install.sh MODULE KDIR TARGET - installs MODULE as the file TARGET, stripped and signed.
#
# The key is SIGN_KEY with the certificate SIGN_CERT, or else the key of a self-built kernel. Without
# a key the module stays unsigned. kbuild's modules_install would print SSL errors instead.
set -eu
die() { echo "module-install.sh: $*" >&2; exit 1; }
module=$1 kdir=$2 target=$3 key=${SIGN_KEY:-} cert=${SIGN_CERT:-}
config() { sed -n "s/^CONFIG_$1=\"\(.*\)\"/\1/p" "$kdir/.config"; }

if [ -z "$key$cert" ] && [ -f "$kdir/certs/signing_key.x509" ]; then
	key=$(config MODULE_SIG_KEY) cert=$kdir/certs/signing_key.x509
	[[ $key == /* || $key == pkcs11:* ]] || key=$kdir/$key
	[[ -f $key || $key == pkcs11:* ]] || key='' cert=''
fi

# A failure must leave the installed module alone.
copy=$(mktemp)
trap 'rm -f "$copy"' EXIT
"${CROSS_COMPILE:-}strip" --strip-debug -o "$copy" "$module"
if [ -n "$key$cert" ]; then
	[[ -n $key && -n $cert ]] || die "signing needs both SIGN_KEY and SIGN_CERT"
	hash=$(config MODULE_SIG_HASH)
	"$kdir/scripts/sign-file" "${hash:-sha256}" "$key" "$cert" "$copy" ||
		die "cannot sign with the key $key and the certificate $cert; the module was not installed"
else
	echo "raft.ko is unsigned. For Secure Boot, set SIGN_KEY and SIGN_CERT."
fi
install -D -m 644 "$copy" "$target"
rm -f "$target".{xz,gz,zst}
