# SPDX-License-Identifier: GPL-2.0-or-later
# The LVS router. The pure half (liblvscore.la) knows no kernel and no clock.
LVS_FOLDERS = core config checks directors daemon tools
LVS_INCLUDES = $(LVS_FOLDERS:%=-I$(srcdir)/agents/lvs/%)
LVS_CPPFLAGS = $(AM_CPPFLAGS) $(LVS_INCLUDES) -I$(srcdir)/agents/resource
LVS_CFLAGS = $(AM_CFLAGS) $(NL_CFLAGS) $(NFT_CFLAGS) $(GNUTLS_CFLAGS)

PULSE_CORE_SOURCES = agents/lvs/core/pulse_core.c agents/lvs/core/pulse_core.h agents/lvs/core/pulse_core_priv.h \
	agents/lvs/core/pulse_core_decide.c agents/lvs/core/pulse_core_jobs.c agents/lvs/core/pulse_core_partner.c \
	agents/lvs/core/pulse_core_status.c
noinst_LTLIBRARIES += liblvscore.la liblvscheck.la liblvsask.la liblvskey.la
liblvscore_la_SOURCES = agents/lvs/core/lvs_addr.c agents/lvs/core/lvs_addr.h agents/lvs/core/lvs_conf.h \
	agents/lvs/core/lvs_conf_diff.c agents/lvs/core/lvs_conf_value.c agents/lvs/core/lvs_core.c agents/lvs/core/lvs_core.h \
	agents/lvs/core/lvs_core_admin.c agents/lvs/core/lvs_core_drain.c agents/lvs/core/lvs_core_priv.h \
	agents/lvs/core/lvs_core_real.c agents/lvs/core/lvs_core_table.c agents/lvs/core/lvs_names.c agents/lvs/core/lvs_names.h \
	agents/lvs/core/lvs_probes.c agents/lvs/core/lvs_probes.h agents/lvs/core/lvs_table.c agents/lvs/core/lvs_table.h \
	agents/lvs/core/lvs_weight.h agents/lvs/core/nanny_core.c agents/lvs/core/nanny_core.h agents/lvs/config/fos_conf.c \
	agents/lvs/config/fos_conf.h $(PULSE_CORE_SOURCES) agents/lvs/core/pulse_heartbeat.c \
	agents/lvs/core/pulse_fitness.c agents/lvs/core/pulse_fitness.h agents/lvs/core/pulse_survey.c agents/lvs/core/pulse_survey.h \
	agents/lvs/config/lvs_conf.c \
	agents/lvs/config/lvs_conf_check.c agents/lvs/config/lvs_conf_file.c agents/lvs/config/lvs_conf_keys.c \
	agents/lvs/config/lvs_conf_priv.h agents/lvs/config/lvs_convert.h agents/lvs/config/lvs_foreign.c \
	agents/lvs/config/lvs_foreign.h agents/lvs/config/lvs_keepalived.c agents/lvs/config/lvs_keepalived_read.c \
	agents/lvs/config/lvs_ldirectord.c agents/lvs/config/lvs_source.c agents/lvs/config/lvs_source.h \
	agents/lvs/config/lvs_lex.c agents/lvs/config/lvs_lex.h agents/lvs/config/lvs_vrrp.c agents/lvs/config/lvs_vrrp_scripts.c \
	agents/lvs/config/lvs_parse.h agents/lvs/config/lvs_text.c agents/lvs/config/lvs_text.h agents/lvs/config/lvs_xml.c \
	agents/lvs/directors/lvs_wheel.c agents/lvs/directors/lvs_wheel.h agents/lvs/directors/lvs_nft_text.c \
	agents/lvs/directors/lvs_nft_text.h agents/lvs/directors/lvs_ipvs_msg.c agents/lvs/directors/lvs_ipvs_msg.h \
	agents/lvs/directors/lvs_ipvs_conns.c agents/lvs/directors/lvs_ipvs_conns.h agents/lvs/checks/lvs_reply.c \
	agents/lvs/checks/lvs_reply.h
