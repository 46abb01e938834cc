#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# install.sh - units, udev rules, modules-load, completion, alerts and the dashboard; from
# make install.
#
#   install.sh DESTDIR PREFIX [SBINDIR]
set -eu
dest=${1-} prefix=${2:-/usr}
sbin=${3:-$prefix/sbin}
here=$(cd "$(dirname "$0")" && pwd)

# put FROM TO: a file with @SBINDIR@ filled in.
put() {
	mkdir -p "$(dirname "$dest$2")"
	sed "s|@SBINDIR@|$sbin|g" "$here/$1" >"$dest$2"
	chmod 644 "$dest$2"
}

units=$prefix/lib/systemd/system
for unit in raft@.service raft-wait-leader@.service raft-leader@.target raft.target \
	raft-metrics.service raft-metrics.timer; do
	put $unit "$units/$unit"
done
mkdir -p "$dest$units/multi-user.target.wants"
ln -sfn ../raft.target "$dest$units/multi-user.target.wants/raft.target"
put 60-raft.rules "$prefix/lib/udev/rules.d/60-raft.rules"
put raft.modules-load.conf "$prefix/lib/modules-load.d/raft.conf"
for file in alerts.yml dashboard.json; do put $file "$prefix/share/raft/$file"; done
put ../raftctl.bash-completion "$prefix/share/bash-completion/completions/raftctl"
