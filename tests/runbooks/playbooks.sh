# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# playbooks.sh - the playbooks of examples/ansible, on the machines of deployment.sh.

# playbook NAME [OPTION...]: its output is also left in $TMP/play.
playbook() {
	local status=0
	# Ansible polls every millisecond by default, which makes simulated time crawl.
	printf '%s\n' '[defaults]' internal_poll_interval=0.2 interpreter_python=/usr/bin/python3 \
		'[ssh_connection]' pipelining=true "ssh_executable=$TOP/tests/runbooks/ssh.sh" >"$TMP/ansible.cfg"
	printf '%s\n' '[raft]' node{1,2,3} '[raft:vars]' raft_create_options=--log-size=1M >"$TMP/hosts"
	ANSIBLE_CONFIG=$TMP/ansible.cfg LC_ALL=C.UTF-8 ansible-playbook -i "$TMP/hosts" -u root \
		"$TOP/examples/ansible/$1.yml" "${@:2}" &>"$TMP/play" || status=$?
	cat "$TMP/play"
	return $status
}
changed_hosts() { awk '/ changed=[1-9]/ { print $1 }' "$TMP/play" | xargs; }

t_playbook_cluster() {
	local i token
	machines 3
	remark "instead of ssh: a shell in the machine's namespaces"
	form() {
		playbook cluster -vvv
		token=$(at 2 'raftctl token demo')
		for i in 1 2 3; do journal $i; done >"$TMP/journals"
		! grep -F "$token" "$TMP/play" "$TMP/journals" || fail "the token is logged"
		is "$(ctl 1 member list demo | cut -f2 | xargs)" "voter voter voter" "the members"
	}
	state() { cat "$RAFT_SYSFS"/?/class/raft/demo/{last,incarnation} "$TMP"/node?/etc/*; }
	form
	is "$(changed_hosts)" "node1 node2 node3" "the hosts that the first run changes"
	is "$(stat -c %s "$TMP/node1/lib/demo.log")" 1048576 "the log size from the inventory"
	ctl 1 propose kept
	raft_level demo 1 2 3
	state >"$TMP/before"
	form
	is "$(output changed_hosts)" "" "the hosts that the second run changes"
	state | diff "$TMP/before" -

	systemd_shutdown 1
	rm -r "$TMP"/node1/{etc,lib}/* "$TMP/node1.units"
	systemd_boot 1
	fails_with 'all machines' playbook cluster --limit node1
	form
	is "$(changed_hosts) $(raft_log demo 1)" "node1 kept" "the reinstalled first machine"
}
t "cluster.yml forms a group, changes nothing again, logs no token, and rejoins a reinstalled machine" t_playbook_cluster

# Reboots the machines that ssh.sh names, and lists them in $TMP/rebooted.
serve_reboots() {
	local i
	remark "instead of ssh and shutdown: a shell in the machine's namespaces, and a new boot of its systemd"
	kernel_install
	touch "$SYSTEMD_STAGE/usr/local/sbin/shutdown" "$TMP/rebooted"
	mkfifo "$TMP/reboots"
	while read -r i <"$TMP/reboots"; do
		echo "$i" >>"$TMP/rebooted"
		systemd_shutdown "$i"
		ctl $((i % 3 + 1)) health || echo "no quorum" >>"$TMP/rebooted"
		systemd_boot "$i"
		rm "$TMP/node$i.rebooting"
	done &
}
rebooted() { is "$(xargs <"$TMP/rebooted")" "$1" "the reboots"; }

t_playbook_restart() {
	machines 3
	deploy
	serve_reboots
	watchers_start
	playbook restart
	interruption 2
	rebooted "1 2 3"
	verify
}
t "restart.yml reboots the machines one by one" t_playbook_restart

t_playbook_refusals() {
	machines 3
	at 2 'raftctl create demo --log-size 1M --force' >"$TMP/token"
	at 1 'raftctl join demo node2' <"$TMP/token"
	serve_reboots
	fails_with 'fewer than three voters' playbook restart
	fails_with 'fewer than three voters' playbook restart -e raft_own_check=true
	at 3 'raftctl join demo node2; raftctl down demo' <"$TMP/token"
	fails_with 'SILENT: node 3' playbook restart -e raft_timeout=5s
	at 3 'raftctl up demo'
	at 1 'touch /boot/vmlinuz-9.11.0-1-cloud-amd64'
	fails_with 'raft not found' playbook restart
	rebooted ""
	at 1 'rm /boot/vmlinuz-9.11.*; systemctl disable raft@demo'
	fails_with 'demo: STOPPED' playbook restart
	rebooted 1
	ctl 2 propose kept
}
t "restart.yml stops at two voters, a dead voter, a kernel without module, and a node that stays down" t_playbook_refusals

t_playbook_repeated() {
	local i
	machines 3
	deploy
	serve_reboots
	for i in 1 2 3; do at $i 'echo OPTIONS=--typo >/etc/default/raft-etcd'; done
	for i in 1 2; do fails_with 'raft-etcd@store is enabled, but does not run' playbook restart -e raft_timeout=10s; done
	rebooted "1 1"
	at 1 'rm /etc/default/raft-etcd'
	playbook restart --limit node1 -e "raft_own_check='curl -sf http://127.0.0.1:2379/readyz'"
	etcd_is_ready 1
}
t "a second run of restart.yml stops at the same broken machine, and a check of one's own works" t_playbook_repeated
