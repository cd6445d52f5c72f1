/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drives lvs_core: feeds it events, carries out its actions, sets the router up and takes it down. */
#include "config.h"

#include "lvsd_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_clock.h"
#include "lvs_parse.h"

#define START_NAMES_MS 500 /* so long a start waits for the addresses of its host names */

void lvsd_log_lines(enum clu_level level, const char *text)
{
	while (*text) {
		size_t n = strcspn(text, "\n");

		clu_log(level, "%.*s", (int)n, text);
		text += n + (text[n] == '\n');
	}
}

static void on_timer(void *data)
{
	struct lvsd_timer *t = data;

	t->at_ms = 0;
	t->fire(t->owner);
}

void lvsd_timer_set(struct lvsd *l, struct lvsd_timer *t, uint64_t at_ms, void (*fire)(struct lvsd *l))
{
	uint64_t now = lvs_now_ms();

	if (t->at_ms && t->at_ms == at_ms)
		return;
	if (t->at_ms)
		(void)qb_loop_timer_del(l->loop, t->handle);
	*t = (struct lvsd_timer){ .owner = l, .fire = fire };
	if (at_ms != UINT64_MAX &&
		!qb_loop_timer_add(l->loop, QB_LOOP_MED, at_ms > now ? (at_ms - now) * UINT64_C(1000000) : 0, t, on_timer,
			&t->handle))
		t->at_ms = at_ms > now ? at_ms : now;
}

void lvsd_record(struct lvsd *l)
{
	struct lvsd_record rec = {
		.addresses = lvsd_addrs_json(l->addrs, true),
		.marks = l->has_marks,
		.sync = json_incref(l->peers.settings),
	};
	const struct lvs_table *both[] = { lvs_core_want(l->core), lvs_core_have(l->core) };
	int r = 0;

	snprintf(rec.director, sizeof(rec.director), "%s", l->director->ops->name);
	for (unsigned t = 0; t < 2; t++) {
		for (unsigned i = 0; !r && i < both[t]->n_svcs; i++)
			r = lvs_table_add(&rec.services, &both[t]->svcs[i]) ? 0 : -ENOMEM;
	}
	r = r < 0 ? r : lvsd_state_write(l->opts->name, &rec);
	lvsd_record_done(&rec);
	if (r < 0)
		clu_log(CLU_WARNING, "the record of addresses and services cannot be written: %s; after a crash of lvsd"
				     " nothing would take them away",
			strerror(-r));
}

static bool adds_a_service(const struct lvs_core *core)
{
	for (unsigned i = 0; i < lvs_core_want(core)->n_svcs; i++) {
		if (!lvs_table_find(lvs_core_have(core), &lvs_core_want(core)->svcs[i]))
			return true;
	}
	return false;
}

static int apply_table(struct lvsd *l)
{
	struct lvs_event ev = { .type = LVS_EV_APPLIED };
	struct clu_buf why = CLU_BUF_INIT;
	int r;

	if (adds_a_service(l->core))
		lvsd_record(l);
	r = l->director->ops->apply(l->director, l->loaded ? lvs_core_have(l->core) : NULL, lvs_core_want(l->core), &why);
	l->loaded |= r >= 0;
	l->apply_error = r;
	snprintf(l->apply_why, sizeof(l->apply_why), "%s", why.len || !r ? clu_buf_text(&why) : strerror(-r));
	clu_buf_free(&why);
	ev.u.applied.error = r;
	ev.u.applied.why = l->apply_why;
	(void)lvsd_feed(l, &ev, NULL);
	return r;
}

static void forget(struct lvsd *l, const struct lvs_actions *actions)
{
	struct lvs_table failed = { NULL, 0 };
	int r = 0;

	for (unsigned i = 0; r >= 0 && i < actions->n; i++) {
		if (actions->list[i].type == LVS_ACT_FORGET) {
			struct lvs_svc *s = lvs_table_add(&failed, &actions->list[i].svc);

			r = s ? lvs_svc_put(s, &actions->list[i].dest) : -ENOMEM;
		}
	}
	if (r >= 0 && failed.n_svcs)
		r = l->director->ops->forget(l->director, &failed);
	if (r < 0)
		clu_log(CLU_WARNING, "connections to failed servers cannot be dropped: %s; their clients wait for a time-out",
			strerror(-r));
	lvs_table_done(&failed);
}

