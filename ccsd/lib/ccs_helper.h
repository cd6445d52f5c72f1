/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a program of LIBEXEC for work that belongs to a layer above ccsd. */
#ifndef CCS_HELPER_H
#define CCS_HELPER_H

#include "clu_conf.h"

#define CCS_HELPER_SECOND "/dev/fd/3" /* the path under which the program reads the second document */

/*
 * argv[0]: its name in LIBEXEC. The first document is its standard input; the second may be NULL. Neither is ever on a disk.
 * Returns its exit code and appends its output to ret. Or a negative errno, and ret gets only a sentence that says what failed.
 */
int ccs_helper_run(const char *const *argv, const struct clu_conf *first, const struct clu_conf *second, unsigned limit_s,
	struct clu_buf *ret);

#endif
