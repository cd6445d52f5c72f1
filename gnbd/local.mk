# SPDX-License-Identifier: GPL-2.0-or-later
# Pure: the NBD protocol, and the decisions of gnbd_serv and gnbd_recvd.
GNBD_CPPFLAGS = -I$(srcdir)/gnbd/core -I$(srcdir)/gnbd/lib
noinst_LTLIBRARIES += libgnbdcore.la
libgnbdcore_la_SOURCES = gnbd/core/nbd_proto.h gnbd/core/nbd_wire.h gnbd/core/nbd_wire.c gnbd/core/nbd_greet.h \
	gnbd/core/nbd_greet.c gnbd/core/gnbd_core.h gnbd/core/gnbd_priv.h gnbd/core/gnbd_core.c gnbd/core/gnbd_exports.c \
	gnbd/core/gnbd_fence.c gnbd/core/gnbd_history.c gnbd/core/gnbd_request.c gnbd/core/gnbd_conf.c \
	gnbd/core/gnbd_writers.h gnbd/core/gnbd_writers.c gnbd/core/gnbd_stamp.h gnbd/core/gnbd_stamp.c \
	gnbd/core/recv_core.h gnbd/core/recv_core.c gnbd/core/recv_resume.h gnbd/core/recv_resume.c \
	gnbd/core/recv_multipath.h gnbd/core/recv_multipath.c gnbd/core/gnbd_stop.c
libgnbdcore_la_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
libgnbdcore_la_LIBADD = libclucore.la libproto.la

# The simulator needs the core in every build.
if WITH_GNBD
gnbdlibexecdir = $(hawserlibexecdir)

# Connections, keys, and requests to a gnbd_serv.
noinst_LTLIBRARIES += libgnbd.la
libgnbd_la_SOURCES = gnbd/lib/nbd_link.h gnbd/lib/nbd_link.c gnbd/lib/nbd_tls.h gnbd/lib/nbd_tls.c gnbd/lib/gnbd_key.h \
	gnbd/lib/gnbd_key.c gnbd/lib/gnbd_ask.h gnbd/lib/gnbd_ask.c gnbd/lib/gnbd_remote.h gnbd/lib/gnbd_remote.c \
	gnbd/lib/gnbd_self.h gnbd/lib/gnbd_self.c gnbd/lib/gnbd_line.h gnbd/lib/gnbd_thread.h gnbd/lib/gnbd_thread.c \
	gnbd/lib/gnbd_protect.h gnbd/lib/gnbd_protect.c
libgnbd_la_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
libgnbd_la_CFLAGS = $(AM_CFLAGS) $(GNUTLS_CFLAGS)
libgnbd_la_LIBADD = libclukey.la libcmanbase.la libcluclient.la $(GNUTLS_LIBS) $(CMAP_LIBS)

GNBD_TRANSMIT = gnbd/server/serv_disk.h gnbd/server/serv_disk.c gnbd/server/serv_transmit.h gnbd/server/serv_transmit.c gnbd/server/serv_coalesce.h gnbd/server/serv_coalesce.c \
	gnbd/server/serv_requests.h gnbd/server/serv_requests.c gnbd/server/serv_answer.c gnbd/server/serv_aio.h \
	gnbd/server/serv_aio_priv.h gnbd/server/serv_aio.c gnbd/server/serv_aio_uring.c \
	gnbd/server/serv_flush.h gnbd/server/serv_flush.c gnbd/server/serv_status.h gnbd/server/serv_status.c \
	gnbd/server/serv_cache.h gnbd/server/serv_cache.c gnbd/server/serv_identity.h gnbd/server/serv_identity.c \
	gnbd/server/serv_canary.h gnbd/server/serv_canary.c gnbd/server/serv_loop.h gnbd/server/serv_loop.c \
	gnbd/server/serv_sysfs.h gnbd/server/serv_sysfs.c \
	gnbd/server/serv_range.h gnbd/server/serv_range.c gnbd/server/serv_barrier.h gnbd/server/serv_barrier.c \
	gnbd/server/serv_memory.h gnbd/server/serv_memory.c gnbd/server/serv_pool.h gnbd/server/serv_pool.c
sbin_PROGRAMS += gnbd_serv
gnbd_serv_SOURCES = gnbd/server/gnbd_serv.c gnbd/server/serv_engine.h gnbd/server/serv_engine.c gnbd/server/serv_session.c \
	gnbd/server/serv_exports.c gnbd/server/serv_open.c gnbd/server/serv_watch.c gnbd/server/serv_file.h gnbd/server/serv_file.c \
	gnbd/server/serv_listen.h gnbd/server/serv_listen.c gnbd/server/serv_allow.h gnbd/server/serv_allow.c \
	gnbd/server/serv_claim.h gnbd/server/serv_claim.c gnbd/server/serv_lvm.h gnbd/server/serv_lvm.c \
	gnbd/server/serv_drain.h gnbd/server/serv_drain.c $(GNBD_TRANSMIT)
