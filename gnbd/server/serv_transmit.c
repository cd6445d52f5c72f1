/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_transmit.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "clu_spin.h"
#include "gnbd_protect.h"
#include "serv_coalesce.h"
#include "serv_requests.h"

#define IN_SIZE (256u * 1024)
#define PIECE (128u * 1024) /* of a large WRITE: what is received is still in the processor's cache when it is written */
#define TLS_BATCH (32u * 1024) /* of answers: the client decrypts these while the next ones are read */
#define TLS_UNSENT (48 * 1024) /* bytes in the socket: with a longer queue, large reads are a tenth slower */
#define POLL_NS 100000u /* a client on a fast link sends its next request in this time, also through an import */
#define DISK_POLL_NS 250000u /* a fast disk makes a small write durable in this time */
#define SERIAL_ROUNDS 8u /* in a row without a second request: the client's queue depth is 1 */
#define IDLE_S 1 /* without a request: the connection gives its memory back */
#define STALLED_S 60 /* without a byte of the WRITE that holds memory: the connection ends */

/* The WRITE whose data is coming. */
struct incoming {
	bool on;
	struct nbd_request q;
	uint32_t done;
	uint32_t error; /* not 0: the data is read and dropped */
	struct serv_req *req; /* gathers all of it first; NULL: it is written as it comes */
};

struct reader {
	struct serv_work w;
	uint8_t *in;
	size_t at, end; /* of what was received and not used yet */
	struct incoming write;
	struct serv_coalesce coalesce;
	unsigned begun; /* requests since the last wait for input */
	unsigned serial_rounds; /* up to SERIAL_ROUNDS; a round ends with a wait for input */
	unsigned silent_s; /* since the last input */
	bool passed; /* the barrier, since the last input */
	bool small; /* the last request */
	bool prompt; /* the last wait for input was shorter than POLL_NS */
	bool disk_prompt; /* the last wait for the disk was shorter than DISK_POLL_NS */
};

enum went { WENT_ON,
	WENT_NEEDS_INPUT,
	WENT_NEEDS_DISK,
	WENT_END };

static void count(atomic_ullong *n, uint64_t more)
{
	atomic_store_explicit(n, atomic_load_explicit(n, memory_order_relaxed) + more, memory_order_relaxed);
}

/* ---- WRITE ---- */

static int write_now(struct serv_transmit *t, const uint8_t *data, size_t len, uint64_t offset)
{
	while (len) {
		ssize_t n = pwrite(t->disk->fd, data, len, (off_t)offset);

		if (!n || (n < 0 && errno != EINTR)) {
			const int error = n ? -errno : -EIO;

			if (t->on_error)
				t->on_error(t->ctx, error);
			return error;
		}
		if (n > 0) {
			data += n;
			len -= (size_t)n;
			offset += (uint64_t)n;
		}
	}
	return 0;
}

static void write_ends(struct reader *r)
{
	struct incoming *i = &r->write;

	i->on = false;
	if (r->w.lost && !i->error) {
		if (i->req)
			serv_requests_drop(&r->w, i->req);
		i->req = NULL;
		i->error = NBD_EIO;
	}
	if (!i->error)
		count(&r->w.t->n_written, i->q.length);
	if (i->req)
		serv_requests_start(&r->w, i->req);
	else
		serv_answer(&r->w, &i->q, i->error);
}

static enum went write_goes_on(struct reader *r)
{
	struct incoming *i = &r->write;
	size_t left = i->q.length - i->done, there = r->end - r->at, take = left < there ? left : there;

	if (!i->req && !i->error && !r->w.lost) {
		if (take > PIECE)
			take = PIECE;
		if (take < left && take < PIECE)
			return WENT_NEEDS_INPUT;
		i->error = nbd_error(-write_now(r->w.t, r->in + r->at, take, i->q.offset + i->done));
	} else if (i->req) {
		memcpy(i->req->op.buf + i->done, r->in + r->at, take);
	}
	r->at += take;
	i->done += (uint32_t)take;
	if (i->done < i->q.length)
		return take ? WENT_ON : WENT_NEEDS_INPUT;
	write_ends(r);
	return WENT_ON;
}

static enum went write_begins(struct reader *r, const struct nbd_request *q, uint32_t error)
{
	struct serv_transmit *t = r->w.t;
	struct incoming i = { .on = true, .q = *q, .error = error };

