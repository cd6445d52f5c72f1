/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which daemons of each node have not taken its version of cluster.conf over. A node's SAY names them, so the usual case costs no
 * message. While any is behind, the node checks again, and sends DAEMONS when the list changes. No decision depends on it.
 */
#include "cmand_core_priv.h"

#include <stdio.h>
#include <string.h>

#define FIRST_PAUSE_MS 5u
#define LONGEST_PAUSE_MS 1000u

void cmand_core_watch_daemons(struct cmand_core *c, cmand_behind_fn *find_behind)
{
	c->daemons.find_behind = find_behind;
}

static void check(struct cmand_core *c, Hawser__CmandMessage *m)
{
	struct cmand_daemons *d = &c->daemons;

	d->find_behind(d->version, d->behind);
	d->check_ms = *d->behind ? c->now_ms + d->pause_ms : 0;
	d->pause_ms = 2 * d->pause_ms < LONGEST_PAUSE_MS ? 2 * d->pause_ms : LONGEST_PAUSE_MS;
	m->version = d->version;
	m->tells_daemons = true;
	m->daemons_behind = d->behind;
}

void cmand_daemons_add(struct cmand_core *c, Hawser__CmandMessage *say)
{
	if (!c->daemons.find_behind)
		return;
	c->daemons.version = say->version;
	c->daemons.pause_ms = FIRST_PAUSE_MS;
	check(c, say);
}

void cmand_daemons_on_timer(struct cmand_core *c, struct clu_out *out)
{
	Hawser__CmandMessage m = HAWSER__CMAND_MESSAGE__INIT;
	char before[CMAND_BEHIND_MAX];

	if (!c->daemons.check_ms || c->now_ms < c->daemons.check_ms)
		return;
	memcpy(before, c->daemons.behind, sizeof(before));
	m.kind = HAWSER__CMAND_KIND__CMAND_DAEMONS;
	check(c, &m);
	if (c->member && !c->leaving && strcmp(before, c->daemons.behind) != 0)
		clu_out_send_pb(out, &m.base);
}

void cmand_daemons_take(struct cmand_node *n, bool tells, const char *behind)
{
	n->tells_daemons = tells;
	snprintf(n->daemons_behind, sizeof(n->daemons_behind), "%s", behind);
}
