/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls from one console to another, which need no cluster: they rest on the consent of the other node's administrator. */
#ifndef CONSOLE_PEER_H
#define CONSOLE_PEER_H

#include "console_gate.h"
#include "console_settings.h"
#include "console_verbs.h"

/* In the broker, after a job: grants the consent that the job has approved and adds its code to *a, or ends a used one. */
void console_consent_settle(struct console_gate *g, const struct console_settings *s, enum console_verb verb, const char *user,
	struct console_answer *a);

/* In a job: sends body to the console that the arguments "node" and "code" name, and returns its answer. */
struct console_answer console_peer_call(const struct console_call *c, enum console_verb verb, const json_t *body);

#endif
