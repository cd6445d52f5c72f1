/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a fence agent failed, from its end and its output. */
#ifndef CLU_FENCE_REASON_H
#define CLU_FENCE_REASON_H

#include "clu_core.h"
#include "clu_fence_plan.h"

/* Did the agent end by itself with this exit code? */
bool fence_exited_with(const struct clu_child_end *c, int code);
/* Did the agent find its target off, and so switch nothing? Hawser's agents and the distribution's say that in the same words. */
bool fence_found_off(const struct clu_child_end *c);

/*
 * The agent's error line, without its usage hint, warnings and time stamp; "" when there is none. The secrets among the
 * parameters of s are masked. s may be NULL.
 */
void fence_error_line(const struct fence_step *s, const char *output, char *ret, size_t size);

/* "exit code 1: LINE", "no answer within 60 s, ended: LINE", ... */
void fence_reason(const struct fence_step *s, const struct clu_child_end *c, char *ret, size_t size);

#endif
