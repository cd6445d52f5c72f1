# SPDX-License-Identifier: GPL-2.0-or-later
# The simulator: behind "rg_test simulate", and behind hasim in tests/sim.
SIM_FOLDERS = engine corosync machines daemons workload script promises
SIM_CPPFLAGS = $(SIM_FOLDERS:%=-I$(srcdir)/sim/%)
noinst_LTLIBRARIES += libsim.la
libsim_la_SOURCES = \
	sim/engine/sim_dice.c sim/engine/sim_dice.h \
	sim/engine/sim_history.c sim/engine/sim_history.h \
	sim/engine/sim_kept.c sim/engine/sim_kept.h \
	sim/engine/sim_node.c \
	sim/engine/sim_proto.c sim/engine/sim_proto.h \
	sim/engine/sim_shell.c sim/engine/sim_shell.h \
	sim/engine/sim_state_hash.c sim/engine/sim_state_hash.h \
	sim/engine/sim_trace.c sim/engine/sim_trace.h \
	sim/engine/sim_types.c sim/engine/sim_types.h \
	sim/engine/sim_world.c sim/engine/sim_world.h \
	sim/corosync/sim_deaf.c sim/corosync/sim_deaf.h \
	sim/corosync/sim_net.c sim/corosync/sim_net.h \
	sim/corosync/sim_news.c sim/corosync/sim_news.h \
	sim/corosync/sim_quorum.c sim/corosync/sim_quorum.h \
	sim/corosync/sim_ring.c \
	sim/corosync/sim_ring_form.c \
	sim/corosync/sim_ring_priv.h \
	sim/corosync/sim_signs.c sim/corosync/sim_signs.h \
	sim/machines/sim_watchdog.c sim/machines/sim_watchdog.h \
	sim/machines/sim_agents.c sim/machines/sim_agents.h \
	sim/machines/sim_definitions.c sim/machines/sim_definitions.h \
	sim/machines/sim_disk.c sim/machines/sim_disk.h \
	sim/machines/sim_hang.c sim/machines/sim_hang.h \
	sim/machines/sim_identity.c sim/machines/sim_identity.h \
	sim/machines/sim_machines.c sim/machines/sim_machines.h \
	sim/machines/sim_machines_soft.c sim/machines/sim_machines_soft.h \
	sim/machines/sim_meta.c sim/machines/sim_meta.h \
	sim/machines/sim_power.c sim/machines/sim_power.h \
	sim/daemons/sim_cmand.c sim/daemons/sim_cmand.h \
	sim/daemons/sim_dlm.c sim/daemons/sim_dlm.h \
	sim/daemons/sim_dlm_priv.h \
	sim/daemons/sim_dlm_programs.c \
	sim/machines/sim_copies.c sim/machines/sim_copies.h sim/promises/sim_promise_copies.c sim/workload/sim_copy_faults.c \
	sim/daemons/sim_gnbd.c sim/daemons/sim_gnbd.h \
	sim/daemons/sim_qdisk.c sim/daemons/sim_qdisk.h \
	sim/daemons/sim_qdisk_priv.h \
	sim/daemons/sim_qdisk_votes.c \
	sim/workload/sim_clients.c sim/workload/sim_clients.h \
	sim/workload/sim_conf.c sim/workload/sim_conf.h \
	sim/workload/sim_conf_change.c \
	sim/workload/sim_conf_qdisk.c \
	sim/workload/sim_conf_rm.c \
	sim/workload/sim_edit.c sim/workload/sim_edit.h \
	sim/workload/sim_edit_draw.c \
	sim/workload/sim_edit_vet.c \
	sim/workload/sim_faults.c sim/workload/sim_faults.h \
	sim/workload/sim_pair_faults.c sim/workload/sim_pair_faults.h \
	sim/workload/sim_placement.c sim/workload/sim_placement.h \
	sim/workload/sim_plan.c sim/workload/sim_plan.h \
	sim/workload/sim_requests.c sim/workload/sim_requests.h \
	sim/workload/sim_requests_bad.c \
	sim/workload/sim_requests_ccs.c \
	sim/workload/sim_requests_fence.c \
	sim/script/sim_expect.c sim/script/sim_expect.h \
	sim/script/sim_fault_text.c sim/script/sim_fault_text.h \
	sim/script/sim_parse.c sim/script/sim_parse.h \
	sim/script/sim_script.c sim/script/sim_script.h \
	sim/script/sim_shrink.c sim/script/sim_shrink.h \
	sim/script/sim_words.c sim/script/sim_words.h \
	sim/promises/sim_check.c \
	sim/promises/sim_promise_active.c \
	sim/promises/sim_promise_cman.c \
	sim/promises/sim_promise_conf.c \
	sim/promises/sim_promise_disabled.c \
	sim/promises/sim_promise_disk.c \
	sim/promises/sim_promise_dlm.c \
	sim/promises/sim_promise_fence.c \
	sim/promises/sim_promise_instances.c \
	sim/promises/sim_renames.c \
	sim/promises/sim_promise_order.c \
	sim/promises/sim_promise_pair.c \
	sim/promises/sim_promise_rehearsal.c \
	sim/promises/sim_promise_request.c \
	sim/promises/sim_promise_resources.c \
	sim/promises/sim_promise_rest.c \
	sim/promises/sim_promise_same.c \
	sim/promises/sim_promise_version.c \
	sim/promises/sim_promise_wait.c \
	sim/promises/sim_rules.h
libsim_la_CPPFLAGS = $(AM_CPPFLAGS) $(SIM_CPPFLAGS) -I$(srcdir)/gnbd/core
libsim_la_LIBADD = libgnbdcore.la libdlmcore.la libqdiskcore.la libcmand.la libcmanplan.la librgcore.la libccsdcore.la libfdom.la libclucore.la $(XML_LIBS)

# A pair of routers under pulse: behind hasim_pair and test_pulse_core.
SIM_PAIR_SOURCES = sim/pair/sim_pair.c sim/pair/sim_pair.h sim/pair/sim_pair_history.c sim/engine/sim_dice.c
SIM_PAIR_CPPFLAGS = $(LVS_CPPFLAGS) -I$(srcdir)/sim/engine -I$(srcdir)/sim/pair
SIM_PAIR_LIBS = liblvskey.la liblvscore.la libclubase.la

sbin_PROGRAMS += rg_test
rg_test_SOURCES = \
	sim/rg_test/rg_sim.h \
	sim/rg_test/rg_sim_agents.c \
	sim/rg_test/rg_sim_conf.c sim/rg_test/rg_sim_copies.c \
	sim/rg_test/rg_sim_event.c \
	sim/rg_test/rg_sim_opts.c \
	sim/rg_test/rg_sim_print.c \
	sim/rg_test/rg_sim_state.c \
	sim/rg_test/rg_sim_watch.c \
	sim/rg_test/rg_sim_world.c \
	sim/rg_test/rg_simulate.c sim/rg_test/rg_simulate.h \
	sim/rg_test/rg_test.c \
	sim/rg_test/rg_test_agents.c sim/rg_test/rg_test_agents.h \
	sim/rg_test/rg_test_list.c sim/rg_test/rg_test_list.h \
	sim/rg_test/rg_test_run.c sim/rg_test/rg_test_run.h
rg_test_CPPFLAGS = $(AM_CPPFLAGS) $(SIM_CPPFLAGS)
rg_test_LDADD = libsim.la librgagents.la libccsdvalidate.la libclubase.la $(JANSSON_LIBS) $(QB_LIBS)
dist_man_MANS += man/rg_test.8
