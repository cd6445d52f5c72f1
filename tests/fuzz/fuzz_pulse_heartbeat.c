/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Datagrams for one core of pulse. The first byte is its setup; then follow records of a pause, a length and that many bytes.
 * The core runs one command at a time, sends only valid heartbeats, and serves once the datagrams have ceased.
 * No datagram passes the check of a MAC.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "clu_out.h"
#include "lvs_key.h"
#include "pulse_core.h"

#define DEADTIME_MS 1000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct router {
	struct pulse *core;
	uint64_t now_ms, child;
};

static void feed(struct router *r, struct clu_event ev)
{
	struct clu_out *out = clu_out_new();
	struct pulse_heartbeat sent;

	ev.now_ms = r->now_ms;
	if (pulse_ops.step(r->core, &ev, out) < 0 || pulse_ops.deadline(r->core) <= r->now_ms)
		abort();
	for (unsigned i = 0; i < clu_out_count(out); i++) {
		const struct clu_action *a = clu_out_get(out, i);

		if (a->type == CLU_ACT_DEVICE && pulse_heartbeat_read(a->u.device.data, a->u.device.len, &sent) < 0)
			abort();
		if (a->type == CLU_ACT_RUN && r->child)
			abort();
		if (a->type == CLU_ACT_RUN)
			r->child = a->u.run.id;
	}
	clu_out_free(out);
}

/* Every command succeeds but the first check, which finds nothing to adopt. */
static void pass(struct router *r, unsigned ms)
{
	struct clu_child_end end = { .id = r->child, .exit_code = pulse_state(r->core) == PULSE_PROBING ? 3 : 0, .tail = "" };

	r->now_ms += ms;
	r->child = 0;
	feed(r, end.id ? (struct clu_event){ .type = CLU_EV_CHILD, .u.child = end } : (struct clu_event){ .type = CLU_EV_TIMER });
}

static void receive(struct router *r, unsigned channel, const uint8_t *data, size_t len)
{
	static const struct lvs_key key = { .set = true, .bytes = "sixteen or more secret bytes" };
	void *datagram = malloc(len ? len : 1);

	if (!datagram || lvs_key_verify(&key, memcpy(datagram, data, len), len) >= 0)
		abort();
	feed(r, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = { PULSE_DEVICE_HEARTBEAT, channel, 0, datagram, len } });
	free(datagram);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct pulse_setup setup = { .program = "lvsd", .file = "", .director = "" };
	struct clu_buf text = CLU_BUF_INIT;
	struct router r = { .now_ms = 1 };

	if (!size)
		return 0;
	setup.pair.keepalive_ms = 200;
	setup.pair.deadtime_ms = DEADTIME_MS;
	setup.primary = *data & 1;
	setup.authenticated = *data & 2;
	setup.fos = *data & 4;
	setup.pair.failback = *data & 8;
	setup.force_active = *data & 16;
	r.core = pulse_new(&setup);
	feed(&r, (struct clu_event){ .type = CLU_EV_START, .u.start.incarnation = 1 });
	for (size_t at = 1, len; at + 2 <= size; at += 2 + len) {
		len = data[at + 1] < size - at - 2 ? data[at + 1] : size - at - 2;
		pass(&r, data[at] * 5u);
		receive(&r, data[at] % (PULSE_CHANNELS + 1), data + at + 2, len);
	}
	pulse_ops.dump(r.core, &text);
	for (unsigned i = 0; i < 5; i++)
		pass(&r, DEADTIME_MS);
	if (pulse_state(r.core) != PULSE_ACTIVE)
		abort();
	clu_buf_free(&text);
	free(r.core);
	return 0;
}
