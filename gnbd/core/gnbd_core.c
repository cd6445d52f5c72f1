/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "gnbd_priv.h"

#define IO_SHOWN_MS 3600000u
#define IO_QUIET_MS 60000u

void gnbd_copy(char *ret, size_t size, const char *text)
{
	size_t len = text ? strnlen(text, size - 1) : 0;

	if (len)
		memcpy(ret, text, len);
	ret[len] = '\0';
}

/* ---- answers ---- */

void gnbd_answer_pb(struct gnbd *g, struct clu_out *out, uint64_t client, bool remote, int error, Hawser__GnbdAnswer *a)
{
	struct clu_buf b = CLU_BUF_INIT;
	void *room;

	a->server = g->node_name;
	a->error = error;
	a->standalone = g->cfg.standalone;
	if (!remote) {
		clu_out_reply_pb(out, client, error, &a->base);
		return;
	}
	room = clu_buf_grow(&b, hawser__gnbd_answer__get_packed_size(a));
	if (room)
		(void)hawser__gnbd_answer__pack(a, room);
	clu_out_device(out, GNBD_ASK_ANSWER, client, b.data, b.len);
	clu_buf_free(&b);
}

void gnbd_answer(struct gnbd *g, struct clu_out *out, uint64_t client, bool remote, int error, const char *why)
{
	Hawser__GnbdAnswer a = HAWSER__GNBD_ANSWER__INIT;

	a.why = (char *)why;
	gnbd_answer_pb(g, out, client, remote, error, &a);
}

uint64_t gnbd_ask(struct gnbd *g, struct clu_out *out, enum gnbd_ask what, const void *data, size_t len)
{
	clu_out_device(out, what, ++g->id, data, len);
	return g->id;
}

int gnbd_wait(struct gnbd *g, uint64_t id, uint64_t client, bool remote)
{
	struct gnbd_waiter *w = calloc(1, sizeof(*w));

	if (!w)
		return -ENOMEM;
	*w = (struct gnbd_waiter){ .next = g->waiters, .id = id, .client = client, .remote = remote };
	g->waiters = w;
	return 0;
}

static struct gnbd_waiter *take_waiter(struct gnbd *g, uint64_t id, uint64_t client)
{
	for (struct gnbd_waiter **at = &g->waiters, *w; (w = *at) != NULL; at = &w->next) {
		if (id ? w->id != id : w->remote || w->client != client)
			continue;
		*at = w->next;
		return w;
	}
	return NULL;
}

struct gnbd_waiter *gnbd_waiter(struct gnbd *g, uint64_t id)
{
	return id ? take_waiter(g, id, 0) : NULL;
}

void gnbd_tell(struct gnbd *g, uint64_t id, int error, const char *why, struct clu_out *out)
{
	struct gnbd_waiter *w;

	while ((w = gnbd_waiter(g, id)) != NULL) {
		gnbd_answer(g, out, w->client, w->remote, error, why);
		free(w);
	}
}

/* ---- events ---- */

static void start(struct gnbd *g, const struct clu_start *s, struct clu_out *out)
{
	gnbd_copy(g->node_name, sizeof(g->node_name), s->node_name);
	gnbd_fence_start(g, out);
	if (g->conf) /* the cluster has come, and with it our name */
		gnbd_conf_apply(g, out);
	if (g->cfg.standalone && !g->admits) {
		g->admits = true;
		(void)gnbd_ask(g, out, GNBD_ASK_ADMIT, NULL, 0);
	}
}

static void came_or_went(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	const struct gnbd_seen *s = d->data;
	bool came = d->what == GNBD_SAID_CAME;
	struct gnbd_export *e = came ? NULL : gnbd_export_find(g, s->export);

	if (e) {
		e->read += s->read;
		e->written += s->written;
	}
	clu_out_note(out, CLU_INFO, "gnbd.client", s->export, came ? "" : "connected", came ? "connected" : "gone",
		*s->client ? s->client : s->address, "address=%s read=%" PRIu64 " written=%" PRIu64, s->address, s->read,
		s->written);
}

