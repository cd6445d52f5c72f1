/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rule for stricter checks. A release may find more than the one before it, but:
 *
 *   1. A file in place always starts. Only the errors that stopped ccsd in every release still do.
 *   2. A new check refuses a new version only if the setting endangers data or cannot run (ccsd_refs.refuse), and its
 *      text names the way out. Everything else is a warning.
 *   3. An error that the running version has too blocks no other change.
 */
#ifndef CCSD_TOLERATE_H
#define CCSD_TOLERATE_H

#include "ccsd_findings.h"

/* Rule 1: turns the errors of every other kind into warnings. */
void ccsd_tolerate_in_place(struct ccsd_findings *f);

/*
 * Rule 3: turns each error of f that `running` has too into a warning, one for one. Line numbers do not count; the
 * element's path and name do. Returns how many.
 */
unsigned ccsd_tolerate_inherited(struct ccsd_findings *f, const struct ccsd_findings *running);

#endif
