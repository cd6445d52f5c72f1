# SPDX-License-Identifier: GPL-2.0-or-later
noinst_LTLIBRARIES += libunits.la
libunits_la_SOURCES = \
	admin/units/unit_host.h admin/units/unit_host.c admin/units/unit_systemd.h admin/units/unit_systemd.c \
	admin/units/unit_steps.h admin/units/unit_start.c admin/units/unit_end.c admin/units/unit_guard.c \
	admin/units/compat/unit_old_dlmd.c
libunits_la_CPPFLAGS = $(ADMIN_CPPFLAGS) -DHAWSER_PKGLIB_DIR='"$(pkglibdir)"'
UNIT_LIBS = libunits.la libcluclient.la $(JANSSON_LIBS)

if SYSTEMD_UNITS
hawserlibexec_PROGRAMS += hawser-unit-start hawser-unit-stop
if WITH_GNBD
hawserlibexec_PROGRAMS += hawser-unit-imports
endif
endif
hawser_unit_start_SOURCES = admin/units/unit_start_main.c
hawser_unit_start_CPPFLAGS = $(ADMIN_CPPFLAGS)
hawser_unit_start_LDADD = $(UNIT_LIBS)
hawser_unit_stop_SOURCES = admin/units/unit_stop_main.c
hawser_unit_stop_CPPFLAGS = $(ADMIN_CPPFLAGS)
hawser_unit_stop_LDADD = libcmanbase.la $(UNIT_LIBS)
hawser_unit_imports_SOURCES = admin/units/unit_imports_main.c
hawser_unit_imports_CPPFLAGS = $(ADMIN_CPPFLAGS) $(GNBD_CPPFLAGS)
hawser_unit_imports_LDADD = $(UNIT_LIBS) libgnbdimport.la

check_PROGRAMS += test_unit_steps
TESTS += test_unit_steps
test_unit_steps_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_unit_steps_SOURCES = tests/unit/admin/test_unit_steps.c
test_unit_steps_CPPFLAGS = $(ADMIN_CPPFLAGS)
test_unit_steps_LDADD = $(UNIT_LIBS) $(CMOCKA_LIBS)
