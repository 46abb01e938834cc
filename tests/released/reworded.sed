# SPDX-License-Identifier: GPL-2.0
# Where released versions disagree, the newest one counts. These edits bring the tests of the older
# ones to 0.1+20261230, for raftctl.sh. Add nothing for a later change.

# Sentences for people.
s/3, of which 2 are needed/3, quorum 2/
s/known; voters:/known: voters:/
s/voters: (. of .) heard, (.) needed/\1 voters reachable, quorum \2/
s/others can read this file/the key file is readable by others/
s/the file of Keys cannot be used/cannot use the key file/
s/datagrams for their key; the last one that is not here/datagrams: wrong key; last unknown key/
s/node 4 is silent: it needs this file of keys/no answer from node 4/
s/has not ended a write/has not completed a write/
s/Node 2 leads, and knows how the others are/run raftctl top on node 2/
s/the window is too low for all/enlarge the window/
s/members are not those/list has changed/

# Usage errors that became valid: join with a file that has [Peer], and without a port.
/refused 2 'expected (Listen and no|ADDRESS:PORT').* join /d
