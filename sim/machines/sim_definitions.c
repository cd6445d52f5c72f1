/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_definitions.h"

#include <stdlib.h>
#include <string.h>

#include "rg_device.h"

struct sim_definitions {
	uint64_t boot;
	struct clu_buf document;
	struct rg_definition_record *list; /* owns what it points to */
	unsigned n;
};

static void *copy(const void *data, size_t len)
{
	void *p = malloc(len);

	if (!p)
		abort();
	return memcpy(p, data, len);
}

static void remove_at(struct sim_definitions *d, unsigned i)
{
	free((void *)d->list[i].service);
	free((void *)d->list[i].document);
	d->list[i] = d->list[--d->n];
}

void sim_definitions_free(struct sim_node *n)
{
	struct sim_definitions *d = n->definitions;

	if (!d)
		return;
	while (d->n)
		remove_at(d, 0);
	clu_buf_free(&d->document);
	free(d->list);
	free(d);
	n->definitions = NULL;
}

void sim_definitions_open(struct sim_node *n, struct rg_options *ret)
{
	if (n->definitions && n->definitions->boot != n->boot)
		sim_definitions_free(n);
	if (!n->definitions)
		n->definitions = copy(&(struct sim_definitions){ .boot = n->boot }, sizeof(*n->definitions));
	ret->keeps_definitions = true;
	ret->definitions = n->definitions->list;
	ret->n_definitions = n->definitions->n;
}

unsigned sim_definitions_count(const struct sim_node *n)
{
	return n->definitions && n->definitions->boot == n->boot ? n->definitions->n : 0;
}

static void remove_record(struct sim_definitions *d, const char *service)
{
	for (unsigned i = d->n; i--;)
		if (!strcmp(d->list[i].service, service))
			remove_at(d, i);
}

static void add_record(struct sim_definitions *d, const char *service)
{
	remove_record(d, service);
	d->list = realloc(d->list, (d->n + 1) * sizeof(*d->list));
	if (!d->list)
		abort();
	d->list[d->n++] = (struct rg_definition_record){ copy(service, strlen(service) + 1),
		copy(d->document.data, d->document.len), d->document.len };
}

void sim_definitions_act(struct sim_node *n, const struct clu_action *a)
{
	struct sim_definitions *d = n->definitions;

	if (a->u.device.what == RG_DEVICE_DOCUMENT) {
		clu_buf_free(&d->document);
		clu_buf_append(&d->document, a->u.device.data, a->u.device.len);
	} else if (a->u.device.what == RG_DEVICE_DEFINED) {
		add_record(d, a->u.device.data);
	} else if (a->u.device.what == RG_DEVICE_UNDEFINED) {
		remove_record(d, a->u.device.data);
	}
}
