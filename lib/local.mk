# SPDX-License-Identifier: GPL-2.0-or-later
# Two static libraries: what a core may use (pure), and the shell.
noinst_LTLIBRARIES += libclucore.la libclubase.la
GROUP_SOURCES = lib/core/clu_group.h lib/core/clu_group_priv.h lib/core/clu_group.c lib/core/clu_group_tell.c lib/core/clu_group_admit.c \
	lib/core/clu_frag.h lib/core/clu_frag.c
libclucore_la_SOURCES = lib/core/clu_core.h lib/core/clu_core.c lib/core/clu_buf.h lib/core/clu_buf.c lib/core/clu_out.h lib/core/clu_out.c \
	$(GROUP_SOURCES) lib/core/clu_conf.h lib/core/clu_conf.c lib/core/clu_input.h lib/core/clu_conf_explain.h lib/core/clu_conf_explain.c lib/core/clu_conf_where.c lib/core/clu_conf_scan.h lib/core/clu_conf_scan.c \
	lib/core/clu_opt.h lib/core/clu_opt.c lib/core/clu_cell.h lib/core/clu_cell.c lib/core/clu_import.h \
	lib/core/clu_export.h lib/core/clu_export.c lib/core/clu_conf_name.h lib/core/clu_conf_name.c
libclucore_la_SOURCES += lib/core/clu_mix.h lib/core/clu_search.h lib/core/clu_secret.h lib/core/clu_secret.c
libclucore_la_SOURCES += lib/core/clu_track.h lib/core/clu_track.c lib/core/clu_track_conf.h lib/core/clu_track_conf.c
libclucore_la_SOURCES += lib/core/clu_votes.h lib/core/clu_votes.c lib/core/clu_state_file.h lib/core/clu_pb.h
libclucore_la_SOURCES += lib/core/clu_arena.h lib/core/clu_arena.c lib/core/clu_udev.h lib/core/clu_udev.c
libclucore_la_SOURCES += lib/core/clu_resource.h lib/core/clu_resource.c lib/core/clu_resource_types.c \
	lib/core/clu_resource_order.h lib/core/clu_resource_order.c lib/core/clu_resource_needs.h \
	lib/core/clu_resource_needs.c lib/core/clu_preflight.h lib/core/clu_preflight.c
libclucore_la_SOURCES += lib/core/clu_instances.h lib/core/clu_instances.c lib/core/clu_related.h
libclucore_la_SOURCES += lib/core/clu_capacity.h lib/core/clu_capacity.c lib/core/clu_environment.h lib/core/clu_environment.c
libclucore_la_SOURCES += lib/core/clu_lost.h lib/core/clu_lost.c lib/core/clu_fence_lease.h lib/core/clu_fence_lease.c
FENCE_PLAN_SOURCES = lib/core/clu_fence_plan.h lib/core/clu_fence_plan.c lib/core/clu_fence_device.h lib/core/clu_fence_device.c \
	lib/core/clu_fence_traits.h lib/core/clu_fence_traits.c lib/core/clu_fence_reason.h lib/core/clu_fence_reason.c
libclucore_la_SOURCES += $(FENCE_PLAN_SOURCES)
libclucore_la_SOURCES += lib/core/clu_remedy.h lib/core/clu_remedy.c
libclucore_la_LIBADD = libproto.la $(PROTOBUFC_LIBS) $(XML_LIBS)

# Things of the operating system that daemons and tools share.
libclubase_la_SOURCES = lib/base/clu_path.h lib/base/clu_path.c lib/base/clu_table.h lib/base/clu_table.c lib/base/clu_random.h lib/base/clu_spin.h lib/base/clu_store.h lib/base/clu_store.c \
	lib/base/clu_child.h lib/base/clu_child.c lib/base/clu_child_spawn.h lib/base/clu_child_spawn.c lib/base/clu_running.h lib/base/clu_running.c \
	lib/base/clu_programs.h lib/base/clu_programs.c \
	lib/base/clu_flow.h lib/base/clu_flow.c lib/base/clu_output.h lib/base/clu_output.c \
	lib/base/clu_stdout.h lib/base/clu_stdout.c lib/base/clu_args.h lib/base/clu_args.c
