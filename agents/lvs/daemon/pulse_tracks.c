/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_tracks.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_child.h"
#include "clu_log.h"
#include "ip_netlink.h"
#include "lvs_clock.h"

struct pulse_tracks {
	qb_loop_t *loop;
	qb_loop_timer_handle timer;
	void (*changed)(void *ctx);
	void *ctx;
	struct clu_children *children;
	struct hwip *hwip;
	struct clu_tracks all;
	const char *log;
	uint64_t n_runs;
};

static void log_change(const struct clu_track *t)
{
	if (t->fails)
		clu_log(CLU_WARNING, "%s fails: %s", t->spec.name, t->why);
	else
		clu_log(CLU_NOTICE, "%s succeeds again", t->spec.name);
}

/* Many scripts start the server that they miss. */
static void keep_output(struct pulse_tracks *p)
{
	int r = clu_children_keep_output(p->children, p->log);

	if (r < 0)
		clu_log(CLU_ERR, "hawser-output cannot be run (%s): a server that a track starts ends at its first output;"
				 " install hawser anew",
			strerror(-r));
}

/* A check that cannot be made is a bad result, as is a program that cannot be run. */
static void check_link(struct pulse_tracks *p, struct clu_track *t)
{
	struct hwip_link link;
	int r = hwip_link_get(p->hwip, t->spec.link, 0, &link, NULL, 0);
	bool changed = clu_track_link(t, r == 0 && link.carrier, lvs_now_ms());

	if (r < 0 && r != -ENODEV)
		snprintf(t->why, sizeof(t->why), "the state of %s cannot be read: %s", t->spec.link, strerror(-r));
	if (changed)
		log_change(t);
}

static void check(struct pulse_tracks *p, struct clu_track *t)
{
	if (t->spec.link[0]) {
		check_link(p, t);
	} else if (lvs_now_ms() >= clu_track_deadline(t)) {
		struct clu_track_env env;
		struct clu_run run = clu_track_run(t, ++p->n_runs, NULL, &env);

		if (p->n_runs == 1)
			keep_output(p);
		clu_children_run(p->children, &run);
	}
}

static void check_all(void *data)
{
	struct pulse_tracks *p = data;
	uint64_t next_ms = CLU_NEVER, now_ms = lvs_now_ms();

	for (struct clu_track *t = p->all.at; t < p->all.at + p->all.n; t++) {
		check(p, t);
		if (clu_track_deadline(t) < next_ms)
			next_ms = clu_track_deadline(t);
	}
	if (qb_loop_timer_is_running(p->loop, p->timer))
		(void)qb_loop_timer_del(p->loop, p->timer);
	/* Without the timer the next poll does it. */
	if (next_ms != CLU_NEVER)
		(void)qb_loop_timer_add(p->loop, QB_LOOP_MED, (next_ms - now_ms) * UINT64_C(1000000), p, check_all, &p->timer);
}

static void on_end(void *ctx, const struct clu_child_end *e)
{
	struct pulse_tracks *p = ctx;

	for (struct clu_track *t = p->all.at; t < p->all.at + p->all.n; t++) {
		if (t->child == e->id && clu_track_ended(t, e, lvs_now_ms())) {
			log_change(t);
			p->changed(p->ctx);
		}
	}
	check_all(p);
}

void pulse_tracks_poll(struct pulse_tracks *p, struct pulse_findings *f)
{
	check_all(p);
	pulse_findings_add_tracks(f, &p->all);
}

void pulse_tracks_configure(struct pulse_tracks *p, const struct lvs_conf *conf)
{
	struct clu_track_spec specs[CLU_MAX_TRACKS + 1];
	unsigned n = conf->n_tracks;

	memcpy(specs, conf->tracks, sizeof(conf->tracks));
	if (conf->fitness.program[0])
		specs[n++] = conf->fitness;
	clu_tracks_configure(&p->all, specs, n);
}

struct pulse_tracks *pulse_tracks_new(qb_loop_t *loop, const char *log, void (*changed)(void *ctx), void *ctx)
{
	struct pulse_tracks *p = calloc(1, sizeof(*p));

	if (p)
		*p = (struct pulse_tracks){ .loop = loop, .log = log, .changed = changed, .ctx = ctx };
	if (p && hwip_open(&p->hwip, NULL, 0) == 0 && (p->children = clu_children_new(loop, on_end, p)))
		return p;
	pulse_tracks_free(p);
	return NULL;
}

void pulse_tracks_free(struct pulse_tracks *p)
{
	if (p) {
		(void)qb_loop_timer_del(p->loop, p->timer);
		clu_children_free(p->children);
		hwip_close(p->hwip);
	}
	free(p);
}
