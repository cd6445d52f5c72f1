# SPDX-License-Identifier: GPL-2.0-or-later
# The simulator: behind "rg_test simulate", and behind hasim in tests/sim.
SIM_FOLDERS = engine corosync machines daemons promises cluster
SIM_CPPFLAGS = $(SIM_FOLDERS:%=-I$(srcdir)/sim/%)
noinst_LTLIBRARIES += libsim.la
libsim_la_SOURCES = \
	sim/engine/sim_dice.c sim/engine/sim_dice.h \
	sim/engine/sim_disk.c sim/engine/sim_disk.h \
	sim/engine/sim_fault.h \
	sim/engine/sim_hang.c sim/engine/sim_hang.h \
	sim/engine/sim_node.c \
	sim/engine/sim_parse.c sim/engine/sim_parse.h \
	sim/engine/sim_proto.c sim/engine/sim_proto.h \
	sim/engine/sim_shell.c sim/engine/sim_shell.h \
	sim/engine/sim_state_hash.c sim/engine/sim_state_hash.h \
	sim/engine/sim_trace.c sim/engine/sim_trace.h \
	sim/engine/sim_words.c sim/engine/sim_words.h \
	sim/engine/sim_world.c sim/engine/sim_world.h \
	sim/corosync/sim_deaf.c sim/corosync/sim_deaf.h \
	sim/corosync/sim_net.c sim/corosync/sim_net.h \
	sim/corosync/sim_news.c sim/corosync/sim_news.h \
	sim/corosync/sim_quorum.c sim/corosync/sim_quorum.h \
	sim/corosync/sim_qnetd.c sim/corosync/sim_qnetd.h \
	sim/corosync/sim_ring.c \
	sim/corosync/sim_ring_form.c \
	sim/corosync/sim_ring_priv.h \
	sim/corosync/sim_totem.c sim/corosync/sim_totem.h \
	sim/machines/sim_agents.c sim/machines/sim_agents.h \
	sim/machines/sim_copies.c sim/machines/sim_copies.h \
	sim/machines/sim_definitions.c sim/machines/sim_definitions.h \
	sim/machines/sim_identity.c sim/machines/sim_identity.h \
	sim/machines/sim_tracks.c sim/machines/sim_tracks.h \
	sim/machines/sim_by_hand.c sim/machines/sim_by_hand.h \
	sim/machines/sim_meta.c sim/machines/sim_meta.h \
	sim/machines/sim_power.c sim/machines/sim_power.h \
	sim/machines/sim_signs.c sim/machines/sim_signs.h \
	sim/machines/sim_tools.c sim/machines/sim_tools.h \
	sim/machines/sim_watchdog.c sim/machines/sim_watchdog.h \
	sim/daemons/sim_cmand.c sim/daemons/sim_cmand.h \
	sim/daemons/sim_dlm.c sim/daemons/sim_dlm.h \
	sim/daemons/sim_dlm_priv.h \
	sim/daemons/sim_dlm_programs.c \
	sim/daemons/sim_gnbd.c sim/daemons/sim_gnbd.h \
	sim/daemons/sim_kept.c sim/daemons/sim_kept.h \
	sim/daemons/sim_qdisk.c sim/daemons/sim_qdisk.h \
	sim/daemons/sim_qdisk_priv.h \
	sim/daemons/sim_qdisk_votes.c \
	sim/daemons/sim_types.c sim/daemons/sim_types.h \
	sim/promises/sim_check.c \
	sim/promises/sim_promise_active.c \
	sim/promises/sim_promise_cman.c \
	sim/promises/sim_promise_conf.c \
	sim/promises/sim_promise_copies.c \
	sim/promises/sim_promise_disabled.c \
	sim/promises/sim_promise_disk.c \
	sim/promises/sim_promise_dlm.c \
	sim/promises/sim_promise_fence.c \
	sim/promises/sim_promise_release.c \
	sim/promises/sim_promise_capacity.c \
	sim/promises/sim_promise_instances.c \
	sim/promises/sim_promise_order.c \
	sim/promises/sim_promise_pair.c \
	sim/promises/sim_promise_rehearsal.c \
	sim/promises/sim_promise_request.c \
	sim/promises/sim_promise_resources.c \
	sim/promises/sim_promise_rest.c \
	sim/promises/sim_promise_same.c \
	sim/promises/sim_promise_version.c \
	sim/promises/sim_promise_wait.c \
	sim/promises/sim_renames.c \
	sim/promises/sim_resources.c \
	sim/promises/sim_rules.h \
	sim/cluster/sim_cluster.c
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
