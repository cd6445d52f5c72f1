/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sessions, failed logins, and the decision whether a request may pass. Pure: the caller gives time and randomness. */
#ifndef CONSOLE_GATE_H
#define CONSOLE_GATE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "console.pb-c.h"
#include "console_routes.h"

#define CONSOLE_USER_SIZE 65
#define CONSOLE_ADDRESS_SIZE 46
#define CONSOLE_MAX_SESSIONS 512
#define CONSOLE_MAX_CLIENTS 1024
#define CONSOLE_CONSENT_MS 1800000

struct console_session {
	uint64_t id; /* 0: the slot is free */
	char cookie[CONSOLE_SECRET_SIZE], token[CONSOLE_SECRET_SIZE], user[CONSOLE_USER_SIZE];
	enum console_role role;
	uint64_t opened_ms, used_ms;
	bool streams;
};

struct console_gate {
	uint64_t idle_ms, total_ms, last_id;
	char metrics_token[CONSOLE_SECRET_SIZE];
	struct console_session sessions[CONSOLE_MAX_SESSIONS];
	/* Another console that has the token may use one verb, in the name of the administrator who consented. */
	struct {
		struct console_session grant; /* token, user and role */
		enum console_verb verb;
		uint64_t until_ms;
	} consent;
	struct console_client {
		char address[CONSOLE_ADDRESS_SIZE];
		uint64_t debt_until_ms; /* each attempt to log in adds to it */
	} clients[CONSOLE_MAX_CLIENTS];
};

struct console_verdict {
	unsigned status; /* 0: the request may pass; else of HTTP */
	const char *why;
	struct console_session *session; /* of a verb that needs one */
	json_t *arguments; /* of a request that may pass; the caller's reference */
};

struct console_verdict console_gate_judge(struct console_gate *g, const Hawser__ConsoleRequest *q, uint64_t now_ms);
/* Whether the cookie is that of a live session. That alone admits no request. */
bool console_gate_knows(const struct console_gate *g, const char *cookie, uint64_t now_ms);
/* Takes back the charge for one attempt to log in. Earlier failures stay. */
void console_gate_refund(struct console_gate *g, const char *address);
/* The slot for a new session: a free one, else the one that was unused longest, which the caller ends. */
struct console_session *console_gate_slot(struct console_gate *g);
bool console_gate_expired(const struct console_gate *g, const struct console_session *s, uint64_t now_ms);
bool console_same_secret(const char *given, const char *secret); /* in constant time */

#endif
