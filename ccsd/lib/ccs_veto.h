/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reasons against an update that only rgmanager knows. ccsd lies below it, so ccs_tool and the console ask first. */
#ifndef CCS_VETO_H
#define CCS_VETO_H

#include <stdbool.h>

#include "clu_conf.h"

/* true: `new` must not be sent, and a sentence is appended to why. forced: a node may go although services depend on it. */
bool ccs_veto(const struct clu_conf *in_force, const struct clu_conf *new, bool forced, struct clu_buf *why);

#endif
