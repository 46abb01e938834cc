# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# recipes.sh - the manual's recipes for systemd and udev, as printed.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"
# shellcheck source=tests/module/backups.sh
. "$TOP/tests/module/backups.sh"

IDLE=('[Service]' 'ExecStart=/bin/sleep infinity')

# printed PAGE START: prints the first command on this page of the manual that begins with START.
printed() {
	grep -ozP "\`\`\K$2[^\`]*|\n +(\w+# )?\K$2.*" "$TOP/Documentation/$1.rst" | head -zn 1 | tr '\n\0' ' \n' | grep . ||
		echo "echo '$1 has no $2'; false"
}
# follow I PAGE START: runs that command from the manual on machine I.
follow() { at "$1" "$(printed "$2" "$3")"; }
waiting_app() { unit_file 1 app.service "$(example Documentation/operate/start-stop.rst systemd 1)" "${IDLE[@]}"; }

t_recipe_target() {
	demo 1
	at 1 'systemctl stop raft.target'
	refused 4 . ctl 1 status demo
	at 1 'systemctl start raft.target; raftctl propose -g demo x'
	echo 'Heartbeat = 70ms' >>"$TMP/node1/etc/demo.conf"
	follow 1 operate/tuning 'systemctl reload'
	ctl 1 showconf demo | grep 'Heartbeat = 70ms'
	follow 1 operate/install 'systemctl disable'
	at 1 'systemctl restart raft.target'
	refused 4 . ctl 1 status demo
	follow 1 operate/start-stop 'systemctl enable'
	ctl 1 read demo
}
t "raft.target starts the groups that it stops; reload, disable and enable" t_recipe_target 1

t_recipe_late_address() {
	demo 1
	waiting_app
	at 1 'systemctl add-wants multi-user.target app'
	ip -n n1 address del 10.77.0.1/24 dev eth0
	restart_machine 1
	sleep 200
	unit_is 1 inactive app
	ip -n n1 address add 10.77.0.1/24 dev eth0
	unit_gets 1 active app
	at 1 'systemctl restart raft@demo'
	unit_gets 1 active app
	at 1 'systemctl stop raft@demo'
	unit_is 1 inactive app
}
t "a service that waits for the leader starts, however late the address comes" t_recipe_late_address 1

