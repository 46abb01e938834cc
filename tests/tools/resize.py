#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0
"""raftctl resize on the files of a stopped node, with a fault at each system call.  Prints TAP."""
import fcntl
import json
import os
import re
import shutil
import signal
import struct
import subprocess
import tempfile
from collections import Counter
from pathlib import Path

BUILD = Path(__file__).resolve().parents[2] / "build"
SCRATCH = tempfile.TemporaryDirectory(dir="/dev/shm")
TMP = Path(SCRATCH.name)
NODE = TMP / "node"
LOG, CONF, KEYS = NODE / "lib/g.log", NODE / "etc/g.conf", TMP / "g.key"
TEXT = (f"\ufeff[Group]\r\nId=7\r\nNode=1\r\nListen=127.0.0.1:7000\r\nLog={LOG}\r\n"
        f"Keys={KEYS}\r\n\tlogsize = %s  # ample\r\n")
KEYS.touch(0o600)
KEYS.write_text("none\n")
CALLS = ("openat,flock,fchown,fchmod,fallocate,pwrite64,fsync,linkat,"
         "?rename,?renameat,?unlink,unlinkat")
# The offsets of all fields of the hard state that do not describe the place of records.
FIELDS = dict(term=24, commit=32, incarnation=40, epoch=48, vote=76, reach=80, reach_term=88,
              initial=140, promise=144, history=152, conflict=160)
STATES = range(4096, 12288, 2048)


def run(*words):
    return subprocess.run(words, capture_output=True, text=True)


def ctl(*words, strace=()):
    """Run raftctl with the stand-in for /dev/raft."""
    env = (f"LD_PRELOAD={BUILD}/standin.so", f"STANDIN={NODE}", f"STATE_DIRECTORY={NODE}",
           f"CONFIGURATION_DIRECTORY={NODE}")
    return run("strace", "-yo", TMP / "trace", "-e", CALLS, *strace, *("-E" + x for x in env),
               BUILD / "raftctl", *words)


def trace():
    return re.findall(r"^(\w+)\((.*)", (TMP / "trace").read_text(), re.M)


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    return crc ^ 0xffffffff


def set_state(values):
    data = bytearray(LOG.read_bytes())
    for at in STATES:
        for offset, value in values.items():
            struct.pack_into("<I", data, at + offset, value)
        struct.pack_into("<I", data, at + 252, crc32c(data[at:at + 252]))
    LOG.write_bytes(data)


def fresh(entries="1x5,2c,3x5", size="1M", *options):
    shutil.rmtree(NODE, ignore_errors=True)
    LOG.parent.mkdir(parents=True)
    CONF.parent.mkdir()
    (NODE / "device").touch()
    CONF.write_bytes((TEXT % size).encode())
    run(BUILD / "raftmklog", "--group=7", "--node=1", "--members=1=127.0.0.1:7000",
        "--log", entries, "--size", size, *options, LOG).check_returncode()


def meaning():
    dump = json.loads(run(BUILD / "raftdump", "--json", LOG).stdout)
    assert dump["log"] == "clean" and not dump["bad_copies"], dump["log"]
    assert dump["superblock"].pop("data_end") == LOG.stat().st_size
    data = LOG.read_bytes()
    return (dump["superblock"], [x | dict(position=0, epoch=0) for x in dump["entries"]],
            [data[at + x:at + x + 4] for at in STATES for x in (4, *FIELDS.values())])


def files():
    return {path: path.read_bytes() for path in NODE.glob("*/*")}


def resized(size, *options):
    result = ctl("resize", CONF, size, *options)
    assert not result.returncode, result.stderr
    assert LOG.stat().st_size == int(size[:-1]) << 20 <= LOG.stat().st_blocks * 512
    assert CONF.read_bytes().decode() == TEXT % size and files().keys() == {LOG, CONF}
    assert not (NODE / "group").exists(), "a stopped node was started"


def refused(code, message, *words):
    before = files()
    result = ctl("resize", CONF, *words)
    assert result.returncode == code and message in result.stderr, result
    assert files() == before


def spoil(text):
    LOG.write_bytes(LOG.read_bytes().replace(text, b"x" * len(text)))


passed = []


def test(function):
    function()
    passed.append(function)
    print("ok -", function.__name__.replace("_", " "), flush=True)


