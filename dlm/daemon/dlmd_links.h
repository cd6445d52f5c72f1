/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Connections between the dlmds of two nodes: TCP with TLS, whose key comes from the cluster's. The node with the lower id
 * calls. One connection serves both directions, so an answer carries TCP's acknowledgement of the request.
 * All from the loop's thread.
 */
#ifndef DLMD_LINKS_H
#define DLMD_LINKS_H

#include "clu_shell.h"

#define DLMD_PORT 21065

struct dlmd_links;

/*
 * NULL with *why: there will be none, and messages take the way through the group. port 0: DLMD_PORT.
 */
struct dlmd_links *dlmd_links_new(struct clu_shell *s, void *loop, unsigned port, const char **why);
void dlmd_links_free(struct dlmd_links *l);
/* There should be connections to these nodes, and to no others. */
void dlmd_links_peers(struct dlmd_links *l, const uint32_t *nodes, unsigned n);
void dlmd_links_send(struct dlmd_links *l, uint32_t node, const void *data, size_t len);

#endif
