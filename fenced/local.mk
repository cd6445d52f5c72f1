# SPDX-License-Identifier: GPL-2.0-or-later
FDOM_SOURCES = \
	fenced/core/state/fenced_domain.c fenced/core/state/fenced_domain.h fenced/core/state/fenced_life.c \
	fenced/core/state/fenced_life.h \
	fenced/core/decide/fenced_decide.c fenced/core/decide/fenced_decide.h fenced/core/decide/fenced_evidence.c \
	fenced/core/decide/fenced_evidence.h fenced/core/decide/fenced_silence.c fenced/core/decide/fenced_silence.h \
	fenced/core/decide/fenced_uplink.c fenced/core/decide/fenced_uplink.h fenced/core/decide/fenced_totem.h \
	fenced/core/member/fenced_datagram.c fenced/core/member/fenced_datagram.h \
	fenced/core/member/fenced_confirm.c fenced/core/member/fenced_hold.c fenced/core/member/fenced_local.h \
	fenced/core/member/fenced_member.c fenced/core/member/fenced_member.h fenced/core/member/fenced_options.h \
	fenced/core/member/fenced_race.c fenced/core/member/fenced_verdict.c fenced/core/member/fenced_outage.c \
	fenced/core/lease/fenced_lease.c fenced/core/lease/fenced_lease.h fenced/core/lease/fenced_loan.c \
	fenced/core/lease/fenced_loan.h fenced/core/lease/fenced_arbiter.c fenced/core/lease/fenced_arbiter.h \
	fenced/core/status/fenced_news.c fenced/core/status/fenced_pending.c fenced/core/status/fenced_status.h \
	fenced/core/status/fenced_wait_text.c \
	fenced/core/machine/fenced_absent.c fenced/core/machine/fenced_apply.c fenced/core/machine/fenced_expel.c \
	fenced/core/machine/fenced_join.c fenced/core/machine/fenced_machine.h fenced/core/machine/fenced_machine_priv.h \
	fenced/core/machine/fenced_master.c fenced/core/machine/fenced_nodes.c fenced/core/machine/fenced_pair.c \
	fenced/core/machine/fenced_quorum.c fenced/core/machine/fenced_services.c fenced/core/machine/fenced_snapshot.c \
	fenced/core/machine/fenced_storage.c fenced/core/machine/fenced_victims.c fenced/core/machine/fenced_view.c \
	fenced/core/machine/fenced_yield.c fenced/core/machine/fenced_self_report.c fenced/core/machine/fenced_return.c \
	fenced/core/machine/fenced_manual.c \
	fenced/core/exec/fenced_agent.c fenced/core/exec/fenced_check.c fenced/core/exec/fenced_describe.c \
	fenced/core/exec/fenced_exec.h fenced/core/exec/fenced_exec_priv.h fenced/core/exec/fenced_learn.c \
	fenced/core/exec/fenced_prepare.c fenced/core/exec/fenced_probe.c fenced/core/exec/fenced_reports.c \
	fenced/core/exec/fenced_restore.c fenced/core/exec/fenced_run.c fenced/core/exec/fenced_session.c \
	fenced/core/exec/fenced_proof.c fenced/core/exec/fenced_early.c fenced/core/exec/fenced_early.h \
	fenced/core/exec/fenced_consent.c fenced/core/exec/fenced_inquiry.c fenced/core/exec/fenced_channel.c \
	fenced/core/exec/fenced_paths.c \
	fenced/core/request/fenced_dump.c fenced/core/request/fenced_request.c fenced/core/request/fenced_request.h \
	fenced/core/fenced_config.c fenced/core/fenced_config.h fenced/core/fenced_core.c \
	fenced/core/fenced_core.h
noinst_LTLIBRARIES += libfdom.la
libfdom_la_SOURCES = $(FDOM_SOURCES)
libfdom_la_LIBADD = libclucore.la libproto.la

