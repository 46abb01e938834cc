# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# container.sh - clients in namespaces and without capabilities, as a container runtime starts them.
# machine: um

# contained I MINOR PROGRAM ARGS...: runs PROGRAM without capabilities in node I's network
# namespace. MINOR is the minor number for /dev/raft, or "none" to omit the device.
contained() {
	# shellcheck disable=SC2016
	ns "$1" unshare --mount --pid --fork --kill-child --mount-proc sh -ec '
		mount -t tmpfs none /dev
		[ "$0" = none ] || mknod -m 600 /dev/raft c 10 "$0"
		exec setpriv --bounding-set=-all --inh-caps=-all "$@"' "$2" "$RAFT_TOOLS/$3" "${@:4}"
}

t_container() {
	local minor command missing='module is loaded: .*--device /dev/raft' network="not the host's network"
	cluster g 1
	minor=$(cut -d: -f2 /sys/class/misc/raft/dev)
	contained 1 "$minor" raftctl propose 5
	is "$(contained 1 "$minor" raftctl tail --no-follow)" 5 "the log in a container"
	refused 1 CAP_SYS_ADMIN contained 1 "$minor" raftctl down g

	for command in status metrics; do refused 4 "$missing" contained 1 none raftctl $command; done
	refused 4 "$missing" contained 1 none raftctl up "$RAFT_DIR/g.conf" --node 1
	! grep modprobe "$TMP/err" || fail "up tries to load a loaded module"
	refused 4 'stale: re-create' contained 1 9999 raftctl status
	for command in example-total raft-etcd; do
		refused 1 "$missing" contained 1 none $command
		refused 1 stale contained 1 9999 $command
		refused 1 "$network.*groups$" contained 2 "$minor" $command
	done

	succeeds_saying "$network" contained 2 "$minor" raftctl status
	is "$(<"$TMP/out")" "no groups here" "the status in a private network"
	refused 4 "$network" contained 2 "$minor" raftctl propose -g g 5
	is "$("$RAFT_TOOLS/raftctl" status 2>&1)" "no groups here" "the status in the host's network"
	refused 4 'no such group' ctl 1 status typo
	! grep "$network" "$TMP/err" || fail "a namespace with a group is blamed"
}
t "a container needs the device and the group's network, and is told which is missing" t_container 2

# confined PATH PROGRAM ARGS...: runs PROGRAM with all capabilities, a private network and the
# host's configuration. Its only Raft device, at PATH, belongs to group "a".
confined() {
	# shellcheck disable=SC2016
	NUMBER=$(tr : ' ' </sys/class/raft_log/a/dev) CONF=$RAFT_DIR \
		ns 2 unshare --mount --pid --fork --kill-child --mount-proc sh -ec '
		mount -t tmpfs none /dev
		mount -t sysfs none /sys
		mkdir -p /etc/raft "${0%/*}"
		mount --bind "$CONF" /etc/raft
		mknod /dev/null c 1 3
		mknod -m 600 "$0" c $NUMBER
		exec "$@"' "$1" "$RAFT_TOOLS/$2" "${@:3}"
}
inside() { confined /dev/raft raftctl "$@"; }
no_false_advice() {
	! grep -aE "MOVED|WARNING|CAP_|host.s network|raftctl (up|create|renumber)|stale|group=.b" "$TMP/out" "$TMP/err" ||
		fail "false advice from $1"
}

t_container_device() {
	raft_conf a 1
	raft_conf b 1 -s 16M
	host_up a b
	confined /dev/raft example-total &
	is "$(inside propose --result 5)" 5 "the result"
	is "$(confined /dev/raft-a/log raftctl propose -g a --result 2)" 7 "the result with the device at its own path"
	refused 4 'serves only the group a' inside propose -g b x
	refused 1 'or is not b' confined /dev/raft example-total b
	is "$(matching 'without naming' host_ctl status)" "" "a group's device counts as unnamed"
	host_ctl resize "$RAFT_DIR/a.conf" 16M --force | grep 'example-total (pid'

	host_ctl down a
	succeeds_saying 'group is stopped' inside status
	no_false_advice status
	refused 4 'group is stopped' inside propose -g a x
	no_false_advice propose
	refused 1 'group is stopped' confined /dev/raft example-total
	no_false_advice libraftko
	is "$(output host_log b)" "" "the other log"

	rm "$RAFT_DIR"/a.1.*
	host_up a
	confined /dev/raft-a/log raft-etcd --group a &
	until_true ns 2 curl -sf http://127.0.0.1:2379/v3/kv/put -d '{"key":"Zm9v"}'
}
t "a container with a group's device and a private network uses that group alone" t_container_device 2

