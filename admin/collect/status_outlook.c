/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <poll.h>

#include "ccsd.pb-c.h"
#include "clu_client.h"
#include "clu_clock.h"
#include "clu_fence_plan.h"
#include "clu_preflight.h"
#include "clu_table.h"
#include "clu_votes.h"
#include "problems_parts.h"
#include "rgmanager.pb-c.h"
#include "status_parts.h"

#define RECHECK_MS 5000 /* then the earlier results are shown, marked as "unanswered" */
#define REHEARSAL_MS 1000 /* the same before a rehearsal */
#define POLL_MS 20

static Hawser__RgAnswer *ask(struct clu_client *c, const char *verb, uint32_t nodeid)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	struct clu_buf answer = CLU_BUF_INIT;
	Hawser__RgAnswer *a = NULL;
	uint8_t bytes[64];

	q.verb = (char *)verb;
	q.target = nodeid;
	if (clu_client_call(c, bytes, hawser__rg_request__pack(&q, bytes), CLU_CLIENT_DEADLINE_MS, &answer) == 0)
		a = hawser__rg_answer__unpack(NULL, answer.len, (const uint8_t *)clu_buf_text(&answer));
	clu_buf_free(&answer);
	return a;
}

static void drop(Hawser__RgAnswer *a)
{
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
}

/* NULL for 0. */
static json_t *name_of(const Hawser__RgOutlook *o, uint32_t nodeid)
{
	for (size_t i = 0; i < o->n_nodes; i++)
		if (o->nodes[i]->nodeid == nodeid)
			return clu_json_text(o->nodes[i]->name);
	return NULL;
}

static json_t *fates_json(const Hawser__RgOutlook *o, const Hawser__RgAnswer *a)
{
	json_t *all = json_array();

	for (size_t i = 0; i < a->n_fates; i++) {
		const Hawser__RgFate *f = a->fates[i];

		json_array_append_new(all,
			json_pack("{s:o, s:o?, s:o?, s:o, s:b, s:b}", "service", clu_json_text(f->svc), "from",
				name_of(o, f->from), "to", name_of(o, f->to), "why", clu_json_text(f->why), "expected",
				f->expected, "proven", f->proven));
	}
	return all;
}

/* NULL: ccsd does not tell. */
static struct clu_conf *conf_in_force(void)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	Hawser__CcsdAnswer *a = NULL;
	int r;

	q.verb = (char *)"view";
	q.force = true;
	r = clu_client_once_pb("ccsd", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__ccsd_answer__descriptor,
		(ProtobufCMessage **)&a);
	if (r == 0 && a && clu_conf_parse(a->document.data, a->document.len, "cluster.conf", &conf, &errs) != 0)
		conf = NULL;
	if (a)
		hawser__ccsd_answer__free_unpacked(a, NULL);
	clu_buf_free(&errs);
	return conf;
}

/* By the version in force; 0: not known. */
static uint32_t tie_winner(void)
{
	struct clu_conf *conf = conf_in_force();
	struct clu_votes votes = { 0 };

	if (conf)
		clu_votes_read(conf, &votes);
	clu_conf_unref(conf);
	return votes.tie_winner;
}

static bool has_watchdog_method(struct clu_conf *conf, const char *node)
{
	struct fence_plan *plan = NULL;
	bool found = false;

	if (fence_plan_build(conf, node, FENCE_PLAN_FENCE, 0, &plan) < 0)
		return false;
	for (const struct fence_method *m = plan->methods; m < plan->methods + plan->n_methods; m++)
		found |= !m->error && m->cuts == FENCE_CUTS_WATCHDOG;
	fence_plan_free(plan);
	return found;
}

json_t *status_mark_unarmed(json_t *fence)
{
	bool armed = false, unarmed = false;
	struct clu_conf *conf;
	json_t *node;

	EACH(node, GET(fence, "nodes")) {
		armed |= GET(node, "watchdog_ms") != NULL;
		unarmed |= is_set(node, "member") && !GET(node, "watchdog_ms");
	}
	/* If none is armed, this node reports its own. */
	conf = armed && unarmed ? conf_in_force() : NULL;
	EACH(node, GET(fence, "nodes"))
		if (conf && is_set(node, "member") && !GET(node, "watchdog_ms") && has_watchdog_method(conf, text_of(node, "name")))
			json_object_set_new(node, "watchdog_unarmed", json_true());
	clu_conf_unref(conf);
	return fence;
}

/* Of a finding that is no lack of the node; else NULL. */
static const char *harm_of(const Hawser__RgFinding *f)
{
	switch (f->answer) {
	case CLU_A_LOOPBACK:
		return "unreachable";
	case CLU_A_DEAD_LINK:
		return "dead-link";
	case CLU_A_COVERS:
		return "covers";
	case CLU_A_READ:
		return "would-cover";
	case CLU_A_FULL:
		return "disk-full";
	case CLU_A_OTHER_MOUNT:
		return "cannot-stop";
	case CLU_A_FORMER_UNIT:
		return "former-unit";
	case CLU_A_FORMER_DISK:
		return "former-disk";
	case CLU_A_UNGUARDED:
		return "disk-unguarded";
	default:
		return NULL;
	}
}

