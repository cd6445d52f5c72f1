/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <stdlib.h>
#include <string.h>

#include "serv_memory.h"
#include "serv_requests.h"

#define ZEROES (1024u * 1024)
#define PAGE 4096u

static uint8_t zeroes[ZEROES] __attribute__((aligned(PAGE)));

/* ---- memory ---- */

static int init(struct serv_work *w)
{
	size_t size;

	w->aio = serv_aio_new(w->t->link->fd, w->t->event, w->t->uring, w->t->drain, w->t->pool);
	w->reqs = calloc(SERV_OPS_MAX, sizeof(*w->reqs));
	if (!w->aio || !w->reqs) {
		serv_requests_release(w);
		return -ENOMEM;
	}
	w->arena = serv_aio_arena(w->aio, &size);
	w->slot = size / SERV_OPS_MAX;
	for (unsigned i = 0; i < SERV_OPS_MAX; i++) {
		w->reqs[i].next_free = w->free;
		w->free = &w->reqs[i];
	}
	return 0;
}

static void forget(struct serv_work *w, struct serv_req *r)
{
	serv_memory_put(r->memory, r->size);
	w->held -= r->size;
	r->memory = NULL;
	r->size = 0;
}

void serv_requests_release(struct serv_work *w)
{
	for (unsigned i = 0; w->reqs && i < SERV_OPS_MAX; i++)
		forget(w, &w->reqs[i]);
	free(w->reqs);
	serv_aio_free(w->aio);
	w->reqs = w->free = NULL;
	w->aio = NULL;
}

/* Memory of its own, within the bound for the whole connection; a request larger than that gets it when it is alone. */
static bool provide(struct serv_work *w, struct serv_req *r, size_t bytes)
{
	void *memory;

	if (r->size >= bytes)
		return true;
	forget(w, r);
	for (struct serv_req *f = w->free; f && w->held + bytes > SERV_WAIT_BYTES; f = f->next_free)
		forget(w, f);
	if (w->n_waiting && w->held + bytes > SERV_WAIT_BYTES)
		return false;
	bytes = (bytes + PAGE - 1) & ~(size_t)(PAGE - 1);
	memory = serv_memory_get(bytes, false, w->t->cut);
	if (!memory && !w->n_waiting) {
		for (struct serv_req *f = w->free; f; f = f->next_free)
			forget(w, f);
		serv_answer_flush(w);
		memory = serv_memory_get(bytes, true, w->t->cut);
	}
	if (!memory)
		return false;
	r->memory = memory;
	r->size = bytes;
	w->held += bytes;
	return true;
}

struct serv_req *serv_requests_new(struct serv_work *w, const struct nbd_request *q, size_t bytes)
{
	struct serv_req *r = w->aio || init(w) == 0 ? w->free : NULL;

	if (!r)
		return NULL;
	w->free = r->next_free;
	memset(&r->op, 0, sizeof(r->op));
	r->op.registered = bytes && bytes <= w->slot;
	if (r->op.registered) {
		r->op.buf = w->arena + (size_t)(r - w->reqs) * w->slot;
	} else if (bytes) {
		if (!provide(w, r, bytes)) {
			r->next_free = w->free;
			w->free = r;
			return NULL;
		}
		r->op.buf = r->memory;
	}
	r->q = *q;
	r->step = 0;
	r->zeroed = 0;
	r->op.fd = w->t->disk->fd;
	r->op.offset = q->offset;
	r->op.length = q->length;
	w->n_waiting++;
	return r;
}

void serv_requests_drop(struct serv_work *w, struct serv_req *r)
{
	if (serv_memory_wanted())
		forget(w, r);
	r->next_free = w->free;
	w->free = r;
	w->n_waiting--;
}

/* ---- WRITE_ZEROES and TRIM ---- */

enum { ZERO_HOLE,
	ZERO_RANGE,
	ZERO_WRITE };

/*
 * The next part of a WRITE_ZEROES. The ways to make zeroes, the cheapest first: a hole; zeroes that the file system or the
 * device makes; zeroes written. A device takes only whole blocks the first two ways, so the ragged ends are written.
 */
static void zero_step(struct serv_work *w, struct serv_req *r)
{
	const uint64_t align = w->t->disk->zero_align, at = r->q.offset + r->zeroed, left = r->q.length - r->zeroed;
	const uint64_t most = at % align ? align - at % align : ZEROES;

	if (r->step == ZERO_HOLE && ((r->q.flags & NBD_NO_HOLE) || !w->t->disk->zeroes_fast))
		r->step = ZERO_RANGE;
	r->op.offset = at;
	if (r->step == ZERO_WRITE || at % align || left < align) {
		r->op.kind = SERV_WRITE;
		r->op.buf = zeroes;
		r->op.length = left < most ? left : most;
		return;
	}
	r->op.kind = SERV_ALLOCATE;
	r->op.mode = (r->step == ZERO_HOLE ? FALLOC_FL_PUNCH_HOLE : FALLOC_FL_ZERO_RANGE) | FALLOC_FL_KEEP_SIZE;
	r->op.length = left - left % align;
}

static bool zeroes_go_on(struct serv_work *w, struct serv_req *r)
{
	if (r->op.kind == SERV_ALLOCATE && r->op.error == -EOPNOTSUPP) {
		/* A FAST_ZERO may be refused only while nothing has changed; a device has dropped the range's cached pages. */
		if (++r->step == ZERO_WRITE && (r->q.flags & NBD_FAST_ZERO) && !w->t->disk->block_device)
			return false;
	} else if (r->op.error || (r->zeroed += r->op.length) == r->q.length) {
		return false;
	}
	zero_step(w, r);
	return true;
}

