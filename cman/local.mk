# SPDX-License-Identifier: GPL-2.0-or-later
# What corosync is told, from a cluster.conf: for cman_tool, and for the simulator's quorum.
noinst_LTLIBRARIES += libcmanplan.la
libcmanplan_la_SOURCES = cman/config/cman_plan.h cman/config/cman_plan.c cman/config/cman_id.c cman/config/cman_conf.h cman/config/cman_conf.c \
	cman/qdisk/qdisk_conf.h cman/qdisk/qdisk_conf.c cman/qdisk/qdisk_format.h cman/qdisk/qdisk_format.c \
	cman/config/cman_over.h cman/config/cman_over.c cman/config/cman_change.h cman/config/cman_change.c cman/config/cman_bare.h cman/config/cman_bare.c
libcmanplan_la_SOURCES += cman/config/cman_runtime.h cman/config/cman_runtime.c cman/config/cman_times.h cman/config/cman_times.c
libcmanplan_la_CFLAGS = $(AM_CFLAGS) $(ZLIB_CFLAGS)
libcmanplan_la_LIBADD = libclucore.la $(ZLIB_LIBS)

noinst_LTLIBRARIES += libcmanbase.la
libcmanbase_la_SOURCES = cman/corosync/cman_name.h cman/corosync/cman_name.c cman/corosync/cman_info.h cman/corosync/cman_info.c \
	cman/lib/libcman_port_lock.h cman/lib/libcman_port_lock.c cman/lib/libcman_dirty.h cman/lib/libcman_dirty.c \
	cman/tools/cman_print.h cman/tools/cman_print.c cman/corosync/cman_services.h cman/corosync/cman_services.c cman/corosync/cman_call.h cman/corosync/cman_call.c cman/corosync/cman_wait.h cman/corosync/cman_wait.c cman/corosync/cman_key.h cman/corosync/cman_key.c
libcmanbase_la_SOURCES += cman/corosync/cman_votes.h cman/corosync/cman_votes.c cman/corosync/cman_stage.h cman/corosync/cman_stage.c
libcmanbase_la_SOURCES += cman/corosync/cman_register.h cman/corosync/cman_register.c
libcmanbase_la_CFLAGS = $(AM_CFLAGS) $(CMAP_CFLAGS) $(CFG_CFLAGS) $(CPG_CFLAGS) $(QUORUM_CFLAGS) $(VOTEQUORUM_CFLAGS)
libcmanbase_la_LIBADD = libcmanplan.la libclubase.la $(CMAP_LIBS) $(CFG_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) $(VOTEQUORUM_LIBS) -lpthread

# fenced links this reader too.
noinst_LTLIBRARIES += libcmanknet.la
libcmanknet_la_SOURCES = cman/corosync/cman_knet.h cman/corosync/cman_knet.c
libcmanknet_la_CFLAGS = $(AM_CFLAGS) $(CMAP_CFLAGS)
libcmanknet_la_LIBADD = $(CMAP_LIBS)

# What cman_tool and cmand's helper share: from a document to a corosync that runs with it.
noinst_LTLIBRARIES += libcmantake.la
libcmantake_la_SOURCES = cman/corosync/cman_start.h cman/corosync/cman_start.c cman/corosync/cman_doc.h cman/corosync/cman_doc.c cman/corosync/cman_take.h cman/corosync/cman_take.c \
	cman/corosync/cman_version.h cman/corosync/cman_version.c cman/corosync/cman_peer.h cman/corosync/cman_peer.c cman/corosync/cman_peer_msg.c \
	cman/corosync/cman_links.h cman/corosync/cman_links.c cman/corosync/cman_delay.h cman/corosync/cman_delay.c \
	cman/corosync/cman_ring.h cman/corosync/cman_ring.c cman/corosync/cman_in_force.h cman/corosync/cman_in_force.c
libcmantake_la_SOURCES += cman/corosync/cman_qdevice.h cman/corosync/cman_qdevice.c cman/corosync/cman_keyslots.h cman/corosync/cman_keyslots.c \
	cman/corosync/cman_last.h cman/corosync/cman_last.c cman/corosync/cman_common_key.h cman/corosync/cman_common_key.c
libcmantake_la_CFLAGS = $(AM_CFLAGS) $(CFG_CFLAGS) $(CMAP_CFLAGS) $(CRYPTO_CFLAGS) -DHAWSER_PKGLIB_DIR='"$(pkglibdir)"'
libcmantake_la_LIBADD = libcmanbase.la libcmanknet.la libcluclient.la libproto.la $(CRYPTO_LIBS)

