# SPDX-License-Identifier: GPL-2.0
# The examples and helpers that the tour runs.

guest-programs: $(B)/example-start $(B)/example-once $(B)/example-follow
$(call guest_program,module-sessions,sessions.c)
$(call guest_program,module-gate.so,gate.c,,-shared)
$(call objects,plain,tests/module/progs/gate.c): FILE_FLAGS := -fPIC
