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
	tests/sim/sim_bugs.h tests/sim/sim_bugs.c \
	$(GROUP_SOURCES) $(CCSDCORE_SOURCES) $(FDOM_SOURCES) $(QDISKCORE_SOURCES) $(CMANDCORE_SOURCES) \
	$(DLMCORE_SOURCES) $(FENCE_PLAN_SOURCES)
nodist_hasim_bugs_SOURCES = $(RG_PLANTED_SOURCES)
hasim_bugs_CPPFLAGS = $(AM_CPPFLAGS) $(SIM_CPPFLAGS) -DCLU_PLANTED_BUGS
hasim_bugs_LDADD = libsim.la
TESTS += tests/sim/planted.sh
EXTRA_DIST += tests/sim/planted.sh