	/* More than was ever offered: reading it off would take as long as the client likes. */
	if (q->length > NBD_MAX_PAYLOAD)
		return WENT_END;
	/* Past the page cache data must lie in whole pages; and what waits for stable storage must not hold up the rest. */
	if (!error && q->length && (t->disk->direct || (q->flags & NBD_FUA))) {
		i.req = serv_requests_new(&r->w, q, q->length);
		if (!i.req && r->w.n_waiting)
			return WENT_NEEDS_DISK;
		if (!i.req)
			i.error = NBD_ENOMEM;
	}
	r->write = i;
	return WENT_ON;
}

/* ---- READ ---- */

/* What the page cache has is read at once; only the rest is worth an operation of its own. */
static bool read_cached(struct reader *r, const struct nbd_request *q, void *ret)
{
	const struct serv_disk *d = r->w.t->disk;
	const struct iovec v = { ret, q->length };

	if (d->direct || preadv2(d->fd, &v, 1, (off_t)q->offset, d->in_memory ? 0 : RWF_NOWAIT) != (ssize_t)q->length)
		return false;
	r->w.from_cache = !d->in_memory;
	return true;
}

/* Without memory of the request's own. */
static bool read_now(struct reader *r, const struct nbd_request *q)
{
	uint8_t *room;

	if (r->w.t->disk->direct)
		return false;
	room = serv_answer_room(&r->w, q);
	if (!room || !read_cached(r, q, room))
		return false;
	serv_answer_commit(&r->w, q);
	return true;
}

/* A large READ is sent before the next one is read: the client works meanwhile, and the data is in the processor's cache. */
static void read_begins(struct reader *r, struct serv_req *req)
{
	count(&r->w.t->n_read, req->q.length);
	if (req->q.length > SERV_SMALL && read_cached(r, &req->q, req->op.buf)) {
		serv_answer_data(&r->w, &req->q, req->op.buf);
		serv_requests_drop(&r->w, req);
	} else {
		serv_requests_start(&r->w, req);
	}
}

/* ---- one request after the other ---- */

/* Requests that wait for the disk have it, and will give it back; without them there is none at all. */
static enum went no_memory(struct reader *r, const struct nbd_request *q)
{
	if (r->w.n_waiting)
		return WENT_NEEDS_DISK;
	serv_answer(&r->w, q, NBD_ENOMEM);
	return WENT_ON;
}

/* io_uring has no operation for this. A FLUSH stands in for the FUA. */
static enum went discard(struct reader *r, const struct nbd_request *q)
{
	const struct nbd_request flush = { .type = NBD_FLUSH, .cookie = q->cookie };
	struct serv_req *req = NULL;
	int error;

	if ((q->flags & NBD_FUA) && !(req = serv_requests_new(&r->w, &flush, 0)))
		return no_memory(r, q);
	serv_answer_flush(&r->w);
	error = serv_disk_discard(r->w.t->disk, q->offset, q->length);
	if (req && !error) {
		serv_requests_start(&r->w, req);
		return WENT_ON;
	}
	if (req)
		serv_requests_drop(&r->w, req);
	serv_answer(&r->w, q, nbd_error(-error));
	return WENT_ON;
}

static enum went start(struct reader *r, const struct nbd_request *q, uint32_t error)
{
	struct serv_req *req;

	if (!error && (q->flags & NBD_FAST_ZERO) && r->w.t->disk->block_device &&
		(!r->w.t->disk->zeroes_fast || (q->flags & NBD_NO_HOLE)))
		error = NBD_ENOTSUP;
	if (error) {
		serv_answer(&r->w, q, error);
		return WENT_ON;
	}
	if (q->type == NBD_BLOCK_STATUS) {
		serv_answer_status(&r->w, q);
		return WENT_ON;
	}
	if (q->type == NBD_READ && q->length && read_now(r, q)) {
		count(&r->w.t->n_read, q->length);
		return WENT_ON;
	}
	if (!q->length && q->type != NBD_FLUSH) {
		serv_answer(&r->w, q, 0);
		return WENT_ON;
	}
	if (q->type == NBD_TRIM && r->w.t->disk->block_device)
		return discard(r, q);
	req = serv_requests_new(&r->w, q, q->type == NBD_READ ? q->length : 0);
	if (!req)
		return no_memory(r, q);
	if (q->type == NBD_READ)
		read_begins(r, req);
	else
		serv_requests_start(&r->w, req);
	return WENT_ON;
}

/* The request fails because of a loss. A writer that learns of it this way needs no second error. */
static void tell_writer(const struct serv_work *w, const struct nbd_request *q)
{
	if (!w->write_generation && !w->returned)
		return;
	if (q->type == NBD_FLUSH || (q->flags & NBD_FUA))
		(void)serv_cache_flush_fails(w->t->cache, w->t->writer);
	else
		serv_cache_told(w->t->cache, w->t->writer);
}

