# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# fairness.sh - when the room for proposals is used up, no writer starves.
# machine: um

t_fair_large() {
	narrow_cluster 2
	rivals 400000 "$leader":{uring:8:1000,write:1:32768,write:1:10}
	rivals 400000 "$leader":{poll:40:2000,write:1:32768,write:1:100}
}
t "a large blocking write commits amid io_uring writes, and amid non-blocking ones" t_fair_large 2

t_fair_backlog() {
	narrow_cluster 2
	rivals 400000 "$leader":{write:40:2000,uring:1:32768}
	rivals 400000 "$leader":{write:40:2000,poll:1:32768,retry:1:100}
	rivals 400000 "$leader":{write:40:2000,batch:1:2000}
}
t "io_uring writes, non-blocking writes and batches commit amid blocking writes" t_fair_backlog 2

t_fair_nonblocking() {
	narrow_cluster 2
	rivals 400000 "$leader":{poll:40:2000,retry:1:32768}
}
t "a large non-blocking write commits amid small ones" t_fair_nonblocking 2

# Use only two nodes. The quorum would not need a third node, so that node could fall behind while
# the leader's uplink is saturated.
t_fair_nodes() {
	local follower
	narrow_cluster 2
	follower=$((leader % 2 + 1))
	rivals 1000000 {1,2}:write:30:2000
	rivals 1000000 "$leader:write:40:2000" $follower:{write:1:20000,write:1:10,uring:4:2000}
	rivals 1000000 "$follower:write:40:2000" "$leader":write:1:{32768,10}
}
t "busy writers on one node do not shut out those on another" t_fair_nodes 2

# A non-blocking writer gets EAGAIN for its second write, and keeps its file open without retrying.
# It must keep its place in the queue at first, but must not block other writers forever.
t_fair_abandoned() {
	RAFT_ET=20s RAFT_PATIENCE=120 cluster g 2 MaxUncommitted=4K
	pull 1
	start_ready 1 python3 -S -c 'if True:
		import os, signal, sys, threading, time
		fd = os.open("/dev/raft", os.O_WRONLY | os.O_NONBLOCK)
		threading.Thread(target=os.write, args=(fd, bytes(100))).start()
		time.sleep(1)
		try:
			os.write(fd, bytes(4096))
		except BlockingIOError:
			print("ready", file=sys.stderr, flush=True)
		signal.pause()'
	# Neither blocking nor non-blocking writers have precedence at this point, so one blocking
	# proposal may still overtake the refused write. A second proposal must not.
	ctl 1 propose -g g --timeout 500ms first 2>/dev/null || :
	refused 1 'too much waits' ctl 1 propose -g g --timeout 500ms overtakes
	mend 1
	ctl 1 propose -g g -q --timeout 60s next
	kill $!
}
t "a non-blocking writer keeps its place, but loses it if it does not come back" t_fair_abandoned 2

t_fair_session() {
	RAFT_ET=20s cluster g 2 MaxUncommitted=4K ProposeTimeout=2s
	pull 1
	ns 1 python3 -S - <<-'PYTHON'
		import errno, fcntl, os, struct
		RAFT_IOC_SESSION = 0xc018bb0b

		def error_of(call, *args):
		    try:
		        call(os.open("/dev/raft", os.O_WRONLY | os.O_NONBLOCK), *args)
		    except OSError as e:
		        return e.errno
		assert error_of(os.write, bytes(100)) == errno.ETIMEDOUT
		assert error_of(os.write, bytes(4096)) == errno.EAGAIN
		session = bytearray(struct.pack("4IQ", 24, 0, 0, 0, 0))
		assert error_of(fcntl.ioctl, RAFT_IOC_SESSION, session) == errno.EAGAIN
	PYTHON
}
t "opening a session without blocking queues behind a waiting writer" t_fair_session 2
