/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command line of a command of ccs_tool. Its options, its --help and its completion come from one table. */
#ifndef CCS_TOOL_OPTIONS_H
#define CCS_TOOL_OPTIONS_H

#include "clu_usage.h"

/* clang-format off */
#define CCS_USAGE(text, ...) { .head = text, .tail = "", .column = 25, .options = { __VA_ARGS__ } }

/* Rows that several commands have. */
#define CCS_OPTION_HELP { 'h', true, "help", "", "this text" }
#define CCS_OPTION_JSON { 'j', false, "json", "", "as JSON" }
#define CCS_OPTION_YES { 'y', true, "yes", "", "without a question" }
#define CCS_OPTION_FORCE { 'Q', false, "force", "", "even if the members lose quorum, or one lacks the key" }
#define CCS_OPTION_DRY_RUN { 'D', false, "dry-run", "", "show what the update would do, and change nothing" }
#define CCS_OPTION_WAIT { 'W', false, "wait", "", "exit with 2 unless it is in force on every member, and for every service" }
#define CCS_OPTION_OUTPUT { 'o', true, "outputfile", "=FILE", "write to this file, - for the standard output" }
#define CCS_OPTION_FILE(use) { 'c', true, "configfile", "=FILE", "the file to " use " (default: this node's cluster.conf)" }
/* clang-format on */

/* clu_getopt() with the options of the table. */
int ccs_tool_getopt(const struct clu_usage *u, int argc, char **argv, const char *names);

#endif
