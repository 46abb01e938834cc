#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# languages.sh - builds a program around each snippet of the page "Any language", with Debian's
# compilers, and has languages-guest.sh run them. TAP on stdout.
#
# Each program proposes the contents of the file "command". It then prints the log, and exits after
# a command of the same length. Given an argument, it instead makes the calls that the page warns
# of. The Node program with the argument "exit" reads until the file "fifo" ends.
set -eu -o pipefail
cd "$(dirname "$0")/../../.."
top=$PWD
tools/lab/deps.sh languages >&2
mkdir -p build/languages
cd build/languages

snippet() {
	awk -v title="$1" '/^=+$/ { inside = last == title } inside && sub(/^    /, ""); { last = $0 }' \
		"$top/Documentation/use/languages.rst"
}

cat >shell.sh <<END
[ \$# = 0 ] || exec cat command >/dev/raft-demo/log
raftctl() { "\$RAFT_TOOLS/raftctl" "\$@" --no-follow --raw; }
$(snippet Shell)
END

cat >c.c <<END
$(printf '#include <%s.h>\n' err errno fcntl stdio stdlib unistd linux/raft)
static char command[RAFT_COMMAND_MAX + 1];
static size_t len;

static void handle(int flags, const char *data, size_t n)
{
	fwrite(data, 1, n, stdout);
	if (flags || n == len)
		exit(flags);
}

int main(int argc, char **argv)
{
	len = fread(command, 1, RAFT_COMMAND_MAX, fopen("command", "r"));
	if (argc > 1)
		return fprintf(fopen("/dev/raft-demo/log", "w"), "x%s", command + 1) < 0;
$(snippet C)
}
END

cat >python.py <<END
import json, sys
command = open("command", "rb").read()
def handle(flags, data):
    sys.stdout.buffer.write(data)
    if flags or len(data) == len(command):
        sys.exit(flags)
if sys.argv[1:]:
    with open("/dev/raft-demo/log", "w") as log:
        sys.exit(json.dump(list(range(9999)), log))
$(snippet Python)
END

cat >follow.py <<END
command = b"first"
def handle(flags, data):
    print(f"{flags}:{data.decode()}", flush=True)
$(snippet Python)
END

cat >go.go <<END
package main
import ("bufio"; "encoding/binary"; "errors"; "os"; "syscall"; "time")
var command, _ = os.ReadFile("command")

func handle(flags uint32, data []byte) {
	os.Stdout.Write(data)
	if flags != 0 || len(data) == len(command) {
		os.Exit(int(flags))
	}
}

func snippet() error {
$(snippet Go)
}

func main() {
	if len(os.Args) == 1 {
		panic(snippet())
	}
	log, _ := os.OpenFile("/dev/raft-demo/log", os.O_RDWR, 0)
	log.SetWriteDeadline(time.Now().Add(time.Second))
	buffered := bufio.NewWriter(log)
	buffered.WriteString("5")
	buffered.WriteString("7")
	if err := buffered.Flush(); err != nil {
		panic(err)
	}
}
END

cat >rust.rs <<END
use std::{fs::File, io::{stdout, Read, Write}};

fn main() -> std::io::Result<()> {
    let command = &std::fs::read("command")?;
    let handle = |flags: usize, data: &[u8]| {
        stdout().write_all(data).and(stdout().flush()).unwrap();
        if flags != 0 || data.len() == command.len() {
            std::process::exit(flags as i32);
        }
    };
    if std::env::args().len() > 1 {
        return writeln!(File::create("/dev/raft-demo/log")?, "add {}", command.len());
    }
$(snippet Rust)
}
END

cat >Snippet.java <<END
$(printf 'import java.%s.*;\n' io nio nio.file util)
class Snippet {
    static byte[] command;

    static void handle(int flags, byte[] data) throws IOException {
        System.out.write(data);
        System.out.flush();
        if (flags != 0 || data.length == command.length)
            System.exit(flags);
    }

    public static void main(String[] args) throws IOException {
        command = Files.readAllBytes(Path.of("command"));
        if (args.length > 0) {
            Files.write(Path.of("/dev/raft-demo/log"), command);
            return;
        }
$(snippet Java)
    }
}
END

cat >node.mjs <<END
import fs from "fs";
const command = fs.readFileSync("command");
function handle(flags, data) {
    fs.writeSync(1, data);
    if (flags || data.length == command.length && process.argv[2] != "exit")
        process.exit(flags);
}
if (process.argv[2] == "exit")
    fs.promises.readFile("fifo").then(() => process.exit(0));
else if (process.argv[2])
    process.exit(await fs.promises.writeFile("/dev/raft-demo/log", command));
$(snippet Node)
END

/usr/bin/gcc -Wall -Werror -O2 -I"$top/uapi" -o c c.c
env -u GOROOT GOCACHE="$PWD/go-cache" /usr/bin/go build -o go go.go
/usr/bin/rustc --edition 2021 -D warnings -o rust rust.rs
/usr/bin/javac Snippet.java
cd "$top"
exec tools/lab/boot.sh tests/module/suites/languages-guest.sh
