# SPDX-License-Identifier: GPL-2.0-or-later
noinst_LTLIBRARIES += libccsdcore.la libccsdvalidate.la libccsquery.la libccstext.la libccsmodel.la
CCSDCORE_SOURCES = ccsd/core/ccsd_doc.h ccsd/core/ccsd_doc.c ccsd/core/ccsd_core.h ccsd/core/ccsd_core_priv.h ccsd/core/ccsd_core.c \
	ccsd/core/ccsd_agree.c ccsd/core/ccsd_say.c ccsd/core/ccsd_state.c ccsd/core/ccsd_disk.c ccsd/core/ccsd_request.c \
	ccsd/core/ccsd_history.h ccsd/core/ccsd_history.c ccsd/core/ccsd_edit.c ccsd/core/ccsd_draft.c ccsd/core/ccsd_unsent.c
libccsdcore_la_SOURCES = $(CCSDCORE_SOURCES)
libccsdcore_la_LIBADD = libclucore.la
libccsdvalidate_la_SOURCES = ccsd/check/ccsd_schema.h ccsd/check/ccsd_schema_priv.h ccsd/check/ccsd_schema.c ccsd/check/ccsd_schema_value.c \
	ccsd/check/ccsd_findings.h ccsd/check/ccsd_findings.c ccsd/check/ccsd_validate.h ccsd/check/ccsd_validate.c ccsd/check/ccsd_refs.h \
	ccsd/check/ccsd_refs_priv.h ccsd/check/ccsd_refs.c ccsd/check/ccsd_refs_exports.c \
	ccsd/check/ccsd_refs_names.c ccsd/check/ccsd_refs_fence.c ccsd/check/ccsd_refs_cman.c \
	ccsd/check/ccsd_refs_times.c ccsd/check/ccsd_refs_rm.c ccsd/check/ccsd_refs_instances.c ccsd/check/ccsd_refs_capacity.c ccsd/check/ccsd_refs_related.c ccsd/check/ccsd_refs_replication.c ccsd/check/ccsd_change.c ccsd/check/ccsd_agents.c ccsd/check/ccsd_vet.h ccsd/check/ccsd_vet.c \
	ccsd/check/ccsd_change_replication.c ccsd/check/ccsd_tolerate.h ccsd/check/ccsd_tolerate.c ccsd/check/ccsd_hide.c
libccsdvalidate_la_SOURCES += ccsd/check/ccsd_refs_order.c ccsd/check/ccsd_refs_params.c ccsd/check/ccsd_refs_resource.c
libccsdvalidate_la_SOURCES += ccsd/check/ccsd_refs_plan.c ccsd/check/ccsd_refs_risks.c ccsd/check/ccs_rehearsal.h ccsd/check/ccs_rehearsal.c
libccsdvalidate_la_LIBADD = libclucore.la $(XML_LIBS)
libccsquery_la_SOURCES = ccsd/lib/ccs_query.h ccsd/lib/ccs_query.c ccsd/lib/ccs_address.c
libccsquery_la_LIBADD = $(XML_LIBS)

# What can be said of configurations without a daemon: for ccs_tool.
libccstext_la_SOURCES = ccsd/check/ccs_diff.h ccsd/check/ccs_diff.c ccsd/check/ccs_diff_rules.c ccsd/tools/ccs_old.h ccsd/tools/ccs_old.c \
	ccsd/tools/ccs_effective.h ccsd/tools/ccs_effective.c cman/config/cman_defaults.c
# What corosync is told is decided in one place: cman_plan.h.
libccstext_la_LIBADD = libcmanplan.la libclucore.la

libccsmodel_la_SOURCES = ccsd/check/ccs_model.h ccsd/check/ccs_model.c ccsd/lib/ccs_outcome.h ccsd/lib/ccs_outcome.c

# COMPAT: the soname of the historical library.
lib_LTLIBRARIES += libccs.la
include_HEADERS += ccsd/lib/ccs.h
libccs_la_SOURCES = ccsd/lib/ccs.h ccsd/lib/libccs.c ccsd/lib/libccs_logging.c
libccs_la_LIBADD = libccsquery.la libcluclient.la
libccs_la_LDFLAGS = $(AM_LDFLAGS) -version-info 3:0:0

sbin_PROGRAMS += ccsd/ccsd ccs_config_validate ccs_config_dump ccs_test
ccsd_ccsd_SOURCES = ccsd/daemon/ccsd_main.c ccsd/daemon/ccsd_watch.h ccsd/daemon/ccsd_watch.c ccsd/daemon/ccsd_history_read.c \
	ccsd/daemon/ccsd_unmanaged.h ccsd/daemon/ccsd_unmanaged.c \
	ccsd/daemon/ccsd_query.h ccsd/daemon/ccsd_query.c ccsd/daemon/ccsd_query_run.c ccsd/daemon/ccsd_key.h ccsd/daemon/ccsd_key.c