# For hasim_bugs: copies of the files that tests/sim/fenced_bugs.mutations names, with its bugs.
FDOM_PLANTED_SOURCES = \
	planted/fenced_decide.c planted/fenced_member.c planted/fenced_race.c planted/fenced_hold.c planted/fenced_lease.c \
	planted/fenced_pending.c planted/fenced_apply.c planted/fenced_master.c planted/fenced_snapshot.c planted/fenced_expel.c \
	planted/fenced_absent.c planted/fenced_run.c planted/fenced_prepare.c planted/fenced_core.c planted/clu_fence_plan.c \
	planted/fenced_self_report.c planted/fenced_quorum.c planted/fenced_domain.c planted/fenced_arbiter.c \
	planted/fenced_early.c planted/fenced_datagram.c
$(FDOM_PLANTED_SOURCES): tests/sim/mutate.awk tests/sim/fenced_bugs.mutations $(FDOM_SOURCES) $(FENCE_PLAN_SOURCES)
	$(AM_V_GEN)$(MKDIR_P) planted && $(AWK) -f $(srcdir)/tests/sim/mutate.awk $(srcdir)/tests/sim/fenced_bugs.mutations \
		"$$(find $(srcdir)/fenced/core $(srcdir)/lib/core -name $(@F))" >$@.new && mv $@.new $@
CLEANFILES += $(FDOM_PLANTED_SOURCES)
EXTRA_DIST += tests/sim/fenced_bugs.mutations

check_PROGRAMS += test_fenced_core test_fenced_merge test_fenced_ops
TESTS += test_fenced_core test_fenced_merge test_fenced_ops
FDOM_WORLD = tests/unit/fenced/fdom_world.h tests/unit/fenced/fdom_world.c tests/unit/fenced/fdom_world_feed.c
test_fenced_core_SOURCES = tests/unit/fenced/test_fenced_core.c $(FDOM_WORLD)
test_fenced_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_core_LDADD = libfdom.la $(CMOCKA_LIBS)
test_fenced_merge_SOURCES = tests/unit/fenced/test_fenced_merge.c $(FDOM_WORLD)
test_fenced_merge_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_merge_LDADD = libfdom.la $(CMOCKA_LIBS)
test_fenced_ops_SOURCES = tests/unit/fenced/test_fenced_ops.c $(FDOM_WORLD)
test_fenced_ops_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_ops_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_run test_fenced_methods
TESTS += test_fenced_run test_fenced_methods
test_fenced_run_SOURCES = tests/unit/fenced/test_fenced_run.c $(FDOM_WORLD)
test_fenced_run_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_run_LDADD = libfdom.la $(CMOCKA_LIBS)
test_fenced_methods_SOURCES = tests/unit/fenced/test_fenced_methods.c
test_fenced_methods_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_methods_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_manual
TESTS += test_fenced_manual
test_fenced_manual_SOURCES = tests/unit/fenced/test_fenced_manual.c $(FDOM_WORLD)
test_fenced_manual_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_manual_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_report
TESTS += test_fenced_report
test_fenced_report_SOURCES = tests/unit/fenced/test_fenced_report.c $(FDOM_WORLD)
test_fenced_report_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_report_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_absent
TESTS += test_fenced_absent
test_fenced_absent_SOURCES = tests/unit/fenced/test_fenced_absent.c $(FDOM_WORLD)
test_fenced_absent_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_absent_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_storage
TESTS += test_fenced_storage
test_fenced_storage_SOURCES = tests/unit/fenced/test_fenced_storage.c $(FDOM_WORLD)
test_fenced_storage_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_storage_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_prepare
TESTS += test_fenced_prepare
test_fenced_prepare_SOURCES = tests/unit/fenced/test_fenced_prepare.c $(FDOM_WORLD)
test_fenced_prepare_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_prepare_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_expel test_fenced_pair test_fenced_lease
TESTS += test_fenced_expel test_fenced_pair test_fenced_lease
test_fenced_expel_SOURCES = tests/unit/fenced/test_fenced_expel.c $(FDOM_WORLD)
test_fenced_expel_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_expel_LDADD = libfdom.la $(CMOCKA_LIBS)
test_fenced_lease_SOURCES = tests/unit/fenced/test_fenced_lease.c $(FDOM_WORLD)
test_fenced_lease_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_lease_LDADD = libfdom.la $(CMOCKA_LIBS)
test_fenced_pair_SOURCES = tests/unit/fenced/test_fenced_pair.c $(FDOM_WORLD)
test_fenced_pair_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_pair_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_random
TESTS += test_fenced_random
test_fenced_random_SOURCES = tests/unit/fenced/test_fenced_random.c $(FDOM_WORLD)
test_fenced_random_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_random_LDADD = libfdom.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fenced_check
TESTS += test_fenced_check
test_fenced_check_SOURCES = tests/unit/fenced/test_fenced_check.c $(FDOM_WORLD)
test_fenced_check_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_check_LDADD = libfdom.la $(CMOCKA_LIBS)

