#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# lines.sh - raftctl propose sends the lines of stdin in batches. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"

seq 200 >"$tmp/lines"
# failed_lines: prints the first and the last line that stderr names.
failed_lines() { grep -o 'line [0-9]*' "$tmp/err" | sed -n '1p;$p' | xargs; }

fresh
run ctl propose - <"$tmp/lines"
is "$rc $(xargs <"$tmp/out")" "0 $(seq 101 300 | xargs)" "each line has its index, in order"
is "$(calls)" "$(sed 's/.*/propose [&]/' "$tmp/lines" | xargs)" "... and the log has that order"

export STANDIN_ANSWER='batch ETIMEDOUT'
fresh
run ctl propose - <"$tmp/lines"
is "$rc $(calls) $(failed_lines)" "3 propose [1] line 2 line 65" "no batch follows one that has failed"
has '1 committed, 0 failed, 64 unknown' "$tmp/err" "... and each line of it is reported"
fresh
run ctl propose - < <(printf 'a\nb\nc\n\nd\n')
is "$rc $(failed_lines)" "3 line 2 line 3" "... nor does an empty line"
for option in --batch=1 --jobs=2; do
	fresh
	run ctl propose - $option <"$tmp/lines"
	is "$rc $(wc -l <"$tmp/out")" "0 200" "$option sends no batch"
done

STANDIN_ANSWER='batch ENOSPC 0 1'
fresh
run ctl propose - --keep-going <"$tmp/lines"
is "$rc $(wc -l <"$tmp/out") $(failed_lines)" "1 136 line 2 line 65" "--keep-going sends the next batch"

STANDIN_ANSWER='propose ETIMEDOUT'
fresh
run ctl propose - <"$tmp/lines"
is "$rc $(calls)$(failed_lines)" "3 line 1 line 1" "the first line goes alone"
unset STANDIN_ANSWER

fresh
mkfifo "$tmp/in" "$tmp/told"
ctl propose - <"$tmp/in" >"$tmp/told" &
exec 5>"$tmp/in" 6<"$tmp/told"
printf 'a\nb\nc\nhal' >&5
is "$(timeout 20 head -n 3 <&6 | xargs)" "101 102 103" "whole lines do not wait for the rest of the next"
printf 'f' >&5
exec 5>&-
wait
is "$(calls)" "propose [a] propose [b] propose [c] propose [half]" "... which is sent whole"
tap_done
