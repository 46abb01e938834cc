# SPDX-License-Identifier: GPL-2.0
# Edits to the tests of 0.10, for raftctl.sh. Each gives its reason.

# These checks mimic a module older than 0.5.
/^# raftctl must skip settings that an old module lacks/,/too old for Join/d
s/'features ENOTTY' 'start EOPNOTSUPP'/'start EOPNOTSUPP'/

# The stand-in now reports a module that warns of a log too small for its retention.
s/^seen .* 'retain_entries 10'$/& 'log_size 67108864' 'log_room 67000000'/

# propose refuses a text that begins with a group's name.
/^asked 'propose demo hello'/,/^has '"demo" is taken for a part/d
s/'other hello' 'demo'; do$/'other hello'; do/
s/^on_terminal 80 'propose demo'$/on_terminal 80 'propose -- demo'/
/^has '"demo" is taken for the command itself'/d

# tail refuses an index beyond the end of the log.
s/succeeds_saying "the log ends at index/refused 1 "the log ends at index/

# Keys is required, and a new group waits for all voters. The set-ups take the steps of releases.rst.
s/^\t\tprintf 'ElectionTimeout = %s\\n' "\$RAFT_ET"$/&\n\t\t[[ $* == *Keys=* ]] || echo "Keys = $(none_key)"\n\t\t[[ $* == *Bootstrap=* ]] || echo 'Bootstrap = majority'/
s/^raft_conf\(\) \{$/none_key() { install -D -m 600 \/dev\/stdin \/lab\/none.key <<<none; echo \/lab\/none.key; }\n&/
s/^\t\tListen = \$host:\$port$/&\n\t\tKeys = $(none_key)/
s/--log-size 4M --election-timeout 200ms$/& --keys "$(none_key)"/
s/^\tctl 1 showconf >"\$RAFT_DIR\/s.conf"$/&; sed -i "s|^Keys.*|Keys = $(none_key)|" "$RAFT_DIR\/s.conf"/
s/'s\/\^Keys\.\*\/LogSize = 1M\/;/"s|^Keys.*|LogSize = 1M\\\\nKeys = $(none_key)|;"'/
s/^\tcheck_warns 'no key' '\/\^Keys\/d;/\tcheck_warns 'no key' "s|^Keys.*|Keys = $(none_key)|;"'/
s/^# fresh: resets the mock/(umask 077; echo none >"$tmp\/none.key")\n&/
/^printf '\[Group\].*Listen = |^\tprintf '\[Group\]\\n%s\\n' / s/\\n' /\\nKeys = '"$tmp"'\/none.key\\n' /
/^\[Group\]$/ { N; s/\nNode = 1$/&\nKeys = $tmp\/none.key/ }
s/^sed -i '\/\^Keys\/d' "\$tmp\/demo.conf"$/keys none/
s/^# Generated configurations must include/sed -i \/^Keys\/d "$tmp\/demo.conf"\n&/
/^has 'recommended: Bootstrap = all'/d

# snapshot --empty needs --force to discard a state machine's state.
s/succeeds_saying "state machine's state is discarded"/refused 1 'would discard'/
/would discard|discards'/!s/(snap [^ ]+|snapshot g)( --index .*)? --empty/& --force/
s/(inline operate\/snapshots 'raftctl snapshot demo --empty'\))/\1 --force/

# raft-etcd makes no backup without a quorum.
/^t_etcd_behind\(\)/,/^}/{/maintenance\/snapshot '\{\}' \| grep -oP|no backup without a quorum|may lack recent writes/d}

# A retry must have the bytes of the original.
s/--serial 3 again >/--serial 3 once-3 >/
s/--json another \|/--json one |/

# The cases expect one write for each line of stdin, which takes the option that releases.rst names.
s/^(\sctl "\$i" propose -g "\$name") ("\$@" -)$/\1 --batch 1 \2/

# A restore with retention dropped the commands' sessions, and warned of that.
s/succeeds_saying 'session and number 0' (on 2 restore)/\1/
