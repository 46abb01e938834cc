# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# deployment.sh - the deployment on which every runbook is tested, and the checks that follow each.
#
# The machines run systemd, and have the manual's names and addresses. The group "web" has a web
# server at a floating address, and the group "store" has raft-etcd. Each machine has the timers for
# backups and metrics. The clients of the web server are in the bridge's namespace.
#
# The function pair selects a second deployment. The service is only an address with a check, and the
# web server has a unit of its own, which starts slowly. Machine 2 has neither. The address and the
# default route are on a second network, so that the groups' network is private.

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"
# shellcheck source=tests/module/address.sh
. "$TOP/tests/module/address.sh"

WEB=$RAFT_TOOLS/runbook-web
MEMBERS=(1 2 3) FLOATING=192.0.2.10 SERVER="$WEB serve" LOG_SIZE=4M PAIR=''
SERVICE="--address $FLOATING/24%eth0 -- $SERVER"
UNITS='raft@web raft@store raft-lead@web raft-etcd@store raft-backup@web.timer raft-backup@store.timer raft-metrics.timer'
# A machine has this file only while it has the programs of the last release.
OF_RELEASE=/usr/local/sbin/history
# The commands and keys that clients have written, and the highest numbers that they have seen.
WRITTEN=() next_value=1000 seen_revision=0 seen_token=0

# --- Machines ----------------------------------------------------------------

pair() {
	PAIR=1 FLOATING=10.88.0.100
	SERVICE="--address $FLOATING/24%eth1 --check 'busybox wget -qO /dev/null http://127.0.0.1/'"
	client_net_up
	ip -n labbr address add 10.88.0.200/24 dev br1
}
is_server() { [[ -z $PAIR || $1 != 2 ]]; }
units_of() { if is_server "$1"; then echo "$UNITS"; else echo "${UNITS/raft-lead@web/}"; fi; }

pair_install() {
	ip -n "n$1" route add default via 10.88.0.200
	is_server "$1" || return 0
	unit_file "$1" site.service '[Service]' "ExecStart=sh -c 'sleep 30; exec $SERVER'" '[Install]' WantedBy=multi-user.target
	at "$1" 'systemctl -q enable --now site'
}

# The machines share the guest's kernel, but each has a /boot with a kernel that has the module.
kernel_install() {
	local modules=/lib/modules/9.10.0-1-cloud-amd64
	mkdir -p $modules
	touch $modules/modules.{order,builtin,builtin.modinfo}
	ln -sf "$RAFT_KO" $modules/raft.ko
	depmod "${modules##*/}"
}

machine_install() {
	local dir=$TMP/node$1 own=(/boot /etc/default /var/backups /var/lib/{prometheus,systemd,web}) path
	mkdir -p "${own[@]/#/$dir/root}"
	{
		machine_fstab "$dir"
		for path in "${own[@]}"; do echo "$dir/root$path $path none bind,X-mount.mkdir"; done
	} >"$dir.fstab"
	touch "$dir"/root/boot/vmlinuz-9.{9,10}.0-1-cloud-amd64
	echo "$1" >"$dir/root/var/lib/web/index.html"
	echo "192.0.2.$1 node$1" >>/etc/hosts
	set_address "$1" "192.0.2.$1"
}

set_address() {
	ip -n "n$1" -batch - <<<"address flush dev eth0 permanent"$'\n'"address add $2/24 dev eth0"
}

# machines N: boots N machines on which raft.ko is installed, but which have no group yet.
machines() {
	local i
	ip -n labbr address add 192.0.2.200/24 dev br0
	[ -d "$SYSTEMD_STAGE" ] || systemd_install
	for ((i = 1; i <= $1; i++)); do
		machine_install $i
		systemd_boot $i
		[ -z "$PAIR" ] || pair_install $i
	done
}

power_cut() {
	local init
	init=$(<"$TMP/node$1.init")
	pull "$1"
	kill -KILL "$init"
	until_true test ! -e "/proc/$init"
	ctl "$1" down --all --no-transfer
	ip -n "n$1" address flush to $FLOATING
}

# --- The groups --------------------------------------------------------------

# Forms both groups on the MEMBERS, and starts all units.
deploy() {
	local i
	at 1 "for g in web store; do raftctl create \$g --address 192.0.2.1 --log-size $LOG_SIZE --force >$TMP/\$g.token; done"
	for i in "${MEMBERS[@]:1}"; do at "$i" "for g in web store; do raftctl join \$g node1 <$TMP/\$g.token; done"; done
	start_programs
}

start_programs() {
	local i
	for i in "${MEMBERS[@]}"; do
		! is_server "$i" || at "$i" "raftctl lead web --enable $SERVICE"
		at "$i" "echo 'OPTIONS=\"--memory 64M\"' >/etc/default/raft-etcd
			systemctl -q enable --now $(units_of "$i")
			[ -e $OF_RELEASE ] || for g in web store; do raftctl backup \$g --enable >/dev/null; done"
	done
	serves "${MEMBERS[@]}"
}

