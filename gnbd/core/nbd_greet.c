/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "nbd_greet.h"

#include <string.h>

#define META_QUERIES_MAX 64u

/* ---- answers ---- */

static void reply(const struct nbd_greet *g, uint32_t type, const void *data, size_t len, struct clu_buf *out)
{
	uint8_t *at = clu_buf_grow(out, NBD_REPLY_BYTES + len);

	if (!at)
		return;
	nbd_put64(at, NBD_REP_MAGIC);
	nbd_put32(at + 8, g->option);
	nbd_put32(at + 12, type);
	nbd_put32(at + 16, (uint32_t)len);
	if (len)
		memcpy(at + NBD_REPLY_BYTES, data, len);
}

static enum nbd_greet_next refuse(const struct nbd_greet *g, uint32_t type, const char *why, struct clu_buf *out)
{
	size_t len = strlen(why);

	reply(g, type, why, len < NBD_NAME_MAX ? len : NBD_NAME_MAX, out);
	return NBD_GREET_MORE;
}

static enum nbd_greet_next ack(const struct nbd_greet *g, struct clu_buf *out)
{
	reply(g, NBD_REP_ACK, NULL, 0, out);
	return NBD_GREET_MORE;
}

/* ---- reading option data ---- */

struct cursor {
	const uint8_t *at;
	size_t left;
};

static bool take32(struct cursor *c, uint32_t *ret)
{
	if (c->left < 4)
		return false;
	*ret = nbd_get32(c->at);
	c->at += 4;
	c->left -= 4;
	return true;
}

/* A length and so many bytes, at most max of them. */
static bool take_text(struct cursor *c, size_t max, const uint8_t **ret, uint32_t *ret_len)
{
	if (!take32(c, ret_len) || *ret_len > c->left || *ret_len > max)
		return false;
	*ret = c->at;
	c->at += *ret_len;
	c->left -= *ret_len;
	return true;
}

/* An export's name: no NUL within. */
static bool copy_name(char ret[NBD_NAME_MAX + 1], const uint8_t *text, size_t len)
{
	if (len > NBD_NAME_MAX || memchr(text, 0, len))
		return false;
	memcpy(ret, text, len);
	ret[len] = '\0';
	return true;
}

/* ---- exports ---- */

static void agree(struct nbd_greet *g, const char *name, const struct nbd_greet_export *e)
{
	g->session.size = e->size;
	g->session.flags = (uint16_t)(e->flags | (g->session.structured ? NBD_SEND_DF : 0));
	g->session.min_block = e->unaligned ? 1 : e->min_block;
	g->session.allocation = g->meta && !strcmp(name, g->meta_name);
	if (name != g->name)
		memcpy(g->name, name, strlen(name) + 1);
}

static enum nbd_greet_next export_name(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out)
{
	static const uint8_t zeroes[124];
	struct clu_buf why = CLU_BUF_INIT;
	struct nbd_greet_export e = { 0 };
	uint8_t head[10];
	bool ok = copy_name(g->name, data, g->length) &&
		  g->world->find(g->world->ctx, g->name, &e, &why) == NBD_FOUND;

	clu_buf_free(&why); /* this option has no room for reasons */
	if (!ok)
		return NBD_GREET_END;
	agree(g, g->name, &e);
	nbd_put64(head, e.size);
	nbd_put16(head + 8, g->session.flags);
	clu_buf_append(out, head, sizeof(head));
	if (!g->no_zeroes)
		clu_buf_append(out, zeroes, sizeof(zeroes));
	return NBD_GREET_GO;
}

static void info_text(struct nbd_greet *g, uint16_t type, const char *text, struct clu_buf *out)
{
	size_t len = strlen(text);
	uint8_t data[2 + NBD_NAME_MAX];

	if (len > NBD_NAME_MAX)
		len = NBD_NAME_MAX;
	nbd_put16(data, type);
	memcpy(data + 2, text, len);
	reply(g, NBD_REP_INFO, data, 2 + len, out);
}

