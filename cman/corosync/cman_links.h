/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whom this node hears (knet's links), beside whom corosync has in its ring; and who does not hear whom (cmand_deaf.h). */
#ifndef CMAN_LINKS_H
#define CMAN_LINKS_H

#include "cman_peer.h"
#include "cmand_deaf.h"

struct cman_knet;

/* Connects to corosync. NULL: it does not run, or has another transport than knet, which alone knows of links. */
struct cman_knet *cman_links_open(void);
void cman_links_close(struct cman_knet *m); /* accepts NULL */
/* Blocks while corosync is stopped. 0, or -ENOTCONN when it has gone. */
int cman_links_look(struct cman_knet *m, struct cmand_hears *ret);

/* A look of its own, bounded as cman_info_get() is. False: nothing is known. */
bool cman_links_get(struct cmand_hears *ret);

/*
 * Appends a line for each pair of nodes that do not hear each other though others hear both, as this node and those that
 * answer it say. Returns how many there are. own->n 0: corosync does not answer here, which is a sign of such a pair.
 * ret_by_key: the lines name nodes with another key instead.
 */
unsigned cman_links_pairs(const struct cman_plan *plan, const struct cmand_hears *own, struct clu_buf *lines,
	bool *ret_by_key);

/* Links that are down between nodes that still hear each other on another one. */
struct cman_links_down {
	unsigned n;
	struct cman_link_down {
		uint32_t from, to, number;
	} of[CMAN_MAX_NODES]; /* the first ones */
};

struct cman_info;

void cman_links_tell_down(struct cman_knet *m, struct cman_peer_facts *ret); /* of this node, for cman_peer_ask_links() */
void cman_links_ask_down(const struct cman_info *info, struct cman_links_down *ret); /* of this node and all that answer */

#endif
