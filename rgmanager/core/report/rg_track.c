/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_track.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_track_conf.h"
#include "rg_identity.h"
#include "rg_report_priv.h"
#include "rg_router_report.h"

#define FIRST_RESULT_MS 10000 /* the longest wait of a joining node */
#define BLIP_MS 3500 /* Ethernet negotiates for up to 3 s, and <ip> fails after 4 */
#define LINK_SPREAD_MS 200 /* a switch that fails takes the links of all nodes, but not at the same moment */

struct fitness {
	enum rg_ability ability;
	uint32_t shortfall;
	char why[RG_WHY_MAX];
};

struct router {
	struct router *next;
	struct rg_router_report report;
	bool heard;
};

struct tracked {
	struct tracked *next;
	char service[RG_NAME_MAX];
	struct clu_tracks tracks;
	struct router *routers;
	struct fitness told;
	uint32_t told_failing; /* a bit for each track */
	uint64_t tell_ms; /* of a change that is held back; 0: none */
};

struct rg_tracker {
	struct clu_conf *conf; /* that the list was made from; held. NULL: the protocol has no answers yet */
	struct tracked *list;
	struct clu_buf links; /* empty until the daemon has sent them */
	uint64_t patience_ms;
};

/* ---- what is tracked ---- */

static void free_routers(struct router *r)
{
	for (struct router *next; r; r = next) {
		next = r->next;
		free(r);
	}
}

static void free_list(struct tracked *t)
{
	for (struct tracked *next; t; t = next) {
		next = t->next;
		free_routers(t->routers);
		free(t);
	}
}

void rg_tracks_free(struct rg *rg)
{
	if (!rg->tracks)
		return;
	free_list(rg->tracks->list);
	clu_conf_unref(rg->tracks->conf);
	clu_buf_free(&rg->tracks->links);
	free(rg->tracks);
}

static struct router *find_router(const struct tracked *t, const char *name)
{
	for (; t; t = t->next)
		for (struct router *r = t->routers; r; r = r->next)
			if (!strcmp(r->report.name, name))
				return r;
	return NULL;
}

struct collection {
	const struct tracked *before;
	struct router *routers;
};

/* True: out of memory. */
static bool collect_router(void *ctx, const struct rg_resource *resource)
{
	const char *name = clu_res_is(&resource->res, CLU_RES_ROUTER) ? clu_res_attr(&resource->res, "name") : NULL;
	struct collection *all = ctx;
	struct router *r = name ? calloc(1, sizeof(*r)) : NULL;

	if (!r)
		return name != NULL;
	if (find_router(all->before, name))
		*r = *find_router(all->before, name);
	snprintf(r->report.name, sizeof(r->report.name), "%s", name);
	r->next = all->routers;
	all->routers = r;
	return false;
}

/* What was known of the service before is kept. The validator reports a faulty track. */
static int add_service(struct rg_tracker *tracker, const struct rg_svc *s, const struct tracked *before)
{
	struct clu_track_spec specs[CLU_MAX_TRACKS];
	struct collection found = { before, NULL };
	bool no_memory = rg_each_resource(s->policy, collect_router, &found);
	struct tracked *t;
	unsigned n = 0;

	for (const struct clu_node *x = clu_node_child(s->policy->xml, "track"); x && n < CLU_MAX_TRACKS; x = clu_node_next(x, "track"))
		n += !clu_track_read(x, &specs[n]);
	if (!no_memory && !n && !found.routers)
		return 0;
	t = no_memory ? NULL : calloc(1, sizeof(*t));
	if (!t) {
		free_routers(found.routers);
		return -ENOMEM;
	}
	for (; before; before = before->next)
		if (!strcmp(before->service, s->name))
			*t = *before;
	snprintf(t->service, sizeof(t->service), "%s", s->name);
	clu_tracks_configure(&t->tracks, specs, n);
	t->routers = found.routers;
	t->next = tracker->list;
	tracker->list = t;
	return 0;
}

static void follow_conf(struct rg *rg, struct clu_conf *conf)
{
	const struct rg_cluster *c = &rg->cluster;
	struct rg_tracker *tracker = rg->tracks;
	struct tracked *before = tracker->list;

	tracker->list = NULL;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		struct rg_svc *s = c->svcs[i];
		const struct tracked *newest = tracker->list;

		if (conf && rg_may_inherit(c, s, rg->self) && add_service(tracker, s, before) < 0)
			rg->error = -ENOMEM;
		if (before && tracker->list == newest)
			rg_set_tracked(rg, s, RG_ABLE, 0, "");
	}
	if (!before != !tracker->list) {
		clu_buf_free(&tracker->links);
		clu_out_device(rg->out, RG_DEVICE_SURVEY, tracker->list != NULL, "", 0);
	}
	free_list(before);
	clu_conf_unref(tracker->conf);
	tracker->conf = conf ? clu_conf_ref(conf) : NULL;
	tracker->patience_ms = rg->now_ms + FIRST_RESULT_MS;
}

