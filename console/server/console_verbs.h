/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs that run in a job (console_job.h). They may block, and the end of the job frees what they allocate. */
#ifndef CONSOLE_VERBS_H
#define CONSOLE_VERBS_H

#include "console_job.h"
#include "console_routes.h"

struct console_call {
	enum console_verb verb;
	const char *user, *address;
	enum console_role role;
	const json_t *arguments;
};

/* console_login.c. The body of a login that succeeds is its role, as a number. */
struct console_answer console_login(const struct console_call *c);
enum console_role console_role_of(const char *user);

/* console_audit.c */
void console_audit(const struct console_call *c, const char *action, const char *command, const char *status);
struct console_answer console_audit_list(const struct console_call *c);

/* console_views.c */
struct console_answer console_view(const struct console_call *c);
struct console_answer console_storage(const struct console_call *c);
struct console_answer console_schema(const struct console_call *c);
/* Whether a tool can take the text as an operand, and not as an option. */
bool console_is_operand(const char *text);

/* console_actions.c */
struct console_answer console_action(const struct console_call *c);

/* console_config.c */
struct console_answer console_config_get(const struct console_call *c);
struct console_answer console_config_history(const struct console_call *c);
struct console_answer console_config_check(const struct console_call *c);
struct console_answer console_config_apply(const struct console_call *c);

#define CONSOLE_LVM "/sbin/lvm"

#endif
