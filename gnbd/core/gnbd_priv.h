/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Inside of gnbd_serv's core:
 *
 *   core      events, and what the daemon's device says
 *   exports   what is exported; requests that wait for the device
 *   fence     who is cut off
 *   history   when each node was last fenced
 *   request   admin requests, and those of other nodes
 *   conf      what cluster.conf says
 *   stop      the orderly stop
 */
#ifndef GNBD_PRIV_H
#define GNBD_PRIV_H

#include "clu_conf.h"
#include "clu_out.h"
#include "gnbd.pb-c.h"
#include "gnbd_core.h"

enum gnbd_export_state { GNBD_OPENING,
	GNBD_WAITING, /* until retry_ms for the write-back of the disk's last export; with CLU_NEVER for its turn */
	GNBD_UP,
	GNBD_CLOSING };

struct gnbd_export {
	struct gnbd_export *next;
	struct gnbd_spec spec;
	enum gnbd_export_state state;
	uint64_t size;
	uint64_t read, written; /* bytes, of connections that have ended */
	bool declared; /* by cluster.conf */
	bool outdated; /* cluster.conf defines it otherwise, or no longer */
	bool gone; /* its disk */
	bool resizing; /* it is opened again as soon as it has closed */
	uint32_t io_error; /* the last errno of its disk */
	uint64_t io_shown_ms, io_quiet_ms; /* until then lists show it, and no further one is logged */
	bool abandoned; /* it gets no client, and is closed as soon as it has opened */
	uint64_t give_up_ms, hung_ms; /* of the opening */
	uint64_t retry_ms; /* of the opening, or of an abandoned export's close; else CLU_NEVER */
	uint32_t pause_ms; /* before that retry; 0: it has not had to wait */
	uint64_t id; /* of what the device was asked for */
};

struct gnbd_fence {
	struct gnbd_fence *next;
	char node[GNBD_NAME_MAX + 1];
	bool victim; /* fenced's word; else somebody asked for it */
	bool suspended; /* cut off, but not fenced */
	bool now; /* ... and says so still */
	bool away; /* it has been no member of the fence domain since */
	bool cut, stored; /* with both it is certain, also after a restart of this daemon */
	uint64_t since_us;
	uint64_t cut_id, store_id; /* of what was asked for */
	char boot[GNBD_BOOT_MAX + 1]; /* of the node as it was then; "": not known */
};

/* What a node said of itself when it last logged in. */
struct gnbd_login {
	char node[GNBD_NAME_MAX + 1], boot[GNBD_BOOT_MAX + 1];
};

/* The last fence of a node, whether it was lifted or not. */
struct gnbd_last_fence {
	struct gnbd_last_fence *next;
	char node[GNBD_NAME_MAX + 1];
	uint64_t since_us;
};

/* Who waits for the device's word. */
struct gnbd_waiter {
	struct gnbd_waiter *next;
	uint64_t id; /* of what the device was asked for */
	uint64_t client; /* of an admin request, ... */
	bool remote; /* ... or of another node's */
	bool deferred; /* a list that waits for exports to open; the device has not been asked yet */
	bool complete; /* a list: see GnbdAnswer */
	bool fenced; /* a login: its node is fenced */
	uint64_t fenced_us; /* a login: the last fence of its node */
};

struct gnbd {
	struct gnbd_cfg cfg;
	char *fence_file, *keyfile;
	char node_name[GNBD_NAME_MAX + 1];
	struct gnbd_export *exports;
	unsigned n_exports;
	uint64_t turn_id; /* of the open that later opens and lists wait for; 0: none */
	uint64_t turn_end_ms; /* they wait no longer than this */
	struct gnbd_fence *fences;
	struct gnbd_last_fence *history;
	struct gnbd_waiter *waiters;
	struct gnbd_login logins[CLU_MAX_NODES];
	unsigned n_logins;
	uint64_t id; /* the last one given */
	bool has_news; /* it is known who is fenced */
	bool admits;
	uint64_t origin, victim_seq; /* by fenced's news: its state, and the newest victim that is being cut off */
	uint64_t done_seq; /* likewise: the newest end of a fencing that was acted on */
	bool report_due;
	/* The list of fenced nodes and the history are stored together, one pair at a time. */
	uint64_t store_id; /* of the last list */
	unsigned n_storing;
	int store_error;
	uint64_t store_ms; /* when the next pair is due, or CLU_NEVER */
	bool ending;
	uint64_t stop_id; /* for those who wait for the exit */
	uint64_t linger_ms; /* no exit before this time */
	uint64_t now_ms, now_us;
	uint64_t retry_ms; /* when declared exports are looked at again, or CLU_NEVER */
	struct clu_conf *conf;
};

/* ---- core ---- */

