/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What cluster.conf says: the nodes, their key, and exports of this server. */
#include <errno.h>
#include <stddef.h>
#include <string.h>

#include "clu_opt.h"
#include "gnbd_priv.h"

#define RETRY_MS 5000 /* a disk may come later: LVM, iSCSI */

static void nodes(struct gnbd *g, struct clu_out *out)
{
	struct clu_conf_node all[CLU_MAX_NODES];
	struct gnbd_nodes n = { .n = clu_conf_nodes(g->conf, all, CLU_MAX_NODES) };

	gnbd_copy(n.keyfile, sizeof(n.keyfile), clu_conf_keyfile(g->conf, g->keyfile));
	for (unsigned i = 0; i < n.n; i++)
		gnbd_copy(n.names[i], sizeof(n.names[i]), all[i].name);
	(void)gnbd_ask(g, out, GNBD_ASK_NODES, &n, sizeof(n));
}

/* ---- exports ---- */

struct declared {
	const char *name, *server, *device, *uid, *allow;
	bool cached, readonly;
	uint32_t timeout;
};

#define AT(field) offsetof(struct declared, field)

static const struct clu_opt export_opts[] = {
	{ "name", CLU_OPT_STRING, 1, 255, NULL, NULL, AT(name), true, "Name of the export" },
	{ "server", CLU_OPT_STRING, 1, 255, NULL, NULL, AT(server), true, "Node that exports it" },
	{ "device", CLU_OPT_STRING, 1, 4095, NULL, NULL, AT(device), true, "Block device or file" },
	{ "uid", CLU_OPT_STRING, 0, 63, "", NULL, AT(uid), true, "Unique id of the disk" },
	{ "allow", CLU_OPT_STRING, 0, 1023, "", NULL, AT(allow), true, "Addresses of clients" },
	{ "cached", CLU_OPT_BOOL, 0, 0, "0", NULL, AT(cached), true, "One server only" },
	{ "readonly", CLU_OPT_BOOL, 0, 0, "0", NULL, AT(readonly), true, "Clients may not write" },
	{ "timeout", CLU_OPT_UINT, 1, 1000000, "60", NULL, AT(timeout), true, "Seconds until a client gives the server up" },
};

/* True: an export of this server. */
static bool read_export(struct gnbd *g, const struct clu_node *n, struct gnbd_spec *ret, struct clu_out *out)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct declared d = { 0 };
	int faults = clu_opt_read(n, export_opts, sizeof(export_opts) / sizeof(export_opts[0]), &d, &errs);

	memset(ret, 0, sizeof(*ret));
	if (faults)
		clu_out_note(out, CLU_ERR, "gnbd.conf", "export", "", "", clu_buf_text(&errs), NULL);
	clu_buf_free(&errs);
	if (faults || strcmp(d.server, g->node_name))
		return false;
	gnbd_copy(ret->name, sizeof(ret->name), d.name);
	gnbd_copy(ret->path, sizeof(ret->path), d.device);
	gnbd_copy(ret->uid, sizeof(ret->uid), d.uid);
	ret->cached = d.cached;
	ret->readonly = d.readonly;
	ret->timeout = d.cached ? 0 : d.timeout;
	for (const char *at = d.allow; *(at += strspn(at, " ")) && ret->n_allow < GNBD_MAX_ALLOW; at += strcspn(at, " ")) {
		size_t len = strcspn(at, " "), room = sizeof(ret->allow[0]);

		gnbd_copy(ret->allow[ret->n_allow++], len + 1 < room ? len + 1 : room, at);
	}
	return true;
}

static const struct clu_node *first_export(const struct gnbd *g)
{
	return g->conf ? clu_node_child(clu_node_child(clu_conf_root(g->conf), "gnbd"), "export") : NULL;
}

static bool find_declared(struct gnbd *g, const char *name, struct gnbd_spec *ret, struct clu_out *out)
{
	for (const struct clu_node *n = first_export(g); n; n = clu_node_next(n, "export"))
		if (read_export(g, n, ret, out) && !strcmp(ret->name, name))
			return true;
	return false;
}

/* Applies what needs no new open of the disk. */
static void update_rights(struct gnbd *g, struct gnbd_export *e, const struct gnbd_spec *s, struct clu_out *out)
{
	if (s->cached == e->spec.cached)
		e->spec.timeout = s->timeout;
	e->spec.n_allow = s->n_allow;
	memcpy(e->spec.allow, s->allow, sizeof(s->allow));
	(void)gnbd_ask(g, out, GNBD_ASK_RIGHTS, s, sizeof(*s));
}

static void compare(struct gnbd *g, struct gnbd_export *e, struct clu_out *out)
{
	struct gnbd_spec s;
	const bool found = find_declared(g, e->spec.name, &s, out);

	if (found && e->declared && (e->state == GNBD_UP || e->state == GNBD_CLOSING))
		update_rights(g, e, &s, out);
	e->outdated = found ? memcmp(&s, &e->spec, sizeof(s)) != 0 : e->declared;
}

void gnbd_conf_apply(struct gnbd *g, struct clu_out *out)
{
	g->retry_ms = CLU_NEVER;
	/* One that clients use stays until they have gone: its removal is refused, and tried again. */
	for (struct gnbd_export *e = g->exports, *next; e; e = next) {
		next = e->next;
		compare(g, e, out);
		if (!e->declared || !e->outdated)
			continue;
		if (e->state == GNBD_UP)
			gnbd_export_close(g, e, false, out);
		else if (e->state == GNBD_WAITING)
			gnbd_export_cancel(g, e, out);
		else if (e->state == GNBD_OPENING)
			e->abandoned = true;
		g->retry_ms = g->now_ms + RETRY_MS;
	}
	for (const struct clu_node *n = first_export(g); n; n = clu_node_next(n, "export")) {
		struct clu_buf why = CLU_BUF_INIT;
		struct gnbd_spec s;
		uint64_t id;

		if (!read_export(g, n, &s, out) || gnbd_export_find(g, s.name))
			continue;
		if (gnbd_export_add(g, &s, true, &id, &why) < 0)
			clu_out_note(out, CLU_ERR, "gnbd.export", s.name, "", "refused", clu_buf_text(&why), NULL);
		clu_buf_free(&why);
	}
}

void gnbd_conf_missing(struct gnbd *g)
{
	g->retry_ms = g->now_ms + RETRY_MS;
}

void gnbd_conf(struct gnbd *g, struct clu_conf *conf, struct clu_out *out)
{
	clu_conf_unref(g->conf);
	g->conf = conf;
	nodes(g, out);
	gnbd_conf_apply(g, out);
}
