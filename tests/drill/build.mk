# SPDX-License-Identifier: GPL-2.0
$(B)/drill-interrupt.so: tests/drill/interrupt.c
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) $(HOSTFLAGS_EXTRA) -O2 -shared -fPIC -o $@ $< -ldl

$(B)/drill-server: tests/drill/server.c
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) $(HOSTFLAGS_EXTRA) -O2 -o $@ $<

.PHONY: drill
drill:
	+@WORKLOAD="$(WORKLOAD)" SETUP="$(SETUP)" tests/drill/run.py $(or $(SEEDS),1-10)
guest-programs: $(B)/drill-interrupt.so $(B)/drill-server
