/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a hostile front can send to the console's broker: no request passes without its secrets and its role. */
#include <stdlib.h>
#include <string.h>

#include "console_channel.h"
#include "console_gate.h"

#define COOKIE "cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc"
#define TOKEN "tttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttttt"
#define BEARER "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define CONSENT "jjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjjj"
#define CONSENT_ENDS_MS 3000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static bool entitled(const Hawser__ConsoleRequest *q, uint64_t now_ms)
{
	if (q->verb == CONSOLE_LOGIN || q->verb == CONSOLE_STATUS)
		return true; /* PAM decides */
	if (q->verb == CONSOLE_METRICS)
		return !strcmp(q->token, BEARER);
	if (q->verb == CONSOLE_PEER_JOIN)
		return !strcmp(q->token, CONSENT) && now_ms < CONSENT_ENDS_MS;
	return q->verb < CONSOLE_NVERBS && !strcmp(console_routes[q->verb].method, q->verb == CONSOLE_LOGOUT ? "POST" : "GET") &&
	       q->verb != CONSOLE_AUDIT && q->verb != CONSOLE_CHECK && q->verb != CONSOLE_LVS &&
	       !strcmp(q->cookie, COOKIE) && !strcmp(q->token, TOKEN);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	static struct console_gate gate;
	struct console_channel front = { .fd = -1 };
	ProtobufCMessage *m;
	uint64_t now_ms = 0;

	memset(&gate, 0, sizeof(gate));
	gate.idle_ms = gate.total_ms = 60000;
	strcpy(gate.metrics_token, BEARER);
	gate.sessions[0] = (struct console_session){ .id = 1, .cookie = COOKIE, .token = TOKEN, .role = CONSOLE_VIEWER };
	strcpy(gate.consent.grant.token, CONSENT);
	gate.consent.verb = CONSOLE_PEER_JOIN;
	gate.consent.until_ms = CONSENT_ENDS_MS;
	clu_buf_append(&front.in, len ? (const void *)data : "", len);
	while ((m = console_channel_take(&front, &hawser__console_request__descriptor))) {
		struct console_verdict v = console_gate_judge(&gate, (Hawser__ConsoleRequest *)m, now_ms += 1000);

		if (v.status ? !v.why : !entitled((Hawser__ConsoleRequest *)m, now_ms))
			abort();
		json_decref(v.arguments);
		protobuf_c_message_free_unpacked(m, NULL);
	}
	clu_buf_free(&front.in);
	return 0;
}