# The verbs of cman_tool that concern this layer alone. admin/local.mk builds the program.
noinst_LTLIBRARIES += libcmanverbs.la
libcmanverbs_la_SOURCES = \
	cman/tools/cman_boot.c cman/tools/cman_boot.h cman/tools/cman_debug.c cman/tools/cman_debug.h cman/tools/cman_fenced.c \
	cman/tools/cman_fenced.h cman/tools/cman_join.c cman/tools/cman_join.h cman/tools/cman_leave.c cman/tools/cman_leave.h \
	cman/tools/cman_reload.c cman/tools/cman_reload.h \
	cman/tools/cman_tune_sum.c cman/tools/cman_tune_sum.h cman/tools/cman_unfinished.c cman/tools/cman_unfinished.h

# cmand: its core, the daemon, and the program that works for it.
noinst_LTLIBRARIES += libcmand.la
CMANDCORE_SOURCES = cman/core/cmand_core.h cman/core/cmand_core_priv.h cman/core/cmand_core.c cman/core/cmand_agree.c cman/core/cmand_say.c \
	cman/core/cmand_lease.h cman/core/cmand_lease.c \
	cman/core/cmand_deaf.h cman/core/cmand_deaf.c cman/core/cmand_watch.c cman/core/cmand_qdevice.c
CMANDCORE_SOURCES += cman/core/cmand_keys.h cman/core/cmand_keys.c cman/core/cmand_daemons.c
libcmand_la_SOURCES = $(CMANDCORE_SOURCES)
libcmand_la_LIBADD = libclucore.la libproto.la
sbin_PROGRAMS += cmand
dist_man_MANS += man/cmand.8
cmand_SOURCES = cman/daemon/cmand_main.c cman/daemon/cmand_behind.h cman/daemon/cmand_behind.c
cmand_LDADD = libcmand.la libclushell.la
hawserlibexec_PROGRAMS += cman_apply
cman_apply_SOURCES = cman/daemon/cman_apply_main.c
cman_apply_LDADD = libcmanverbs.la libcmantake.la libcmand.la libcmanoutcome.la libfencedask.la

# Preloaded into the distribution's corosync, which has no runtime for our sanitizers: hence flags of its own.
pkglib_LTLIBRARIES = cman_keyslots.la
cman_keyslots_la_SOURCES = cman/corosync/cman_keyslots.h cman/corosync/cman_keyslots_preload.c \
	cman/corosync/cman_gather_preload.h cman/corosync/cman_gather_preload.c
cman_keyslots_la_CFLAGS = -std=gnu11 -Wall -Wextra -Wno-unused-parameter -fstack-protector-strong $(QB_CFLAGS)
cman_keyslots_la_LDFLAGS = -module -avoid-version -Wl,-z,relro -Wl,-z,now -Wl,--as-needed
cman_keyslots_la_LIBADD = -ldl -lpthread

check_PROGRAMS += test_cman_conf
TESTS += test_cman_conf
test_cman_conf_SOURCES = tests/unit/cman/test_cman_conf.c
test_cman_conf_CPPFLAGS = $(AM_CPPFLAGS) -DGOLDEN_DIR='"$(abs_srcdir)/tests/golden/cman"'
test_cman_conf_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_conf_LDADD = libcmanbase.la $(CMOCKA_LIBS)
TESTS += tests/cli/test_cman_tool.sh
EXTRA_DIST += tests/golden/cman tests/cli/test_cman_tool.sh

check_PROGRAMS += test_cman_print
TESTS += test_cman_print
test_cman_print_SOURCES = tests/unit/cman/test_cman_print.c
test_cman_print_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_print_LDADD = libcmanbase.la $(CMOCKA_LIBS)

check_PROGRAMS += test_cman_stage
TESTS += test_cman_stage
test_cman_stage_SOURCES = tests/unit/cman/test_cman_stage.c
test_cman_stage_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_stage_LDADD = libcmanbase.la $(CMOCKA_LIBS)

check_PROGRAMS += test_cman_call
TESTS += test_cman_call
test_cman_call_SOURCES = tests/unit/cman/test_cman_call.c
test_cman_call_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_call_LDADD = libcmanbase.la $(CMOCKA_LIBS)

check_PROGRAMS += test_cman_knet
TESTS += test_cman_knet
test_cman_knet_SOURCES = tests/unit/cman/test_cman_knet.c
test_cman_knet_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_knet_LDADD = libcmanknet.la libclubase.la $(CMOCKA_LIBS)

check_PROGRAMS += test_cman_key
TESTS += test_cman_key
test_cman_key_SOURCES = tests/unit/cman/test_cman_key.c
test_cman_key_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_key_LDADD = libcmanbase.la $(CMOCKA_LIBS)