noinst_LTLIBRARIES += libfencedprogram.la libfencelocal.la
libfencedprogram_la_SOURCES = fenced/lib/fenced_program.h fenced/lib/fenced_program.c fenced/lib/fenced_holdings.h \
	fenced/lib/fenced_holdings.c
libfencelocal_la_SOURCES = fenced/tools/fence_local.h fenced/tools/fence_local.c
libfencelocal_la_LIBADD = libfencedprogram.la libfencedask.la

sbin_PROGRAMS += fence_tool fence_node fence_ack_manual fence_check
fence_check_SOURCES = fenced/tools/fence_check.c
fence_check_LDADD = libfencedask.la
fence_tool_SOURCES = fenced/tools/fence_tool.c fenced/tools/fence_tool_ls.h fenced/tools/fence_tool_ls.c
fence_tool_SOURCES += fenced/tools/fence_tool_verbs.h fenced/tools/fence_tool_plan.c fenced/tools/fence_tool_history.c \
	fenced/tools/fence_tool_drill.c fenced/tools/fence_tool_drain.h fenced/tools/fence_tool_drain.c fenced/tools/fence_node_tell.c
fence_tool_LDADD = libfencelocal.la
fence_node_SOURCES = fenced/tools/fence_node.c fenced/tools/fence_node_tell.h fenced/tools/fence_node_tell.c
fence_node_SOURCES += fenced/tools/fence_node_quorum.h fenced/tools/fence_node_quorum.c
fence_node_SOURCES += fenced/tools/fence_node_lease.h fenced/tools/fence_node_lease.c
fence_node_LDADD = libfencelocal.la libfdom.la
fence_ack_manual_SOURCES = fenced/tools/fence_ack_manual.c
fence_ack_manual_LDADD = libfencedask.la

lib_LTLIBRARIES += libfenced.la
include_HEADERS += fenced/lib/libfenced.h
libfenced_la_SOURCES = fenced/lib/libfenced.h fenced/lib/libfenced.c
libfenced_la_LIBADD = libfencedask.la
libfenced_la_LDFLAGS = $(AM_LDFLAGS) -version-info 3:0:0

check_PROGRAMS += test_fence_node_lease
TESTS += test_fence_node_lease
test_fence_node_lease_SOURCES = tests/unit/fenced/test_fence_node_lease.c fenced/tools/fence_node_lease.c
test_fence_node_lease_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fence_node_lease_LDADD = libclucore.la libproto.la $(CMOCKA_LIBS)

check_PROGRAMS += test_fence_node_tell
TESTS += test_fence_node_tell
test_fence_node_tell_SOURCES = tests/unit/fenced/test_fence_node_tell.c fenced/tools/fence_node_tell.c
test_fence_node_tell_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fence_node_tell_LDADD = libclucore.la libproto.la $(CMOCKA_LIBS)

