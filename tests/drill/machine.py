# SPDX-License-Identifier: GPL-2.0
"""A machine of the drill, and the shell script that records all that is done to it.

A process costs 20 ms in the guest, so the drill reads sysfs and handles files by itself.
"""
import contextlib
import ctypes
import fcntl
import os
import re
import select
import shlex
import shutil
import signal
import time
from collections import namedtuple

from setups import DEVICE, endpoint

SHARED = "/run/drill"       # the working directory, on all machines
HUNG = 124                  # the status of a command that ran out of time, as from timeout(1)
BYSTANDERS = ("demo.eu.", "demo.password", "demo.left-")    # files that are no part of the node
FULL_LOG = 32768            # bytes of room
LOOP_CLR_FD = 0x4c01
LIBC = ctypes.CDLL(None, use_errno=True)

Result = namedtuple("Result", "status out text")    # text is stdout and stderr
Member = namedtuple("Member", "address flags")      # an IP address, and the words from sysfs


def libc(function, *args):
    if getattr(LIBC, function)(*args):
        raise OSError(ctypes.get_errno(), function)


def read(path):
    """Return the text of a small file, or "" if it is missing."""
    try:
        fd = os.open(path, os.O_RDONLY)
        try:
            return os.read(fd, 65536).decode(errors="replace").strip()
        finally:
            os.close(fd)
    except OSError:
        return ""


def wait(pid, seconds):
    """Return a child's exit status, or minus its fatal signal.  Kill it if it takes too long."""
    fd = os.pidfd_open(pid)
    ended = select.select([fd], [], [], seconds)[0]
    os.close(fd)
    if not ended:
        os.killpg(pid, signal.SIGKILL)
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    return status if ended else HUNG


