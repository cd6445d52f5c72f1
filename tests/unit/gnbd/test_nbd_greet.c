/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The handshake, option by option: what is answered, and what is remembered. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "nbd_greet.h"

static uint32_t block = 1;

static enum nbd_greet_found find(void *ctx, const char *name, struct nbd_greet_export *ret, struct clu_buf *why)
{
	if (!strcmp(name, "secret"))
		return NBD_FOUND_REFUSED;
	if (!strcmp(name, "later"))
		return NBD_FOUND_SHUTDOWN;
	if (strcmp(name, "disk") && *name)
		return NBD_FOUND_NOTHING;
	*ret = (struct nbd_greet_export){ 1 << 20, NBD_HAS_FLAGS | NBD_SEND_FLUSH, block, 4096, false, "a disk" };
	return NBD_FOUND;
}

static const char *name(void *ctx, unsigned i)
{
	static const char *const names[] = { "disk", "other" };

	return i < 2 ? names[i] : NULL;
}

static bool control(void *ctx, const void *data, size_t len, struct clu_buf *ret)
{
	clu_buf_append(ret, data, len);
	return len != 3;
}

static struct nbd_greet_world world = { NULL, find, name, control, true, false };

/* A client: sends, and reads the answers one by one. */
struct client {
	struct nbd_greet g;
	struct clu_buf out;
	size_t at;
	enum nbd_greet_next next;
};

static void give(struct client *c, const void *data, size_t len)
{
	const uint8_t *at = data;

	while (len) {
		size_t need = nbd_greet_need(&c->g);

		assert_true(need > 0 && need <= NBD_GREET_DATA_MAX);
		assert_true(need <= len);
		c->next = nbd_greet_take(&c->g, at, &c->out);
		at += need;
		len -= need;
	}
}

static void hello(struct client *c, uint32_t flags)
{
	uint8_t b[4];

	memset(c, 0, sizeof(*c));
	nbd_greet_start(&c->g, &world, &c->out);
	assert_int_equal(c->out.len, 18);
	assert_int_equal(nbd_get64(c->out.data), NBD_MAGIC);
	assert_int_equal(nbd_get16(c->out.data + 16), 3);
	c->at = 18;
	nbd_put32(b, flags);
	give(c, b, 4);
}

static void option(struct client *c, uint32_t nr, const void *data, size_t len)
{
	uint8_t *b = malloc(16 + len);

	nbd_put64(b, NBD_OPT_MAGIC);
	nbd_put32(b + 8, nr);
	nbd_put32(b + 12, (uint32_t)len);
	if (len)
		memcpy(b + 16, data, len);
	give(c, b, 16 + len);
	free(b);
}

/* The next reply; its data. */
static const uint8_t *reply(struct client *c, uint32_t nr, uint32_t type, size_t *ret_len)
{
	const char *at = c->out.data + c->at;

	assert_true(c->out.len - c->at >= NBD_REPLY_BYTES);
	assert_int_equal(nbd_get64(at), NBD_REP_MAGIC);
	assert_int_equal(nbd_get32(at + 8), nr);
	assert_int_equal(nbd_get32(at + 12), type);
	*ret_len = nbd_get32(at + 16);
	c->at += NBD_REPLY_BYTES + *ret_len;
	assert_true(c->at <= c->out.len);
	return (const uint8_t *)at + NBD_REPLY_BYTES;
}

static void only(struct client *c, uint32_t nr, uint32_t type)
{
	size_t len;

	(void)reply(c, nr, type, &len);
	assert_int_equal(c->at, c->out.len);
}

static void bye(struct client *c)
{
	clu_buf_free(&c->out);
}

static size_t info_data(uint8_t *b, const char *export, unsigned n, const uint16_t *types)
{
	size_t len = strlen(export);

	nbd_put32(b, (uint32_t)len);
	memcpy(b + 4, export, len);
	nbd_put16(b + 4 + len, (uint16_t)n);
	for (unsigned i = 0; i < n; i++)
		nbd_put16(b + 6 + len + 2 * i, types[i]);
	return 6 + len + 2 * n;
}

