# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# etcd_access.sh - whom raft-etcd serves without a password or a certificate.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

as_user() { ns 1 setpriv --reuid "$1" --regid 9 --clear-groups "${@:2}"; }
# put_as UID [HOST [CURL-OPTION...]]: prints the HTTP status of a write.
put_as() {
	as_user "$1" curl -qgs -o /dev/null -w '%{http_code}' "${@:3}" -d '{"key":"key1"}' "http://${2:-127.0.0.1}:2379/v3/kv/put"
}
# daemon_allowing USERS [OPTION...]: restarts daemon 1 with this RAFT_ETCD_ALLOW.
daemon_allowing() {
	[ ! -e "$TMP/pid1" ] || kill_daemon 1
	: >"$TMP/said1"
	RAFT_ETCD_ALLOW=$1 daemon 1 "${@:2}"
	daemon_says 1 'serves at'
	until_true page 1 readyz -f >/dev/null
}

t_etcd_local_users() {
	local path host
	cluster g 1 -s 1M
	daemon_allowing '' --user nobody
	is "$(put_as 0) $(put_as 4321) $(put_as 65534)" "200 403 403" "root, a user, and the user of --user"
	daemon_says 1 'refusing the user with the id 4321'
	for path in kv/range watch lease/grant maintenance/snapshot; do
		as_user 4321 curl -qs -m 5 -d '{"key":"key1"}' http://127.0.0.1:2379/v3/$path | grep 'permission denied: see RAFT_ETCD_ALLOW'
	done
	for path in livez readyz health metrics version; do as_user 4321 curl -qsf -o /dev/null http://127.0.0.1:2379/$path; done

	daemon_allowing 'daemon, 4321,mistyped' --listen '127.0.0.1:2379,[::1]:2379'
	daemon_says 1 'there is no user mistyped'
	for host in 127.0.0.1 '[::1]' '[::ffff:127.0.0.1]'; do
		is "$(for uid in 0 "$(id -u daemon)" 4321 4322; do put_as "$uid" "$host"; done)" 200200200403 "the answers at $host"
	done
	is "$(put_as 4321 127.0.0.1 --interface 'if!lo')" 200 "a client that is bound to lo"
}
t "raft-etcd: loopback serves root and the users of RAFT_ETCD_ALLOW, and health checks for all" t_etcd_local_users 1

t_etcd_comment() {
	cluster g 1 -s 1M
	daemon_allowing '4321   # Patroni, and nobody else; never put * here'
	is "$(put_as 4321) $(put_as 65534) $(put_as 4322)" "200 403 403" "the user, and those of the comment"
	daemon_allowing '4321,4322# and nobody else'
	daemon_says 1 'put a space before #'
	is "$(put_as 4321) $(put_as 65534)" "200 403" "the user, and that of the comment"
	daemon_allowing '* # for now'
	is "$(put_as 4322)" 200 "anybody"

	{ cat /etc/passwd; echo 'ann#EXT:x:4400:9::/:'; echo 'ann:x:4401:9::/:'; } >"$TMP/passwd"
	mount --bind "$TMP/passwd" /etc/passwd
	trap 'umount /etc/passwd' EXIT
	daemon_allowing 'ann#EXT gone#EXT nobody'
	is "$(put_as 4400) $(put_as 4401) $(put_as 65534)" "200 403 200" "a name with #, its first part, and a later user"
}
t "raft-etcd: the words of a comment in RAFT_ETCD_ALLOW are no users" t_etcd_comment 1

t_etcd_port_taken() {
	local hold='if 1:
		import signal, socket, sys
		server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
		if sys.argv[1] != "2379":
		    client = socket.create_connection(server.getsockname(), source_address=("127.0.0.1", 2379))
		print("ready", flush=True)
		signal.pause()'
	local status port
	cluster g 1 -s 1M
	for status in 2 1; do
		port=$((status == 2 ? 2379 : 8080))
		nsenter --net=/run/netns/n1 /usr/bin/python3 -Sc "$hold" $port >"$TMP/holds$port" &
		until_true test -s "$TMP/holds$port"
		refused $status 'Address already in use' ns 1 "$RAFT_TOOLS/raft-etcd"
		kill $!
		wait $! || :
	done
	sleep 70
	daemon_allowing ''
}
t "raft-etcd: a server on its port is a final error, but an outgoing connection is not" t_etcd_port_taken 1

t_etcd_starting_user() {
	cluster g 1 -s 1M
	cp "$RAFT_TOOLS/raft-etcd" "$TMP"
	chmod 666 /dev/raft
	RAFT_ETCD_ALLOW='' as_user 4321 "$TMP/raft-etcd" &
	until_true page 1 readyz -f >/dev/null
	is "$(put_as 0) $(put_as 4321) $(put_as 4322)" "200 200 403" "root, the starting user, and another"
}
t "raft-etcd: the user who starts the daemon is served" t_etcd_starting_user 1

# The kernel attributes a closed socket to root.
t_etcd_closed_client() {
	local send='if 1:
		import socket, sys
		body = "{\"key\":\"%s\"}" % sys.argv[1]
		s = socket.create_connection(("127.0.0.1", 2379))
		s.sendall(f"POST /v3/kv/put HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
		if sys.argv[1] == "half":
		    s.shutdown(socket.SHUT_WR)
		    s.recv(1)'
	cluster g 1 -s 1M
	daemon_allowing 4321
	kill -STOP "$(<"$TMP/pid1")"
	as_user 4322 /usr/bin/python3 -c "$send" gone
	as_user 4321 /usr/bin/python3 -c "$send" half &
	sleep 1
	kill -CONT "$(<"$TMP/pid1")"
	wait $!
	daemon_says 1 'has closed its socket'
	is "$(call 1 kv/range '{"key":"AA==","range_end":"AA=="}' | grep -o '"key":"[^"]*"')" '"key":"half"' "the stored keys"
}
t "raft-etcd: a client that has closed its socket is refused, and a half-closed one is served" t_etcd_closed_client 1

t_etcd_network() {
	local listen
	remote_put() { ns 2 curl -s -o /dev/null -w '%{http_code}' -d '{"key":"key1"}' http://10.77.0.1:2379/v3/kv/put; }
	cluster g 1 -s 1M
	for listen in 10.77.0.1:2379 0.0.0.0:2379 '[::]:2379' 127.0.0.1:2379,10.77.0.1:2379; do
		RAFT_ETCD_ALLOW=root refused 2 'would be open to the network' ns 1 "$RAFT_TOOLS/raft-etcd" --listen "$listen"
	done

	daemon_allowing '' --listen-metrics-urls http://10.77.0.1:2381
	ns 2 curl -sf http://10.77.0.1:2381/readyz
	ns 1 nft 'table ip t {
		chain in_ { type filter hook prerouting priority 0; tcp dport 2379 ip daddr set 127.0.0.1; }
		chain out { type filter hook postrouting priority 0; tcp sport 2379 ip saddr set 10.77.0.1; }
	}'
	ns 1 sysctl -q net.ipv4.conf.all.route_localnet=1
	is "$(remote_put)" 403 "another machine, through NAT"
	ns 1 nft delete table ip t

	daemon_allowing '*' --listen 0.0.0.0:2379,127.0.0.1:2379
	is "$(remote_put) $(put_as 4321)" "200 200" "another machine and a local user, if all are allowed"
}
t "raft-etcd: the network gets only metrics, unless RAFT_ETCD_ALLOW is *" t_etcd_network 2
