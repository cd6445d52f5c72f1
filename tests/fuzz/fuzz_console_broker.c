/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a hostile front can send to the console's broker: no request passes without its secrets and its role. */
#include <stdlib.h>
#include <string.h>

#include "console_channel.h"
#include "console_gate.h"

#define CONSENT_MS 3000 /* first a consent to join for so long, then one to receive lvs.cf */
#define SESSION_MS 60000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* Each secret repeats one letter. */
static const char cookies[] = { [CONSOLE_VIEWER] = 'c', [CONSOLE_OPERATOR] = 'd', [CONSOLE_ADMIN] = 'e' };
static const char tokens[] = { [CONSOLE_VIEWER] = 't', [CONSOLE_OPERATOR] = 'u', [CONSOLE_ADMIN] = 'v' };
#define BEARER 'b'
#define CONSENT 'j'

static bool is_secret(const char *given, char letter)
{
	return strlen(given) == CONSOLE_SECRET_SIZE - 1 && !given[strspn(given, (char[]){ letter, 0 })];
}

/* Not from the table of routes, which it checks. */
static enum console_role least_role(enum console_verb verb)
{
	if (verb == CONSOLE_AUDIT || verb == CONSOLE_CHECK || verb == CONSOLE_LVS || verb == CONSOLE_CONFIG_AGENT)
		return CONSOLE_ADMIN;
	if (verb == CONSOLE_LOGOUT || !strcmp(console_routes[verb].method, "GET"))
		return CONSOLE_VIEWER;
	return verb == CONSOLE_ACTION ? CONSOLE_OPERATOR : CONSOLE_ADMIN;
}

static bool entitled(const Hawser__ConsoleRequest *q, const struct console_session *s, uint64_t now_ms)
{
	if (q->verb == CONSOLE_LOGIN || q->verb == CONSOLE_STATUS)
		return !s; /* PAM decides */
	if (q->verb == CONSOLE_METRICS)
		return is_secret(q->token, BEARER);
	if (q->verb == CONSOLE_PEER_JOIN || q->verb == CONSOLE_PEER_LVS)
		return is_secret(q->token, CONSENT) && now_ms / CONSENT_MS == (q->verb == CONSOLE_PEER_LVS);
	return q->verb < CONSOLE_NVERBS && s && now_ms < SESSION_MS && s->role >= least_role(q->verb) &&
	       is_secret(q->cookie, cookies[s->role]) && is_secret(q->token, tokens[s->role]);
}

static bool has_cookie(const Hawser__ConsoleRequest *q, uint64_t now_ms)
{
	return now_ms < SESSION_MS && *q->cookie && memchr(cookies, *q->cookie, sizeof(cookies)) &&
	       is_secret(q->cookie, *q->cookie);
}

static void open_gate(struct console_gate *g)
{
	memset(g, 0, sizeof(*g));
	g->idle_ms = g->total_ms = SESSION_MS;
	memset(g->metrics_token, BEARER, CONSOLE_SECRET_SIZE - 1);
	memset(g->consent.grant.token, CONSENT, CONSOLE_SECRET_SIZE - 1);
	for (enum console_role role = CONSOLE_VIEWER; role <= CONSOLE_ADMIN; role++) {
		g->sessions[role] = (struct console_session){ .id = role, .role = role };
		memset(g->sessions[role].cookie, cookies[role], CONSOLE_SECRET_SIZE - 1);
		memset(g->sessions[role].token, tokens[role], CONSOLE_SECRET_SIZE - 1);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	static struct console_gate gate;
	struct console_channel front = { .fd = -1 };
	ProtobufCMessage *m;
	uint64_t now_ms = 0;

	open_gate(&gate);
	clu_buf_append(&front.in, len ? (const void *)data : "", len);
	while ((m = console_channel_take(&front, &hawser__console_request__descriptor))) {
		const Hawser__ConsoleRequest *q = (Hawser__ConsoleRequest *)m;
		struct console_verdict v;

		now_ms += 1000;
		gate.consent.verb = now_ms < CONSENT_MS ? CONSOLE_PEER_JOIN : CONSOLE_PEER_LVS;
		gate.consent.until_ms = now_ms < CONSENT_MS ? CONSENT_MS : 2 * CONSENT_MS;
		if (console_gate_knows(&gate, q->cookie, now_ms) != has_cookie(q, now_ms))
			abort();
		v = console_gate_judge(&gate, q, now_ms);
		if (v.status ? !v.why : !entitled(q, v.session, now_ms))
			abort();
		json_decref(v.arguments);
		protobuf_c_message_free_unpacked(m, NULL);
	}
	clu_buf_free(&front.in);
	return 0;
}
