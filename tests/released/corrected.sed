# SPDX-License-Identifier: GPL-2.0
# Edits to the tests of released versions, for raftctl.sh. Each edit is for a corrected wrong result,
# and gives its reason. If users must act on a correction, releases.rst tells them.

# checkconf failed for a key file or log folder that was still to come.
/^both_refuse\(\)/,/^}/s/checkconf/& --strict/

# snapshot --save wrote to stderr after a success.
s/refused 0 '3 later entries are not in this copy' //

# create could not finish an attempt that was killed after its start.
s/refused 1 'run raftctl backup first' //

# A restart made a node forget for how long it had promised not to vote.
/^t_ctl_down_transfers\(\)/,/^}/s|raft_up g 1 2 3|for i in 1 2 3; do ctl $i up "$RAFT_DIR/g.conf" --node $i --fresh; done|

# A refused repetition of recover --create left the node without its files.
/^t_recover_create\(\)/,/^}/{/a recovery was interrupted/d}

# The unit refused a complete copy of the log, although up took any copy.
/^t_guard_last_log\(\)/,/^}/s|cp "\$lib/g.log" "\$TMP/copy"|cp "$TMP/old" "$TMP/copy"|

# join NAME joined a group of another name. An alias needs a file.
s,^\tjoin_as typo --learner,sed -E "/^(Node|Listen|#)/d; s/g.key/typo.key/" $TMP/node1/etc/g.conf >$TMP/typo.conf; join_as $TMP/typo.conf --learner,

# Retention kept only half of a log, so join asked for more than it needs now.
/^t_guard_join_size\(\)/,/^}/{s/at least 3M/at least 2M/; s/"-size 2M"/"-size 1M"/; s|s/\^Node|s/^LogSize.*/LogSize = 1M/; &|}

# A full log refused membership changes.
/^t_slip_empty_snapshot\(\)/,/^}/{/member add-learner/d}
