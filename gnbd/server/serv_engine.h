/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What gnbd_serv has beside the shell: exports with their disks, and one thread for each connection. One lock guards who
 * may do what, so that a connection is either let in before a node is cut off, and then ended with it, or not at all.
 *
 *   engine    the lock, who is let in, cutting off
 *   open      opening an export
 *   exports   checking and closing them
 *   watch     changes of an exported file by other programs
 *   session   one connection: handshake, then serv_transmit()
 *   listen    the sockets, in the daemon's loop
 */
#ifndef SERV_ENGINE_H
#define SERV_ENGINE_H

#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>

#include "gnbd_core.h"
#include "nbd_greet.h"
#include "serv_file.h"
#include "serv_range.h"
#include "serv_transmit.h"

#define SERV_MAX_SESSIONS 2048u
#define SERV_MAX_GREETING 128u /* connections in the handshake that have shown no key */
#define SERV_GREET_MS 10000u /* for each step of the handshake */

struct serv_opening {
	uint64_t id; /* of GNBD_ASK_OPEN */
	bool before_drain; /* it began while an earlier server could still write */
	bool done; /* under the lock; until then the export belongs to its thread */
	bool file_changed;
	int volume_error; /* of serv_identity() */
	int result;
	struct clu_buf why;
};

struct serv_watch {
	pthread_mutex_t lock;
	struct serv_canary canary;
	unsigned n_sessions; /* that have a copy of it */
};

struct serv_export {
	struct serv_export *next;
	struct gnbd_spec spec;
	struct serv_opening open;
	struct serv_disk disk;
	struct serv_range range;
	struct serv_barrier *barrier; /* NULL: the export is read-only */
	bool reserved; /* no other export may have its disk */
	struct serv_cache cache;
	struct serv_file file;
	struct serv_watch watch;
	unsigned losses_reported; /* to the core */
	uint64_t error_quiet_ms; /* until then the core hears of no further I/O error */
	bool gone_reported, truncation_counted;
	struct serv_pool *pool;
	struct gnbd_disk_facts facts; /* without the epoch and the file's changes */
	struct serv_engine *e;
	uint64_t serial; /* no other export of this process has it */
	unsigned n_sessions;
	bool published; /* by GNBD_ASK_PUBLISH */
	bool closing;
	uint64_t cut_ms; /* closing: until then its imports may flush */
	uint64_t close_id; /* of who waits for its last session, else 0 */
	int close_error; /* errno of the write-back */
	bool refuses_writers; /* new connections are read-only, though the disk is not */
};

struct serv_session {
	struct serv_session *next;
	struct serv_engine *e;
	pid_t tid;
	int fd;
	char client[GNBD_NAME_MAX + 1]; /* node, or user of TLS; "" */
	char address[64];
	char description[64]; /* of the export that it has asked about: timeout and kind */
	struct sockaddr_storage from;
	struct serv_export *export; /* under the lock */
	char import[GNBD_IMPORT_MAX + 1]; /* which device of the client it is for; "": not said */
	uint64_t generation;
	uint64_t take_id; /* it waits for the end of the device's earlier connections */
	char login_name[GNBD_NAME_MAX + 1]; /* of the export that its login asked about */
	uint64_t login_serial; /* of the export that the answer described; 0: none */
	uint64_t login_changes; /* of its file, by that answer */
	bool knows_epoch; /* it has logged in as an import */
	atomic_bool cut;
	bool greeting; /* counts in n_greeting; under the lock */
	bool came, went; /* under the lock */
	struct serv_transmit transmit;
	/* Its request to the core. */
	pthread_cond_t answered;
	uint64_t asked; /* 0: nothing */
	struct clu_buf answer;
	bool has_answer;
};

/* A node that is cut off. */
struct serv_refused {
	struct serv_refused *next;
	char node[GNBD_NAME_MAX + 1];
	uint64_t cut_id; /* of who waits for its last session, else 0 */
	int n_sessions; /* that it had then */
	bool fenced; /* else it is only suspended */
};

/* Word for the core, from whichever thread. */
struct serv_word {
	struct serv_word *next;
	uint32_t what;
	uint64_t id;
	int32_t result;
	size_t len;
	uint8_t data[];
};