@test
def entries_and_the_whole_hard_state_survive():
    for log in ("-", "1M"), ("1x600,2c,3", "4M", "--block=4096", "--length=3900"):
        fresh(*log)
        set_state({4: 3} | {offset: offset for offset in FIELDS.values()})
        before = meaning()
        for size in "8M", "3M", "3M":
            resized(size)
            assert meaning() == before


@test
def links_and_modes_stay():
    fresh()
    for path in LOG, CONF:
        path.chmod(0o640)
        path.symlink_to(path.rename(NODE / path.name))
    resized("2M")
    assert all(x.is_symlink() and x.stat().st_mode & 0o777 == 0o640 for x in (LOG, CONF))


@test
def a_torn_write_is_dropped():
    fresh()
    entries = meaning()[1]
    set_state({4: 0, 64: 0})
    spoil(b"11.3\0")
    resized("2M")
    assert meaning()[1] == entries[:-1]


@test
def refusals_change_nothing():
    fresh("1x600", "4M", "--block=4096", "--length=3900")
    refused(1, "at least 3M", "2M")
    refused(1, "needs 900000G beside", "900000G")
    refused(1, "another", "8M", "--node=2")
    refused(1, "No such file", "8M", "--log", NODE / "missing")
    refused(2, "expected NAME and SIZE")
    for size in "8", "1025K", "large", "":
        refused(2, "multiple of 4K", size)
    with LOG.open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        refused(1, "has the log open", "8M")
    spoil(b"300.1")
    refused(1, "damaged at index 300", "8M")
    os.link(LOG, NODE / "link")
    refused(1, "hard link", "8M")


@test
def each_file_is_durable_before_its_rename_and_the_log_before_the_configuration():
    fresh()
    resized("2M")
    order = " ".join(call[:4] + ("" if re.search(r"/(lib|etc)/", args) else "-dir")
                     + ":" + re.search(r"node/(lib|etc)", args)[1]
                     for call, args in trace() if re.match("pwrite|fsync|link|rename", call))
    assert order.endswith("fsyn:lib link:lib rena:lib fsyn-dir:lib "
                          "pwri:etc fsyn:etc link:etc rena:etc fsyn-dir:etc"), order
    assert not [x for x in trace() if f'{LOG}", O_RDWR' in x[1] or f'{LOG}", O_WR' in x[1]]


@test
def a_start_refuses_and_removes_a_leftover_copy_and_syncs_the_directory():
    fresh()
    ctl("resize", CONF, "2M", strace=["--inject=?rename,?renameat:signal=KILL"])
    [copy] = files().keys() - {LOG, CONF}
    assert "interrupted resize" in ctl("up", CONF, "--log", copy).stderr
    for slot in 0, 1:
        LOG.with_suffix(f".snap.{slot}").touch()
    assert not ctl("up", CONF).returncode and not copy.exists()
    assert any(call == "fsync" and "/lib>" in args for call, args in trace())


@test
def ctrl_c_ends_the_copy():
    fresh("1x600", "4M", "--block=4096", "--length=3900")
    before = files()
    # A background job inherits an ignored SIGINT.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    # The third lock is that of the old log.
    result = ctl("resize", CONF, "8M", strace=["--inject=flock:signal=INT:when=3"])
    assert result.returncode == -2 and "not resized" in result.stderr and files() == before


def survive(injection):
    fresh()
    before, old = meaning(), files()
    code = ctl("resize", CONF, "2M", strace=["--inject=" + injection]).returncode
    now = files()
    assert meaning() == before and now[CONF].decode() in (TEXT % "1M", TEXT % "2M"), injection
    assert now[CONF] == old[CONF] or now[LOG] != old[LOG], injection
    assert now.keys() == old.keys() or re.match("rename.*KILL", injection), injection
    assert now == old if code in (1, 2) else code or now[CONF] != old[CONF], injection
    resized("2M")
    assert meaning() == before, injection
    return code


@test
def a_kill_or_a_full_disk_at_any_call_leaves_one_whole_log():
    fresh()
    resized("2M")
    seen, codes = Counter(), Counter()
    for call, args in trace():
        seen[call] += 1
        if re.search("node/(lib|etc)", args):
            for fault in "signal=KILL", "error=ENOSPC":
                codes[survive(f"{call}:{fault}:when={seen[call]}")] += 1
    print("# exit codes:", dict(codes))
    assert codes.keys() == {-9, 0, 1, 2, 3}


print(f"1..{len(passed)}")
