#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# upgrade-check.sh upgrade - refuses an upgrade after which a node would not start, or raft-etcd would
# shut out a connected client. It changes nothing.
#
# The packages run it before they are unpacked, so it uses none of their files. rpm passes a count
# instead of "upgrade", and expands macros in this file: do not double a percent sign.
set -eu
PATH=$PATH:/usr/sbin:/sbin
refusal=''

# A daemon has several processes, so do not repeat a message.
refuse() {
	[ "$refusal" = "$*" ] || printf '%s\n' "$@" '' >&2
	refusal=$*
}

running_groups() { ls /sys/class/raft 2>/dev/null || :; }

# is_before_defaults PROGRAM: does this raft-etcd still serve everybody? Its version may not tell.
is_before_defaults() { [ -r "$1" ] && ! grep -q RAFT_ETCD_ALLOW "$1"; }

# --- Versions before 0.10 ----------------------------------------------------

version_check() {
	[ -n "$(running_groups)" ] || return 0
	old=$({
		raftctl --version | sed -n '1s/^raftctl \([^,]*\).*/\1/p'
		cat /sys/module/raft/version
	} 2>/dev/null | grep -E -m 1 '^0\.[0-9]([^0-9]|$)') || return 0
	refuse "A group runs with version $old, and this version cannot share a group with versions before 0.10." \
		"Take one of the two ways in the release notes, section \"From 0.9 or earlier\":" \
		"  * Without an outage, upgrade every machine to 0.10, and from there to this version." \
		"  * With an outage, take a backup, and stop the groups on all machines. Install this version," \
		"    run rmmod raft, and start the groups again."
}

# --- Keys --------------------------------------------------------------------

keys_check() {
	for conf in /etc/raft/*.conf; do
		[ -r "$conf" ] || continue
		! grep -qiE '^[[:space:]]*Keys[[:space:]]*=' "$conf" || continue
		name=$(basename "$conf" .conf) file=${conf%.conf}.key
		keys=$(cat "/sys/class/raft/$name/keys" 2>/dev/null) || keys=none
		set -- "$conf has no Keys, which the new version requires. Add this line to [Group]; no restart is needed:" \
			"    Keys = $file"
		if [ "$keys" = none ] && [ ! -e "$file" ]; then
			refuse "$@" "The group has no key, so also run this. The runbook \"Rotate the key\" can turn encryption on later." \
				"    (umask 077; echo none >$file)"
		else
			refuse "$@" "Then check that file: raftctl checkconf $name must print the key that raftctl show $name keys" \
				"prints on a running node."
		fi
	done
}

# --- raft-etcd ---------------------------------------------------------------

# allowed_in FILE...: prints = and the last value of RAFT_ETCD_ALLOW, or nothing if it is not set.
allowed_in() {
	sed -n 's/^[[:space:]]*RAFT_ETCD_ALLOW[[:space:]]*=/=/p' "$@" 2>/dev/null | tail -n 1 | tr -d "\"'\r"
}

# open_addresses ARGUMENT...: prints each HOST:PORT of a daemon that needs no password or certificate.
open_addresses() {
	option='' urls='' has_ca=''
	for word; do
		case $option in -l | --listen | --listen-c*) urls=$urls,$word ;; esac
		case $word in -p* | --pa*) return ;; --tr*) has_ca=1 ;; -l?*) urls=$urls,${word#-l} ;; esac
		option=$word
	done
	for url in $(echo "${urls:-127.0.0.1:2379}" | tr , ' '); do
		[ -n "$has_ca" ] && [ "$url" = "${url#http://}" ] || echo "${url#*://}"
	done
}

is_loopback() {
	case $1 in 127.* | localhost | '[::1]') return ;; esac
	getent ahosts "$1" | awk '$1 !~ /^(127\.|::1$)/ { other = 1 } END { exit other || !NR }'
}

# clients PID PORT: prints the uid of each client on loopback, or * for one from another namespace.
clients() {
	loopback='^(7F......|00000001)'
	[ "$(printf '\1\0' | od -An -td2)" -ne 1 ] || loopback='^(......7F|01000000)'
	cat "/proc/$1/net/tcp" "/proc/$1/net/tcp6" 2>/dev/null | awk -v server="$loopback:$(printf %04X "$2")" '
		# The last four bytes of an address, and the port. A mapped address then equals its IPv4 address.
		{ near = substr($2, length($2) - 12); far = substr($3, length($3) - 12) }
		$4 == "01" { uid[near, far] = $8; if (near ~ server) wanted[far, near] }
		END { for (pair in wanted) print (pair in uid) ? uid[pair] : "*" }' | sort -u
}

# needed_users PID ARGUMENT...: prints the uids that the daemon must admit, or * for everybody.
needed_users() {
	daemon=$1
	shift
	for address in $(open_addresses "$@"); do
		if is_loopback "${address%:*}"; then clients "$daemon" "${address##*:}"; else echo '*'; fi
	done
}

# users_check WHERE ALLOWED STARTER NEEDED...: ALLOWED is the value of RAFT_ETCD_ALLOW, which is set
# in WHERE. STARTER is the uid that starts the daemon.
users_check() {
	where=$1 line=$2 admitted=" 0 $3 " missing=''
	shift 3
	for user in $(echo "$line" | tr , ' '); do
		[ "$user" != '*' ] || return 0
		admitted="$admitted$(id -u -- "$user" 2>/dev/null || echo "$user") "
	done
	case " $* " in *' * '*)
		refuse "raft-etcd serves other machines or containers without a password or certificate, which the new" \
			"version refuses. Give the clients a password, and then restart the daemon with --password-file." \
			"Or keep the keys open to everybody, with this line in $where:" "    RAFT_ETCD_ALLOW=*"
		return
		;;
	esac
	for uid; do
		case $admitted in *" $uid "*) continue ;; esac
		admitted="$admitted$uid " missing=$missing,$(id -nu "$uid" 2>/dev/null || echo "$uid")
	done
	[ -n "$missing" ] || return 0
	line=$line$missing
	refuse "raft-etcd has local clients that the new version would refuse. Admit them with this line" \
		"in $where:" "    RAFT_ETCD_ALLOW=${line#,}" \
		"Add the users of clients that are not connected now, with commas between them."
}

daemon_check() {
	pid=$1
	# shellcheck disable=SC2046 # the arguments that matter here have no blanks
	set -- $(tr '\0=' '  ' <"/proc/$pid/cmdline")
	[ "${2:-}" != import ] || return 0
	# A child process may have ended by now.
	starter=$(awk '/^Uid/ { print $3 }' "/proc/$pid/status" 2>/dev/null) || return 0
	case " $* " in *' -u'* | *' --u'*) starter=0 ;; esac
	allowed=$(tr '\0' '\n' <"/proc/$pid/environ" | allowed_in -) where="the daemon's environment, and restart it"
	# A unit reads its files again when the upgrade restarts it.
	if unit=$(grep -o -m 1 'raft-etcd@[^/]*\.service' "/proc/$pid/cgroup"); then
		files=$(systemctl show --value -p EnvironmentFiles "$unit" | sed 's/ (.*//')
		# shellcheck disable=SC2086
		saved=$(allowed_in /dev/null $files)
		allowed=${saved:-$allowed}
		[ -z "$files" ] || where=$(echo "$files" | tail -n 1)
	fi
	# shellcheck disable=SC2046
	users_check "$where" "${allowed#=}" "$starter" $(needed_users "$pid" "$@")
}

