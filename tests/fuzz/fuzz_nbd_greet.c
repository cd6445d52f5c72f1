/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The handshake, as a client that sends anything: the machine asks for a bounded number of bytes, and ends. */
#include <stdlib.h>
#include <string.h>

#include "nbd_greet.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum nbd_greet_found find(void *ctx, const char *name, struct nbd_greet_export *ret, struct clu_buf *why)
{
	if (strlen(name) > 4)
		return name[0] % 5 ? (enum nbd_greet_found)(name[0] % 5u) : NBD_FOUND_NOTHING;
	*ret = (struct nbd_greet_export){ 1 << 20, NBD_HAS_FLAGS, name[0] ? 4096 : 1, 4096, false, "text" };
	return NBD_FOUND;
}

static const char *name(void *ctx, unsigned i)
{
	return i < 3 ? "disk" : NULL;
}

static bool control(void *ctx, const void *data, size_t len, struct clu_buf *ret)
{
	clu_buf_append(ret, data, len);
	return len & 1;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct nbd_greet_world world = { NULL, find, name, control, size & 1, size & 2 };
	struct clu_buf out = CLU_BUF_INIT;
	struct nbd_greet *g = malloc(sizeof(*g));

	if (!g)
		return 0;
	nbd_greet_start(g, &world, &out);
	while (nbd_greet_need(g) <= size) {
		size_t need = nbd_greet_need(g);
		/* A copy, so that a byte too much is seen. */
		uint8_t *part = malloc(need);
		enum nbd_greet_next next;

		if (!need || need > NBD_GREET_DATA_MAX || !part)
			abort();
		memcpy(part, data, need);
		next = nbd_greet_take(g, part, &out);
		free(part);
		data += need;
		size -= need;
		if (next == NBD_GREET_END || next == NBD_GREET_GO)
			break;
		if (next == NBD_GREET_TLS)
			nbd_greet_secured(g);
		if (out.len > 1 << 20)
			clu_buf_free(&out);
	}
	clu_buf_free(&out);
	free(g);
	return 0;
}