static void test_go(void **state)
{
	static const uint16_t all[] = { 1, 2, 3, 77 };
	struct client c;
	uint8_t b[64];
	size_t len;
	const uint8_t *d;

	hello(&c, 3);
	for (unsigned go = 0; go < 2; go++) {
		uint32_t nr = go ? NBD_OPT_GO : NBD_OPT_INFO;

		option(&c, nr, b, info_data(b, "disk", 4, all));
		d = reply(&c, nr, NBD_REP_INFO, &len);
		assert_int_equal(len, 12);
		assert_int_equal(nbd_get16(d), NBD_INFO_EXPORT);
		assert_int_equal(nbd_get64(d + 2), 1 << 20);
		assert_int_equal(nbd_get16(d + 10), NBD_HAS_FLAGS | NBD_SEND_FLUSH);
		d = reply(&c, nr, NBD_REP_INFO, &len);
		assert_int_equal(len, 14);
		assert_int_equal(nbd_get32(d + 2), 1);
		assert_int_equal(nbd_get32(d + 10), NBD_MAX_PAYLOAD);
		d = reply(&c, nr, NBD_REP_INFO, &len);
		assert_true(nbd_get16(d) == NBD_INFO_NAME && len == 6 && !memcmp(d + 2, "disk", 4));
		d = reply(&c, nr, NBD_REP_INFO, &len);
		assert_true(nbd_get16(d) == NBD_INFO_DESCRIPTION && len == 8 && !memcmp(d + 2, "a disk", 6));
		only(&c, nr, NBD_REP_ACK);
		assert_int_equal(c.next, go ? NBD_GREET_GO : NBD_GREET_MORE);
	}
	assert_string_equal(c.g.name, "disk");
	assert_false(c.g.session.structured);
	bye(&c);
}

static void test_not_found(void **state)
{
	static const struct {
		const char *name;
		uint32_t error;
	} cases[] = { { "nothing", NBD_REP_ERR_UNKNOWN }, { "secret", NBD_REP_ERR_POLICY }, { "later", NBD_REP_ERR_SHUTDOWN } };
	struct client c;
	uint8_t b[64];

	hello(&c, 1);
	for (unsigned i = 0; i < 3; i++) {
		option(&c, NBD_OPT_GO, b, info_data(b, cases[i].name, 0, NULL));
		only(&c, NBD_OPT_GO, cases[i].error);
		assert_int_equal(c.next, NBD_GREET_MORE);
	}
	option(&c, NBD_OPT_EXPORT_NAME, "nothing", 7);
	assert_int_equal(c.next, NBD_GREET_END);
	assert_int_equal(c.at, c.out.len);
	bye(&c);
}

static void test_export_name(void **state)
{
	struct client c;

	for (uint32_t zeroes = 0; zeroes < 2; zeroes++) {
		hello(&c, 1 | (zeroes ? 0 : NBD_FLAG_NO_ZEROES));
		option(&c, NBD_OPT_EXPORT_NAME, "disk", 4);
		assert_int_equal(c.next, NBD_GREET_GO);
		assert_int_equal(c.out.len - c.at, zeroes ? 134 : 10);
		assert_int_equal(nbd_get64(c.out.data + c.at), 1 << 20);
		bye(&c);
	}
}

static void test_large_blocks_must_be_asked_for(void **state)
{
	static const uint16_t size = NBD_INFO_BLOCK_SIZE;
	struct client c;
	uint8_t b[64];
	size_t len;

	block = 4096;
	hello(&c, 1);
	option(&c, NBD_OPT_GO, b, info_data(b, "disk", 0, NULL));
	only(&c, NBD_OPT_GO, NBD_REP_ERR_BLOCK_SIZE_REQD);
	option(&c, NBD_OPT_GO, b, info_data(b, "disk", 1, &size));
	(void)reply(&c, NBD_OPT_GO, NBD_REP_INFO, &len);
	assert_int_equal(c.next, NBD_GREET_GO);
	assert_int_equal(c.g.session.min_block, 4096);
	block = 1;
	bye(&c);
}

static void test_list(void **state)
{
	struct client c;
	size_t len;
	const uint8_t *d;

	hello(&c, 1);
	option(&c, NBD_OPT_LIST, NULL, 0);
	d = reply(&c, NBD_OPT_LIST, NBD_REP_SERVER, &len);
	assert_true(len == 8 && nbd_get32(d) == 4 && !memcmp(d + 4, "disk", 4));
	d = reply(&c, NBD_OPT_LIST, NBD_REP_SERVER, &len);
	assert_true(len == 9 && nbd_get32(d) == 5);
	only(&c, NBD_OPT_LIST, NBD_REP_ACK);
	option(&c, NBD_OPT_LIST, "x", 1);
	only(&c, NBD_OPT_LIST, NBD_REP_ERR_INVALID);
	bye(&c);
}

