# SPDX-License-Identifier: GPL-2.0-or-later
noinst_PROGRAMS += hasim
hasim_SOURCES = tests/sim/hasim_main.c tests/sim/hasim_explore.c tests/sim/hasim_explore.h \
	tests/sim/hasim_script.c tests/sim/hasim_script.h
hasim_CPPFLAGS = $(AM_CPPFLAGS) $(SIM_CPPFLAGS)
hasim_LDADD = libsim.la
TESTS += tests/sim/explore.sh tests/sim/workers.sh tests/sim/compilers.sh tests/sim/scripts.sh tests/sim/cases.sh
EXTRA_DIST += tests/sim/explore.sh tests/sim/workers.sh tests/sim/compilers.sh tests/sim/scripts.sh tests/sim/cases.sh

EXTRA_DIST += tests/sim/cases

# Which branches of the cores the simulator takes; builds hasim once more, for gcov.
EXTRA_DIST += tests/sim/branches.py
.PHONY: branches
branches:
	$(srcdir)/tests/sim/branches.py --build branches $(BRANCHES_ARGS)

# The cores a second time, with the planted bugs: they stand before the library that holds those without.
noinst_PROGRAMS += hasim_bugs
hasim_bugs_SOURCES = tests/sim/hasim_bugs_main.c tests/sim/hasim_script.c tests/sim/hasim_script.h \
	tests/sim/sim_bugs.h tests/sim/sim_bugs.c tests/sim/rg_bugs.h tests/sim/fenced_bugs.h \
	$(GROUP_SOURCES) $(CCSDCORE_SOURCES) $(QDISKCORE_SOURCES) $(CMANDCORE_SOURCES) \
	$(DLMCORE_SOURCES)
nodist_hasim_bugs_SOURCES = $(RG_PLANTED_SOURCES) $(FDOM_PLANTED_SOURCES)
hasim_bugs_CPPFLAGS = $(AM_CPPFLAGS) $(SIM_CPPFLAGS) -I$(srcdir)/tests/sim -DCLU_PLANTED_BUGS
hasim_bugs_LDADD = libsim.la
TESTS += tests/sim/planted.sh
EXTRA_DIST += tests/sim/planted.sh

check_PROGRAMS += hasim_pair hasim_pair_bugs
hasim_pair_SOURCES = tests/sim/hasim_pair_main.c $(SIM_PAIR_SOURCES)
hasim_pair_CPPFLAGS = $(SIM_PAIR_CPPFLAGS)
hasim_pair_LDADD = $(SIM_PAIR_LIBS)
hasim_pair_bugs_SOURCES = $(hasim_pair_SOURCES)
nodist_hasim_pair_bugs_SOURCES = planted/pulse_core.c
hasim_pair_bugs_CPPFLAGS = $(SIM_PAIR_CPPFLAGS)
hasim_pair_bugs_LDADD = $(SIM_PAIR_LIBS)
planted/pulse_core.c: tests/sim/mutate.awk tests/sim/pulse_bugs.mutations agents/lvs/core/pulse_core.c
	$(AM_V_GEN)$(MKDIR_P) planted && $(AWK) -f $(srcdir)/tests/sim/mutate.awk $(srcdir)/tests/sim/pulse_bugs.mutations \
		$(srcdir)/agents/lvs/core/pulse_core.c >$@.new && mv $@.new $@
CLEANFILES += planted/pulse_core.c
TESTS += tests/sim/pair.sh
EXTRA_DIST += tests/sim/pair.sh tests/sim/pulse_bugs.mutations