/* True: the request goes on with another operation. */
static bool goes_on(struct serv_work *w, struct serv_req *r)
{
	if (r->q.type == NBD_WRITE_ZEROES && r->op.kind != SERV_SYNC && zeroes_go_on(w, r))
		return true;
	/* Nothing was freed: what the client may find there is anything, so also what was there. */
	if (r->q.type == NBD_TRIM && r->op.error == -EOPNOTSUPP)
		r->op.error = 0;
	if (!r->op.error && (r->q.flags & NBD_FUA) && nbd_changes_data(&r->q) && !r->op.durable && r->op.kind != SERV_SYNC) {
		r->op.kind = SERV_SYNC;
		return true;
	}
	return false;
}

/* ---- all ---- */

void serv_requests_start(struct serv_work *w, struct serv_req *r)
{
	switch (r->q.type) {
	case NBD_READ:
		r->op.kind = SERV_READ;
		break;
	case NBD_WRITE:
		r->op.kind = SERV_WRITE;
		r->op.durable = (r->q.flags & NBD_FUA) && w->t->disk->native_fua;
		break;
	case NBD_TRIM:
		r->op.kind = SERV_ALLOCATE;
		r->op.mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
		break;
	case NBD_WRITE_ZEROES:
		zero_step(w, r);
		break;
	case NBD_CACHE:
		r->op.kind = SERV_ADVISE;
		break;
	case NBD_FLUSH:
	default:
		r->op.kind = SERV_SYNC;
		break;
	}
	atomic_store_explicit(&w->t->n_waiting, w->n_waiting, memory_order_relaxed);
	serv_aio_start(w->aio, &r->op);
}

void serv_requests_check_disk(struct serv_work *w)
{
	const bool truncated = serv_canary_lost(&w->t->canary);

	if (truncated) {
		atomic_store(&w->t->cache->truncated, true);
		w->t->canary.page = NULL;
	}
	if (!serv_cache_disk_gone(w->t->cache))
		return;
	if ((truncated || !w->lost) && w->t->on_loss)
		w->t->on_loss(w->t->ctx);
	w->lost = true;
}

bool serv_requests_intact(struct serv_work *w)
{
	if (serv_cache_losses(w->t->cache, false) != w->t->losses) {
		if (!w->lost && w->t->on_loss)
			w->t->on_loss(w->t->ctx);
		w->lost = true;
		if (w->t->knows_epoch && !w->error)
			w->error = -ESTALE;
	}
	return !w->lost;
}

/*
 * The connection ends so that its import learns of a loss, and the import sends unanswered requests again. One that the disk has
 * failed is answered all the same: it might fail each time, and never end.
 */
static void answer_before_end(struct serv_work *w, const struct serv_req *r)
{
	w->error = 0;
	w->n_out = 0;
	w->from_cache = false;
	serv_answer(w, &r->q, nbd_error(-r->op.error));
	serv_answer_flush(w);
	if (!w->error)
		w->error = -ESTALE;
}

static bool client_listens(const struct serv_work *w)
{
	return !atomic_load(w->t->cut) && (!w->error || w->error == -ESTALE);
}

static void answer(struct serv_work *w, struct serv_req *r)
{
	const bool flush = r->op.kind == SERV_SYNC, failed = r->op.error;

	if (failed && r->op.error != -EOPNOTSUPP && r->op.error != -ECANCELED && w->t->on_error)
		w->t->on_error(w->t->ctx, r->op.error);
	/* The disk's write cache was turned on after the export, so the kernel has flushed for this write. */
	if (failed && r->op.durable && !serv_disk_has_fua(w->t->disk->dev))
		(void)serv_cache_losses(w->t->cache, true);
	if (flush || r->op.error)
		serv_requests_check_disk(w);
	(void)serv_requests_intact(w);
	if (flush && client_listens(w) && serv_cache_flush_fails(w->t->cache, w->t->writer) && !failed)
		r->op.error = -EIO;
	if (w->lost && !(flush && r->op.error))
		r->op.error = -EIO;
	if (failed && w->error == -ESTALE)
		answer_before_end(w, r);
	else if (r->q.type == NBD_READ && !r->op.error)
		serv_answer_data(w, &r->q, r->op.buf);
	else
		serv_answer(w, &r->q, nbd_error(-r->op.error));
}

/* A connection that has nothing else to do flushes for its FUA write itself. A page cache may hold too much for that. */
static bool try_flush(struct serv_work *w, struct serv_op *op)
{
	return op->kind == SERV_SYNC && w->t->disk->direct && w->n_waiting == 1 && !w->n_out &&
	       serv_pool_try_flush(w->t->pool, op);
}

bool serv_requests_wait(struct serv_work *w, bool want_input, uint64_t poll_until_ns)
{
	bool input;
	struct serv_op *op = serv_aio_wait(w->aio, want_input, poll_until_ns, &input), *next;

	for (; op; op = next) {
		struct serv_req *r = (struct serv_req *)op;

		next = op->next;
		if (goes_on(w, r) && (input || !try_flush(w, op))) {
			serv_aio_start(w->aio, op);
			continue;
		}
		answer(w, r);
		serv_requests_drop(w, r);
	}
	atomic_store_explicit(&w->t->n_waiting, w->n_waiting, memory_order_relaxed);
	return input;
}