void lvsd_start_checks(struct lvsd *l, struct lvs_actions *later)
{
	for (unsigned i = 0; i < later->n; i++) {
		const struct lvs_action *x = &later->list[i];

		if (x->type == LVS_ACT_CHECK && lvs_checks_start(l->checks, x->id, x->spec, &x->addr, x->port) < 0) {
			struct lvs_event ev = {
				.type = LVS_EV_CHECK,
				.u.check = { .id = x->id, .why = "not started: out of memory" },
			};

			(void)lvsd_feed(l, &ev, NULL);
		}
	}
	free(later->list);
	*later = (struct lvs_actions){ NULL, 0, 0 };
}

static void on_core_timer(struct lvsd *l)
{
	struct lvs_event ev = { .type = LVS_EV_TIMER };

	(void)lvsd_feed(l, &ev, NULL);
}

int lvsd_feed(struct lvsd *l, struct lvs_event *ev, struct lvs_actions *later)
{
	struct lvs_actions actions = { NULL, 0, 0 };
	int r, applied = 0;

	ev->now_ms = lvs_now_ms();
	ev->wall_ms = lvs_wall_ms();
	r = lvs_core_step(l->core, ev, &actions, l->notes);
	if (r == -ENOMEM)
		clu_log(CLU_ERR, "an event could not be handled: %s; it is tried again with the next one", strerror(-r));
	/* Notes first: a nested event's notes come after those of its cause. */
	for (unsigned i = 0; i < clu_out_count(l->notes); i++)
		clu_log_note(clu_out_get(l->notes, i), clu_clock_us(CLOCK_REALTIME));
	if (clu_out_count(l->notes))
		lvsd_changed(l);
	clu_out_reset(l->notes);
	for (unsigned i = 0; i < actions.n; i++) {
		if (actions.list[i].type == LVS_ACT_APPLY)
			applied = apply_table(l);
		else if (actions.list[i].type == LVS_ACT_CANCEL)
			lvs_checks_cancel(l->checks, actions.list[i].id);
		else if (actions.list[i].type == LVS_ACT_NOTIFY && !l->in_standby)
			lvsd_notify_add(l->notify, actions.list[i].command, &actions.list[i].addr, actions.list[i].port);
	}
	forget(l, &actions);
	if (later)
		*later = actions;
	else
		lvsd_start_checks(l, &actions);
	if (ev->type == LVS_EV_CHECK && ev->u.check.more)
		return r;
	lvsd_timer_set(l, &l->core_timer, lvs_core_deadline(l->core), on_core_timer);
	/* From the loop: a router that is starting or refusing a file has nothing to tell yet. */
	if (lvs_core_states_version(l->core) != l->states_version)
		lvsd_timer_set(l, &l->states_timer, ev->now_ms, lvsd_handover_publish);
	return r < 0 ? r : applied;
}

static void on_check_end(void *ctx, uint64_t id, bool ok, const char *why)
{
	struct lvsd *l = ctx;
	struct lvs_event ev = { .type = LVS_EV_CHECK, .u.check = { id, ok, why, lvs_checks_more(l->checks) } };

	(void)lvsd_feed(l, &ev, NULL);
}

int lvsd_load(const struct lvsd_opts *o, struct lvs_conf **ret, struct clu_buf *errs, struct clu_buf *warns)
{
	struct lvs_conf *conf;
	int r = lvs_conf_load(o->conf_file, o->is_inline, &conf, errs, warns);

	if (r < 0)
		return r;
	if (lvs_conf_check(o->conf_file, conf, errs, warns)) {
		lvs_conf_free(conf);
		return -EINVAL;
	}
	*ret = conf;
	return 0;
}

/* ------------------------------------------------------------------ start and end */

/* Takes away what the record names. d == NULL: this kernel has no such director, and so no services either. */
static int take_down(const char *name, const struct lvsd_record *rec, struct lvsd_addrs *addrs, struct lvs_director *d,
	struct clu_buf *why)
{
	struct lvs_marks *marks = rec->marks ? lvs_marks_new(name) : NULL;
	int a = lvsd_addrs_down(addrs, why), t, m;

