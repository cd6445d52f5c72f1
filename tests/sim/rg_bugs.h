/* SPDX-License-Identifier: GPL-2.0-or-later */
/* More planted bugs of rgmanager, numbered on from those of clu_planted.h. rg_bugs.mutations plants them. */
#ifndef RG_BUGS_H
#define RG_BUGS_H

#include "clu_planted.h"

#define CLU_BUG_RGM_CLAIM_NOT_KEPT (CLU_NBUGS + 0u)
#define CLU_BUG_RGM_DISABLE_RELEASES (CLU_NBUGS + 1u)
#define CLU_BUG_RGM_STOPS_UNDER_LATER (CLU_NBUGS + 2u)
#define CLU_BUG_RGM_CHANGES_UNDER_DEPENDENT (CLU_NBUGS + 3u)
#define CLU_BUG_RGM_DEPENDENT_ELSEWHERE (CLU_NBUGS + 4u)
#define CLU_BUG_RGM_REFUSAL_IGNORED (CLU_NBUGS + 5u)
#define CLU_BUG_RGM_DEFINITION_FORGOTTEN (CLU_NBUGS + 6u)
#define CLU_BUG_RGM_NOBODY_GIVES_WAY (CLU_NBUGS + 7u)
#define CLU_BUG_RGM_FENCING_NOT_AWAITED (CLU_NBUGS + 8u)
#define CLU_BUG_RGM_REHEARSAL_STOPS_EARLY (CLU_NBUGS + 9u)
#define RG_BUGS_END (CLU_NBUGS + 10u)

#endif