def start(line, out, err):
    """Start a command line.  Variables, <FILE and >FILE need no shell."""
    words = ["sh", "-c", line] if re.search(r"[|;&$*]|[<>] |\S>", line) else shlex.split(line)
    env = dict(os.environ)
    while "=" in words[0]:
        env.update([words.pop(0).split("=", 1)])
    files = [(os.POSIX_SPAWN_DUP2, out, 1), (os.POSIX_SPAWN_DUP2, err, 2)]
    while words[-1].startswith(("<", ">")):
        word = words.pop()
        fd, flags = (0, 0) if word[0] == "<" else (1, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        files.append((os.POSIX_SPAWN_OPEN, fd, word[1:], flags, 0o600))
    return os.posix_spawnp(words[0], words, env, file_actions=files, setsid=True,
                           setsigdef=(signal.SIGINT, signal.SIGPIPE))


class Script:
    """Acts outside the machines, and records each action as a line of shell."""

    def __init__(self):
        self.lines = []

    def add(self, line):
        self.lines.append(line)

    def note(self, text):
        self.lines += [f"#   {line}" for line in text.splitlines()]

    def sleep(self, seconds):
        time.sleep(seconds)
        if self.lines[-1].startswith("sleep "):
            seconds += float(self.lines.pop().split()[1])
        self.add(f"sleep {seconds:g}")

    def capture(self, line, seconds, quiet=False):
        files = os.memfd_create("out"), os.memfd_create("err")
        return self.collect(start(line, *files), files, seconds, quiet)

    def collect(self, pid, files, seconds, quiet=False):
        status = wait(pid, seconds)
        out, err = (os.pread(fd, os.fstat(fd).st_size, 0).decode(errors="replace") for fd in files)
        for fd in files:
            os.close(fd)
        self.note(("" if quiet else out) + err + (f"[exit {status}]" if status else ""))
        return Result(status, out, out + err)

    def run(self, line):
        """Run a command that sets the stage, and so must succeed."""
        self.add(line)
        result = self.capture(line, 60)
        assert not result.status, result.text

    def cat(self, sources, target):
        self.add(f"cat {' '.join(sources)} >{target}")
        with open(target, "w") as file:
            file.writelines(read(path) + "\n" for path in sources)

    def write(self, target, lines):
        self.add(f"printf '%s\\n' {shlex.join(lines)} >{target}")
        with open(target, "w") as file:
            file.writelines(line + "\n" for line in lines)

    def mkdir(self, *folders):
        self.add(f"mkdir {' '.join(folders)}")
        for folder in folders:
            os.mkdir(folder)

    def copy(self, source, target):
        self.add(f"cp -p {source} {target}")
        shutil.copy2(source, target)

    def remove(self, paths):
        if paths:
            self.add(f"rm {' '.join(paths)}")
        for path in paths:
            os.unlink(path)

    def empty(self, *folders):
        self.add("rm -rf " + " ".join(f"{folder}/*" for folder in folders))
        for entry in [entry for folder in folders for entry in os.scandir(folder)]:
            (shutil.rmtree if entry.is_dir() else os.unlink)(entry.path)


class Machine:
    def __init__(self, number, script, network):
        self.number, self.script, self.network = number, script, network
        self.address = network.address(number)
        self.root = f"/mnt/drill/m{number}"
        self.etc, self.lib, self.state = (f"{SHARED}/m{number}/{x}"
                                          for x in ("etc", "lib", "state"))
        self.device = os.path.exists(self.root + DEVICE) and os.readlink(self.root + DEVICE)
        self.sysfs = f"{self.root}/sys/class/raft/demo"
        self.own = [os.open(x, os.O_RDONLY) for x in (f"/run/netns/n{number}", self.root)]
        self.outside = [os.open(x, os.O_RDONLY) for x in ("/proc/self/ns/net", "/")]
        self.daemons = []
        self.is_copy = False        # it has a copy of another machine's disk
        self.is_full = False        # /var/lib/raft has no space
        self.holds = 0              # its disk has the committed entries up to this index

    def __str__(self):
        return f"machine {self.number}"

    @contextlib.contextmanager
    def inside(self):
        """Within this context, paths and new sockets are the machine's.  It does not nest."""
        def enter(net, root):
            libc("setns", net, 0)
            os.fchdir(root)
            os.chroot(".")
            os.chdir(SHARED)
        enter(*self.own)
        try:
            yield
        finally:
            enter(*self.outside)

    def run(self, line, seconds=200, quiet=False):
        """Run a command line, and check no rule.  With quiet, the script omits its stdout."""
        self.script.add(f"shell_on {self.number} {shlex.quote(line)}")
        at = len(self.script.lines) - 1
        with self.inside():
            result = self.script.capture(line, seconds, quiet)
        if result.status == HUNG:
            self.script.lines[at] = f"shell_on {self.number} " + shlex.quote(
                f"timeout -s KILL {seconds} sh -c {shlex.quote(line)}")
        return result

    def begin(self, line):
        """Start a command line, and return the function that waits for its Result."""
        def finish():
            self.script.add(f"wait $job{self.number}")
            return self.script.collect(pid, files, 200)

        self.script.add(f"shell_on {self.number} {shlex.quote(line)} & job{self.number}=$!")
        files = os.memfd_create("out"), os.memfd_create("err")
        with self.inside():
            pid = start(line, *files)
        return finish

    def spawn(self, line):
        """Start a daemon, and return its pid.  A failure's script ends with the daemons' output."""
        self.script.add(f"shell_on {self.number} {shlex.quote(line)} &")
        with self.inside(), open(f"daemons.{self.number}", "a") as log:
            self.daemons.append(start(line, log.fileno(), log.fileno()))
        return self.daemons[-1]

    def kill_daemons(self):
        if self.daemons:
            self.script.add(f"kill_daemons {self.number}")
        while self.daemons:
            with contextlib.suppress(ProcessLookupError, ChildProcessError):
                wait(self.daemons.pop(), 0)

    def runs(self):
        return os.access(self.sysfs, os.F_OK)

    def show(self, name):
        """Return a file of the node's sysfs folder, or "" if the node is stopped."""
        return read(f"{self.sysfs}/{name}")

    def value(self, name):
        return int(self.show(name) or "0", 0)

    def is_log_full(self):
        return int(self.show("log_room") or FULL_LOG) < FULL_LOG

    def members(self):
        """Return this node's member list, by id."""
        ids = sorted(map(int, os.listdir(f"{self.sysfs}/peers"))) if self.runs() else []
        # The folder of a removed member lingers for a moment, but its files cannot be read.
        return {i: Member(self.show(f"peers/{i}/address").rpartition(":")[0].strip("[]"), flags)
                for i in ids if (flags := self.show(f"peers/{i}/flags").split())}

    def setting(self, key):
        found = re.search(rf"^{key} = (.*)", read(f"{self.etc}/demo.conf"), re.M)
        return found[1] if found else ""

    def group(self):
        """Return the group id in the machine's configuration, or 0."""
        return int(self.setting("Id") or "0", 0)

    def peers(self):
        """Return the endpoints in the [Peer] sections of the configuration, by node id."""
        found = re.findall(r"^\[Peer]\nId = (\d+)\nAddress = (.*)", read(f"{self.etc}/demo.conf"),
                           re.M)
        return {int(node): address for node, address in found}

    def node(self):
        """Return the node id in the machine's configuration, or 0."""
        if (node := self.setting("Node")) or not self.peers():
            return int(node or "0")
        # The address would name another node while two machines trade their addresses.
        last = re.search(r" node (\d+) ", read(f"{self.etc}/demo.place"))
        return int(last[1]) if last else self.number

    def own_endpoint(self):
        """Return the node's own address and port, as its configuration has them."""
        return self.setting("Listen") or self.peers().get(self.node())

    def log(self):
        log = self.setting("Log") or "/var/lib/raft/%g.log"
        return log.replace("%g", "demo").replace("%n", str(self.node()))

    def files(self, *folders):
        """Return the node's files in these folders, by default in all, as paths from outside."""
        return [path for folder in folders or (self.etc, self.lib)
                for name in sorted(os.listdir(folder)) if not name.startswith(BYSTANDERS)
                for path in (self.files(f"{folder}/{name}") if name == "snapshots"
                             else [f"{folder}/{name}"])
                if not (name == "demo.place" and "\nleft " in read(path))]

    def is_device_written(self):
        if not self.device:
            return False
        with open(self.device, "rb", 0) as device:
            return bool(device.read(20480).strip(b"\0"))

    def erase_device(self):
        if self.is_device_written():
            self.script.run(f"blkdiscard -fz {self.root}{DEVICE}")

    def release_device(self):
        """Have the loop device end with its last user."""
        if self.device:
            with open(self.device, "rb", 0) as device:
                fcntl.ioctl(device, LOOP_CLR_FD)

    def is_blank(self):
        return not self.files() and not self.is_device_written()

    def copy_to(self, other):
        for path in self.files():
            self.script.copy(path, path.replace(f"/m{self.number}/", f"/m{other.number}/"))
        other.is_copy = True

    def set_address(self, address):
        """Renumber the machine, but leave its configuration alone."""
        prefix = self.network.prefix
        self.run(f"ip addr del {self.address}/{prefix} dev eth0; "
                 f"ip addr add {address}/{prefix} dev eth0{self.network.options}")
        self.address = address

    def edit_address(self):
        """Put the machine's address into its configuration."""
        if old := self.own_endpoint():
            text = read(f"{self.etc}/demo.conf").replace(old, endpoint(self.address))
            self.script.write(f"{self.etc}/demo.conf", text.splitlines())

    def set_full(self, full):
        space = os.statvfs(self.lib)
        size = max(space.f_blocks - space.f_bfree, 1) * space.f_frsize if full else "200M"
        self.script.run(f"mount -n -o remount,size={size} {self.lib}")
        self.is_full = full

    def crash(self):
        self.script.add(f"crash {self.number}")
        with open(f"/sys/kernel/debug/raft/{os.fstat(self.own[0]).st_ino}-demo/fault", "w") as hook:
            hook.write("crash\n")
