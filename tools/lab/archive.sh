# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# archive.sh - unpacks packages of any Debian suite without installing them; source it after lib.sh.
# The functions exit with status 4 if the archive lacks a package, or cannot be reached.

none() { say "$*"; exit 4; }

# mirror SUITE: print the URI of this machine's main or security mirror, whichever SUITE needs.
mirror() {
	local own
	has_debian_kernel || debian_suite >/dev/null
	own=$(os_release VERSION_CODENAME)
	[[ $1 != *-security ]] || own+=-security
	# apt knows a source's codename only from its lists, which container images omit.
	listed_uri "$own" || { "$LAB/deps.sh" -u && listed_uri "$own"; } || none "apt's lists have no $own"
}

listed_uri() {
	# shellcheck disable=SC2016
	apt-get indextargets --format '$(CODENAME) $(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' |
		sed -n "s/^$1 //p" | sort -u | grep -m 1 .
}

# lists SUITES ARCHITECTURE: switch apt to private package lists, leaving the system's untouched.
LISTS=()
lists() {
	local dir=$CACHE/apt/${1// /+}-$2 uri suite
	lab_lock lists
	mkdir -p "$dir/lists/partial" "$dir/cache/archives/partial"
	for suite in $1; do
		uri=$(mirror "$suite")
		echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $uri $suite main"
	done >"$dir/sources.tmp"
	# Other processes run apt without the lock, and an update deletes the lists of a missing suite.
	mv "$dir/sources.tmp" "$dir/sources.list"
	LISTS=(-o "Dir::Etc::SourceList=$dir/sources.list" -o Dir::Etc::SourceParts=/dev/null
		-o "Dir::State::Lists=$dir/lists" -o "Dir::Cache=$dir/cache"
		-o "APT::Architectures::=$2" -o "APT::Architectures::=$DEBIAN_ARCH" -o APT::Sandbox::User=root)
	# Refresh the lists after a week, but fall back to stale ones if that fails.
	[ -n "$(find "$dir/lists" -name '*_Packages*' -mtime -7)" ] || update ||
		[ -n "$(find "$dir/lists" -name '*_Packages*')" ] || none "cannot fetch the list of $1"
	lab_unlock
}

# Switch apt to the lists of Debian 12, unless they are the system's own.
bookworm_lists() { [ "$(os_release VERSION_CODENAME)" = bookworm ] || lists "bookworm bookworm-security" "$DEBIAN_ARCH"; }
newest_lists() { lists "trixie trixie-backports" amd64; }

update() {
	if [ ${#LISTS[@]} = 0 ]; then "$LAB/deps.sh" -u; else
		apt-get -q "${LISTS[@]}" -o APT::Update::Error-Mode=any update >&2 </dev/null
	fi
}

# unpack DIR PACKAGE...: extract packages into DIR without installing them. Even headers are not
# installed, because those of 6.12 depend on the kernel image.
unpack() {
	local dir=$1
	shift
	mkdir -p "$dir"
	say "fetching $*"
	(
		cd "$dir" || exit
		get() { apt-get -q -o APT::Sandbox::User=root "${LISTS[@]}" download "$@" >&2 </dev/null; }
		get "$@" || { update; get "$@"; } || none "cannot fetch $*"
		for deb in *.deb; do dpkg-deb -x "$deb" . && rm "$deb"; done
	)
}
