# SPDX-License-Identifier: GPL-2.0-or-later
TASKS_INCLUDES = -I$(srcdir)/admin/tasks -I$(srcdir)/admin/setup

# What the command and the console share.
noinst_LTLIBRARIES += libtasks.la
libtasks_la_SOURCES = admin/tasks/task_base.h admin/tasks/task_base.c

sbin_PROGRAMS += hawser
hawser_SOURCES = admin/hawser/hawser_main.c admin/hawser/hawser_verb.h admin/hawser/hawser_verb.c admin/hawser/hawser_help.c
hawser_CPPFLAGS = $(AM_CPPFLAGS) $(TASKS_INCLUDES) -I$(srcdir)/admin/hawser
hawser_LDADD = libtasks.la libcluclient.la
