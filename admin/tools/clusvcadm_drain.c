/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusvcadm_drain.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "clusvcadm_dry.h"
#include "clusvcadm_run.h"
#include "cman_votes.h"
#include "rg_core.h"
#include "rg_life.h"
#include "rg_remains.h"

#define LOOK_MS 300 /* --wait: between two looks */
#define REST_MS 15000 /* --wait: a service that neither starts nor stops for so long is down */

static Hawser__RgAnswer *ask_status(uint32_t deadline_ms)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	ProtobufCMessage *m = NULL;
	int r;

	q.verb = (char *)"status";
	r = clu_client_once_pb("rgmanager", &q.base, deadline_ms, &hawser__rg_answer__descriptor, &m);
	if (r < 0)
		clusvcadm_explain(r);
	return r < 0 ? NULL : (Hawser__RgAnswer *)m;
}

/* What is still on the drained node, a line each. */
struct remains {
	struct clu_buf staying, moving;
	struct clu_buf obstacles; /* what delays all moves */
};

static void add_line(void *context, enum rg_remains kind, const char *sentence)
{
	struct remains *r = context;
	struct clu_buf *others = kind == RG_REMAINS_MOVING ? &r->moving : &r->staying;

	clu_buf_printf(kind == RG_REMAINS_OBSTACLE ? &r->obstacles : others, "  %s\n", sentence);
}

static void remains_free(struct remains *r)
{
	clu_buf_free(&r->staying);
	clu_buf_free(&r->moving);
	clu_buf_free(&r->obstacles);
}

/* Fills r anew. false: rgmanager has not answered, and the user was told. */
static bool look(const char *node, struct remains *r)
{
	Hawser__RgAnswer *a = ask_status(CLU_CLIENT_FOLLOW_MS);
	int code;

	remains_free(r);
	if (!a)
		return false;
	code = rg_remains_on(a->status, node, "there", add_line, r);
	hawser__rg_answer__free_unpacked(a, NULL);
	if (code < 0 || r->staying.error || r->moving.error) {
		clusvcadm_explain(-ENOMEM);
		return false;
	}
	return true;
}

static int tell_remains(const char *node, bool wait)
{
	struct remains r = { CLU_BUF_INIT, CLU_BUF_INIT, CLU_BUF_INIT };
	bool known, told = false;
	int status;

	while ((known = look(node, &r)) && r.moving.len) {
		if (!told)
			fputs(clu_buf_text(&r.obstacles), stdout);
		told = told || r.obstacles.len;
		fflush(stdout);
		if (!wait)
			break;
		(void)poll(NULL, 0, LOOK_MS);
	}
	printf("%s%s", clu_buf_text(&r.moving), clu_buf_text(&r.staying));
	if (known && wait && !r.staying.len)
		printf("No service runs there any more\n");
	status = wait && r.staying.len ? RG_EDOMAIN & 0xff : 0;
	remains_free(&r);
	return known ? status : 1;
}

/* A drain comes before a stop, and systemctl shows no warning. Without corosync, the drain itself fails and says so. */
static void warn_of_quorum(const char *node)
{
	struct clu_buf why = CLU_BUF_INIT;
	const struct cman_info *info;

	if (cman_info_get(&info) == 0 && cman_votes_stop_ends_quorum(info, cman_info_find(info, node), &why))
		fprintf(stderr, "clusvcadm: warning: %s\n", clu_buf_text(&why));
	clu_buf_free(&why);
}

static bool ran_on(const Hawser__RgStatus *before, const char *service, const char *node)
{
	for (size_t i = 0; i < before->n_services; i++) {
		const Hawser__RgServiceInfo *s = before->services[i];

		if (s->state != RG_STARTED || *s->instance_of || strcmp(s->name, service) != 0)
			continue;
		for (size_t k = 0; k < before->n_nodes; k++)
			if (before->nodes[k]->nodeid == s->owner)
				return !strcmp(before->nodes[k]->name, node);
	}
	return false;
}

