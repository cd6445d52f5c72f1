# SPDX-License-Identifier: GPL-2.0-or-later
# The core is a library of its own: the daemon, rg_test, the simulator and the tests link it.
noinst_LTLIBRARIES += librgcore.la
RGCORE_SOURCES = \
	rgmanager/core/defs/rg_agent_env.c rgmanager/core/defs/rg_agent_env.h rgmanager/model/rg_catalogue.c rgmanager/model/rg_catalogue.h \
	rgmanager/model/rg_defs.c rgmanager/model/rg_defs.h rgmanager/core/defs/rg_delta.c rgmanager/core/defs/rg_delta.h \
	rgmanager/model/rg_questions.c rgmanager/model/rg_questions.h \
	rgmanager/model/rg_lvs.c rgmanager/model/rg_lvs.h rgmanager/model/rg_meta.c rgmanager/model/rg_meta.h \
	rgmanager/core/defs/rg_plan.c rgmanager/core/defs/rg_rm.c rgmanager/core/defs/rg_rm.h rgmanager/core/defs/rg_tree.c \
	rgmanager/core/defs/rg_tree.h rgmanager/compat/rg_feature.c rgmanager/core/defs/rg_feature.h \
	rgmanager/core/defs/rg_require.c rgmanager/core/defs/rg_require.h \
	rgmanager/core/place/rg_inherit.c rgmanager/core/report/rg_presence.c rgmanager/core/report/rg_presence.h \
	rgmanager/core/report/rg_preflight.c rgmanager/core/report/rg_preflight.h \
	rgmanager/core/request/rg_loss.c rgmanager/core/request/rg_outlook.c \
	rgmanager/core/defs/rg_probe.c rgmanager/core/defs/rg_probe.h \
	rgmanager/core/state/rg_cluster.c rgmanager/core/state/rg_cluster.h \
	rgmanager/core/state/rg_life.c rgmanager/core/state/rg_life.h rgmanager/core/state/rg_route.c rgmanager/core/state/rg_route.h \
	rgmanager/core/place/rg_domain.c rgmanager/core/place/rg_domain.h rgmanager/core/place/rg_explain.c rgmanager/core/place/rg_place.c \
	rgmanager/core/place/rg_place.h rgmanager/core/place/rg_colocate.c rgmanager/core/place/rg_instances.c rgmanager/core/defs/rg_expand.c \
	rgmanager/core/place/rg_unhealthy.c rgmanager/core/place/rg_rank.c rgmanager/core/state/rg_phase.c \
	rgmanager/core/place/rg_depend.c rgmanager/core/place/rg_form.c rgmanager/core/place/rg_names.c \
	rgmanager/core/place/rg_rules_priv.h rgmanager/core/place/rg_verdict.c \
	rgmanager/core/defs/rg_relation.c rgmanager/core/place/rg_apart.c rgmanager/core/place/rg_capacity.c rgmanager/core/place/rg_standby.c \
	rgmanager/core/machine/rg_pause.c rgmanager/core/machine/rg_stop_failure.c rgmanager/core/report/rg_recovery_report.c \
	rgmanager/core/member/rg_code.c rgmanager/core/member/rg_code.h rgmanager/core/member/rg_event.c \
	rgmanager/core/member/rg_event.h rgmanager/core/member/rg_history.c rgmanager/core/member/rg_history.h \
	rgmanager/core/member/rg_local.h rgmanager/core/member/rg_member.c rgmanager/core/member/rg_member.h \
	rgmanager/core/member/rg_message.h rgmanager/core/member/rg_options.h rgmanager/core/member/rg_ticket.c \
	rgmanager/core/member/rg_ticket.h rgmanager/core/member/rg_uptime.c rgmanager/core/member/rg_uptime.h \
	rgmanager/core/defs/rg_roles.c rgmanager/core/state/rg_sync.c rgmanager/core/state/rg_sync.h \
	rgmanager/core/place/rg_promotable.c rgmanager/core/member/rg_sync_wire.c rgmanager/core/member/rg_sync_wire.h \
	rgmanager/core/machine/rg_election.c rgmanager/core/machine/rg_sync_commit.c rgmanager/core/exec/rg_copy_agent.c \
	rgmanager/core/exec/rg_copy_run.c rgmanager/core/report/rg_sync_file.c \
	rgmanager/core/member/rg_tally.c rgmanager/core/member/rg_tally.h \
	rgmanager/core/state/rg_ledger.c rgmanager/core/state/rg_ledger.h rgmanager/core/place/rg_holders.c \
	rgmanager/core/report/rg_state_file.c \
	rgmanager/compat/rg_v7.h rgmanager/compat/rg_v7_identity.c rgmanager/compat/rg_v7_ledger.c \
	rgmanager/compat/rg_v7_left.c rgmanager/compat/rg_v7_wire.c \
	rgmanager/compat/rg_v7_survey.c rgmanager/compat/rg_v7_disks.c rgmanager/compat/rg_unrecorded.c \
	rgmanager/core/machine/rg_apply.c rgmanager/core/machine/rg_command.c rgmanager/core/machine/rg_conf.c \
	rgmanager/core/machine/rg_decision.c rgmanager/core/machine/rg_drain.c rgmanager/core/machine/rg_eval.c \
	rgmanager/core/machine/rg_lack.c rgmanager/core/machine/rg_leaving.c rgmanager/core/machine/rg_machine.h \
	rgmanager/core/machine/rg_machine_priv.h rgmanager/core/machine/rg_maintenance.c rgmanager/core/machine/rg_migrate.c \
	rgmanager/core/machine/rg_msg.c rgmanager/core/machine/rg_noted.c rgmanager/compat/rg_proto.c \
	rgmanager/core/machine/rg_proto.h rgmanager/core/machine/rg_quorum.c rgmanager/core/machine/rg_readers.c \
	rgmanager/core/machine/rg_sighting.c \
	rgmanager/core/machine/rg_svc.c rgmanager/core/machine/rg_trigger.c rgmanager/core/machine/rg_view.c \
	rgmanager/core/exec/rg_crash_loop.c \
	rgmanager/core/exec/rg_check.c rgmanager/core/exec/rg_contain.c rgmanager/core/exec/rg_device.h \
	rgmanager/core/exec/rg_disk.c rgmanager/core/exec/rg_event_run.c rgmanager/core/exec/rg_exec.h \
	rgmanager/core/state/rg_answer.c rgmanager/core/state/rg_answer.h rgmanager/core/place/rg_able.c \
	rgmanager/core/machine/rg_answers.c rgmanager/core/machine/rg_in_place.c rgmanager/core/exec/rg_first_stop.c \
	rgmanager/core/report/rg_answers_report.c rgmanager/core/exec/rg_guard.c \
	rgmanager/core/exec/rg_agent_text.c \
	rgmanager/core/exec/rg_exec_priv.h rgmanager/core/exec/rg_local.c rgmanager/core/exec/rg_op.c \
	rgmanager/core/exec/rg_prefetch.c rgmanager/core/exec/rg_renew.c rgmanager/core/exec/rg_look.c \
	rgmanager/core/exec/rg_share.c rgmanager/core/exec/rg_slots.c rgmanager/core/exec/rg_handback.c \
	rgmanager/core/exec/rg_watch.c rgmanager/core/exec/rg_order.c \
	rgmanager/core/exec/rg_definition.c rgmanager/core/exec/rg_resume.c \
	rgmanager/core/defs/rg_rename.c rgmanager/core/defs/rg_rename.h rgmanager/core/machine/rg_renamed.c \
	rgmanager/core/report/rg_alive.c rgmanager/core/report/rg_conf_report.c rgmanager/core/report/rg_decision_file.c \
	rgmanager/core/report/rg_failback.c rgmanager/core/report/rg_fence.c rgmanager/core/report/rg_files.h \
	rgmanager/core/report/rg_probe_run.c rgmanager/core/report/rg_ledger_file.c rgmanager/core/report/rg_quorum_report.c \
	rgmanager/core/report/rg_fitness.c \
	rgmanager/core/report/rg_ready.c rgmanager/core/report/rg_record.c rgmanager/core/report/rg_report.h \
	rgmanager/core/report/rg_track.h rgmanager/core/report/rg_track.c rgmanager/model/rg_router_report.h \
	rgmanager/core/report/rg_report_priv.h rgmanager/core/report/rg_resources.c rgmanager/core/report/rg_retry.c \
	rgmanager/core/report/rg_shutdown.c rgmanager/core/report/rg_slow.c \
	rgmanager/core/request/rg_availability.c rgmanager/core/request/rg_dry.c rgmanager/core/request/rg_dump.c \
	rgmanager/core/request/rg_request.c rgmanager/core/request/rg_request.h rgmanager/core/request/rg_request_priv.h \
	rgmanager/core/request/rg_applied.c rgmanager/lib/rg_replica.c rgmanager/lib/rg_replica.h \
	rgmanager/lib/rg_rehearsal.c rgmanager/lib/rg_rehearsal.h \
	rgmanager/core/request/rg_trip.c rgmanager/core/request/rg_wait.c rgmanager/core/request/rg_why.c \
	rgmanager/core/defs/rg_identity.c rgmanager/core/defs/rg_identity.h rgmanager/core/place/rg_claimed.c \
	rgmanager/core/machine/rg_claims.c rgmanager/core/report/rg_claims_report.c rgmanager/core/exec/rg_change.c \
	rgmanager/core/rg_duties.c rgmanager/core/rg_duties.h \
	rgmanager/core/rg_core.c rgmanager/core/rg_core.h
