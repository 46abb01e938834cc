#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# cited_pages.sh - the manual has each page and section to which a message, a man page, an alert
# rule or a comment sends its reader. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
. tests/tap.sh

# anchors: turns each line of stdin into the anchor that Sphinx gives such a title.
anchors() { sed -E 's/.*/\L&/; s/[^a-z0-9]+/-/g; s/^-|-$//g'; }

# citations PATH...: prints each citation in these files as "PAGE" or "PAGE#SECTION".
citations() {
	git grep -hoP '(\\"[\w ]+\\" in )?Documentation/[\w/-]+\.rst(#[\w-]+)?|/html/[\w/-]+\.html(#[\w-]+)?' -- "$@" |
		sed -E 's/^\\"(.*)\\" in (.*)/\2#\1/; s,^(Documentation|/html)/,,; s/\.(rst|html)//' | sort -u
}

has_section() { grep -B 1 -xE '={3,}|-{3,}' "$1" | anchors | grep -qxF "$(anchors <<<"$2")"; }

# all_exist PATH...: also fails if the files cite nothing.
all_exist() {
	local page section status=0
	while IFS='#' read -r page section; do
		page=Documentation/$page.rst
		[ -f "$page" ] && { [ -z "$section" ] || has_section "$page" "$section"; } && continue
		echo "# missing: $page $section"
		status=1
	done <<<"$(citations "$@")"
	return $status
}

tap_check "the sections that the alert rules cite exist" all_exist tools/dist/monitoring
tap_check "the pages and sections that the other sources cite exist" all_exist . ':!tests/harness'
tap_done
