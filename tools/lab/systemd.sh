# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# systemd.sh - the machines of machine.sh under the real systemd, with the installed programs and
# units. Source it in a guest, after cluster.sh.
#
#   systemd_boot I...        boots the machines; units may still be starting
#   systemd_on I COMMANDS    runs COMMANDS in a root shell on machine I
#   systemd_shutdown I...    stops all units, and cuts the power; fails if /var/lib/raft stays busy
#
# Each machine is a container whose /etc/systemd/system is $TMP/node<I>.units. Of the distribution's
# units it has only the journal, and "systemctl start udev", which knows only the product's rules.

: "${LAB_GUEST:?systemd must run only in a guest}"
SYSTEMD_STAGE=/lab/systemd

systemd_install() {
	local units=$SYSTEMD_STAGE/usr/lib/systemd/system target bare=$'[Unit]\nDefaultDependencies=no'
	DESTDIR=$SYSTEMD_STAGE PREFIX=/usr SBINDIR=/usr/local/sbin MANDIR=/man B=$RAFT_TOOLS \
		"$TOP/tools/dist/install.sh" install tools etcd >/dev/null || return
	cp /lib/systemd/system/systemd-journald.socket "$units"
	for target in basic network-online timers shutdown; do echo "$bare" >"$units/$target.target"; done
	printf '%s\n' "$bare" {Wants,After}=systemd-journald.service >"$units/sysinit.target"
	printf '%s\n' '[Unit]' AllowIsolate=yes 'Wants=sysinit.target timers.target' >"$units/multi-user.target"
	ln -s multi-user.target "$units/default.target"
	printf '%s\n' "$bare" {Requires,After}=shutdown.target {Conflicts,After}=var-lib-raft.mount >"$units/halt.target"
	printf '%s\n' "$bare" {Requires,After}=systemd-journald.socket '[Service]' Type=notify StandardOutput=null \
		FileDescriptorStoreMax=100 ExecStart=/lib/systemd/systemd-journald >"$units/systemd-journald.service"
	printf '%s\n' "$bare" IgnoreOnIsolate=yes '[Service]' Type=notify \
		ExecStart=/lib/systemd/systemd-udevd >"$units/udev.service"
	printf '%s\n' '[Journal]' Storage=volatile ReadKMsg=no RuntimeMaxUse=8M >"$SYSTEMD_STAGE/journald.conf"
}

# Each machine mounts its own /run, which could hide $TMP, so bind-mount $TMP again.
systemd_fstab() {
	printf '%s,X-mount.mkdir\n' "$TMP /lab/tmp none bind" "run /run tmpfs mode=755" "/lab/tmp $TMP none bind" \
		"machine /sys sysfs rw" "machine /sys/fs/cgroup cgroup2 rw" \
		"$SYSTEMD_STAGE/usr/local/sbin /usr/local/sbin none bind" \
		"$SYSTEMD_STAGE/usr/lib/systemd/system /usr/lib/systemd/system none bind" \
		"$SYSTEMD_STAGE/usr/share/raft /usr/share/raft none bind" \
		"$SYSTEMD_STAGE/usr/lib/udev/rules.d /usr/lib/udev/rules.d none bind" \
		"rules /etc/udev/rules.d tmpfs mode=755" "$TMP/node$1.units /etc/systemd/system none bind"
	echo "$SYSTEMD_STAGE/journald.conf /etc/systemd/journald.conf none bind"
}

systemd_is_up() {
	local init=''
	read -r init <"$2/init.scope/cgroup.procs" && echo "$init" >"$TMP/node$1.init" &&
		systemd_on "$1" 'systemctl -q is-active sysinit.target'
} 2>/dev/null

systemd_boot() {
	local i cgroup
	[ -d $SYSTEMD_STAGE ] || systemd_install || return
	for i; do
		mkdir -p "$TMP/node$i.units"
		systemd_fstab "$i" >"$TMP/node$i.mounts"
		cgroup=$(mktemp -d /sys/fs/cgroup/machine.XXXXXX)
		chmod 755 "$cgroup"
		(
			echo $BASHPID >"$cgroup/cgroup.procs"
			machine_exec "$i" "exec unshare -pfuC --mount-proc sh -ec '
				mount -n -a -T $TMP/node$i.mounts
				exec env -i container=lab SYSTEMD_GENERATOR_PATH=/none SYSTEMD_LOG_TARGET=journal \
					/lib/systemd/systemd --show-status=no'" </dev/null &>"$TMP/node$i.console" &
		)
		RAFT_PATIENCE=90 until_true systemd_is_up "$i" "$cgroup" ||
			{ echo "machine $i does not boot: $(<"$TMP/node$i.console")" >&2; return 1; }
	done
}

systemd_on() {
	PATH=/usr/local/sbin:$PATH SYSTEMD_PAGER='' nsenter -m -n -p -u -C -r -w -t "$(<"$TMP/node$1.init")" bash -euc "$2"
}

systemd_shutdown() {
	local i init status=0
	for i; do
		init=$(<"$TMP/node$i.init")
		systemd_on "$i" 'systemctl start --job-mode=replace-irreversibly halt.target; ! mountpoint -q /var/lib/raft' || status=1
		kill -KILL "$init"
		until_true test ! -e "/proc/$init"
		[ ! -c /dev/raft ] || ctl "$i" down --all --no-transfer
	done
	return $status
}
