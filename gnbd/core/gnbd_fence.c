/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who is cut off from this server, since when, and until when. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_lost.h"
#include "gnbd_priv.h"

#define STORE_RETRY_MS 2000u

struct gnbd_fence *gnbd_fence_find(struct gnbd *g, const char *node)
{
	for (struct gnbd_fence *f = g->fences; f; f = f->next)
		if (!strcmp(f->node, node))
			return f;
	return NULL;
}

/* ---- the list on disk: a line "NODE victim|asked SINCE BOOT away|member" for each ---- */

static void changed(struct gnbd *g)
{
	g->store_ms = 0;
}

void gnbd_fence_store(struct gnbd *g, struct clu_out *out)
{
	struct clu_buf b = CLU_BUF_INIT;

	if (g->n_storing || g->now_ms < g->store_ms)
		return;
	g->store_ms = CLU_NEVER;
	g->store_error = gnbd_history_store(g, out);
	g->n_storing = g->store_error ? 1 : 2;
	clu_buf_str(&b, "");
	g->store_id = ++g->id;
	for (struct gnbd_fence *f = g->fences; f; f = f->next) {
		if (f->suspended)
			continue;
		clu_buf_printf(&b, "%s\t%s\t%" PRIu64 "\t%s\t%s\n", f->node, f->victim ? "victim" : "asked", f->since_us,
			f->boot, f->away ? "away" : "member");
		if (!f->stored)
			f->store_id = g->id;
	}
	clu_out_store(out, g->id, g->fence_file, clu_buf_text(&b), b.len, 0600);
	clu_buf_free(&b);
}

int gnbd_fence_load(struct gnbd *g, const char *text)
{
	while (*text) {
		struct gnbd_fence *f = calloc(1, sizeof(*f));
		size_t len = f ? gnbd_fence_line(text, f) : 0;

		if (!len || gnbd_history_add(g, f->node, f->since_us) < 0) {
			free(f);
			return len ? -ENOMEM : -EBADMSG;
		}
		text += len;
		f->stored = true;
		f->next = g->fences;
		g->fences = f;
	}
	return 0;
}

/* ---- cutting off ---- */

static void report(struct gnbd *g, uint64_t cut_seq, struct clu_out *out)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;
	uint8_t bytes[64];

	q.verb = (char *)"storage";
	q.cut_seq = cut_seq;
	q.origin = g->origin;
	(void)gnbd_ask(g, out, GNBD_ASK_REPORT, bytes, hawser__fenced_request__pack(&q, bytes));
}

/* fenced confirms no fencing before this report. */
static void report_when_all_are_cut(struct gnbd *g, struct clu_out *out)
{
	for (const struct gnbd_fence *f = g->fences; f; f = f->next)
		if (f->now && !f->cut)
			return;
	if (g->report_due)
		report(g, g->victim_seq, out);
	g->report_due = false;
}

static void confirm(struct gnbd *g, struct gnbd_fence *f, struct clu_out *out)
{
	if (!f->cut || !f->stored)
		return;
	gnbd_tell(g, f->cut_id, 0, "", out);
}

static void cut(struct gnbd *g, struct gnbd_fence *f, struct clu_out *out)
{
	f->cut = false;
	f->cut_id = gnbd_ask(g, out, f->suspended ? GNBD_ASK_SUSPEND : GNBD_ASK_CUT, f->node, strlen(f->node) + 1);
}

/* A node without an entry is added as suspended. NULL: out of memory. */
static struct gnbd_fence *find_or_add(struct gnbd *g, const char *node)
{
	struct gnbd_fence *f = gnbd_fence_find(g, node);

	if (f || !(f = calloc(1, sizeof(*f))))
		return f;
	gnbd_copy(f->node, sizeof(f->node), node);
	f->suspended = true;
	f->next = g->fences;
	return g->fences = f;
}

static void suspend(struct gnbd *g, const char *node, struct clu_out *out)
{
	struct gnbd_fence *f = find_or_add(g, node);

	if (!f || !f->suspended || f->cut_id)
		return;
	cut(g, f, out);
	clu_out_note(out, CLU_NOTICE, "gnbd.fence", node, "", "suspended", "it has not joined the fence domain yet", NULL);
}

static struct gnbd_fence *add_since(struct gnbd *g, const char *node, bool victim, uint64_t since_us, struct clu_out *out)
{
	const char *why = victim ? "fenced calls it a victim" : "another node asked for it";
	struct gnbd_fence *f = find_or_add(g, node);

