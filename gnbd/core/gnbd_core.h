/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_serv's decisions: what is exported, who is cut off, and when that is certain. The connections and disks are its
 * device (clu_shell.h): the core asks for things (enum gnbd_ask), and the device says what has become of them
 * (enum gnbd_said).
 *
 * A node is cut off ("fenced") because fenced calls it a victim, or because another node asked for it (fence_gnbd). Both
 * last until the node is back as a member of the fence domain, newly started, or until someone takes it back by hand.
 * A request to fence is confirmed when the list is stored, so that it outlives the daemon. The time of each node's last fence is
 * kept for good: an import that is older fails, also when its node is let in again (S8).
 *
 * A node that was only missing when the fence domain formed may have stopped in order, and may still join. Until its fencing
 * begins it is suspended: cut off, but neither stored nor recorded, so its imports go on when it joins.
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
#define GNBD_ID_MAX 32u
#define GNBD_LOGIN_VERSION 1u /* see GnbdRequest.version */
#define GNBD_ANSWER_MAX (4u * 1024 * 1024) /* a list of the most exports and connections */
#define GNBD_HISTORY_SUFFIX "-history"
#define GNBD_SUSPENDED_TEXT "the fence domain waits for this node; start its cluster software"
#define GNBD_DEFAULT_TIMEOUT 60u
#define GNBD_DEFAULT_PORT 14567u

struct gnbd_spec {
	char name[GNBD_NAME_MAX + 1];
	char path[PATH_MAX];
	char uid[GNBD_UID_MAX + 1];
	bool cached, readonly;
	uint32_t timeout; /* seconds; 0: none */
	uint64_t lineage; /* see GnbdExport */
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
	GNBD_ASK_PUBLISH, /* the name of an export that has opened: clients may use it */
	GNBD_ASK_SUSPEND, /* as CUT, for a node that is not fenced */
	GNBD_ASK_RIGHTS, /* a struct gnbd_spec: its allow, readonly and timeout hold for new connections to the open export */
};

struct gnbd_close {
	char name[GNBD_NAME_MAX + 1];
	bool cut; /* its clients as well; else -EBUSY while there are some */
	bool resize; /* it is opened again: -EINVAL if its imports would not know the disk at another size */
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
	char name[GNBD_NAME_MAX + 1]; /* of the export */
};

/* An export as a login describes it: see GnbdLogin in gnbd.proto. */
struct gnbd_disk_facts {
	char uid[GNBD_UID_MAX + 1], disk_id[GNBD_ID_MAX + 1], attachment[GNBD_ID_MAX + 1], boot[GNBD_BOOT_MAX + 1];
	char volume[GNBD_ID_MAX + 1], mirror[GNBD_ID_MAX + 1];
	uint64_t epoch, file_record, file_changes, lineage;
};

/* Each with the id of what was asked. */
enum gnbd_said {
	GNBD_SAID_OPENED, /* result; data: the size in bytes (uint64_t), or the reason as text. -EINPROGRESS: ask again */
	GNBD_SAID_CLOSED, /* result; data: the reason. A positive result: closed, but the write-back failed with that errno */
	GNBD_SAID_CUT, /* result: how many connections there were */
	GNBD_SAID_LOOKED, /* data: an array of struct gnbd_seen */
	GNBD_SAID_TAKEN, /* data: a struct gnbd_disk_facts; none when the client can have no such export */
	GNBD_SAID_ASKED, /* another node's request: data: its name, NUL, a GnbdRequest */
	GNBD_SAID_CAME, /* a client uses an export: data: a struct gnbd_seen */
	GNBD_SAID_WENT, /* ... and has ended */
	GNBD_SAID_LOST, /* a flush or a write-back has failed: data: the export's name, as with the following */
	GNBD_SAID_GONE, /* its disk has vanished or shrunk */
	GNBD_SAID_CHANGED, /* another program has changed its file */
	GNBD_SAID_UNWATCHED, /* result: why a connection cannot watch its file for truncation */
	GNBD_SAID_UNRECORDED, /* result: why the count of its file's changes cannot be stored */
	GNBD_SAID_STALLED, /* a connection to it was ended, since the server had stood still */
	GNBD_SAID_IO_ERROR, /* result: why its disk has failed a request */
};

struct gnbd_seen {
	uint32_t pid;
	uint32_t waiting;
	bool forbidden; /* its address would not be let in again */
	uint64_t read, written;
	char client[GNBD_NAME_MAX + 1], address[64], export[GNBD_NAME_MAX + 1];
};

struct gnbd_cfg {
	bool standalone; /* no cluster: nobody is fenced */
	const char *fence_file; /* where the list of fenced nodes is kept */
	const char *fenced; /* its content at the start, or NULL */
	const char *keyfile; /* where cluster.conf names none */
	const char *history; /* the content of fence_file + GNBD_HISTORY_SUFFIX at the start, or NULL */
};

/* The number of the first damaged line in either of those files; 0: none. The text ends with a NUL behind len. */
unsigned gnbd_fence_file_check(const char *text, size_t len);

/* cfg is copied. NULL: out of memory. */
void *gnbd_core_new(const struct gnbd_cfg *cfg);
void gnbd_core_free(void *core);
extern const struct clu_core_ops gnbd_ops;

#endif