static enum nbd_greet_next not_found(struct nbd_greet *g, enum nbd_greet_found f, const char *why, struct clu_buf *out)
{
	switch (f) {
	case NBD_FOUND_REFUSED:
		return refuse(g, NBD_REP_ERR_POLICY, *why ? why : "this export is not for this client", out);
	case NBD_FOUND_SHUTDOWN:
		return refuse(g, NBD_REP_ERR_SHUTDOWN, *why ? why : "the server is ending", out);
	case NBD_FOUND_NOTHING:
	case NBD_FOUND:
	default:
		return refuse(g, NBD_REP_ERR_UNKNOWN, *why ? why : "there is no such export", out);
	}
}

/* INFO and GO: they say the same. */
static enum nbd_greet_next info(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out)
{
	struct cursor c = { data, g->length };
	struct clu_buf why = CLU_BUF_INIT;
	struct nbd_greet_export e = { 0 };
	bool want_name = false, want_text = false, want_size = false;
	char name[NBD_NAME_MAX + 1];
	const uint8_t *text;
	uint8_t item[14];
	uint32_t len;
	unsigned n;
	enum nbd_greet_next next = NBD_GREET_MORE;
	enum nbd_greet_found f;

	if (!take_text(&c, NBD_NAME_MAX, &text, &len) || !copy_name(name, text, len) || c.left < 2)
		return refuse(g, NBD_REP_ERR_INVALID, "the option's lengths do not fit", out);
	n = nbd_get16(c.at);
	if (c.left != 2 + 2 * (size_t)n)
		return refuse(g, NBD_REP_ERR_INVALID, "the option's lengths do not fit", out);
	for (unsigned i = 0; i < n; i++) {
		unsigned type = nbd_get16(c.at + 2 + 2 * (size_t)i);

		want_name |= type == NBD_INFO_NAME;
		want_text |= type == NBD_INFO_DESCRIPTION;
		want_size |= type == NBD_INFO_BLOCK_SIZE;
	}
	f = g->world->find(g->world->ctx, name, &e, &why);
	if (f != NBD_FOUND) {
		next = not_found(g, f, clu_buf_text(&why), out);
		clu_buf_free(&why);
		return next;
	}
	clu_buf_free(&why);
	/* A client that does not ask may rely on 512 bytes, and on nothing larger. */
	if (e.min_block > 512 && !e.unaligned && !want_size && g->option == NBD_OPT_GO)
		return refuse(g, NBD_REP_ERR_BLOCK_SIZE_REQD, "this export has larger blocks than 512 bytes: ask for them", out);
	agree(g, name, &e);
	nbd_put16(item, NBD_INFO_EXPORT);
	nbd_put64(item + 2, e.size);
	nbd_put16(item + 10, g->session.flags);
	reply(g, NBD_REP_INFO, item, 12, out);
	nbd_put16(item, NBD_INFO_BLOCK_SIZE);
	nbd_put32(item + 2, e.min_block);
	nbd_put32(item + 6, e.preferred_block);
	nbd_put32(item + 10, NBD_MAX_PAYLOAD);
	reply(g, NBD_REP_INFO, item, 14, out);
	if (want_name)
		info_text(g, NBD_INFO_NAME, name, out);
	if (want_text && e.description)
		info_text(g, NBD_INFO_DESCRIPTION, e.description, out);
	(void)ack(g, out);
	return g->option == NBD_OPT_GO ? NBD_GREET_GO : NBD_GREET_MORE;
}

static enum nbd_greet_next list(struct nbd_greet *g, struct clu_buf *out)
{
	const char *name;

	for (unsigned i = 0; (name = g->world->name(g->world->ctx, i)) != NULL; i++) {
		uint8_t data[4 + NBD_NAME_MAX];
		size_t len = strlen(name);

		if (len > NBD_NAME_MAX)
			continue;
		nbd_put32(data, (uint32_t)len);
		memcpy(data + 4, name, len);
		reply(g, NBD_REP_SERVER, data, 4 + len, out);
	}
	return ack(g, out);
}

/* ---- metadata contexts ---- */

