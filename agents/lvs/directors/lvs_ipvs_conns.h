/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's connections as messages of IPVS connection sync, version 1 (doc/ipvs.md 4). The kernel syncs a connection
 * only when a packet passes; with these a router that joins later learns the idle ones too. Pure.
 */
#ifndef LVS_IPVS_CONNS_H
#define LVS_IPVS_CONNS_H

#include "lvs_table.h"

#define LVS_SYNC_GROUP "224.0.0.81"
#define LVS_SYNC_PORT 8848
#define LVS_SYNC_KEY_MAX 160

/* Messages one behind the other. */
struct lvs_sync_messages {
	struct clu_buf bytes;
	size_t last; /* where the last message begins */
};

/* Adds the connection of one line of /proc/net/ip_vs_conn_sync, if it is open and belongs to a service of t. */
void lvs_sync_add(struct lvs_sync_messages *m, const char *line, const struct lvs_table *t, unsigned sync_id);
void lvs_sync_empty_message(unsigned sync_id, struct clu_buf *ret); /* a sync daemon accepts it and changes nothing */
/* Did the connection of such a line come in a sync message? Only then can it be unbound. The key stays for its life. */
bool lvs_sync_is_inherited(const char *line, char ret_key[LVS_SYNC_KEY_MAX]);
/* The length of the first message; 0: there is no whole one. */
size_t lvs_sync_message_len(const void *bytes, size_t len);

#endif
