/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccsd_tolerate.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_resource.h"

static void demote(struct ccsd_findings *f, struct ccsd_finding *p)
{
	p->severity = CCSD_WARNING;
	f->n_by[CCSD_ERROR]--;
	f->n_by[CCSD_WARNING]++;
}

static bool is_among(const char *name, const char *const *names)
{
	while (*names && strcmp(name, *names) != 0)
		names++;
	return *names;
}

/* This list is closed: a kind that is added to it stops nodes from starting after an upgrade. */
static bool stops_start(const char *id)
{
	static const char *const kinds[] = { "address", "bad-value", "dangling", "depend-loop", "duplicate", "excludes", "links",
		"loopback", "missing-attribute", "missing-element", "no-agent", "no-disk", "no-name", "no-node", "range",
		"second-element", "times", "transport", "two-node", "unreadable", "votes", "wrong-root", NULL };

	return is_among(id, kinds);
}

/*
 * Release 0.1.0 started with any element or attribute that it did not know, such as a site's own <nginx>. So does this one
 * with those that the schema has gained since.
 */
static bool is_about_new_name(const struct ccsd_finding *p)
{
	static const char *const elements[] = { "ccsd", "environment", "gnbd", "qdevice", "router", "track", "virtual", NULL };
	static const char *const attrs[] = { "__kill_leftovers", "apart_mode", "check_interval", "guard", "health_disks",
		"health_gateway", "health_interval", "instances", "maintenance", "on_stop_failure", "persistent_states",
		"preflight_interval", "two_node_boot_wait", "two_node_delay", "two_node_winner", "with_mode", "max_lag",
		"replication", "standby_of", "__on_failure", "fabric", NULL };

	for (const struct clu_node *n = p->node; n && clu_node_parent(n); n = clu_node_parent(n))
		if (is_among(clu_node_name(n), elements) || clu_res_element_has(clu_node_name(n), CLU_RES_SINCE_HAWSER))
			return true;
	return p->attr && is_among(p->attr, attrs);
}

void ccsd_tolerate_in_place(struct ccsd_findings *f)
{
	for (unsigned i = 0; i < f->n; i++)
		if (f->list[i].severity == CCSD_ERROR && (!stops_start(f->list[i].id) || is_about_new_name(&f->list[i])))
			demote(f, &f->list[i]);
}

/* What identifies a finding across versions of a document. NULL: out of memory. */
static char *identity(const struct ccsd_finding *p)
{
	struct clu_buf b = CLU_BUF_INIT;

	clu_buf_printf(&b, "%s\n", p->id);
	for (const struct clu_node *n = p->node; n; n = clu_node_parent(n)) {
		const char *name = clu_node_attr(n, "name");

		clu_buf_printf(&b, "%s %.255s\n", clu_node_name(n), name ? name : "");
	}
	for (const char *text = p->text; *text;) {
		const char *line = strstr(text, "line ");
		size_t len = line ? (size_t)(line - text) + 5 : strlen(text);

		clu_buf_append(&b, text, len);
		text += len + strspn(text + len, "0123456789");
	}
	if (b.error)
		clu_buf_free(&b);
	return b.data;
}

unsigned ccsd_tolerate_inherited(struct ccsd_findings *f, const struct ccsd_findings *running)
{
	char **known = calloc(running->n + 1, sizeof(*known));
	unsigned n_known = 0, tolerated = 0;

	if (!known) {
		f->error = -ENOMEM;
		return 0;
	}
	for (unsigned i = 0; i < running->n; i++)
		if (running->list[i].severity == CCSD_ERROR && (known[n_known] = identity(&running->list[i])))
			n_known++;
	for (unsigned i = 0; i < f->n; i++) {
		char *mine = f->list[i].severity == CCSD_ERROR ? identity(&f->list[i]) : NULL;

		for (unsigned k = 0; mine && k < n_known; k++)
			if (!strcmp(known[k], mine)) {
				free(known[k]);
				known[k] = known[--n_known];
				demote(f, &f->list[i]);
				tolerated++;
				break;
			}
		free(mine);
	}
	while (n_known)
		free(known[--n_known]);
	free(known);
	return tolerated;
}
