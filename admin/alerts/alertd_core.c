/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alertd_core.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "admin_json.h"
#include "alert_message.h"
#include "clu_out.h"
#include "clu_table.h"
#include "problems.h"

#define COLLECT_EVERY_MS 5000u
#define COLLECT_LIMIT_MS 60000u
#define DEFAULT_DELAY_S 15
#define RETRY_MS 30000u /* until this member tries the same recipient again */
#define MAX_LIST_BYTES 16384 /* curl 7 takes 100 KiB in a line of its configuration */
#define MAX_DELIVERIES 8 /* at once */
#define COLLECTOR ((uint64_t)MAX_DELIVERIES + 1) /* the id of that child; a delivery has its slot + 1 */

struct delivery {
	json_t *message; /* "delivered", until the result has come back from the group; NULL: the slot is free */
	bool runs;
};

struct alertd {
	const char *const *collector;
	struct clu_conf *conf;
	uint32_t self, members[CLU_MAX_NODES];
	unsigned n_members;
	uint64_t now_ms, wall_us;
	struct clu_out *out;
	/* Replicated: {"reports": {NODEID: report}, "recipients": {NAME: {"told": {KEY: finding}, "turn": N, "error": TEXT}}} */
	json_t *shared;
	json_t *listed; /* {KEY: finding} of all reports */
	json_t *changed_ms; /* {KEY: when it entered or left `listed`}, until the delay has passed */
	json_t *retry_ms; /* {NAME: when} */
	uint64_t complete_ms; /* since when some report covers the cluster; CLU_NEVER: none does */
	struct delivery deliveries[MAX_DELIVERIES];
	uint64_t collect_ms;
	bool collects, collector_fails;
};

static const struct clu_node *settings(const struct alertd *a)
{
	return a->conf ? clu_node_child(clu_conf_root(a->conf), "alerts") : NULL;
}

static uint64_t delay_ms(const struct alertd *a)
{
	const char *delay = clu_node_attr(settings(a), "delay");

	return (delay ? strtoull(delay, NULL, 10) : DEFAULT_DELAY_S) * 1000;
}

/* Makes it if need be. */
static json_t *object_in(json_t *parent, const char *key)
{
	if (!json_is_object(GET(parent, key)))
		json_object_set_new(parent, key, json_object());
	return GET(parent, key);
}

static const char *id_text(uint32_t nodeid, char ret[12])
{
	snprintf(ret, 12, "%u", nodeid);
	return ret;
}

static void send_json(struct alertd *a, const json_t *message)
{
	struct clu_buf text = CLU_BUF_INIT;

	if (alert_dump(message, &text) == 0)
		clu_out_send(a->out, text.data, text.len);
	else
		clu_out_fatal(a->out, 1, "out of memory");
	clu_buf_free(&text);
}

/* ---- the list of the cluster ---- */

static void stamp_missing(struct alertd *a, json_t *of, const json_t *in)
{
	const char *key;
	json_t *f;

	json_object_foreach(of, key, f)
		if (!GET(in, key))
			json_object_set_new(a->changed_ms, key, json_integer((json_int_t)a->now_ms));
}

/* Also drops the reports of former members. */
static void merge_reports(struct alertd *a)
{
	json_t *listed = json_object(), *reports = json_object(), *f;
	bool complete = false;
	char id[12];

	for (unsigned i = 0; i < a->n_members; i++) {
		json_t *report = GET(GET(a->shared, "reports"), id_text(a->members[i], id));

		json_object_set(reports, id, report);
		complete = complete || is_set(report, "complete");
		EACH(f, GET(report, "problems"))
			if (alert_rank(f) > alert_rank(GET(listed, text_of(f, "key"))))
				json_object_set(listed, text_of(f, "key"), f);
	}
	stamp_missing(a, listed, a->listed);
	stamp_missing(a, a->listed, listed);
	json_object_set_new(a->shared, "reports", reports);
	json_decref(a->listed);
	a->listed = listed;
	a->complete_ms = complete ? MIN(a->complete_ms, a->now_ms) : CLU_NEVER;
}

static void forget_settled(struct alertd *a)
{
	const char *key;
	json_t *since;
	void *next;

	json_object_foreach_safe(a->changed_ms, next, key, since)
		if (a->now_ms >= (uint64_t)json_integer_value(since) + delay_ms(a))
			json_object_del(a->changed_ms, key);
}

/* ---- deliveries ---- */

static bool is_untold(const json_t *f, const json_t *told)
{
	return alert_rank(f) > alert_rank(GET(told, text_of(f, "key")));
}

