/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who on this node relies on its membership. The services of a lost node are free because the domain has fenced it; one
 * that has left in order is not fenced. So this node does not leave while rgmanager runs here. Such a daemon asks for
 * that once, and gets no answer: its connection is what counts.
 */
#include <errno.h>
#include <stdio.h>

#include "clu_planted.h"
#include "fenced_priv.h"

void fdom_hold_add(struct fdom *d, uint64_t client, const char *who)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS; i++) {
		if (d->holds[i].client)
			continue;
		d->holds[i].client = client;
		snprintf(d->holds[i].who, sizeof(d->holds[i].who), "%s", who);
		return;
	}
	fdom_news_reply(d, client, -EAGAIN, "too many daemons rely on the fence domain already");
}

void fdom_hold_gone(struct fdom *d, uint64_t client)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS; i++)
		if (d->holds[i].client == client) {
			d->holds[i].client = 0;
		}
}

bool fdom_is_held(const struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS; i++)
		if (d->holds[i].client)
			return true;
	return false;
}

const char *fdom_holder(const struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS && fdom_is_member(d); i++)
		if (d->holds[i].client && !CLU_PLANTED(FENCED_LEAVES_HELD))
			return d->holds[i].who;
	/* Its watchdog is all that stands between a frozen service and that service's start elsewhere. */
	if (fdom_is_member(d) && d->lease.state == FDOM_DOG_ARMED && d->services.count)
		return FDOM_HELD_BY_SERVICE;
	return NULL;
}