static size_t meta_data(uint8_t *b, const char *export, const char *query)
{
	size_t n = strlen(export), q = query ? strlen(query) : 0;

	nbd_put32(b, (uint32_t)n);
	memcpy(b + 4, export, n);
	nbd_put32(b + 4 + n, query ? 1 : 0);
	if (!query)
		return 8 + n;
	nbd_put32(b + 8 + n, (uint32_t)q);
	memcpy(b + 12 + n, query, q);
	return 12 + n + q;
}

static void test_meta_context(void **state)
{
	struct client c;
	uint8_t b[128];
	size_t len;
	const uint8_t *d;

	hello(&c, 1);
	option(&c, NBD_OPT_SET_META_CONTEXT, b, meta_data(b, "disk", "base:allocation"));
	only(&c, NBD_OPT_SET_META_CONTEXT, NBD_REP_ERR_INVALID);
	option(&c, NBD_OPT_STRUCTURED_REPLY, "x", 1);
	only(&c, NBD_OPT_STRUCTURED_REPLY, NBD_REP_ERR_INVALID);
	option(&c, NBD_OPT_STRUCTURED_REPLY, NULL, 0);
	only(&c, NBD_OPT_STRUCTURED_REPLY, NBD_REP_ACK);
	option(&c, NBD_OPT_LIST_META_CONTEXT, b, meta_data(b, "disk", NULL));
	d = reply(&c, NBD_OPT_LIST_META_CONTEXT, NBD_REP_META_CONTEXT, &len);
	assert_true(len == 19 && !nbd_get32(d) && !memcmp(d + 4, "base:allocation", 15));
	only(&c, NBD_OPT_LIST_META_CONTEXT, NBD_REP_ACK);
	option(&c, NBD_OPT_LIST_META_CONTEXT, b, meta_data(b, "disk", "base:"));
	(void)reply(&c, NBD_OPT_LIST_META_CONTEXT, NBD_REP_META_CONTEXT, &len);
	only(&c, NBD_OPT_LIST_META_CONTEXT, NBD_REP_ACK);
	option(&c, NBD_OPT_SET_META_CONTEXT, b, meta_data(b, "disk", "base:"));
	only(&c, NBD_OPT_SET_META_CONTEXT, NBD_REP_ACK);
	assert_false(c.g.meta);
	option(&c, NBD_OPT_SET_META_CONTEXT, b, meta_data(b, "disk", "base:allocation"));
	d = reply(&c, NBD_OPT_SET_META_CONTEXT, NBD_REP_META_CONTEXT, &len);
	assert_int_equal(nbd_get32(d), NBD_BASE_ALLOCATION_ID);
	only(&c, NBD_OPT_SET_META_CONTEXT, NBD_REP_ACK);
	/* One that fails takes the selection back. */
	option(&c, NBD_OPT_SET_META_CONTEXT, b, meta_data(b, "nothing", "base:allocation"));
	only(&c, NBD_OPT_SET_META_CONTEXT, NBD_REP_ERR_UNKNOWN);
	option(&c, NBD_OPT_INFO, b, info_data(b, "disk", 0, NULL));
	assert_false(c.g.session.allocation);
	c.at = c.out.len;
	/* It holds for the export that it was made for. */
	option(&c, NBD_OPT_SET_META_CONTEXT, b, meta_data(b, "disk", "base:allocation"));
	option(&c, NBD_OPT_GO, b, info_data(b, "disk", 0, NULL));
	assert_true(c.g.session.allocation && c.g.session.structured && (c.g.session.flags & NBD_SEND_DF));
	bye(&c);
}

static void test_selection_of_another_export(void **state)
{
	struct client c;
	uint8_t b[128];

	hello(&c, 1);
	option(&c, NBD_OPT_STRUCTURED_REPLY, NULL, 0);
	option(&c, NBD_OPT_SET_META_CONTEXT, b, meta_data(b, "", "base:allocation"));
	option(&c, NBD_OPT_GO, b, info_data(b, "disk", 0, NULL));
	assert_int_equal(c.next, NBD_GREET_GO);
	assert_false(c.g.session.allocation);
	bye(&c);
}