struct serv_engine_cfg {
	bool standalone;
	bool uring;
	uint16_t port;
	int drain; /* serv_drain.h */
	const char *psk_file; /* stand-alone: users and keys for TLS, or NULL */
};

struct serv_engine {
	struct serv_engine_cfg cfg;
	pthread_mutex_t lock;
	pthread_cond_t gone; /* the last session has ended, or an export has opened or closed */
	int event; /* readable while there are words */
	struct serv_word *words, **words_end;
	struct serv_export *exports, *opening, *closing;
	struct serv_session *sessions;
	unsigned n_sessions, n_greeting;
	struct serv_refused *refused;
	struct gnbd_nodes nodes;
	bool admits, ending;
	bool close_failed; /* of an export, while ending */
	bool drained; /* no write of an earlier server can land any more */
	uint64_t last_asked, last_serial;
};

struct serv_engine *serv_engine_new(const struct serv_engine_cfg *cfg);
/*
 * Cuts all off, and closes every export. One without a cache epoch stays open if a request takes over 5 s.
 * From the loop's thread. False: an export has lost writes, or its disk hangs.
 */
bool serv_engine_free(struct serv_engine *e);

/* Until this call no client is let in, and no fencing is confirmed. */
void serv_engine_drained(struct serv_engine *e);

/* Cuts off the imports of closing exports that have had their time to flush. True: call again soon. */
bool serv_engine_poll(struct serv_engine *e);

/* Carries out one DEVICE action. From the loop's thread. */
void serv_engine_act(struct serv_engine *e, uint32_t what, uint64_t id, const void *data, size_t len);
/* The next word, or NULL; free() it. */
struct serv_word *serv_engine_word(struct serv_engine *e);
void serv_say(struct serv_engine *e, uint32_t what, uint64_t id, int32_t result, const void *data, size_t len); /* locked */
/* Of an export that no other thread uses. May wait for the disk. */
void serv_export_close_disk(struct serv_export *x);

/* ---- exports: with the lock held ---- */

struct serv_export *serv_export_find(struct serv_engine *e, const char *name);
void serv_export_open(struct serv_engine *e, uint64_t id, const struct gnbd_spec *spec); /* GNBD_ASK_OPEN */
/* Lists or refuses each export whose thread is done. From the loop's thread. True: others are still being opened. */
bool serv_open_finish(struct serv_engine *e);
void serv_export_close(struct serv_engine *e, uint64_t id, const struct gnbd_close *c); /* GNBD_ASK_CLOSE */
/* Closes an export that has no session. */
void serv_export_drop(struct serv_engine *e, struct serv_export *x);
/* For serv_engine_free(), and with its result. Gives the lock up meanwhile. *ret_gone: no other thread uses the engine. */
bool serv_exports_stop(struct serv_engine *e, bool *ret_gone);
/* Counts another program's change to the file. The core hears of that, and of a disk that is gone. */
void serv_export_check(struct serv_export *x);
/* With the export's name as data. */
void serv_export_say(struct serv_export *x, enum gnbd_said what, int result);
/* As serv_cache_losses(); the core hears of new ones. */
unsigned serv_losses(struct serv_export *x);

/* ---- watch: in the session's thread, without the lock ---- */

/* Before the first request. False: the file has changed since the import's login, which it must repeat. */
bool serv_watch_begin(struct serv_session *s);
/* After either result. */
void serv_watch_end(struct serv_session *s);

/* ---- session ---- */

/* Takes the socket over. 0 or negative errno: the socket is closed then. */
int serv_session_start(struct serv_engine *e, int fd, const struct sockaddr_storage *from);

/* ---- who is let in ---- */

/* With the lock held. take: the session uses the export from now on. */
enum nbd_greet_found serv_admit(struct serv_session *s, const char *name, bool take, struct nbd_greet_export *ret,
	struct clu_buf *why);
/* The i-th export that the session may see. */
const char *serv_visible(struct serv_session *s, unsigned i);
/* Whether the export of that name is open to the session's address. */
bool serv_may_know(struct serv_session *s, const char *name);
/* The session's thread notices when it next looks, or is woken from its wait. */
void serv_cut(struct serv_session *s);
/* Its requests are over: whoever waited for that hears it. */
void serv_leave(struct serv_session *s);
void serv_seen(struct serv_session *s, struct gnbd_seen *ret);
unsigned serv_key(void *session, const char *user, uint8_t key[64]);

#endif