	if (d && rec->sync)
		lvsd_handover_leave(name, d, &rec->services, rec->sync);
	t = d ? d->ops->clear(d, &rec->services, why) : 0;
	m = marks ? lvs_marks_clear(marks, why) : rec->marks ? -ENOMEM
							     : 0;
	lvs_marks_free(marks);
	/* What could not be taken away stays on record for --stop. */
	if (a >= 0 && t >= 0 && m >= 0)
		lvsd_file_remove(name, LVSD_STATE);
	return a < 0 ? a : t < 0 ? t
				 : m;
}

static int read_record(const struct lvsd_opts *o, struct lvsd_record *ret, struct clu_buf *why)
{
	int r = lvsd_state_read(o->name, ret);

	if (r < 0 && r != -ENOENT)
		clu_buf_printf(why, "the record of what lvsd \"%s\" set up cannot be read: %s; look at ip addr and nft list"
				    " ruleset, remove what is left and the record\n",
			o->name, strerror(-r));
	return r;
}

int lvsd_clean(const struct lvsd_opts *o, struct clu_buf *why)
{
	struct lvs_director *director = NULL;
	struct lvsd_addrs *addrs;
	struct lvsd_record rec;
	int r = read_record(o, &rec, why);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	addrs = lvsd_addrs_new(NULL, why);
	r = addrs ? lvsd_addrs_adopt(addrs, rec.addresses, why) : -ENOMEM;
	if (r >= 0)
		r = lvs_director_open(rec.director, o->name, &director, why);
	if (r >= 0 || r == -ENOENT)
		r = take_down(o->name, &rec, addrs, director, why);
	else if (addrs)
		(void)lvsd_addrs_down(addrs, why);
	if (director)
		director->ops->close(director);
	lvsd_addrs_free(addrs);
	lvsd_record_done(&rec);
	return r;
}

static bool is_served_by(const char *router, const char *service)
{
	json_t *status = NULL, *virtuals;
	bool served = false;

	(void)lvsd_ask(router, "status", LVSD_CLIENT_MS, &status); /* one that is dead must not hinder a start */
	virtuals = json_object_get(status, "virtuals");
	for (size_t i = 0; i < json_array_size(virtuals); i++) {
		const char *its = json_string_value(json_object_get(json_array_get(virtuals, i), "service"));

		served |= its && !strcmp(its, service);
	}
	json_decref(status);
	return served;
}

/* A record also names services that were removed, so its router has the last word. */
static int refuse_shared_service(const char *name, const struct lvs_table *own, struct clu_buf *why)
{
	json_t *others = lvsd_run_others(name);
	char text[LVS_SVC_TEXT];
	int r = 0;

	for (size_t i = 0; !r && i < json_array_size(others); i++) {
		const char *other = json_string_value(json_array_get(others, i));
		struct lvsd_record rec;

		(void)lvsd_state_read(other, &rec);
		for (unsigned k = 0; !r && k < own->n_svcs; k++) {
			if (lvs_table_find(&rec.services, &own->svcs[k]) &&
				is_served_by(other, lvs_svc_text(&own->svcs[k], text)))
				r = -EADDRINUSE;
		}
		if (r < 0)
			clu_buf_printf(why, "the router \"%s\" already serves %s on this node; to reach that router, add --name=%s\n",
				other, text, other);
		lvsd_record_done(&rec);
	}
	json_decref(others);
	return r;
}

/* Takes over what a killed lvsd has left: the kernel has gone on forwarding. 1: there was something; 0; negative errno. */
static int adopt(struct lvsd *l, const struct lvs_conf *conf, struct clu_buf *why)
{
	struct lvs_table known = { NULL, 0 }, found = { NULL, 0 };
	struct lvs_event ev = { .type = LVS_EV_KERNEL, .u.kernel = &found };
	struct lvsd_record rec;
	int r = read_record(l->opts, &rec, why);
	bool left = r >= 0 && !strcmp(rec.director, l->director->ops->name);

	if (r >= 0 && !left)
		r = lvsd_clean(l->opts, why);
	if (left) {
		r = lvsd_addrs_adopt(l->addrs, rec.addresses, why);
		l->has_marks = rec.marks;
	}
	if (r >= 0 || r == -ENOENT)
		r = lvs_conf_table(conf, &known);
	if (r >= 0 && !left)
		r = refuse_shared_service(l->opts->name, &known, why);
	for (unsigned i = 0; left && r >= 0 && i < rec.services.n_svcs; i++)
		r = lvs_table_add(&known, &rec.services.svcs[i]) ? 0 : -ENOMEM;
	if (r >= 0 && (r = l->director->ops->read(l->director, &known, false, &found, why)) < 0)
		clu_buf_str(why, "\n");
	if (r >= 0)
		r = lvsd_feed(l, &ev, NULL);
	lvs_table_done(&known);
	lvs_table_done(&found);
	lvsd_record_done(&rec);
	return r < 0 ? r : left;
}

