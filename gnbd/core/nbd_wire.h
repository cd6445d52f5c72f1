/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Requests and replies of the transmission phase: bytes to structures and back, and what the protocol allows. Pure. */
#ifndef NBD_WIRE_H
#define NBD_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "nbd_proto.h"

static inline void nbd_put16(void *p, uint16_t v)
{
	uint8_t *b = p;

	b[0] = (uint8_t)(v >> 8);
	b[1] = (uint8_t)v;
}

static inline void nbd_put32(void *p, uint32_t v)
{
	v = __builtin_bswap32(v);
	__builtin_memcpy(p, &v, 4);
}

static inline void nbd_put64(void *p, uint64_t v)
{
	v = __builtin_bswap64(v);
	__builtin_memcpy(p, &v, 8);
}

static inline uint16_t nbd_get16(const void *p)
{
	const uint8_t *b = p;

	return (uint16_t)(b[0] << 8 | b[1]);
}

static inline uint32_t nbd_get32(const void *p)
{
	uint32_t v;

	__builtin_memcpy(&v, p, 4);
	return __builtin_bswap32(v);
}

static inline uint64_t nbd_get64(const void *p)
{
	uint64_t v;

	__builtin_memcpy(&v, p, 8);
	return __builtin_bswap64(v);
}

struct nbd_request {
	uint16_t flags, type;
	uint64_t cookie; /* in the byte order of the wire: it only goes back */
	uint64_t offset;
	uint32_t length;
};

static inline bool nbd_changes_data(const struct nbd_request *q)
{
	return q->type == NBD_WRITE || q->type == NBD_TRIM || q->type == NBD_WRITE_ZEROES;
}

/* What was agreed for one connection. */
struct nbd_session {
	uint64_t size;
	uint16_t flags; /* transmission flags */
	uint32_t min_block; /* power of 2 */
	bool structured; /* replies in chunks */
	bool allocation; /* BLOCK_STATUS of base:allocation was selected */
};

/* False: not a request, the stream is out of step. */
bool nbd_request_read(const uint8_t bytes[NBD_REQUEST_BYTES], struct nbd_request *ret);
void nbd_request_write(uint8_t bytes[NBD_REQUEST_BYTES], const struct nbd_request *q);

/* 0, or the error with which the request is answered without being carried out. */
uint32_t nbd_request_check(const struct nbd_session *s, const struct nbd_request *q);

/* An errno of this system as one that the protocol has. */
uint32_t nbd_error(int error);

/* Headers; each returns its length. */
unsigned nbd_simple_write(uint8_t *at, uint64_t cookie, uint32_t error);
unsigned nbd_chunk_write(uint8_t *at, uint64_t cookie, uint16_t flags, uint16_t type, uint32_t length);

/*
 * The whole answer to a request that carries no data, at most NBD_ANSWER_MAX bytes: simple, which a client reads in one go,
 * wherever the protocol does not demand a chunk.
 */
#define NBD_ANSWER_MAX 32u
unsigned nbd_answer_write(uint8_t *at, const struct nbd_session *s, const struct nbd_request *q, uint32_t error);

#endif
