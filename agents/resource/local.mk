# SPDX-License-Identifier: GPL-2.0-or-later
# Floating addresses, for the resource agent "ip" and for lvsd.
noinst_LTLIBRARIES += libhwip.la
libhwip_la_SOURCES = agents/resource/ip_netlink.h agents/resource/ip_netlink.c agents/resource/ip_addr.c \
	agents/resource/ip_neigh.c agents/resource/ip_packet.h agents/resource/ip_packet.c \
	agents/resource/ip_keeper.h agents/resource/ip_keeper.c
libhwip_la_CFLAGS = $(AM_CFLAGS) $(NL_CFLAGS)
libhwip_la_LIBADD = $(NL_LIBS)

check_PROGRAMS += tests/unit/agents/test_ip_packet tests/unit/agents/test_ip_netlink
TESTS += tests/unit/agents/test_ip_packet tests/unit/agents/test_ip_netlink
tests_unit_agents_test_ip_packet_CPPFLAGS = $(AM_CPPFLAGS) -I$(srcdir)/agents/resource
tests_unit_agents_test_ip_packet_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_agents_test_ip_packet_LDADD = libhwip.la $(CMOCKA_LIBS)
tests_unit_agents_test_ip_netlink_CPPFLAGS = $(AM_CPPFLAGS) -I$(srcdir)/agents/resource
tests_unit_agents_test_ip_netlink_CFLAGS = $(AM_CFLAGS) $(NL_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_agents_test_ip_netlink_LDADD = libhwip.la $(NL_LIBS) $(CMOCKA_LIBS)

resourceagent_PROGRAMS += agents/resource/ip
agents_resource_ip_SOURCES = agents/resource/ip_agent.c agents/resource/ip_metadata.h agents/resource/ip_metadata.c \
	agents/resource/ip_owner.h agents/resource/ip_owner.c agents/resource/resource_run.h \
	agents/resource/ip_params.h agents/resource/ip_params.c lib/base/clu_stdout.h lib/base/clu_stdout.c
agents_resource_ip_CFLAGS = $(AM_CFLAGS)
agents_resource_ip_LDADD = libhwip.la $(NL_LIBS)
resourceagent_SCRIPTS += agents/resource/service agents/resource/script
# With libdlm built in: the distribution has a library of the same name.
hawserlibexec_PROGRAMS += hawser-guard
hawser_guard_SOURCES = agents/resource/guard.c $(LIBDLM_SOURCES)
hawser_guard_CFLAGS = $(AM_CFLAGS)
hawser_guard_LDADD = -lpthread
dist_hawserlibexec_SCRIPTS += agents/resource/clunfslock
# Found as ocf:hawser:NAME, so that a site's own agent of a type goes first.
dist_resourcehawser_SCRIPTS = agents/resource/hawser/drbd agents/resource/hawser/nfsexport agents/resource/hawser/oralistener \
	agents/resource/hawser/samba agents/resource/hawser/smb agents/resource/hawser/systemd \
	agents/resource/hawser/apache agents/resource/hawser/fs agents/resource/hawser/mysql agents/resource/hawser/named \
	agents/resource/hawser/nginx agents/resource/hawser/openldap agents/resource/hawser/postgres agents/resource/hawser/tomcat \
	agents/resource/hawser/vm
resourcehawser_SCRIPTS = agents/resource/hawser/lvm
CLEANFILES += agents/resource/hawser/lvm
EXTRA_DIST += agents/resource/hawser/lvm.in
agents/resource/hawser/lvm: $(srcdir)/agents/resource/hawser/lvm.in Makefile
	$(AM_V_GEN)$(MKDIR_P) agents/resource/hawser && sed $(SUBST) $< >$@.tmp && chmod 755 $@.tmp && mv $@.tmp $@
dist_resourceagent_DATA = agents/resource/agent_shell.sh agents/resource/agent_server.sh agents/resource/apache_listen.awk \
	agents/resource/conf_tokens.awk agents/resource/named_listen.awk agents/resource/nginx_listen.awk \
	agents/resource/tomcat_listen.awk agents/resource/agent_inspect.sh agents/resource/server_test.sh \
	agents/resource/ocf-shellfuncs \
	agents/resource/agent_nfsd.sh agents/resource/agent_tpm.sh agents/resource/agent_replica.sh \
	agents/resource/postgres_replica.sh \
	agents/resource/drbd_replica.sh agents/resource/drbd_settings.awk \
	agents/resource/postgres_programs.sh
sbin_SCRIPTS += agents/resource/hawser-postgres
drbdhandlerdir = $(hawserlibexecdir)
drbdhandler_SCRIPTS = agents/resource/drbd-fence-peer
CLEANFILES += agents/resource/hawser-postgres agents/resource/drbd-fence-peer
EXTRA_DIST += agents/resource/hawser-postgres.in agents/resource/drbd-fence-peer.in
agents/resource/hawser-postgres: $(srcdir)/agents/resource/hawser-postgres.in
agents/resource/drbd-fence-peer: $(srcdir)/agents/resource/drbd-fence-peer.in
agents/resource/hawser-postgres agents/resource/drbd-fence-peer: Makefile
	$(AM_V_GEN)$(MKDIR_P) agents/resource && sed $(SUBST) -e 's|@agentdir[@]|$(resourceagentdir)|g' $(srcdir)/$@.in >$@.tmp && \
		chmod 755 $@.tmp && mv $@.tmp $@
hawserlibexec_PROGRAMS += hawser-mounts
hawser_mounts_SOURCES = agents/resource/mount_main.c lib/base/mount_table.c \
	agents/resource/mount_users.h agents/resource/mount_users.c agents/resource/mount_foreign.h agents/resource/mount_foreign.c \
	agents/resource/mount_hidden.h agents/resource/mount_hidden.c agents/resource/mount_record.h agents/resource/mount_record.c \
	agents/resource/mount_source.h agents/resource/mount_source.c
hawser_mounts_CFLAGS = $(AM_CFLAGS)
hawserlibexec_PROGRAMS += hawser-preflight
hawser_preflight_SOURCES = agents/resource/preflight_main.c agents/resource/preflight_path.h agents/resource/preflight_path.c \
	agents/resource/ip_params.h agents/resource/ip_params.c agents/resource/ip_owner.c agents/resource/mount_hidden.c
hawser_preflight_SOURCES += agents/resource/preflight_boot.h agents/resource/preflight_boot.c \
	agents/resource/preflight_ports.h agents/resource/preflight_ports.c \
	agents/resource/preflight_listen.h agents/resource/preflight_listen.c agents/resource/preflight_devices.h \
	agents/resource/server_conf.h agents/resource/server_conf.c \
	agents/resource/preflight_readers.h agents/resource/preflight_readers.c agents/resource/mount_readers.c \
	agents/resource/mount_programs.h agents/resource/mount_programs.c agents/resource/mount_record.c \
	agents/resource/mount_source.c \
	agents/resource/preflight_listing.h agents/resource/preflight_listing.c \
	agents/resource/preflight_volumes.h agents/resource/preflight_volumes.c \
	agents/resource/preflight_routers.h agents/resource/preflight_routers.c \
	agents/resource/preflight_mounted.h agents/resource/preflight_mounted.c \
	agents/resource/preflight_syntax.h agents/resource/preflight_syntax.c \
	agents/resource/preflight_restarts.h agents/resource/preflight_restarts.c \
	agents/resource/preflight_devices.c agents/resource/boot_units.h agents/resource/boot_units.c \
	agents/resource/boot_record.h agents/resource/boot_record.c agents/resource/boot_former.h agents/resource/boot_former.c
hawser_preflight_CPPFLAGS = $(LVS_CPPFLAGS)
hawser_preflight_CFLAGS = $(AM_CFLAGS) $(NL_CFLAGS)
hawser_preflight_LDADD = liblvscore.la libhwip.la librgcore.la libclubase.la $(NL_LIBS)
if SYSTEMD_UNITS
generatordir = $(systemdsystemunitdir)-generators
generator_PROGRAMS = hawser-generator
endif
hawser_generator_SOURCES = agents/resource/boot_generator.c agents/resource/boot_units.c agents/resource/boot_record.c \
	agents/resource/boot_former.c agents/resource/boot_fsck.h agents/resource/boot_fsck.c
hawser_generator_LDADD = librgcore.la libclubase.la
hawserlibexec_PROGRAMS += hawser-stop-server
hawser_stop_server_SOURCES = agents/resource/stop_server_main.c agents/resource/boot_units.c agents/resource/preflight_path.c
hawser_stop_server_LDADD = librgcore.la libclubase.la
hawserlibexec_PROGRAMS += hawser-boot-disks
hawser_boot_disks_SOURCES = agents/resource/boot_record_main.c agents/resource/boot_units.c agents/resource/boot_record.c \
	agents/resource/boot_former.c
hawser_boot_disks_LDADD = librgcore.la libclubase.la
# Between rgmanager and agents of the distribution.
dist_resourcesetup_SCRIPTS = agents/resource/setup/nfsclient agents/resource/setup/nfsserver agents/resource/setup/oracle \
	agents/resource/setup/sybase agents/resource/setup/iscsi agents/resource/setup/mdraid agents/resource/setup/mount \
	agents/resource/setup/lun agents/resource/setup/address
EXTRA_DIST += agents/resource/service agents/resource/script tests/cli/test_resource_agents.sh \
	tests/cli/test_agents_with_fakes.sh tests/cli/test_agent_lookup.sh tests/cli/test_agent_rpm.sh

if WITH_GNBD
resourceagent_SCRIPTS += agents/resource/gnbd_export
endif
CLEANFILES += agents/resource/gnbd_export
EXTRA_DIST += agents/resource/gnbd_export.in
agents/resource/gnbd_export: $(srcdir)/agents/resource/gnbd_export.in Makefile
	$(AM_V_GEN)$(MKDIR_P) agents/resource && sed $(SUBST) $< >$@.tmp && chmod 755 $@.tmp && mv $@.tmp $@

check_PROGRAMS += tests/unit/agents/test_ip_params
TESTS += tests/unit/agents/test_ip_params tests/cli/test_resource_agents.sh tests/cli/test_agents_with_fakes.sh \
	tests/cli/test_agent_lookup.sh tests/cli/test_agent_rpm.sh
tests_unit_agents_test_ip_params_SOURCES = tests/unit/agents/test_ip_params.c agents/resource/ip_params.c
tests_unit_agents_test_ip_params_CPPFLAGS = $(AM_CPPFLAGS) -I$(srcdir)/agents/resource
tests_unit_agents_test_ip_params_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_agents_test_ip_params_LDADD = libhwip.la $(CMOCKA_LIBS)
dist_man_MANS += man/hawser-resource-agents.7 man/hawser-postgres.8
typesamplesdir = $(samplesdir)/types
dist_typesamples_DATA = conf/samples/types/container.conf conf/samples/types/nfs-server.conf \
	conf/samples/types/replicated-postgresql.conf conf/samples/types/replicated-drbd.conf \
	conf/samples/types/replicated-gnbd.conf conf/samples/types/replicated-iscsi.conf
