/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An action or a query that runs on another node. These functions run in a job (console_job.h). */
#ifndef CONSOLE_FORWARD_H
#define CONSOLE_FORWARD_H

#include "console_verbs.h"

#define CONSOLE_ELSEWHERE 307

/*
 * On the node that serves the page. Runs the action here unless its "on" names another node. Then the status is
 * CONSOLE_ELSEWHERE, with the body {"nodeid", "arguments"}, or a refusal.
 */
struct console_answer console_action_here_or_there(const struct console_call *c);
/* The same for the verbs that ask a node about itself. */
struct console_answer console_query_here_or_there(const struct console_call *c);
/* On that other node, whose own groups decide about the user. */
struct console_answer console_forwarded_action(const struct console_call *c);

#endif
