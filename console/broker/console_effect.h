/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a command that has ended with 0 has had its effect. All of this runs in the job of the action. */
#ifndef CONSOLE_EFFECT_H
#define CONSOLE_EFFECT_H

#include "console_verbs.h"

enum console_progress {
	CONSOLE_PENDING,
	CONSOLE_REACHED,
	CONSOLE_MISSED,
};

struct console_finding {
	const json_t *arguments, *before;
	struct clu_buf effect, warning; /* for people; each sentence ends with a newline */
};

struct console_effect {
	json_t *(*before)(void); /* what `look` compares with; may be NULL */
	enum console_progress (*look)(struct console_finding *f);
	unsigned limit_s;
};

/* Looks until the effect is reached, is missed twice in a row, or the limit has passed. *f keeps the last look's words. */
bool console_effect_await(const struct console_effect *e, struct console_finding *f);
/* "clustat --json", as a new reference. It has only "error" if corosync does not answer. */
json_t *console_clustat(void);
/* The member of a list of objects that has this "name", or NULL. */
const json_t *console_named(const json_t *list, const char *name);
/* Whether the node could not stop this service of "clustat --json", or left it running. */
bool console_is_left_on(const json_t *service, const char *node);

/* console_effect.c */
extern const struct console_effect console_placed, console_drained, console_maintenance_begun, console_maintenance_ended;
/* console_membership.c */
extern const struct console_effect console_left, console_joined;
struct console_answer console_judge_leave(const struct console_call *c);
struct console_answer console_judge_fence(const struct console_call *c);
struct console_answer console_judge_join(const struct console_call *c);
/* console_pulse.c. The second takes the new lvs.cf as the argument "text". */
extern const struct console_effect console_pulse_restarted, console_fos_reloaded;

#endif