/* ---- checks ---- */

static void note_verdict(struct rg *rg, const struct tracked *t, const struct clu_track *track)
{
	clu_out_note(rg->out, track->fails ? CLU_WARNING : CLU_NOTICE, "rg.track", track->spec.name, "",
		track->fails ? "fails" : "passes",
		track->fails ? track->why : "it succeeds again", "service=%s", t->service);
}

/* Only a real daemon sends the links. A rehearsal has no machine to check. */
static bool can_check(const struct rg *rg)
{
	return rg->tracks->links.len && !rg->shutdown;
}

static void check(struct rg *rg, const struct tracked *t, struct clu_track *track)
{
	if (track->spec.link[0]) {
		char word[CLU_TRACK_LINK_MAX + 2];

		snprintf(word, sizeof(word), " %s ", track->spec.link);
		if (clu_track_link(track, strstr(clu_buf_text(&rg->tracks->links), word) != NULL, rg->now_ms))
			note_verdict(rg, t, track);
	} else if (rg->now_ms >= clu_track_deadline(track)) {
		struct clu_track_env env;
		struct clu_run run = clu_track_run(track, rg->next_child++, rg->opt.event_path, &env);

		run.name = "track";
		clu_out_run(rg->out, &run);
	}
}

static struct tracked *first_tracked(const struct rg *rg)
{
	return rg->tracks ? rg->tracks->list : NULL;
}

bool rg_tracks_on_child(struct rg *rg, const struct clu_child_end *e)
{
	bool ours = false;

	for (struct tracked *t = first_tracked(rg); t; t = t->next)
		for (struct clu_track *track = t->tracks.at; track < t->tracks.at + t->tracks.n; track++) {
			ours |= track->child == e->id;
			if (track->child == e->id && clu_track_ended(track, e, rg->now_ms))
				note_verdict(rg, t, track);
		}
	return ours;
}

static void take_report(struct rg *rg, const void *data)
{
	struct rg_router_report report;
	struct router *r;

	memcpy(&report, data, sizeof(report));
	report.name[sizeof(report.name) - 1] = report.why[sizeof(report.why) - 1] = '\0';
	r = find_router(first_tracked(rg), report.name);
	if (r)
		*r = (struct router){ r->next, report, true };
}

bool rg_tracks_on_device(struct rg *rg, const struct clu_device *d)
{
	if (d->what == RG_DEVICE_SURVEY && d->len == sizeof(struct rg_router_report)) {
		take_report(rg, d->data);
	} else if (d->what == RG_DEVICE_LINKS && rg->tracks) {
		clu_buf_free(&rg->tracks->links);
		clu_buf_append(&rg->tracks->links, d->data, d->len);
	}
	return d->what == RG_DEVICE_SURVEY || d->what == RG_DEVICE_LINKS;
}

/* ---- the result ---- */

/* In the order in which pulse compares two routers. */
static struct fitness measure(const struct tracked *t)
{
	struct clu_buf why = CLU_BUF_INIT;
	unsigned tracks = clu_tracks_failing(&t->tracks, &why), networks = 0, servers = 0;
	struct fitness f = { .ability = RG_ABLE };

	for (const struct router *r = t->routers; r; r = r->next) {
		if (r->report.lacks_link)
			f = (struct fitness){ RG_UNABLE, .shortfall = 1 }; /* worse than a start that may fail */
		networks += r->report.lost_networks;
		tracks += r->report.failed_tracks;
		servers += r->report.silent_servers;
		if (r->report.why[0])
			clu_buf_printf(&why, "%s%s", why.len ? ", " : "", r->report.why);
	}
	if (f.ability == RG_ABLE) {
		f.ability = networks || tracks ? RG_IMPAIRED : RG_ABLE;
		f.shortfall = (networks << 20) + (tracks << 10) + servers;
	}
	snprintf(f.why, sizeof(f.why), "%s", clu_buf_text(&why));
	clu_buf_free(&why);
	return f;
}

static bool is_worse(const struct fitness *a, const struct fitness *b)
{
	return a->ability != b->ability ? a->ability > b->ability : a->shortfall > b->shortfall;
}