gnbd_serv_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
gnbd_serv_CFLAGS = $(AM_CFLAGS) $(URING_CFLAGS)
gnbd_serv_LDADD = libgnbdcore.la libgnbd.la libclushell.la $(URING_LIBS) $(CMAP_LIBS)
gnbdlibexec_PROGRAMS = gnbd_flush
gnbd_flush_SOURCES = gnbd/server/gnbd_flush.c gnbd/server/serv_status.c gnbd/server/serv_loop.c gnbd/server/serv_sysfs.c
gnbd_flush_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)

sbin_PROGRAMS += gnbd_export
gnbd_export_SOURCES = gnbd/tools/gnbd_export.c gnbd/tools/gnbd_say.h gnbd/tools/gnbd_say.c gnbd/tools/gnbd_uid.h \
	gnbd/tools/gnbd_uid.c
gnbd_export_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
gnbd_export_LDADD = libgnbd.la $(JANSSON_LIBS)

sbin_PROGRAMS += gnbd_import gnbd_monitor
gnbd_import_SOURCES = gnbd/tools/gnbd_import.c gnbd/tools/import_server.h gnbd/tools/import_server.c \
	gnbd/tools/import_device.h gnbd/tools/import_device.c gnbd/tools/import_follow.c gnbd/tools/gnbd_say.h gnbd/tools/gnbd_say.c
gnbd_import_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
gnbd_import_LDADD = libgnbdcore.la libgnbdimport.la libgnbd.la libcmantake.la libclushell.la $(JANSSON_LIBS)
gnbd_monitor_SOURCES = gnbd/tools/gnbd_monitor.c gnbd/tools/gnbd_say.h gnbd/tools/gnbd_say.c
gnbd_monitor_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
gnbd_monitor_LDADD = libgnbdcore.la libgnbdimport.la $(JANSSON_LIBS)

# Imports: the kernel's driver, and what there is.
noinst_LTLIBRARIES += libgnbdimport.la
libgnbdimport_la_SOURCES = gnbd/lib/nbd_kernel.h gnbd/lib/nbd_kernel.c gnbd/lib/gnbd_state.h gnbd/lib/gnbd_state.c
libgnbdimport_la_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
libgnbdimport_la_CFLAGS = $(AM_CFLAGS) $(NL_CFLAGS)
libgnbdimport_la_LIBADD = libcluclient.la $(NL_LIBS)
gnbdlibexec_PROGRAMS += gnbd_recvd
gnbd_recvd_SOURCES = gnbd/client/gnbd_recvd.c gnbd/client/recv.h gnbd/client/recv_device.c gnbd/client/recv_pump.c \
	gnbd/client/recv_connect.c gnbd/client/recv_process.c gnbd/client/recv_survey.c
gnbd_recvd_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
gnbd_recvd_LDADD = libgnbdcore.la libgnbdimport.la libgnbd.la libfencedask.la libclushell.la

sbin_SCRIPTS += gnbd/tools/gnbd_get_uid
CLEANFILES += gnbd/tools/gnbd_get_uid
EXTRA_DIST += gnbd/tools/gnbd_get_uid.in
gnbd/tools/gnbd_get_uid: $(srcdir)/gnbd/tools/gnbd_get_uid.in Makefile
	$(AM_V_GEN)$(MKDIR_P) gnbd/tools && sed $(SUBST) $< >$@.tmp && chmod 755 $@.tmp && mv $@.tmp $@

dist_man_MANS += man/gnbd_serv.8 man/gnbd_export.8 man/gnbd_import.8 man/gnbd_monitor.8 man/gnbd_get_uid.8

noinst_PROGRAMS += gnbd_bare gnbd_pump
gnbd_bare_SOURCES = bench/gnbd_bare.c
gnbd_bare_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS)
gnbd_bare_LDADD = libgnbdcore.la libgnbd.la
gnbd_pump_SOURCES = bench/gnbd_pump.c gnbd/client/recv.h gnbd/client/recv_pump.c
gnbd_pump_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS) -I$(srcdir)/gnbd/client
gnbd_pump_LDADD = libgnbdcore.la libgnbd.la

include tests/unit/gnbd/local.mk
endif
