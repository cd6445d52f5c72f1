/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who on this node relies on its membership. The services of a lost node are free because the domain has fenced it; one
 * that has left in order is not fenced. So this node does not leave while rgmanager runs here. Such a daemon asks for
 * that once, and gets no answer: its connection is what counts.
 */
#include <stdio.h>

#include "fenced_member.h"

bool fdom_hold_add(struct fdom *d, uint64_t client, const char *who)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS; i++) {
		if (d->local.holds[i].client)
			continue;
		d->local.holds[i].client = client;
		snprintf(d->local.holds[i].who, sizeof(d->local.holds[i].who), "%s", who);
		return true;
	}
	return false;
}

void fdom_hold_gone(struct fdom *d, uint64_t client)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS; i++)
		if (d->local.holds[i].client == client) {
			d->local.holds[i].client = 0;
		}
}

bool fdom_is_held(const struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS; i++)
		if (d->local.holds[i].client)
			return true;
	return false;
}

const char *fdom_holder(const struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_HOLDS && fdom_is_member(d); i++)
		if (d->local.holds[i].client)
			return d->local.holds[i].who;
	/* Its watchdog is all that stands between a frozen service and that service's start elsewhere. */
	if (fdom_is_member(d) && d->local.lease.state == FDOM_DOG_ARMED && d->local.services.count)
		return FDOM_HELD_BY_SERVICE;
	return NULL;
}
