# SPDX-License-Identifier: GPL-2.0-or-later
# The lock manager: a pure core, the daemon around it, the libraries that programs link, and tools.
DLMCORE_SOURCES = \
	dlm/core/dlm_core.h dlm/core/dlm_modes.h dlm/core/dlm_modes.c dlm/core/dlm_wire.h dlm/core/dlm_wire.c \
	dlm/core/state/dlm_dir.c dlm/core/state/dlm_output.c dlm/core/state/dlm_pending.c dlm/core/state/dlm_quota.c \
	dlm/core/state/dlm_res.c dlm/core/state/dlm_state.c dlm/core/state/dlm_state.h dlm/core/state/dlm_tally.c \
	dlm/core/state/dlm_waits.c \
	dlm/core/lock/dlm_grant.c dlm/core/lock/dlm_lock.h dlm/core/lock/dlm_master.c dlm/core/lock/dlm_owner.c \
	dlm/core/lock/dlm_route.c \
	dlm/core/query/dlm_admin.c dlm/core/query/dlm_deadlock.c dlm/core/query/dlm_query.h dlm/core/query/dlm_show.c \
	dlm/core/space/dlm_alive.c dlm/core/space/dlm_client.c dlm/core/space/dlm_lost.c dlm/core/space/dlm_peer.c \
	dlm/core/space/dlm_recover.c dlm/core/space/dlm_space.c dlm/core/space/dlm_space.h \
	dlm/core/step/dlm_core.c
noinst_LTLIBRARIES += libdlmcore.la
libdlmcore_la_SOURCES = $(DLMCORE_SOURCES)
libdlmcore_la_LIBADD = libclucore.la libproto.la

# dlmd compiles the core itself, so that no other program pays for optimisation at link time.
sbin_PROGRAMS += dlmd
dlmd_SOURCES = dlm/daemon/dlmd_main.c dlm/daemon/dlmd_local.h dlm/daemon/dlmd_local.c dlm/lib/dlm_ring.h \
	dlm/daemon/dlmd_links.h dlm/daemon/dlmd_links.c dlm/daemon/dlmd_tls.h dlm/daemon/dlmd_tls.c \
	dlm/daemon/dlmd_config.h dlm/daemon/dlmd_config.c dlm/daemon/dlmd_outbox.h dlm/daemon/dlmd_outbox.c \
	$(DLMCORE_SOURCES)
dlmd_CFLAGS = $(AM_CFLAGS) $(LTO_CFLAGS) $(GNUTLS_CFLAGS) $(CFG_CFLAGS)
dlmd_LDADD = libclushell.la libclukey.la $(GNUTLS_LIBS) $(CFG_LIBS)

# Two libraries from one source, as programs expect them. They have the distribution's names, so they have a folder of
# their own, where they overwrite nothing.
dlmlibdir = $(libdir)/hawser
dlmincludedir = $(includedir)/hawser
dlmlib_LTLIBRARIES = libdlm.la libdlm_lt.la
dlminclude_HEADERS = dlm/lib/libdlm.h
LIBDLM_SOURCES = dlm/lib/libdlm.h dlm/lib/libdlm_api.h dlm/lib/dlm_ring.h dlm/lib/dlm_handle.h dlm/lib/dlm_table.c \
	dlm/lib/dlm_link.c dlm/lib/libdlm_dispatch.c dlm/lib/libdlm_lock.c dlm/lib/libdlm_space.c dlm/lib/libdlm_thread.h \
	dlm/lib/libdlm_thread.c dlm/core/dlm_modes.h dlm/core/dlm_modes.c lib/base/clu_path.h lib/base/clu_path.c
libdlm_la_SOURCES = $(LIBDLM_SOURCES)
libdlm_la_CFLAGS = $(AM_CFLAGS) $(LTO_CFLAGS) -D_REENTRANT -DDLM_THREADS
libdlm_la_LDFLAGS = $(AM_LDFLAGS) -version-info 3:0:0
libdlm_la_LIBADD = -lpthread
libdlm_lt_la_SOURCES = $(LIBDLM_SOURCES)
libdlm_lt_la_CFLAGS = $(AM_CFLAGS) $(LTO_CFLAGS) -UDLM_THREADS
libdlm_lt_la_LDFLAGS = $(AM_LDFLAGS) -version-info 3:0:0
libdlm_lt_la_LIBADD = -lpthread

