# SPDX-License-Identifier: GPL-2.0-or-later
HASIM_CPPFLAGS = $(SIM_CPPFLAGS) -I$(srcdir)/tests/sim/workload -I$(srcdir)/tests/sim/script
# EXTRA: only the programs that need it build it.
EXTRA_LIBRARIES = libhasim.a
CLEANFILES += libhasim.a
libhasim_a_SOURCES = \
	tests/sim/workload/sim_clients.c tests/sim/workload/sim_clients.h \
	tests/sim/workload/sim_cmand_faults.c \
	tests/sim/workload/sim_conf.c tests/sim/workload/sim_conf.h \
	tests/sim/workload/sim_conf_change.c \
	tests/sim/workload/sim_conf_qdisk.c \
	tests/sim/workload/sim_conf_rm.c \
	tests/sim/workload/sim_copy_faults.c \
	tests/sim/workload/sim_deaf_faults.c \
	tests/sim/workload/sim_dlm_faults.c \
	tests/sim/workload/sim_edit.c tests/sim/workload/sim_edit.h \
	tests/sim/workload/sim_edit_draw.c \
	tests/sim/workload/sim_edit_vet.c \
	tests/sim/workload/sim_extras.h \
	tests/sim/workload/sim_faults.c tests/sim/workload/sim_faults.h \
	tests/sim/workload/sim_gnbd_faults.c \
	tests/sim/workload/sim_machines.c tests/sim/workload/sim_machines.h \
	tests/sim/workload/sim_machines_soft.c tests/sim/workload/sim_machines_soft.h \
	tests/sim/workload/sim_pair_faults.c tests/sim/workload/sim_pair_faults.h \
	tests/sim/workload/sim_room_faults.c \
	tests/sim/workload/sim_placement.c tests/sim/workload/sim_placement.h \
	tests/sim/workload/sim_plan.c tests/sim/workload/sim_plan.h \
	tests/sim/workload/sim_plan_draw.c \
	tests/sim/workload/sim_requests.c tests/sim/workload/sim_requests.h \
	tests/sim/workload/sim_requests_bad.c \
	tests/sim/workload/sim_requests_ccs.c \
	tests/sim/workload/sim_requests_fence.c \
	tests/sim/workload/sim_sign_faults.c tests/sim/workload/sim_early_faults.c \
	tests/sim/workload/sim_watchdog_faults.c \
	tests/sim/script/sim_expect.c tests/sim/script/sim_expect.h \
	tests/sim/script/sim_fault_text.c tests/sim/script/sim_fault_text.h \
	tests/sim/script/sim_history.c tests/sim/script/sim_history.h \
	tests/sim/script/sim_script.c tests/sim/script/sim_script.h \
	tests/sim/script/sim_shrink.c tests/sim/script/sim_shrink.h
libhasim_a_CPPFLAGS = $(AM_CPPFLAGS) $(HASIM_CPPFLAGS)
libhasim_a_AR = $(AR) cr

noinst_PROGRAMS += hasim
hasim_SOURCES = tests/sim/hasim_main.c tests/sim/hasim_explore.c tests/sim/hasim_explore.h \
	tests/sim/hasim_script.c tests/sim/hasim_script.h
hasim_CPPFLAGS = $(AM_CPPFLAGS) $(HASIM_CPPFLAGS)
hasim_LDADD = libhasim.a libsim.la
TESTS += tests/sim/explore.sh tests/sim/workers.sh tests/sim/compilers.sh tests/sim/scripts.sh tests/sim/cases.sh
EXTRA_DIST += tests/sim/explore.sh tests/sim/workers.sh tests/sim/compilers.sh tests/sim/scripts.sh tests/sim/cases.sh

EXTRA_DIST += tests/sim/cases

# Which branches of the cores the simulator takes; builds hasim once more, for gcov.
EXTRA_DIST += tests/sim/branches.py
.PHONY: branches
branches:
	$(srcdir)/tests/sim/branches.py --build branches $(BRANCHES_ARGS)

