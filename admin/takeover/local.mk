# SPDX-License-Identifier: GPL-2.0-or-later
hawser_SOURCES += \
	admin/takeover/takeover.h admin/takeover/takeover_judge.c admin/takeover/takeover_node.c \
	admin/takeover/takeover_pacemaker.c admin/takeover/takeover_team.c admin/hawser/hawser_handover.h \
	admin/hawser/hawser_handover_check.c admin/hawser/hawser_handover_steps.c admin/hawser/hawser_takeover.c
hawser_CPPFLAGS += -I$(srcdir)/admin/takeover
dist_man_MANS += man/hawser-takeover.8

TESTS += test_takeover_judge
check_PROGRAMS += test_takeover_judge
test_takeover_judge_SOURCES = tests/unit/admin/test_takeover_judge.c admin/takeover/takeover_judge.c
test_takeover_judge_CPPFLAGS = $(AM_CPPFLAGS) $(TASKS_INCLUDES) -I$(srcdir)/admin/takeover $(CMOCKA_CFLAGS)
test_takeover_judge_LDADD = $(TASKS_LIBS) $(CMOCKA_LIBS)
