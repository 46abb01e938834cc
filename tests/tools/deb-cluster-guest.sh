#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb-cluster-guest.sh I DIR - machine I of deb-cluster.sh: sets up its network, and runs the
# commands that the host leaves in DIR, which is /mnt/shared here.
set -eu
i=$1
export DEBIAN_FRONTEND=noninteractive
mkdir -p /mnt/shared
mount -t hostfs -o "$2" shared /mnt/shared
build/file-nic "/mnt/shared/wire$i" /mnt/shared/wire?
ip link set eth0 address "02:00:00:00:00:0$i" up
ip addr add "10.77.0.$i/24" dev eth0
cd /mnt/shared
exec 3<> <(:)
until [ -e "$i.off" ]; do
	read -r -t 0.2 -u 3 _ || :
	for job in "$i".*.job; do
		[[ -e $job && ! -e $job.rc ]] || continue
		rc=0
		bash -e -o pipefail "$job" >"$job.out" 2>&1 </dev/null || rc=$?
		echo $rc >"$job.rc"
	done
done
