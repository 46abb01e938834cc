# SPDX-License-Identifier: GPL-2.0
# The product's targets. Kbuild lists the module's files, and each program has a build.mk beside
# its sources. tests/build.mk adds the developers' targets. Everything is built in build/.

VERSION	:= $(shell tools/dist/version.sh)
PREFIX	?= /usr
SBINDIR	?= $(PREFIX)/sbin
MANDIR	?= $(PREFIX)/share/man
# lib64 where the C library is there, as on RHEL.
LIBC	= $(realpath $(shell $(CC) -print-file-name=libc.so))
LIBDIR	?= $(PREFIX)/$(if $(filter %/lib64/libc.so,$(LIBC)),lib64,lib)
# By default, where the system's python3 looks for packages under PREFIX.
PYTHONDIR ?=
MODULEDIR ?= /lib/modules
DESTDIR	?=
# A container lacks the running kernel's headers, so fall back to the newest that are installed.
HEADERS	= $(wildcard $(addsuffix /Module.symvers,/lib/modules/*/build /usr/src/kernels/* /usr/src/linux-headers-*))
KDIR	?= $(or $(wildcard /lib/modules/$(shell uname -r)/build), \
	     $(shell printf '%s\n' $(HEADERS:/Module.symvers=) | sort -V | tail -n 1))
B	:= build
FAULTS	?=

# CFLAGS, CPPFLAGS and LDFLAGS are the user's. They apply to the programs, not to the module.
CC	?= gcc
HOSTFLAGS := -std=gnu11 -D_GNU_SOURCE -Wall -Wextra -Wmissing-prototypes \
	-Wno-missing-field-initializers -g
# tools/lib/env comes before kmod: both have a raft_env.h.
INCLUDES := -Itools/lib/env -Itools/lib -Itools/libraftko -Ikmod -Iuapi

.PHONY: all module programs tools help install modules_install tools-install etcd-install \
	dkms-install upgrade-check uninstall html deb deb-module rpm clean distclean FORCE
# The programs come first, because they also build without kernel headers.
all: programs module

help::
	@echo "make              the module (for KDIR), raftctl, raftdump, raft-etcd and libraftko, in build/"
	@echo "make install      module, tools, library, man pages, units; also: dkms-install, etcd-install"
	@echo "make uninstall    removes them again; configuration, keys and logs stay"
	@echo "make html         the manual, with the man pages, in build/html"
	@echo "make deb          Debian packages of module and tools, in build/deb"
	@echo "make deb-module   the module built for one kernel; KVER=..."
	@echo "make rpm          RPM packages of module and tools, in build/rpm"
	@echo "make distclean    removes build/ and the tests' cache, $${RAFT_CACHE:-~/.cache/raft}"

include $(patsubst %,tools/%/build.mk,lib libraftko raftctl raftdump etcd)
programs: $(B)/raftctl $(B)/raftdump $(B)/raft-etcd library
# The developers' tools add themselves.
tools: programs
-include tests/build.mk

module:
	+@tools/dist/module.sh . "$(KDIR)" $(B)/module RAFT_MODULE_VERSION="$(VERSION)" \
		$(if $(FAULTS),FAULTS=1) $(if $(SEPARATE),SEPARATE=1)
	@kver=$(MODULE_KVER); [ "$${kver:-$$(uname -r)}" = "$$(uname -r)" ] || \
		echo "raft.ko is built for Linux $$kver, but this machine runs $$(uname -r). To load it here, build with that kernel's headers."

INSTALL_FILES = DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" SBINDIR="$(SBINDIR)" MANDIR="$(MANDIR)" \
	LIBDIR="$(LIBDIR)" PYTHONDIR="$(PYTHONDIR)" MODULEDIR="$(MODULEDIR)" VERSION="$(VERSION)" \
	B=$(B) tools/dist/install.sh

# debian/rules installs each part into a package of its own, with PARTS=NAME.
INSTALL_PARTS := $(if $(filter command,$(origin PARTS)),$(PARTS),tools library library_dev python_package)

install: modules_install tools-install
modules_install tools-install etcd-install dkms-install: upgrade-check
upgrade-check:
	@[ -n "$(DESTDIR)" ] || [ ! -e "$(SBINDIR)/raftctl" ] || tools/dist/upgrade-check.sh upgrade
MODULE_KVER = $$(PATH=$$PATH:/sbin modinfo -F vermagic $(B)/module/raft.ko | cut -d' ' -f1)
modules_install: module
	@kver=$(MODULE_KVER); set -e; \
	tools/dist/module-install.sh $(B)/module/raft.ko "$(KDIR)" \
		"$(DESTDIR)$(MODULEDIR)/$${kver:?modinfo failed}/updates/raft.ko"; \
	[ -n "$(DESTDIR)" ] || PATH=$$PATH:/sbin depmod -a "$$kver"; \
	echo "raft.ko is installed for Linux $$kver only. make dkms-install covers future kernels."
	@[ -n "$(DESTDIR)" ] || ! PATH=$$PATH:/sbin dkms status -m raft 2>/dev/null | grep ^raft >&2 || \
		echo "warning: DKMS has its own raft.ko, which modprobe may prefer, and which future kernels get. Replace it with make dkms-install." >&2
tools-install: $(B)/raftctl $(B)/raftdump library
	@$(INSTALL_FILES) install $(INSTALL_PARTS)
etcd-install: $(B)/raft-etcd
	@$(INSTALL_FILES) install etcd
dkms-install:
	tools/dist/dkms/install.sh "$(DESTDIR)" "$(VERSION)"
uninstall:
	@$(INSTALL_FILES) uninstall $(INSTALL_PARTS) etcd module

html:
	rm -rf $(B)/html
	Documentation/sphinx/build.py $(B)/html "$(VERSION)"

# Debian packages, in build/deb.
deb:
	@tools/dist/deb.sh "$(VERSION)"
# For machines without a compiler, in build/deb-module. KVER=...: for another kernel than this one's.
deb-module:
	+@tools/dist/deb.sh "$(VERSION)" "$(if $(KVER),/lib/modules/$(KVER)/build,$(KDIR))"
rpm:
	@tools/dist/rpm.sh "$(VERSION)"

clean:
	rm -rf $(B) tools/sim/raft-sim
distclean: clean
	rm -rf "$${RAFT_CACHE:-$$HOME/.cache/raft}"
