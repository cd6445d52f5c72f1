/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Inside of the transmission phase, shared by its three files:
 *
 *   transmit   the loop: input, requests one after the other, writes whose data is still coming
 *   answer     what goes to the client, gathered into few calls
 *   requests   requests that wait for the disk, and their memory
 */
#ifndef SERV_REQUESTS_H
#define SERV_REQUESTS_H

#include "serv_aio.h"
#include "serv_transmit.h"

#define SERV_OUT_SIZE (256u * 1024)
#define SERV_SMALL (64u * 1024) /* data up to here is copied into the answers' buffer */

/* A request that waits for the disk. */
struct serv_req {
	struct serv_op op; /* first: the engine gives it back */
	struct nbd_request q;
	struct serv_req *next_free;
	uint8_t *memory; /* kept for the next request */
	size_t size;
	unsigned step; /* of WRITE_ZEROES: which way is tried */
	uint64_t zeroed;
};

struct serv_work {
	struct serv_transmit *t;
	int error; /* the connection has failed */
	bool lost; /* the disk has gone, or has lost acknowledged writes: every request fails */
	bool returned; /* an earlier connection of this client has lost writes */
	uint64_t write_generation; /* for serv_cache_wrote() */

	/* answer */
	uint8_t *out;
	size_t n_out;
	bool from_cache; /* `out` has data that was read from the page cache without a look for losses */

	uint64_t data_from, data_to; /* an extent that was found to be data: to call it so later is never wrong */

	/* requests */
	struct serv_aio *aio; /* NULL until the first one waits, and again when the client is idle */
	struct serv_req *reqs, *free;
	uint8_t *arena;
	size_t slot; /* bytes of the arena for each request; 0: no arena */
	unsigned n_waiting;
	size_t held; /* memory of all requests */
};

/* ---- answer ---- */

void serv_answer(struct serv_work *w, const struct nbd_request *q, uint32_t error);
void serv_answer_flush(struct serv_work *w);
/* The data of a READ: room for it behind its header, then commit; NULL: more than SERV_SMALL. */
uint8_t *serv_answer_room(struct serv_work *w, const struct nbd_request *q);
void serv_answer_commit(struct serv_work *w, const struct nbd_request *q);
/* The same with data that lies elsewhere, and may be overwritten afterwards. */
void serv_answer_data(struct serv_work *w, const struct nbd_request *q, uint8_t *data);
void serv_answer_status(struct serv_work *w, const struct nbd_request *q);

/* ---- requests ---- */

/*
 * After a flush or a read from the disk: true when the export has lost no write since the client came. Else the request must
 * fail.
 */
bool serv_requests_intact(struct serv_work *w);
/* If the disk has vanished or shrunk, every request fails from now on. */
void serv_requests_check_disk(struct serv_work *w);
/* Gives all memory back; nothing may wait. The next request gets it again. */
void serv_requests_release(struct serv_work *w);
/* NULL: first some of those that wait must end. bytes: of memory for data. */
struct serv_req *serv_requests_new(struct serv_work *w, const struct nbd_request *q, size_t bytes);
void serv_requests_drop(struct serv_work *w, struct serv_req *r); /* was not started */
void serv_requests_start(struct serv_work *w, struct serv_req *r);
/* Waits for the disk, or for the client, as serv_aio_wait() does; answers what is done. True: there is input. */
bool serv_requests_wait(struct serv_work *w, bool want_input, uint64_t poll_until_ns);

#endif
