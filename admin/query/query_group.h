/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Queries between nodes, in a process group of corosync. Only root on a member can join it.
 * A message is a JSON object. A query has "id", "to", "name" and "arguments". The node "to" answers at once with the "id"
 * alone, and later with "id" and "result".
 */
#ifndef QUERY_GROUP_H
#define QUERY_GROUP_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct query_group_events {
	void (*message)(uint32_t nodeid, uint32_t pid, json_t *message); /* borrowed */
	void (*joined)(uint32_t nodeid); /* may be NULL */
	void (*left)(uint32_t nodeid, uint32_t pid);
};

/* This node's id; 0: corosync does not answer. */
uint32_t query_group_join(const struct query_group_events *events);
void query_group_leave(void);
/* These return false when corosync has gone. */
bool query_group_wait(int ms); /* delivers all events that have come */
bool query_group_send(const json_t *message);

_Noreturn void query_serve(void); /* query_serve.c */
json_t *query_call(json_t *query); /* query_call.c: the result */

#endif
