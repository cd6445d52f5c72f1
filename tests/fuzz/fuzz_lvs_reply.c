/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A real server's reply, given to every kind of check: HTTP, DNS, send and expect, load. A complete reply has a verdict,
 * and the verdict does not depend on where TCP cuts the reply.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_reply.h"
#include "lvs_weight.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct lvs_check_spec specs[] = {
	{ .kind = LVS_CHECK_HTTP },
	{ .kind = LVS_CHECK_HTTP, .body = "alive", .status = { { { 200, 200 }, { 301, 302 } }, 2 } },
	{ .kind = LVS_CHECK_DNS },
	{ .kind = LVS_CHECK_DNS, .udp = true, .host = "example.com" },
	{ .expect = "220 ", .expect_len = 4 },
	{ .expect = "*", .expect_len = 1 },
	{ .expect = "^2[0-9]+ .*SMTP", .expect_len = 15, .use_regex = true },
};

/* In a copy of the exact size, so that sanitizers see every read behind it. */
static enum lvs_match judge(const struct lvs_check_spec *spec, const uint8_t *data, size_t len, bool complete)
{
	unsigned char *answer = calloc(1, len + 1);
	char why[LVS_WHY_MAX];
	enum lvs_match m;

	if (!answer)
		abort();
	memcpy(answer, data, len);
	if (spec->kind == LVS_CHECK_HTTP)
		m = lvs_http_match(spec, (const char *)answer, len, complete, why);
	else if (spec->kind == LVS_CHECK_DNS)
		m = lvs_dns_match(spec, 0x3030, answer, len, complete, why);
	else
		m = lvs_expect_match(spec, answer, (unsigned)len, complete);
	free(answer);
	return m;
}

static void load(const uint8_t *data, size_t size)
{
	char *output = strndup((const char *)data, size);
	double average;

	if (output && lvs_load_parse(output, &average)) {
		uint32_t weight = lvs_weight_for_load(100, 40, LVS_LOAD_SCALE, average);

		if (!(average >= 0) || weight < 40 || weight > 120)
			abort();
	}
	free(output);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	for (const struct lvs_check_spec *s = specs; s < specs + sizeof(specs) / sizeof(*specs); s++) {
		enum lvs_match whole = judge(s, data, size, true);
		enum lvs_match early = judge(s, data, size ? data[size - 1] % size : 0, false);

		/* A body ends at its Content-Length, and bytes behind it count only if they come with it. */
		if (s->body[0] && early == LVS_MATCH_NO)
			early = LVS_MATCH_MORE;
		if (whole == LVS_MATCH_MORE || (early != LVS_MATCH_MORE && early != whole))
			abort();
	}
	load(data, size);
	return 0;
}