/* One pass serves all requests that were received together. */
static bool may_write(struct reader *r)
{
	struct serv_member *m = &r->w.t->member;

	r->passed = r->passed || !m->barrier || serv_barrier_pass(m);
	return r->passed;
}

static enum went next(struct reader *r)
{
	struct nbd_request q;
	enum went went;
	uint32_t error;

	if (r->write.on)
		return may_write(r) ? write_goes_on(r) : WENT_END;
	if (r->end - r->at < NBD_REQUEST_BYTES)
		return WENT_NEEDS_INPUT;
	if (!nbd_request_read(r->in + r->at, &q) || q.type == NBD_DISC || (nbd_changes_data(&q) && !may_write(r)))
		return WENT_END;
	r->small = q.length <= SERV_SMALL;
	error = nbd_request_check(&r->w.t->session, &q);
	if (!error && r->w.lost) {
		error = NBD_EIO;
		tell_writer(&r->w, &q);
	}
	if (r->w.t->disk->write_through)
		q.flags |= NBD_FUA;
	if (q.type == NBD_WRITE)
		went = write_begins(r, &q, error);
	else
		went = start(r, &q, error);
	if (went == WENT_ON) {
		r->at += NBD_REQUEST_BYTES;
		r->begun++;
	}
	return went;
}

static enum went all_there_is(struct reader *r)
{
	struct serv_cache *cache = r->w.t->cache;
	enum went went = WENT_ON;

	/* Before the requests: a write would make a truncated file long again, with zeroes in the gap. */
	if (r->at < r->end || r->write.on) {
		serv_requests_check_disk(&r->w);
		if (atomic_load_explicit(&cache->losses, memory_order_relaxed) != r->w.t->losses)
			(void)serv_requests_intact(&r->w);
	}
	while (went == WENT_ON) {
		if (r->w.error || atomic_load_explicit(r->w.t->cut, memory_order_acquire))
			return WENT_END;
		went = next(r);
		if (r->w.t->link->tls && r->w.n_out >= TLS_BATCH)
			serv_answer_flush(&r->w);
	}
	return went;
}

/* ---- input ---- */

/* False: there is none (at once, or with wait for IDLE_S), or the connection is at its end (r->w.error). */
static bool receive(struct reader *r, bool wait)
{
	struct incoming *i = &r->write;
	size_t there = r->end - r->at, left = i->on ? i->q.length - i->done : 0, size;
	int64_t n;

	if (!there)
		r->at = r->end = 0;
	/* Data that is gathered needs no detour. */
	if (i->on && i->req && !there && left >= SERV_SMALL) {
		n = nbd_link_recv(r->w.t->link, i->req->op.buf + i->done, left, wait);
		if (n > 0)
			i->done += (uint32_t)n;
	} else {
		size = i->on && left > PIECE ? PIECE - there : IN_SIZE - there;
		if (r->end + size > IN_SIZE) {
			memmove(r->in, r->in + r->at, there);
			r->at = 0;
			r->end = there;
		}
		n = nbd_link_recv(r->w.t->link, r->in + r->end, size, wait);
		if (n > 0)
			r->end += (size_t)n;
	}
	if (n == 0 || (n < 0 && n != -EAGAIN))
		r->w.error = n ? (int)n : -EPIPE;
	if (n > 0)
		r->silent_s = 0;
	r->passed &= n <= 0;
	return n > 0;
}

/* Also without a request: a disk may shrink and grow again. Not on a network file system, which may hang. */
static void check_idle_disk(struct reader *r)
{
	if (r->w.t->disk->block_device || r->w.t->disk->local_file)
		serv_requests_check_disk(&r->w);
}

/* Nothing is at the disk, and the client has sent nothing for IDLE_S. */
static void idle(struct reader *r)
{
	check_idle_disk(r);
	if (r->silent_s)
		return;
	r->silent_s = IDLE_S;
	serv_requests_release(&r->w);
	gnbd_release_pages(r->w.out, SERV_OUT_SIZE);
	if (r->at == r->end)
		gnbd_release_pages(r->in, IN_SIZE);
}

/* The client waits for each answer before it sends the next request. */
static bool serial(const struct reader *r)
{
	return r->serial_rounds == SERIAL_ROUNDS && r->begun <= 1;
}

/*
 * A wake-up takes longer than a small request does. A client that is far away, or idle, is never polled for twice.
 * True: input has come, or the connection has ended.
 */
static bool poll_input(struct reader *r, uint64_t until_ns)
{
	while (r->small && r->prompt && clu_spin(until_ns))
		if (receive(r, false) || r->w.error)
			return true;
	return false;
}