librgcore_la_SOURCES = $(RGCORE_SOURCES)
RG_COMPAT_CPPFLAGS = -I$(srcdir)/rgmanager/compat
librgcore_la_CPPFLAGS = $(AM_CPPFLAGS) $(RG_COMPAT_CPPFLAGS)
librgcore_la_LIBADD = libclucore.la

RG_WORLD = tests/unit/rgmanager/rg_world.h tests/unit/rgmanager/rg_world.c tests/unit/rgmanager/rg_world_feed.c
RG_WORLD_CHECKS = $(RG_WORLD) tests/unit/rgmanager/rg_world_checks.h tests/unit/rgmanager/rg_world_checks.c
check_PROGRAMS += test_rg_core test_rg_ops test_rg_parts test_rg_shutdown test_rg_left test_rg_quorum test_rg_rules test_rg_slots
TESTS += test_rg_core test_rg_ops test_rg_parts test_rg_shutdown test_rg_left test_rg_quorum test_rg_rules test_rg_slots
test_rg_rules_SOURCES = tests/unit/rgmanager/test_rg_rules.c $(RG_WORLD)
test_rg_rules_CFLAGS = $(AM_CFLAGS) $(RG_COMPAT_CPPFLAGS) $(CMOCKA_CFLAGS)
test_rg_rules_LDADD = librgcore.la $(CMOCKA_LIBS)
check_PROGRAMS += test_rg_history test_rg_dry test_rg_drain test_rg_event
TESTS += test_rg_history test_rg_dry test_rg_drain test_rg_event
test_rg_event_SOURCES = tests/unit/rgmanager/test_rg_event.c $(RG_WORLD)
test_rg_event_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_event_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_drain_SOURCES = tests/unit/rgmanager/test_rg_drain.c $(RG_WORLD)
test_rg_drain_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_drain_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_dry_SOURCES = tests/unit/rgmanager/test_rg_dry.c $(RG_WORLD_CHECKS)
test_rg_dry_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_dry_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_history_SOURCES = tests/unit/rgmanager/test_rg_history.c $(RG_WORLD) admin/tools/clustat_history.c \
	admin/tools/trip_print.c
