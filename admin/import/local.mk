# SPDX-License-Identifier: GPL-2.0-or-later
noinst_LTLIBRARIES += libimport.la
libimport_la_CPPFLAGS = $(ADMIN_CPPFLAGS) $(TASKS_INCLUDES)
libimport_la_SOURCES = \
	admin/import/import.c admin/import/import.h admin/import/import_agents.c admin/import/import_constraints.c \
	admin/import/import_elements.c admin/import/import_fencing.c admin/import/import_host.c admin/import/import_ledger.c \
	admin/import/import_ledger.h admin/import/import_locations.c admin/import/import_model.h admin/import/import_nodes.c \
	admin/import/import_options.c admin/import/import_output.c admin/import/import_parse.c admin/import/import_plugins.c \
	admin/import/import_policy.c admin/import/import_relations.c admin/import/import_report.c \
	admin/import/import_resources.c admin/import/import_rules.c admin/import/import_services.c admin/import/import_values.c

hawser_SOURCES += admin/hawser/hawser_import.c
hawser_CPPFLAGS += -I$(srcdir)/admin/import
dist_man_MANS += man/hawser-import.8
EXTRA_DIST += tests/cli/test_import.py tests/cli/test_import_placement.py tests/golden/import