libclubase_la_LIBADD = libclucore.la $(QB_LIBS) $(JANSSON_LIBS)
libclubase_la_SOURCES += lib/base/clu_capture.h lib/base/clu_capture.c lib/base/clu_clock.h lib/core/clu_hash.h lib/core/clu_advice.h lib/core/clu_release.h
libclubase_la_SOURCES += lib/core/clu_heartbeat.h lib/base/mount_table.h lib/base/mount_table.c
libclubase_la_SOURCES += lib/base/clu_room.h lib/base/clu_room.c
libclubase_la_SOURCES += lib/base/clu_metadata.h lib/base/clu_metadata.c lib/base/clu_finding.h lib/base/clu_finding.c
libclubase_la_SOURCES += lib/base/clu_spawn.h lib/base/clu_usage.h lib/base/clu_usage.c

# The cluster's key, for daemons that speak TLS. OpenSSL only plays an earlier release of dlmd in the test.
noinst_LTLIBRARIES += libclukey.la
libclukey_la_SOURCES = lib/base/clu_key.h lib/base/clu_key.c
libclukey_la_CFLAGS = $(AM_CFLAGS) $(GNUTLS_CFLAGS)
libclukey_la_LIBADD = $(GNUTLS_LIBS)
check_PROGRAMS += test_dlmd_tls
TESTS += test_dlmd_tls
test_dlmd_tls_SOURCES = tests/unit/dlm/test_dlmd_tls.c dlm/daemon/dlmd_tls.c
test_dlmd_tls_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GNUTLS_CFLAGS) $(SSL_CFLAGS)
test_dlmd_tls_LDADD = libclukey.la libclubase.la $(SSL_LIBS) $(CRYPTO_LIBS) $(CMOCKA_LIBS)

# The client side of an admin socket: for tools, and for daemons that talk to others.
noinst_LTLIBRARIES += libcluclient.la libclushell.la
libcluclient_la_SOURCES = lib/base/clu_client.h lib/base/clu_client_priv.h lib/base/clu_client_connect.c lib/base/clu_client.c \
	lib/base/clu_client_explain.c lib/base/clu_ipc.h
libcluclient_la_LIBADD = libclubase.la

# How each daemon is asked. These need a daemon's messages (proto/) and nothing else of it, so any floor may use them.
noinst_LTLIBRARIES += libcmanoutcome.la libfencedask.la
libcmanoutcome_la_SOURCES = lib/ask/cman_outcome.h lib/ask/cman_outcome.c
libcmanoutcome_la_LIBADD = libcluclient.la libproto.la
libfencedask_la_SOURCES = lib/ask/fenced_ask.h lib/ask/fenced_ask.c lib/ask/fenced_report.h lib/ask/fenced_report.c
libfencedask_la_LIBADD = libcluclient.la

# The shell: loop, log, admin socket, corosync. Links only into daemons.
libclushell_la_SOURCES = lib/shell/clu_log.h lib/shell/clu_log.c lib/shell/clu_log_conf.h lib/shell/clu_log_conf.c lib/shell/clu_ipc_server.h lib/shell/clu_ipc_server.c \
	lib/shell/clu_ipc_access.h lib/shell/clu_ipc_access.c lib/shell/clu_ipc_loop.h lib/shell/clu_ipc_loop.c lib/shell/clu_ipc_sweep.c \
	lib/shell/clu_shell.h lib/shell/clu_shell_priv.h lib/shell/clu_shell_opts.c lib/shell/clu_shell_main.c lib/shell/clu_shell_watchdog.c lib/shell/clu_shell_keeper.c \
	lib/shell/clu_shell_run.c lib/shell/clu_shell_worker.c lib/shell/clu_shell_corosync.c lib/shell/clu_shell_cpg.c lib/shell/clu_shell_cpg_out.c \
	lib/shell/clu_shell_quorum.c \
	lib/shell/clu_shell_peers.c lib/shell/clu_notify.h lib/shell/clu_notify.c
libclushell_la_SOURCES += lib/shell/clu_shell_kill.c
libclushell_la_LIBADD = libcluclient.la libproto.la $(QB_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) $(CFG_LIBS) $(CMAP_LIBS) \
	$(JANSSON_LIBS)

hawserlibexec_PROGRAMS += hawser-output
hawser_output_SOURCES = lib/shell/clu_output_main.c
hawser_output_LDADD = libclushell.la

