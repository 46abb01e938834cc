# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # the files in programs/ use these variables
# driver.sh - runs one program of programs/ through the faults of faults.sh. See the README.

# --- What a program's file may replace ---------------------------------------

GROUP=demo
LOG_SIZE=2M
SETTINGS=()		# lines for the section [Group] of each node
FILLER=$(printf '%060000d' 0 | tr 0 '#')
FAULTS='cut deaf mute quorum transfer restart power disk kill freeze full compaction sessions evicted restore'

set_up() { :; }
before_fault() { :; }
fault_began() { :; }
outage_ends() { :; }
make_room() { :; }
before_restore() { :; }
after_restore() { :; }

# --- For programs ------------------------------------------------------------

doze() { read -r -t "$1" -u "$RAFT_SILENT_PIPE" _ || :; }

# now: sets $now to the time in nanoseconds, for histories.
now() { read -r now _ </proc/uptime; now=$((10#${now/./}))0000000; }

# epoch: sets $epoch to the number of restores so far.
epoch() { read -r epoch <"$TMP/epoch"; }

# during FAULT...: true from the start of one of these faults until the programs have recovered.
during() { local fault; read -r fault _ <"$TMP/fault"; [[ " $* " == *" $fault "* ]]; }
# is_victim I: true if the current fault is aimed at node I.
is_victim() { local node; read -r _ node <"$TMP/fault"; [ "$node" = "$1" ]; }

# killed CODE: true if the tour itself may have caused this exit code.
killed() { [ "$1" = 137 ] && during kill power; }

# complain TEXT: fails the tour. Unlike fail, it works in a role, which runs in the background.
complain() { echo "in the fault '$(<"$TMP/fault")': $*" >>"$TMP/complaints"; }

# count_lines FILE [REGEX]: prints the number of matching lines. FILE need not exist yet.
count_lines() { if [ -e "$1" ]; then grep -cE -- "${2:-}" "$1" || :; else echo 0; fi; }

# finish ROLE...: lets the current runs of these roles end, and starts no more.
finish() {
	local role i
	for role; do : >"$TMP/finish.$role"; done
	for role; do for i in 1 2 3; do until_true_or_complaint test -e "$TMP/ended.$role.$i" || fail "$role does not end on node $i"; done; done
}

# linearizable MODEL FILE...: checks the operations in these files with lincheck.
linearizable() {
	{ echo "model $1"; cat "${@:2}" "$OUT/faults"; } >"$OUT/history"
	"$RAFT_TOOLS/lincheck" "$OUT/history" >&2 || fail "lincheck rejects ${OUT#"$LAB_OUT"/}/history"
}

# rejected REGEX FAULT...: a variant must fail under these faults, with a message that matches.
rejected() { echo "$1" >"$TMP/rejected"; FAULTS=${*:2}; }

# weaken FILE SED-SCRIPT...: sets $weakened to an edited copy of examples/FILE, compiled if it is C.
weaken() {
	local script copy=$TMP/$1
	cp "$TOP/examples/$1" "$copy"
	for script in "${@:2}"; do
		sed -i.before "$script" "$copy"
		! cmp -s "$copy" "$copy.before" || fail "this edit no longer changes $1: $script"
	done
	weakened=${copy%.c}
	[[ $1 != *.c ]] || cc -w -I"$TOP/uapi" -I"$TOP/tools/libraftko" -o "$weakened" "$copy" \
		-L"$RAFT_TOOLS" -Wl,--as-needed,-rpath,"$RAFT_TOOLS" -lraftko
}

# --- The driver --------------------------------------------------------------

# until_true_or_complaint CMD...: like until_true, but ends the test as soon as a program complains.
# It polls less often, because simulated seconds are cheap.
until_true_or_complaint() {
	local end=$((SECONDS + RAFT_PATIENCE))
	until "$@"; do
		no_complaints
		[ $SECONDS -lt $end ] || return 1
		doze 3
	done
}
no_complaints() { [ ! -e "$TMP/complaints" ] || fail "$(head -n 5 "$TMP/complaints")"; }

# supervise ROLE I: reruns the role a second after each end, unless the node's programs are held.
supervise() {
	set +eE
	trap - ERR
	until [ -e "$TMP/finish.$1" ]; do
		[ -e "$TMP/held.$2" ] || "run_$1" "$2" >>"$OUT/$1.$2.log" 2>&1
		doze 1
	done
	: >"$TMP/ended.$1.$2"
}

has_progressed() { [ "$(progress "$1")" -gt "$2" ]; }
all_progress() {
	local i before=()
	for i in 1 2 3; do before[i]=$(progress $i); done
	for i in 1 2 3; do
		until_true_or_complaint has_progressed $i "${before[i]}" ||
			fail "no progress on node $i after '$(<"$TMP/fault")': $(tail -n 3 "$OUT"/*."$i".log | cut -c 1-200)"
	done
	no_complaints
}

# tour PROGRAM [VARIANT]
tour() {
	local role i fault
	OUT=$LAB_OUT/$1${2:+-$2}
	rm -rf "$OUT"
	mkdir "$OUT"
	echo 0 >"$TMP/epoch"
	echo none 0 >"$TMP/fault"
	# shellcheck source=/dev/null
	. "$TOUR/programs/$1.sh"
	[ -z "${2:-}" ] || "variant_$2"
	# Otherwise ARP would turn a one-way partition into a full one.
	lab_static_arp
	set_up
	create_group
	for role in $ROLES; do for i in 1 2 3; do supervise "$role" $i & done; done
	all_progress
	for fault in ${TOUR_FAULTS:-$FAULTS}; do
		before_fault "$fault"
		leader=$(raft_wait_leader $GROUP 1 2 3)
		"fault_$fault"
		all_progress
	done
	echo none 0 >"$TMP/fault"
	judge
	no_complaints
}
