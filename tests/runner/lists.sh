# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# lists.sh - reads the lists of tests/tiers, whose README describes the format. Source it.

# target_of TIER: prints the make target of the tier check, host, ci, full or long.
target_of() { if [ "$1" = check ]; then echo check; else echo "check-$1"; fi; }
list_of() { echo "tests/tiers/$(target_of "$1").txt"; }

# parts_of TIER: prints SECONDS PART ARGUMENT... on one line for each part.
parts_of() {
	awk '{ sub(/#.*/, "") } !NF || $1 == "budget" { next }
		/^[ \t]/ { $1 = $1; line = line " " $0; next }
		{ if (line) print line; $1 = $1; line = $0 }
		END { if (line) print line }' "$(list_of "$1")"
}

budget_of() { awk '$1 == "budget" { print $2 }' "$(list_of "$1")"; }

# shard I N <PARTS: prints the names of the parts that fall to shard I of N. Each part, the longest
# first, goes to the shard that has the fewest seconds so far. An unmeasured part counts as a minute.
shard() {
	sed 's/^- /60 /' | LC_ALL=C sort -s -k1,1nr | awk -v own="$1" -v shards="$2" '{
		least = 1
		for (i = 2; i <= shards; i++) if (sum[i] + 0 < sum[least] + 0) least = i
		sum[least] += $1
		if (least == own) print $2
	}'
}

# with_seconds TIER <MEASURED: prints the tier's list, with the seconds of MEASURED. Its lines are
# PART SECONDS, and a later line overrides an earlier one.
with_seconds() {
	awk 'FILENAME == "-" { seconds[$1] = $2; next }
		/^[-0-9]/ && $2 in seconds { new = sprintf("%-5d ", seconds[$2]); sub(/^[^ ]+ +/, new) }
		{ print }' - "$(list_of "$1")"
}