test_rg_history_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_history_CPPFLAGS = $(ADMIN_CPPFLAGS)
test_rg_history_LDADD = librgcore.la libcluclient.la $(JANSSON_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += test_rg_upgrade test_rg_search test_rg_decision
TESTS += test_rg_upgrade test_rg_search test_rg_decision
test_rg_search_SOURCES = tests/unit/rgmanager/test_rg_search.c $(RG_WORLD)
test_rg_search_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_search_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_decision_SOURCES = tests/unit/rgmanager/test_rg_decision.c $(RG_WORLD)
test_rg_decision_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_decision_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_upgrade_SOURCES = tests/unit/rgmanager/test_rg_upgrade.c $(RG_WORLD)
test_rg_upgrade_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_upgrade_LDADD = librgcore.la $(CMOCKA_LIBS)
check_PROGRAMS += test_rg_pids
TESTS += test_rg_pids
test_rg_pids_SOURCES = tests/unit/rgmanager/test_rg_pids.c rgmanager/daemon/rg_pids.h rgmanager/daemon/rg_pids.c
test_rg_pids_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_pids_LDADD = librgcore.la $(QB_LIBS) $(CMOCKA_LIBS)
test_rg_slots_SOURCES = tests/unit/rgmanager/test_rg_slots.c $(RG_WORLD)
test_rg_slots_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_slots_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_ops_SOURCES = tests/unit/rgmanager/test_rg_ops.c $(RG_WORLD)
test_rg_ops_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_ops_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_shutdown_SOURCES = tests/unit/rgmanager/test_rg_shutdown.c $(RG_WORLD)
test_rg_shutdown_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_shutdown_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_quorum_SOURCES = tests/unit/rgmanager/test_rg_quorum.c $(RG_WORLD)
test_rg_quorum_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_quorum_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_left_SOURCES = tests/unit/rgmanager/test_rg_left.c $(RG_WORLD)
test_rg_left_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_left_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_parts_SOURCES = tests/unit/rgmanager/test_rg_parts.c $(RG_WORLD)
test_rg_parts_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_parts_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_core_SOURCES = tests/unit/rgmanager/test_rg_core.c $(RG_WORLD)
test_rg_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_core_LDADD = librgcore.la $(CMOCKA_LIBS)

noinst_LTLIBRARIES += librgagents.la
librgagents_la_SOURCES = rgmanager/daemon/rg_agents.h rgmanager/daemon/rg_agents.c rgmanager/daemon/rg_assumed.h rgmanager/daemon/rg_assumed.c
librgagents_la_LIBADD = librgcore.la libclubase.la

sbin_PROGRAMS += rgmanager/rgmanager
rgmanager_rgmanager_SOURCES = rgmanager/daemon/rgmanager_main.c rgmanager/daemon/rg_pids.h rgmanager/daemon/rg_pids.c \
	rgmanager/daemon/rg_events_dir.h rgmanager/daemon/rg_events_dir.c rgmanager/daemon/rg_addresses.h rgmanager/daemon/rg_addresses.c \
	rgmanager/daemon/rg_cgroup.h rgmanager/daemon/rg_cgroup.c rgmanager/daemon/rg_procs.h rgmanager/daemon/rg_procs.c \
	rgmanager/daemon/rg_standby.h rgmanager/daemon/rg_standby.c rgmanager/daemon/rg_track_inputs.h rgmanager/daemon/rg_track_inputs.c \
	rgmanager/daemon/rg_takeover.h rgmanager/daemon/rg_takeover.c \
	rgmanager/daemon/rg_definitions_dir.h rgmanager/daemon/rg_definitions_dir.c \
	rgmanager/daemon/rg_mounts.h rgmanager/daemon/rg_mounts.c \
	rgmanager/daemon/rg_block_device.h rgmanager/daemon/rg_block_device.c
rgmanager_rgmanager_CFLAGS = $(AM_CFLAGS) $(NL_CFLAGS)
rgmanager_rgmanager_LDADD = librgagents.la libclushell.la $(NL_LIBS)

hawserlibexec_PROGRAMS += hawser-sessions
hawser_sessions_SOURCES = rgmanager/daemon/rg_sessions_main.c rgmanager/daemon/rg_cgroup.h rgmanager/daemon/rg_cgroup.c \
	rgmanager/daemon/rg_start_watch.h rgmanager/daemon/rg_start_watch.c
hawser_sessions_CFLAGS = $(AM_CFLAGS)
hawser_sessions_LDADD = libclubase.la
dist_hawserlibexec_SCRIPTS += rgmanager/daemon/hawser-prefetch rgmanager/daemon/hawser-health
TESTS += tests/cli/test_prefetch.sh tests/cli/test_health.sh
EXTRA_DIST += tests/cli/test_prefetch.sh tests/cli/test_health.sh

# The model of clustat, which the console shares.
noinst_LTLIBRARIES += libclustat.la
libclustat_la_SOURCES = rgmanager/lib/clustat_model.h rgmanager/lib/clustat_model.c rgmanager/lib/clustat_read.h \
	rgmanager/lib/clustat_read.c rgmanager/lib/rg_members.h rgmanager/lib/rg_members.c \
	rgmanager/lib/rg_remains.h rgmanager/lib/rg_remains.c

check_PROGRAMS += test_rg_preflight test_rg_obstacles test_rg_bars
TESTS += test_rg_preflight test_rg_obstacles test_rg_bars tests/cli/test_preflight.sh
EXTRA_DIST += tests/cli/test_preflight.sh
test_rg_preflight_SOURCES = tests/unit/rgmanager/test_rg_preflight.c $(RG_WORLD_CHECKS)
test_rg_preflight_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_preflight_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_obstacles_SOURCES = tests/unit/rgmanager/test_rg_obstacles.c $(RG_WORLD_CHECKS)
test_rg_obstacles_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_obstacles_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_bars_SOURCES = tests/unit/rgmanager/test_rg_bars.c $(RG_WORLD_CHECKS)
test_rg_bars_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_bars_LDADD = librgcore.la $(CMOCKA_LIBS)

dist_man_MANS += man/rgmanager.8

sbin_PROGRAMS += clulog clufindhostname
clulog_SOURCES = rgmanager/tools/clulog.c
clulog_LDADD = libclushell.la
clufindhostname_SOURCES = rgmanager/tools/clufindhostname.c
clufindhostname_LDADD = libclubase.la
dist_man_MANS += man/clulog.8 man/clufindhostname.8
TESTS += tests/cli/test_agent_tools.sh
EXTRA_DIST += tests/cli/test_agent_tools.sh

check_PROGRAMS += test_rg_tree test_rg_domain test_rg_meta test_clustat_print
TESTS += test_rg_tree test_rg_domain test_rg_meta test_clustat_print
test_rg_tree_SOURCES = tests/unit/rgmanager/test_rg_tree.c $(RG_WORLD)
test_rg_tree_CPPFLAGS = $(AM_CPPFLAGS) -DGOLDEN_DIR='"$(abs_srcdir)/tests/golden/rg"'
test_rg_tree_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_tree_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_domain_SOURCES = tests/unit/rgmanager/test_rg_domain.c
test_rg_domain_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_domain_LDADD = librgcore.la $(CMOCKA_LIBS)
test_rg_meta_SOURCES = tests/unit/rgmanager/test_rg_meta.c
test_rg_meta_CPPFLAGS = $(AM_CPPFLAGS) -DSRCDIR='"$(abs_srcdir)"'
test_rg_meta_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_meta_LDADD = librgcore.la $(CMOCKA_LIBS)
test_clustat_print_SOURCES = tests/unit/rgmanager/test_clustat_print.c admin/tools/clustat_print.c
test_clustat_print_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clustat_print_CPPFLAGS = $(ADMIN_CPPFLAGS)
test_clustat_print_LDADD = libclustat.la libclubase.la librgcore.la $(JANSSON_LIBS) $(CMOCKA_LIBS)
EXTRA_DIST += tests/golden/rg

hawsereventsdir = $(hawserdatadir)/events
dist_hawserevents_SCRIPTS = conf/events/follow-service conf/events/exclusive
TESTS += tests/cli/test_resource_model.sh
EXTRA_DIST += tests/cli/test_resource_model.sh
TESTS += tests/cli/test_rg_tools.sh tests/cli/test_rg_simulate.sh tests/cli/test_rg_events.sh tests/cli/test_rg_golden.sh
EXTRA_DIST += tests/cli/test_rg_events.sh tests/cli/test_rg_tools.sh tests/cli/test_rg_simulate.sh tests/cli/test_rg_golden.sh \
	tests/golden/simulate tests/golden/rg-test

# All readers of cluster.conf against its validator; here since rgmanager stands above the others.
check_PROGRAMS += test_conf_agree
TESTS += test_conf_agree
test_conf_agree_SOURCES = tests/unit/ccsd/test_conf_agree.c
test_conf_agree_CPPFLAGS = $(AM_CPPFLAGS) -DSRCDIR='"$(abs_srcdir)"'
test_conf_agree_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_conf_agree_LDADD = libccsdvalidate.la libcmanplan.la librgcore.la libclubase.la $(CMOCKA_LIBS)

# For bench/services: the core once more, for more services than the product manages.
EXTRA_PROGRAMS += bench_rg
bench_rg_SOURCES = bench/rg_events.c $(RGCORE_SOURCES)
bench_rg_CPPFLAGS = $(AM_CPPFLAGS) $(RG_COMPAT_CPPFLAGS) -DCLU_MAX_SERVICES=16384
bench_rg_LDADD = libclucore.la

# For hasim_bugs: copies of the files that tests/sim/rg_bugs.mutations names, with its bugs.
RG_PLANTED_SOURCES = \
	planted/rg_command.c planted/rg_quorum.c planted/rg_maintenance.c planted/rg_phase.c \
	planted/rg_core.c planted/rg_duties.c planted/rg_ready.c planted/rg_cluster.c planted/rg_eval.c planted/rg_msg.c \
	planted/rg_view.c planted/rg_fence.c planted/rg_alive.c planted/rg_member.c planted/rg_local.c \
	planted/rg_op.c planted/rg_shutdown.c planted/rg_domain.c planted/rg_ticket.c planted/rg_decision.c \
	planted/rg_check.c planted/rg_noted.c planted/rg_place.c planted/rg_colocate.c planted/rg_apart.c planted/rg_instances.c planted/rg_order.c planted/rg_trigger.c planted/rg_replica.c \
	planted/rg_promotable.c planted/rg_sync.c planted/rg_copy_run.c planted/rg_sync_commit.c planted/rg_sync_file.c \
	planted/rg_election.c \
	planted/rg_answers.c planted/rg_first_stop.c planted/rg_in_place.c planted/rg_ledger_file.c planted/rg_claimed.c \
	planted/rg_delta.c planted/rg_change.c planted/rg_claims_report.c planted/rg_resume.c
$(RG_PLANTED_SOURCES): tests/sim/mutate.awk tests/sim/rg_bugs.mutations $(RGCORE_SOURCES)
	$(AM_V_GEN)$(MKDIR_P) planted && $(AWK) -f $(srcdir)/tests/sim/mutate.awk $(srcdir)/tests/sim/rg_bugs.mutations \
		"$$(find $(srcdir)/rgmanager -name $(@F))" >$@.new && mv $@.new $@
CLEANFILES += $(RG_PLANTED_SOURCES)
EXTRA_DIST += tests/sim/mutate.awk tests/sim/rg_bugs.mutations

check_PROGRAMS += test_rg_ledger
TESTS += test_rg_ledger
test_rg_ledger_SOURCES = tests/unit/rgmanager/test_rg_ledger.c $(RG_WORLD)
test_rg_ledger_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_ledger_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_edits
TESTS += test_rg_edits
test_rg_edits_SOURCES = tests/unit/rgmanager/test_rg_edits.c $(RG_WORLD)
test_rg_edits_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_edits_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_replication
TESTS += test_rg_replication
test_rg_replication_SOURCES = tests/unit/rgmanager/test_rg_replication.c $(RG_WORLD)
test_rg_replication_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_replication_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_rehearsal
TESTS += test_rg_rehearsal
test_rg_rehearsal_SOURCES = tests/unit/rgmanager/test_rg_rehearsal.c $(RG_WORLD)
test_rg_rehearsal_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_rehearsal_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_instances
TESTS += test_rg_instances
test_rg_instances_SOURCES = tests/unit/rgmanager/test_rg_instances.c $(RG_WORLD)
test_rg_instances_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_instances_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_colocate
TESTS += test_rg_colocate
test_rg_colocate_SOURCES = tests/unit/rgmanager/test_rg_colocate.c $(RG_WORLD)
test_rg_colocate_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_colocate_LDADD = librgcore.la $(CMOCKA_LIBS)
check_PROGRAMS += test_rg_capacity
TESTS += test_rg_capacity
test_rg_capacity_SOURCES = tests/unit/rgmanager/test_rg_capacity.c $(RG_WORLD)
test_rg_capacity_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_capacity_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_recovery
TESTS += test_rg_recovery
test_rg_recovery_SOURCES = tests/unit/rgmanager/test_rg_recovery.c $(RG_WORLD)
test_rg_recovery_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_recovery_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_failback
TESTS += test_rg_failback
test_rg_failback_SOURCES = tests/unit/rgmanager/test_rg_failback.c $(RG_WORLD)
test_rg_failback_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_failback_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_health
TESTS += test_rg_health
test_rg_health_SOURCES = tests/unit/rgmanager/test_rg_health.c $(RG_WORLD)
test_rg_health_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_health_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_maintenance
TESTS += test_rg_maintenance
test_rg_maintenance_SOURCES = tests/unit/rgmanager/test_rg_maintenance.c $(RG_WORLD)
test_rg_maintenance_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_maintenance_LDADD = librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_answers
TESTS += test_rg_answers
test_rg_answers_SOURCES = tests/unit/rgmanager/test_rg_answers.c $(RG_WORLD)
test_rg_answers_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_answers_LDADD = libclustat.la librgcore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_rg_availability
TESTS += test_rg_availability
test_rg_availability_SOURCES = tests/unit/rgmanager/test_rg_availability.c $(RG_WORLD) admin/tools/clustat_availability.c
test_rg_availability_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_rg_availability_CPPFLAGS = $(ADMIN_CPPFLAGS)
test_rg_availability_LDADD = librgcore.la libcluclient.la $(JANSSON_LIBS) $(CMOCKA_LIBS)
