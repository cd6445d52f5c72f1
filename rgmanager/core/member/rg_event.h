/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queue of events for an administrator's programs. */
#ifndef RG_EVENT_H
#define RG_EVENT_H

#include "clu_buf.h"
#include "rg_cluster.h"

struct rg;

struct rg_event {
	struct rg_event *next;
	char name[RG_NAME_MAX + 32]; /* for the log */
	struct clu_buf vars; /* NAME=value, each with its NUL */
};

/* Events whose programs have not run yet; the first is worked off. */
#define RG_MAX_EVENTS (2u * RG_MAX_SERVICES) /* the loss of one node may be as many as there are services */
struct rg_events {
	struct rg_event *first, *last;
	unsigned n;
	unsigned at; /* its program that runs, or is next */
	uint64_t child; /* 0: none runs */
	const char *program; /* the one that runs */
	bool full; /* was said */
};

void rg_event_node(struct rg *rg, uint32_t nodeid, bool up, bool clean); /* clean: nothing runs there any more */
void rg_event_service(struct rg *rg, const struct rg_svc *s);
void rg_event_config(struct rg *rg);

void rg_event_drop_first(struct rg_events *q);
void rg_events_free(struct rg *rg);

#endif
