# SPDX-License-Identifier: GPL-2.0
"""repair_soak.py FOLDER HOURS SEED MODE... - the driver of suites/repair-soak.sh.

Each log is a block device of 4 MiB: a power switch, over dm-dust, over a loop device. Each minute,
a writer proposes up to 30 commands. On average, each node gets a bad byte, sector or block every 15
minutes. Every two hours all nodes restart or lose power, and so does a single node. Nobody acts on
the alarms.

    machine   a state machine takes snapshots
    retain    the kernel keeps the last 2 MiB
    plain     nothing compacts the log, so a new group begins when it is nearly full
"""

import collections
import ctypes
import os
import random
import subprocess
import sys
import time
from pathlib import Path

FOLDER = Path(sys.argv[1])
TOOLS = os.environ["RAFT_TOOLS"]
NODES = (1, 2, 3)
SIZE = 4 << 20
BLOCK = 4096
LIBC = ctypes.CDLL(None)


class Failure(Exception):
    pass


def run(*command, check=True, **options):
    done = subprocess.run(command, capture_output=True, text=True, **options)
    if check and done.returncode:
        raise Failure(f"{' '.join(map(str, command))}: {done.stderr.strip()}")
    return done


class Node:
    def __init__(self, number):
        self.id = number
        self.program = None
        self.namespace = os.open(f"/run/netns/n{number}", os.O_RDONLY)
        image = FOLDER / f"{number}.img"
        self.disk = os.open(image, os.O_RDWR | os.O_CREAT)
        os.ftruncate(self.disk, SIZE)
        loop = run("losetup", "-b", str(BLOCK), "--find", "--show", image).stdout.strip()
        run("dmsetup", "create", f"dust{number}",
            "--table", f"0 {SIZE // 512} dust {loop} 0 {BLOCK}")
        self.dust("enable")
        self.dust("quiet")
        self.powered = f"0 {SIZE // 512} linear /dev/mapper/dust{number} 0"
        run("dmsetup", "create", f"power{number}", "--table", self.powered)

    def dust(self, *words, check=True):
        run("dmsetup", "message", f"dust{self.id}", "0", *words, check=check)

    def power(self, on):
        table = self.powered if on else f"0 {SIZE // 512} error"
        run("dmsetup", "load", f"power{self.id}", "--table", table)
        run("dmsetup", "resume", "--nolockfs", f"power{self.id}")

    def ctl(self, *words, **options):
        LIBC.setns(self.namespace, 0)
        return run(f"{TOOLS}/raftctl", *words, **options)

    def get(self, name):
        return Path(f"/run/sysfs/{self.id}/class/raft/g/{name}").read_text().strip()

    def up(self, mode):
        self.ctl("up", FOLDER / mode / "g.conf", "--node", str(self.id))
        if mode == "machine":
            self.program = subprocess.Popen([f"{TOOLS}/module-seen", "g"],
                                            stderr=subprocess.DEVNULL)

    def down(self):
        if self.program:
            self.program.kill()
            self.program.wait()
        self.program = None
        self.ctl("down", "g", "--no-transfer", check=False)

    def wipe(self):
        self.dust("clearbadblocks")
        os.pwrite(self.disk, bytes(SIZE), 0)
        for path in FOLDER.glob(f"snap{self.id}.*"):
            path.unlink()

    def damage(self, kind, at, garbage):
        if kind == 0:
            os.pwrite(self.disk, bytes([os.pread(self.disk, 1, at)[0] ^ 16]), at)
        elif kind == 1:
            os.pwrite(self.disk, garbage, at - at % len(garbage))
        elif kind == 2:
            os.pwrite(self.disk, bytes(BLOCK), at - at % BLOCK)
        else:
            # This fails if the block is bad already.
            self.dust("addbadblock", str(at // BLOCK), check=False)


class Soak:
    def __init__(self, nodes, mode, seed):
        self.nodes, self.mode = nodes, mode
        self.fate, self.load = random.Random(seed), random.Random(seed + 1)
        self.counts = collections.Counter()
        self.kernel_log = os.open("/dev/kmsg", os.O_RDONLY | os.O_NONBLOCK)
        os.lseek(self.kernel_log, 0, os.SEEK_END)
        self.recent = collections.deque(maxlen=30)

    def read_kernel_log(self):
        while True:
            try:
                line = os.read(self.kernel_log, 8192).decode().split(";", 1)[1].splitlines()[0]
            except BlockingIOError:
                return
            except BrokenPipeError:
                continue
            self.counts["repairs"] += "written again from memory" in line
            if "raft" in line:
                self.recent.append(line)

    def new_group(self):
        self.acknowledged, self.number = {}, 0
        for node in self.nodes:
            node.down()
            node.wipe()
        for node in self.nodes:
            node.up(self.mode)
        self.leader()

    def propose(self, node, commands):
        done = node.ctl("propose", "-g", "g", "--timeout", "20s",
                        "--batch", str(len(commands)), "-",
                        input="".join(f"{command}\n" for command in commands), check=False)
        return [int(index) for index in done.stdout.split()]

    def write(self):
        numbers = range(self.number + 1, self.number + 1 + self.load.randint(1, 30))
        self.number = numbers[-1]
        commands = [f"{n} " + "x" * self.load.choice((20, 300, 300, 3000)) for n in numbers]
        indexes = self.propose(self.load.choice(self.nodes), commands)
        self.acknowledged.update(zip(numbers, indexes))
        self.counts["acknowledged"] += len(indexes)

    def leader(self):
        for _ in range(60):
            time.sleep(45)
            for node in self.nodes:
                if node.get("role") == "leader" and self.propose(node, ["0"]):
                    return node
        reached = max(int(node.get(name)) for node in self.nodes for name in ("last", "snapshot"))
        lost = sum(index > reached for index in self.acknowledged.values())
        raise Failure(f"no leader, and {lost} acknowledged commands are beyond every log")

    def missing(self, leader):
        if self.mode == "machine":
            ask = "propose", "-g", "g", "--timeout", "10m", "--result"
            result = "".join(leader.ctl(*ask, f"?{page}").stdout
                             for page in range(self.number // (8 * 2048) + 1))
            seen = int.from_bytes(bytes.fromhex(result), "little")
            return [n for n in self.acknowledged if not seen >> n & 1]
        lines = leader.ctl("tail", "-g", "g", "--no-follow").stdout.splitlines()
        have = {int(line.split()[0]) for line in lines}
        first = 0
        if self.mode == "retain":
            first = max(int(leader.get("first")), int(leader.get("snapshot")) + 1)
        return [n for n, index in self.acknowledged.items() if index >= first and n not in have]

    def check(self):
        if missing := self.missing(self.leader()):
            raise Failure(f"{len(missing)} acknowledged commands are unreadable: {missing[:9]}")
        self.counts["checks"] += 1

    def restart(self, nodes, cut):
        self.counts["power cuts" if cut else "restarts"] += 1
        for node in nodes if cut else ():
            node.power(False)
        for node in nodes:
            node.down()
            if cut:
                node.power(True)
        time.sleep(5)
        for node in nodes:
            node.up(self.mode)

    def minute(self):
        fate = self.fate
        for node in self.nodes:
            if fate.random() < 1 / 15:
                self.counts["faults"] += 1
                node.damage(fate.randrange(4), fate.randrange(BLOCK, SIZE), fate.randbytes(512))
        event, one, cut = fate.random(), fate.choice(self.nodes), fate.random() < 0.5
        self.write()
        time.sleep(60)
        self.read_kernel_log()
        for node in self.nodes:
            if node.get("failed") != "none":
                raise Failure(f"node {node.id} has stopped")
        if event < 2 / 120:
            self.restart(self.nodes if event < 1 / 120 else [one], cut)
            self.check()
        if self.mode == "plain" and min(int(node.get("log_room")) for node in self.nodes) < 300000:
            self.check()
            self.new_group()

    def go(self, hours):
        self.new_group()
        for _ in range(hours * 60):
            self.minute()
        self.restart(self.nodes, False)
        self.check()
        if not self.counts["repairs"] or not self.counts["acknowledged"]:
            raise Failure("the run has tested nothing")


def main():
    hours, seed, modes = int(sys.argv[2]), int(sys.argv[3]), sys.argv[4:]
    nodes = [Node(number) for number in NODES]
    failed = False
    for mode in modes:
        soak = Soak(nodes, mode, seed)
        name = f"{mode}: {hours} hours with seed {seed} lose no command, and stop no node"
        try:
            soak.go(hours)
            print("ok -", name)
        except Failure as failure:
            failed = True
            soak.read_kernel_log()
            print(f"not ok - {name}", failure, *soak.recent, sep="\n# ")
        print("#", ", ".join(f"{count} {what}" for what, count in sorted(soak.counts.items())))
    for node in nodes:
        node.down()
    print(f"1..{len(modes)}")
    sys.exit(failed)


if __name__ == "__main__":
    main()
