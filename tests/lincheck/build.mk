# SPDX-License-Identifier: GPL-2.0
# LINCHECK_SRC is the checker without its command line and its parser, as the simulator links it.
LINCHECK_SRC := $(addprefix tests/lincheck/,history.c model.c search.c explain.c print.c)

tools: $(B)/lincheck
$(call program,lincheck,plain,tests/lincheck/main.c tests/lincheck/text.c $(LINCHECK_SRC) $(TEXT_SRC))
