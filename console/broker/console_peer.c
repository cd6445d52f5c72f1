/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One console changes another node only with the consent of its administrator: a code, as setup.h describes it. */
#include "config.h"

#include "console_peer.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_table.h"
#include "console_channel.h"
#include "console_sandbox.h"
#include "setup.h"
#include "task_secret.h"

#define PIN_BYTES (SETUP_PIN_DIGITS / 2)
#define CALL_S 27 /* less than the job that waits for it has */

struct console_answer console_consent(const struct console_call *c)
{
	const char *purpose = console_string(c->arguments, "purpose"), *obstacle = NULL;
	char host[HOST_NAME_MAX + 1] = "";

	if (!strcmp(purpose, "join"))
		obstacle = setup_obstacle();
	else if (strcmp(purpose, "lvs") && strcmp(purpose, "none"))
		return console_error(400, "\"purpose\" must be join, lvs or none.");
	if (obstacle)
		return console_error(409, "%s", obstacle);
	gethostname(host, sizeof(host) - 1);
	console_audit(c, "consent", purpose, "ok");
	return console_ok(json_pack("{s:s, s:o}", "purpose", purpose, "node", clu_json_text(host)));
}

void console_consent_settle(struct console_gate *g, const struct console_settings *s, enum console_verb verb, const char *user,
	struct console_answer *a)
{
	const char *purpose = console_string(a->body, "purpose");
	char pin[2 * PIN_BYTES + 1] = "";

	if (a->status != 200 || (verb != CONSOLE_CONSENT && verb != CONSOLE_PEER_LVS))
		return;
	explicit_bzero(&g->consent, sizeof(g->consent));
	if (verb != CONSOLE_CONSENT || !strcmp(purpose, "none"))
		return;
	if (task_random(g->consent.grant.token) < 0) {
		json_decref(a->body);
		*a = console_error(500, "The kernel gives no random numbers.");
		return;
	}
	snprintf(g->consent.grant.user, sizeof(g->consent.grant.user), "%s", user);
	g->consent.grant.role = CONSOLE_ADMIN;
	g->consent.verb = strcmp(purpose, "join") ? CONSOLE_PEER_LVS : CONSOLE_PEER_JOIN;
	g->consent.until_ms = console_now_ms() + CONSOLE_CONSENT_MS;
	for (size_t i = 0; i < PIN_BYTES; i++)
		memcpy(pin + 2 * i, s->fingerprint + 3 * i, 2);
	json_object_set_new(a->body, "code",
		json_sprintf("%s:%u:%s:%s", console_string(a->body, "node"), s->port, pin, g->consent.grant.token));
	json_object_set_new(a->body, "minutes", json_integer(CONSOLE_CONSENT_MS / 60000));
}

struct console_answer console_peer_call(const struct console_call *c, enum console_verb verb, const json_t *body)
{
	const struct setup_peer peer = { console_string(c->arguments, "node"), console_string(c->arguments, "code"),
		CONSOLE_FRONT_USER, CALL_S };

	if (!console_is_operand(peer.node))
		return console_error(400, "\"node\" must be the name or the address of the other machine.");
	return console_from_task(setup_call(&peer, console_routes[verb].path, body));
}
