# SPDX-License-Identifier: GPL-2.0
"""patroni_client.py - Patroni's own etcd client holds a leader key at the local raft-etcd.
It prints a line for each attempt to renew the key."""

import logging
import time

from patroni.dcs import get_dcs
from patroni.version import __version__

logging.disable(logging.CRITICAL)
store = get_dcs({"etcd3": {"host": "127.0.0.1:2379"}, "namespace": "/service", "scope": "demo",
                 "name": "one", "ttl": 300, "retry_timeout": 10, "loop_wait": 10})
store.get_cluster()
store.attempt_to_acquire_leader()
while True:
    try:
        cluster = store.get_cluster()
        # Debian 12 has Patroni 3.0, whose update_leader() does not take the cluster.
        arguments = [None] if __version__.startswith("3.0.") else [cluster, None]
        print("renewed" if store.update_leader(*arguments) else "not renewed", flush=True)
    except Exception as error:
        print("failed:", repr(error), repr(error.__context__), flush=True)
    time.sleep(10)
