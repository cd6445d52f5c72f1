# SPDX-License-Identifier: GPL-2.0-or-later
CONSOLE_CPPFLAGS = $(ADMIN_CPPFLAGS) -I$(srcdir)/console/common -I$(srcdir)/console/front -I$(srcdir)/console/broker

# What decides about a request, and what the fuzzer therefore links.
noinst_LTLIBRARIES += libconsolegate.la
libconsolegate_la_SOURCES = console/common/console_routes.h console/common/console_routes.c \
	console/broker/console_gate.h console/broker/console_gate.c \
	console/common/console_channel.h console/common/console_channel.c \
	console/broker/console_group.h console/broker/console_group.c \
	console/broker/console_series.h console/broker/console_series.c
libconsolegate_la_CPPFLAGS = $(CONSOLE_CPPFLAGS)
libconsolegate_la_LIBADD = libclucore.la $(JANSSON_LIBS) $(ZLIB_LIBS)

sbin_PROGRAMS += hawser-console
hawser_console_SOURCES = console/console_main.c \
	console/common/console_settings.h console/common/console_settings.c \
	console/broker/console_keys.h console/broker/console_keys.c \
	console/front/console_front.h console/front/console_front.c \
	console/common/console_sandbox.h console/common/console_sandbox.c \
	console/broker/console_broker.h console/broker/console_broker.c \
	console/broker/console_job.h console/broker/console_job.c \
	console/broker/console_state.h console/broker/console_state.c \
	console/broker/console_parts.h console/broker/console_parts.c console/broker/console_link.h console/broker/console_link.c \
	console/broker/console_forward.h console/broker/console_forward.c \
	console/broker/console_metrics.c console/broker/console_status.c \
	console/broker/console_verbs.h console/broker/console_login.c console/broker/console_audit.c \
	console/broker/console_views.c console/broker/console_forms.c \
	console/broker/console_actions.c console/broker/console_config.c \
	console/broker/console_peer.h console/broker/console_peer.c console/broker/console_draft.c \
	console/broker/console_effect.h console/broker/console_effect.c console/broker/console_membership.c \
	console/broker/console_volumes.h console/broker/console_volumes.c \
	console/broker/console_setup.c console/broker/console_lvs.c console/broker/console_pulse.c \
	console/broker/console_tasks.c \
	console/broker/console_accounts.h console/broker/console_accounts.c \
	console/broker/console_outline.c console/broker/console_recorder.c \
	console/broker/console_events.c console/broker/console_logs.c console/broker/console_report.c \
	lib/shell/clu_notify.c
nodist_hawser_console_SOURCES = console/console_files.c
hawser_console_CPPFLAGS = $(CONSOLE_CPPFLAGS) $(TASKS_INCLUDES) -I$(srcdir)/rgmanager/model -I$(srcdir)/rgmanager/core/defs -I$(srcdir)/rgmanager/core/report \
	-I$(srcdir)/rgmanager/core/state -I$(srcdir)/rgmanager/daemon -I$(srcdir)/fenced/lib -I$(srcdir)/cman/tools $(LVS_INCLUDES)
hawser_console_CFLAGS = $(AM_CFLAGS) $(MHD_CFLAGS) $(GNUTLS_CFLAGS) $(SECCOMP_CFLAGS)
hawser_console_LDADD = libconsolegate.la libtasks.la libccstool.la libadmin.la libccsmodel.la libccstext.la \
	libccsdvalidate.la libclustat.la libcmantake.la libcmanoutcome.la librgagents.la librgcore.la \
	libfencelocal.la liblvscore.la \
	$(CPG_LIBS) libclukey.la libcluclient.la $(MHD_LIBS) $(GNUTLS_LIBS) $(SECCOMP_LIBS) $(PAM_LIBS)

CONSOLE_PAGE = \
	console/page/action.js console/page/api.js console/page/app.js console/page/balancing.js console/page/base.css \
	console/page/config.js console/page/config_agent.js \
	console/page/config_draft.js console/page/config_form.js console/page/config_review.js \
	console/page/config_schema.js console/page/consent.js console/page/dom.js console/page/format.js \
	console/page/history.js console/page/icon.svg console/page/index.html console/page/login.js console/page/lvs_blocks.js \
	console/page/lvs_draft.js console/page/lvs_edit.js console/page/lvs_panels.js console/page/model.js \
	console/page/moves.js console/page/node_crash.js console/page/nodes.js console/page/overview.js \
	console/page/screens.css console/page/search.js console/page/service_panel.js console/page/services.js \
	console/page/settings.js console/page/setup.js console/page/setup_plan.js console/page/storage.js \
	console/page/store.js console/page/types.js console/page/widgets.js
CONSOLE_PAGE += console/page/assistant.js console/page/assistant_run.js \
	console/page/config_labels.js console/page/config_secret.js console/page/edit.js \
	console/page/chart.js console/page/logs.js \
	console/page/peers.js console/page/remedies.js console/page/report.js console/page/timeline.js console/page/trends.js
console/console_files.c: $(srcdir)/console/embed.sh $(CONSOLE_PAGE)
	$(AM_V_GEN)$(MKDIR_P) console && (cd $(srcdir) && console/embed.sh $(CONSOLE_PAGE)) >$@.tmp && mv $@.tmp $@
CLEANFILES += console/console_files.c
EXTRA_DIST += console/embed.sh $(CONSOLE_PAGE)

dist_man_MANS += man/hawser-console.8
dist_hawserdata_DATA += conf/hawser-console.pam
dist_firewalld_DATA += conf/firewalld/hawser-console.xml
COMPLETED += hawser-console
consoledatadir = $(datadir)/hawser-console
dist_consoledata_DATA = console/alerts.yml console/dashboard.json

FUZZ_TARGETS += fuzz_console_broker
fuzz_console_broker_SOURCES = tests/fuzz/fuzz_console_broker.c $(FUZZ_MAIN)
fuzz_console_broker_CPPFLAGS = $(CONSOLE_CPPFLAGS)
fuzz_console_broker_LDADD = libconsolegate.la
fuzz_console_broker_LDFLAGS = $(AM_LDFLAGS) $(fuzz_link_flags)

FUZZ_TARGETS += fuzz_console_group
fuzz_console_group_SOURCES = tests/fuzz/fuzz_console_group.c $(FUZZ_MAIN)
fuzz_console_group_CPPFLAGS = $(CONSOLE_CPPFLAGS)
fuzz_console_group_LDADD = libconsolegate.la
fuzz_console_group_LDFLAGS = $(AM_LDFLAGS) $(fuzz_link_flags)

check_PROGRAMS += test_console_group
TESTS += test_console_group
test_console_group_SOURCES = tests/unit/console/test_console_group.c
test_console_group_CPPFLAGS = $(CONSOLE_CPPFLAGS)
test_console_group_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_console_group_LDADD = libconsolegate.la $(CMOCKA_LIBS)

check_PROGRAMS += test_console_series
TESTS += test_console_series
test_console_series_SOURCES = tests/unit/console/test_console_series.c
test_console_series_CPPFLAGS = $(CONSOLE_CPPFLAGS)
test_console_series_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_console_series_LDADD = libconsolegate.la $(CMOCKA_LIBS)

if SYSTEMD_UNITS
nodist_systemdsystemunit_DATA += console/hawser-console.service
endif
CLEANFILES += console/hawser-console.service
EXTRA_DIST += console/hawser-console.service.in
console/hawser-console.service: $(srcdir)/console/hawser-console.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) console && sed $(SUBST) $< >$@.tmp && mv $@.tmp $@