check_PROGRAMS += test_cman_change test_cman_over test_cman_nft test_cman_peer test_cmand_core
TESTS += test_cman_change test_cman_over test_cman_nft test_cman_peer test_cmand_core
test_cman_change_SOURCES = tests/unit/cman/test_cman_change.c
test_cman_change_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_change_LDADD = libcmanplan.la $(CMOCKA_LIBS)
test_cman_over_SOURCES = tests/unit/cman/test_cman_over.c
test_cman_over_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_over_LDADD = libcmanplan.la $(CMOCKA_LIBS)
test_cman_nft_SOURCES = tests/unit/cman/test_cman_nft.c admin/check/cman_nft_walk.c
test_cman_nft_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_nft_CPPFLAGS = $(ADMIN_CPPFLAGS)
test_cman_nft_LDADD = $(JANSSON_LIBS) $(CMOCKA_LIBS)
test_cman_peer_SOURCES = tests/unit/cman/test_cman_peer.c
test_cman_peer_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_peer_LDADD = libcmantake.la $(CMOCKA_LIBS)
test_cmand_core_SOURCES = tests/unit/cman/test_cmand_core.c tests/unit/cman/cmand_world.c tests/unit/cman/cmand_world.h
test_cmand_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cmand_core_LDADD = libcmand.la $(CMOCKA_LIBS)
check_PROGRAMS += test_cmand_programs
TESTS += test_cmand_programs
test_cmand_programs_SOURCES = tests/unit/cman/test_cmand_programs.c tests/unit/cman/cmand_world.c tests/unit/cman/cmand_world.h
test_cmand_programs_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cmand_programs_LDADD = libcmand.la $(CMOCKA_LIBS)
check_PROGRAMS += test_cman_tune
TESTS += test_cman_tune
test_cman_tune_SOURCES = tests/unit/cman/test_cman_tune.c cman/tools/cman_tune_sum.c
test_cman_tune_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cman_tune_LDADD = libcmanplan.la $(CMOCKA_LIBS)
check_PROGRAMS += test_cmand_keys
TESTS += test_cmand_keys
test_cmand_keys_SOURCES = tests/unit/cman/test_cmand_keys.c
test_cmand_keys_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cmand_keys_LDADD = libcmand.la $(CMOCKA_LIBS)
check_PROGRAMS += test_cmand_deaf
TESTS += test_cmand_deaf
test_cmand_deaf_SOURCES = tests/unit/cman/test_cmand_deaf.c
test_cmand_deaf_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_cmand_deaf_LDADD = libcmand.la $(CMOCKA_LIBS)

# The quorum disk.
QDISKCORE_SOURCES = cman/qdisk/qdisk_core.h cman/qdisk/qdisk_priv.h cman/qdisk/qdisk_core.c cman/qdisk/qdisk_phase.c cman/qdisk/qdisk_cycle.c \
	cman/qdisk/qdisk_take.c cman/qdisk/qdisk_peers.c cman/qdisk/qdisk_elect.c cman/qdisk/qdisk_vote.c cman/qdisk/qdisk_heuristics.c cman/qdisk/qdisk_show.c
noinst_LTLIBRARIES += libqdiskcore.la
libqdiskcore_la_SOURCES = $(QDISKCORE_SOURCES)
libqdiskcore_la_LIBADD = libcmanplan.la
noinst_LTLIBRARIES += libqdiskdev.la
libqdiskdev_la_SOURCES = cman/qdisk/qdisk_dev.h cman/qdisk/qdisk_dev.c
libqdiskdev_la_LIBADD = libcmanplan.la

sbin_PROGRAMS += qdiskd mkqdisk
dist_man_MANS += man/qdiskd.8 man/mkqdisk.8 man/qdisk.5
qdiskd_SOURCES = cman/qdisk/qdiskd_main.c cman/qdisk/qdiskd_device.h cman/qdisk/qdiskd_disk.c cman/qdisk/qdiskd_votes.c \
	cman/qdisk/qdiskd_watchdog.c cman/corosync/cman_register.c
qdiskd_CFLAGS = $(AM_CFLAGS) $(CPG_CFLAGS) $(VOTEQUORUM_CFLAGS)
qdiskd_LDADD = libqdiskcore.la libqdiskdev.la libclushell.la $(CPG_LIBS) $(VOTEQUORUM_LIBS) -lpthread
mkqdisk_SOURCES = cman/qdisk/mkqdisk.c
mkqdisk_LDADD = libqdiskdev.la libclubase.la

TESTS += tests/cli/test_mkqdisk.sh
EXTRA_DIST += tests/cli/test_mkqdisk.sh

