# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# library-recipes.sh - the commands of the manual's recipes for state machines, as printed.
# machine: um

# recipe SECTION REGEX: prints the lines of that section's code that match.
recipe() {
	sed -n "/^$1\$/,/^Special cases/ s/^    *//p" "$TOP"/Documentation/{use/recipes,operate/limitations}.rst |
		grep -E "$2" || fail "the recipe '$1' has no line /$2/"
}

# --- Web servers -------------------------------------------------------------

WEB='A web server with forked workers'

# post N: adds 2^N to the total, and appends N and the HTTP status to $TMP/posts.
post() { echo "$1 $(ns 1 curl -s -o /dev/null -w '%{http_code}' 127.0.0.1:8080 -d $((1 << $1)))" >>"$TMP/posts"; }
# posts FROM TO: concurrent requests, so that every worker gets some.
posts() { local n pids=(); for ((n = $1; n <= $2; n++)); do post $n & pids+=($!); done; all_succeed "${pids[@]}"; }
statuses() { tail -n "$1" "$TMP/posts" | cut -d' ' -f2 | sort -u | xargs; }
listens() { [ -n "$(ns 1 ss -Hltn 'sport = 8080')" ]; }

serve() {
	local program=("$RAFT_TOOLS/example-total" demo)
	use_python_package
	cluster demo 3
	counter_at 1
	ns 1 env -C "$TOP/examples" bash -c "$1" &
	until_true listens
}

# Each bit of the total belongs to one request.
applied_once() {
	local n status sum
	sum=$(total 1 0)
	while read -r n status; do
		[ "$status" = 504 ] || is $((sum >> n & 1)) $((status != 503)) "bit $n of the total, after the status $status"
		sum=$((sum & ~(1 << n)))
	done <"$TMP/posts"
	is "$sum" 0 "the bits that belong to no request"
}

through_a_restart() {
	local program=("$RAFT_TOOLS/example-total" demo) pending
	serve "$(recipe "$WEB" "^RAFT_GROUP=demo $1")"
	posts 0 11
	is "$(statuses 12)" 200 "the statuses at first"

	# The node stops under requests whose outcome it does not know.
	pull 1
	posts 12 13 &
	pending=$!
	until_true at_least_one_pending
	raft_down demo 1
	mend 1
	wait $pending
	[[ $(statuses 2) == *504 ]] || fail "the statuses of requests in flight: $(statuses 2)"
	posts 14 15
	is "$(statuses 2)" 503 "the statuses while the node is down"

	raft_up demo 1
	counter_at 1
	raft_wait_leader demo 1 2 3 >/dev/null
	posts 16 39
	is "$(statuses 24)" 200 "the statuses after the restart"
	applied_once
}
at_least_one_pending() { [ "$(raft_get demo 1 pending)" -gt 0 ]; }

t_webapp_gunicorn() { through_a_restart gunicorn; }
t "examples/webapp.py under gunicorn --preload applies each write once, through a restart" t_webapp_gunicorn

t_webapp_uwsgi() { through_a_restart uwsgi; }
t "examples/webapp.py under uWSGI does the same" t_webapp_uwsgi

t_uwsgi_session() {
	cat >"$TMP/early.py" <<-'END'
		import raftko, time
		session = raftko.BlockingSession(raftko.BlockingNode(group="demo").__enter__())
		session.propose(b"0")
		def application(environ, start_response):
		    time.sleep(1)  # leaves the next request to another worker
		    result = session.propose(environ["wsgi.input"].read())
		    start_response("200 OK", [])
		    return [result]
	END
	serve "$(recipe "$WEB" '^RAFT_GROUP=demo uwsgi' | sed "s|webapp|early --pythonpath $TMP|")"
	posts 0 19
	is "$(statuses 20)" 200 "the statuses"
	applied_once
}
t "uWSGI's workers do not share a session that was used before the fork" t_uwsgi_session