	if (!f)
		return NULL;
	if (!f->suspended && (f->victim || !victim)) {
		if (!victim && !f->stored) /* who asks again need not wait for the next retry */
			changed(g);
		return f;
	}
	if (f->suspended) {
		/* Imports tell two fences apart by this time, whatever the clock does. */
		f->since_us = gnbd_history_last(g, node) < since_us ? since_us : gnbd_history_last(g, node) + 1;
		if (gnbd_history_add(g, node, f->since_us) < 0) {
			suspend(g, node, out);
			return NULL;
		}
		for (unsigned i = 0; i < g->n_logins; i++)
			if (!strcmp(g->logins[i].node, node))
				gnbd_copy(f->boot, sizeof(f->boot), g->logins[i].boot);
		f->suspended = false;
		cut(g, f, out);
		clu_out_note(out, CLU_NOTICE, "gnbd.fence", node, "", "cut off", why, NULL);
	}
	f->victim = victim;
	f->away |= victim;
	f->stored = false;
	f->store_id = 0;
	changed(g);
	return f;
}

struct gnbd_fence *gnbd_fence_add(struct gnbd *g, const char *node, bool victim, struct clu_out *out)
{
	return add_since(g, node, victim, g->now_us, out);
}

void gnbd_fence_start(struct gnbd *g, struct clu_out *out)
{
	for (struct gnbd_fence *f = g->fences; f; f = f->next)
		if (!f->cut_id)
			cut(g, f, out);
}

void gnbd_fence_cut(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	for (struct gnbd_fence *f = g->fences; f; f = f->next) {
		if (f->cut_id != d->id || f->cut)
			continue;
		f->cut = true;
		clu_out_note(out, CLU_NOTICE, "gnbd.fence", f->node, "cut off", "certain",
			"none of its requests can reach a disk of this server any more", "connections=%d", d->result);
		confirm(g, f, out);
	}
	report_when_all_are_cut(g, out);
}

void gnbd_fence_stored(struct gnbd *g, const struct clu_stored *s, struct clu_out *out)
{
	static const char why[] = "the list of fenced nodes cannot be written; make room in its folder";

	if (s->result < 0)
		g->store_error = s->result;
	if (--g->n_storing)
		return;
	/* The nodes are cut off all the same, but a restart of this daemon would forget that. */
	if (g->store_error) {
		clu_out_note(out, CLU_ERR, "gnbd.fence", g->fence_file, "", "", why, "error=%d", -g->store_error);
		if (g->store_ms)
			g->store_ms = g->now_ms + STORE_RETRY_MS;
	}
	for (struct gnbd_fence *f = g->fences; f; f = f->next) {
		if (f->stored || f->store_id != g->store_id)
			continue;
		f->stored = !g->store_error;
		confirm(g, f, out);
		if (g->store_error)
			gnbd_tell(g, f->cut_id, g->store_error, why, out);
	}
}

void gnbd_fence_remove(struct gnbd *g, const char *node, const char *why, struct clu_out *out)
{
	for (struct gnbd_fence **at = &g->fences, *f; (f = *at) != NULL; at = &f->next) {
		if (strcmp(f->node, node))
			continue;
		*at = f->next;
		gnbd_tell(g, f->cut_id, -ECANCELED, "the node was allowed again meanwhile", out);
		(void)gnbd_ask(g, out, GNBD_ASK_ALLOW, f->node, strlen(f->node) + 1);
		clu_out_note(out, CLU_NOTICE, "gnbd.fence", f->node, "cut off", "allowed", why, NULL);
		free(f);
		changed(g);
		return;
	}
}

static bool started_anew(const struct gnbd *g, const struct gnbd_fence *f)
{
	for (unsigned i = 0; *f->boot && i < g->n_logins; i++)
		if (!strcmp(g->logins[i].node, f->node))
			return strcmp(g->logins[i].boot, f->boot) != 0;
	return false;
}

void gnbd_fence_login(struct gnbd *g, const char *node, const char *boot, struct clu_out *out)
{
	struct gnbd_fence *f = gnbd_fence_find(g, node);
	unsigned i = 0;

	while (i < g->n_logins && strcmp(g->logins[i].node, node))
		i++;
	if (i == CLU_MAX_NODES || !*boot)
		return;
	if (i == g->n_logins)
		g->n_logins++;
	gnbd_copy(g->logins[i].node, sizeof(g->logins[i].node), node);
	gnbd_copy(g->logins[i].boot, sizeof(g->logins[i].boot), boot);
	if (f && f->cut && !f->now && started_anew(g, f))
		gnbd_fence_remove(g, node, "its machine was started anew", out);
}

/* ---- what fenced says ---- */

/*
 * Without quorum this side may fence nobody: those it misses may be the ones that go on. A master that runs an agent has
 * quorum, also where this node has lost the votes of the quorum disk.
 */
static bool victims_count(const Hawser__FencedNews *n)
{
	for (size_t i = 0; i < n->n_victims; i++)
		if (!strcmp(n->victims[i]->state, "fencing"))
			return true;
	return n->quorate;
}

