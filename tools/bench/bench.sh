#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# bench.sh - `make bench HOSTS="a b c"`: latency and throughput of a temporary, encrypted group on
# real machines, beside the limits of their network and disks. Other groups are left alone.
#
#   HOSTS            ssh destinations with raft.ko installed; root, or sudo without a password
#   ADDRESSES        their IP addresses for the group; by default those that ssh connects to
#   DIR=/var/tmp     a directory on the disk to measure, with room for LOG_SIZE=512M
#   PORT=7900        this UDP port and the next must be free, and open between the hosts
#   SIZE=256         bytes of a command        SECONDS_EACH=5        SSH="ssh -F FILE"
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
cd "$LAB/../.."
: "${DIR:=/var/tmp}" "${LOG_SIZE:=512M}" "${PORT:=7900}" "${SIZE:=256}" "${SECONDS_EACH:=5}"
read -ra hosts <<<"${HOSTS:-}"
read -ra addresses <<<"${ADDRESSES:-}"
read -ra ssh <<<"${SSH:-ssh}"
group=bench-$SRANDOM to=() from=()

[ ${#hosts[@]} -ge 2 ] ||
	die 'name the machines, as in: make bench HOSTS="a b c". Without machines, use: make count'
[[ ${#addresses[@]} == 0 || ${#addresses[@]} == "${#hosts[@]}" ]] || die "ADDRESSES needs one address for each host"
for name in PORT SIZE SECONDS_EACH; do
	[[ ${!name} =~ ^[1-9][0-9]*$ ]] || die "$name must be a positive number, not '${!name}'"
done

# connect I: one ssh session runs bench_host.sh, and then all commands for that host.
connect() {
	local in out
	mkfifo "$pipes/$1".{in,out}
	# shellcheck disable=SC2016
	"${ssh[@]}" -T -o ConnectTimeout=30 -o ServerAliveInterval=15 -- "${hosts[$1]}" \
		'exec $(test "$(id -u)" = 0 || echo sudo -n) sh -s $SSH_CONNECTION' <"$pipes/$1.in" >"$pipes/$1.out" &
	exec {in}>"$pipes/$1.in" {out}<"$pipes/$1.out"
	to[$1]=$in from[$1]=$out
	cat tools/bench/bench_host.sh 1>&"$in" 2>/dev/null || :
}

# A host cleans up when its session ends.
disconnect() {
	local fd
	for fd in "${to[@]}"; do exec {fd}>&-; done
	wait
	rm -r "$pipes"
}

# over_ssh I COMMAND...: runs it on that host, and leaves its last line in $REPLY. Exits if it fails.
over_ssh() {
	local line words=("${@:2}")
	REPLY=''
	echo "${words[*]@Q} </dev/null; echo \"status \$?\"" 1>&"${to[$1]}" 2>/dev/null || :
	while read -r -u "${from[$1]}" line; do
		case $line in
		'status 0') return ;;
		'status '*) die "${hosts[$1]}: the step '$2' has failed" ;;
		*) REPLY=$line ;;
		esac
	done
	die "${hosts[$1]}: no root shell over ssh"
}

# Each host adds the start of the [Group] section, with its paths.
configuration() {
	local i
	printf '%s\n' "LogSize = $LOG_SIZE" 'RetainEntries = 65536' 'Bootstrap = all'
	for i in "${!hosts[@]}"; do printf '%s\n' '[Peer]' "Id = $((i + 1))" "Address = ${addresses[i]}:$PORT"; done
}

# field NAME: prints that number from the JSON in $REPLY.
field() { grep -oP "\"$1\": ?\K\d+" <<<"$REPLY"; }
ms() { printf '%d.%03d' $(($1 / 1000000)) $(($1 / 1000 % 1000)); }
line() { printf '%-44s %10s %10s %12s\n' "$@"; }

# row TITLE I OPTION...: runs raft-bench on that host, and leaves the median in $median.
row() {
	over_ssh "$2" ./raft-bench "${@:3}" -T "$SECONDS_EACH" --json
	median=$(field p50_ns)
	line "$1" "$(ms "$median")" "$(ms "$(field p99_ns)")" "$(field per_second)"
}

start_group() {
	local i key
	for i in "${!hosts[@]}"; do
		connect "$i"
		over_ssh "$i" prepare "$DIR" "$group" "$(uname -m)"
		: "${addresses[i]:=$REPLY}"
		[[ ${addresses[i]} != [^[]*:* ]] || addresses[i]="[${addresses[i]}]"
		over_ssh "$i" unpack raft-bench "$(gzip <build/raft-bench | base64 -w0)"
	done
	over_ssh 0 raftctl genkey
	key=$REPLY
	for i in "${!hosts[@]}"; do over_ssh "$i" start $((i + 1)) "$key" "$(configuration | base64 -w0)"; done
	over_ssh 0 find_leader "UDP port $PORT between ${addresses[*]}"
	leader=$((REPLY - 1))
}

# A commit needs a quorum of durable writes, and a round trip for each follower among them.
limits() {
	local i times=() quorum
	for i in "${!hosts[@]}"; do
		row "durable write on ${hosts[i]}" "$i" fsync .
		times[i]=$median
	done
	for i in "${!hosts[@]}"; do
		[ "$i" != "$leader" ] || continue
		over_ssh "$i" echo_server "${addresses[i]}:$((PORT + 1))"
		row "UDP round trip to ${hosts[i]}" "$leader" udp "${addresses[i]}:$((PORT + 1))" -s 256
		times[i]=$((times[i] + median))
	done
	quorum=$(printf '%s\n' "${times[@]}" | sort -n | sed -n "$((${#hosts[@]} / 2 + 1))p")
	line "limit of disks and network, 1 client" "$(ms "$quorum")" - $((1000000000 / quorum))
	over_ssh "$leader" link_mbits "$(tr -d '[]' <<<"${addresses[!leader]}")"
	[[ ! $REPLY =~ ^[1-9][0-9]*$ ]] ||
		line "limit of the leader's $REPLY Mbit/s link" - - $((REPLY * 125000 / SIZE / (${#hosts[@]} - 1)))
}

loads() {
	local propose=(propose -g "$group" -s "$SIZE")
	row "commits, 1 client" "$leader" "${propose[@]}"
	row "commits, 1 client on a follower" $((!leader)) "${propose[@]}"
	row "commits, 64 clients" "$leader" "${propose[@]}" -t 64
	# A batch holds at most 4 MiB.
	[ "$SIZE" -gt 65536 ] || row "commits, 8 clients with batches of 64" "$leader" "${propose[@]}" -t 512 -b 64
	row "linearizable reads, 1 client" "$leader" read -g "$group"
	row "linearizable reads, 64 clients" "$leader" read -g "$group" -t 64
}

pipes=$(mktemp -d)
trap disconnect EXIT
trap '' PIPE
start_group
over_ssh "$leader" raftctl show "$group" term
term=$REPLY
echo "Group $group, led by ${hosts[leader]}; commands of $SIZE bytes, encrypted; logs in $DIR"
line '' 'median, ms' 'p99, ms' 'per second'
limits
loads
over_ssh "$leader" raftctl show "$group" term
[ "$REPLY" = "$term" ] || say "an election has disturbed these figures"