static void test_tls(void **state)
{
	struct client c;
	uint8_t b[64];

	world.tls_forced = true;
	hello(&c, 1);
	option(&c, NBD_OPT_LIST, NULL, 0);
	only(&c, NBD_OPT_LIST, NBD_REP_ERR_TLS_REQD);
	option(&c, 99, NULL, 0);
	only(&c, 99, NBD_REP_ERR_TLS_REQD);
	option(&c, NBD_OPT_STARTTLS, "x", 1);
	only(&c, NBD_OPT_STARTTLS, NBD_REP_ERR_INVALID);
	option(&c, NBD_OPT_STARTTLS, NULL, 0);
	only(&c, NBD_OPT_STARTTLS, NBD_REP_ACK);
	assert_int_equal(c.next, NBD_GREET_TLS);
	c.g.session.structured = true; /* as if agreed before */
	nbd_greet_secured(&c.g);
	option(&c, NBD_OPT_STARTTLS, NULL, 0);
	only(&c, NBD_OPT_STARTTLS, NBD_REP_ERR_INVALID);
	option(&c, NBD_OPT_GO, b, info_data(b, "disk", 0, NULL));
	assert_int_equal(c.next, NBD_GREET_GO);
	assert_false(c.g.session.structured);
	bye(&c);
	hello(&c, 1);
	option(&c, NBD_OPT_EXPORT_NAME, "disk", 4);
	assert_int_equal(c.next, NBD_GREET_END);
	bye(&c);
	world.tls_forced = world.tls_offered = false;
	hello(&c, 1);
	option(&c, NBD_OPT_STARTTLS, NULL, 0);
	only(&c, NBD_OPT_STARTTLS, NBD_REP_ERR_POLICY);
	world.tls_offered = true;
	bye(&c);
}

static void test_bad_data(void **state)
{
	struct client c;
	uint8_t b[64];
	uint8_t *large = calloc(1, NBD_GREET_SKIP_MAX);
	size_t len;

	hello(&c, 1);
	option(&c, 99, "data", 4);
	only(&c, 99, NBD_REP_ERR_UNSUP);
	len = info_data(b, "disk", 0, NULL);
	option(&c, NBD_OPT_GO, b, len - 1);
	only(&c, NBD_OPT_GO, NBD_REP_ERR_INVALID);
	option(&c, NBD_OPT_GO, b, len + 1);
	only(&c, NBD_OPT_GO, NBD_REP_ERR_INVALID);
	nbd_put32(b, UINT32_MAX);
	option(&c, NBD_OPT_GO, b, len);
	only(&c, NBD_OPT_GO, NBD_REP_ERR_INVALID);
	(void)info_data(b, "di\1k", 0, NULL);
	b[6] = 0; /* a NUL within the name */
	option(&c, NBD_OPT_GO, b, len);
	only(&c, NBD_OPT_GO, NBD_REP_ERR_INVALID);
	option(&c, NBD_OPT_LIST, large, NBD_GREET_SKIP_MAX);
	only(&c, NBD_OPT_LIST, NBD_REP_ERR_TOO_BIG);
	option(&c, NBD_OPT_CONTROL, "abcd", 4);
	assert_int_equal(nbd_get32(c.out.data + c.at + 12), NBD_REP_CONTROL);
	c.at = c.out.len;
	option(&c, NBD_OPT_CONTROL, "abc", 3);
	only(&c, NBD_OPT_CONTROL, NBD_REP_ERR_POLICY);
	option(&c, NBD_OPT_ABORT, "why", 3);
	only(&c, NBD_OPT_ABORT, NBD_REP_ACK);
	assert_int_equal(c.next, NBD_GREET_END);
	bye(&c);
	free(large);
}

static void test_wrong_beginnings(void **state)
{
	struct client c;
	uint8_t b[16] = { 0 };

	hello(&c, 4);
	assert_int_equal(c.next, NBD_GREET_END);
	bye(&c);
	hello(&c, 1);
	give(&c, b, 16); /* no magic */
	assert_int_equal(c.next, NBD_GREET_END);
	bye(&c);
	hello(&c, 1);
	nbd_put64(b, NBD_OPT_MAGIC);
	nbd_put32(b + 8, NBD_OPT_LIST);
	nbd_put32(b + 12, NBD_GREET_SKIP_MAX + 1);
	give(&c, b, 16);
	assert_int_equal(c.next, NBD_GREET_END);
	bye(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_go),
		cmocka_unit_test(test_not_found),
		cmocka_unit_test(test_export_name),
		cmocka_unit_test(test_large_blocks_must_be_asked_for),
		cmocka_unit_test(test_list),
		cmocka_unit_test(test_meta_context),
		cmocka_unit_test(test_selection_of_another_export),
		cmocka_unit_test(test_tls),
		cmocka_unit_test(test_bad_data),
		cmocka_unit_test(test_wrong_beginnings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