static int make_parts(struct lvsd *l, struct clu_buf *why)
{
	l->core = lvs_core_new();
	l->notes = clu_out_new();
	l->marks = lvs_marks_new(l->opts->name);
	l->checks = lvs_checks_new(l->loop, on_check_end, l);
	l->addrs = lvsd_addrs_new(l->loop, why);
	if (l->addrs && l->short_probe)
		lvsd_addrs_shorten_probe(l->addrs);
	l->lookup = lvsd_lookup_new(l->loop, lvsd_on_names, l);
	l->notify = lvsd_notify_new(l->loop);
	return l->core && l->notes && l->marks && l->checks && l->addrs && l->lookup && l->notify ? 0 : -ENOMEM;
}

int lvsd_set_up(struct lvsd *l, struct clu_buf *why)
{
	struct clu_buf warns = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	int r, adopted = 0;

	l->digest = lvsd_file_digest(l->opts->conf_file);
	r = lvsd_load(l->opts, &conf, why, &warns);
	if (!l->in_standby)
		lvsd_log_lines(CLU_WARNING, clu_buf_text(&warns));
	clu_buf_free(&warns);
	if (r >= 0)
		r = make_parts(l, why);
	if (r >= 0)
		r = lvsd_lookup_want(l->lookup, conf);
	if (r >= 0) {
		lvsd_lookup_wait(l->lookup, START_NAMES_MS);
		lvs_names_fill(lvsd_lookup_names(l->lookup), conf);
	}
	if (r >= 0 && !l->director)
		r = lvs_director_open(l->opts->director, l->opts->name, &l->director, why);
	if (r >= 0)
		r = adopted = adopt(l, conf, why);
	if (r >= 0)
		r = lvsd_admit(l, l->opts->conf_file, conf, why);
	if (r < 0) {
		lvs_conf_free(conf);
		return r;
	}
	lvsd_handover_inherit(l, conf, adopted, why);
	return lvsd_commit_first(l, conf, why);
}

int lvsd_begin(struct lvsd *l, struct clu_buf *why)
{
	char path[PATH_MAX];
	int r = lvsd_set_up(l, why);

	if (r >= 0)
		r = lvsd_run_path(l->opts->name, LVSD_SOCKET, path);
	if (r >= 0)
		r = lvsd_server_new(l->loop, path, lvsd_answer, l, &l->server, why);
	return r < 0 ? r : lvsd_watch_begin(l, why);
}

void lvsd_end(struct lvsd *l, bool served)
{
	struct clu_buf why = CLU_BUF_INIT;

	lvsd_watch_end(l);
	lvsd_handover_end_replay(l);
	l->checks = lvs_checks_free(l->checks);
	if (served)
		lvsd_handover_publish(l);
	if (l->director && lvs_core_conf(l->core)) {
		/* A router that never served has nothing to hand over. */
		struct lvsd_record rec = {
			.services = *lvs_core_have(l->core),
			.marks = l->has_marks,
			.sync = served ? l->peers.settings : NULL,
		};

		if (!served && l->peers.settings && l->director->ops->sync)
			(void)l->director->ops->sync(l->director, LVS_SYNC_MASTER, NULL, 0, NULL);
		(void)take_down(l->opts->name, &rec, l->addrs, l->director, &why);
		lvsd_log_lines(CLU_ERR, clu_buf_text(&why));
	}
	clu_buf_free(&why);
	lvsd_server_free(l->server);
	lvsd_notify_free(l->notify);
	lvsd_peers_close(&l->peers);
	lvs_conf_free(l->next);
	lvsd_lookup_free(l->lookup);
	lvsd_addrs_free(l->addrs);
	lvs_marks_free(l->marks);
	if (l->director)
		l->director->ops->close(l->director);
	lvs_core_free(l->core);
	clu_out_free(l->notes);
	free(l->reload_error);
	clu_buf_free(&l->reload_warnings);
}
