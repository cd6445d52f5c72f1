/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gnbd_priv.h"

/* Who asks: an admin on this node, or another node by its name. */
struct asker {
	uint64_t client;
	const char *node; /* NULL: on this node */
	bool admin;
};

static void refuse(struct gnbd *g, const struct asker *a, int error, const char *why, struct clu_out *out)
{
	gnbd_answer(g, out, a->client, a->node, error, why);
}

static void wait_for(struct gnbd *g, const struct asker *a, uint64_t id, struct clu_out *out)
{
	if (gnbd_wait(g, id, a->client, a->node) < 0)
		refuse(g, a, -ENOMEM, "out of memory", out);
}

/* ---- export, remove ---- */

static bool read_spec(const Hawser__GnbdExport *e, struct gnbd_spec *ret)
{
	memset(ret, 0, sizeof(*ret));
	if (strlen(e->name) > GNBD_NAME_MAX || strlen(e->path) >= sizeof(ret->path) || strlen(e->uid) > GNBD_UID_MAX ||
		e->n_allow > GNBD_MAX_ALLOW)
		return false;
	gnbd_copy(ret->name, sizeof(ret->name), e->name);
	gnbd_copy(ret->path, sizeof(ret->path), e->path);
	gnbd_copy(ret->uid, sizeof(ret->uid), e->uid);
	ret->cached = e->cached;
	ret->readonly = e->readonly;
	ret->lineage = e->lineage;
	ret->timeout = e->cached ? 0 : e->timeout ? e->timeout
						  : GNBD_DEFAULT_TIMEOUT;
	for (; ret->n_allow < e->n_allow; ret->n_allow++)
		gnbd_copy(ret->allow[ret->n_allow], sizeof(ret->allow[0]), e->allow[ret->n_allow]);
	return true;
}

static void do_export(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct gnbd_spec s;
	uint64_t id;
	int r;

	if (!q->export || !read_spec(q->export, &s)) {
		refuse(g, a, -EINVAL, "the export's name, path, unique id or list of addresses is too long", out);
		return;
	}
	r = gnbd_export_add(g, &s, false, &id, &why);
	if (r < 0)
		refuse(g, a, r, clu_buf_text(&why), out);
	else
		wait_for(g, a, id, out);
	clu_buf_free(&why);
}

static void do_remove(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out)
{
	struct gnbd_export *e = gnbd_export_find(g, q->name);

	if (e && e->state == GNBD_WAITING) {
		gnbd_export_cancel(g, e, out);
		refuse(g, a, 0, "", out);
		return;
	}
	if (e && e->state == GNBD_OPENING) {
		gnbd_export_abandon(g, e, -ECANCELED, "the export was removed while it was being opened", out);
		refuse(g, a, -EAGAIN, "it is still being opened, and is removed after that; if this lasts, see why its disk hangs",
			out);
		return;
	}
	if (!e || e->state != GNBD_UP) {
		refuse(g, a, e ? -EAGAIN : -ENODEV, e ? "it is being closed; try again" : "there is no such export", out);
		return;
	}
	gnbd_export_close(g, e, q->override, out);
	wait_for(g, a, e->id, out);
}

/* The size is read at the open. Imports connect again, as after a restart of the server. */
static void do_resize(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out)
{
	struct gnbd_export *e = gnbd_export_find(g, q->name);

	if (!e || e->state != GNBD_UP || e->gone) {
		refuse(g, a, -ENODEV, "it is not exported, or has failed; see gnbd_export -l", out);
		return;
	}
	e->resizing = true;
	gnbd_export_close(g, e, true, out);
	wait_for(g, a, e->id, out);
}

/* ---- fence ---- */

static bool is_node(const struct gnbd *g, const char *name)
{
	return g->conf && clu_conf_node_id(g->conf, name) != 0;
}

/*
 * A fenced node changes no fence, with one exception: <unfence> has a node lift its own when it starts. It may when it has left
 * the cluster, and fenced is done with it.
 */
static bool may_fence(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q)
{
	const struct gnbd_fence *own = a->node ? gnbd_fence_find(g, a->node) : NULL;

	if (!own)
		return true;
	if (strcmp(q->node, a->node))
		return false;
	return !strcmp(q->verb, "fence") || (own->away && own->cut && !own->now && g->has_news);
}

