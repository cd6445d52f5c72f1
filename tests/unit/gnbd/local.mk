# SPDX-License-Identifier: GPL-2.0-or-later
GNBD_TESTS = tests/unit/gnbd/test_nbd_greet tests/unit/gnbd/test_nbd_wire test_gnbd_fence test_gnbd_exports \
	tests/unit/gnbd/test_serv_allow test_recv_core test_recv_pump test_gnbd_writers test_gnbd_stamp \
	test_serv_coalesce test_serv_memory test_serv_pool test_serv_barrier
GNBD_TEST_CPPFLAGS = $(AM_CPPFLAGS) $(GNBD_CPPFLAGS) -I$(srcdir)/gnbd/server -I$(srcdir)/gnbd/client \
	$(CMOCKA_CFLAGS) $(GNUTLS_CFLAGS) $(URING_CFLAGS)
check_PROGRAMS += $(GNBD_TESTS)
TESTS += $(GNBD_TESTS)
tests_unit_gnbd_test_nbd_greet_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
tests_unit_gnbd_test_nbd_greet_LDADD = libgnbdcore.la $(CMOCKA_LIBS)
tests_unit_gnbd_test_nbd_wire_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
tests_unit_gnbd_test_nbd_wire_LDADD = libgnbdcore.la $(CMOCKA_LIBS)
test_gnbd_fence_SOURCES = tests/unit/gnbd/test_gnbd_fence.c tests/unit/gnbd/gnbd_world.h tests/unit/gnbd/gnbd_world.c
test_gnbd_fence_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_gnbd_fence_LDADD = libgnbdcore.la $(CMOCKA_LIBS)
test_gnbd_exports_SOURCES = tests/unit/gnbd/test_gnbd_exports.c tests/unit/gnbd/gnbd_world.h tests/unit/gnbd/gnbd_world.c
test_gnbd_exports_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_gnbd_exports_LDADD = libgnbdcore.la $(CMOCKA_LIBS)
tests_unit_gnbd_test_serv_allow_SOURCES = tests/unit/gnbd/test_serv_allow.c gnbd/server/serv_allow.h gnbd/server/serv_allow.c
tests_unit_gnbd_test_serv_allow_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
tests_unit_gnbd_test_serv_allow_LDADD = $(CMOCKA_LIBS)

TESTS += tests/cli/test_gnbd.sh tests/cli/test_gnbd_clients.sh tests/cli/test_gnbd_data.sh
EXTRA_DIST += tests/cli/test_gnbd_clients.sh
EXTRA_DIST += tests/cli/test_gnbd.sh tests/cli/gnbd_protocol.py tests/cli/test_gnbd_data.sh tests/cli/test_gnbd_data.py \
	tests/cli/gnbd_server.py tests/cli/test_gnbd_access.py tests/cli/test_gnbd_identity.py tests/cli/test_gnbd_restart.py

test_recv_core_SOURCES = tests/unit/gnbd/test_recv_core.c
test_recv_core_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_recv_core_LDADD = libgnbdcore.la $(CMOCKA_LIBS)
test_recv_pump_SOURCES = tests/unit/gnbd/test_recv_pump.c gnbd/client/recv.h gnbd/client/recv_pump.c
test_recv_pump_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_recv_pump_LDADD = libgnbdcore.la libgnbd.la $(CMOCKA_LIBS)
test_recv_pump_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=gnutls_record_send

test_gnbd_writers_SOURCES = tests/unit/gnbd/test_gnbd_writers.c
test_gnbd_writers_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_gnbd_writers_LDADD = libgnbdcore.la $(CMOCKA_LIBS)

test_gnbd_stamp_SOURCES = tests/unit/gnbd/test_gnbd_stamp.c
test_gnbd_stamp_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_gnbd_stamp_LDADD = libgnbdcore.la $(CMOCKA_LIBS)

test_serv_coalesce_SOURCES = tests/unit/gnbd/test_serv_coalesce.c gnbd/server/serv_coalesce.c
test_serv_coalesce_LDADD = $(CMOCKA_LIBS)
test_serv_coalesce_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)

test_serv_memory_SOURCES = tests/unit/gnbd/test_serv_memory.c gnbd/server/serv_memory.c
test_serv_memory_LDADD = $(CMOCKA_LIBS)
test_serv_memory_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)

test_serv_pool_SOURCES = tests/unit/gnbd/test_serv_pool.c $(GNBD_TRANSMIT)
test_serv_pool_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_serv_pool_LDADD = libgnbdcore.la libgnbd.la $(URING_LIBS) $(CMOCKA_LIBS)
test_serv_pool_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fdatasync,--wrap=fallocate,--wrap=clock_gettime

test_serv_barrier_SOURCES = tests/unit/gnbd/test_serv_barrier.c gnbd/server/serv_barrier.c
test_serv_barrier_CPPFLAGS = $(GNBD_TEST_CPPFLAGS)
test_serv_barrier_LDADD = $(CMOCKA_LIBS)
test_serv_barrier_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=clock_gettime,--wrap=pthread_cond_clockwait