static json_t *findings_json(const Hawser__RgOutlook *o)
{
	json_t *findings = json_array();

	for (size_t i = 0; i < o->n_findings; i++) {
		const Hawser__RgFinding *f = o->findings[i];

		json_array_append_new(findings,
			json_pack("{s:o, s:o?, s:o, s:o, s:o, s:o*, s:o*, s:s*}", "service", clu_json_text(f->svc), "node",
				name_of(o, f->nodeid), "why", clu_json_text(f->why), "remedy", clu_json_text(f->remedy), "file",
				clu_json_text(f->file), "differs_from", name_of(o, f->differs_from),
				"at_boot", f->at_boot ? json_true() : NULL, "harm", harm_of(f)));
	}
	return findings;
}

static json_t *outlook_json(struct clu_client *c, const Hawser__RgOutlook *o)
{
	json_t *nodes = json_array(), *findings = findings_json(o), *given_up = json_array();
	bool answers = true;

	for (size_t i = 0; i < o->n_nodes; i++) {
		const Hawser__RgOutlookNode *n = o->nodes[i];
		Hawser__RgAnswer *loss = answers ? ask(c, "loss", n->nodeid) : NULL;

		json_array_append_new(nodes,
			json_pack("{s:o, s:b, s:b, s:b, s:o?}", "name", clu_json_text(n->name), "checked", n->checked,
				"has_fence_method", n->has_fence_method, "unhealthy", n->avoided, "fates",
				loss ? fates_json(o, loss) : NULL));
		answers = loss != NULL;
		drop(loss);
	}
	for (size_t i = 0; i < o->n_given_up; i++)
		json_array_append_new(given_up, clu_json_text(o->given_up[i]));
	return json_pack("{s:o, s:o, s:o, s:b, s:b, s:I, s:b, s:I, s:b}", "nodes", nodes, "findings", findings,
		"given_up", given_up, "maintenance_steady", o->maintenance_steady, "maintenance_ends", o->maintenance_ends,
		"maintenance_since", (json_int_t)(o->maintenance_us / 1000000), "tie_breaker", o->tie_breaker, "tie_winner",
		(json_int_t)(o->tie_breaker ? tie_winner() : 0), "locked", o->locked);
}

/* Has every member check now, and waits for the results. */
static Hawser__RgAnswer *check_again(struct clu_client *c, unsigned deadline_ms)
{
	uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + deadline_ms;
	Hawser__RgAnswer *a = ask(c, "preflight", 0);

	while (a && a->outlook && a->outlook->pending && clu_clock_ms(CLOCK_MONOTONIC) < until_ms) {
		drop(a);
		(void)poll(NULL, 0, POLL_MS);
		a = ask(c, "outlook", 0);
	}
	return a;
}

Hawser__RgAnswer *status_applied(void)
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + REHEARSAL_MS;
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	struct clu_conf *conf = conf_in_force();
	Hawser__RgAnswer *a = NULL;

	q.verb = (char *)"applied";
	q.version = conf ? clu_conf_version(conf) : 0;
	clu_conf_unref(conf);
	do {
		if (a)
			(void)poll(NULL, 0, POLL_MS);
		drop(a);
		a = NULL;
		(void)clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor,
			(ProtobufCMessage **)&a);
	} while (a && !a->done && clu_clock_ms(CLOCK_MONOTONIC) < until_ms);
	return a;
}

static bool services_are_changing(void)
{
	Hawser__RgAnswer *a = status_applied();
	const bool changing = a && !a->done;

	drop(a);
	return changing;
}

json_t *status_outlook(bool recheck)
{
	const bool changing = recheck && services_are_changing();
	struct clu_client *c = NULL;
	Hawser__RgAnswer *a;
	json_t *result;

	if (clu_client_connect("rgmanager", CLU_CLIENT_DEADLINE_MS, 0, &c) < 0)
		return json_null();
	a = recheck ? check_again(c, RECHECK_MS) : ask(c, "outlook", 0);
	result = a && a->outlook ? outlook_json(c, a->outlook) : json_null();
	if (recheck && a && a->outlook && a->outlook->pending)
		json_object_set_new(result, "unanswered", json_true());
	if (changing)
		json_object_set_new(result, "changing", json_true());
	drop(a);
	clu_client_close(c);
	return result;
}

json_t *status_findings(void)
{
	struct clu_client *c = NULL;
	Hawser__RgAnswer *a = NULL;
	json_t *findings;

	if (clu_client_connect("rgmanager", CLU_CLIENT_DEADLINE_MS, 0, &c) == 0)
		a = check_again(c, REHEARSAL_MS);
	findings = a && a->outlook ? findings_json(a->outlook) : json_array();
	drop(a);
	clu_client_close(c);
	return findings;
}

bool status_start_would_fail(const json_t *findings, const char *service, const char *node, struct clu_buf *ret)
{
	const json_t *f, *worst = NULL;

	/* A start that fails matters more than a dead link. */
	EACH(f, findings)
		if (text_is(f, "service", service) && text_is(f, "node", node) && !*text_of(f, "file") &&
			(!worst || (text_is(worst, "harm", "dead-link") && !text_is(f, "harm", "dead-link"))))
			worst = f;
	if (worst)
		clu_buf_printf(ret, "%s would %s on %s: %s; %s", service,
			text_is(worst, "harm", "dead-link") ? "be out of its clients' reach" : "fail to start", node,
			text_of(worst, "why"), text_of(worst, "remedy"));
	return worst != NULL;
}
