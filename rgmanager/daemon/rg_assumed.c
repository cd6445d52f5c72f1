/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_assumed.h"

#include <stdlib.h>
#include <string.h>

/* The order in a service that its agent gives; for where that is not installed. */
static const char *const service_children =
	"<child type=\"lvm\" start=\"1\" stop=\"9\"/><child type=\"fs\" start=\"2\" stop=\"8\"/>"
	"<child type=\"clusterfs\" start=\"3\" stop=\"7\"/><child type=\"netfs\" start=\"4\" stop=\"6\"/>"
	"<child type=\"nfsexport\" start=\"5\" stop=\"5\"/><child type=\"nfsclient\" start=\"6\" stop=\"4\"/>"
	"<child type=\"ip\" start=\"7\" stop=\"2\"/><child type=\"smb\" start=\"8\" stop=\"3\"/>"
	"<child type=\"script\" start=\"9\" stop=\"1\"/>";

/* Attributes that elements of this type have, each once; "name" or "address" (what it is called by) first. */
struct attrs {
	const char *list[64];
	unsigned n;
};

static void add_attr(struct attrs *a, const char *name)
{
	for (unsigned i = 0; i < a->n; i++)
		if (!strcmp(a->list[i], name))
			return;
	if (a->n < 64 && strcmp(name, "ref") != 0 && strncmp(name, "__", 2) != 0)
		a->list[a->n++] = name;
}

static void collect(const struct clu_node *n, const char *type, struct attrs *a)
{
	const char *name, *value;

	for (; n; n = clu_node_next(n, NULL)) {
		for (unsigned i = 0; !strcmp(clu_node_name(n), type) && clu_node_attr_at(n, i, &name, &value); i++)
			add_attr(a, name);
		collect(clu_node_child(n, NULL), type, a);
	}
}

static const char *primary_of(const struct attrs *a)
{
	static const char *const usual[] = { "name", "address" };

	for (unsigned k = 0; k < 2; k++)
		for (unsigned i = 0; i < a->n; i++)
			if (!strcmp(a->list[i], usual[k]))
				return usual[k];
	return a->n ? a->list[0] : "name";
}

/* NULL: it cannot be made. */
static struct rg_meta *make(const struct rg_assumed *s, const char *type)
{
	bool service = !strcmp(type, "service");
	struct clu_buf xml = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct attrs a = { .n = 0 };
	struct rg_meta *m = NULL;
	const char *primary;

	for (unsigned i = 0; i < 2 && s->conf[i]; i++)
		collect(clu_node_child(clu_conf_root(s->conf[i]), "rm"), type, &a);
	primary = primary_of(&a);
	clu_buf_printf(&xml, "<resource-agent name=\"%s\"><parameters><parameter name=\"%s\" primary=\"1\"/>", type, primary);
	for (unsigned i = 0; i < a.n; i++)
		if (strcmp(a.list[i], primary) != 0)
			clu_buf_printf(&xml, "<parameter name=\"%s\"/>", a.list[i]);
	clu_buf_printf(&xml, "</parameters><actions><action name=\"start\"/><action name=\"stop\"/>%s</actions>"
			     "<special tag=\"rgmanager\"><attributes/>%s</special></resource-agent>",
		service ? "" : "<action name=\"status\" interval=\"30\"/>", service ? service_children : "");
	if (rg_meta_parse(clu_buf_text(&xml), xml.len, type, &m, &errs) < 0)
		m = NULL;
	clu_buf_free(&xml);
	clu_buf_free(&errs);
	return m;
}

const struct rg_meta *rg_assumed_lookup(void *ctx, const char *type, const char **why)
{
	struct rg_assumed *s = ctx;
	const struct rg_meta *m = s->installed->lookup(s->installed->ctx, type, why);
	struct rg_meta **list;

	if (!strncmp(type, RG_OCF_ELEMENT ":", strlen(RG_OCF_ELEMENT ":")))
		type = RG_OCF_ELEMENT;
	for (unsigned i = 0; !m && i < s->n_made; i++)
		if (!strcmp(s->made[i]->type, type))
			m = s->made[i];
	if (m)
		return m;
	*why = "no such agent is installed here, and nothing is known about it";
	list = realloc(s->made, (s->n_made + 1) * sizeof(*list));
	if (!list)
		return NULL;
	s->made = list;
	list[s->n_made] = make(s, type);
	return list[s->n_made] ? list[s->n_made++] : NULL;
}

void rg_assumed_free(struct rg_assumed *a)
{
	while (a->n_made)
		rg_meta_free(a->made[--a->n_made]);
	free(a->made);
	a->made = NULL;
}