/* The only request is a WRITE whose data is still coming. */
static void await_data(struct reader *r)
{
	if (poll_input(r, clu_spin_now() + POLL_NS))
		return;
	r->prompt = false;
	if (!receive(r, true) && !r->w.error && (r->silent_s += IDLE_S) >= STALLED_S)
		r->w.error = -ETIMEDOUT;
}

static void await_input(struct reader *r)
{
	uint64_t now = clu_spin_now(), until = now + POLL_NS;

	serv_coalesce_round(&r->coalesce, now, r->begun);
	if (r->begun > 1)
		r->serial_rounds = 0;
	else if (r->serial_rounds < SERIAL_ROUNDS)
		r->serial_rounds += r->begun;
	r->begun = 0;
	if (r->small && r->coalesce.on)
		(void)nanosleep(&(struct timespec){ .tv_nsec = SERV_COALESCE_NS }, NULL);
	if (poll_input(r, until))
		return;
	if (!receive(r, true) && !r->w.error)
		idle(r);
	r->prompt = clu_spin_now() < until;
}

/* Polling pays only where nothing hides the wake-up: at queue depth 1, with a fast client and a fast disk. */
static void await_disk(struct reader *r, bool want_input)
{
	const uint64_t until = clu_spin_now() + DISK_POLL_NS;
	const unsigned waiting = r->w.n_waiting;
	const bool poll = serial(r) && r->small && r->prompt && r->disk_prompt;
	const bool input = serv_requests_wait(&r->w, want_input, poll ? until : 0);

	if (r->w.n_waiting < waiting)
		r->disk_prompt = clu_spin_now() < until;
	if (input && want_input)
		(void)receive(r, false);
}

/* A TLS client may send a large WRITE record by record. A wake-up for each record slows both sides. */
static void let_data_gather(const struct reader *r)
{
	const struct nbd_link *link = r->w.t->link;
	const uint32_t ns = r->write.on ? serv_coalesce_data_ns(r->write.q.length - r->write.done - (r->end - r->at)) : 0;
	int queued;

	if (ns && link->tls && !nbd_link_pending(link) && ioctl(link->fd, FIONREAD, &queued) == 0 && queued < SERV_COALESCE_BYTES)
		(void)nanosleep(&(struct timespec){ .tv_nsec = ns }, NULL);
}

static void serve(struct reader *r)
{
	enum went went;

	while ((went = all_there_is(r)) != WENT_END) {
		bool more = went == WENT_NEEDS_INPUT;

		/* Answers go out together, for as long as requests are there already. */
		if (more && r->w.n_out && !r->coalesce.on && !serial(r) && receive(r, false))
			continue;
		if (atomic_load_explicit(&r->w.t->announce_removal, memory_order_relaxed)) {
			atomic_store(&r->w.t->announce_removal, false);
			serv_answer(&r->w, &(struct nbd_request){ .type = NBD_FLUSH, .cookie = NBD_COOKIE_REMOVAL },
				NBD_ESHUTDOWN);
		}
		serv_answer_flush(&r->w);
		let_data_gather(r);
		if (!r->w.n_waiting)
			await_input(r);
		else if (r->w.n_waiting == 1 && r->write.on && r->write.req)
			await_data(r);
		else if (more && nbd_link_pending(r->w.t->link))
			(void)receive(r, false);
		else
			await_disk(r, more);
	}
}

void serv_transmit(struct serv_transmit *t)
{
	struct reader r = { .w = { .t = t } };

	r.w.lost = r.w.returned = serv_cache_untold(t->cache, t->writer);
	(void)prctl(PR_SET_TIMERSLACK, 1000); /* the usual 50 us would double SERV_COALESCE_NS */
	(void)setsockopt(t->link->fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){ .tv_sec = IDLE_S }, sizeof(struct timeval));
	if (t->link->tls)
		(void)setsockopt(t->link->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){ TLS_UNSENT }, sizeof(int));
	r.in = mmap(NULL, IN_SIZE + SERV_OUT_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (r.in != MAP_FAILED) {
		r.w.out = r.in + IN_SIZE;
		serve(&r);
		if (r.write.on && r.write.req)
			serv_requests_drop(&r.w, r.write.req);
		while (r.w.n_waiting)
			(void)serv_requests_wait(&r.w, false, 0);
		check_idle_disk(&r);
		serv_answer_flush(&r.w);
		(void)munmap(r.in, IN_SIZE + SERV_OUT_SIZE);
	}
	serv_requests_release(&r.w);
}
