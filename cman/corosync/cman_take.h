/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A running corosync takes over a cluster.conf: this node's part. Used by cmand's helper and by cman_tool reload. */
#ifndef CMAN_TAKE_H
#define CMAN_TAKE_H

#include <stdbool.h>
#include <stdint.h>

#include "clu_conf.h"

enum cman_take {
	CMAN_TAKE_RUNNING,	/* corosync runs with it; lines: what a new start of this node would change */
	CMAN_TAKE_STAGED,	/* corosync.conf is written, durable, and tried out; corosync is to read it now */
	CMAN_TAKE_NEXT_STEP,	/* as STAGED, after corosync has read the file before: that reload has not failed */
	CMAN_TAKE_HELD		/* corosync cannot take it over while it runs; lines say why; the file is as it was */
};

/* What a node tells the other members. */
struct cman_take_facts {
	uint64_t key;			/* the same on two nodes when corosync would read the same key there; 0 without encryption */
	const char *keyfile;		/* its path; valid while `conf` is */
	struct clu_buf settings;	/* KEY=VALUE words (cmand(8)) */
};

/*
 * Compares the document with what corosync has read and writes its file when they
 * differ. Values of the command line of join stay in force. May be repeated at any
 * time; after a crash it finds out anew. An enum cman_take, or negative errno with
 * the reason in lines. ret may be NULL. quorate: the caller knows that this node has quorum.
 */
int cman_take_look(const struct clu_conf *conf, bool quorate, struct cman_take_facts *ret, struct clu_buf *lines);

/* Would the installed corosync start with this text? 0, or negative errno with the reason in lines; -EINVAL: it refuses. */
int cman_take_test(const char *text, struct clu_buf *lines);

/*
 * Has corosync read its file, on all nodes. known: their ids, divided by commas; -EAGAIN when another one is in the ring,
 * whose file may be any. NULL: whoever is there. ring: the sequence number of the ring in which their files were
 * known; -EAGAIN in a later one. 0: any. Returns 0, or a negative errno with the reason in lines.
 */
int cman_take_reload(const char *known, uint64_t ring, struct clu_buf *lines);

/* Why corosync did not take over what it was asked to: the end of its log, in lines. */
void cman_take_refused(const struct clu_conf *conf, struct clu_buf *lines);

#endif