static bool query_matches(bool set, const uint8_t *text, size_t len)
{
	static const char whole[] = NBD_BASE_ALLOCATION, space[] = "base:";

	return (len == sizeof(whole) - 1 && !memcmp(text, whole, len)) ||
	       (!set && len == sizeof(space) - 1 && !memcmp(text, space, len));
}

static enum nbd_greet_next meta_context(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out)
{
	static const char context[] = NBD_BASE_ALLOCATION;
	bool set = g->option == NBD_OPT_SET_META_CONTEXT, match = false;
	struct cursor c = { data, g->length };
	struct clu_buf why = CLU_BUF_INIT;
	struct nbd_greet_export e = { 0 };
	uint8_t item[4 + sizeof(context)];
	char name[NBD_NAME_MAX + 1];
	enum nbd_greet_found f;
	const uint8_t *text;
	uint32_t len, n;

	if (set)
		g->meta = false; /* also when this one fails */
	if (!g->session.structured)
		return refuse(g, NBD_REP_ERR_INVALID, "negotiate structured replies first", out);
	if (!take_text(&c, NBD_NAME_MAX, &text, &len) || !copy_name(name, text, len) || !take32(&c, &n))
		return refuse(g, NBD_REP_ERR_INVALID, "the option's lengths do not fit", out);
	if (n > META_QUERIES_MAX)
		return refuse(g, NBD_REP_ERR_TOO_BIG, "too many queries", out);
	if (!set && !n)
		match = true;
	for (uint32_t i = 0; i < n; i++) {
		if (!take_text(&c, NBD_NAME_MAX, &text, &len))
			return refuse(g, NBD_REP_ERR_INVALID, "the option's lengths do not fit", out);
		match |= query_matches(set, text, len);
	}
	if (c.left)
		return refuse(g, NBD_REP_ERR_INVALID, "the option's lengths do not fit", out);
	f = g->world->find(g->world->ctx, name, &e, &why);
	if (f != NBD_FOUND) {
		enum nbd_greet_next next = not_found(g, f, clu_buf_text(&why), out);

		clu_buf_free(&why);
		return next;
	}
	clu_buf_free(&why);
	if (match) {
		nbd_put32(item, set ? NBD_BASE_ALLOCATION_ID : 0);
		memcpy(item + 4, context, sizeof(context) - 1);
		reply(g, NBD_REP_META_CONTEXT, item, 4 + sizeof(context) - 1, out);
	}
	if (set && match) {
		g->meta = true;
		memcpy(g->meta_name, name, sizeof(name));
	}
	return ack(g, out);
}

/* ---- the machine ---- */

static enum nbd_greet_next control(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out)
{
	struct clu_buf answer = CLU_BUF_INIT;
	enum nbd_greet_next next = NBD_GREET_MORE;

	if (!g->world->control)
		next = refuse(g, NBD_REP_ERR_UNSUP, "", out);
	else if (!g->world->control(g->world->ctx, data, g->length, &answer))
		next = refuse(g, NBD_REP_ERR_POLICY, clu_buf_text(&answer), out);
	else {
		reply(g, NBD_REP_CONTROL, answer.data, answer.len, out);
		next = ack(g, out);
	}
	clu_buf_free(&answer);
	return next;
}

static enum nbd_greet_next option(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out)
{
	bool empty = g->length == 0;

