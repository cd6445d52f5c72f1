/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The planted bug of an inline function. core_bugs.mutations includes this file in each of its callers. */
#ifndef DLM_BUGS_H
#define DLM_BUGS_H

#include "clu_planted.h"
#include "dlm_space.h"

#define dlm_space_runs(d, sp) (CLU_PLANTED(DLM_NO_QUORUM) ? (sp)->local && (sp)->phase == DLM_RUNNING : dlm_space_runs(d, sp))

#endif