liblvscore_la_CPPFLAGS = $(LVS_CPPFLAGS)
liblvscore_la_CFLAGS = $(LVS_CFLAGS)
liblvscore_la_LIBADD = libclucore.la $(NL_LIBS) -lm
liblvscheck_la_SOURCES = agents/lvs/checks/lvs_check.c agents/lvs/checks/lvs_check.h agents/lvs/checks/lvs_check_connect.c \
	agents/lvs/checks/lvs_check_dialogue.c agents/lvs/checks/lvs_check_priv.h agents/lvs/checks/lvs_check_program.c \
	agents/lvs/checks/lvs_check_tls.c agents/lvs/checks/lvs_check_vip.c agents/lvs/checks/lvs_clock.h
liblvscheck_la_CPPFLAGS = $(LVS_CPPFLAGS)
liblvscheck_la_CFLAGS = $(LVS_CFLAGS)
liblvscheck_la_LIBADD = liblvscore.la libclubase.la $(QB_LIBS) $(GNUTLS_LIBS)
liblvsask_la_SOURCES = agents/lvs/tools/lvsd_status.c agents/lvs/tools/lvsd_status.h agents/lvs/daemon/lvsd_run.c \
	agents/lvs/daemon/lvsd_run.h
liblvsask_la_CPPFLAGS = $(LVS_CPPFLAGS)
liblvsask_la_CFLAGS = $(LVS_CFLAGS)
liblvsask_la_LIBADD = $(JANSSON_LIBS)
liblvskey_la_SOURCES = agents/lvs/config/lvs_key.c agents/lvs/config/lvs_key.h
liblvskey_la_CPPFLAGS = $(LVS_CPPFLAGS)
liblvskey_la_CFLAGS = $(LVS_CFLAGS)
liblvskey_la_LIBADD = $(GNUTLS_LIBS)

LVS_SURVEY = agents/lvs/daemon/pulse_neigh.c agents/lvs/daemon/pulse_neigh.h agents/lvs/daemon/pulse_tracks.c \
	agents/lvs/daemon/pulse_tracks.h

sbin_PROGRAMS += lvsd lvsadm
lvsd_SOURCES = agents/lvs/daemon/lvsd.h agents/lvs/daemon/lvsd_addr.c agents/lvs/daemon/lvsd_addr.h \
	agents/lvs/daemon/lvsd_daemon.c agents/lvs/daemon/lvsd_handover.c agents/lvs/daemon/lvsd_lookup.c \
	agents/lvs/daemon/lvsd_lookup.h agents/lvs/daemon/lvsd_main.c agents/lvs/daemon/lvsd_peers.c \
	agents/lvs/daemon/lvsd_peers.h agents/lvs/daemon/lvsd_priv.h agents/lvs/daemon/lvsd_reload.c \
	agents/lvs/daemon/lvsd_report.c agents/lvs/daemon/lvsd_report.h agents/lvs/daemon/lvsd_requests.c \
	agents/lvs/daemon/lvsd_server.c agents/lvs/daemon/lvsd_shell.c agents/lvs/daemon/lvsd_standby.c agents/lvs/daemon/lvsd_watch.c \
	agents/lvs/daemon/lvsd_survey.c agents/lvs/daemon/lvsd_notify.c agents/lvs/daemon/lvsd_notify.h $(LVS_SURVEY) \
	agents/lvs/daemon/lvsd_takeover.c agents/lvs/daemon/lvsd_takeover.h \
	agents/lvs/directors/lvs_conntrack.c agents/lvs/directors/lvs_conntrack.h agents/lvs/directors/lvs_director.c \
	agents/lvs/directors/lvs_director.h agents/lvs/directors/lvs_ipvs.c agents/lvs/directors/lvs_marks.c \
	agents/lvs/directors/lvs_marks.h agents/lvs/directors/lvs_nft.c agents/lvs/directors/lvs_nft_table.c \
	agents/lvs/directors/lvs_nft_table.h agents/lvs/directors/lvs_sysctl.c agents/lvs/directors/lvs_sysctl.h \
	agents/lvs/config/lvs_cluster.c agents/lvs/config/lvs_cluster.h
lvsd_CPPFLAGS = $(LVS_CPPFLAGS)
lvsd_CFLAGS = $(LVS_CFLAGS) -pthread
lvsd_LDADD = liblvsask.la liblvskey.la liblvscheck.la liblvscore.la libhwip.la librgcore.la libclushell.la libclubase.la \
	$(NFT_LIBS) $(CPG_LIBS) $(NL_LIBS) $(QB_LIBS) $(JANSSON_LIBS)