# Links from the shell what it tries, and plays the rest of it, and corosync, itself.
check_PROGRAMS += test_clu_shell_order
TESTS += test_clu_shell_order
test_clu_shell_order_SOURCES = tests/unit/lib/test_clu_shell_order.c
test_clu_shell_order_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_shell_order_LDADD = libclushell.la libclucore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_clu_resource
TESTS += test_clu_resource
test_clu_resource_SOURCES = tests/unit/lib/test_clu_resource.c
test_clu_resource_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_resource_LDADD = libclucore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_clu_secret
TESTS += test_clu_secret
test_clu_secret_SOURCES = tests/unit/lib/test_clu_secret.c
test_clu_secret_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_secret_LDADD = libclucore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_clu_conf test_clu_opt test_clu_path test_clu_spin test_clu_table
TESTS += test_clu_conf test_clu_opt test_clu_path test_clu_spin test_clu_table
test_clu_conf_SOURCES = tests/unit/lib/test_clu_conf.c
test_clu_conf_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_conf_LDADD = libclubase.la $(CMOCKA_LIBS)
test_clu_opt_SOURCES = tests/unit/lib/test_clu_opt.c
test_clu_opt_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_opt_LDADD = libclubase.la $(CMOCKA_LIBS)
test_clu_path_SOURCES = tests/unit/lib/test_clu_path.c
test_clu_path_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_path_LDADD = libclubase.la $(CMOCKA_LIBS)
test_clu_spin_SOURCES = tests/unit/lib/test_clu_spin.c
test_clu_spin_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_spin_LDADD = $(CMOCKA_LIBS)
test_clu_table_SOURCES = tests/unit/lib/test_clu_table.c
test_clu_table_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_table_LDADD = libclubase.la $(CMOCKA_LIBS)
check_PROGRAMS += test_clu_capture
TESTS += test_clu_capture
test_clu_capture_SOURCES = tests/unit/lib/test_clu_capture.c
test_clu_capture_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_capture_LDADD = libclubase.la $(CMOCKA_LIBS)

check_PROGRAMS += test_clu_store test_clu_store_crash test_clu_child
TESTS += test_clu_store test_clu_store_crash test_clu_child
test_clu_store_SOURCES = tests/unit/lib/test_clu_store.c
test_clu_store_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_store_LDADD = libclubase.la $(CMOCKA_LIBS)
test_clu_store_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=write,--wrap=fsync,--wrap=renameat,--wrap=fchmod
test_clu_store_crash_SOURCES = tests/unit/lib/test_clu_store_crash.c
test_clu_store_crash_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_store_crash_LDADD = libclubase.la $(CMOCKA_LIBS)
test_clu_child_SOURCES = tests/unit/lib/test_clu_child.c
test_clu_child_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_child_LDADD = libclubase.la $(CMOCKA_LIBS)
EXTRA_test_clu_child_DEPENDENCIES = hawser-output$(EXEEXT)

check_PROGRAMS += test_clu_lost
TESTS += test_clu_lost
test_clu_lost_SOURCES = tests/unit/lib/test_clu_lost.c
test_clu_lost_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_lost_LDADD = libclucore.la $(CMOCKA_LIBS)

check_PROGRAMS += test_clu_client
TESTS += test_clu_client
test_clu_client_SOURCES = tests/unit/lib/test_clu_client.c tests/unit/lib/ipc_world.c tests/unit/lib/ipc_world.h
test_clu_client_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_client_LDADD = libclushell.la $(CMOCKA_LIBS)
check_PROGRAMS += test_clu_log
TESTS += test_clu_log
test_clu_log_SOURCES = tests/unit/lib/test_clu_log.c
test_clu_log_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_clu_log_LDADD = libclushell.la $(CMOCKA_LIBS)
test_clu_log_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=clock_gettime

# A daemon for tests of the shell.
check_PROGRAMS += clu_echo clu_echo_ctl
clu_echo_SOURCES = tests/cli/clu_echo.c
clu_echo_LDADD = libclushell.la
clu_echo_ctl_SOURCES = tests/cli/clu_echo_ctl.c
clu_echo_ctl_LDADD = libcluclient.la
TESTS += tests/cli/test_clu_shell.sh
EXTRA_DIST += tests/cli/test_clu_shell.sh
