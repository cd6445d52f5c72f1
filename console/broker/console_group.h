/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the brokers of a cluster know of each other: reports of their own nodes, and actions that one runs for another.
 * Nothing is sent while nobody watches. Pure: the caller gives the time and carries the messages (console_link.h).
 */
#ifndef CONSOLE_GROUP_H
#define CONSOLE_GROUP_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "clu_core.h"
#include "console_gate.h"

#define CONSOLE_GROUP_MAX_MESSAGE (64u << 10) /* it shares corosync's ring with failovers */
#define CONSOLE_GROUP_MAX_JSON (1u << 20)

struct console_member {
	uint32_t nodeid;
	json_t *report; /* NULL: none, or it was too old */
	uint64_t clock_ms; /* the peer's, in that report */
	uint64_t due_ms; /* it is silent if no report has come by then */
	bool silent;
};

struct console_group {
	void (*send)(const Hawser__ConsoleGroupMessage *m); /* to all members; it may be lost */
	uint32_t self; /* 0: not in the group */
	struct console_member peer[CLU_MAX_NODES]; /* the other members */
	unsigned n;
	bool changed; /* console_group_json() has; the caller resets it */
	struct console_period {
		uint64_t began_ms, until_ms;
		uint64_t sent_ms; /* the last message */
		bool urgent; /* the next message does not wait for its turn */
	} watching, reporting;
};

/* A call for this node, or the answer to one of its calls. */
struct console_group_request {
	bool is_answer;
	uint32_t from;
	uint64_t id;
	unsigned status; /* of an answer */
	char user[CONSOLE_USER_SIZE], address[CONSOLE_ADDRESS_SIZE];
	enum console_role role;
	json_t *body; /* an object; the caller's reference */
};

/* True if the event is one for the broker, in *ret. */
bool console_group_event(struct console_group *p, const Hawser__ConsoleLinkEvent *e, uint64_t now_ms,
	struct console_group_request *ret);
void console_group_step(struct console_group *p, uint64_t now_ms);

/* Asks for reports during the next seconds. */
void console_group_watch(struct console_group *p, uint64_t now_ms);
/* Whether every peer has reported, or has had its time, since the watch began. */
bool console_group_ready(const struct console_group *p, uint64_t now_ms);
/* "peers" of the state; members is "members" of it, or null. A new reference. */
json_t *console_group_json(const struct console_group *p, const json_t *members, uint32_t self);
/* NULL: that node has no broker in the group. */
const struct console_member *console_group_find(const struct console_group *p, uint32_t nodeid);

/* Whether another node watches. */
bool console_group_watched(const struct console_group *p, uint64_t now_ms);
/* complete: every part of this node has been read. */
bool console_group_report_due(const struct console_group *p, bool complete, uint64_t now_ms);
/* Takes the largest parts out of a report that does not fit into a message, and names them in its "errors". */
void console_group_report(struct console_group *p, json_t *report, uint64_t now_ms);

/* `to` must have a report. False: the arguments are too large. */
bool console_group_call(const struct console_group *p, const struct console_member *to, const struct console_group_request *call);
void console_group_answer(const struct console_group *p, uint32_t to, uint64_t id, unsigned status, const json_t *body);

#endif
