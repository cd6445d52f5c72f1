/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What other brokers can send. The input is a list of records: a byte for the sender and the time, a ConsoleGroupMessage behind
 * its length, and its body behind its length. The body is compressed here, which a fuzzer would never learn.
 */
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "console_group.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_size(const Hawser__ConsoleGroupMessage *m)
{
	if (hawser__console_group_message__get_packed_size(m) > CONSOLE_GROUP_MAX_MESSAGE)
		abort();
}

static void receive(struct console_group *p, const Hawser__ConsoleLinkEvent *e, uint64_t now_ms)
{
	struct console_group_request q;

	if (!console_group_event(p, e, now_ms, &q))
		return;
	if (!json_is_object(q.body) || q.from == p->self || !console_group_find(p, q.from) ||
		(q.is_answer ? q.status == 401 : !q.id || !*q.user || q.role > CONSOLE_ADMIN))
		abort();
	json_decref(q.body);
}

/* Appends the body as field 10, which replaces an earlier one. */
static size_t build(const uint8_t *head, size_t head_len, const uint8_t *body, size_t body_len, uint8_t ret[1024])
{
	uLongf len = 512;

	memcpy(ret, head, head_len);
	if (!body_len || compress2(ret + head_len + 3, &len, body, body_len, Z_NO_COMPRESSION) != Z_OK)
		return head_len;
	memcpy(ret + head_len, (uint8_t[]){ 10 << 3 | 2, (uint8_t)(len | 0x80), (uint8_t)(len >> 7) }, 3);
	return head_len + 3 + len;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	json_t *members = json_pack("[{s:i}, {s:i}, {s:i}]", "id", 1, "id", 2, "id", 3);
	Hawser__ConsoleLinkEvent e = HAWSER__CONSOLE_LINK_EVENT__INIT;
	struct console_group p = { .send = check_size };
	uint32_t ids[] = { 1, 2, 3 };
	uint64_t now_ms = 1;
	uint8_t message[1024];

	e.self = 1;
	e.members = ids;
	for (size_t size; len >= 3 && len >= (size = 3u + data[1] + data[2]); data += size, len -= size) {
		e.from = data[0] & 3;
		e.n_members = data[0] >> 2 & 3;
		e.message = (ProtobufCBinaryData){ build(data + 3, data[1], data + 3 + data[1], data[2], message), message };
		now_ms += (data[0] >> 4) * 500u;
		console_group_watch(&p, now_ms);
		receive(&p, &e, now_ms);
		console_group_step(&p, now_ms);
		json_decref(console_group_json(&p, members, 1));
	}
	e.from = 0;
	e.n_members = 0;
	receive(&p, &e, now_ms);
	json_decref(members);
	return 0;
}
