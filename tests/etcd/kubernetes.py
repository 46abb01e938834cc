# SPDX-License-Identifier: GPL-2.0
"""kubernetes.py - kube-apiserver moves from etcd to three nodes, outlasts a full disk, a crash of
the leader, a restore and another crash, and returns to etcd. machines.sh runs it.
TAP on stdout."""

import json
import os
import subprocess
import sys
import threading
from pathlib import Path

import machines
import migration
import way_back
from harness import eventually, expect, finish, wait_for

CORE = "/api/v1/namespaces/default"
CONFIGMAPS = CORE + "/configmaps"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
EVENTS = CORE + "/events"
KINDS = "configmaps secrets serviceaccounts endpoints limitranges resourcequotas".split()
ON_RAFT = machines.from_manual("kubernetes.rst", r"kube-apiserver (--etcd-servers.*?) \.\.\.")
ON_ETCD = f"--etcd-servers {migration.URL} {ON_RAFT.split(maxsplit=2)[2]} --event-ttl 90s"
STREAMING = "?watch=1&sendInitialEvents=1&allowWatchBookmarks=1&resourceVersionMatch=NotOlderThan"
LARGE = os.urandom(1 << 19).hex()
LABELS = {"app": "web"}
DEPLOYMENT = {
    "metadata": {
        "name": "web"
    },
    "spec": {
        "replicas": 1,
        "selector": {
            "matchLabels": LABELS
        },
        "template": {
            "metadata": {
                "labels": LABELS
            },
            "spec": {
                "containers": [{
                    "name": "web",
                    "image": "web"
                }]
            }
        }
    }
}
OPTIONS = """--bind-address 127.0.0.1 --advertise-address 10.77.0.4 --service-cluster-ip-range
    10.96.0.0/24 --tls-cert-file server.crt --tls-private-key-file server.key --client-ca-file
    ca.crt --authorization-mode AlwaysAllow --service-account-issuer test --service-account-key-file
    server.crt --service-account-signing-key-file server.key --feature-gates WatchList=true"""


def send(method, path, body=None):
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    return machines.https("127.0.0.1", 6443, method, path, body, {"Content-Type": kind})


def api(method, path, body=None):
    """Retries after a server error.  An earlier attempt may have created the object."""
    def attempt():
        response = send(method, path + "?timeout=5s", body)
        result = json.load(response)
        if response.status >= 500 or response.status == 429:
            return None
        assert response.status < 300 or result["reason"] == "AlreadyExists", result
        return result

    return wait_for(attempt, 300)


def create(name, value="1"):
    return api("POST", CONFIGMAPS, {"metadata": {"name": name}, "data": {"v": value}})


def version(item):
    return int(item["metadata"]["resourceVersion"])


def streaming_list(path):
    """The initial objects by name, and the events that follow."""
    events, objects = map(
        json.loads, wait_for(lambda: (r := send("GET", path + STREAMING)).status == 200 and r)), {}
    while (event := next(events))["type"] != "BOOKMARK":
        assert event["type"] == "ADDED", event
        objects[event["object"]["metadata"]["name"]] = event["object"]
    return objects, (event["object"] for event in events if event["type"] != "BOOKMARK")


def start_apiserver(storage):
    process = subprocess.Popen(["kube-apiserver", *storage.split(), *OPTIONS.split()],
                               stderr=open("apiserver.log", "w"))
    wait_for(
        lambda: process.poll() is not None or send("GET", "/api/v1/namespaces/default").status ==
        200, 300)
    wait_for(lambda: process.poll() is not None or send("GET", "/readyz").status == 200, 300)
    assert process.poll() is None
    return process


def failover(phase, replicas):
    before, events = streaming_list(CONFIGMAPS)
    deployments, scalings = streaming_list(DEPLOYMENTS)
    expect((before["large"]["data"]["v"] == LARGE, list(deployments)), (True, ["web"]),
           f"{phase}: streaming lists have the ConfigMap of 1 MiB and the Deployment")
    victim, names = machines.leader(), []
    crash = threading.Thread(target=victim.vanish, daemon=True)
    while len(names) < 10 or crash.is_alive():
        names.append(f"{phase}-{len(names)}")
        create(names[-1])
        if len(names) == 3:
            crash.start()
    assert victim.daemon.poll() is not None
    names.append(f"{phase}-large")
    create(names[-1], LARGE)
    api("PATCH", f"{DEPLOYMENTS}/web/scale", {"spec": {"replicas": replicas}})
    expect([next(events)["metadata"].get("name") for _ in names], names,
           f"{phase}: an open watch gets each write once and in order while the leader crashes")
    expect(
        next(scalings)["spec"]["replicas"], replicas,
        f"{phase}: the Deployment is scaled on two nodes")
    after = streaming_list(CONFIGMAPS)[0]
    expect((set(after), after[names[-1]]["data"]["v"] == LARGE), ({*before, *names}, True),
           f"{phase}: a new streaming list has every acknowledged write")
    victim.boot()
    return set(after)


