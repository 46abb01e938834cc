# SPDX-License-Identifier: GPL-2.0
# corrected-0.11.sed - edits to the tests of 0.11, for the changes that releases.rst lists.

# A new log of a node that has run is formatted at once, and begins a group only with --lost-nothing.
s|^"\$top/build/raftmklog" --group 1 --node 1 --size 1M "\$tmp/last.log"$|rm "$tmp/disk/boot.log"; &|
/^t_boot_old_log\(\)/,/^}/s/^\traft_up g 1$/\tctl 1 up --lost-nothing --node 1 "$conf"/

# These uses of tail read a node without a quorum, or expect no barrier.
/^raft_log\(\)|^asked 'tail |--no-follow --long >"\$TMP\/log\./s/--no-follow/& --local/

# An old module must now be upgraded to 0.11 first. The packages refuse it, and raftctl does not compare its version.
s/'module is older than 0.10\.\*install 0.10 first'/'module is older than 0.11.*install 0.11 first'/
/^\t\tsucceeds_saying 'warning: .*older than 0.10/s/succeeds_saying '[^']*' //

# A token in UTF-16 is refused.
/^\t\{ printf '\\xff\\xfe'; echo "\$token"/{n;s/joins 1/refused 2 UTF-16 &/}