	g->at = NBD_AT_OPTION;
	if (g->world->tls_forced && !g->secured && g->option != NBD_OPT_STARTTLS && g->option != NBD_OPT_ABORT) {
		if (g->option == NBD_OPT_EXPORT_NAME)
			return NBD_GREET_END;
		return refuse(g, NBD_REP_ERR_TLS_REQD, "this server talks to clients that use TLS", out);
	}
	switch (g->option) {
	case NBD_OPT_EXPORT_NAME:
		return export_name(g, data, out);
	case NBD_OPT_ABORT:
		(void)ack(g, out);
		return NBD_GREET_END;
	case NBD_OPT_LIST:
		return empty ? list(g, out) : refuse(g, NBD_REP_ERR_INVALID, "this option takes no data", out);
	case NBD_OPT_STARTTLS:
		if (!empty || g->secured)
			return refuse(g, NBD_REP_ERR_INVALID, empty ? "TLS is in use" : "this option takes no data", out);
		if (!g->world->tls_offered)
			return refuse(g, NBD_REP_ERR_POLICY, "this server has no keys for TLS", out);
		(void)ack(g, out);
		return NBD_GREET_TLS;
	case NBD_OPT_INFO:
	case NBD_OPT_GO:
		return info(g, data, out);
	case NBD_OPT_STRUCTURED_REPLY:
		if (!empty)
			return refuse(g, NBD_REP_ERR_INVALID, "this option takes no data", out);
		g->session.structured = true;
		return ack(g, out);
	case NBD_OPT_LIST_META_CONTEXT:
	case NBD_OPT_SET_META_CONTEXT:
		return meta_context(g, data, out);
	case NBD_OPT_CONTROL:
		return control(g, data, out);
	default:
		return refuse(g, NBD_REP_ERR_UNSUP, "", out);
	}
}

static enum nbd_greet_next flags(struct nbd_greet *g, uint32_t given)
{
	if (given & ~(uint32_t)(NBD_FLAG_FIXED_NEWSTYLE | NBD_FLAG_NO_ZEROES))
		return NBD_GREET_END;
	g->no_zeroes = given & NBD_FLAG_NO_ZEROES;
	g->at = NBD_AT_OPTION;
	return NBD_GREET_MORE;
}

static enum nbd_greet_next header(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out)
{
	if (nbd_get64(data) != NBD_OPT_MAGIC || ++g->n_options > NBD_GREET_OPTIONS_MAX)
		return NBD_GREET_END;
	g->option = nbd_get32(data + 8);
	g->length = nbd_get32(data + 12);
	if (!g->length)
		return option(g, data, out);
	g->at = NBD_AT_DATA;
	if (g->length <= NBD_GREET_DATA_MAX)
		return NBD_GREET_MORE;
	if (g->length > NBD_GREET_SKIP_MAX || g->option == NBD_OPT_EXPORT_NAME)
		return NBD_GREET_END;
	g->at = NBD_AT_SKIP;
	return NBD_GREET_MORE;
}

static enum nbd_greet_next skip(struct nbd_greet *g, struct clu_buf *out)
{
	g->length -= (uint32_t)nbd_greet_need(g);
	if (g->length)
		return NBD_GREET_MORE;
	g->at = NBD_AT_OPTION;
	return refuse(g, NBD_REP_ERR_TOO_BIG, "the option has more data than any that is known here", out);
}

void nbd_greet_start(struct nbd_greet *g, const struct nbd_greet_world *world, struct clu_buf *out)
{
	uint8_t hello[18];

	memset(g, 0, sizeof(*g));
	g->world = world;
	nbd_put64(hello, NBD_MAGIC);
	nbd_put64(hello + 8, NBD_OPT_MAGIC);
	nbd_put16(hello + 16, NBD_FLAG_FIXED_NEWSTYLE | NBD_FLAG_NO_ZEROES);
	clu_buf_append(out, hello, sizeof(hello));
}

size_t nbd_greet_need(const struct nbd_greet *g)
{
	switch (g->at) {
	case NBD_AT_FLAGS:
		return 4;
	case NBD_AT_OPTION:
		return NBD_OPTION_BYTES;
	case NBD_AT_DATA:
	case NBD_AT_SKIP:
	default:
		return g->length < NBD_GREET_DATA_MAX ? g->length : NBD_GREET_DATA_MAX;
	}
}

enum nbd_greet_next nbd_greet_take(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out)
{
	switch (g->at) {
	case NBD_AT_FLAGS:
		return flags(g, nbd_get32(data));
	case NBD_AT_OPTION:
		return header(g, data, out);
	case NBD_AT_DATA:
		return option(g, data, out);
	case NBD_AT_SKIP:
	default:
		return skip(g, out);
	}
}

void nbd_greet_secured(struct nbd_greet *g)
{
	g->secured = true;
	g->meta = false;
	memset(&g->session, 0, sizeof(g->session));
}
