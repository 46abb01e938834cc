# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# needs.sh - probes for the packages that a test on the host needs. Source it after tap.sh.
#
#   have PACKAGE...          succeeds if all are usable
#   needs TEST PACKAGE...    the same, but otherwise reports TEST as skipped
#
# The names are Debian's, but the probes work on any distribution.

# shellcheck source=tools/lab/lib.sh
. "${BASH_SOURCE[0]%/*}/../../tools/lab/lib.sh"

has_header() { ${CC:-cc} -E -include "$1" -xc /dev/null; }
has_module() { /usr/bin/python3 -c "import importlib.util as u; assert u.find_spec('$1')"; }

# can_run SOURCE COMPILER...: succeeds if the C code SOURCE compiles, links and runs. The argument
# -runs=0 makes a libFuzzer program exit at once. Other programs ignore it.
can_run() {
	local program status=0
	program=$(mktemp)
	"${@:2}" -xc -o "$program" - <<<"$1" && "$program" -runs=0 || status=1
	rm -f "$program"
	return $status
}

# Succeeds if the tests may download a missing package and unpack it into their cache. That works
# only on Debian, and make check-host never downloads anything.
can_unpack() { [ -z "${CHECK_HOST:-}" ] && is_debian; }

# shellcheck disable=SC2086
have_one() {
	case $1 in
	libsodium-dev) has_header sodium.h ;;
	libnghttp2-dev) has_header nghttp2/nghttp2.h ;;
	libssl-dev) has_header openssl/core.h ;;
	libhttp-parser-dev) has_header llhttp.h || has_header http_parser.h ;;
	libasan8) can_run 'int main(void) { }' ${CC:-cc} -fsanitize=address,undefined ;;
	libclang-rt-dev) can_run 'int LLVMFuzzerTestOneInput(void) { return 0; }' clang -fsanitize=fuzzer,address ;;
	glibc-static) can_run 'int main(void) { }' ${CC:-cc} -static ;;
	python3) /usr/bin/python3 -c 'import sys; assert sys.version_info >= (3, 10)' ;;
	python3-grpcio) has_module grpc ;;
	python3-protobuf) has_module google.protobuf ;;
	python3-sphinx) type -P sphinx-build ;;
	python3-*) has_module "${1#python3-}" ;;
	linux-source-*) [ -e "/usr/src/$1.tar.xz" ] ;;
	etcd-server) [ -x "$CACHE/etcd/usr/bin/etcd" ] || can_unpack || type -P etcd ;;
	prometheus) [ -x "$CACHE/promtool" ] || can_unpack || type -P promtool ;;
	etcd-client) type -P etcdctl ;;
	ansible-core) type -P ansible-playbook ;;
	bsdutils) type -P script ;;
	nodejs) type -P node ;;
	procps) type -P pgrep ;;
	systemd) [ -x /lib/systemd/systemd ] && type -P systemctl ;;
	udev) type -P udevadm ;;
	*) type -P "$1" ;;
	esac
} >/dev/null 2>&1

have() { local package; for package; do have_one "$package" || return; done; }

needs() {
	local package absent=''
	for package in "${@:2}"; do have_one "$package" || absent+=" $package"; done
	[ -z "$absent" ] || { tap_missing "$1" "packages:$absent"; return 1; }
}

# needs_cgroups TEST: succeeds if we may mount and change cgroups. Otherwise reports TEST as
# skipped.
needs_cgroups() {
	unshare --mount sh -c 'mount -t tmpfs none /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup &&
		test -w /sys/fs/cgroup' 2>/dev/null || { tap_missing "$1" "root with CAP_SYS_ADMIN"; return 1; }
}
