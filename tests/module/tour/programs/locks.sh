# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # variables that are shared with the driver
# locks.sh - with examples/locks.py, no two holders overlap and no token goes back, although the
# nodes' clocks differ. tests/library/locks_test.py has the variants that need an exact timing.

# shellcheck source=tests/module/tour/python.sh
. "$TOUR/python.sh"
ROLES='replica holder'

run_replica() { python_at "$1" run_locks.py replica "$1"; }
run_holder() { python_at "$1" run_locks.py holder "$1" "$OUT"; }
progress() { count_lines "$OUT/grants.$1" '^grant short'; }

# The backup lacks this lock. Its holder may use it for longer than the restore takes.
take_late() { ns 1 /usr/bin/python3 "$TOUR/run_locks.py" late 1 "$OUT"; }
before_restore() { take_late; }
after_restore() { take_late & late=$!; }

judge() {
	[ -z "${late:-}" ] || wait "$late"
	/usr/bin/python3 "$TOUR/run_locks.py" judge "$OUT" >>"$TMP/remarks" || fail "the locks are not safe"
}

# --- Advice that does not work -----------------------------------------------

# Grant locks at once after a restore.
variant_no_pause() {
	rejected 'two holders of late' restore
	weaken locks.py 's/self.grant(ALL, LONGEST)/pass/'
}

# Take the tokens from a counter in the state.
variant_counter() {
	rejected 'goes back' restore
	weaken locks.py 's/self.term \* 1000/0/'
}
