# SPDX-License-Identifier: GPL-2.0 OR MIT
# libraftko needs only libc.  The project's own programs link its objects.
RAFTKO_SRC := $(sort $(wildcard tools/libraftko/*.c))
RAFTKO_DEVICE_SRC := $(filter-out tools/libraftko/test_%,$(RAFTKO_SRC))
$(call objects,plain,$(RAFTKO_SRC)): FILE_FLAGS := -fPIC -fno-semantic-interposition
$(call objects,plain,tools/libraftko/unwind.c): FILE_FLAGS += -fexceptions

# nodelete, because a worker thread may outlive raftko_close().
RAFTKO_LINK := -shared -pthread -Wl,-soname,libraftko.so.0,-z,defs,-z,nodelete \
	-Wl,--version-script,tools/libraftko/raftko.map
$(call program,libraftko.so.0,plain,$(RAFTKO_SRC) tools/libraftko/raftko.map,$(RAFTKO_LINK))
$(B)/libraftko.so: $(B)/libraftko.so.0
	ln -sf libraftko.so.0 $@
$(B)/libraftko.a: $(call objects,plain,$(RAFTKO_SRC))
	rm -f $@
	$(AR) rcs $@ $^

.PHONY: library
library: $(B)/libraftko.so $(B)/libraftko.a