lvsadm_SOURCES = agents/lvs/tools/lvsadm.c
lvsadm_CPPFLAGS = $(LVS_CPPFLAGS)
lvsadm_CFLAGS = $(LVS_CFLAGS)
lvsadm_LDADD = liblvsask.la liblvscore.la libclubase.la $(JANSSON_LIBS)

sbin_PROGRAMS += lvs_convert
lvs_convert_SOURCES = agents/lvs/tools/lvs_convert.c agents/lvs/tools/lvs_site.c agents/lvs/tools/lvs_site.h \
	rgmanager/model/rg_lvs.c
lvs_convert_CPPFLAGS = $(LVS_CPPFLAGS) -I$(srcdir)/rgmanager/model
lvs_convert_CFLAGS = $(LVS_CFLAGS)
lvs_convert_LDADD = liblvscore.la libclubase.la

sbin_PROGRAMS += pulse
pulse_SOURCES = agents/lvs/daemon/pulse_main.c agents/lvs/daemon/pulse_net.c agents/lvs/daemon/pulse_net.h \
	$(LVS_SURVEY) \
	agents/lvs/daemon/pulse_leftovers.c agents/lvs/daemon/pulse_leftovers.h agents/lvs/daemon/lvsd_addr.c
pulse_CPPFLAGS = $(LVS_CPPFLAGS)
pulse_CFLAGS = $(LVS_CFLAGS) -pthread
pulse_LDADD = liblvsask.la liblvskey.la liblvscore.la libhwip.la libclushell.la libclubase.la $(NL_LIBS) $(QB_LIBS) $(JANSSON_LIBS)

sbin_PROGRAMS += fos nanny send_arp
LVS_RUNNER = agents/lvs/checks/lvs_runner.c agents/lvs/checks/lvs_runner.h
fos_SOURCES = agents/lvs/tools/fos_main.c agents/lvs/tools/fos_file.c agents/lvs/tools/fos_file.h \
	agents/lvs/tools/fos_services.c agents/lvs/tools/fos_services.h agents/lvs/daemon/lvsd_addr.c $(LVS_RUNNER)
fos_CPPFLAGS = $(LVS_CPPFLAGS)
fos_CFLAGS = $(LVS_CFLAGS) -pthread
fos_LDADD = liblvsask.la liblvscheck.la liblvscore.la libhwip.la libclushell.la libclubase.la $(NL_LIBS) $(QB_LIBS) $(JANSSON_LIBS)
nanny_SOURCES = agents/lvs/tools/nanny_main.c agents/lvs/tools/nanny_options.c agents/lvs/tools/nanny_options.h $(LVS_RUNNER)
nanny_CPPFLAGS = $(LVS_CPPFLAGS)
nanny_CFLAGS = $(LVS_CFLAGS)
nanny_LDADD = liblvscheck.la liblvscore.la libclushell.la libclubase.la $(QB_LIBS)
send_arp_SOURCES = agents/lvs/tools/send_arp.c
send_arp_CPPFLAGS = $(LVS_CPPFLAGS)
send_arp_LDADD = libhwip.la libclubase.la
dist_man_MANS += man/fos.8 man/nanny.8 man/send_arp.8
TESTS += tests/cli/test_nanny.sh tests/cli/test_fos.sh
EXTRA_DIST += tests/cli/test_nanny.sh tests/cli/test_fos.sh tests/cli/lvs_helpers.sh

sbin_SCRIPTS += agents/lvs/tools/lvs_realserver
EXTRA_DIST += agents/lvs/tools/lvs_realserver

resourceagent_SCRIPTS += agents/lvs/lvs
CLEANFILES += agents/lvs/lvs
EXTRA_DIST += agents/lvs/lvs.in
agents/lvs/lvs: $(srcdir)/agents/lvs/lvs.in Makefile
	$(AM_V_GEN)$(MKDIR_P) agents/lvs && sed -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@rundir[@]|$(runstatedir)/hawser|g' \
		$(srcdir)/agents/lvs/lvs.in >$@.tmp && chmod 755 $@.tmp && mv $@.tmp $@

