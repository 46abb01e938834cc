# SPDX-License-Identifier: GPL-2.0
# User targets. What the module consists of is in Kbuild; how each tool is built
# is in the build.mk beside it. Everything built lives in build/.

VERSION	:= $(shell tools/raftctl/dist/version.sh)
PREFIX	?= /usr
SBINDIR	?= $(PREFIX)/sbin
MANDIR	?= $(PREFIX)/share/man
DESTDIR	?=
KDIR	?= $(firstword $(wildcard /lib/modules/$(shell uname -r)/build) \
	     $(lastword $(sort $(wildcard /usr/src/linux-headers-6.1.*-amd64))))
B	:= build
FAULTS	?=

CC	?= gcc
HOSTFLAGS := -std=gnu11 -D_GNU_SOURCE -Wall -Wextra -Wmissing-prototypes \
	-Wno-missing-field-initializers -g -DRAFT_VERSION='"$(VERSION)"'
# tools/lib first: its raft_env.h is the user-space twin of kmod/raft_env.h.
CPPFLAGS := -Itools/lib -Ikmod -Iuapi
SAN	:= -O1 -fsanitize=address,undefined -fno-sanitize-recover=all \
	-fno-omit-frame-pointer

# What is pure also runs in user space.
FORMAT_SRC := $(sort $(wildcard kmod/format/*.c))
DISK_SRC := $(filter kmod/format/disk%,$(FORMAT_SRC))
CORE_SRC := $(sort $(wildcard kmod/core/*.c)) $(FORMAT_SRC)
CORE_HDR := $(wildcard kmod/core/*.h kmod/format/*.h) tools/lib/raft_env.h tools/lib/raft_cipher.h
# The cipher of kmod/format/seal.c.
CORE_LIBS := -lsodium

# TOOLS, FUZZERS, UNIT_TESTS: filled by the build.mk files.
.PHONY: all module tools sim fuzzers check check-long demo shell figures bench hold profile style clean \
	distclean install tools-install modules_install dkms-install deb deb-module help
all: module tools

# Sorted, for one uses what another defined: the simulator links lincheck.
# What the tools have is used by the tests, and by tools that come later.
include $(sort $(wildcard tools/*/build.mk tools/lab/run/build.mk)) $(sort $(wildcard tests/*/build.mk))

help:
	@echo "make              module (for KDIR) and tools, in build/"
	@echo "make demo         a cluster in virtual machines; VMS=3: one each"
	@echo "make check        the tests; check-long: the slow ones"
	@echo "make shell        a running cluster to play with"
	@echo "make sim          the simulator, tools/sim/raft-sim"
	@echo "make figures      latency, throughput, fail-over time"
	@echo "make bench        raft.ko beside libraft, etcd and the limits; SHORT=1"
	@echo "make hold         which heartbeat keeps a leader under stress; SHORT=1"
	@echo "make profile      where the processor time goes"
	@echo "make install      module, tools, man pages, units; dkms-install; etcd-install"
	@echo "make deb          Debian packages of module and tools, in build/deb"
	@echo "make deb-module   the module built for one kernel; KVER=..."
	@echo "make distclean    also empties the cache, $${RAFT_CACHE:-~/.cache/raft}"
	@echo "demo, shell, check, figures, bench, hold, profile: as root; they install Debian packages"

# The module is built in a copy, so that several kernels do not share objects.
module:
	+@RAFT_MODULE_VERSION="$(VERSION)" tools/lab/module.sh --kdir "$(KDIR)" --out $(B)/module \
		$(if $(FAULTS),--faults)

tools: $(TOOLS)
fuzzers: $(FUZZERS)
# The binary is where people look for it, and is built where all is built.
sim: $(B)/raft-sim
	@ln -sf ../../$(B)/raft-sim tools/sim/raft-sim

check:
	@tests/check.sh
check-long:
	@tests/check.sh --long
style:
	@tests/style.sh
demo:
	@VMS="$(VMS)" tools/lab/demo.sh
shell:
	@tools/lab/shell.sh
figures:
	@tests/module/figures.sh
bench:
	@tools/bench/bench.sh
hold:
	@tools/bench/hold.sh
profile:
	@tools/bench/profile.sh

install: modules_install tools-install
modules_install: module
	$(MAKE) -C "$(KDIR)" M="$(CURDIR)/$(B)/module" \
		INSTALL_MOD_PATH="$(DESTDIR)" INSTALL_MOD_DIR=updates modules_install
	# Debian's headers have no System.map, without which kbuild skips depmod.
	[ -n "$(DESTDIR)" ] || depmod -a "$$(modinfo -F vermagic $(B)/module/raft.ko | cut -d' ' -f1)"
tools-install: tools
	install -D -m 755 $(B)/raftctl $(DESTDIR)$(SBINDIR)/raftctl
	install -D -m 755 $(B)/raftdump $(DESTDIR)$(SBINDIR)/raftdump
	install -D -m 644 uapi/linux/raft.h $(DESTDIR)$(PREFIX)/include/linux/raft.h
	install -d $(DESTDIR)$(MANDIR)/man8 $(DESTDIR)$(MANDIR)/man5 $(DESTDIR)$(MANDIR)/man4
	install -m 644 tools/raftctl/raftctl.8 tools/raftdump/raftdump.8 $(DESTDIR)$(MANDIR)/man8
	install -m 644 tools/raftctl/raft.conf.5 $(DESTDIR)$(MANDIR)/man5
	install -m 644 tools/raftctl/raft.4 $(DESTDIR)$(MANDIR)/man4
	[ -d "$(DESTDIR)/etc/raft" ] || install -d -m 700 "$(DESTDIR)/etc/raft"
	tools/raftctl/dist/install.sh "$(DESTDIR)" "$(PREFIX)" "$(SBINDIR)"
dkms-install:
	tools/raftctl/dist/dkms-install.sh "$(DESTDIR)" "$(VERSION)"
# Debian packages, in build/deb.
deb:
	@tools/raftctl/dist/deb.sh "$(VERSION)"
# For machines without a compiler, in build/deb-module. KVER=...: for another kernel than this one's.
deb-module:
	+@tools/raftctl/dist/deb.sh "$(VERSION)" "$(if $(KVER),/lib/modules/$(KVER)/build,$(KDIR))"

clean:
	rm -rf $(B) tools/sim/raft-sim
distclean: clean
	rm -rf "$${RAFT_CACHE:-$$HOME/.cache/raft}"
