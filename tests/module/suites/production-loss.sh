# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034,SC2154 # operator.sh reads and sets the variables
# production-loss.sh - for production-guest.sh: the loss of all three nodes, and the operator's choices in the
# runbook "All machines are new".

# shellcheck source=tests/runbooks/operator.sh
. "$TOP/tests/runbooks/operator.sh"

COPIES=$DISK/root4/home/raft-backup/files
SSH='ssh -i /root/.ssh/raft-backup -o StrictHostKeyChecking=accept-new'
ETCDCTL='etcdctl --user "$(cat /etc/raft/demo.password)" --endpoints https://192.0.2.1:2379 --cacert /etc/raft/ca.crt'
ETCDCTL+=' --cert /etc/raft/client.crt --key /etc/raft/client.key'

systemd_on() { on "$@"; }
at() { on "$@"; }
is_server() { :; }
takes_backups() { [ "$1" = 1 ]; }
# Nobody is served until the runbook has ended, so no client watches the interruption.
note_time() { :; }
watchers_start() { :; }
interruption() { :; }

# Follows the two recipes of "Operate raft-etcd" on monitor, and hands the files out. The nodes are the clients too.
make_secrets() {
	local i page=$TOP/Documentation/use/etcd-operate.rst
	on 4 "set -e; rm -rf /root/ca; mkdir /root/ca; cd /root/ca
		$(sed -n '/^    umask 077$/,/^$/p' "$page")
		$(grep '^   (umask' "$page" | sed s,/etc/raft/,,)" 2>/dev/null
	for i in 1 2 3; do cp -p "$DISK"/root4/root/ca/{ca.crt,server.*,client.*,demo.password} "$DISK/root$i/etc/raft/"; done
}

secure_store() {
	local i options='--listen https://0.0.0.0:2379 --listen-metrics-urls http://0.0.0.0:2381 --password-file /etc/raft/demo.password'
	options+=' --cert-file /etc/raft/server.crt --key-file /etc/raft/server.key --client-cert-auth --trusted-ca-file /etc/raft/ca.crt'
	make_secrets
	for i in 1 2 3; do
		on $i "sed -i 's,^OPTIONS=.*,OPTIONS=\"$options\",' /etc/default/raft-etcd; systemctl restart raft-etcd@store
			raftctl health store --programs --timeout 5m"
	done
}

has_no_secrets() { grep -rlF -e 'PRIVATE KEY' -f <(cat "$DISK"/root1/etc/raft/{demo.password,*.key} | grep -v ^-) "$COPIES"; [ $? = 1 ]; }

check_copies() {
	on 1 'systemctl start raft-backup@{demo,web,store,total}'
	holds "monitor has the service's options" cmp "$DISK/root1/etc/raft/web.lead" "$COPIES"/web-*/web.lead
	holds "monitor has raft-etcd's options" cmp "$DISK/root1/etc/default/raft-etcd" "$COPIES"/store-*/raft-etcd
	holds "only their owner may read the copies" prints '' find "$COPIES" -type f ! -perm 600
	holds "monitor has no password and no key" has_no_secrets
}

# Only the timer's own run saves this key.
write_late_key() {
	on 1 "$ETCDCTL put late minute"
	sleep 70
}

copy_sums() { find "$COPIES" -type f ! -name '.*' -exec cksum {} +; }

lose_all_nodes() {
	local i
	heading 'All nodes are lost, and the newest copy of demo is of an empty group'
	old_password=$(<"$DISK/root1/etc/raft/demo.password")
	for i in 1 2 3; do on $i 'systemctl poweroff' || :; done
	for i in 1 2 3; do
		goes_off $i
		umount -R "$DISK/root$i"
		rm -r "${DISK:?}/$i" "$DISK/logs/$i"
		machine_install $i
		switch_on $i
	done
	copy_sums >"$TMP/copies"
	on 4 'set -e; folder=/home/raft-backup/files/demo-empty-node1; install -d -o raft-backup $folder
		raftctl create demo --log-size 1M --force; raftctl backup demo $folder/$(date +%F)/; raftctl leave demo --force' >/dev/null
}