dist_man_MANS += man/lvs.cf.5 man/lvs_convert.8 man/lvs_realserver.8 man/lvsadm.8 man/lvsd.8 man/pulse.8

LVS_TEST_CFLAGS = $(LVS_CFLAGS) $(CMOCKA_CFLAGS)
LVS_TESTS = test_lvs_check test_lvs_conntrack test_lvs_core test_lvs_ipvs_msg test_lvs_names test_lvs_table \
	test_lvs_apply test_lvs_drain test_lvs_reload test_lvsd_ask test_lvsd_peers test_pulse_core
check_PROGRAMS += $(LVS_TESTS)
TESTS += $(LVS_TESTS) tests/cli/test_lvs_conf.sh tests/cli/test_lvs_convert.sh
EXTRA_DIST += tests/cli/test_lvs_conf.sh tests/cli/test_lvs_convert.sh tests/golden/lvs
test_lvs_check_SOURCES = tests/unit/agents/test_lvs_check.c
test_lvs_check_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_check_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_check_LDADD = liblvscheck.la $(QB_LIBS) $(CMOCKA_LIBS)
test_lvs_conntrack_SOURCES = tests/unit/agents/test_lvs_conntrack.c agents/lvs/directors/lvs_conntrack.c
test_lvs_conntrack_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_conntrack_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_conntrack_LDADD = liblvscore.la $(CMOCKA_LIBS)
LVS_WORLD = tests/unit/agents/lvs_world.h tests/unit/agents/lvs_world.c
test_lvs_apply_SOURCES = tests/unit/agents/test_lvs_apply.c $(LVS_WORLD)
test_lvs_apply_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_apply_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_apply_LDADD = liblvscore.la $(CMOCKA_LIBS)
test_lvs_core_SOURCES = tests/unit/agents/test_lvs_core.c $(LVS_WORLD)
test_lvs_core_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_core_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_core_LDADD = liblvscore.la $(CMOCKA_LIBS)
test_lvs_drain_SOURCES = tests/unit/agents/test_lvs_drain.c $(LVS_WORLD)
test_lvs_drain_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_drain_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_drain_LDADD = liblvscore.la $(CMOCKA_LIBS)
test_lvs_reload_SOURCES = tests/unit/agents/test_lvs_reload.c $(LVS_WORLD)
test_lvs_reload_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_reload_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_reload_LDADD = liblvscore.la $(CMOCKA_LIBS)
test_lvs_ipvs_msg_SOURCES = tests/unit/agents/test_lvs_ipvs_msg.c
test_lvs_ipvs_msg_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_ipvs_msg_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_ipvs_msg_LDADD = liblvscore.la $(CMOCKA_LIBS)
test_lvs_names_SOURCES = tests/unit/agents/test_lvs_names.c $(LVS_WORLD)
test_lvs_names_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_names_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_names_LDADD = liblvscore.la $(CMOCKA_LIBS)
test_lvs_table_SOURCES = tests/unit/agents/test_lvs_table.c
test_lvs_table_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvs_table_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvs_table_LDADD = liblvscore.la $(CMOCKA_LIBS)
test_pulse_core_SOURCES = tests/unit/agents/test_pulse_core.c $(SIM_PAIR_SOURCES)
test_pulse_core_CPPFLAGS = $(SIM_PAIR_CPPFLAGS)
test_pulse_core_CFLAGS = $(LVS_TEST_CFLAGS)
test_pulse_core_LDADD = $(SIM_PAIR_LIBS) $(CMOCKA_LIBS)
test_lvsd_ask_SOURCES = tests/unit/agents/test_lvsd_ask.c
test_lvsd_ask_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvsd_ask_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvsd_ask_LDADD = liblvsask.la liblvscore.la libclubase.la $(JANSSON_LIBS) $(CMOCKA_LIBS)
test_lvsd_peers_SOURCES = tests/unit/agents/test_lvsd_peers.c agents/lvs/daemon/lvsd_peers.c
test_lvsd_peers_CPPFLAGS = $(LVS_CPPFLAGS)
test_lvsd_peers_CFLAGS = $(LVS_TEST_CFLAGS)
test_lvsd_peers_LDADD = liblvskey.la liblvscore.la libclubase.la $(JANSSON_LIBS) $(CMOCKA_LIBS)
