# SPDX-License-Identifier: GPL-2.0
"""nodes_admin.py - the operator's calls that need the module.  machines.sh runs it.  TAP on
stdout."""

import json

import machines
from harness import expect, expect_in, finish, wait_for
from machines import MACHINES


def transfer(machine, target):
    return json.load(
        machines.https(machine.host, 2379, "POST", "/v3/maintenance/transfer-leadership",
                       {"targetID": target}))


def put(machine, value):
    return json.loads(machine.etcdctl("put", "key", value, "-w", "json"))["header"]["revision"]


machines.create()
old = machines.leader()
new, third = (machine for machine in MACHINES if machine is not old)
put(old, "saved")
expect(transfer(new, 1).get("error"), "etcdserver: not leader", "MoveLeader needs the leader")
expect(
    transfer(old, 1 << 32 | new.number).get("error"), "etcdserver: bad leader transferee",
    "MoveLeader needs a member")
for series in ("etcd_disk_wal_fsync_duration_seconds_sum", "etcd_server_proposals_committed_total",
               "process_open_fds",
               f'etcd_network_peer_round_trip_time_seconds_sum{{To="{new.number}"}}'):
    expect(wait_for(lambda: old.metrics().get(series), 20) > 0, True, series)
expect_in("Leadership transferred", old.etcdctl("move-leader", str(new.number)),
          "etcdctl move-leader, as the user nobody")
expect(new.raftctl("show demo role"), "leader\n", "the target leads")

for number in (1, 2):
    expect_in("Snapshot saved", third.etcdctl("snapshot", "save", "backup"),
              f"etcdctl snapshot save on a follower, {number}")
newest = put(old, "lost")
old.link("down")
third.link("down")
expect(
    [new.page(path)[0] for path in ("/health", "/readyz", "/livez", "/health?serializable=true")],
    [503, 503, 200, 200], "a leader that has just lost its quorum is live, but not ready")
old.link("up")
third.link("up")

machines.destroy()
machines.form_group("restore demo backup")
expect(third.etcdctl("get", "key"), "key\nsaved\n", "raftctl restore accepts the file")
expect(put(third, "new") > newest, True, "revisions do not go back")
machines.destroy()
finish()
