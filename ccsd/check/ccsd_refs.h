/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the schema cannot say of a document: references, doubles, settings that exclude each other, times. Pure. */
#ifndef CCSD_REFS_H
#define CCSD_REFS_H

#include "ccsd_validate.h"

/* conf: its root is what the schema begins with; it may have any other fault. how: as for ccsd_check(). */
void ccsd_check_refs(const struct ccsd_schema *s, const struct clu_conf *conf, enum ccsd_leniency how, struct ccsd_findings *f);
/* With its finding. Nothing else of such a document is checked: that would take long, and cannot make it valid. */
bool ccsd_has_too_many_services(const struct clu_conf *conf, struct ccsd_findings *f);

#endif
