# SPDX-License-Identifier: GPL-2.0
# Gives each group in the tests of 0.10 a key, for interface.sh.
s/^raft_conf\(\) \{$/lab_key() { printf %032d 1 | base64 | install -m 600 \/dev\/stdin \/lab\/key; echo \/lab\/key; }\n&/
s/^\t\tprintf 'ElectionTimeout = %s\\n' "\$RAFT_ET"$/&\n\t\t[[ $* == *Keys=* ]] || echo "Keys = $(lab_key)"/
s/^\t\tListen = \$host:\$port$/&\n\t\tKeys = $(lab_key)/