uint64_t gnbd_ask(struct gnbd *g, struct clu_out *out, enum gnbd_ask what, const void *data, size_t len);
/* An answer with only a reason, to whoever waits for this id; the waiter is dropped. */
void gnbd_answer(struct gnbd *g, struct clu_out *out, uint64_t client, bool remote, int error, const char *why);
void gnbd_answer_pb(struct gnbd *g, struct clu_out *out, uint64_t client, bool remote, int error, Hawser__GnbdAnswer *a);
int gnbd_wait(struct gnbd *g, uint64_t id, uint64_t client, bool remote);
struct gnbd_waiter *gnbd_waiter(struct gnbd *g, uint64_t id); /* taken from the list: free it; NULL: nobody */
void gnbd_tell(struct gnbd *g, uint64_t id, int error, const char *why, struct clu_out *out); /* answers all its waiters */
void gnbd_copy(char *ret, size_t size, const char *text);

/* ---- exports ---- */

struct gnbd_export *gnbd_export_find(struct gnbd *g, const char *name);
/* 0 and the device's answer is awaited (*ret_id), or negative errno and the reason. */
int gnbd_export_add(struct gnbd *g, const struct gnbd_spec *s, bool declared, uint64_t *ret_id, struct clu_buf *why);
/* Opens the exports whose turn has come. After each event. */
void gnbd_exports_open(struct gnbd *g, struct clu_out *out);
void gnbd_export_close(struct gnbd *g, struct gnbd_export *e, bool cut, struct clu_out *out);
/* Ends an export that is GNBD_WAITING, and frees it. */
void gnbd_export_cancel(struct gnbd *g, struct gnbd_export *e, struct clu_out *out);
/* GNBD_OPENING cannot be interrupted. The caller gets the error, and the export keeps its name until the disk answers. */
void gnbd_export_abandon(struct gnbd *g, struct gnbd_export *e, int error, const char *why, struct clu_out *out);
void gnbd_exports_timer(struct gnbd *g, struct clu_out *out);
uint64_t gnbd_exports_deadline(const struct gnbd *g);
void gnbd_export_opened(struct gnbd *g, const struct clu_device *d, struct clu_out *out);
void gnbd_export_closed(struct gnbd *g, const struct clu_device *d, struct clu_out *out);

/* ---- fence ---- */

struct gnbd_fence *gnbd_fence_find(struct gnbd *g, const char *node);
/* Cuts the node off, if it is not yet. NULL: out of memory. */
struct gnbd_fence *gnbd_fence_add(struct gnbd *g, const char *node, bool victim, struct clu_out *out);
void gnbd_fence_remove(struct gnbd *g, const char *node, const char *why, struct clu_out *out);
void gnbd_fence_store(struct gnbd *g, struct clu_out *out); /* if that is due */
void gnbd_fence_cut(struct gnbd *g, const struct clu_device *d, struct clu_out *out);
void gnbd_fence_stored(struct gnbd *g, const struct clu_stored *s, struct clu_out *out);
/* A node that was started anew since it was cut off has no old writes any more. */
void gnbd_fence_login(struct gnbd *g, const char *node, const char *boot, struct clu_out *out);
void gnbd_fence_news(struct gnbd *g, const struct clu_peer *p, struct clu_out *out);
int gnbd_fence_load(struct gnbd *g, const char *text);
void gnbd_fence_start(struct gnbd *g, struct clu_out *out); /* the device hears of the loaded ones */

/* ---- history ---- */

/* One line of either file. Its length with the newline; 0: it is damaged. */
size_t gnbd_fence_line(const char *text, struct gnbd_fence *ret);
int gnbd_history_load(struct gnbd *g, const char *text);
/* The node was fenced at that time; its imports end. 0 or -ENOMEM. */
int gnbd_history_add(struct gnbd *g, const char *node, uint64_t since_us);
uint64_t gnbd_history_last(const struct gnbd *g, const char *node); /* 0: never */
int gnbd_history_store(struct gnbd *g, struct clu_out *out); /* 0 or -ENOMEM */
void gnbd_history_free(struct gnbd *g);

/* ---- request ---- */

void gnbd_request(struct gnbd *g, const struct clu_request *r, struct clu_out *out);
void gnbd_request_remote(struct gnbd *g, const struct clu_device *d, struct clu_out *out);
void gnbd_taken(struct gnbd *g, const struct clu_device *d, struct clu_out *out);
/* Starts the lists that wait for no export any more. After each event. */
void gnbd_lists_start(struct gnbd *g, struct clu_out *out);
void gnbd_looked(struct gnbd *g, const struct clu_device *d, struct clu_out *out);

/* ---- stop ---- */

/* The export's imports lose their connections now, and need time to log in. */
void gnbd_stop_linger(struct gnbd *g, const struct gnbd_export *e);
/* The id by which to wait for the exit. */
uint64_t gnbd_stop_begin(struct gnbd *g, struct clu_out *out);
/* Exits if that is due. After each event. */
void gnbd_stop_finish(struct gnbd *g, struct clu_out *out);

/* ---- conf ---- */

void gnbd_conf(struct gnbd *g, struct clu_conf *conf, struct clu_out *out);
/* Exports as they are declared: adds what is missing, removes what is declared no more. */
void gnbd_conf_apply(struct gnbd *g, struct clu_out *out);
/* A declared export could not be opened: it is tried again. */
void gnbd_conf_missing(struct gnbd *g);

#endif