ccsd_ccsd_LDADD = libclukey.la libccsmodel.la libccstext.la $(JANSSON_LIBS) libccsdcore.la libccsdvalidate.la libclushell.la
ccs_config_validate_SOURCES = ccsd/tools/ccs_config_validate.h ccsd/tools/ccs_config_validate.c ccsd/tools/ccs_config_validate_say.c \
	ccsd/tools/ccs_config_validate_drbd.c ccsd/tools/ccs_running.h ccsd/tools/ccs_running.c
ccs_config_validate_LDADD = libccsmodel.la libccstext.la libccsdvalidate.la libcluclient.la $(JANSSON_LIBS)
ccs_config_dump_SOURCES = ccsd/tools/ccs_config_dump.c ccsd/tools/ccs_running.h ccsd/tools/ccs_running.c
ccs_config_dump_LDADD = libcluclient.la
ccs_test_SOURCES = ccsd/tools/ccs_test.c lib/base/clu_stdout.h lib/base/clu_stdout.c
ccs_test_CFLAGS = $(AM_CFLAGS)
ccs_test_LDADD = libccs.la
dist_hawserlibexec_SCRIPTS += ccsd/tools/hawser-arbiter
TESTS += tests/cli/test_ccs_tool_set.sh
EXTRA_DIST += tests/cli/test_ccs_tool_set.sh
dist_man_MANS += man/ccs_config_dump.8 man/ccs_test.8 man/ccsd.8 man/ccs_config_validate.8 man/cluster.conf.5

check_PROGRAMS += test_ccsd_core test_ccsd_history test_ccsd_random test_ccsd_validate test_ccs_query
TESTS += test_ccsd_core test_ccsd_history test_ccsd_random test_ccsd_validate test_ccs_query
CCSD_WORLD = tests/unit/ccsd/ccsd_world.h tests/unit/ccsd/ccsd_world.c tests/unit/ccsd/ccsd_world_net.c
test_ccsd_core_SOURCES = tests/unit/ccsd/test_ccsd_core.c $(CCSD_WORLD)
test_ccsd_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_ccsd_core_LDADD = libccsdcore.la libclucore.la $(CMOCKA_LIBS)
test_ccsd_history_SOURCES = tests/unit/ccsd/test_ccsd_history.c ccsd/daemon/ccsd_history_read.c $(CCSD_WORLD)
test_ccsd_history_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_ccsd_history_LDADD = libccsdcore.la libclubase.la $(CMOCKA_LIBS)
test_ccsd_random_SOURCES = tests/unit/ccsd/test_ccsd_random.c $(CCSD_WORLD)
test_ccsd_random_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_ccsd_random_LDADD = libccsdcore.la libclucore.la $(CMOCKA_LIBS)
test_ccsd_validate_SOURCES = tests/unit/ccsd/test_ccsd_validate.c
test_ccsd_validate_CPPFLAGS = $(AM_CPPFLAGS) -DSRCDIR='"$(abs_srcdir)"'
test_ccsd_validate_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_ccsd_validate_LDADD = libccsdvalidate.la libclubase.la $(CMOCKA_LIBS)
test_ccs_query_SOURCES = tests/unit/ccsd/test_ccs_query.c
test_ccs_query_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_ccs_query_LDADD = libccsquery.la libclubase.la $(CMOCKA_LIBS)
TESTS += tests/cli/test_ccs_tool.sh tests/cli/test_ccs_tool_more.sh tests/cli/test_ccs_tool_edits.sh \
	tests/cli/test_ccs_config_validate.sh
EXTRA_DIST += tests/golden/ccs tests/golden/ccs-diff tests/cli/expect.sh tests/cli/test_ccs_tool.sh \
	tests/cli/test_ccs_tool_more.sh tests/cli/test_ccs_tool_edits.sh tests/cli/test_ccs_config_validate.sh

check_PROGRAMS += test_ccs_rehearsal
TESTS += test_ccs_rehearsal tests/cli/test_ccs_tool_backup.sh
EXTRA_DIST += tests/cli/test_ccs_tool_backup.sh
test_ccs_rehearsal_SOURCES = tests/unit/ccsd/test_ccs_rehearsal.c
test_ccs_rehearsal_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_ccs_rehearsal_LDADD = libccsdvalidate.la libcmanplan.la libclubase.la $(CMOCKA_LIBS)

check_PROGRAMS += ccsd_ask
ccsd_ask_SOURCES = tests/cli/ccsd_ask.c
ccsd_ask_LDADD = libcluclient.la
TESTS += tests/cli/test_ccsd_queries.sh
EXTRA_DIST += tests/cli/test_ccsd_queries.sh

# A program of a user: the header of the library and the library, nothing else of ours.
check_PROGRAMS += ccs_user
ccs_user_SOURCES = tests/cli/ccs_user.c
ccs_user_LDADD = libccs.la -lpthread
TESTS += tests/cli/test_libccs.sh tests/cli/test_ccsd_start.sh
EXTRA_DIST += tests/cli/test_libccs.sh tests/cli/test_ccsd_start.sh