t_recipe_lost_log() {
	demo 3
	waiting_app
	ctl 1 propose kept
	systemd_shutdown 1
	rm "$TMP"/node1/lib/*
	systemd_boot 1
	unit_gets 1 failed raft@demo
	refused 1 'dependency job' systemd_on 1 'timeout 60 systemctl start app'
	follow 1 reference/states 'raftctl up demo'
	unit_is 1 active raft@demo
	at 1 'systemctl start app; raftctl read demo; raftctl tail --no-follow | grep -x kept'
	systemd_shutdown 1
}
t "a lost log fails the unit and its waiters, and up brings the unit back" t_recipe_lost_log

t_recipe_mount() {
	demo 1
	mkdir -p "$TMP/disk" /lab/data
	at 1 "raftctl propose kept; systemctl stop raft@demo; cp -p /var/lib/raft/demo.{log,snap.?} $TMP/disk"
	echo 'Log = /lab/data/demo.log' >>"$TMP/node1/etc/demo.conf"
	unit_file 1 lab-data.mount '[Mount]' "What=$TMP/disk" Where=/lab/data Options=bind
	unit_file 1 raft@demo.service.d/override.conf '[Unit]' RequiresMountsFor=/lab/data/demo.log
	restart_machine 1
	unit_gets 1 active raft@demo
	at 1 'raftctl read demo; raftctl tail --no-follow | grep -x kept'
}
t "a log that was moved to another file system starts at boot" t_recipe_mount 1

t_recipe_timers() {
	local unit folder=/home/lab-operator metrics=/var/lib/prometheus/node-exporter/raft.prom
	demo 1
	at 1 'raftctl set demo StateGroup=4711; raftctl lead demo --enable -- /bin/sleep infinity; sleep 10'
	follow 1 operate/checklist 'systemctl enable --now raft-metrics'
	sleep 5
	# The sandboxed unit must export the same metrics as a plain raftctl.
	at 1 "diff <(raftctl metrics | cut -d' ' -f1) <(cut -d' ' -f1 $metrics); grep 'running.* 1\$' $metrics"
	install -d -o nobody -m 700 $folder
	own_backups 1
	at 1 "ln -s $folder /var/backups/raft; raftctl backup demo --enable"
	unit_file 1 raft-metrics.service.d/override.conf '[Service]' ExecStart= "ExecStart=raftctl metrics --file $folder/raft.prom"
	for _ in new replaced; do
		at 1 "systemctl start raft-backup@demo raft-metrics; chown -R nobody $folder"
	done
	for unit in backup@demo metrics wait-leader@demo; do
		at 1 "systemd-analyze security --threshold=60 raft-$unit.service >$TMP/score; tail -n 1 $TMP/score" >>"$TMP/remarks"
	done
}
t "the confined units take backups and metrics, also into a user's directory" t_recipe_timers 1

t_recipe_backup_on_witness() {
	local metric='systemctl start raft-metrics; grep ^raft_backup_failed /var/lib/prometheus/node-exporter/raft.prom'
	demo 1
	systemd_boot 2
	at 2 'raftctl join demo 10.77.0.1 --witness; systemctl enable --now raft-backup@demo.timer' <"$TMP/token"
	refused 1 failed systemd_on 2 'systemctl start raft-backup@demo'
	at 2 "$metric" | grep ' 1$'
	at 2 "systemctl disable --now raft-backup@demo.timer; $metric" | grep ' 0$'
}
t "a witness's failed backup is reported until its timer is disabled" t_recipe_backup_on_witness 2

t_recipe_access() {
	local rules=$TOP/tools/dist/udev/60-raft.rules user='setpriv --reuid nobody --regid raft --clear-groups'
	local -a steps
	mapfile -t steps < <(grep -oP '^#.* "\K(groupadd|udevadm)[^"]*' "$rules")
	demo 1
	at 1 "getent group raft || ${steps[0]}; systemctl start udev; udevadm trigger --settle /dev/raft"
	refused 1 'for root only' systemd_on 1 "$user raftctl propose -g demo x"
	sed -n 's/^#  *KERNEL/KERNEL/p' "$rules" | at 1 "cat >$(grep -o '/etc/udev/[^,]*' "$rules")"
	at 1 "${steps[1]}; ${steps[2]}; udevadm settle; $user raftctl propose -g demo x"
	chmod 600 /dev/raft
	at 1 "cd /etc/udev/rules.d; mv *.rules 50-early.rules; ${steps[1]}; ${steps[2]}; udevadm settle"
	is "$(stat -c '%G %a' /dev/raft)" "raft 660" "the device, with a rule that comes before the product's"
}
t "a udev rule gives a Unix group access" t_recipe_access 1

# floating_address I...: machine 1 forms a group with these machines. Machines 1 and 2 can serve.
floating_address() {
	local i
	systemd_boot 1 "$@"
	at 1 'raftctl create web --log-size 1M --force' >"$TMP/token"
	for i; do at "$i" 'raftctl join web 10.77.0.1' <"$TMP/token"; done
	for i in 1 2; do
		at $i "$(printed operate/checklist 'raftctl lead web --enable' | sed "s/192.0.2/10.77.0/; s/'curl.*'/true/")"
	done
	sleep 15
	follow 1 use/failover 'raftctl lead web --status' | grep 'node 1'
}

t_recipe_failover() {
	floating_address 2
	follow 1 use/failover 'systemctl status'
	refused 1 NEEDED systemd_on 1 'raftctl health web --may-stop >&2'
	follow 2 use/failover 'raftctl health web --programs'
	follow 1 use/failover 'systemctl stop raft-lead'
	sleep 15
	ip -n n2 address | grep -F 10.77.0.10/
	follow 2 use/failover 'journalctl' | grep web:
	follow 2 use/failover 'raftctl lead web --disable'
	is "$(output ip -n n2 address show to 10.77.0.10)" "" "the address of the removed service"
}
t "a floating address moves for maintenance" t_recipe_failover 2

maintenance() { example Documentation/use/failover.rst Maintenance "$2" | systemd_on "$1" 'sh -e >&2'; }
t_recipe_maintenance() {
	floating_address 2 3
	maintenance 1 1
	ip -n n2 address | grep -F 10.77.0.10/
	refused 1 'NO STANDBY' maintenance 2 1
	unit_is 2 active raft-lead@web
	maintenance 1 2
	maintenance 2 1
	ip -n n1 address | grep -F 10.77.0.10/
}
t "the steps for maintenance move the address only while a standby works" t_recipe_maintenance

etcd_answers() { at 1 "sleep 8; curl -s http://127.0.0.1:2379/v3/kv/range -d '{\"key\":\"Zm9v\"}' | grep '$1'"; }
t_recipe_etcd_password() {
	demo 1
	at 1 'raftctl resize demo 16M; mount -t tmpfs none /etc/default'
	at 1 'systemctl enable --now raft-etcd@demo'
	etcd_answers revision
	follow 1 use/etcd-operate '\(umask'
	echo "OPTIONS=\"$(printed use/etcd-operate --password-file)\"" | at 1 'cat >/etc/default/raft-etcd'
	at 1 'systemctl restart raft-etcd@demo'
	etcd_answers 'user name is empty'
}
t "raft-etcd@ gets a password" t_recipe_etcd_password 1

t_recipe_kubernetes() {
	local page=Documentation/use/kubernetes.rst
	demo 1
	at 1 'raftctl resize demo 16M; mount -t tmpfs none /etc/default; cd /etc/raft
		openssl req -x509 -newkey ed25519 -noenc -subj /CN=test -keyout server.key -out server.crt
		cp server.crt ca.crt'
	example $page "Start raft-etcd" 1 | at 1 'cat >/etc/default/raft-etcd'
	is "$(example $page "Start raft-etcd" 2 | at 1 'timeout 60 sh -e')" "demo: healthy" "the page's check"
	is "$(at 1 'curl -sf http://127.0.0.1:2381/readyz')" ok "the answer of /readyz"
	at 1 'journalctl -u raft-etcd@demo' | grep '10.77.0.1:2379 requires a client certificate'
}
t "raft-etcd@ starts with the options for Kubernetes" t_recipe_kubernetes 1

t_recipe_shutdown_order() {
	local order
	order=$(grep -o 'After=nginx.service' "$TOP/Documentation/use/failover.rst")
	demo 1
	unit_file 1 nginx.service "${IDLE[@]}" "ExecStopPost=touch $TMP/stopped"
	unit_file 1 raft-lead@demo.service.d/override.conf '[Unit]' "$order"
	at 1 "systemctl start nginx
		raftctl lead demo --enable --address 10.77.0.10/24%eth0 --pre-down 'sleep 5; test -e $TMP/stopped || touch $TMP/served'
		raftctl health demo --programs --timeout 1m"
	systemd_shutdown 1
	ls "$TMP"/{served,stopped}
}
t "at a shutdown, the web server outlasts --pre-down" t_recipe_shutdown_order 1

# issue CA NAME: creates NAME.crt and NAME.key in the current folder.
issue() {
	openssl req -x509 -newkey ed25519 -noenc -subj "/CN=$2" -addext subjectAltName=IP:10.77.0.1 \
		-CA "$1.crt" -CAkey "$1.key" -keyout "$2.key" -out "$2.crt"
}
tls_reads() {
	sleep 2
	ns 1 curl -sf --cacert ca.crt --cert client.crt --key client.key https://10.77.0.1:2379/v3/kv/range -d '{"key":"Zm9v"}'
}

t_recipe_new_ca() {
	local ca
	demo 1
	cd "$TMP/node1/etc" || return
	for ca in old new; do openssl req -x509 -newkey ed25519 -noenc -subj /CN=$ca -keyout $ca.key -out $ca.crt; done
	cp old.crt ca.crt
	issue old server
	issue old client
	at 1 'mount -t tmpfs none /etc/default'
	echo "OPTIONS=\"$(sed -n '/^   --listen https/,/^$/p' "$TOP/Documentation/use/etcd-operate.rst" | sed s/192.0.2/10.77.0/)\"" |
		at 1 'cat >/etc/default/raft-etcd'
	at 1 'systemctl start raft-etcd@demo; raftctl health demo --programs --timeout 1m'
	tls_reads
	cat new.crt >>ca.crt
	tls_reads
	issue new server
	tls_reads
	issue new client
	tls_reads
	cp new.crt ca.crt
	tls_reads
	issue old client
	! tls_reads || fail "the old CA is still trusted"
	at 1 "cd $TMP; $(printed use/etcd-operate 'raftctl backup demo')"
}
t "raft-etcd gets a new CA in three steps, and raftctl backs it up without a certificate" t_recipe_new_ca 1
