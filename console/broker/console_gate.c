/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "console_gate.h"

#include <stdio.h>
#include <string.h>

/* An address gets five attempts at once, and then one in 10 s. */
#define ATTEMPT_MS 10000
#define MAX_DEBT_MS (4 * ATTEMPT_MS)

#define NEEDS "This needs an account in the group "

bool console_same_secret(const char *given, const char *secret)
{
	unsigned difference = 0;

	if (strlen(given) != CONSOLE_SECRET_SIZE - 1)
		return false;
	for (size_t i = 0; i < CONSOLE_SECRET_SIZE - 1; i++)
		difference |= (unsigned)(given[i] ^ secret[i]);
	return !difference;
}

bool console_gate_expired(const struct console_gate *g, const struct console_session *s, uint64_t now_ms)
{
	return now_ms - s->used_ms >= g->idle_ms || now_ms - s->opened_ms >= g->total_ms;
}

static struct console_session *find_session(struct console_gate *g, const Hawser__ConsoleRequest *q, uint64_t now_ms)
{
	for (struct console_session *s = g->sessions; s < g->sessions + CONSOLE_MAX_SESSIONS; s++)
		if (s->id && console_same_secret(q->cookie, s->cookie) && console_same_secret(q->token, s->token))
			return console_gate_expired(g, s, now_ms) ? NULL : s;
	return NULL;
}

bool console_gate_knows(const struct console_gate *g, const char *cookie, uint64_t now_ms)
{
	for (const struct console_session *s = g->sessions; s < g->sessions + CONSOLE_MAX_SESSIONS; s++)
		if (s->id && console_same_secret(cookie, s->cookie))
			return !console_gate_expired(g, s, now_ms);
	return false;
}

struct console_session *console_gate_slot(struct console_gate *g)
{
	struct console_session *oldest = g->sessions;

	for (struct console_session *s = g->sessions; s < g->sessions + CONSOLE_MAX_SESSIONS; s++) {
		if (!s->id)
			return s;
		if (s->used_ms < oldest->used_ms)
			oldest = s;
	}
	return oldest;
}

static struct console_client *find_client(struct console_gate *g, const char *address)
{
	struct console_client *least = g->clients;

	for (struct console_client *c = g->clients; c < g->clients + CONSOLE_MAX_CLIENTS; c++) {
		if (!strcmp(c->address, address))
			return c;
		if (c->debt_until_ms < least->debt_until_ms)
			least = c;
	}
	snprintf(least->address, sizeof(least->address), "%s", address);
	least->debt_until_ms = 0;
	return least;
}

/* An attempt is charged before its result is known, so that parallel attempts gain nothing. */
static bool charge(struct console_gate *g, const char *address, uint64_t now_ms)
{
	struct console_client *c = find_client(g, address);

	if (c->debt_until_ms > now_ms + MAX_DEBT_MS)
		return false;
	c->debt_until_ms = (c->debt_until_ms > now_ms ? c->debt_until_ms : now_ms) + ATTEMPT_MS;
	return true;
}

void console_gate_refund(struct console_gate *g, const char *address)
{
	struct console_client *c = find_client(g, address);

	c->debt_until_ms -= c->debt_until_ms < ATTEMPT_MS ? c->debt_until_ms : ATTEMPT_MS;
}

static struct console_verdict refuse(unsigned status, const char *why)
{
	return (struct console_verdict){ .status = status, .why = why };
}

struct console_verdict console_gate_judge(struct console_gate *g, const Hawser__ConsoleRequest *q, uint64_t now_ms)
{
	struct console_verdict v = { 0 };
	size_t n = strspn(q->address, "0123456789abcdef.:");
	const struct console_route *route;

	if (q->verb >= CONSOLE_NVERBS || !n || n >= CONSOLE_ADDRESS_SIZE || q->address[n])
		return refuse(400, "The request is malformed.");
	route = &console_routes[q->verb];
	if (q->arguments.len > route->max_arguments)
		return refuse(413, "The request is too large.");
	if (route->role != CONSOLE_NOBODY) {
		v.session = find_session(g, q, now_ms);
		if (!v.session)
			return refuse(401, "You are not logged in, or your session has ended. Log in.");
		if (v.session->role < route->role)
			return refuse(403, route->role == CONSOLE_ADMIN ? NEEDS "haclient." : NEEDS "hawser-operator.");
		/* A chart asks by itself, and must not keep an idle session open. */
		if (q->verb != CONSOLE_SERIES)
			v.session->used_ms = now_ms;
	} else if (q->verb == CONSOLE_METRICS) {
		if (!console_same_secret(q->token, g->metrics_token))
			return refuse(401, "The bearer token is missing or wrong. See hawser-console(8).");
	} else if (q->verb == CONSOLE_PEER_JOIN || q->verb == CONSOLE_PEER_LVS) {
		if (now_ms >= g->consent.until_ms || q->verb != g->consent.verb ||
			!console_same_secret(q->token, g->consent.grant.token))
			return refuse(401, "The code is wrong, used up or expired. Make a new one in this node's console.");
		v.session = &g->consent.grant;
	} else if (!charge(g, q->address, now_ms)) {
		return refuse(429, "Too many logins from your address have failed. Wait 10 seconds.");
	}
	v.arguments = json_loadb((const char *)q->arguments.data, q->arguments.len, JSON_REJECT_DUPLICATES, NULL);
	if (json_is_object(v.arguments))
		return v;
	json_decref(v.arguments);
	return refuse(400, "The arguments must be a JSON object.");
}