static void note_disk(const struct clu_device *d, enum clu_level level, struct clu_out *out, const char *text)
{
	if (d->result)
		clu_out_note(out, level, "gnbd.export", (const char *)d->data, "", "", text, "error=%d", -d->result);
	else
		clu_out_note(out, level, "gnbd.export", (const char *)d->data, "", "", text, NULL);
}

static void io_error(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	struct gnbd_export *e = gnbd_export_find(g, d->data);

	if (!e)
		return;
	e->io_error = (uint32_t)-d->result;
	e->io_shown_ms = g->now_ms + IO_SHOWN_MS;
	if (g->now_ms < e->io_quiet_ms)
		return;
	e->io_quiet_ms = g->now_ms + IO_QUIET_MS;
	note_disk(d, CLU_ERR, out, "its disk has failed a request. Look for a full or failing disk in the kernel's log");
}

static void device(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	struct gnbd_export *e;

	switch ((enum gnbd_said)d->what) {
	case GNBD_SAID_OPENED:
		gnbd_export_opened(g, d, out);
		break;
	case GNBD_SAID_CLOSED:
		gnbd_export_closed(g, d, out);
		break;
	case GNBD_SAID_CUT:
		gnbd_fence_cut(g, d, out);
		break;
	case GNBD_SAID_LOOKED:
		gnbd_looked(g, d, out);
		break;
	case GNBD_SAID_TAKEN:
		gnbd_taken(g, d, out);
		break;
	case GNBD_SAID_ASKED:
		gnbd_request_remote(g, d, out);
		break;
	case GNBD_SAID_IO_ERROR:
		io_error(g, d, out);
		break;
	case GNBD_SAID_LOST:
		note_disk(d, CLU_ERR, out,
			"a flush or a write-back has failed, so unflushed writes may be lost. Clients get errors until they "
			"connect again. Look for a full or failing disk in the kernel's log");
		break;
	case GNBD_SAID_GONE:
		e = gnbd_export_find(g, d->data);
		if (e)
			e->gone = true;
		note_disk(d, CLU_ERR, out,
			"its disk is gone or was truncated, so every request fails. Remove the export, and export the disk again");
		break;
	case GNBD_SAID_CHANGED:
		note_disk(d, CLU_NOTICE, out,
			"its file has changed since this server last used it. An import that last saw it here fails, and must be "
			"imported again");
		break;
	case GNBD_SAID_UNWATCHED:
		note_disk(d, CLU_WARNING, out,
			"the last page of its file cannot be mapped, so a copy over the file may go unnoticed. Look for a full or "
			"failing disk");
		break;
	case GNBD_SAID_UNRECORDED:
		note_disk(d, CLU_WARNING, out,
			"the record of its file cannot be stored, so the next export cannot tell whether the file has changed. "
			"Check that the state directory is writable and has room");
		break;
	case GNBD_SAID_STALLED:
		note_disk(d, CLU_WARNING, out,
			"gnbd_serv has stood still, so it ends a connection whose client may have failed its requests. An import "
			"connects again. Look for a paused or overloaded machine");
		break;
	case GNBD_SAID_CAME:
	case GNBD_SAID_WENT:
		came_or_went(g, d, out);
		break;
	}
}