static void do_fence(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out)
{
	bool fence = !strcmp(q->verb, "fence");
	struct gnbd_fence *f;
	char why[GNBD_NAME_MAX + 128];

	if (g->cfg.standalone) {
		refuse(g, a, -EOPNOTSUPP, "gnbd_serv runs without a cluster (-n): it does not know its clients as nodes, "
					  "and cannot cut "
					  "one off; start it without -n",
			out);
		return;
	}
	if (!*q->node || strlen(q->node) > GNBD_NAME_MAX || (fence && !is_node(g, q->node))) {
		snprintf(why, sizeof(why), "\"%.*s\" is no node of cluster.conf", (int)GNBD_NAME_MAX, q->node);
		refuse(g, a, -ENOENT, why, out);
		return;
	}
	f = gnbd_fence_find(g, q->node);
	if (!fence && f && f->suspended && a->node && !strcmp(a->node, q->node)) { /* <unfence> of a node that joins late */
		refuse(g, a, 0, "", out);
		return;
	}
	if (!may_fence(g, a, q)) {
		snprintf(why, sizeof(why), "%.*s is fenced itself at this server; ask from a node that is not", (int)GNBD_NAME_MAX,
			a->node);
		refuse(g, a, -EACCES, why, out);
		return;
	}
	if (!fence) {
		gnbd_fence_remove(g, q->node, "someone asked for it", out);
		refuse(g, a, 0, "", out);
		return;
	}
	f = gnbd_fence_add(g, q->node, false, out);
	if (!f)
		refuse(g, a, -ENOMEM, "out of memory", out);
	else if (f->cut && f->stored)
		refuse(g, a, 0, "", out);
	else
		wait_for(g, a, f->cut_id, out);
}

/* ---- list ---- */

/* Room for an answer's parts. */
struct listing {
	struct listed_export {
		Hawser__GnbdExport e;
		char *allow[GNBD_MAX_ALLOW];
	} * exports;
	Hawser__GnbdSession *sessions;
	Hawser__GnbdFenced *fenced;
	void **pointers;
};

static void list_export(struct gnbd_export *e, struct listed_export *ret, const struct gnbd_seen *seen, size_t n_seen)
{
	Hawser__GnbdExport *o = &ret->e;

	hawser__gnbd_export__init(o);
	o->name = e->spec.name;
	o->path = e->spec.path;
	o->uid = e->spec.uid;
	o->cached = e->spec.cached;
	o->readonly = e->spec.readonly;
	o->timeout = e->spec.timeout;
	o->lineage = e->spec.lineage;
	o->sectors = e->size / 512;
	o->invalid = e->state != GNBD_UP;
	o->gone = e->gone;
	o->outdated = e->outdated;
	o->declared = e->declared;
	o->n_allow = e->spec.n_allow;
	o->allow = ret->allow;
	for (size_t i = 0; i < o->n_allow; i++)
		ret->allow[i] = e->spec.allow[i];
	o->read_bytes = e->read;
	o->written_bytes = e->written;
	for (size_t i = 0; i < n_seen; i++) {
		if (strcmp(seen[i].export, e->spec.name) != 0)
			continue;
		o->sessions++;
		o->outdated |= seen[i].forbidden;
		o->read_bytes += seen[i].read;
		o->written_bytes += seen[i].written;
	}
}

static void list_session(const struct gnbd_seen *s, Hawser__GnbdSession *o)
{
	hawser__gnbd_session__init(o);
	o->pid = s->pid;
	o->client = (char *)s->client;
	o->export = (char *)s->export;
	o->address = (char *)s->address;
	o->read_bytes = s->read;
	o->written_bytes = s->written;
	o->waiting = s->waiting;
}

static void list_all(struct gnbd *g, const struct gnbd_seen *seen, size_t n_seen, struct listing *l, Hawser__GnbdAnswer *a)
{
	void **at = l->pointers;

	a->exports = (Hawser__GnbdExport **)at;
	for (struct gnbd_export *e = g->exports; e; e = e->next) {
		list_export(e, &l->exports[a->n_exports], seen, n_seen);
		l->exports[a->n_exports].e.io_error = g->now_ms < e->io_shown_ms ? e->io_error : 0;
		*at++ = &l->exports[a->n_exports++].e;
	}
	a->sessions = (Hawser__GnbdSession **)at;
	for (; a->n_sessions < n_seen; a->n_sessions++) {
		list_session(&seen[a->n_sessions], &l->sessions[a->n_sessions]);
		*at++ = &l->sessions[a->n_sessions];
	}
	a->fenced = (Hawser__GnbdFenced **)at;
	for (struct gnbd_fence *f = g->fences; f; f = f->next) {
		Hawser__GnbdFenced *o = &l->fenced[a->n_fenced];

		if (f->suspended)
			continue;
		a->n_fenced++;
		hawser__gnbd_fenced__init(o);
		o->node = f->node;
		o->victim = f->victim;
		o->since_us = f->since_us;
		o->cut = f->cut;
		*at++ = o;
	}
}

