/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The transmission phase of one connection: requests in, disk, answers out. Runs in the connection's own thread. */
#ifndef SERV_TRANSMIT_H
#define SERV_TRANSMIT_H

#include <stdatomic.h>

#include "nbd_link.h"
#include "nbd_wire.h"
#include "serv_barrier.h"
#include "serv_canary.h"
#include "serv_pool.h"

#define SERV_OPS_MAX 128u /* requests of one connection that wait for the disk */
#define SERV_WAIT_BYTES (32u * 1024 * 1024) /* memory of these; a single larger one is carried out alone */

struct serv_transmit {
	struct nbd_link *link;
	const struct serv_disk *disk;
	struct serv_canary canary; /* borrowed */
	struct nbd_session session;
	bool uring;
	int event; /* for serv_aio_new(); made beforehand, so that no request fails for want of a descriptor */
	int drain; /* serv_drain.h */
	struct serv_member member; /* without a barrier for a read-only export */
	struct serv_pool *pool;
	struct serv_cache *cache;
	/* Of the cache when the client came. After a further one every request fails, so that each client hears of it. */
	unsigned losses;
	bool knows_epoch; /* ... or the connection ends: this client finds out at its next login whether it has lost anything */
	void (*on_loss)(void *ctx); /* the connection has noticed a further one, or that the disk is gone; may be NULL */
	void (*on_error)(void *ctx, int error); /* the disk has failed a request; may be NULL */
	void *ctx;
	uint64_t writer; /* the client's id for gnbd_writers.h */
	/* Set by others, with shutdown(2) of the socket: no further request is carried out. */
	const atomic_bool *cut;
	atomic_bool announce_removal; /* set by others: NBD_COOKIE_REMOVAL is due */
	atomic_ullong n_read, n_written; /* bytes, for people */
	atomic_uint n_waiting; /* requests that wait for the disk */
};

/*
 * Until the client disconnects, breaks the protocol or is cut off. When it returns no request of this connection can
 * reach the disk any more.
 */
void serv_transmit(struct serv_transmit *t);

#endif
