/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_export.h"

#include <stdio.h>
#include <string.h>

#define MAX_UNITS 1024u /* that are compared; the search is quadratic */
#define DEFAULT_ID_LEN 16 /* the agent takes so much of the instance's name */
#define ID_MAX 37 /* tgt keeps 36 characters */

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

static bool begins(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

static const struct clu_node *child_named(const struct clu_node *parent, const char *element, const char *name)
{
	const struct clu_node *n = name ? clu_node_child(parent, element) : NULL;

	while (n && strcmp(or_empty(clu_node_attr(n, "name")), name) != 0)
		n = clu_node_next(n, element);
	return n;
}

const struct clu_node *clu_export_walk(const struct clu_node *top, const struct clu_node *n)
{
	if (clu_node_child(n, NULL))
		return clu_node_child(n, NULL);
	while (n != top && !clu_node_next(n, NULL))
		n = clu_node_parent(n);
	return n == top ? NULL : clu_node_next(n, NULL);
}

/* ---- GNBD ---- */

const char *clu_export_name(const struct clu_node *n)
{
	if (!clu_res_element_has(clu_node_name(n), CLU_RES_IMPORTED))
		return NULL;
	return clu_node_attr(n, clu_node_attr(n, "ref") ? "ref" : "name");
}

struct clu_export clu_export_find(const struct clu_node *root, const char *name, const char *server)
{
	const struct clu_node *rm = clu_node_child(root, "rm");

	if (!name || child_named(clu_node_child(root, "clusternodes"), "clusternode", server))
		return (struct clu_export){ 0 };
	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service"))
		for (const struct clu_node *n = s; n; n = clu_export_walk(s, n))
			if (clu_export_name(n) && !strcmp(clu_export_name(n), name)) {
				const struct clu_res res = clu_res_of(clu_res_definition(clu_node_child(rm, "resources"), n),
					clu_node_child(rm, "resource-defaults"));

				return (struct clu_export){ s, or_empty(clu_res_value(&res, CLU_RES_PATH)) };
			}
	return (struct clu_export){ 0 };
}

bool clu_export_may_run_on(const struct clu_export *e, const char *node)
{
	const struct clu_node *domain;

	if (!e->service)
		return false;
	domain = child_named(clu_node_child(clu_node_parent(e->service), "failoverdomains"), "failoverdomain",
		clu_node_attr(e->service, "domain"));
	return clu_res_truth(clu_node_attr(domain, "restricted")) != 1 || child_named(domain, "failoverdomainnode", node);
}

bool clu_export_is_safe_for(const struct clu_export *e, const char *node)
{
	return !clu_export_may_run_on(e, node) || (begins(e->device, "/dev/") && !begins(e->device, "/dev/loop"));
}

/* ---- iSCSI ---- */

struct unit {
	const struct clu_node *n;
	const char *path, *serial; /* the agent makes a missing serial number of the whole instance name */
	char id[ID_MAX]; /* "": the target makes its own */
};

/* tgt reads the id as a hexadecimal number, with 0 for any other character. Initiators prefer that number to the text. */
static void as_number(char *id)
{
	char *to = id;

	for (const char *c = id; *c; c++) {
		const char digit = (char)(strchr("0123456789abcdefABCDEF", *c) ? *c | 0x20 : '0');

		if (to > id || digit != '0' || !c[1])
			*to++ = digit;
	}
	*to = '\0';
}

static struct unit read_unit(const struct clu_res *res)
{
	const char *target = or_empty(clu_res_attr(res, "implementation")), *id = clu_res_attr(res, "scsi_id");
	const char *instance = clu_node_attr(res->def, CLU_RES_OCF_NAME), *serial = clu_res_attr(res, "scsi_sn");
	struct unit u = { res->def, or_empty(clu_res_value(res, CLU_RES_PATH)), or_empty(serial ? serial : instance), "" };

	if (begins(target, "lio"))
		return u;
	if (id)
		snprintf(u.id, sizeof(u.id), "%s", id);
	else if (instance)
		snprintf(u.id, sizeof(u.id), "%.*s", DEFAULT_ID_LEN, instance);
	else
		snprintf(u.id, sizeof(u.id), CLU_RES_OCF "-%.*s", DEFAULT_ID_LEN - (int)sizeof(CLU_RES_OCF),
			or_empty(clu_node_attr(res->def, "name")));
	if (!strcmp(target, "tgt"))
		as_number(u.id);
	return u;
}

static const char *shared_attr(const struct unit *a, const struct unit *b)
{
	if (!strcmp(a->path, b->path))
		return NULL;
	if (*a->id && !strcmp(a->id, b->id))
		return "scsi_id";
	return *a->serial && !strcmp(a->serial, b->serial) ? "scsi_sn" : NULL;
}

void clu_export_clashes(const struct clu_node *root, clu_export_clash_fn *fn, void *ctx)
{
	const struct clu_node *rm = clu_node_child(root, "rm"), *defaults = clu_node_child(rm, "resource-defaults");
	struct unit units[MAX_UNITS];
	unsigned count = 0;

	for (const struct clu_node *n = rm; n && count < MAX_UNITS; n = clu_export_walk(rm, n)) {
		const struct clu_res res = clu_res_of(n, defaults);
		unsigned i = 0;

		if (!clu_res_has(&res, CLU_RES_LOGICAL_UNIT) || !clu_node_attr(n, "name"))
			continue;
		units[count] = read_unit(&res);
		while (i < count && !shared_attr(&units[i], &units[count]))
			i++;
		if (i < count)
			fn(ctx, n, units[i].n, shared_attr(&units[i], &units[count]));
		count++;
	}
}