DLM_WORLD = tests/unit/dlm/dlm_world.h tests/unit/dlm/dlm_world.c
check_PROGRAMS += test_dlm_grant test_dlm_recover test_dlm_cross test_dlm_space
TESTS += test_dlm_grant test_dlm_recover test_dlm_cross test_dlm_space
test_dlm_grant_SOURCES = tests/unit/dlm/test_dlm_grant.c $(DLM_WORLD)
test_dlm_grant_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_grant_LDADD = libdlmcore.la $(CMOCKA_LIBS)
test_dlm_recover_SOURCES = tests/unit/dlm/test_dlm_recover.c $(DLM_WORLD)
test_dlm_recover_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_recover_LDADD = libdlmcore.la $(CMOCKA_LIBS)
test_dlm_cross_SOURCES = tests/unit/dlm/test_dlm_cross.c $(DLM_WORLD)
test_dlm_cross_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_cross_LDADD = libdlmcore.la $(CMOCKA_LIBS)
test_dlm_space_SOURCES = tests/unit/dlm/test_dlm_space.c $(DLM_WORLD)
test_dlm_space_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_space_LDADD = libdlmcore.la $(CMOCKA_LIBS)
check_PROGRAMS += test_dlm_client
TESTS += test_dlm_client
test_dlm_client_SOURCES = tests/unit/dlm/test_dlm_client.c $(DLM_WORLD)
test_dlm_client_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_client_LDADD = libdlmcore.la $(CMOCKA_LIBS)
check_PROGRAMS += test_dlm_link
TESTS += test_dlm_link
test_dlm_link_SOURCES = tests/unit/dlm/test_dlm_link.c dlm/lib/dlm_link.c dlm/lib/dlm_table.c dlm/lib/libdlm_dispatch.c \
	dlm/core/dlm_modes.c lib/base/clu_path.c
test_dlm_link_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_link_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=poll,--wrap=__poll_chk
test_dlm_link_LDADD = $(CMOCKA_LIBS) -lpthread
check_PROGRAMS += test_dlmd_outbox
TESTS += test_dlmd_outbox
test_dlmd_outbox_SOURCES = tests/unit/dlm/test_dlmd_outbox.c dlm/daemon/dlmd_outbox.c
test_dlmd_outbox_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlmd_outbox_LDADD = libclucore.la $(CMOCKA_LIBS)

# The explorer runs the core with the planted bugs, and gives it memory that can be saved and restored.
check_PROGRAMS += dlm_explore
dlm_explore_SOURCES = tests/explore/dlm_explore.c tests/explore/dlm_model.h tests/explore/dlm_model.c \
	tests/explore/dlm_model_check.c tests/explore/dlm_model_hash.c tests/explore/arena.h tests/explore/arena.c
nodist_dlm_explore_SOURCES = $(DLM_PLANTED_SOURCES)
dlm_explore_CPPFLAGS = $(AM_CPPFLAGS) -I$(srcdir)/tests/sim
dlm_explore_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=free \
	-Wl,--wrap=protobuf_c_message_unpack,--wrap=protobuf_c_message_free_unpacked
dlm_explore_LDADD = libdlmcore.la
TESTS += tests/explore/dlm_explore.sh
EXTRA_DIST += tests/explore/dlm_explore.sh

TESTS += tests/cli/test_libdlm_abi.sh
EXTRA_DIST += tests/cli/test_libdlm_abi.sh tests/cli/libdlm_abi.c

sbin_PROGRAMS += dlm_tool
dlm_tool_SOURCES = dlm/tools/dlm_tool.c dlm/tools/dlm_show_tool.h dlm/tools/dlm_show_tool.c dlm/tools/dlm_debug_tool.c \
	dlm/tools/dlm_gfs2_tool.h dlm/tools/dlm_gfs2_tool.c dlm/tools/dlm_grow_tool.h dlm/tools/dlm_grow_tool.c \
	dlm/lib/dlm_link.c dlm/lib/dlm_table.c
dlm_tool_LDADD = libdlmcore.la libfencedask.la libdlm.la -lpthread
check_PROGRAMS += test_dlm_tool
TESTS += test_dlm_tool
test_dlm_tool_SOURCES = tests/unit/dlm/test_dlm_tool.c $(DLM_WORLD) dlm/tools/dlm_show_tool.h dlm/tools/dlm_show_tool.c \
	dlm/tools/dlm_debug_tool.c
test_dlm_tool_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_tool_LDADD = libdlmcore.la libcluclient.la $(CMOCKA_LIBS)
check_PROGRAMS += test_dlm_gfs2
TESTS += test_dlm_gfs2
test_dlm_gfs2_SOURCES = tests/unit/dlm/test_dlm_gfs2.c dlm/tools/dlm_gfs2_tool.c
test_dlm_gfs2_CPPFLAGS = $(AM_CPPFLAGS) $(CMOCKA_CFLAGS)
test_dlm_gfs2_LDADD = $(CMOCKA_LIBS)
dist_man_MANS += man/dlmd.8 man/dlm_tool.8 man/libdlm.3

sbin_PROGRAMS += dlm_fence
dlm_fence_SOURCES = dlm/tools/dlm_fence.c dlm/core/dlm_fence_judge.h dlm/core/dlm_fence_judge.c
dlm_fence_LDADD = libfencedask.la
dist_man_MANS += man/dlm_fence.8
check_PROGRAMS += test_dlm_fence
TESTS += test_dlm_fence
test_dlm_fence_SOURCES = tests/unit/dlm/test_dlm_fence.c dlm/core/dlm_fence_judge.c
test_dlm_fence_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_dlm_fence_LDADD = libclucore.la $(CMOCKA_LIBS)
