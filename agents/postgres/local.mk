# SPDX-License-Identifier: GPL-2.0-or-later
# The agent of a replicated PostgreSQL service. It is the only program that needs libpq.
PGA_CORE = agents/postgres/core/pga_core.h agents/postgres/core/pga_commits.c agents/postgres/core/pga_history.c \
	agents/postgres/core/pga_rules.c agents/postgres/core/pga_text.c lib/core/clu_buf.c
hawserlibexec_PROGRAMS += hawser-pgreplica
hawser_pgreplica_SOURCES = $(PGA_CORE) agents/postgres/pga.h agents/postgres/pga_archive.c agents/postgres/pga_clone.c \
	agents/postgres/pga_conf.c agents/postgres/pga_copy.c agents/postgres/pga_demote.c agents/postgres/pga_files.c \
	agents/postgres/pga_folder.c agents/postgres/pga_follow.c agents/postgres/pga_job.c agents/postgres/pga_lag.c \
	agents/postgres/pga_main.c agents/postgres/pga_observe.c agents/postgres/pga_position.c agents/postgres/pga_primary.c \
	agents/postgres/pga_process.c agents/postgres/pga_report.c agents/postgres/pga_review.c agents/postgres/pga_server.c \
	agents/postgres/pga_restore.c agents/postgres/pga_source.c agents/postgres/pga_sql.c lib/base/clu_path.c lib/base/clu_store.c \
	lib/base/clu_room.c
hawser_pgreplica_CPPFLAGS = $(AM_CPPFLAGS) -I$(srcdir)/agents/postgres/core $(PQ_CFLAGS) $(GNUTLS_CFLAGS)
hawser_pgreplica_LDADD = $(PQ_LIBS) $(GNUTLS_LIBS)

check_PROGRAMS += test_postgres_core
TESTS += test_postgres_core
test_postgres_core_SOURCES = tests/unit/agents/test_postgres_core.c $(PGA_CORE)
test_postgres_core_CPPFLAGS = $(AM_CPPFLAGS) -I$(srcdir)/agents/postgres/core $(CMOCKA_CFLAGS)
test_postgres_core_LDADD = $(CMOCKA_LIBS)
