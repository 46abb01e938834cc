# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# etcd.sh - raft-etcd@.service with a second instance, with files that arrive late, and for Patroni.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

# store_machine: machine 1 has the group demo, and its own /etc/default.
store_machine() {
	demo 1
	at 1 'mount -t tmpfs none /etc/default'
}
etcd_defaults() { printf '%s\n' "$@" | at 1 'cat >/etc/default/raft-etcd'; }
is_ready() { ns 1 curl -sf "http://127.0.0.1:$1/readyz" >/dev/null; }
has_key() { ns 1 curl -sf -d '{"key":"demo"}' "http://127.0.0.1:$1/v3/kv/range" | grep -q '"kvs"'; }
put_as() {
	ns 1 setpriv --reuid "$1" --regid 9 --clear-groups \
		curl -qs -o /dev/null -w '%{http_code}' -d '{"key":"demo"}' http://127.0.0.1:2379/v3/kv/put
}

t_etcd_second_instance() {
	demo 1
	at 1 'raftctl create prod --log-size 1M --force >/dev/null; systemctl enable --now raft-etcd@demo'
	until_true is_ready 2379
	is "$(put_as 0)" 200 "a write"
	unit_file 1 raft-etcd@prod.service.d/limit.conf '[Service]' TasksMax=100
	at 1 'systemctl stop raft-etcd@demo'
	refused 1 failed systemd_on 1 'systemctl enable --now raft-etcd@prod'
	sleep 3
	! is_ready 2379 || fail "the second instance has taken the port of the stopped first one"
	journal 1 -u raft-etcd@prod | grep -m 1 'raft-etcd@demo.service has the same port'
	restart_machine 1
	until_true is_ready 2379
	has_key 2379 || fail "another store is behind the port after a reboot"

	unit_file 1 raft-etcd@prod.service.d/own.conf '[Service]' 'Environment=OPTIONS=--memory=8M'
	refused 1 failed systemd_on 1 'systemctl restart raft-etcd@prod'
	sleep 3
	unit_is 1 failed raft-etcd@prod

	unit_file 1 raft-etcd@prod.service.d/own.conf '[Service]' 'Environment=OPTIONS=--listen=127.0.0.1:2479'
	at 1 'systemctl restart raft-etcd@prod'
	until_true is_ready 2479
	has_key 2379 || fail "the first port has lost its store"
	! has_key 2479 || fail "the second port has the first one's store"
}
t "a second raft-etcd@ never gets the first one's port, and works with a port of its own" t_etcd_second_instance 1

t_etcd_late_files() {
	store_machine
	etcd_defaults 'OPTIONS="--listen https://late.test:2379 --listen-metrics-urls http://127.0.0.1:2381 \
		--cert-file /etc/raft/crt --key-file /etc/raft/key --password-file /etc/raft/password"'
	awaits() {
		sleep 3
		journal 1 -u raft-etcd@demo -n 8 | grep -m 1 -- "$1"
	}
	refused 1 failed systemd_on 1 'systemctl start raft-etcd@demo'
	until_true awaits 'cannot resolve'
	echo '10.77.0.1 late.test' >>/etc/hosts
	awaits 'crt: No such file'
	at 1 'touch /etc/raft/{crt,key}'
	awaits 'expected certificates'
	at 1 'cd /etc/raft; openssl req -x509 -newkey ed25519 -noenc -subj /CN=test -keyout key.new -out crt.new; mv crt{.new,}; mv key{.new,}'
	awaits 'password: No such file'
	at 1 'umask 077; echo root:0123456789abcdef >/etc/raft/password'
	until_true is_ready 2381
}
t "raft-etcd@ waits for a host name, a certificate and a password file" t_etcd_late_files 1

t_etcd_patroni_guide() {
	local line
	line=$(grep -m 1 -o 'RAFT_ETCD_ALLOW=postgres$' "$TOP/Documentation/use/etcd.rst")
	id postgres || useradd --system postgres
	store_machine
	etcd_defaults "$line"
	at 1 'systemctl enable --now raft-etcd@demo'
	until_true is_ready 2379
	is "$(put_as postgres) $(put_as 4321)" "200 403" "postgres, and another user"

	# systemd drops a line with export.
	etcd_defaults 'export OPTIONS="--password-file /etc/raft/demo.password"'
	at 1 'systemctl restart raft-etcd@demo'
	until_true is_ready 2379
	is "$(put_as postgres) $(put_as 0)" "403 200" "postgres and root, after the options were lost"

	unit_file 1 raft-etcd@demo.service.d/sandbox.conf '[Service]' 'RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX'
	refused 1 failed systemd_on 1 'systemctl restart raft-etcd@demo'
	journal 1 -u raft-etcd@demo | grep -m 1 'cannot identify local users'
}
t "raft-etcd@ serves Patroni's user as the guide says, and closes when its options are lost" t_etcd_patroni_guide 1
