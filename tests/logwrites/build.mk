# SPDX-License-Identifier: GPL-2.0
# Crash consistency (tests/module/suites/logwrites.sh): the clients, and the replay of a recording.
$(call program,logwrites-load,plain,tests/logwrites/load.c tools/lib/ioc.c,-pthread)
$(call program,logwrites,plain,$(addprefix tests/logwrites/,logwrites.c judge.c recording.c) $(DISK_SRC))
