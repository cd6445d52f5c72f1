/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which programs may be asked for their metadata. */
#ifndef CLU_METADATA_H
#define CLU_METADATA_H

#include <stdbool.h>

#define CLU_FENCE_PREFIX "fence_"

/*
 * Does the program contain metadata, or use the library of the distribution's fence agents? Any other one must not be asked:
 * a site's script may ignore its action, and fence.
 */
bool clu_program_has_metadata(const char *path);

/* The search for a fence agent ends in /usr/sbin, among all other programs and the tools of fenced. */
bool clu_is_fence_agent_name(const char *name);

#endif
