/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_serv's core on n1 of a cluster of two, fed one event at a time. */
#ifndef GNBD_WORLD_H
#define GNBD_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "clu_out.h"
#include "fenced.pb-c.h"
#include "gnbd.pb-c.h"
#include "gnbd_core.h"

struct world {
	void *core;
	struct clu_out *out;
	uint64_t client, now_ms;
	bool outside; /* n1 has not joined the fence domain */
};

extern const char conf_text[];
extern const char *history; /* of the next core */

/* Further facts for the next news. */
extern const char *victim_reason, *victim_state;
extern bool victim_proven;
extern Hawser__FencedDone last_done;

void step(struct world *w, struct clu_event *ev);
const struct clu_action *asked(struct world *w, enum gnbd_ask what);
/* The last one of its type: the list of fenced nodes is stored after the history. */
const struct clu_action *act(struct world *w, enum clu_action_type type);
void configure(struct world *w, const char *text);
void begin(struct world *w, const char *fenced, bool standalone);
void end(struct world *w);
void request(struct world *w, Hawser__GnbdRequest *q, const char *remote);
void verb(struct world *w, const char *what, const char *node, const char *remote);
void login(struct world *w, const char *node, const char *boot);
void said(struct world *w, enum gnbd_said what, uint64_t id, int32_t result, const void *data, size_t len);
void stored(struct world *w, uint64_t id, int result);
/* fenced's news about n2. */
void news(struct world *w, bool member, bool victim, bool quorate);

#endif
