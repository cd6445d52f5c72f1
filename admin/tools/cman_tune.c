/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_tune.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include <corosync/cmap.h>

#include "clu_table.h"
#include "cman_call.h"
#include "cman_doc.h"
#include "cman_info.h"

#define DEFAULT_S 60
#define WINDOW_S 10 /* of --watch */

struct tune {
	struct clu_conf *conf;
	struct cman_plan plan;
	uint32_t token_ms, consensus_ms; /* corosync runs with them */
	bool passive;
};

static bool read_times(struct tune *t)
{
	char *mode = NULL;
	cmap_handle_t h;
	bool ok;

	if (cmap_initialize(&h) != CS_OK)
		return false;
	ok = cmap_get_uint32(h, "runtime.config.totem.token", &t->token_ms) == CS_OK &&
	     cmap_get_uint32(h, "runtime.config.totem.consensus", &t->consensus_ms) == CS_OK;
	/* Without the key they are passive. */
	t->passive = t->plan.n_links > 1 && (cmap_get_string(h, "totem.link_mode", &mode) != CS_OK || strcmp(mode,
													      "active") != 0);
	free(mode);
	(void)cmap_finalize(h);
	return ok;
}

static int prepare(struct tune *t)
{
	struct clu_buf text = CLU_BUF_INIT, warns = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	const struct cman_info *info;
	int r = cman_info_get(&info);

	if (r < 0)
		cman_call_explain(r, &errs);
	else
		r = cman_doc_get(&t->conf, CMAN_VALIDATE_NONE, &errs);
	if (r == 0)
		r = cman_doc_plan_running(info, t->conf, &t->plan, &text, &warns, &errs);
	if (r == 0 && !read_times(t)) {
		cman_call_explain(-ENOTCONN, &errs);
		r = -ENOTCONN;
	}
	if (r < 0)
		cman_doc_print(&errs);
	clu_buf_free(&text);
	clu_buf_free(&warns);
	clu_buf_free(&errs);
	return r;
}

static json_t *model(const struct cman_tune_seen *s, const struct cman_tune_advice *a, unsigned margin)
{
	json_t *nodes = json_array();

	for (unsigned i = 0; i < s->n_nodes; i++) {
		const struct cman_tune_node *n = &s->node[i];

		json_array_append_new(nodes, json_pack("{s:s, s:b, s:f, s:f, s:f, s:i, s:i}", "name", n->name, "answered",
						     n->told,
						     "paused_ms", n->pause.us / 1000.0, "busy_ms", n->late.us / 1000.0,
						     "link_ms", n->link.us / 1000.0,
						     "packets", (int)n->pings, "lost", (int)n->lost));
	}
	return json_pack("{s:{s:i, s:i, s:i}, s:{s:i, s:i, s:i}, s:i, s:s, s:f, s:i, s:i, s:o}",
		"in_force", "token", (int)s->token_ms, "consensus", (int)s->consensus_ms, "noticed_ms",
		(int)cman_tune_noticed_ms(s->token_ms, s->consensus_ms),
		"enough", "token", (int)a->token_ms, "consensus", (int)a->consensus_ms, "noticed_ms", (int)a->noticed_ms,
		"margin", (int)margin, "because", a->because, "ring_ms", s->ring.us / 1000.0, "messages", (int)s->messages,
		"changes", (int)s->changes, "nodes", nodes);
}

static int watch_once(struct tune *t, unsigned seconds, struct cman_tune_seen *s)
{
	memset(s, 0, sizeof(*s));
	s->token_ms = t->token_ms;
	s->consensus_ms = t->consensus_ms;
	s->passive = t->passive;
	return cman_tune_ring(&t->plan, seconds, s);
}

/* Half as much again, and the token is lost: said here and in the system's log. */
static void warn(const struct cman_tune_seen *s)
{
	struct cman_tune_advice a;
	char text[500];

	cman_tune_advise(s, CMAN_TUNE_MARGIN, &a);
	if (a.need_ms * 3 / 2 < s->token_ms)
		return;
	snprintf(text, sizeof(text), "the token of %u ms was nearly too short: it needed %u ms, since %s; raise totem/@token "
				     "to %u",
		s->token_ms, a.need_ms, a.because, a.token_ms);
	printf("%s\n", text);
	(void)fflush(stdout);
	syslog(LOG_WARNING, "%s", text);
}

static int go_on(struct tune *t)
{
	static struct cman_tune_seen s;

	openlog("cman_tool", LOG_PID, LOG_DAEMON);
	printf("Watching on; a line follows when a token was nearly too short. End it with ctrl-c.\n");
	(void)fflush(stdout);
	while (read_times(t) && watch_once(t, WINDOW_S, &s) == 0)
		warn(&s);
	return 1;
}

int cman_tune(const struct cman_tune_opts *o)
{
	unsigned margin = o->margin ? o->margin : CMAN_TUNE_MARGIN, seconds = o->seconds ? o->seconds : DEFAULT_S;
	static struct cman_tune_seen s;
	struct clu_buf text = CLU_BUF_INIT;
	struct cman_tune_advice a;
	static struct tune t;
	int code = 1;

	if (prepare(&t) < 0)
		goto out;
	if (!o->json) {
		printf("Watching the cluster for %u s: it should be as busy as it ever is.\n", seconds);
		(void)fflush(stdout);
	}
	if (watch_once(&t, seconds, &s) < 0)
		goto out;
	cman_tune_advise(&s, margin, &a);
	if (o->json) {
		json_t *m = model(&s, &a, margin);

		clu_json_print(stdout, m);
		json_decref(m);
	} else {
		cman_tune_print(&s, &a, margin, &text);
		fputs(clu_buf_text(&text), stdout);
	}
	code = 0;
	if (s.changes) {
		fprintf(stderr, "cman_tool: nodes came or went meanwhile: these figures say nothing of a cluster at work; "
				"watch again\n");
		code = 1;
	}
	if (o->apply && !code)
		code = cman_tune_apply(t.conf, &a);
	if (o->watch && !code)
		code = go_on(&t);
out:
	clu_buf_free(&text);
	clu_conf_unref(t.conf);
	return code;
}
