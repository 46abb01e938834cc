# SPDX-License-Identifier: GPL-2.0
# Edits to the tests of released versions, for raftctl.sh. Each edit is for a corrected wrong result,
# and Documentation/releases.rst lists it.

# checkconf failed for a key file or log folder that was still to come.
/^both_refuse\(\)/,/^}/s/checkconf/& --strict/

# snapshot --save wrote to stderr after a success.
s/refused 0 '3 later entries are not in this copy' //

# create could not finish an attempt that was killed after its start.
s/refused 1 'run raftctl backup first' //
