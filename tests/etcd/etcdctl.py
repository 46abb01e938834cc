# SPDX-License-Identifier: GPL-2.0
"""etcdctl.py - what Debian's etcdctl prints, for same.py."""

import os
import re
import subprocess
from collections.abc import Iterator
from typing import Any

# Commands by words, and what they read.  In this order: each finds what those before it left.
COMMANDS: list[tuple[str, str]] = [
    ("put foo 1", ""),
    ("put foo 2 --prev-kv", ""),
    ("put fox", "from stdin"),
    ("put goo 3", ""),
    ("put none --ignore-value", ""),
    ("get foo", ""),
    ("get foo -w fields", ""),
    ("get --prefix fo -w json", ""),
    ("get --prefix fo --print-value-only --order DESCEND --sort-by MODIFY", ""),
    ("get --from-key foo --keys-only --limit 2", ""),
    ("get foo --rev 2 --consistency s", ""),
    ("get foo --rev 99", ""),
    ("get foo goo -w table", ""),
    ("txn", 'mod("foo") > "0"\nvalue("fox") = "from stdin"\n\nput foo 4\nget foo\n\ndel foo\n\n'),
    ("txn -w json", 'create("none") != "0"\n\nput foo 5\n\nget foo\ndel goo\n\n'),
    ("txn", '\nput a 1\nput a 2\n\n\n'),
    ("lease grant 1000", ""),
    ("lease list", ""),
    ("lease timetolive 1234", ""),
    ("lease revoke 1234", ""),
    ("lease keep-alive --once 1234", ""),
    ("del --prefix fo --prev-kv", ""),
    ("del none", ""),
    ("lock l -- sh -c 'echo $ETCD_LOCK_KEY; echo $ETCD_LOCK_REV'", ""),
    ("get --prefix l", ""),
    ("compaction 5", ""),
    ("compaction 5", ""),
    ("get foo --rev 4", ""),
    ("member list", ""),
    ("endpoint status", ""),
    ("endpoint health", ""),
    ("endpoint hashkv", ""),
    ("alarm list", ""),
    ("defrag", ""),
    ("--user root:secret get goo", ""),
]
# What goes on until it is stopped: so many lines of it, commands meanwhile, and so many lines more.
FOLLOWERS: list[tuple[str, int, list[str], int]] = [
    ("watch --prefix w --prev-kv --rev 6", 0, ["put w1 1", "put w1 2", "del w1", "put x 1", "put w2 3"], 16),
    ("watch --rev 2 goo", 1, [], 0),
    ("watch fo fp --rev 8 -w json", 1, ["put fo 1"], 1),
    ("elect e me", 2, ["get --prefix e/ --print-value-only"], 0),
    ("lock held", 1, ["get --prefix held/ --keys-only"], 0),
]
# What differs between any two clusters, and the clocks.
MASKS = [(r"\b(cluster_id|member_id|raft_term|version)(\"?:)\d+", r"\1\2*"),
         (r'"(ClusterID|MemberID|RaftTerm)" : \d+', r'"\1" : *'),
         (r"\b[0-9a-f]{11,16}\b", "ID"),
         (r"127\.0\.0\.1:\d+", "ADDRESS"),
         (r"took = \S+", "took = *"),
         (r"remaining\(\d+s\)", "remaining(*)"),
         # etcdctl 3.5 spells these two fields differently from 3.4, whatever the server.
         ('"response_range"', '"ResponseRange"'),
         ('"response_delete_range"', '"ResponseDeleteRange"'),
         (r"^(ADDRESS), .*", r"\1, *"),
         (r"^\w+, started, .*", "MEMBER, started, *")]


def masked(text: str) -> list[str]:
    """Lines without that, and without the log of the client."""
    lines = [line for line in text.split("\n")[:-1] if not line.startswith('{"level"')]
    for pattern, mask in MASKS:
        lines = [re.sub(pattern, mask, line) for line in lines]
    return lines


def answers(port: int) -> Iterator[tuple[str, Any]]:
    """What etcdctl prints, each with the name of its test."""
    env = os.environ | {"ETCDCTL_API": "3", "ETCDCTL_ENDPOINTS": f"127.0.0.1:{port}"}

    def run(command: str, text: str = "", ids: bool = False) -> tuple[int, list[str]]:
        done = subprocess.run(f"etcdctl {command}", shell=True, env=env, input=text, text=True, timeout=60,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        return done.returncode, done.stdout.split("\n") if ids else masked(done.stdout)

    for command, text in COMMANDS:
        yield f"etcdctl {command}", run(command, text)
    lease = run("lease grant 1000", ids=True)[1][0].split()[1]
    for command in (f"put --lease={lease} leased 1", f"lease timetolive --keys {lease}",
                    f"lease keep-alive --once {lease}", f"lease revoke {lease}", "get leased"):
        yield f"etcdctl {command.replace(lease, 'ID')}", run(command)
    for command, before, meanwhile, after in FOLLOWERS:
        with subprocess.Popen(["etcdctl", *command.split()], env=env, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as follower:
            assert follower.stdout
            said = [follower.stdout.readline() for _ in range(before)]
            done = [run(other) for other in meanwhile]
            said += [follower.stdout.readline() for _ in range(after)]
            follower.terminate()
            yield f"etcdctl {command}", [masked("".join(said)), done]