# COMPAT: the soname of the historical library. Its thread may outlive the last handle (see libcman_priv.h).
lib_LTLIBRARIES += libcman.la
include_HEADERS += cman/lib/libcman.h
LIBCMAN_SOURCES = cman/lib/libcman_priv.h cman/lib/libcman_api.c cman/lib/libcman_ask.c cman/lib/libcman_change.c cman/lib/libcman_engine.c \
	cman/lib/libcman_watch.c cman/lib/libcman_post.c cman/lib/libcman_ports.h cman/lib/libcman_ports.c cman/lib/libcman_qdev.c \
	cman/lib/libcman_port_lock.h cman/lib/libcman_port_lock.c cman/lib/libcman_dirty.h cman/lib/libcman_dirty.c
libcman_la_SOURCES = cman/lib/libcman.h $(LIBCMAN_SOURCES) cman/corosync/cman_call.c cman/corosync/cman_info.c cman/config/cman_id.c \
	cman/corosync/cman_register.c
libcman_la_CFLAGS = $(AM_CFLAGS) $(CMAP_CFLAGS) $(CFG_CFLAGS) $(CPG_CFLAGS) $(QUORUM_CFLAGS) $(VOTEQUORUM_CFLAGS)
libcman_la_LIBADD = libfencedask.la $(CMAP_LIBS) $(CFG_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) \
	$(VOTEQUORUM_LIBS) -lpthread
libcman_la_LDFLAGS = $(AM_LDFLAGS) -version-info 3:0:0 -Wl,-z,nodelete
dist_man_MANS += man/libcman.3

check_PROGRAMS += test_libcman_ports
TESTS += test_libcman_ports tests/cli/test_libcman_abi.sh
test_libcman_ports_SOURCES = tests/unit/cman/test_libcman_ports.c cman/lib/libcman_ports.c
test_libcman_ports_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_libcman_ports_LDADD = $(CMOCKA_LIBS)
EXTRA_DIST += tests/cli/test_libcman_abi.sh tests/cli/libcman_abi.c

# cmannotifyd and its program.
noinst_LTLIBRARIES += libnotifyd.la
libnotifyd_la_SOURCES = cman/notifyd/notifyd_core.h cman/notifyd/notifyd_core.c
libnotifyd_la_LIBADD = libclucore.la
sbin_PROGRAMS += cmannotifyd
cmannotifyd_SOURCES = cman/notifyd/notifyd_main.c cman/notifyd/notifyd_leave.h cman/notifyd/notifyd_leave.c
cmannotifyd_LDADD = libnotifyd.la libclushell.la
sbin_SCRIPTS += cman/notifyd/cman_notify
CLEANFILES += cman/notifyd/cman_notify
EXTRA_DIST += cman/notifyd/cman_notify.in
cman/notifyd/cman_notify: %: $(srcdir)/%.in Makefile
	$(AM_V_GEN)$(MKDIR_P) $(@D) && sed $(SUBST) $< >$@.tmp && chmod 755 $@.tmp && mv $@.tmp $@
dist_man_MANS += man/cmannotifyd.8 man/cman_notify.8

check_PROGRAMS += test_notifyd_core
TESTS += test_notifyd_core tests/cli/test_cman_notify.sh
test_notifyd_core_SOURCES = tests/unit/cman/test_notifyd_core.c
test_notifyd_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_notifyd_core_LDADD = libnotifyd.la $(CMOCKA_LIBS)
EXTRA_DIST += tests/cli/test_cman_notify.sh

QDISK_WORLD = tests/unit/cman/qdisk_world.h tests/unit/cman/qdisk_world.c
check_PROGRAMS += test_qdisk_core test_qdisk_settings
TESTS += test_qdisk_core test_qdisk_settings
test_qdisk_core_SOURCES = tests/unit/cman/test_qdisk_core.c $(QDISK_WORLD)
test_qdisk_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_qdisk_core_LDADD = libqdiskcore.la $(CMOCKA_LIBS)
test_qdisk_settings_SOURCES = tests/unit/cman/test_qdisk_settings.c $(QDISK_WORLD)
test_qdisk_settings_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_qdisk_settings_LDADD = libqdiskcore.la $(CMOCKA_LIBS)
check_PROGRAMS += test_qdiskd_watchdog
TESTS += test_qdiskd_watchdog
test_qdiskd_watchdog_SOURCES = tests/unit/cman/test_qdiskd_watchdog.c cman/qdisk/qdiskd_watchdog.c
test_qdiskd_watchdog_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_qdiskd_watchdog_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ioctl
test_qdiskd_watchdog_LDADD = libclushell.la $(CMOCKA_LIBS)
