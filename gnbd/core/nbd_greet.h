/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The server's side of the handshake: a machine that takes the client's bytes and yields ours. Pure; which exports there
 * are it asks through struct nbd_greet_world.
 *
 * The caller reads exactly nbd_greet_need() bytes and gives them to nbd_greet_take(). So no byte is read that belongs to
 * what follows: TLS, or the first request.
 */
#ifndef NBD_GREET_H
#define NBD_GREET_H

#include "clu_buf.h"
#include "nbd_wire.h"

#define NBD_GREET_DATA_MAX (64u * 1024) /* of one option that is listened to */
#define NBD_GREET_SKIP_MAX (1024u * 1024) /* of one that is read and refused; beyond that the connection ends */
#define NBD_GREET_OPTIONS_MAX 8192u /* in one connection: a client that lists all exports sends several for each */

struct nbd_greet_export {
	uint64_t size;
	uint16_t flags; /* transmission flags, without SEND_DF */
	uint32_t min_block, preferred_block;
	bool unaligned; /* smaller requests work too. COMPAT: an older import of a cached export has 512-byte sectors */
	const char *description; /* NULL: none */
};

/* Why an export cannot be had. */
enum nbd_greet_found {
	NBD_FOUND,
	NBD_FOUND_NOTHING,
	NBD_FOUND_REFUSED,
	NBD_FOUND_SHUTDOWN
};

struct nbd_greet_world {
	void *ctx;
	/* A refusal may be explained in why, in words for the client's user. */
	enum nbd_greet_found (*find)(void *ctx, const char *name, struct nbd_greet_export *ret, struct clu_buf *why);
	/* The i-th name that this client may see, or NULL behind the last one. */
	const char *(*name)(void *ctx, unsigned i);
	/* Appends the answer to a control request to ret. false: not for this client, said in ret. */
	bool (*control)(void *ctx, const void *data, size_t len, struct clu_buf *ret);
	bool tls_offered; /* STARTTLS works */
	bool tls_forced; /* nothing works before it */
};

enum nbd_greet_next {
	NBD_GREET_MORE, /* send the answer, read on */
	NBD_GREET_TLS, /* send the answer, then the TLS handshake, then nbd_greet_secured() */
	NBD_GREET_GO, /* send the answer: transmission begins with `session` and `name` */
	NBD_GREET_END, /* send the answer and close */
};

struct nbd_greet {
	const struct nbd_greet_world *world;
	bool secured;
	bool no_zeroes;
	struct nbd_session session;
	char name[NBD_NAME_MAX + 1];

	/* The machine's own. */
	enum { NBD_AT_FLAGS,
		NBD_AT_OPTION,
		NBD_AT_DATA,
		NBD_AT_SKIP } at;
	uint32_t option, length;
	unsigned n_options;
	bool meta; /* base:allocation is selected, for the export meta_name */
	char meta_name[NBD_NAME_MAX + 1];
};

/* The first bytes are ours: they go to out. */
void nbd_greet_start(struct nbd_greet *g, const struct nbd_greet_world *world, struct clu_buf *out);
size_t nbd_greet_need(const struct nbd_greet *g); /* 1 to NBD_GREET_DATA_MAX */
enum nbd_greet_next nbd_greet_take(struct nbd_greet *g, const uint8_t *data, struct clu_buf *out);
/* TLS is up: what was agreed before it is forgotten. */
void nbd_greet_secured(struct nbd_greet *g);

#endif