t_library_client_limits() {
	use_python_package
	cluster demo 1
	PYTHONPATH+=:$TOP/tests/library ns 1 /usr/bin/python3 -c 'import clients; clients.check("demo")'
}
t "library: a client has the same limits as on a TestGroup" t_library_client_limits 1

# --- Locks -------------------------------------------------------------------

t_locks_example() {
	local i first
	use_python_package
	cluster demo 2
	cd "$TOP" || return
	for i in 1 2; do ns $i bash -c "$(recipe 'Locks that expire' '^examples/locks.py demo &')"; done
	nsenter --net=/run/netns/n1 bash -c "exec $(recipe 'Locks that expire' printer)" >"$TMP/first" &
	first=$!
	until_true test -s "$TMP/first"
	ns 2 bash -c "$(recipe 'Locks that expire' printer)" >"$TMP/second" &
	sleep 40
	is "$(output cat "$TMP/second")" "" "the second program's output while the first holds the lock"
	kill -KILL $first
	until_true test -s "$TMP/second"
	cat "$TMP/first" "$TMP/second" | sort -cun -k 4
}
t "examples/locks.py: a lock stays with its holder, and passes on when the holder dies" t_locks_example 2

# --- Replicas that have drifted apart ----------------------------------------

DRIFT='Rebuild all replicas from one node'

# desk_on I: starts $TMP/desk.py, which is examples/desk.py with a digest.
desk_on() { nsenter "--net=/run/netns/n$1" /usr/bin/python3 "$TMP/desk.py" "$TMP/desk.$1" demo & desks[$1]=$!; }
stop_desk() { kill "${desks[$1]}"; wait "${desks[$1]}" || :; }
# install_desk STEP: each ticket adds STEP to the count.
install_desk() {
	sed "s/self.count += 1/self.count += $1/; /return b.invalid/ s/invalid\(.*\)/%d\1 % self.count/" \
		"$TOP/examples/desk.py" >"$TMP/desk.py"
}
digests() {
	local i session
	session=$(ctl 1 session -g demo)
	for i in 1 2 3; do ctl $i propose -g demo --session "$session" --serial 1 --result digest; done | xargs
}
others_join() { local i; for i in 1 3; do on_machine $i "raftctl join demo 10.77.0.2 <$TMP/token"; done; }

t_library_drift() {
	local i desks=() index backup file
	use_python_package
	on_machine 2 "raftctl create demo --address 10.77.0.2 --log-size 1M >$TMP/token"
	others_join
	install_desk 'int(sys.argv[1][-1]) * 100'
	for i in 1 2 3; do desk_on $i; done
	index=$(ctl 1 propose -g demo take)
	is "$(digests)" "100 200 300" "the digests of the faulty program"
	yes "$(printf '%060000d' 0)" | head -n 10 | propose demo 1 -q
	for i in 1 2 3; do until_true has_snapshot $i "$index"; stop_desk $i; done

	# No snapshot has this command, so the fixed program applies it.
	ctl 1 propose -g demo take
	install_desk 1
	for i in 1 2 3; do rm -r "$TMP/desk.$i"; desk_on $i; done
	is "$(digests)" "101 201 301" "the digests after the states were only deleted"

	backup=$(recipe "$DRIFT" '^raftctl backup')
	on_machine 2 "$backup"
	read -r _ _ _ file _ <<<"$backup"
	for i in 1 2 3; do
		stop_desk $i
		mv "$TMP/desk.$i"{,.old}
		on_machine $i 'raftctl leave demo --force'
	done
	on_machine 2 "raftctl restore demo $file --address 10.77.0.2:7000 >$TMP/token"
	others_join
	for i in 1 2 3; do desk_on $i; done
	is "$(digests)" "201 201 201" "the digests after the repair"
	rm "$file"
}
t "library: the manual's steps rebuild replicas of which no majority is sound" t_library_drift