static void do_list(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out)
{
	if (gnbd_wait(g, ++g->id, a->client, a->node) < 0) {
		refuse(g, a, -ENOMEM, "out of memory", out);
		return;
	}
	g->waiters->deferred = true;
	g->waiters->complete = q->override && !g->cfg.standalone; /* a node finds the names in cluster.conf anyway */
}

/* A gnbd_import that comes right after the server's start thus gets every export of cluster.conf. */
void gnbd_lists_start(struct gnbd *g, struct clu_out *out)
{
	if (g->turn_id)
		return;
	for (struct gnbd_waiter *w = g->waiters; w; w = w->next) {
		if (w->deferred)
			clu_out_device(out, GNBD_ASK_LOOK, w->id, NULL, 0);
		w->deferred = false;
	}
}

void gnbd_looked(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	size_t n_seen = d->len / sizeof(struct gnbd_seen), n_fences = 0;
	Hawser__GnbdAnswer a = HAWSER__GNBD_ANSWER__INIT;
	struct listing l = { 0 };
	struct gnbd_waiter *w;
	bool ok;

	for (struct gnbd_fence *f = g->fences; f; f = f->next)
		n_fences++;
	l.exports = calloc(g->n_exports + 1, sizeof(*l.exports));
	l.sessions = calloc(n_seen + 1, sizeof(*l.sessions));
	l.fenced = calloc(n_fences + 1, sizeof(*l.fenced));
	l.pointers = calloc(g->n_exports + n_seen + n_fences + 1, sizeof(*l.pointers));
	ok = l.exports && l.sessions && l.fenced && l.pointers;
	if (ok)
		list_all(g, d->data, n_seen, &l, &a);
	while ((w = gnbd_waiter(g, d->id)) != NULL) {
		/* Paths, address lists and other clients are for the administrator of this machine. */
		for (size_t i = 0; w->remote && i < a.n_exports; i++) {
			a.exports[i]->path = (char *)"";
			a.exports[i]->n_allow = 0;
			a.exports[i]->read_bytes = a.exports[i]->written_bytes = 0;
		}
		if (w->remote)
			a.n_sessions = 0;
		a.complete = w->complete;
		gnbd_answer_pb(g, out, w->client, w->remote, ok ? 0 : -ENOMEM, &a);
		free(w);
	}
	free(l.exports);
	free(l.sessions);
	free(l.fenced);
	free(l.pointers);
}

/* ---- login ---- */

static void answer_login(struct gnbd *g, uint64_t client, Hawser__GnbdLogin *login, struct clu_out *out)
{
	Hawser__GnbdAnswer a = HAWSER__GNBD_ANSWER__INIT;

	login->now_us = g->now_us;
	a.login = login;
	gnbd_answer_pb(g, out, client, true, 0, &a);
}

static void do_login(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out)
{
	struct gnbd_take t = { .client = a->client, .generation = q->generation };
	Hawser__GnbdLogin login = HAWSER__GNBD_LOGIN__INIT;
	const struct gnbd_fence *f;

	if (*a->node)
		gnbd_fence_login(g, a->node, q->boot, out);
	if (!*q->import) {
		refuse(g, a, 0, "", out);
		return;
	}
	if (q->version < GNBD_LOGIN_VERSION) {
		refuse(g, a, -EACCES, "the import was made by release 0.1.0; install 1.0.0 or later, and import it again", out);
		return;
	}
	f = gnbd_fence_find(g, a->node);
	if (f && f->suspended) {
		refuse(g, a, -EAGAIN, GNBD_SUSPENDED_TEXT, out);
		return;
	}
	gnbd_copy(t.import, sizeof(t.import), q->import);
	gnbd_copy(t.name, sizeof(t.name), q->name);
	login.fenced = f != NULL;
	/* A fenced import fails its writes, and multipath sends them again. So it too waits until they have ended. */
	if (f && f->cut) {
		answer_login(g, a->client, &login, out);
	} else if (gnbd_wait(g, gnbd_ask(g, out, GNBD_ASK_TAKE, &t, sizeof(t)), a->client, true) < 0) {
		refuse(g, a, -ENOMEM, "out of memory", out);
	} else {
		g->waiters->fenced = login.fenced;
		g->waiters->fenced_us = gnbd_history_last(g, a->node);
	}
}

