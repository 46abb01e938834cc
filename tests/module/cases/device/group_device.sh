# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# group_device.sh - /dev/raft-NAME/log selects one group, and grants nothing else.
# machine: vm

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

device_check() { "$TOP/tests/module/progs/device.py" "$@"; }
echo_to() { echo "$2" >"/dev/raft-$1/log"; }
as_nobody() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
# copy_node NAME PATH: copies group NAME's device node to PATH. Like a device node in a container,
# the copy remains when the module is unloaded.
copy_node() {
	local major minor
	IFS=: read -r major minor <"/sys/class/raft_log/$1/dev"
	mknod "$2" c "$major" "$minor"
}

t_device() {
	refused 1 'No such file' echo_to a early
	cluster g 1
	[ ! -e /dev/raft-g ] || fail "a group of another namespace has a device"
	raft_down g 1
	host_up a b
	is "$(stat -c '%F %a %u' /dev/raft-a/log)" "character special file 600 0" "the device"
	is "$(cd /sys/class/raft && echo *)" "a b" "the class of the groups"
	echo_to a one
	ns 1 sh -c 'echo two >/dev/raft-b/log'
	dd if=/dev/raft-b/log bs=4096 count=1 status=none | grep -aq two

	chown 65534 /dev/raft-a/log
	exec 5>/dev/raft-a/log
	host_ctl down a
	refused 1 'No such device' echo_to a down
	host_up a
	refused 1 canceled bash -c 'echo stale >&5'
	exec 5>&-
	as_nobody sh -c 'echo three >/dev/raft-a/log'
	is "$(host_log a), $(host_log b)" "one three, two" "the logs"

	host_ctl down --all
	raft_unload
	refused 1 'No such file' echo_to a late
	raft_load
}
t "a group's device works beside another group, and never becomes a plain file" t_device 1

t_device_ioctls() {
	host_up a b
	device_check ioctls
}
t "each ioctl is either allowed on a group's device, or refused even to root" t_device_ioctls 1

t_device_user() {
	local words
	host_up a b
	echo_to b secret
	cp "$RAFT_TOOLS"/{raftctl,example-total,libraftko.so.0} "$TMP"
	chown 65534 /dev/raft-a/log
	as_nobody "$TMP/example-total" a &
	is "$(as_nobody "$TMP/raftctl" propose -g a --result 5)" 5 "the result"
	as_nobody "$TMP/raftctl" top a | grep leader
	as_nobody "$TMP/raftctl" health a
	as_nobody "$TMP/raftctl" health >"$TMP/out"
	is "$(<"$TMP/out")" "a: healthy" "health without a name"
	for words in 'tail b --no-follow' 'propose -g b x' 'set b Priority=1' 'down b' 'down a' 'propose x'; do
		# shellcheck disable=SC2086
		refused 1 'for root only' as_nobody "$TMP/raftctl" $words
	done
	refused 1 'for root only.*run it as root' as_nobody "$TMP/raftctl" metrics
	! grep 'name it' "$TMP/err" || fail "metrics takes no name"
	refused 1 'Permission denied' as_nobody "$TMP/example-total" b
	refused 1 'Permission denied' as_nobody cat /dev/raft-b/log
	refused 1 'Permission denied' as_nobody bash -c 'echo x >/dev/raft-b/log'
	refused 1 'no administration' as_nobody "$TMP/raftctl" set a Priority=1

	host_ctl down a
	refused 4 'group is stopped' as_nobody "$TMP/raftctl" propose -g a x
	refused 1 'No such device' as_nobody cat /dev/raft-a/log
	is "$(host_log b)" secret "the other log"
	rm "$RAFT_DIR"/a.1.*
	host_up a
	as_nobody "$TMP/raftctl" propose -g a 'a new group inherits the permissions'
}
t "a user who may open one device can neither read, write nor administer another group" t_device_user 1

t_device_namesake() {
	host_up a
	refused 4 'no such group' ctl 1 propose -g a x
	refused 1 'no such group' ns 1 "$RAFT_TOOLS/example-total" a
	ctl 1 start a --node 1 --peer 1=10.77.0.1:7000 --log "$TMP/namesake.log" --log-size 1M --keys "$(raft_none_key)"
	ctl 1 propose -g a inner
	ns 1 sh -c 'echo outer >/dev/raft-a/log'
	cp "$RAFT_TOOLS/raftctl" "$TMP"
	chown 65534 /dev/raft-a/log
	ns 1 setpriv --reuid 65534 "$TMP/raftctl" propose -g a unprivileged
	# Unlike nsenter, this shows the namespace's groups in /sys.
	refused 1 'has its own group' ip netns exec n1 setpriv --reuid 65534 "$TMP/raftctl" propose -g a stray
	ctl 1 down a
	ip netns exec n1 setpriv --reuid 65534 "$TMP/raftctl" propose -g a alone
	ctl 1 start a --node 1 --peer 1=10.77.0.1:7000 --log "$TMP/namesake.log" --keys "$(raft_none_key)"
	ctl 1 read a
	is "$(raft_log a 1), $(host_log a)" "inner, outer unprivileged alone" "the logs"
}
t "in a namespace, a name means the host's group only to a program without /dev/raft" t_device_namesake 1