/* fenced waits for the report also without quorum. A report covers all victims, so the others are suspended. */
static bool has_proven_victim(const Hawser__FencedNews *n)
{
	for (size_t i = 0; i < n->n_victims; i++)
		if (n->victims[i]->proven)
			return true;
	return false;
}

static void note_victims(struct gnbd *g, const Hawser__FencedNews *n, struct clu_out *out)
{
	uint64_t newest = 0;

	if (!g->has_news || g->origin != n->origin) {
		g->origin = n->origin;
		g->victim_seq = 0;
		report(g, 0, out);
	}
	for (size_t i = 0; i < n->n_victims; i++) {
		if (!gnbd_fence_find(g, n->victims[i]->name))
			return;
		if (n->victims[i]->seq > newest)
			newest = n->victims[i]->seq;
	}
	if (newest > g->victim_seq) {
		g->victim_seq = newest;
		g->report_due = true;
	}
	report_when_all_are_cut(g, out);
}

/* Missing at the start, and no agent has run. */
static bool may_still_join(const Hawser__FencedVictim *v)
{
	return v && !v->fencer && !strcmp(v->state, "waiting") && (!strcmp(v->reason, "startup") || !strcmp(v->reason, "absent"));
}

/* fence_node may fence a node that no news has named as a victim. A suspended node may be back already. */
static bool newly_fenced(struct gnbd *g, const Hawser__FencedNews *n, const Hawser__FencedNode *o)
{
	const Hawser__FencedDone *done = clu_lost_last(n, o->nodeid);
	const struct gnbd_fence *f = gnbd_fence_find(g, o->name);
	const bool same_state = g->has_news && g->origin == n->origin;

	if (!done || !clu_lost_is_fencing(done->how) || (same_state && done->seq <= g->done_seq))
		return false;
	return (done->standing && !o->member) || (same_state && f && f->suspended);
}

/* This server may hear of a fencing long afterwards. An import that the node has made at another server since then is sound. */
static uint64_t time_of(const struct gnbd *g, const Hawser__FencedDone *done)
{
	return done->wall_us && done->wall_us < g->now_us ? done->wall_us : g->now_us;
}

void gnbd_fence_news(struct gnbd *g, const struct clu_peer *p, struct clu_out *out)
{
	Hawser__FencedNews *n = hawser__fenced_news__unpack(NULL, p->len, p->data);

	if (!n) {
		clu_out_note(out, CLU_ERR, "gnbd.news", "fenced", "", "",
			"its news were not understood; install the same version of all parts", NULL);
		return;
	}
	for (size_t i = 0; i < n->n_nodes; i++) {
		const Hawser__FencedNode *o = n->nodes[i];
		struct gnbd_fence *f;

		if (o->victim && victims_count(n) && !may_still_join(clu_lost_victim(n, o->nodeid)))
			(void)gnbd_fence_add(g, o->name, true, out);
		else if (newly_fenced(g, n, o))
			(void)add_since(g, o->name, true, time_of(g, clu_lost_last(n, o->nodeid)), out);
		else if (o->victim && (victims_count(n) || has_proven_victim(n)))
			suspend(g, o->name, out);
		f = gnbd_fence_find(g, o->name);
		if (!f)
			continue;
		f->now = o->victim;
		if (f->suspended) {
			if (!o->victim && n->joined)
				gnbd_fence_remove(g, o->name, "it has come without being fenced", out);
			continue;
		}
		/* A fenced that has just started, or has no quorum, misses members that never left. */
		if (!f->away && !o->member && n->joined && n->quorate) {
			f->away = true;
			changed(g);
		}
		if (f->away && o->member && !o->victim)
			gnbd_fence_remove(g, o->name, "it is a member of the fence domain again", out);
		else if (!o->victim && f->cut && started_anew(g, f))
			gnbd_fence_remove(g, o->name, "its machine was started anew", out);
	}
	g->done_seq = 0;
	for (size_t i = 0; i < n->n_done; i++)
		if (n->done[i]->seq > g->done_seq)
			g->done_seq = n->done[i]->seq;
	note_victims(g, n, out);
	if (!g->has_news && !n->joined)
		clu_out_note(out, CLU_WARNING, "gnbd.news", "fenced", "", "", "clients wait for 'fence_tool join' on this node", NULL);
	g->has_news = true;
	/* Only a member is fenced when it is lost, and so waited for. It cannot leave while this daemon runs. */
	if (!g->admits && n->joined) {
		g->admits = true;
		(void)gnbd_ask(g, out, GNBD_ASK_ADMIT, NULL, 0);
	}
	hawser__fenced_news__free_unpacked(n, NULL);
}
