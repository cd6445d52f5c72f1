/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * corosync's flow control, read without a request.
 *
 * corosync reads no requests while a new ring synchronises. One unread request makes corosync's main thread spin at
 * real-time priority, which starves the threads that pass the token (doc/corosync.md 5). Only cpg_mcast_joined() checks
 * for that state. Ask here before any other call on a connection that stays open.
 *
 * Every function accepts NULL, and then reports that requests flow.
 */
#ifndef CLU_FLOW_H
#define CLU_FLOW_H

#include <stdbool.h>

struct qb_ipcc_connection;

/* NULL: corosync takes no connection. */
struct qb_ipcc_connection *clu_flow_open(void);
void clu_flow_close(struct qb_ipcc_connection *flow);
/* Never blocks. False after corosync's death too, so that the caller's next request finds the error. */
bool clu_flow_is_stopped(struct qb_ipcc_connection *flow);
/* Blocks for as long as a request would block. */
void clu_flow_wait(struct qb_ipcc_connection *flow);

#endif
