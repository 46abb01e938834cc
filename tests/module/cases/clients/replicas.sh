# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# replicas.sh - a second program or replica on a node neither replaces the state nor hides its lag.
# machine: um

# run_python <PYTHON: runs the code on machine 1, with the helpers of tests/library/harness.py.
run_python() {
	use_python_package
	PYTHONPATH+=:$TOP/tests/library
	{ echo "from harness import *"; cat; } >"$TMP/program.py"
	on_machine 1 "exec /usr/bin/python3 $TMP/program.py"
}

t_two_programs() {
	cluster g 1
	run_python <<-'END'
		with raftko.BlockingNode(Total(), "total", "g"):
		    with raises(OSError, "another state machine"):
		        raftko.BlockingNode(Total(), "orders", "g").__enter__()
		    with raftko.BlockingNode(Total(), "total", "g"): pass
		    with raftko.BlockingNode(Total(), "raw", "g", load_raw=True, save_raw=True): pass
		with raftko.BlockingNode(Total(), "renamed", "g"): pass
	END
}
t "library: a state machine of another name is refused beside a running one" t_two_programs 1

t_barrier_after_overlap() {
	cluster g 1
	run_python <<-'END'
		with raftko.BlockingNode(group="g") as client, raftko.BlockingNode(Total(), "total", "g") as new:
		    with raftko.BlockingNode(Total(), "total", "g", threaded=True) as old:
		        old.propose(b"1")
		        client.barrier(timeout=5)  # an idle replica does not block it
		    with raises(raftko.NotDone, "timed out"): client.barrier(timeout=5)
		    new.barrier()
		    new.run(1)
		    client.barrier(timeout=5)
		    new.__exit__()
		    client.barrier(timeout=5)
	END
}
t "library: a barrier waits for the fastest replica that still runs" t_barrier_after_overlap 1

t_barrier_after_undeclared() {
	cluster g 1
	ctl 1 propose -g g -q 1
	run_python <<-'END'
		with raftko.BlockingNode(group="g") as client:
		    assert not os.system("raftctl applied g 2")  # a script has a file for each report
		    client.barrier(timeout=5)
		    assert not os.system("module-machine poll applied")
		    with raises(raftko.NotDone, "timed out"): client.barrier(timeout=5)
	END
}
t "the progress of an undeclared state machine ends with it" t_barrier_after_undeclared 1

t_snapshot_beside_replica() {
	cluster g 1
	echo 99 >"$TMP/state"
	run_python <<-END
		import subprocess
		def snapshot(*options):
		    return subprocess.run(["raftctl", "snapshot", "g", *options], stderr=subprocess.PIPE).stderr
		with raftko.BlockingNode(Total(), "total", "g") as node:
		    node.propose(b"1")
		    assert b"is running" in snapshot("--file", "$TMP/state", "--index", "2")
		    assert b"is running" in snapshot("--empty", "--force")
		assert b"would discard" in snapshot("--empty")
		with raftko.BlockingNode(state := Total(), "total", "g") as node:
		    node.barrier()
		    assert state.total == 1 and node.status().snapshot == 0
		assert not snapshot("--empty", "--force")
	END
}
t "raftctl snapshot replaces no running replica's state, and a stopped one's only by force" t_snapshot_beside_replica 1

t_session_after_restore() {
	run_python <<-END
		def raftctl(words): assert not os.system(f"raftctl {words}")
		def client(): return raftko.BlockingNode(group="g")
		raftctl("create g --log-size 1M --force; raftctl backup g $TMP/backup")
		with client() as node: old = node.session()
		raftctl("down g; raftctl up g; raftctl read g")
		with client() as node: node.propose(b"1", session=old, number=1, result=False)
		raftctl("leave g --force; raftctl restore g $TMP/backup --force")
		raftctl("session g; raftctl session g; raftctl session g")
		with client() as node:
		    with raises(raftko.NotDone, "another history"):
		        node.propose(b"2", session=old, number=2, result=False)
		    node.propose(b"2", session=node.session(), number=1, result=False)
	END
}
t "library: a session outlives a restart of its node, but not a restore" t_session_after_restore 1