# COMPAT: the soname of the historical library.
lib_LTLIBRARIES += libfence.la
include_HEADERS += fenced/lib/libfence.h
libfence_la_SOURCES = fenced/lib/libfence.h fenced/lib/libfence.c fenced/lib/fence_record.h
libfence_la_LDFLAGS = $(AM_LDFLAGS) -version-info 4:0:0
dist_man_MANS += man/libfence.3
TESTS += tests/cli/test_libraries.sh tests/cli/test_fence_unfence.sh
EXTRA_DIST += tests/cli/test_libraries.sh tests/cli/test_fence_unfence.sh tests/cli/fence_user.c

check_PROGRAMS += test_fence_tool_ls
TESTS += test_fence_tool_ls
test_fence_tool_ls_SOURCES = tests/unit/fenced/test_fence_tool_ls.c fenced/tools/fence_tool_ls.c
test_fence_tool_ls_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fence_tool_ls_LDADD = libclubase.la libproto.la $(JANSSON_LIBS) $(CMOCKA_LIBS)

dist_man_MANS += man/fenced.8 man/fence_tool.8 man/fence_node.8 man/fence_ack_manual.8 man/fence_check.8

sbin_PROGRAMS += fenced/fenced
fenced_fenced_SOURCES = fenced/daemon/fenced_main.c fenced/daemon/fenced_watch.h fenced/daemon/fenced_watch.c \
	fenced/daemon/fenced_networks.h fenced/daemon/fenced_networks.c
fenced_fenced_SOURCES += fenced/daemon/fenced_watchdog.h fenced/daemon/fenced_watchdog.c lib/base/clu_definitions.h
FENCED_UDP_SOURCES = fenced/daemon/fenced_udp.h fenced/daemon/fenced_udp.c fenced/daemon/fenced_boot.h fenced/daemon/fenced_boot.c
fenced_fenced_SOURCES += $(FENCED_UDP_SOURCES) fenced/daemon/fenced_port.h fenced/daemon/fenced_port.c \
	fenced/daemon/fenced_gather.h fenced/daemon/fenced_gather.c fenced/daemon/fenced_neighbours.c \
	fenced/daemon/fenced_follow.h fenced/daemon/fenced_follow.c
dist_man_MANS += man/fence_watchdog.8
fenced_fenced_LDADD = libfdom.la libfencedprogram.la libfencedask.la libcmanknet.la libclukey.la libclushell.la $(VOTEQUORUM_LIBS)

check_PROGRAMS += test_fenced_watchdog
TESTS += test_fenced_watchdog tests/cli/test_fence_false_method.sh
EXTRA_DIST += tests/cli/test_fence_false_method.sh
test_fenced_watchdog_SOURCES = tests/unit/fenced/test_fenced_watchdog.c fenced/daemon/fenced_watchdog.c
test_fenced_watchdog_CPPFLAGS = $(AM_CPPFLAGS) -I$(srcdir)/fenced/daemon
test_fenced_watchdog_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_fenced_watchdog_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ioctl,--wrap=clu_store_read,--wrap=mlockall
test_fenced_watchdog_LDADD = libfencedask.la libclushell.la $(CMOCKA_LIBS)

dist_hawserlibexec_SCRIPTS += fenced/daemon/fenced_guest
hawserlibexec_PROGRAMS += fenced_ping fenced_announce
fenced_announce_SOURCES = fenced/daemon/fenced_announce.c $(FENCED_UDP_SOURCES)
fenced_announce_LDADD = libfdom.la libclukey.la libclubase.la
fenced_ping_SOURCES = fenced/daemon/fenced_ping.c

check_PROGRAMS += test_libfenced
TESTS += test_libfenced
test_libfenced_SOURCES = tests/unit/fenced/test_libfenced.c fenced/lib/libfenced.c
test_libfenced_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_libfenced_LDADD = libcluclient.la $(CMOCKA_LIBS)
