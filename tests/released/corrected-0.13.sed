# SPDX-License-Identifier: GPL-2.0
# corrected-0.13.sed - edits to the tests of 0.13, so that they apply to today's code.

# An old module must now be upgraded to 0.13 first.
s/'module is older than 0.12\.\*install 0.12 first'/'module is older than 0.13.*install 0.13 first'/

# A group's first state now begins a full backup, unless a state machine has attached before.
/^t_(folder_chain|folder_starts_anew|restore_until)\(\)/,/^\tcluster g 1/{
	/^\tcluster g 1/a\	ns 1 python3 -S -c 'import fcntl, struct; fcntl.ioctl(open("/dev/raft", "r+b", 0), 0x4030bb03, struct.pack("II32sQ", 48, 2, b"g", 0))'
}

# A file from before a drift is now kept as FILE.kept-N, and not as NAME.LKG.backup.
s|(before the drift, which is now in ).*LKG.backup\$'|\1'|
/^\t# The last known good file of an earlier group/,/^\tis_good .*kept-2"$/d
/^\t(is|is_good|cmp) .*g\.LKG\.backup/d