t_container_advice() {
	local command index
	host_up a b
	index=$(host_ctl propose -g a x)
	local -A allowed=([status]='' [top]='' [events]=--now [metrics]='' [show]='' [dump]='' [showconf]='' [genkey]=''
		[propose]=x [tail]=--no-follow [read]='' [session]='' [applied]=$index [wait-leader]='' [wait-applied]=1
		[backup]="a $TMP/backup" [snapshot]='--empty --force' [member]=list [help]=tail [health]=--strict)
	local -A forbidden=([member]='remove 2' [set]=Priority=1 [lead]='-- true')
	host_ctl help | grep -oP '^  \K[a-z-]+' >"$TMP/commands"
	# shellcheck disable=SC2086
	for command in $(<"$TMP/commands"); do
		if [[ -v allowed[$command] ]]; then
			inside $command ${allowed[$command]} >"$TMP/out" 2>"$TMP/err" || fail "$command: $(cat "$TMP/out" "$TMP/err")"
			no_false_advice $command
			[[ -v forbidden[$command] ]] || continue
		fi
		refused 1 'as root on the host' inside $command ${forbidden[$command]:-a}
		no_false_advice $command
	done
	ip address del 10.77.0.1/32 dev lo
	host_ctl status a >"$TMP/out"
	ip address add 10.77.0.1/32 dev lo
	grep MOVED "$TMP/out"
}
t "in such a container, each command either works or refers to the host" t_container_advice 2

# read_only 'FOLDER...' COMMAND...: runs COMMAND where these folders are read-only.
read_only() {
	# shellcheck disable=SC2016
	unshare --mount sh -ec 'for folder in $0; do mount -o bind,ro $folder $folder; done; exec env -u TMPDIR "$@"' "$@"
}

t_container_read_only() {
	local folders expected=(/var/tmp /tmp /dev/shm) total=0
	host_up a
	for folders in '' /var/tmp '/var/tmp /tmp'; do
		touch -d @0 /var/tmp /tmp /dev/shm
		read_only "$folders" "$RAFT_TOOLS/example-total" a &
		# These commands exceed the log, so they need snapshots.
		for _ in {1..20}; do until_true host_ctl propose -q -g a "$(printf %60000s x)"; done
		is "$(until_true host_ctl propose -g a --result 1)" $((total + 1)) "the total"
		read_only "$folders" "$RAFT_TOOLS/raftctl" backup a - >"$TMP/backup"
		is "$(find /var/tmp /tmp /dev/shm -maxdepth 0 -newermt @1)" "${expected[total++]}" "the folder in use"
		pkill -x example-total
		wait $! || :
	done
}
t "on a read-only root, snapshots and backups use /dev/shm, but only as the last choice" t_container_read_only 1

# A clean-up of /var/tmp does this to a unit with PrivateTmp=yes.
t_container_deleted_tmp() {
	host_up a
	mkdir "$TMP/private"
	unshare --mount sh -ec "mount --bind $TMP/private /var/tmp; exec env -u TMPDIR $RAFT_TOOLS/example-total a" &
	until_true host_ctl propose -g a --result 1
	rmdir "$TMP/private"
	for _ in {1..20}; do until_true host_ctl propose -q -g a "$(printf %60000s x)"; done
	kill $!
}
t "snapshots continue after the temporary folder was deleted" t_container_deleted_tmp 1

worker_inside() { RAFT_TOOLS=$TOP/examples confined /dev/raft worker.py "$TMP/worker" w a; }
handled() {
	/usr/bin/python3 -c 'import sqlite3, sys
for row in sqlite3.connect(sys.argv[1]).execute("SELECT ticket FROM handled ORDER BY rowid"): print(*row)' "$TMP/worker/worker.db"
}
has_handled() { [ "$(handled | wc -l)" -ge "$1" ]; }

t_container_workers() {
	use_python_package
	host_up a
	"$TOP/examples/desk.py" "$TMP/desk" a &
	"$TOP/examples/worker.py" "$TMP/worker" w a &
	sleep 10
	until_true has_handled 1
	refused 1 'another worker uses' worker_inside
	kill -KILL $!
	wait $! || :
	worker_inside &
	sleep 30
	until_true has_handled 20
	is "$(handled | head -n 20 | cut -d/ -f1 | xargs)" "$(seq 20 | xargs)" "the tickets"
}
t "examples/worker.py: a second container is refused, and continues once the first has crashed" t_container_workers 2