t_device_reload() {
	local name
	# Minor numbers come from a hash of the name. g950 and g997 collide on little-endian
	# machines.
	host_up a b g950 g997
	is $(($(stat -c 0x%T /dev/raft-g997/log) - $(stat -c 0x%T /dev/raft-g950/log))) 1 "the distance of the minors"
	for name in g950 g997; do
		echo_to $name $name
		is "$(host_log $name)" $name "the log"
	done
	copy_node a "$TMP/old"
	host_ctl down --all
	raft_unload
	raft_load
	host_up b
	refused 1 'No such device or address' tee "$TMP/old" <<<early
	host_up a
	echo late >"$TMP/old"
	is "$(host_log a), $(host_log b)" "late, " "the logs"

	! klog_has 'is not this device' || fail "a warning without a cause"
	mkdir /dev/raft-file
	touch /dev/raft-file/log /dev/raft-folder
	host_up file folder
	rm -r /dev/raft-{file,folder}
	for name in file folder; do klog_gets "/dev/raft-$name/log.* is not this device"; done
}
t "an old device number reaches no other group, and a blocked path is reported" t_device_reload 1

t_device_race() {
	local path pids=()
	raft_conf a 1 -s 16M
	host_up a
	copy_node a "$TMP/old"
	for path in {/dev/raft-a/log,"$TMP/old"}{,}; do
		device_check race "$path" "$TMP/end" >>"$TMP/outcomes" &
		pids+=($!)
	done
	until_true grep -q ok "$TMP/outcomes"
	for _ in {1..10}; do
		host_ctl down a
		raft_unload
		raft_load
		host_up a
	done
	touch "$TMP/end"
	all_succeed "${pids[@]}"
	sort "$TMP/outcomes" | uniq -c | xargs >"$TMP/remarks"
	is "$(grep -v ECANCELED "$TMP/outcomes" | LC_ALL=C sort -u | xargs)" "ENODEV ENOENT ENXIO ok" "the outcomes"
	[ "$(host_log a | wc -w)" -ge "$(grep -c ok "$TMP/outcomes")" ] || fail "an acknowledged command is lost"
}
realtime "opening a group's device races with stop and unload" t_device_race 1

manual_lines() { grep -oP "^    \K$1.*" "$TOP/Documentation/use/run.rst"; }
grant_lines() { example_commands Documentation/operate/checklist.rst 'Who may use the group' 1 | grep "^$1"; }

t_device_udev() {
	local user='setpriv --reuid nobody --regid app --clear-groups'
	systemd_boot 1
	at 1 "$(grant_lines echo)"
	at 1 'getent group app || groupadd --system app; systemctl start udev'
	host_up demo other
	at 1 "udevadm settle; $user raftctl propose -g demo x"
	refused 1 'for root only' systemd_on 1 "$user raftctl propose -g other x"
	at 1 'udevadm info /dev/raft-demo/log | grep TAGS=:systemd:'
}
t "the manual's udev rule grants one group" t_device_udev 1

t_device_allow() {
	grep -qw __cgroup_bpf_check_dev_permission /proc/kallsyms || lacking um "device policy"
	host_up demo other
	systemd_boot 1
	unit_file 1 app@.service '[Service]' Type=oneshot "$(manual_lines DeviceAllow)" \
		'ExecStart=/usr/local/sbin/raftctl propose -g %i x'
	at 1 'systemctl start app@demo; ! systemctl start app@other'
	journal 1 | grep 'device policy'
	is "$(host_log demo), $(host_log other)" "x, " "the logs"
}
t "the manual's DeviceAllow= confines a service of root to one group" t_device_allow 1

t_device_late_rule() {
	systemd_boot 1
	at 1 'getent group app || groupadd --system app; systemctl start udev'
	host_up demo other
	at 1 'udevadm settle'
	at 1 "$(grant_lines echo)"
	at 1 "$(grant_lines udevadm)"
	at 1 'udevadm settle'
	is "$(stat -c '%G %a' /dev/raft-{demo,other}/log | xargs)" "app 660 root 600" "the devices"
}
t "the manual's udev recipe grants a group that already runs" t_device_late_rule 1

t_device_denied() {
	host_up a
	cp "$RAFT_TOOLS"/{example-total,libraftko.so.0} "$TMP"
	refused 1 'grant you /dev/raft-a/log' as_nobody "$TMP/example-total" a
	chown 65534 /dev/raft-a/log
	refused 1 '/dev/raft-typo/log does not exist' as_nobody "$TMP/example-total" typo
	refused 1 'name the group' as_nobody "$TMP/example-total"
}
t "libraftko tells a missing permission from a wrong or missing group name" t_device_denied 1

t_device_ioctl_example() {
	host_up a b
	cp "$RAFT_TOOLS/example-total_ioctl" "$TMP"
	chown 65534 /dev/raft-a/log
	as_nobody "$TMP/example-total_ioctl" a &
	is "$(host_ctl propose -g a --result 5)" 5 "the result"
	refused 1 '/dev/raft-b/log: Permission denied' as_nobody "$TMP/example-total_ioctl" b
}
t "examples/total_ioctl.c needs only its group's device" t_device_ioctl_example 1