leader_of() { raft_leader "$1" "${MEMBERS[@]}" | grep . || fail "$1 has no leader"; }
lead_from() { at "$1" 'for g in web store; do raftctl transfer $g $(raftctl show $g node); done'; }

# --- Clients -----------------------------------------------------------------

# patiently COMMAND...: like until_true, but starts fewer processes.
patiently() {
	local end=$((SECONDS + 60))
	until "$@" 2>"$TMP/attempt"; do
		[ $SECONDS -lt $end ] || fail "$* does not succeed: $(<"$TMP/attempt")"
		read -r -t 2 -u "$RAFT_SILENT_PIPE" _ || :
	done
}

etcd_call() { ns "$1" busybox wget -qO- --post-data "$3" "http://127.0.0.1:2379/v3/$2"; }
etcd_is_ready() { ns "$1" busybox wget -qO /dev/null http://127.0.0.1:2379/readyz; }

# clients_write I: both groups must take a write through machine I. Four digits are valid base64.
clients_write() {
	local value=$((next_value++)) reply
	at "$1" "raftctl propose -q -g web $value"
	reply=$(etcd_call "$1" kv/put "{\"key\":\"$value\"}")
	[[ $reply =~ \"revision\":\"([0-9]+) ]] || fail "raft-etcd on machine $1 answers: $reply"
	((BASH_REMATCH[1] > seen_revision)) || fail "the revision went back from $seen_revision: $reply"
	seen_revision=${BASH_REMATCH[1]}
	WRITTEN+=("$value")
}

# clients_write_doomed I: a write that the runbook says is lost, and that must not come back.
clients_write_doomed() { clients_write "$1"; unset 'WRITTEN[-1]'; }

web_answers() {
	local holder
	holder=$(nsenter --net=/run/netns/labbr timeout 2 busybox wget -qO- http://$FLOATING/) &&
		[[ " $* " == *" $holder "* && $(systemd_on "$holder" 'raftctl lead web --status') =~ token\ ([0-9]+) ]] || return
	token=${BASH_REMATCH[1]}
}

# serves I...: one of these machines answers at the floating address, and raft-etcd on all of them.
serves() {
	local i token
	patiently web_answers "$@"
	((token >= seen_token)) || fail "the fencing token went back from $seen_token to $token"
	seen_token=$token
	[ -n "$PAIR" ] || is "$(pgrep -cxf "$SERVER")" 1 "the number of web servers"
	for i; do patiently etcd_is_ready "$i"; done
	clients_write "$1"
}

# --- The checks after every runbook ------------------------------------------

# DROPPED is the number of old commands that the runbook has told the group "web" to drop.
has_data() {
	local i
	for i; do
		ctl "$i" read web >/dev/null
		is "$(raft_log web "$i" | grep -xE '[0-9]{4}' | xargs)" "${WRITTEN[*]:${DROPPED:-0}}" "the commands on machine $i"
		is "$(etcd_call "$i" kv/range '{"key":"AA==","range_end":"AA==","keys_only":true}' |
			grep -oP '"key":"\K\d+' | xargs)" "${WRITTEN[*]}" "the keys on machine $i"
	done
}

has_units() {
	local i states
	for i; do
		states=$(at "$i" "systemctl show -p Id,ActiveState,UnitFileState $(units_of "$i")")
		is "$(output awk -v RS= '!/=active/ || !/=enabled/ { print $1 }' <<<"$states" | xargs)" "" "units that are off on machine $i"
	done
}

verify() {
	local group leader=${MEMBERS[0]} last=${MEMBERS[-1]}
	echo "=== The checks"
	has_units "${MEMBERS[@]}"
	for group in web store; do
		is "$(ctl "$leader" member list $group | cut -f2 | xargs)" "voter voter voter" "the members of $group"
	done
	serves "${MEMBERS[@]}"
	has_data "${MEMBERS[@]}"
	at "$last" "systemctl start raft-backup@{web,store} raft-metrics
		[ \$(grep -c '^raft_group_up.* 1$' /var/lib/prometheus/node-exporter/raft.prom) = 2 ]"

	echo "--- all machines reboot"
	systemd_shutdown "${MEMBERS[@]}"
	systemd_boot "${MEMBERS[@]}"
	serves "${MEMBERS[@]}"
	has_units "${MEMBERS[@]}"

	leader=$(leader_of web)
	echo "--- the leader, machine $leader, loses its power"
	lead_from "$leader"
	power_cut "$leader"
	read -ra MEMBERS <<<"${MEMBERS[*]/$leader/}"
	serves "${MEMBERS[@]}"
	has_data "${MEMBERS[@]}"
}
