#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# backup-days.sh NAME - for raft-backup@.service with DAYS: adds a backup to $DIRECTORY/NAME/DATE/,
# and keeps the newest $DAYS days that have one.
#
# The file .changes collects rules for rsync: "show" for a day with new files, and "risk" for the
# days that have expired. The copy to another machine touches only those days, and then deletes
# the file. So it never deletes a backup merely because this machine has lost it.
set -eu
name=$1 today=$(date -u +%F)

note_change() {
	grep -qsxF -- "$1" .changes && return
	echo "$1" >>.changes
	sync .changes
}

# Prints the oldest day to keep, or nothing if there are fewer days. A wrong clock may have left days
# in the future, which must not push real ones out.
oldest_kept() {
	printf '%s\n' ????-??-??/*Z.backup | cut -d/ -f1 | sort -ru | sed -n "/^$today\$/,\$p" | sed -n "${DAYS}p"
}

# Prints patterns that match all dates before $1, in ascending order. The copy may have days that
# this machine has lost, so a list of the local ones would not do.
patterns_before() {
	prefix='' rest=$1
	while [ -n "$rest" ]; do
		char=${rest%"${rest#?}"} rest=${rest#?}
		case $char in [1-9]) echo "${prefix}[0-$((char - 1))]$(echo "$rest" | tr 0-9 '?')" ;; esac
		prefix=$prefix$char
	done
}

is_good() {
	report=$(@SBINDIR@/raftdump --check "$1") && [ "${report#*, DRIFTED:}" = "$report" ]
}

# expire NEWEST: while all replicas have drifted, the last known good backup outlives its day.
expire() {
	is_good "$1" && needs_good=false || needs_good=true
	patterns_before "$(oldest_kept)" | while read -r pattern; do
		for day in $pattern; do
			for file in "$day"/*Z.backup; do
				if $needs_good && [ -e "$file" ] && is_good "$file"; then mv "$file" "./$name.LKG.backup"; fi
			done
			rm -rf "$day"
		done
		note_change "risk /$pattern/***"
	done
}

case $DAYS in
0* | *[!0-9]*)
	echo "DAYS is \"$DAYS\", expected a number from 1 up: see systemctl cat raft-backup@$name" >&2
	exit 2
	;;
esac
mkdir -p -- "$DIRECTORY/$name"
cd -- "$DIRECTORY/$name"
note_change "show /$today/"
# A missed backup runs at boot, when the other nodes may still be starting.
@SBINDIR@/raftctl backup --timeout 300s -- "$name" "$PWD/$today/"
# Only a day's first backup can make another day expire.
set -- "$today"/*Z.*
[ $# != 1 ] || expire "$1"