static const char *cause_of(const json_t *f)
{
	return text_of(f, GET(f, "caused_by") ? "caused_by" : "key");
}

/* A problem that is due takes its cause and the other consequences along, so that one cause makes one alert. */
static json_t *find_new(const struct alertd *a, const struct clu_node *to, const json_t *told)
{
	json_t *list = json_array(), *causes = json_object(), *f;
	const char *key;

	json_object_foreach(a->listed, key, f)
		if (alert_is_wanted(to, f) && is_untold(f, told) && !GET(a->changed_ms, key))
			json_object_set(causes, cause_of(f), json_true());
	json_object_foreach(a->listed, key, f)
		if (GET(causes, key) || (GET(causes, cause_of(f)) && alert_is_wanted(to, f) && is_untold(f, told)))
			json_array_append(list, f);
	json_decref(causes);
	return list;
}

/* Without quorum, or while a daemon hangs, problems leave the list only because nobody sees them. */
static json_t *find_cleared(const struct alertd *a, json_t *told)
{
	json_t *list = json_array(), *f;
	const char *key;

	if (a->complete_ms == CLU_NEVER || a->now_ms < a->complete_ms + delay_ms(a) ||
		json_object_size(GET(a->shared, "reports")) < a->n_members)
		return list;
	json_object_foreach(told, key, f)
		if (!GET(a->listed, key) && !GET(a->changed_ms, key))
			json_array_append(list, f);
	return list;
}

/* The rest follows in the next alert. Two always fit: a cause that was told before, and a new consequence. */
static json_t *first_part(json_t *list)
{
	json_t *groups = problems_by_cause(list), *group, *f;
	size_t bytes = 0;

	json_array_clear(list);
	EACH(group, groups)
		EACH(f, group)
			if ((bytes += json_dumpb(f, NULL, 0, JSON_ENSURE_ASCII)) <= MAX_LIST_BYTES || json_array_size(list) < 2)
				json_array_append(list, f);
	json_decref(groups);
	return list;
}

/* name "": a free slot. */
static struct delivery *delivery_to(struct alertd *a, const char *name)
{
	for (struct delivery *d = a->deliveries; d < a->deliveries + MAX_DELIVERIES; d++)
		if (text_is(d->message, "to", name))
			return d;
	return NULL;
}

static void drop_delivery(struct delivery *d)
{
	json_decref(d->message);
	*d = (struct delivery){ 0 };
}

static void run_delivery(struct alertd *a, const struct clu_node *to, struct delivery *d)
{
	const char *node = clu_conf_node_name(a->conf, a->self);
	const struct alert alert = { clu_conf_cluster_name(a->conf), node ? node : "unknown", (time_t)(a->wall_us / 1000000),
		GET(d->message, "new"), GET(d->message, "cleared") };
	struct alert_command c;
	struct clu_run run = { .id = (uint64_t)(d - a->deliveries) + 1, .argv = c.argv, .deadline_ms = ALERT_LIMIT_S * 1000 };
	int r = alert_command(to, &alert, &c);

	run.input = c.input.data;
	run.input_len = c.input.len;
	if (r < 0)
		clu_out_fatal(a->out, 1, "out of memory");
	else
		clu_out_run(a->out, &run);
	d->runs = true;
	clu_buf_free(&c.input);
}

static void deliver(struct alertd *a, const struct clu_node *to)
{
	const char *name = alert_recipient_name(to);
	const json_t *record = GET(GET(a->shared, "recipients"), name);
	struct delivery *d = delivery_to(a, "");

	if (a->members[(uint64_t)number_of(record, "turn") % a->n_members] != a->self || !d || delivery_to(a, name) ||
		a->now_ms < (uint64_t)number_of(a->retry_ms, name))
		return;
	d->message = json_pack("{s:s, s:s, s:o, s:o}", "verb", "delivered", "to", name,
		"new", first_part(find_new(a, to, GET(record, "told"))),
		"cleared", first_part(find_cleared(a, GET(record, "told"))));
	if (json_array_size(GET(d->message, "new")) || json_array_size(GET(d->message, "cleared")))
		run_delivery(a, to, d);
	else
		drop_delivery(d);
}

static void explain_child(const struct clu_child_end *e, struct clu_buf *ret)
{
	if (e->start_error)
		clu_buf_printf(ret, "its program cannot be run: %s", strerror(-e->start_error));
	else if (e->timed_out)
		clu_buf_printf(ret, "no answer within %u s", e->ran_ms / 1000);
	else if (*e->tail)
		clu_buf_append(ret, e->tail, strcspn(e->tail, "\n"));
	else
		clu_buf_printf(ret, "its program has ended with code %d", e->exit_code);
}

