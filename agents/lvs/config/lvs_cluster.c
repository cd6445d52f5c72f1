/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_conf.h"
#include "clu_path.h"
#include "clu_related.h"
#include "clu_resource.h"
#include "lvs_parse.h"
#include "rg_lvs.h"

/* In document order, without recursion. */
static const struct clu_node *following(const struct clu_node *n)
{
	const struct clu_node *next = clu_node_child(n, NULL);

	for (; !next && n; n = clu_node_parent(n))
		next = clu_node_next(n, NULL);
	return next;
}

static bool is_router(const struct clu_node *n, const char *name)
{
	return !strcmp(clu_node_name(n), "lvs") && clu_node_attr(n, "name") && !strcmp(clu_node_attr(n, "name"), name);
}

static int load_resource(const struct clu_node *n, const char *default_file, struct lvs_conf **ret, struct clu_buf *errs,
	struct clu_buf *warns)
{
	const char *file = clu_node_attr(n, "file"), *attribute = clu_node_attr(n, "config");
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	rg_lvs_config(n, &text);
	if (!text.len && attribute)
		clu_buf_str(&text, attribute);
	if (text.error)
		r = text.error;
	else if (text.len)
		r = lvs_conf_parse(clu_node_file(n), text.data, text.len, true, ret, errs, warns);
	else
		r = lvs_conf_load(file && *file ? file : default_file, false, ret, errs, warns);
	clu_buf_free(&text);
	return r < 0 ? r : 1;
}

int lvs_cluster_load(const char *name, const char *default_file, struct lvs_conf **ret, struct clu_buf *errs,
	struct clu_buf *warns)
{
	const struct clu_node *n;
	struct clu_conf *cluster;
	int r;

	if (access(clu_path(CLU_PATH_CONF), F_OK) < 0)
		return 0;
	r = clu_conf_load(clu_path(CLU_PATH_CONF), &cluster, errs);
	if (r < 0)
		return r;
	n = clu_conf_root(cluster);
	while (n && !is_router(n, name))
		n = following(n);
	r = n ? load_resource(n, default_file, ret, errs, warns) : 0;
	clu_conf_unref(cluster);
	return r;
}

static bool is_listed(const struct clu_buf *list, const struct clu_node *service)
{
	const struct clu_node *const *all = (const void *)list->data;

	for (size_t i = 0; i < list->len / sizeof(*all); i++)
		if (all[i] == service)
			return true;
	return false;
}

/* NAME or TYPE:NAME. */
static bool is_called(const struct clu_node *service, const char *word, size_t len)
{
	const char *name = clu_node_attr(service, "name"), *type = clu_node_name(service);

	if (len > strlen(type) && word[strlen(type)] == ':' && !strncmp(word, type, strlen(type))) {
		word += strlen(type) + 1;
		len -= strlen(type) + 1;
	}
	return name && strlen(name) == len && !strncmp(name, word, len);
}

/* Appends the service, and those on whose node with= keeps it. */
static void add_leaders(const struct clu_node *service, struct clu_buf *list)
{
	const char *with = clu_node_attr(service, "with"), *mode = clu_node_attr(service, "with_mode");

	if (is_listed(list, service))
		return;
	clu_buf_append(list, &service, sizeof(service));
	if (list->error || !with || (mode && !strcmp(mode, "soft")))
		return;
	for (const struct clu_node *s = clu_node_child(clu_node_parent(service), NULL); s; s = clu_node_next(s, NULL)) {
		bool leads = is_called(s, with, strlen(with));
		size_t len;

		for (const char *at = with; !leads && (len = clu_related_next(&at)); at += len)
			leads = is_called(s, at, len);
		if (leads)
			add_leaders(s, list);
	}
}

/* 1, 0 or -ENOMEM. */
static int share_their_node(const struct clu_node *a, const struct clu_node *b)
{
	struct clu_buf of_a = CLU_BUF_INIT, of_b = CLU_BUF_INIT;
	int r = 0;

	add_leaders(a, &of_a);
	add_leaders(b, &of_b);
	for (const struct clu_node *s = clu_node_child(clu_node_parent(a), NULL); s && !r; s = clu_node_next(s, NULL))
		r = is_listed(&of_a, s) && is_listed(&of_b, s);
	r = of_a.error || of_b.error ? -ENOMEM : r;
	clu_buf_free(&of_a);
	clu_buf_free(&of_b);
	return r;
}

static bool is_address(const struct clu_res *r, const struct lvs_addr *wanted)
{
	const char *written = clu_res_address(r);
	char text[LVS_ADDR_TEXT];
	struct lvs_addr address;

	if (!written)
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)strcspn(written, "/"), written);
	return lvs_addr_parse(text, &address) == 0 && !lvs_addr_cmp(&address, wanted);
}

/* Has x, or what is below it, the router of this name, or else this address? */
static bool holds(const struct clu_node *rm, const struct clu_node *x, const char *router, const struct lvs_addr *address)
{
	const struct clu_node *definition = clu_res_definition(clu_node_child(rm, "resources"), x);
	struct clu_res r = clu_res_of(definition, clu_node_child(rm, "resource-defaults"));
	bool found = router ? is_router(r.def, router) : is_address(&r, address);

	for (const struct clu_node *below = clu_node_child(x, NULL); below && !found; below = clu_node_next(below, NULL))
		found = holds(rm, below, router, address);
	return found;
}

static const struct clu_node *service_with(const struct clu_node *rm, const char *router, const struct lvs_addr *address)
{
	for (const struct clu_node *s = rm ? clu_node_child(rm, NULL) : NULL; s; s = clu_node_next(s, NULL))
		if (clu_res_element_has(clu_node_name(s), CLU_RES_TOP) && clu_node_attr(s, "name") &&
			holds(rm, s, router, address))
			return s;
	return NULL;
}

int lvs_cluster_other_owner(const char *name, const struct lvs_addr *address, struct clu_buf *ret, struct clu_buf *errs)
{
	const struct clu_node *rm, *own, *other;
	struct clu_conf *cluster;
	int r = clu_conf_load(clu_path(CLU_PATH_CONF), &cluster, errs);

	if (r < 0)
		return r;
	rm = clu_node_child(clu_conf_root(cluster), "rm");
	own = service_with(rm, name, NULL);
	other = service_with(rm, NULL, address);
	r = own && other ? share_their_node(own, other) : 1;
	if (r == 0)
		clu_buf_printf(ret, "%s:%s", clu_node_name(other), clu_node_attr(other, "name"));
	clu_conf_unref(cluster);
	return r < 0 ? r : !r;
}
