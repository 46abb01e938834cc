#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# draw.sh [--check] - renders each NAME.dot in this folder as NAME.svg, with Graphviz. The other SVG
# files are their own source. --check needs no Graphviz, and fails if a picture is out of date.
#
# The results are committed, so that a code host shows them. Their background is opaque, so that
# they are legible on a dark page too.
set -eu
cd "$(dirname "$0")"
for source in *.dot; do
	picture=${source%.dot}.svg
	stamp="<!-- draw.sh made this from $source, $(sha1sum <"$source" | cut -c1-12). -->"
	if [ "${1:-}" = --check ]; then
		grep -qxF "$stamp" "$picture" || { echo "$picture is out of date: run $0" >&2; exit 1; }
	else
		dot -Tsvg -Gbgcolor=white -Gpad=0.2 -Glabeljust=l -Gcolor='#888888' -{G,N,E}fontname=Helvetica \
			-{G,N}fontsize=12 -Efontsize=11 -{N,E}color='#444444' -Earrowsize=0.7 \
			-o "$picture" "$source"
		echo "$stamp" >>"$picture"
	fi
done