def full_disk():
    """The API server has one watch for each resource type, and spreads them over all nodes."""
    def create_once(kind, name):
        response = send("POST", f"{CORE}/{kind}", {"metadata": {"name": name}})
        return response.status if response.status == 201 else json.load(response)["message"]

    def cached(kind):
        return [item["metadata"]["name"]
                for item in json.load(send("GET", f"{CORE}/{kind}?resourceVersion=0"))["items"]]

    leader = machines.leader()
    victim = max((machine for machine in machines.MACHINES if machine is not leader),
                 key=lambda machine: machine.metrics()["etcd_debugging_mvcc_watcher_total"])
    with victim.full_disk():
        for _ in range(12):
            machines.https(leader.host, 2379, "POST", "/v3/kv/put",
                           {"key": "load", "value": LARGE}).read()
        expect(eventually(lambda: not victim.metrics()["etcd_debugging_mvcc_watcher_total"], 60),
               True, "a full disk: the node ends its watches")
        expect([create_once(kind, name) for name in ("full-1", "full-2") for kind in KINDS],
               [201] * 2 * len(KINDS), "a full disk: no create fails")
        expect([kind for kind in KINDS if not eventually(lambda: "full-2" in cached(kind), 20)], [],
               "a full disk: no cache is stale")
        expect(victim.page("/readyz")[0], 503, "a full disk: the node was stuck all that time")
    victim.wait_until_ready()


def stop(apiserver):
    apiserver.kill()
    apiserver.wait()


def move_in():
    with migration.etcd():
        apiserver = start_apiserver(ON_ETCD)
        api("POST", DEPLOYMENTS, DEPLOYMENT)
        create("large", LARGE)
        create("old")
        api("POST", EVENTS, {"metadata": {"name": "old"}, "involvedObject": {"name": "old"}})
        before = api("GET", CONFIGMAPS)
        stop(apiserver)
        subprocess.run(migration.import_command(), check=True, stdout=sys.stderr)
    stored = machines.leader().etcdctl("get", "--keys-only", "/registry/events/default/old")
    expect(stored.strip(), "/registry/events/default/old", "imported: the event")
    apiserver = start_apiserver(ON_RAFT)
    expect(api("GET", CONFIGMAPS)["items"], before["items"],
           "imported: objects keep their content and resource version")
    stale = send("GET", f"{CONFIGMAPS}?watch=1&resourceVersion={version(before)}")
    expect(json.loads(stale.readline())["object"]["code"], 410, "imported: informers must relist")
    objects, events = streaming_list(CONFIGMAPS)
    updated = api("PUT", CONFIGMAPS + "/old", objects["old"] | {"data": {"v": "2"}})
    expect((next(events), version(updated) > version(before)), (updated, True),
           "imported: an update with etcd's resource version succeeds, and a watch sees it")
    return apiserver


def move_back(names):
    with migration.etcd(*migration.new_etcd_options()) as port:
        way_back.follow(port)
        apiserver = start_apiserver(ON_ETCD)
        expect({item["metadata"]["name"] for item in api("GET", CONFIGMAPS)["items"]}, names,
               "back on etcd: all objects are there")
        stop(apiserver)


def main():
    machines.create()
    apiserver = move_in()
    # After a crash, the API server can keep dead connections, and a create on one of them fails.
    full_disk()
    saved = failover("original", 3)
    expect(eventually(lambda: send("GET", EVENTS + "/old").status == 404, pause=1), True,
           "imported: the event expires")

    assert "Snapshot saved" in machines.leader().etcdctl("snapshot", "save", "backup")
    create("lost")
    newest = version(api("GET", CONFIGMAPS + "/lost"))
    machines.destroy()
    # The API server keeps running, so its caches are ahead of the backup.
    machines.form_group("restore demo backup")
    listed = api("GET", CONFIGMAPS)
    expect({item["metadata"]["name"]
            for item in listed["items"]}, saved, "restored: the caches return to the backup")
    expect(version(listed) > newest, True, "restored: resource versions do not go back")
    expect(api("GET", DEPLOYMENTS)["items"][0]["spec"]["replicas"], 3, "restored: the Deployment")
    names = failover("restored", 5)
    stop(apiserver)
    move_back(names)
    machines.destroy()


try:
    main()
except Exception:
    print(*(f"# {line:.300}" for line in Path("apiserver.log").read_text().splitlines()[-30:]),
          sep="\n")
    raise
finish()
