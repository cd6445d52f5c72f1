/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_serv's decisions: what is exported, who is cut off, and when that is certain. The connections and disks are its
 * device (clu_shell.h): the core asks for things (enum gnbd_ask), and the device says what has become of them
 * (enum gnbd_said).
 *
 * A node is cut off ("fenced") because fenced calls it a victim, or because another node asked for it (fence_gnbd). Both
 * last until the node is back as a member of the fence domain, newly started, or until someone takes it back by hand.
 * The list is stored before it is acted on, so that it outlives the daemon.
 */
#ifndef GNBD_CORE_H
#define GNBD_CORE_H

#include <limits.h>

#include "clu_core.h"

#define GNBD_MAX_EXPORTS 512u
#define GNBD_MAX_ALLOW 16u
#define GNBD_NAME_MAX 255u
#define GNBD_UID_MAX 63u
#define GNBD_BOOT_MAX 63u
#define GNBD_IMPORT_MAX 39u
#define GNBD_DEFAULT_TIMEOUT 60u
#define GNBD_DEFAULT_PORT 14567u

struct gnbd_spec {
	char name[GNBD_NAME_MAX + 1];
	char path[PATH_MAX];
	char uid[GNBD_UID_MAX + 1];
	bool cached, readonly;
	uint32_t timeout; /* seconds; 0: none */
	unsigned n_allow;
	char allow[GNBD_MAX_ALLOW][64];
};

enum gnbd_ask {
	GNBD_ASK_OPEN, /* a struct gnbd_spec: SAID_OPENED */
	GNBD_ASK_CLOSE, /* a struct gnbd_close: SAID_CLOSED */
	GNBD_ASK_CUT, /* a node's name: SAID_CUT when nothing of it can reach a disk any more */
	GNBD_ASK_ALLOW, /* a node's name */
	GNBD_ASK_ADMIT, /* from now on nodes are let in: it is known who is fenced */
	GNBD_ASK_NODES, /* a struct gnbd_nodes: who belongs to the cluster, and its key */
	GNBD_ASK_LOOK, /* SAID_LOOKED */
	GNBD_ASK_TAKE, /* a struct gnbd_take: SAID_TAKEN when the client's earlier connections are over */
	GNBD_ASK_PROBE, /* find out which clients are gone */
	GNBD_ASK_ANSWER, /* bytes for the client that SAID_ASKED */
	GNBD_ASK_REPORT, /* a FencedRequest for fenced: which victims are cut off */
};

struct gnbd_close {
	char name[GNBD_NAME_MAX + 1];
	bool cut; /* its clients as well; else -EBUSY while there are some */
};

struct gnbd_nodes {
	char keyfile[PATH_MAX];
	unsigned n;
	char names[CLU_MAX_NODES][GNBD_NAME_MAX + 1];
};

/* A client that connects again: `client` is the id of its SAID_ASKED. */
struct gnbd_take {
	uint64_t client, generation;
	char import[GNBD_IMPORT_MAX + 1];
};

/* Each with the id of what was asked. */
enum gnbd_said {
	GNBD_SAID_OPENED, /* result; data: the size in bytes (uint64_t), or the reason as text */
	GNBD_SAID_CLOSED, /* result; data: the reason */
	GNBD_SAID_CUT, /* result: how many connections there were */
	GNBD_SAID_LOOKED, /* data: an array of struct gnbd_seen */
	GNBD_SAID_TAKEN,
	GNBD_SAID_ASKED, /* another node's request: data: its name, NUL, a GnbdRequest */
	GNBD_SAID_CAME, /* a client uses an export: data: a struct gnbd_seen */
	GNBD_SAID_WENT, /* ... and has ended */
};

struct gnbd_seen {
	uint32_t pid;
	uint32_t waiting;
	uint64_t read, written;
	char client[GNBD_NAME_MAX + 1], address[64], export[GNBD_NAME_MAX + 1];
};

struct gnbd_cfg {
	bool standalone; /* no cluster: nobody is fenced */
	const char *fence_file; /* where the list of fenced nodes is kept */
	const char *fenced; /* its content at the start, or NULL */
	const char *keyfile; /* where cluster.conf names none */
};

/* cfg is copied. NULL: out of memory. */
void *gnbd_core_new(const struct gnbd_cfg *cfg);
void gnbd_core_free(void *core);
extern const struct clu_core_ops gnbd_ops;

#endif