static bool is_exclusive(void *ctx, const struct rg_resource *r)
{
	return clu_res_is_exclusive(&r->res);
}

/* Within this time, all nodes notice a change that hits them all. A disk or an <ip> does not move for a blip. */
static uint64_t spread_ms(const struct tracked *t, const struct rg_svc *s, const struct fitness *now)
{
	uint64_t longest = 0;

	if (now->ability == RG_UNABLE && rg_each_resource(s->policy, is_exclusive, NULL))
		return BLIP_MS;
	if (now->ability == RG_UNABLE || t->told.ability == RG_UNABLE)
		return LINK_SPREAD_MS;
	for (unsigned i = 0; i < t->tracks.n; i++) {
		const struct clu_track *track = &t->tracks.at[i];
		bool changed = track->fails != (t->told_failing >> i & 1);

		if (changed && track->spec.program[0] && track->spec.interval_s * 1000 > longest)
			longest = track->spec.interval_s * 1000;
	}
	for (const struct router *r = t->routers; r; r = r->next)
		if (r->report.spread_ms > longest)
			longest = r->report.spread_ms;
	return longest + LINK_SPREAD_MS;
}

/*
 * A fault or repair of all nodes must move nothing. So the owner is the last to tell of a fault, and the first to tell
 * of a repair.
 */
static void tell(struct rg *rg, struct tracked *t, struct rg_svc *s)
{
	struct fitness now = measure(t);
	bool could_move_it = rg_state_active(s->state) &&
			     (s->owner == rg->self ? is_worse(&now, &t->told) : is_worse(&t->told, &now));
	uint64_t due_ms = rg->now_ms + (could_move_it ? spread_ms(t, s, &now) : 0);

	if (!t->tell_ms || due_ms < t->tell_ms)
		t->tell_ms = due_ms;
	if (rg->now_ms >= t->tell_ms) {
		t->told = now;
		t->tell_ms = t->told_failing = 0;
		for (unsigned i = 0; i < t->tracks.n; i++)
			t->told_failing |= (uint32_t)t->tracks.at[i].fails << i;
	}
	rg_set_tracked(rg, s, t->told.ability, t->told.shortfall, t->told.why);
}

static bool is_at_work(const struct rg *rg)
{
	return rg->admitted && !rg->exiting && rg->cluster.rm;
}

void rg_tracks_act(struct rg *rg)
{
	struct clu_conf *conf;

	if (!is_at_work(rg))
		return;
	if (!rg->tracks && !(rg->tracks = calloc(1, sizeof(*rg->tracks)))) {
		rg->error = -ENOMEM;
		return;
	}
	conf = rg_has(&rg->cluster, RG_F_ANSWERS) ? rg->cluster.rm->conf : NULL;
	if (conf != rg->tracks->conf)
		follow_conf(rg, conf);
	for (struct tracked *t = first_tracked(rg); t; t = t->next) {
		struct rg_svc *s = rg_svc_find(&rg->cluster, t->service);

		for (unsigned i = 0; i < t->tracks.n; i++)
			if (can_check(rg))
				check(rg, t, &t->tracks.at[i]);
		if (s)
			tell(rg, t, s);
	}
}

/* A router's first report takes seconds. It is awaited only if the router runs, and could be moved here for nothing. */
bool rg_tracks_pending(const struct rg *rg)
{
	for (const struct tracked *t = first_tracked(rg); t && rg->now_ms < rg->tracks->patience_ms; t = t->next) {
		const struct rg_svc *s = rg_svc_find(&rg->cluster, t->service);

		for (unsigned i = 0; i < t->tracks.n; i++)
			if (!t->tracks.at[i].known && can_check(rg))
				return true;
		for (const struct router *r = t->routers; r; r = r->next)
			if (!r->heard && can_check(rg) && s && s->state == RG_STARTED && s->owner != rg->self)
				return true;
	}
	return false;
}

uint64_t rg_tracks_deadline(const struct rg *rg)
{
	uint64_t first = rg_tracks_pending(rg) ? rg->tracks->patience_ms : CLU_NEVER;

	for (const struct tracked *t = is_at_work(rg) ? first_tracked(rg) : NULL; t; t = t->next) {
		if (t->tell_ms > rg->now_ms && t->tell_ms < first)
			first = t->tell_ms;
		for (const struct clu_track *track = t->tracks.at; track < t->tracks.at + t->tracks.n; track++)
			if (can_check(rg) && clu_track_deadline(track) < first)
				first = clu_track_deadline(track);
	}
	return first;
}
