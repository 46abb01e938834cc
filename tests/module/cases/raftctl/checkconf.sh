# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# checkconf.sh - raftctl checkconf predicts whether a node will start. Also tests that raftctl up
# can wait for the node's IP address to appear.
# machine: um

# variant 'SED': writes an edited copy of g.conf to $TMP/g.conf.
variant() { sed -e "$1" "$RAFT_DIR/g.conf" >"$TMP/g.conf"; }
# both_refuse CODE 'REGEX' 'SED': checkconf and up must both refuse the edited file.
both_refuse() {
	variant "$3"
	refused "$1" "$2" ctl 1 checkconf "$TMP/g.conf"
	refused "$1" . ctl 1 up "$TMP/g.conf"
}
# check_warns 'REGEX' 'SED': checkconf must accept the edited file with a warning.
check_warns() { variant "$2"; succeeds_saying "warning: .*$1" ctl 1 checkconf "$TMP/g.conf"; }
# not_yet 'WARNING' CODE 'ERROR' 'SED': checkconf only warns, but --strict and up must refuse.
not_yet() {
	check_warns "$1" "$4"
	refused "$2" "$3" ctl 1 checkconf --strict "$TMP/g.conf"
	refused "$2" . ctl 1 up "$TMP/g.conf"
}

t_checkconf() {
	local peer='$a[Peer]\nId = 2\nAddress = 10.77.0.2:7000\nLearner = yes'
	export STATE_DIRECTORY=$TMP/state CONFIGURATION_DIRECTORY=$TMP/etc
	umask 077
	ctl 1 genkey >"$TMP/key"
	raft_conf g 1 -s 1M Id=4711 "Keys=$TMP/key"
	ctl 1 checkconf "$RAFT_DIR/g.conf" >"$TMP/good"
	is "$(ls "$RAFT_DIR")" g.conf "the files after checkconf"
	grep -q 'this machine is node 1' "$TMP/good"
	ctl 2 checkconf "$RAFT_DIR/g.conf" | grep 'this machine was not checked'
	not_yet 'key file' 2 'No such file' 's|/key$|/kye|'
	install -m 644 "$TMP/key" "$TMP/open"
	both_refuse 2 'readable by others' 's|/key$|/open|'
	both_refuse 1 'is Node right' "s/^Id = 4711/Node = 2/; $peer"
	not_yet folder 1 'No such file' "s|^Log =.*|Log = $TMP/a/b/log|"
	not_yet folder 1 'No such file' "1a Snapshots = $TMP/a/snap"
	not_yet device 1 'no such device' 's|^Log =.*|Log = /dev/none|'
	both_refuse 1 'smaller than 1 MiB' "s|^Log =.*|Log = $TMP/open|"
	both_refuse 1 'is the folder' "s|^Log =.*|Log = $TMP/new/|"
	check_warns 'only # begins a comment' "s|^Log =.*|Log = $TMP/log ; fast disk|"
	both_refuse 2 'Keys is not set' /^Keys/d
	check_warns 'no key' "s|^Keys.*|$(raft_plaintext)|; s/^ElectionTimeout.*/ElectionTimeout = 1.5s/"
	both_refuse 1 'no room' 's/^LogSize.*/LogSize = 1000G/'
	ns 1 python3 -c 'import socket, time; s = socket.socket(type=2); s.bind(("", 7009)); time.sleep(999)' &
	until_true ns 1 grep -q :1B61 /proc/net/udp
	both_refuse 1 'port 7009 is in use' s/:7000/:7009/

	raft_up g 1
	ctl 1 propose -g g x
	grep -qx "  Id 4711, key $(ctl 1 show g keys)" "$TMP/good" || fail "the key's id: $(cat "$TMP/good")"
	ctl 1 checkconf "$RAFT_DIR/g.conf"
	both_refuse 1 'began with other \[Peer\]' "$peer"
	raft_down g 1
	both_refuse 1 'began with other \[Peer\]' "$peer"
	both_refuse 1 'another group' s/4711/4712/
	raft_up g 1
	ctl 1 read g
	snap 1 --empty
	raft_down g 1
	variant "$peer"
	ctl 1 checkconf "$TMP/g.conf"
	ctl 1 up --boot "$TMP/g.conf"
	raft_down g 1
	rm "$RAFT_DIR/g.1.log"
	both_refuse 1 'another log' ''
	rm "$RAFT_DIR"/g.1.snap.*
	check_warns 'the unit will not start' ''
}
t "checkconf refuses whatever a start refuses" t_checkconf 2

