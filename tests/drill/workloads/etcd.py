# SPDX-License-Identifier: GPL-2.0
"""raft-etcd with a writer, a lease, lock holders, and a watcher on each node."""
import base64
import contextlib
import copy
import json
import os
import socket
import time

from plugin import Workload, require, skip_unless, step

ALL = {"key": "AA==", "range_end": "AA=="}
TTL = 30
LETTING_GO = 60  # seconds until a node that cannot apply has ended its watches
REMOVED = 3      # the daemon's exit status


def b64(text):
    return base64.b64encode(text.encode()).decode()


def revision(response):
    return int(response["header"]["revision"])


def revisions(response):
    return {kv["key"]: int(kv["mod_revision"]) for kv in response.get("kvs", [])}


def send(m, path, fields):
    body = json.dumps(fields)
    m.script.add(f"ip netns exec n{m.number} curl -sm{1 if 'watch' in path else 8} "
                 f"127.0.0.1:2379/{path} -d '{body}'")
    with m.inside():
        client = socket.socket()
    client.settimeout(8)
    header = "Grpc-Metadata-Hasleader: true\r\n" * ("watch" in path)
    with contextlib.suppress(OSError):
        client.connect((b"127.0.0.1", 2379))
        client.sendall(f"POST /{path} HTTP/1.0\r\n{header}"
                       f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
    return client


def call(m, path, **fields):
    """Return the response, or None after an error."""
    reply = b""
    with send(m, path, fields) as client, contextlib.suppress(OSError):
        while data := client.recv(65536):
            reply += data
    head, _, body = reply.decode().partition("\r\n\r\n")
    m.script.note(body[:200] or "no answer")
    return json.loads(body) if " 200 " in head else None


def confirmed_end(response):
    """Return until when a client trusts the grant or renewal that it has just got, or 0."""
    ttl = response and response.get("result", response).get("TTL")
    return time.monotonic() + int(ttl) if ttl else 0


def try_lock(m, key, lease=0):
    response = call(m, "v3/kv/txn", compare=[{"key": key, "target": "CREATE"}],
                    success=[{"request_put": {"key": key, "lease": lease}}])
    return response and response.get("succeeded")


def log_ballast(d, m, count):
    """Log transactions of 90 KB that change no key."""
    d.script.run("""printf '{"failure":[{"request_put":{"key":"AA==","value":"%0120000d"}}]}' 0 """
                 "| cat >ballast")
    m.run(f"curl -sf --fail-early -d @ballast '127.0.0.1:2379/v3/kv/txn?[1-{count}]'", quiet=True)


class Watcher:
    """A cache of all keys.  Like an informer, it moves only when its watch ends, and lists again
    only after a compaction."""

    def __init__(self):
        self.cache, self.revision = {}, 1
        self.machine = self.client = None
        self.may_relist = False

    def close(self):
        if self.client:
            self.client.close()
        self.client = None

    def twin(self):
        twin = copy.copy(self)
        twin.cache, twin.client = dict(self.cache), None
        return twin

    def resume(self, m):
        self.close()
        self.machine, self.unread = m, b""
        request = ALL | {"start_revision": self.revision + 1}
        self.client = send(m, "v3/watch", {"create_request": request})
        self.client.settimeout(0.05)

    def poll(self):
        """Apply the events so far, and return whether the watch is still open."""
        try:
            while self.client and (data := self.client.recv(65536)):
                *lines, self.unread = (self.unread + data).split(b"\n")
                for line in lines:
                    if line.startswith(b'{"result"'):
                        self.apply(json.loads(line)["result"])
        except OSError as error:
            if isinstance(error, TimeoutError):
                return True
        self.close()
        return False

    def apply(self, result):
        for event in result.get("events", []):
            key, at = event["kv"]["key"], int(event["kv"]["mod_revision"])
            require(at == self.revision + 1, 7,
                    f"a watch on {self.machine} got revision {at} after {self.revision}")
            self.cache[key] = self.revision = at
            if event.get("type") == "DELETE":
                del self.cache[key]
        if result.get("canceled"):
            require(self.may_relist, 1, f"{self.machine} cancels a watch without a restore")
            self.close()
            if listed := call(self.machine, "v3/kv/range", **ALL):
                self.cache, self.revision = revisions(listed), revision(listed)
                self.may_relist = False


class Etcd(Workload):
    name = "etcd"
    programs = ("build/raft-etcd",)

    def __init__(self, d):
        super().__init__(d)
        self.watchers = []
        self.floor = {}         # by machine: the highest revision when its daemon started

    def new_group(self):
        self.lease = None
        for watcher in self.watchers:
            watcher.close()
            watcher.may_relist = True
        if not self.d.founder.value("history") & 1 << 42:       # RAFT_HISTORY_RESTORED
            self.watchers, self.highest = [Watcher()], 0

    def start(self, m):
        if m.show("role") != "witness":
            self.floor[m] = self.highest
            m.spawn("raft-etcd --group demo --auto-compaction-retention 0")
            self.d.script.sleep(0.25)

    def supervise(self):
        """Restart the daemons, as systemd would.  An operator starts that of a returned member."""
        for m in self.d.served:
            pid, status = os.waitpid(m.daemons[0], os.WNOHANG) if m.daemons else (0, 0)
            if pid:
                m.daemons.clear()
                status = os.waitstatus_to_exitcode(status)
                require(status == 1 or status == REMOVED and m.value("removed"), 6,
                        f"the daemon on {m} has ended with status {status}")
            if not m.daemons and m.value("member"):
                self.start(m)

    def learn(self, m, response, lowest):
        found = revision(response)
        require(lowest <= found < 10**14, 7,
                f"{m} is at revision {found}, not between {lowest} and 10^14")
        self.highest = max(self.highest, found)

    def write(self, m, value, **fields):
        self.supervise()
        is_healthy = call(m, "health")
        response = call(m, "v3/kv/put", key=b64(value), **fields)
        require(response or not is_healthy, 4, f"{m} is healthy, but a put fails")
        if response:
            self.learn(m, response, self.highest + 1)
        return bool(response)

    def read(self, m):
        self.supervise()
        if not (response := call(m, "v3/kv/range", **ALL)):
            return None
        self.learn(m, response, self.highest)
        self.compare(m, response)
        return {base64.b64decode(key).decode() for key in revisions(response)}

    def compare(self, m, listed):
        """Each watcher must reach this list.  It moves to m only when its node lets it go."""
        def has_arrived():
            if not watcher.poll():
                # With a full log, m answers reads but refuses watches.
                if watcher.machine is m and not call(m, "health"):
                    return True
                watcher.resume(m)
            return watcher.revision >= revision(listed)

        for watcher in self.watchers:
            require(self.d.until(has_arrived, LETTING_GO), 4,
                    f"a watch on {watcher.machine} stays silent")
            require(watcher.revision != revision(listed) or watcher.cache == revisions(listed), 1,
                    f"the keys of the watcher on {watcher.machine} differ from those of {m}")
        # Watchers that have met are alike from now on, so one of them is enough.
        for watcher in list(self.watchers):
            if any(x is not watcher and x.machine is watcher.machine for x in self.watchers):
                watcher.close()
                self.watchers.remove(watcher)

    def spread_watchers(self, servers):
        """Each server without a watcher gets one that has lost its node, or else a new one."""
        homeless = [watcher for watcher in self.watchers if not watcher.poll()]
        for m in servers:
            if not any(watcher.client and watcher.machine is m for watcher in self.watchers):
                if not homeless:
                    self.watchers.append(self.d.pick(self.watchers).twin())
                (homeless.pop() if homeless else self.watchers[-1]).resume(m)

    def renew(self, m):
        if not self.lease:
            granted = call(m, "v3/lease/grant", TTL=TTL)
            self.lease_end = confirmed_end(granted)
            if granted and self.write(m, f"lease{granted['ID']}", lease=granted["ID"]):
                self.lease = granted["ID"]
        elif response := call(m, "v3/lease/keepalive", ID=self.lease):
            if "TTL" not in response["result"]:
                require(time.monotonic() >= self.lease_end, 1, "a lease has expired early")
                self.lease = None
            self.lease_end = confirmed_end(response)

    def check(self):
        d = self.d
        self.supervise()
        for m in [m for m in d.served if m.daemons]:
            if m.value("removed"):
                require(d.until(lambda: self.supervise() or not m.daemons or m.value("member"), 40),
                        4, f"the daemon of the removed {m} keeps running")
            elif response := call(m, "v3/kv/range", key="AA==", serializable=True):
                self.learn(m, response, self.floor[m])
        if servers := d.servers():
            self.renew(d.pick(servers))
            self.spread_watchers(servers)

    def finish(self):
        d = self.d
        for m in d.servers():
            require(d.until(lambda: call(m, "health")), 6, f"{m} is not healthy")
        lease = call(m, "v3/lease/grant", TTL=2)
        require(lease and self.write(m, "brief", lease=lease["ID"]), 6, "no lease is granted")
        d.script.sleep(4)
        require(d.until(lambda: "brief" not in (self.read(m) or ["brief"])), 6,
                "a lease does not expire")


@step(weight=4, workload="etcd")
def etcd_kill(d):
    m = d.pick(m for m in d.served if m.daemons)
    m.kill_daemons()
    d.disturb()


@step(weight=4, workload="etcd")
def etcd_fill_log(d):
    """A node's disk is full while more is logged than fits."""
    skip_unless(d.is_calm())
    m, full = d.pick(d.servers()), d.pick(d.servers())
    full.set_full(True)
    d.workload.supervise()
    log_ballast(d, m, max(x.value("log_size") for x in d.running()) // 70000)
    d.disturb()
    for x in d.servers():
        if d.write(x) and d.verify(x):
            break
    full.set_full(False)
    require(d.until(lambda: d.is_calm() and call(full, "health"), LETTING_GO), 6,
            f"{full} does not serve again")


def hold_lock(d, m, rival, before_renewal=lambda: None):
    """A client of m renews its lock, and trusts the TTL.  A rival tries just before its end."""
    d.workload.supervise()
    key, lease = b64(f"lock{d.unique()}"), call(m, "v3/lease/grant", TTL=d.pick((3, 5, 10)))
    end = confirmed_end(lease)
    skip_unless(lease and try_lock(m, key, lease["ID"]))
    before_renewal()
    end = max(end, confirmed_end(call(m, "v3/lease/keepalive", ID=lease["ID"])))
    d.script.sleep(max(round(end - time.monotonic() - 0.1, 2), 0))
    require(not try_lock(rival, key) or time.monotonic() >= end, 4,
            f"a client of {rival} has got a lock within the TTL that {m} has confirmed")


@step(weight=3, workload="etcd")
def etcd_lock(d):
    hold_lock(d, d.pick(d.servers()), d.pick(d.servers()))


@step(weight=8, workload="etcd")
def etcd_slow_follower(d):
    """A lock holder's node falls up to six seconds behind, on a narrow link."""
    def fall_behind():
        rate = d.pick((120, 200, 400, 800))
        d.script.run(f"tc -n labbr qdisc add dev v{m.number} root netem rate {rate}kbit")
        log_ballast(d, leader, 1)

    leader = d.leader()
    skip_unless(leader in d.servers())
    m = d.pick(x for x in d.servers() if x is not leader)
    hold_lock(d, m, leader, fall_behind)
    d.script.run(f"tc -n labbr qdisc del dev v{m.number} root")
    d.disturb()
