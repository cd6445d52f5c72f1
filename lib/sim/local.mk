# SPDX-License-Identifier: GPL-2.0-or-later
# The simulator's engine: behind "rg_test simulate", and behind hasim in tests/sim.
noinst_LTLIBRARIES += libsim.la
libsim_la_SOURCES = lib/sim/sim_world.c lib/sim/sim_world.h lib/sim/sim_dice.c lib/sim/sim_dice.h \
	lib/sim/sim_ring.c lib/sim/sim_ring_priv.h lib/sim/sim_ring_form.c lib/sim/sim_quorum.c lib/sim/sim_quorum.h lib/sim/sim_node.c \
	lib/sim/sim_shell.c lib/sim/sim_shell.h \
	lib/sim/sim_signs.c lib/sim/sim_signs.h \
	lib/sim/sim_deaf.c lib/sim/sim_deaf.h lib/sim/sim_net.c lib/sim/sim_net.h lib/sim/sim_news.c lib/sim/sim_news.h \
	lib/sim/sim_hang.c lib/sim/sim_hang.h \
	lib/sim/sim_proto.c lib/sim/sim_proto.h lib/sim/sim_machines_soft.c lib/sim/sim_machines_soft.h \
	lib/sim/sim_check.c lib/sim/sim_rules.h lib/sim/sim_promise_active.c lib/sim/sim_promise_fence.c \
	lib/sim/sim_promise_conf.c lib/sim/sim_promise_request.c lib/sim/sim_promise_same.c \
	lib/sim/sim_promise_rest.c lib/sim/sim_promise_wait.c lib/sim/sim_promise_version.c lib/sim/sim_state_hash.c lib/sim/sim_state_hash.h \
	lib/sim/sim_agents.c lib/sim/sim_agents.h lib/sim/sim_power.c lib/sim/sim_power.h \
	lib/sim/sim_disk.c lib/sim/sim_disk.h lib/sim/sim_kept.c lib/sim/sim_kept.h lib/sim/sim_machines.c lib/sim/sim_machines.h \
	lib/sim/sim_types.c lib/sim/sim_types.h lib/sim/sim_faults.c lib/sim/sim_faults.h \
	lib/sim/sim_requests.c lib/sim/sim_requests.h lib/sim/sim_requests_ccs.c \
	lib/sim/sim_requests_fence.c lib/sim/sim_requests_bad.c lib/sim/sim_conf.c lib/sim/sim_conf_rm.c \
	lib/sim/sim_conf_change.c lib/sim/sim_conf.h lib/sim/sim_meta.c lib/sim/sim_meta.h \
	lib/sim/sim_clients.c lib/sim/sim_clients.h \
	lib/sim/sim_words.c lib/sim/sim_words.h lib/sim/sim_fault_text.c lib/sim/sim_fault_text.h \
	lib/sim/sim_expect.c lib/sim/sim_expect.h lib/sim/sim_script.c lib/sim/sim_script.h \
	lib/sim/sim_shrink.c lib/sim/sim_shrink.h \
	lib/sim/sim_parse.c lib/sim/sim_parse.h lib/sim/sim_plan.c lib/sim/sim_plan.h \
	lib/sim/sim_qdisk.c lib/sim/sim_qdisk.h lib/sim/sim_qdisk_priv.h lib/sim/sim_qdisk_votes.c \
	lib/sim/sim_conf_qdisk.c lib/sim/sim_promise_disk.c \
	lib/sim/sim_cmand.c lib/sim/sim_cmand.h lib/sim/sim_promise_cman.c \
	lib/sim/sim_dlm.c lib/sim/sim_dlm.h lib/sim/sim_promise_dlm.c \
	lib/sim/sim_history.c lib/sim/sim_history.h lib/sim/sim_trace.c lib/sim/sim_trace.h
libsim_la_LIBADD = libdlmcore.la libqdiskcore.la libcmand.la libcmanplan.la librgcore.la libccsdcore.la libfdom.la libclucore.la $(XML_LIBS)
