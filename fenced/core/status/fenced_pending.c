/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that are answered when their message has come back in the order. */
#include "fenced_status.h"

uint64_t fdom_pending_add(struct fdom *d, uint64_t client)
{
	for (unsigned i = 0; i < FDOM_MAX_PENDING; i++) {
		if (d->local.pending[i].token)
			continue;
		d->local.pending[i] = (struct fdom_pending){ .token = d->local.next_token++, .client = client };
		return d->local.pending[i].token;
	}
	return 0;
}

void fdom_pending_gone(struct fdom *d, uint64_t client)
{
	for (unsigned i = 0; i < FDOM_MAX_PENDING; i++)
		if (d->local.pending[i].token && d->local.pending[i].client == client)
			d->local.pending[i].token = 0;
}

void fdom_answer(struct fdom *d, uint64_t token, int error, const char *why)
{
	for (unsigned i = 0; token && i < FDOM_MAX_PENDING; i++) {
		if (d->local.pending[i].token != token)
			continue;
		fdom_news_reply(d, d->local.pending[i].client, error, why);
		d->local.pending[i].token = 0;
	}
}

void fdom_answer_all(struct fdom *d, int error, const char *why)
{
	for (unsigned i = 0; i < FDOM_MAX_PENDING; i++)
		fdom_answer(d, d->local.pending[i].token, error, why);
}
