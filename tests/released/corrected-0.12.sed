# SPDX-License-Identifier: GPL-2.0
# corrected-0.12.sed - edits to the tests of 0.12, so that they apply to today's code.

# An old module must now be upgraded to 0.12 first, and needs its own raftctl for a backup.
s/'module is older than 0.11\.\*install 0.11 first'/'module is older than 0.12.*install 0.12 first'/
/^is .*'older than'.* but not by backup"$/s/ 0 "\.\.\. but not by/ 1 "... also by/
s/'backup of this module needs the raftctl of 0.10' (.*) "\.\.\. unless it/'older than 0.12' \1 "... also if it/

# RAFT_IOC_DISKS has taken the next free ioctl number.
s/(for \(i = _IOC_NR\(RAFT_IOC_COMPARE\) \+) 1;/\1 2;/
s/(for number in set\(range\(256\)\) - set\(IOCTLS\.values\(\)\)):/\1 - {IOCTLS["COMPARE"] + 1}:/

# On simulated time, the reader may get no CPU before the compaction, whichever version it has.
/^t_tail_keeps_up/,/^}/s/^\tctl 1 read g$/&; sleep 0.1/
