/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_recvd, around its core (recv_core.h):
 *
 *   recvd     the command line, and the core on the shell
 *   process   what lets the process outlast its login and a shortage of memory
 *   device    carries out what the core asks for
 *   connect   login and handshake of all connections
 *   survey    the other paths to the disk, and fenced
 *   pump      requests and replies between the kernel and the server
 */
#ifndef RECV_H
#define RECV_H

#include <semaphore.h>
#include <stdatomic.h>

#include "gnbd_protect.h"
#include "gnbd_remote.h"
#include "gnbd_self.h"
#include "gnbd_state.h"
#include "gnbd_thread.h"
#include "nbd_kernel.h"
#include "recv_core.h"

/* ---- pump ---- */

#define RECV_SLOTS 1024u /* requests under way; the kernel has 128 for each of its sockets */
#define RECV_REQUEST_KIB 512u /* a request of this size fits into a pump's buffer */

struct recv_pump;

/* A request under way. The server sees the number of the slot as its cookie. */
struct recv_slot {
	const struct recv_pump *pump; /* NULL: the slot is free */
	struct nbd_request q;
	uint64_t covers; /* FLUSH: n_written when it was sent */
	bool own; /* not the kernel's */
};

/*
 * The kernel has one socket, whatever the number of connections: only then does it let a slow request wait. All connections end
 * together, since the kernel sends its requests again, and those must not meet what the server still has of them.
 */
struct recv_pumps {
	/* Set before the start. */
	bool write_through; /* every write gets the FUA flag */
	bool track; /* count acknowledged writes, and flush those that the kernel does not */
	void (*ended)(void *ctx); /* called by any thread; may be NULL */
	void *ctx;

	atomic_bool over;
	atomic_bool disconnected; /* the kernel has sent NBD_DISC */
	atomic_bool small; /* the last request: polling is worth it */
	atomic_ullong n_received; /* bytes from the server */
	int kernel, given; /* the ends of the socket pair: ours, and the kernel's */
	struct recv_pump *all[NBD_KERNEL_SOCKETS];
	unsigned n;
	pthread_mutex_t reading; /* the socket `kernel`, for whole messages */
	sem_t writing; /* the same; one thread may begin a message and another end it */

	pthread_mutex_t lock; /* of the following */
	uint64_t n_written, n_flushed; /* writes without FUA that were acknowledged, and covered by a flush; kept at the end */
	uint64_t flush_ms; /* when we flush them; 0: not decided */
	bool flushing;
	atomic_bool leaving; /* the server has announced the export's removal; write_through is set since */
	unsigned n_busy, next_slot;
	struct recv_slot slots[RECV_SLOTS];
};

/*
 * Takes the remote's connection over. Without a remote the pump answers every request with an error. The descriptor for the
 * kernel, which is the same for all pumps and is for the caller to close; or negative errno.
 */
int recv_pump_add(struct recv_pumps *p, struct gnbd_remote *r);
/* Threads begin to carry data. */
int recv_pumps_start(struct recv_pumps *p);
/* Ends all connections and waits for the threads. True: a write has had no reply. */
bool recv_pumps_end(struct recv_pumps *p);
/* A write was acknowledged that no flush has covered. */
bool recv_pumps_dirty(struct recv_pumps *p);
/* A request waits for its reply. */
bool recv_pumps_busy(struct recv_pumps *p);

/* ---- connect ---- */

struct recv_attempt {
	/* Set by the caller. */
	struct gnbd_state s;
	struct gnbd_self *self;
	uint32_t deadline_ms; /* to reach the server */

	int error; /* 0: there is an offer */
	struct clu_buf why;
	bool alive; /* the server has answered, although there is no offer */
	struct recv_offer offer;
	struct recv_survey survey;
	struct nbd_session session;
	struct gnbd_remote remotes[NBD_KERNEL_SOCKETS];
	unsigned n; /* not 0 when the offer has an export */
};

/* As gnbd_remote_open(). If the server refuses the key, it tries the one that cluster.conf names now, and keeps what works. */
int recv_open(struct recv_attempt *a, struct gnbd_remote *r, const struct gnbd_state *to);
/* Both wait for the network. A probe fills only `alive` and the server's name. */
void recv_connect(struct recv_attempt *a);
void recv_probe(struct recv_attempt *a);
/* Closes the connections that no pump has taken, and frees `why` and the survey. */
void recv_attempt_clear(struct recv_attempt *a);

/* ---- survey: these wait, as a connect does ---- */

/* Fills a->survey. */
void recv_survey(struct recv_attempt *a);
/* Whether a new import may write beside the paths that this node has to its disk. 0, or negative errno and why. */
int recv_survey_new_path(const struct gnbd_state *s, struct clu_buf *why);
/* Asks fenced to fence the server, and does not wait for that. Fills `error` and `why`. */
void recv_fence_server(struct recv_attempt *a);

/* ---- device ---- */

struct recv_device {
	/* Set before the start. */
	struct gnbd_state s;
	void (*said)(void *ctx, const struct clu_device *d); /* to the core; not called before the first act */
	void *ctx;

	struct gnbd_self self;
	struct nbd_kernel *kernel;
	int event; /* when it is readable, call recv_device_poll() */
	bool named; /* the kernel shows the device's backend */
	bool unsaved; /* the state file is behind `s` */
	bool kernel_has_socket; /* and has not called it dead yet */
	struct recv_pumps pumps;
	uint64_t n_received; /* at the last look */
	struct recv_attempt attempt; /* belongs to the job's thread until job_done */
	enum recv_ask job;
	atomic_bool job_done;
};

/* The first connection and the device; with adopt, only the way to the device that is there. 0, or negative errno and why. */
int recv_device_start(struct recv_device *d, bool adopt, struct recv_record *ret, struct clu_buf *why);
void recv_device_act(struct recv_device *d, enum recv_ask what, const void *data);
void recv_device_poll(struct recv_device *d);

/* ---- process ---- */

/* Before the first thread or fork; children inherit it. What could not be done is appended to `failed`. */
void recv_process_detach(struct clu_buf *failed);

#endif