t_checkconf_early() {
	raft_conf g 1 -s 1M Id=4711
	on_machine 2 "cp $RAFT_DIR/g.conf /etc/raft"
	succeeds_saying 'warning: .*address yet' on_machine 2 'raftctl checkconf g'
	refused 2 . on_machine 2 'raftctl checkconf g --strict'
	sed -i '1a Node = 1' "$TMP/node2/etc/g.conf"
	succeeds_saying 'warning: .*address yet' on_machine 2 'raftctl checkconf g'
	refused 1 'not one of this network' on_machine 2 'raftctl checkconf g --strict'
	"$RAFT_TOOLS/raftmklog" --group 1 --node 1 --size 1M "$RAFT_DIR/g.1.log"
	refused 1 'another group' on_machine 2 'raftctl checkconf g'
	rm "$RAFT_DIR/g.1.log"
	ctl 1 checkconf --strict "$RAFT_DIR/g.conf"
	raft_up g 1
	refused 1 'same Id' on_machine 1 "cp $RAFT_DIR/g.conf /etc/raft/h.conf; raftctl checkconf h"
}
t "checkconf accepts a machine without its address, but no foreign log or duplicate id" t_checkconf_early 2

t_checkconf_warnings() {
	local disk softirq
	raft_conf g 2 -s 1M
	check_warns 'no key' ''
	! grep -E 'loopback|mixed|starve|sectors' "$TMP/err" || fail "a warning without a cause"
	check_warns loopback s/10.77.0.2/127.0.0.2/
	check_warns 'IPv4 and IPv6' 's/10.77.0.2/[fd77::2]/'
	mkdir -p /mnt/tmem
	mount -t tmpfs none /mnt/tmem
	check_warns 'does not survive a reboot' 's|^Log =.*|Log = /mnt/tmem/log|'

	truncate -s 1M "$TMP/disk"
	disk=$(losetup -f --show "$TMP/disk")
	check_warns 'block device' "s|^Log =.*|Log = $disk|"
	ctl 1 up "$TMP/g.conf"
	raft_down g 1
	disk=$(losetup -f --show -b 4096 "$TMP/disk")
	check_warns 'sectors of 512 bytes' "s|^Log =.*|Log = $disk|"
	# The lab has no dm-crypt, so a linear device gets the UUID that cryptsetup would give it.
	dmsetup create --noudevsync tcrypt -u CRYPT-LUKS2-test --table "0 2048 linear $disk 0"
	dmsetup mknodes
	dmsetup create --noudevsync tvolume --table '0 2048 linear /dev/mapper/tcrypt 0'
	dmsetup mknodes
	check_warns dm-crypt 's|^Log =.*|Log = /dev/mapper/tvolume|'

	sleep 999 &
	chrt -f -p 50 $!
	check_warns 'no FUA' "s|^Log =.*|Log = $disk|"
	softirq=$(pgrep ksoftirqd/0)
	chrt -f -p 1 "$softirq"
	ctl 1 checkconf "$TMP/g.conf" 2>"$TMP/err" || :
	chrt -o -p 0 "$softirq"
	grep -q "process $! can starve ksoftirqd.* above priority 50" "$TMP/err" || fail "$(cat "$TMP/err")"
}
t "checkconf warns of addresses, disks and real-time processes" t_checkconf_warnings 1

t_late_address() {
	export STATE_DIRECTORY=$TMP/state1 CONFIGURATION_DIRECTORY=$TMP/etc
	raft_conf g 2 -s 1M
	variant s/10.77.0.1:/10.9.0.1:/
	refused 5 'none of the addresses' ctl 1 up --boot --wait-address 1s "$TMP/g.conf"
	refused 5 'address 10.9.0.1:7000' ctl 1 up --boot --wait-address 1s "$TMP/g.conf" --node 1
	ctl 1 up --boot --wait-address 100s "$TMP/g.conf" 2>"$TMP/waits" &
	until_true grep -q waiting "$TMP/waits"
	ip -n n1 address add 10.9.0.1/32 dev lo
	all_succeed $!
	is "$(ctl 1 show g node)" 1 "the node that started"
	# Node 2 uses node 1's configuration directory, as if /etc/raft had been copied. The g.place
	# file there records the log with which node 1 last ran. Node 2 must ignore that file.
	test -s "$TMP/etc/g.place"
	STATE_DIRECTORY=$TMP/state2 ctl 2 up --boot "$TMP/g.conf"
	ctl 1 --version | grep -Fx "raft.ko $(cat /sys/module/raft/version) is loaded"
	install <(printf '#!/bin/sh\necho 9.9\n') "$TMP/modinfo"
	PATH=$TMP:$PATH ctl 1 --version | grep 'raft.ko 9.9 is installed, but not loaded: .*rmmod'
}
t "a start at boot waits for its address, and ignores another node's note" t_late_address 2