# checklist TITLES [STEPS]: repeats those sections of "Before production" on the current machine, or only the
# commands and files in them that match STEPS.
checklist() {
	local script
	script=$("$TOP/tests/module/suites/production_page.py" "$PAGE" "$1" "$machine" "${2:-}")
	eval "$script"
}

install_programs() {
	checklist 'Who may use the group|Fail over an address|Serve the etcd API|Run a state machine' 'apt install|useradd|udev|total\.service'
}
new_secrets() { [ "$1" != 3 ] || make_secrets; }
set_up_firewall() { checklist 'The firewall'; }

# Prints the folder whose copy of that group has the highest index.
chosen_folder() {
	local folder
	for folder in "$COPIES/$1"-*; do
		echo "$("$RAFT_TOOLS/raftdump" --check "$folder" | grep -oP 'up to index \K\d+') ${folder##*/}"
	done | sort -n | tail -n 1 | cut -d' ' -f2
}

fetch_chosen() { on 1 "${text/FOLDER/$(chosen_folder "$group")}"; }
scp_from_node1() { local path=${text#*node1:}; cp -p "$DISK/root1${path% *}" "$DISK/root$1${path#* }"; }

prepare_restore() {
	local command group
	MEMBERS=(1 2 3) SCOPE=(demo web store total) COMMAND_LIMIT=400 CHOICE['etcdctl get']="$ETCDCTL get"
	WHO=([monitor]=4 ['each other machine that still has a node of the old group']='')
	HAND=([1]=install_programs [7]=new_secrets)
	substitute 'scp -p node1:/etc/raft/web.lead /etc/raft/' scp_from_node1 "cp between the machines' folders"
	substitute 'scp -p node1:/etc/default/raft-etcd /etc/default/' scp_from_node1 "the same"
	command=$(grep -oP '# \Krsync .*' "$PAGES/all-new.rst")
	for group in "${SCOPE[@]}"; do SUBSTITUTE[${command//demo/$group}]=fetch_chosen; done
	# The operator pastes the new key, and starts the state machine wherever a step starts raft-etcd.
	after_step() {
		local i
		case $1:${SCOPE[*]} in
		2:*) CHOICE[AAAA...]=$(cut -d' ' -f2 "$DISK/root1/root/.ssh/raft-backup.pub") ;;
		3:*) holds "the new key cannot write yet" fails on 1 "rsync -e '$SSH' /etc/hostname raft-backup@monitor:" ;;
		9:total) on 1 'systemctl start total' ;;
		12:total) for i in 1 2 3; do on $i 'systemctl enable --now total'; done ;;
		esac
	}
}

prepare_protection() {
	HAND=([1]=set_up_firewall)
	after_step() { [ "$1" != 4 ] || sleep 60; }
}

check_new_machines() {
	holds "demo has its last command" prints late on 3 'raftctl tail demo --last 1 --no-follow'
	holds "raft-etcd has the key" prints bar on 2 "$ETCDCTL get foo --print-value-only"
	holds "and that of the last minute" prints minute on 2 "$ETCDCTL get late --print-value-only"
	holds "the old password is refused" fails on 2 "$ETCDCTL --user '$old_password' get foo"
	holds "the counter has its total" prints 7 on 3 'raftctl propose -g total --result 1'
	check_nodes
	holds "the old copies are unchanged" prints '' or_none grep -vxFf <(copy_sums) "$TMP/copies"
	holds "monitor has a new folder for each group" prints 9 eval 'ls "$COPIES" | wc -l'
	holds "node1's key no longer reads the copies" fails on 1 "rsync -r -e '$SSH' raft-backup@monitor:. /root/all"
	holds "no alert fires" prints '' alerts firing
}
