#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# prometheus.sh - tests the alerts for raft-etcd, as Documentation/operate/checklist.rst sets them up, with
# Debian's Prometheus and node exporter, and a real etcd beside them. TAP on stdout.
#
# The packages are only unpacked, because installing them would start servers on the host.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
# shellcheck source=tools/lab/archive.sh
. "$LAB/archive.sh"
cd "$LAB/../.."

packages=$CACHE/prometheus
if [ ! -d "$packages" ]; then
	rm -rf "$packages.part"
	unpack "$packages.part" prometheus prometheus-node-exporter etcd-server
	mv "$packages.part" "$packages"
fi
tools/lab/boot.sh -e "PACKAGES=$packages" tests/module/suites/prometheus-guest.sh
