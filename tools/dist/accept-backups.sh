#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# accept-backups TYPE KEY - lets the node with this public SSH key write to ~raft-backup/files, and do
# nothing else. "raftctl backup --enable --copy" prints the whole command.
set -euf
PATH=$PATH:/usr/sbin:/sbin

refuse() {
	echo "accept-backups: $2" >&2
	exit "$1"
}

# The key may come as one argument, and with a comment.
# shellcheck disable=SC2046
set -- $(printf %s "$*" | tr -d '\r')
[ "$(id -u)" = 0 ] || refuse 1 'run this as root'
for program in rrsync python3 ssh-keygen; do
	command -v $program >/dev/null || refuse 1 "$program is missing: install rsync, python3 and an SSH server"
done
[ $# -ge 2 ] && echo "$1 $2" | ssh-keygen -l -f - >/dev/null 2>&1 ||
	refuse 2 'expected a public key, as raftctl backup --enable prints it: ssh-ed25519 AAAA...'

id raft-backup >/dev/null 2>&1 || useradd --create-home raft-backup
# sshd uses the first line with a key, so a line that the key already has must go.
# shellcheck disable=SC2016
runuser -u raft-backup -- sh -ec 'cd; umask 077; mkdir -p .ssh files; cd .ssh; touch authorized_keys
	{ grep -vF -e "$1" authorized_keys || [ $? = 1 ]; echo "$0"; } >authorized_keys.new
	mv authorized_keys.new authorized_keys' "restrict,command=\"rrsync -wo -no-lock files\" $1 $2" "$2"
echo 'That node may now copy its backups to ~raft-backup/files.'
