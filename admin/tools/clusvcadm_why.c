/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusvcadm_why.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "clu_client.h"
#include "clu_table.h"
#include "rg_core.h"
#include "rgmanager.pb-c.h"

static void print_moves(const Hawser__RgWhy *w)
{
	if (w->n_moves)
		printf("\nLast moves that this node has seen:\n");
	for (size_t i = 0; i < w->n_moves; i++) {
		const Hawser__RgMove *m = w->moves[i];
		time_t when = (time_t)(m->when_us / 1000000);
		char date[32] = "";
		struct tm tm;

		if (localtime_r(&when, &tm))
			strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S", &tm);
		printf("  %s  %s -> %s%s%s: %s\n", date, m->from, m->to, *m->node ? ", " : "", m->node, m->why);
	}
}

static void print_text(const Hawser__RgWhy *w)
{
	const Hawser__RgServiceInfo *s = w->service;
	size_t width = 0;

	printf("%s is %s%s%s%s%s\n", s->name, rg_state_name(s->state), s->flags & RG_FLAG_FROZEN ? " (frozen)" : "",
		s->flags & RG_FLAG_PARTIAL ? " (partial)" : "", *s->why ? ": " : "", s->why);
	if (s->failures_in_a_row)
		printf("It is unstable: it has failed %u times in a row\n", s->failures_in_a_row);
	if (*s->decision)
		printf("It was %s\n", s->decision);
	if (*s->wait)
		printf("It waits for %s\n", s->wait);
	if (*s->remedy)
		printf("To end the wait: %s\n", s->remedy);
	for (size_t i = 0; i < w->n_nodes; i++)
		width = strlen(w->nodes[i]->name) > width ? strlen(w->nodes[i]->name) : width;
	printf("\nNodes:\n");
	for (size_t i = 0; i < w->n_nodes; i++)
		printf("  %-*s  %s\n", (int)width, w->nodes[i]->name, w->nodes[i]->why);
	print_moves(w);
}

static int print_json(const Hawser__RgWhy *w)
{
	const Hawser__RgServiceInfo *s = w->service;
	json_t *nodes = json_array(), *moves = json_array(), *all;
	int r;

	for (size_t i = 0; i < w->n_nodes; i++)
		json_array_append_new(nodes, json_pack("{s:s, s:I, s:b, s:b, s:o}", "name", w->nodes[i]->name, "nodeid",
						     (json_int_t)w->nodes[i]->nodeid, "runs", w->nodes[i]->runs, "fits",
						     w->nodes[i]->fits, "why", clu_json_text(w->nodes[i]->why)));
	for (size_t i = 0; i < w->n_moves; i++)
		json_array_append_new(moves, json_pack("{s:f, s:s, s:s, s:s, s:o}", "time", (double)w->moves[i]->when_us / 1e6,
						     "from", w->moves[i]->from, "to", w->moves[i]->to, "node",
						     w->moves[i]->node, "why", clu_json_text(w->moves[i]->why)));
	all = json_pack("{s:s, s:s, s:b, s:b, s:o, s:o, s:s, s:o, s:o}", "name", s->name, "state", rg_state_name(s->state),
		"frozen", (s->flags & RG_FLAG_FROZEN) != 0, "partial", (s->flags & RG_FLAG_PARTIAL) != 0, "why",
		clu_json_text(s->why), "waits_for", clu_json_text(s->wait), "remedy", s->remedy, "nodes", nodes, "moves", moves);
	if (all && *s->decision)
		json_object_set_new(all, "decision", clu_json_text(s->decision));
	if (all && s->failures_in_a_row)
		json_object_set_new(all, "failures_in_a_row", json_integer(s->failures_in_a_row));
	r = all ? json_dumpf(all, stdout, JSON_INDENT(2)) : -1;
	printf("\n");
	json_decref(all);
	return r;
}

int clusvcadm_why(const char *svc, bool json)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	const Hawser__RgAnswer *a;
	ProtobufCMessage *m = NULL;
	int r;

	q.verb = (char *)"why";
	q.svc = (char *)svc;
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m);
	if (r < 0) {
		struct clu_buf text = CLU_BUF_INIT;

		clu_client_explain("rgmanager", r, &text);
		fprintf(stderr, "clusvcadm: %s\n", clu_buf_text(&text));
		clu_buf_free(&text);
		return 1;
	}
	a = (const Hawser__RgAnswer *)m;
	if (a->code != RG_ESUCCESS || !a->why_of) {
		fprintf(stderr, "clusvcadm: %s: %s\n", svc, *a->why ? a->why : "this node's rgmanager is older and cannot tell");
		r = a->code & 0xff ? a->code & 0xff : 1;
	} else if (json) {
		r = print_json(a->why_of) < 0;
	} else {
		print_text(a->why_of);
		r = 0;
	}
	protobuf_c_message_free_unpacked(m, NULL);
	return r;
}