static void on_delivery_end(struct alertd *a, struct delivery *d, const char *error)
{
	const char *name = text_of(d->message, "to");

	d->runs = false;
	clu_out_note(a->out, error ? CLU_ERR : CLU_NOTICE, "alert.delivery", name, "", error ? "failed" : "delivered",
		error ? error : "the alert was accepted", "new=%zu cleared=%zu", json_array_size(GET(d->message, "new")),
		json_array_size(GET(d->message, "cleared")));
	if (error) {
		json_object_set_new(a->retry_ms, name, json_integer((json_int_t)(a->now_ms + RETRY_MS)));
		json_object_update_new(d->message,
			json_pack("{s:s, s:o, s:[], s:[]}", "verb", "failed", "error", clu_json_text(error), "new", "cleared"));
	}
	send_json(a, d->message);
}

static void on_child(struct alertd *a, const struct clu_child_end *e)
{
	bool failed = e->start_error || e->timed_out || e->exit_code;
	struct clu_buf why = CLU_BUF_INIT;

	explain_child(e, &why);
	if (e->id != COLLECTOR) {
		on_delivery_end(a, &a->deliveries[e->id - 1], failed ? clu_buf_text(&why) : NULL);
	} else {
		if (failed && !a->collector_fails)
			clu_out_note(a->out, CLU_ERR, "alert.collect", "problems", "", "unknown", clu_buf_text(&why), NULL);
		a->collects = false;
		a->collector_fails = failed;
	}
	clu_buf_free(&why);
}

/* ---- the group ---- */

static void apply_result(struct alertd *a, uint32_t from, const json_t *m)
{
	json_t *record = object_in(object_in(a->shared, "recipients"), text_of(m, "to")), *told = object_in(record, "told"), *f;
	struct delivery *d = from == a->self ? delivery_to(a, text_of(m, "to")) : NULL;

	EACH(f, GET(m, "new"))
		json_object_set(told, text_of(f, "key"), f);
	EACH(f, GET(m, "cleared"))
		json_object_del(told, text_of(f, "key"));
	json_object_set_new(record, "error", json_string(text_of(m, "error")));
	if (text_is(m, "verb", "failed"))
		json_object_set_new(record, "turn", json_integer((uint32_t)number_of(record, "turn") + 1));
	if (d && !d->runs)
		drop_delivery(d);
}

static void on_message(struct alertd *a, const struct clu_message *message)
{
	json_t *m = json_loadb(message->data, message->len, 0, NULL);
	char id[12];

	if (text_is(m, "verb", "report")) {
		json_object_set(object_in(a->shared, "reports"), id_text(message->from, id), m);
		merge_reports(a);
	} else if (text_is(m, "verb", "delivered") || text_is(m, "verb", "failed")) {
		apply_result(a, message->from, m);
	}
	json_decref(m);
}

/* A view follows. */
static int on_state(struct alertd *a, const struct clu_message *state)
{
	json_t *shared = state->len ? json_loadb(state->data, state->len, 0, NULL) : json_object();

	if (!shared)
		return -EBADMSG;
	json_decref(a->shared);
	a->shared = shared;
	a->n_members = 0;
	a->complete_ms = CLU_NEVER;
	return 0;
}

/* A result counts only once it has come back, and a merge drops messages. A repeated one does no harm. */
static void on_view(struct alertd *a, const struct clu_view *v)
{
	for (a->n_members = 0; a->n_members < v->n_members; a->n_members++)
		a->members[a->n_members] = v->members[a->n_members].nodeid;
	merge_reports(a);
	for (const struct delivery *d = a->deliveries; d < a->deliveries + MAX_DELIVERIES; d++)
		if (d->message && !d->runs)
			send_json(a, d->message);
}

/* ---- requests ---- */

static int write_status(const struct alertd *a, struct clu_buf *ret)
{
	json_t *failing = json_array();
	int r;

	for (const struct clu_node *to = clu_node_child(settings(a), NULL); to; to = clu_node_next(to, NULL)) {
		const char *name = alert_recipient_name(to), *error = text_of(GET(GET(a->shared, "recipients"), name), "error");

		if (*error)
			json_array_append_new(failing, json_pack("{s:s, s:s}", "name", name, "error", error));
	}
	r = alert_dump(failing, ret);
	json_decref(failing);
	return r;
}

