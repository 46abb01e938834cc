#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# smoke.sh build|kunit|cases|unit|mutant - the steps of make check. They build no kernel, and need
# neither Debian, root nor git. TAP on stdout.
#
#   smoke.sh kunit stock-newest     the KUnit cases on another kernel of Debian, with its own KUnit
set -eu -o pipefail
cd "$(dirname "$0")/.."
. tests/tap.sh
. tests/runner/needs.sh
prefer_installed_kernel
export LAB_PACKAGES=smoke RAFT_TOOLS=$PWD/build RAFT_KO

kernel=${2:-stock}
UNITS=(core window frag seal slot wire disk wal wal_read wal_crash)
ETCD_LIBRARIES=(libnghttp2-dev libssl-dev libhttp-parser-dev)

programs() {
	local name targets=(library build/{raftctl,example-propose,example-total})
	for name in "${UNITS[@]}"; do targets+=("build/unit-plain/${name}_test"); done
	! have "${ETCD_LIBRARIES[@]}" || targets+=(build/raft-etcd)
	make -s "${targets[@]}"
}

build() {
	# Download the kernel while the programs compile. The last command reports a failure.
	"$LAB/kernel.sh" stock &>/dev/null &
	tap_check "the programs compile" programs
	wait
	tap_check "a kernel to boot" "$LAB/kernel.sh" stock
}

unit() {
	local name
	programs
	for name in "${UNITS[@]}"; do tap_include "$name" "build/unit-plain/${name}_test"; done
}

cases() {
	local names=(t_smoke_{election,ioctl,failover,library} t_restart)
	programs
	! needs t_smoke_etcd "${ETCD_LIBRARIES[@]}" || names+=(t_smoke_etcd)
	tap_include '' tests/module/host.sh stock "${names[@]}"
}

# Builds the module and its KUnit cases. Only Debian's KUnit source is known to exist and to compile.
kunit_module() {
	local log=build/kunit-build.log vars KDIR='' KVER='' MODULES=''
	vars=$("$LAB/kernel.sh" "$kernel") || exit
	eval "$vars"
	mkdir -p build
	if has_kunit "$KDIR" && ! grep -qs '/kunit\.ko' "$MODULES/lib/modules/$KVER"/modules.{dep,builtin}; then
		tap_missing KUnit "the module kunit, which Fedora has in kernel-modules-internal"
	elif RAFT_KO=$("$LAB/module.sh" "$kernel" --kunit 2>$log); then
		return 0
	elif [ "$kernel" = stock ] && boots_installed && ! has_kunit "$KDIR"; then
		tap_missing KUnit "a usable source of KUnit: $(tail -n 1 $log)"
	else
		tap_fail "the KUnit cases compile" $log
	fi
	return 1
}

run_kunit() { TIER=ci tests/kunit.sh "$kernel"; }
kunit() { ! kunit_module || tap_include '' run_kunit; }

# A failed assertion must also be reported under kmod/tests/runner.
mutant() {
	local log=build/kunit-mutant.log status=0
	kunit_module || return 0
	RAFT_MUTANT=shell-self-check-repeats run_kunit &>$log || status=$?
	tap_check "a mutant fails the run" [ $status != 0 ]
	tap_check "its case is named" grep -q '^not ok.*update_test_self_check' $log
}

"$@"
tap_done