void gnbd_taken(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	Hawser__GnbdLogin login = HAWSER__GNBD_LOGIN__INIT, fenced = HAWSER__GNBD_LOGIN__INIT;
	struct gnbd_disk_facts facts = { 0 };
	struct gnbd_waiter *w;

	fenced.fenced = true;
	login.exported = d->len == sizeof(facts);
	if (login.exported)
		memcpy(&facts, d->data, sizeof(facts));
	login.uid = facts.uid;
	login.disk_id = facts.disk_id;
	login.attachment = facts.attachment;
	login.volume = facts.volume;
	login.mirror = facts.mirror;
	login.lineage = facts.lineage;
	login.boot = facts.boot;
	login.epoch = facts.epoch;
	login.file_record = facts.file_record;
	login.file_changes = facts.file_changes;
	while ((w = gnbd_waiter(g, d->id)) != NULL) {
		login.fenced_us = w->fenced_us;
		answer_login(g, w->client, w->fenced ? &fenced : &login, out);
		free(w);
	}
}

/* ---- all ---- */

static void do_shutdown(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out)
{
	if (g->exports && !q->override) {
		refuse(g, a, -EBUSY, "there are exports; remove them first with gnbd_export -R, or use -K", out);
		return;
	}
	wait_for(g, a, gnbd_stop_begin(g, out), out);
}

static void take(struct gnbd *g, const struct asker *a, const void *data, size_t len, struct clu_out *out)
{
	static const struct {
		const char *verb;
		bool remote;
		void (*run)(struct gnbd *g, const struct asker *a, const Hawser__GnbdRequest *q, struct clu_out *out);
	} verbs[] = {
		{ "export", false, do_export },
		{ "remove", false, do_remove },
		{ "resize", false, do_resize },
		{ "fence", true, do_fence },
		{ "unfence", true, do_fence },
		{ "shutdown", false, do_shutdown },
	};
	Hawser__GnbdRequest *q = hawser__gnbd_request__unpack(NULL, len, data);

	if (!q) {
		refuse(g, a, -EBADMSG, "the request was not understood; install the same version of all parts", out);
		return;
	}
	for (unsigned i = 0; i < sizeof(verbs) / sizeof(*verbs); i++) {
		if (strcmp(q->verb, verbs[i].verb))
			continue;
		if (!a->admin)
			refuse(g, a, -EACCES, "only root and members of the group haclient may do that", out);
		else if (a->node && !verbs[i].remote)
			refuse(g, a, -EACCES, "that can only be asked for on the server itself", out);
		else
			verbs[i].run(g, a, q, out);
		goto done;
	}
	if (!strcmp(q->verb, "list")) {
		do_list(g, a, q, out);
	} else if (!strcmp(q->verb, "probe") && a->admin && !a->node) {
		(void)gnbd_ask(g, out, GNBD_ASK_PROBE, NULL, 0);
		refuse(g, a, 0, "", out);
	} else if (!strcmp(q->verb, "login") && a->node) {
		do_login(g, a, q, out);
	} else {
		refuse(g, a, -EOPNOTSUPP, "this gnbd_serv does not know the request; install the same version of all parts", out);
	}
done:
	hawser__gnbd_request__free_unpacked(q, NULL);
}

void gnbd_request(struct gnbd *g, const struct clu_request *r, struct clu_out *out)
{
	const struct asker a = { .client = r->client, .admin = r->admin };

	take(g, &a, r->data, r->len, out);
}

void gnbd_request_remote(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	const char *node = d->data;
	size_t len = strnlen(node, d->len) + 1;
	/* Who has a node's key is root there. */
	const struct asker a = { .client = d->id, .node = node, .admin = true };

	if (len <= d->len)
		take(g, &a, node + len, d->len - len, out);
}