# A stopped daemon shows no clients, so its operator must name them.
stopped_daemon_check() {
	where=/etc/default/raft-etcd
	allowed=$(allowed_in $where)
	# shellcheck disable=SC2046
	set -- $(grep -sv '^[[:space:]]*[#;]' $where | tr "=\"'\r" '    ')
	# shellcheck disable=SC2046
	users_check $where "${allowed#=}" 0 $(needed_users none "$@")
	[ -n "$allowed" ] || [ -n "$refusal" ] || [ -z "$(open_addresses "$@")" ] ||
		refuse "raft-etcd is stopped, so its clients are unknown. The new version serves only root, and the users" \
			"in a line such as this one for Patroni. Add it to $where, with root if there are no others:" \
			"    RAFT_ETCD_ALLOW=postgres"
}

etcd_check() {
	daemons=$(grep -lsx raft-etcd /proc/[0-9]*/comm | cut -d/ -f3)
	enabled=$(ls /etc/systemd/system/*.wants/raft-etcd@*.service 2>/dev/null) || :
	runs=''
	set -f
	for process in $daemons; do
		# A container has its own programs.
		[ "$(stat -Lc %d:%i "/proc/$process/root" 2>/dev/null)" = "$(stat -c %d:%i /)" ] || continue
		runs=1
		! is_before_defaults "/proc/$process/exe" || daemon_check "$process"
	done
	if [ -z "$runs" ] && [ -n "$enabled" ] && is_before_defaults "$(command -v raft-etcd)"; then
		stopped_daemon_check
	fi
}

case ${1:-} in
upgrade | [2-9])
	version_check
	[ -n "$refusal" ] || { keys_check; etcd_check; }
	;;
esac
if [ -n "$refusal" ]; then
	echo 'Then repeat the upgrade. Nothing was stopped or changed.' >&2
	exit 1
fi
