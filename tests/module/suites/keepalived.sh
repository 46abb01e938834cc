#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# keepalived.sh [CASE...] - follows Documentation/use/keepalived.rst, with Debian's keepalived and
# HAProxy. The cases are in keepalived-guest.sh. TAP on stdout.
set -eu
cd "$(dirname "$0")/../../.."
. tests/tap.sh
. tools/lab/lib.sh
. tools/bench/etcd.sh

keepalived=$(unpack_keepalived)
haproxy=$(unpack_haproxy)
[[ $keepalived && $haproxy ]] || die "keepalived and HAProxy cannot be fetched"
[ $# != 0 ] || set -- t_switch_over t_gateway
for name; do
	# User-mode Linux has no NAT.
	if [ "$name" = t_gateway ]; then kernel=stock; else kernel=um-sim; fi
	tap_include '' tools/lab/boot.sh $kernel -e "KEEPALIVED=$keepalived" -e "HAPROXY=$haproxy" \
		tests/module/suites/keepalived-guest.sh "$name"
done
tap_done
