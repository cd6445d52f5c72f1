/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <string.h>

#include "serv_requests.h"

#define STATUS_MAX 1024u /* extents in one answer */
#define HEAD_MAX (NBD_CHUNK_BYTES + 8u) /* before the data of a READ */

static void send_now(struct serv_work *w, struct iovec *v, unsigned n)
{
	int r;

	/* After a failed write-back, any reader on this machine can bring the disk's old data into the cache. */
	if (w->from_cache && !serv_requests_intact(w))
		w->error = -ESTALE;
	w->from_cache = false;
	r = w->error ? w->error : nbd_link_send(w->t->link, v, n);
	if (r < 0)
		w->error = r;
}

void serv_answer_flush(struct serv_work *w)
{
	struct iovec v = { w->out, w->n_out };

	if (w->n_out)
		send_now(w, &v, 1);
	w->n_out = 0;
}

static uint8_t *room(struct serv_work *w, size_t size)
{
	if (size > SERV_OUT_SIZE - w->n_out)
		serv_answer_flush(w);
	return w->out + w->n_out;
}

void serv_answer(struct serv_work *w, const struct nbd_request *q, uint32_t error)
{
	uint8_t *at = room(w, NBD_ANSWER_MAX);

	if (!error && nbd_changes_data(q) && !(q->flags & NBD_FUA))
		serv_cache_wrote(w->t->cache, w->t->writer, w->t->losses, &w->write_generation);
	w->n_out += nbd_answer_write(at, &w->t->session, q, error);
}

/* ---- READ ---- */

static unsigned head_size(const struct serv_work *w)
{
	return w->t->session.structured ? HEAD_MAX : NBD_SIMPLE_BYTES;
}

static unsigned head(struct serv_work *w, uint8_t *at, const struct nbd_request *q)
{
	if (!w->t->session.structured)
		return nbd_simple_write(at, q->cookie, 0);
	(void)nbd_chunk_write(at, q->cookie, NBD_CHUNK_DONE, NBD_CHUNK_DATA, q->length + 8);
	nbd_put64(at + NBD_CHUNK_BYTES, q->offset);
	return HEAD_MAX;
}

uint8_t *serv_answer_room(struct serv_work *w, const struct nbd_request *q)
{
	return q->length > SERV_SMALL ? NULL : room(w, HEAD_MAX + (size_t)q->length) + head_size(w);
}

void serv_answer_commit(struct serv_work *w, const struct nbd_request *q)
{
	w->n_out += head(w, w->out + w->n_out, q) + q->length;
}

void serv_answer_data(struct serv_work *w, const struct nbd_request *q, uint8_t *data)
{
	uint8_t *at = serv_answer_room(w, q);
	struct iovec v[2];

	if (at) {
		memcpy(at, data, q->length);
		serv_answer_commit(w, q);
		return;
	}
	at = room(w, HEAD_MAX);
	w->n_out += head(w, at, q);
	v[0] = (struct iovec){ w->out, w->n_out };
	v[1] = (struct iovec){ data, q->length };
	send_now(w, v, 2);
	w->n_out = 0;
}

/* ---- BLOCK_STATUS ---- */

/* One extent in whole blocks of the client's: a block that is a hole only in part counts as data. */
static uint64_t extent(struct serv_work *w, uint64_t pos, uint64_t end, uint32_t *ret_status)
{
	const uint64_t block = w->t->session.min_block;
	uint64_t next;
	bool hole;

	*ret_status = 0;
	if (pos >= w->data_from && pos < w->data_to)
		return w->data_to < end ? w->data_to : end;
	/* To the end of the disk: the next question is likely to be for what follows. */
	next = serv_disk_extent(w->t->disk, pos, w->t->session.size, &hole);
	if (hole && (next & ~(block - 1)) > pos) {
		*ret_status = NBD_STATE_HOLE | NBD_STATE_ZERO;
		next &= ~(block - 1);
		return next < end ? next : end;
	}
	w->data_from = pos;
	w->data_to = hole ? pos + block : (next + block - 1) & ~(block - 1);
	return w->data_to < end ? w->data_to : end;
}

void serv_answer_status(struct serv_work *w, const struct nbd_request *q)
{
	const unsigned max = q->flags & NBD_REQ_ONE ? 1 : STATUS_MAX;
	uint8_t *at = room(w, NBD_CHUNK_BYTES + 4 + 8 * (size_t)STATUS_MAX), *item = at + NBD_CHUNK_BYTES + 4;
	uint64_t pos = q->offset, end = q->offset + q->length, begin = pos;
	uint32_t status = 0, last = 0;
	unsigned n = 0;

	while (pos < end) {
		uint64_t next = extent(w, pos, end, &status);

		if (!n || status != last) {
			if (n == max)
				break;
			n++;
			item += 8;
			begin = pos;
			last = status;
		}
		pos = next;
		nbd_put32(item - 8, (uint32_t)(pos - begin));
		nbd_put32(item - 4, status);
	}
	/* A lost write may look like a hole. */
	if (!serv_requests_intact(w)) {
		serv_answer(w, q, NBD_EIO);
		return;
	}
	(void)nbd_chunk_write(at, q->cookie, NBD_CHUNK_DONE, NBD_CHUNK_STATUS, 4 + 8 * n);
	nbd_put32(at + NBD_CHUNK_BYTES, NBD_BASE_ALLOCATION_ID);
	w->n_out += (size_t)(item - at);
}
