#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# report.sh DIR... - merges the counters of these parts of run.sh. Prints each folder's coverage and
# the functions that neither run nor are in unreached.txt, and writes build/coverage/html.
set -eu -o pipefail
shopt -s nullglob
cd "$(dirname "$0")/../.."
out=$PWD/build/coverage
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

: >"$tmp/host.info"
for part; do
	[ ! -e "$part/host.info" ] || cat "$part/host.info" >>"$tmp/host.info"
	for unload in "$part"/*/; do
		if [ -d "$tmp/sum" ]; then gcov-tool merge -o "$tmp/sum" "$tmp/sum" "$unload"; else
			cp -r "$unload" "$tmp/sum"
		fi
	done
done
[ -d "$tmp/sum" ] || { echo "report.sh: no part has run the module" >&2; exit 1; }
cp "$out"/module/kmod/{main,units/*}.gcno "$tmp/sum"
lcov -q --capture -d "$tmp/sum" -o "$tmp/module.info" 2>"$out/lcov.log"
sed -i "s|^SF:$out/module/|SF:$PWD/|" "$tmp/module.info"

# Only what is compiled into the module counts. dump.h and the fault hooks belong to the tests.
awk -F '[:,]' -v kmod="$PWD/kmod/" '
	$1 == "SF" { file = $2; skip = index(file, kmod) != 1 || file ~ /\/(dump|fault)\.h$/ }
	{ key = file ":" ($1 == "DA" ? $2 : $1 ~ /^FN(DA)?$/ ? $NF : "") }
	NR == FNR { in_module[key] }
	!skip && key in in_module' "$tmp/module.info" "$tmp/host.info" >"$tmp/both.info"
lcov -q -a "$tmp/both.info" -o "$out/raft.info"
rm -rf "$out/html"
genhtml -q --prefix "$PWD" --title raft.ko -o "$out/html" "$out/raft.info"

awk -F '[:,]' -v top="$PWD/" '
	NR == FNR { if (/^[a-z]/) excused[$0]; next }
	$1 == "SF" { folder = file = substr($2, length(top) + 1); sub(/\/[^\/]*$/, "", folder) }
	$1 == "FNDA" && !$2 && !($3 in excused) { print "Never entered: " file ": " $3 }
	$1 == "DA" { lines[folder]++; lines["total"]++; run[folder] += $3 > 0; run["total"] += $3 > 0 }
	END { for (f in lines) printf "%-16s %5d of %5d lines  %5.1f %%\n", f, run[f], lines[f], 100 * run[f] / lines[f] }
	' tests/coverage/unreached.txt "$out/raft.info" | LC_ALL=C sort
echo "The page is $out/html/index.html"