static void on_request(struct alertd *a, const struct clu_request *request)
{
	json_t *q = json_loadb(request->data, request->len, 0, NULL);
	struct clu_buf answer = CLU_BUF_INIT;
	char id[12];
	int r = 0;

	if (text_is(q, "verb", "status"))
		r = write_status(a, &answer);
	else if (!text_is(q, "verb", "report") || json_array_size(GET(q, "problems")) > ALERTD_MAX_PROBLEMS)
		r = -EINVAL;
	else if (!request->admin)
		r = -EPERM;
	else if (a->n_members && !json_equal(q, GET(GET(a->shared, "reports"), id_text(a->self, id))))
		send_json(a, q);
	clu_out_reply(a->out, request->client, r, answer.data, answer.len);
	clu_buf_free(&answer);
	json_decref(q);
}

/* ---- the core ---- */

static uint64_t deadline(const void *core)
{
	const struct alertd *a = core;

	return a->n_members && settings(a) ? a->collect_ms : CLU_NEVER;
}

static void progress(struct alertd *a)
{
	forget_settled(a);
	for (const struct clu_node *to = clu_node_child(settings(a), NULL); to && a->n_members; to = clu_node_next(to, NULL))
		deliver(a, to);
	if (a->now_ms < deadline(a))
		return;
	if (!a->collects)
		clu_out_run(a->out, &(struct clu_run){ .id = COLLECTOR, .argv = a->collector, .deadline_ms = COLLECT_LIMIT_MS });
	a->collects = true;
	a->collect_ms = a->now_ms + COLLECT_EVERY_MS;
}

static int apply_event(struct alertd *a, const struct clu_event *ev)
{
	if (ev->type == CLU_EV_START) {
		a->self = ev->u.start.nodeid;
	} else if (ev->type == CLU_EV_VIEW) {
		on_view(a, &ev->u.view);
	} else if (ev->type == CLU_EV_MESSAGE) {
		on_message(a, &ev->u.message);
	} else if (ev->type == CLU_EV_REQUEST) {
		on_request(a, &ev->u.request);
	} else if (ev->type == CLU_EV_CHILD) {
		on_child(a, &ev->u.child);
	} else if (ev->type == CLU_EV_CONFIG) {
		clu_conf_unref(a->conf);
		a->conf = clu_conf_ref((struct clu_conf *)ev->u.config.conf);
		json_object_clear(a->retry_ms);
	}
	return ev->type == CLU_EV_STATE ? on_state(a, &ev->u.state) : 0;
}

static int step(void *core, const struct clu_event *ev, struct clu_out *out)
{
	struct alertd *a = core;
	int r;

	a->now_ms = ev->now_ms;
	a->wall_us = ev->wall_us;
	a->out = out;
	r = apply_event(a, ev);
	if (ev->type == CLU_EV_SHUTDOWN || (ev->type == CLU_EV_PEER && ev->u.peer.kind == CLU_PEER_COROSYNC && !ev->u.peer.up))
		clu_out_exit(out);
	else if (!r)
		progress(a);
	return r ? r : clu_out_error(out);
}

static int snapshot(const void *core, struct clu_buf *ret)
{
	return alert_dump(((const struct alertd *)core)->shared, ret);
}

/* A node that has just started must not make the others repeat their alerts. */
static uint32_t weight(const void *core)
{
	return json_object_size(GET(((const struct alertd *)core)->shared, "recipients")) != 0;
}

static void dump(const void *core, struct clu_buf *ret)
{
	clu_buf_str(ret, snapshot(core, ret) < 0 ? "out of memory\n" : "\n");
}

const struct clu_core_ops alertd_core_ops = {
	.name = ALERTD_NAME,
	.proto_min = 1,
	.proto_max = 1,
	.step = step,
	.deadline = deadline,
	.snapshot = snapshot,
	.weight = weight,
	.dump = dump,
};

void *alertd_core_new(const char *const *collector)
{
	struct alertd *a = malloc(sizeof(*a));

	if (!a)
		return NULL;
	*a = (struct alertd){ .collector = collector, .complete_ms = CLU_NEVER };
	a->shared = json_object();
	a->changed_ms = json_object();
	a->retry_ms = json_object();
	if (a->shared && a->changed_ms && a->retry_ms)
		return a;
	alertd_core_free(a);
	return NULL;
}

void alertd_core_free(void *core)
{
	struct alertd *a = core;

	if (!a)
		return;
	for (unsigned i = 0; i < MAX_DELIVERIES; i++)
		drop_delivery(&a->deliveries[i]);
	json_decref(a->shared);
	json_decref(a->listed);
	json_decref(a->changed_ms);
	json_decref(a->retry_ms);
	clu_conf_unref(a->conf);
	free(a);
}
