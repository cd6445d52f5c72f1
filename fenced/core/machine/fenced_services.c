/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * On which nodes services are active. rgmanager reports its count, and the count outlives rgmanager, as frozen services do.
 * The domain keeps it until the node is fenced or reports another, also while that node's fenced restarts. An rgmanager
 * that begins a new group learns from it where services run that nobody has told it of. A digest goes with the count, by
 * which that rgmanager tells whether its state files name all of them.
 *
 * The count is advice, and changes no decision of the domain.
 * A pair needs the exact number (fenced_pair.c). Other clusters send it only when it becomes or stops being 0.
 */
#include <string.h>

#include "fenced_machine_priv.h"

static void take_count(struct fdom *d, uint32_t services, uint64_t left)
{
	struct fdom_services *s = &d->local.services;
	const struct fdom_node *self = fdom_find(d, d->self);

	if (!s->known)
		s->due |= services || (self && self->services);
	s->due |= d->local.pair.on ? services != s->count : !services != !s->count;
	s->due |= left != s->left;
	s->count = services;
	s->left = left;
	s->known = true;
}

/* The verb "fitness" comes from an rgmanager that does not know its count yet. */
void fdom_services_report(struct fdom *d, uint64_t client, const Hawser__FencedRequest *q)
{
	const enum clu_fitness fitness = q->fitness < CLU_UNAVAILABLE ? q->fitness : CLU_UNAVAILABLE;
	struct fdom_services *s = &d->local.services;

	if (!strcmp(q->verb, "services"))
		take_count(d, q->services, q->left);
	s->due |= d->local.pair.on && fitness != s->fitness;
	d->changed |= fitness != s->fitness;
	s->fitness = fitness;
	fdom_news_reply(d, client, 0, NULL);
}

void fdom_services_at_join(struct fdom *d, Hawser__FdomMessage *join)
{
	const struct fdom_node *self = fdom_find(d, d->self);

	if (!d->local.services.known && self && self->boot == d->opt.boot) {
		d->local.services.count = self->services;
		d->local.services.left = self->left;
	}
	/* A domain that begins anew remembers nothing. */
	if (!d->local.services.known && !d->local.services.count)
		d->local.services.count = d->opt.services_left;
	d->local.services.known = true;
	join->services = d->local.services.count;
	join->left = d->local.services.left;
}

void fdom_services_set(struct fdom *d, struct fdom_node *n, uint32_t services, uint64_t left)
{
	d->changed |= !services != !n->services || left != n->left;
	n->services = services;
	n->left = left;
}

/* A snapshot may come from the other side of a split. */
void fdom_services_view(struct fdom *d, const struct clu_view *v)
{
	const struct fdom_node *self = fdom_find(d, d->self);

	if (v->n_joined && (d->local.pair.on || d->local.services.count || (self && self->services)))
		d->local.services.due = true;
}

void fdom_services_progress(struct fdom *d)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	if (!d->local.services.due || !d->local.services.known || !d->local.admitted)
		return;
	d->local.services.due = false;
	m.kind = HAWSER__FDOM_KIND__FDOM_SERVICES;
	m.services = d->local.services.count;
	m.left = d->local.services.left;
	m.fitness = d->local.services.fitness;
	fdom_send(d, &m);
}
