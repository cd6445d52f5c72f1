# SPDX-License-Identifier: GPL-2.0-or-later
libadmin_la_SOURCES += \
	admin/alerts/alert_message.h admin/alerts/alert_message.c admin/alerts/alertd_core.h admin/alerts/alertd_core.c

hawserlibexec_PROGRAMS += hawser-alertd hawser-alert-collect
dist_man_MANS += man/hawser-alertd.8
hawser_alertd_SOURCES = admin/alerts/alertd_main.c
hawser_alertd_CPPFLAGS = $(ADMIN_CPPFLAGS)
hawser_alertd_LDADD = libadmin.la libclushell.la $(JANSSON_LIBS)
hawser_alert_collect_SOURCES = admin/alerts/alert_collect_main.c
hawser_alert_collect_CPPFLAGS = $(ADMIN_CPPFLAGS)
hawser_alert_collect_LDADD = $(ADMIN_LIBS)

check_PROGRAMS += test_alertd_core
TESTS += test_alertd_core
test_alertd_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
test_alertd_core_SOURCES = tests/unit/admin/test_alertd_core.c
test_alertd_core_CPPFLAGS = $(ADMIN_CPPFLAGS)
test_alertd_core_LDADD = $(ADMIN_LIBS) $(CMOCKA_LIBS)
