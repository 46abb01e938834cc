#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # lib.sh reads the variables
# postgresql-guest.sh - three machines under systemd share a loop device, and a fourth is the
# client. postgresql.sh starts it. The machines also share a kernel, which would survive a second
# mount of the disk, so the test counts the mounts itself.
# machine: um-sim -m 1536 -t 900
set -u
export TMP=/run/t
LOG=/run/t.log TEST_LIMIT=900
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/shared.sh
. "$TOP/tests/module/shared.sh"
# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"
set +e
touch "$LAB_EXPECT"

VERSION=$(ls "$PACKAGES/usr/lib/postgresql")
DISK=/dev/loop0

block() {
	example Documentation/use/failover-program.rst 'PostgreSQL on a shared disk' "$1" | sed "s,/15/,/$VERSION/,g"
}
as_postgres() { setpriv --reuid=postgres --regid=postgres --init-groups "$@"; }
sql() {
	PGPASSWORD=secret PGCONNECT_TIMEOUT=5 ns 4 "/usr/lib/postgresql/$VERSION/bin/psql" -h 10.77.0.11 -U postgres -Atqc "$1"
}

# Create the database on the shared disk, as Debian's package does.
database_create() {
	cp -a "$PACKAGES/usr" /
	getent passwd postgres || useradd --system --user-group postgres
	mount -t tmpfs -o X-mount.mkdir none /etc/postgresql
	truncate -s 256M "$TMP/disk"
	losetup $DISK "$TMP/disk"
	mkfs.ext4 -q $DISK
	mount -o X-mount.mkdir $DISK /var/lib/postgresql
	install -D /dev/stdin /lab/password <<<secret
	install -d -o postgres /run/postgresql
	LC_ALL=C pg_createcluster "$VERSION" main -- --pwfile /lab/password --no-sync
	umount /var/lib/postgresql
	mkdir -p /dev/disk/by-label
	ln -s $DISK /dev/disk/by-label/db
}

# Print the machines on which a process has the disk mounted.
mounted_on() {
	local i
	for i in 1 2 3; do
		! systemd_on $i "grep -qs '^$DISK ' /proc/[0-9]*/mounts" || echo $i
	done | xargs
}

# serves I ROWS: machine I alone has the disk, and adds a row to those that were acknowledged.
serves() {
	until_true sql 'select 1' || fail "no database: $(journal "$1" -n 20)"
	is "$(mounted_on)" "$1" "the machines that have the disk mounted"
	is "$(sql 'create table if not exists t (); insert into t default values; select count(*) from t')" "$2" "the rows"
}

t_postgresql() {
	local i
	database_create
	block 1 >>"/etc/postgresql/$VERSION/main/pg_hba.conf"
	systemd_boot 1 2 3
	at 1 'raftctl create db --log-size 1M --force' >"$TMP/token"
	block 2 | at 1 'install /dev/stdin /usr/local/sbin/run-db'
	for i in 2 3; do at $i 'raftctl join db 10.77.0.1' <"$TMP/token"; done
	for i in 1 2 3; do
		at $i "install -d -o postgres /run/postgresql; $(block 3)"
		at 1 'raftctl health db --programs --timeout 2m'
	done
	serves 1 1

	sql 'select pg_sleep(600)' &
	sleep 2
	ctl 2 transfer db 2
	at 2 'raftctl health db --programs --timeout 2m'
	serves 2 2
	journal 1 | grep 'database system is shut down'
	is "$(matching 'FATAL|could not' journal 2 -u raft-lead@db)" "" "the errors that the check has caused"

	ip -n labbr link set v2 down
	until_true sql 'select 1'
	serves "$(raft_wait_leader db 1 3)" 3
	ip -n labbr link set v2 up

	for i in 1 2 3; do at $i 'systemctl stop raft-lead@db'; done
	[ ! -e /sys/fs/ext4/${DISK##*/} ] || fail "the disk is still mounted"
}
t "PostgreSQL keeps its rows through a transfer and a cut, and its check logs no errors" t_postgresql 4
tests_done