/* Appends a line for each service that has left the node and does not run. true: one of them is starting or stopping. */
static bool list_down(const Hawser__RgStatus *before, const Hawser__RgStatus *now, const char *node, struct clu_buf *ret)
{
	bool moves = false;

	for (size_t i = 0; i < now->n_services; i++) {
		const Hawser__RgServiceInfo *s = now->services[i];

		if (s->state == RG_STARTED || s->state == RG_DISABLED || s->removed || !ran_on(before, s->name, node))
			continue;
		moves = moves || rg_state_active(s->state);
		clu_buf_printf(ret, "clusvcadm: %s has left %s, and is %s: %s%s\n", s->name, node, rg_state_name(s->state),
			*s->wait ? "it waits for " : "", *s->wait ? s->wait : s->why);
	}
	return moves;
}

/* Between its stop and its start a service may rest for a moment, as for an election. */
static int await_starts(const Hawser__RgStatus *before, const char *node)
{
	for (unsigned rested_ms = 0;; (void)poll(NULL, 0, LOOK_MS)) {
		struct clu_buf down = CLU_BUF_INIT;
		Hawser__RgAnswer *a = ask_status(CLU_CLIENT_FOLLOW_MS);
		bool all_run;

		if (!a)
			return 1;
		rested_ms = list_down(before, a->status, node, &down) ? 0 : rested_ms + LOOK_MS;
		hawser__rg_answer__free_unpacked(a, NULL);
		all_run = !down.len && !down.error;
		if (rested_ms >= REST_MS)
			fputs(clu_buf_text(&down), stderr);
		clu_buf_free(&down);
		if (all_run || rested_ms >= REST_MS)
			return all_run ? 0 : RG_EFAIL & 0xff;
	}
}

static int change_drain(const char *node, bool on, const struct clusvcadm_opt *opt)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	Hawser__RgAnswer *a = NULL;
	struct clu_client *c = NULL;
	int r, warning;

	q.verb = (char *)"op";
	q.op = (char *)(on ? "drain" : "undrain");
	q.node = (char *)node;
	if (on)
		warn_of_quorum(node);
	if (opt->dry)
		return clusvcadm_dry(&q, opt->json);
	if (on && clusvcadm_warn(&q))
		fprintf(stderr, "clusvcadm: if clustat then shows a service as stopped, \"clusvcadm --undrain %s\" brings it back\n"
				"clusvcadm: if no client reaches one, undrain too, then run \"clusvcadm -r SERVICE -m %s\"\n",
			node, node);
	r = clu_client_connect("rgmanager", CLU_CLIENT_DEADLINE_MS, 0, &c);
	if (r == 0)
		r = clusvcadm_run(c, &q, 1, &a);
	clu_client_close(c);
	if (r < 0) {
		if (r == -EINVAL)
			fprintf(stderr, "clusvcadm: the rgmanager of this node is older and does not know drained nodes; update it first\n");
		else
			clusvcadm_explain(r);
		return 1;
	}
	r = a->done ? a->code & 0xff : RG_EAGAIN & 0xff;
	warning = r == (RG_EWARNING & 0xff) ? r : 0;
	if (warning)
		fprintf(stderr, "clusvcadm: warning: %s\n", a->why);
	else if (r && a->done)
		fprintf(stderr, "clusvcadm: %s is not %s: %s\n", node, on ? "drained" : "undrained", a->why);
	else if (r)
		fprintf(stderr,
			"clusvcadm: %s is not %s: the members have not agreed within a second. It comes into force when they do, "
			"and clustat shows it; cman_tool status tells whether there is quorum\n",
			node, on ? "drained" : "undrained");
	hawser__rg_answer__free_unpacked(a, NULL);
	if (r && !warning)
		return r;
	printf("%s %s\n", node, on ? "is drained: no service starts there" : "takes services again");
	fflush(stdout);
	r = on ? tell_remains(node, opt->wait) : 0;
	return r ? r : warning;
}

int clusvcadm_drain(const char *node, bool on, const struct clusvcadm_opt *opt)
{
	Hawser__RgAnswer *before;
	int r;

	if (!on || !opt->wait || opt->dry)
		return change_drain(node, on, opt);
	before = ask_status(CLU_CLIENT_DEADLINE_MS);
	if (!before)
		return 1;
	r = change_drain(node, on, opt);
	fflush(stdout);
	if (r == 0)
		r = await_starts(before->status, node);
	hawser__rg_answer__free_unpacked(before, NULL);
	return r;
}