# Copies of the cores' files, with the planted bugs. The linker takes them in place of the libraries' files.
DLM_PLANTED_SOURCES = planted/dlm_core.c planted/dlm_dir.c planted/dlm_grant.c planted/dlm_master.c planted/dlm_owner.c \
	planted/dlm_peer.c planted/dlm_recover.c planted/dlm_route.c planted/dlm_tally.c planted/dlm_waits.c
CORE_PLANTED_SOURCES = $(DLM_PLANTED_SOURCES) planted/clu_group.c planted/clu_group_admit.c planted/clu_group_tell.c \
	planted/ccsd_agree.c planted/ccsd_disk.c planted/ccsd_request.c planted/ccsd_state.c \
	planted/cmand_agree.c planted/cmand_say.c \
	planted/qdisk_core.c planted/qdisk_heuristics.c planted/qdisk_peers.c planted/qdisk_take.c planted/qdisk_vote.c
$(CORE_PLANTED_SOURCES): tests/sim/mutate.awk tests/sim/core_bugs.mutations \
		$(GROUP_SOURCES) $(CCSDCORE_SOURCES) $(QDISKCORE_SOURCES) $(CMANDCORE_SOURCES) $(DLMCORE_SOURCES)
	$(AM_V_GEN)$(MKDIR_P) planted && $(AWK) -f $(srcdir)/tests/sim/mutate.awk $(srcdir)/tests/sim/core_bugs.mutations \
		"$$(find $(srcdir)/lib $(srcdir)/ccsd $(srcdir)/cman $(srcdir)/dlm -name $(@F))" >$@.new && mv $@.new $@
CLEANFILES += $(CORE_PLANTED_SOURCES)
EXTRA_DIST += tests/sim/core_bugs.mutations

noinst_PROGRAMS += hasim_bugs
hasim_bugs_SOURCES = tests/sim/hasim_bugs_main.c tests/sim/hasim_script.c tests/sim/hasim_script.h \
	tests/sim/sim_bugs.h tests/sim/sim_bugs.c tests/sim/rg_bugs.h tests/sim/fenced_bugs.h \
	tests/sim/dlm_bugs.h tests/sim/clu_planted.h
nodist_hasim_bugs_SOURCES = $(CORE_PLANTED_SOURCES) $(RG_PLANTED_SOURCES) $(FDOM_PLANTED_SOURCES)
hasim_bugs_CPPFLAGS = $(AM_CPPFLAGS) $(RG_COMPAT_CPPFLAGS) $(HASIM_CPPFLAGS) -I$(srcdir)/tests/sim
hasim_bugs_LDADD = libhasim.a libsim.la
TESTS += tests/sim/planted.sh
EXTRA_DIST += tests/sim/planted.sh

check_PROGRAMS += hasim_pair hasim_pair_bugs
hasim_pair_SOURCES = tests/sim/hasim_pair_main.c $(SIM_PAIR_SOURCES)
hasim_pair_CPPFLAGS = $(SIM_PAIR_CPPFLAGS)
hasim_pair_LDADD = $(SIM_PAIR_LIBS)
hasim_pair_bugs_SOURCES = $(hasim_pair_SOURCES)
PULSE_PLANTED_SOURCES = planted/pulse_core.c planted/pulse_core_decide.c planted/pulse_core_jobs.c planted/pulse_core_partner.c
nodist_hasim_pair_bugs_SOURCES = $(PULSE_PLANTED_SOURCES)
hasim_pair_bugs_CPPFLAGS = $(SIM_PAIR_CPPFLAGS) -I$(srcdir)/tests/sim -include stdlib.h
hasim_pair_bugs_LDADD = $(SIM_PAIR_LIBS)
$(PULSE_PLANTED_SOURCES): tests/sim/mutate.awk tests/sim/pulse_bugs.mutations $(PULSE_CORE_SOURCES)
	$(AM_V_GEN)$(MKDIR_P) planted && $(AWK) -f $(srcdir)/tests/sim/mutate.awk $(srcdir)/tests/sim/pulse_bugs.mutations \
		$(srcdir)/agents/lvs/core/$(@F) >$@.new && mv $@.new $@
CLEANFILES += $(PULSE_PLANTED_SOURCES)
TESTS += tests/sim/pair.sh
EXTRA_DIST += tests/sim/pair.sh tests/sim/pulse_bugs.mutations