static int step(void *core, const struct clu_event *ev, struct clu_out *out)
{
	struct gnbd *g = core;
	struct gnbd_waiter *w;

	g->now_us = ev->wall_us;
	g->now_ms = ev->now_ms;
	switch (ev->type) {
	case CLU_EV_START:
		start(g, &ev->u.start, out);
		break;
	case CLU_EV_REQUEST:
		gnbd_request(g, &ev->u.request, out);
		break;
	case CLU_EV_CLIENT_GONE:
		while ((w = take_waiter(g, 0, ev->u.client)) != NULL)
			free(w);
		break;
	case CLU_EV_DEVICE:
		device(g, &ev->u.device, out);
		break;
	case CLU_EV_CONFIG:
		gnbd_conf(g, clu_conf_ref((struct clu_conf *)ev->u.config.conf), out);
		break;
	case CLU_EV_PEER:
		if (ev->u.peer.kind == CLU_PEER_FENCED && ev->u.peer.up && ev->u.peer.len)
			gnbd_fence_news(g, &ev->u.peer, out);
		break;
	case CLU_EV_STORED:
		gnbd_fence_stored(g, &ev->u.stored, out);
		break;
	case CLU_EV_SHUTDOWN:
		(void)gnbd_stop_begin(g, out);
		break;
	case CLU_EV_TIMER:
		if (g->now_ms >= g->retry_ms)
			gnbd_conf_apply(g, out);
		gnbd_exports_timer(g, out);
		break;
	case CLU_EV_VIEW:
	case CLU_EV_QUORUM:
	case CLU_EV_MESSAGE:
	case CLU_EV_STATE:
	case CLU_EV_CHILD:
	case CLU_NEVENTS:
	default:
		break;
	}
	gnbd_exports_open(g, out);
	gnbd_lists_start(g, out);
	gnbd_fence_store(g, out);
	gnbd_stop_finish(g, out);
	return clu_out_error(out);
}

static uint64_t deadline(const void *core)
{
	const struct gnbd *g = core;
	uint64_t first = gnbd_exports_deadline(g);

	if (g->retry_ms < first)
		first = g->retry_ms;
	if (g->ending && g->linger_ms < first)
		first = g->linger_ms;
	return !g->n_storing && g->store_ms < first ? g->store_ms : first;
}

static void dump(const void *core, struct clu_buf *ret)
{
	static const char *const states[] = { "opening", "waiting", "up", "closing" };
	const struct gnbd *g = core;

	clu_buf_printf(ret, "node %s\nstandalone %d\nadmits %d\n", g->node_name, g->cfg.standalone, g->admits);
	for (const struct gnbd_export *e = g->exports; e; e = e->next)
		clu_buf_printf(ret, "export %s %s size=%" PRIu64 " cached=%d readonly=%d timeout=%u declared=%d %s\n",
			e->spec.name,
			states[e->state], e->size, e->spec.cached, e->spec.readonly, e->spec.timeout, e->declared, e->spec.path);
	for (const struct gnbd_fence *f = g->fences; f; f = f->next)
		clu_buf_printf(ret, "%s %s victim=%d away=%d cut=%d stored=%d\n", f->suspended ? "suspended" : "fenced", f->node,
			f->victim, f->away, f->cut, f->stored);
}

void *gnbd_core_new(const struct gnbd_cfg *cfg)
{
	struct gnbd *g = calloc(1, sizeof(*g));

	if (!g)
		return NULL;
	g->cfg = *cfg;
	g->retry_ms = g->store_ms = CLU_NEVER;
	g->fence_file = strdup(cfg->fence_file);
	g->keyfile = strdup(cfg->keyfile ? cfg->keyfile : "");
	if (!g->fence_file || !g->keyfile || (cfg->history && gnbd_history_load(g, cfg->history) < 0) ||
		(cfg->fenced && gnbd_fence_load(g, cfg->fenced) < 0)) {
		gnbd_core_free(g);
		return NULL;
	}
	g->cfg.fenced = g->cfg.history = NULL;
	return g;
}

void gnbd_core_free(void *core)
{
	struct gnbd *g = core;

	if (!g)
		return;
	for (void *at = g->exports, *next; at; at = next) {
		next = ((struct gnbd_export *)at)->next;
		free(at);
	}
	for (void *at = g->fences, *next; at; at = next) {
		next = ((struct gnbd_fence *)at)->next;
		free(at);
	}
	for (void *at = g->waiters, *next; at; at = next) {
		next = ((struct gnbd_waiter *)at)->next;
		free(at);
	}
	gnbd_history_free(g);
	clu_conf_unref(g->conf);
	free(g->fence_file);
	free(g->keyfile);
	free(g);
}

const struct clu_core_ops gnbd_ops = {
	.name = "gnbd_serv",
	.proto_min = 1,
	.proto_max = 1,
	.step = step,
	.deadline = deadline,
	.dump = dump,
};
