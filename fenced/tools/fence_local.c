/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fence_local.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "ccsd.pb-c.h"
#include "clu_fence_reason.h"
#include "clu_metadata.h"
#include "clu_opt.h"
#include "clu_path.h"
#include "clu_secret.h"
#include "fenced_ask.h"
#include "fenced_program.h"

static const struct clu_opt agents_opts[] = {
	{ "agent_timeout", CLU_OPT_UINT, 1, 86400, "60", NULL, offsetof(struct fence_local, timeout_s), true,
		"seconds after which a fence agent counts as failed" },
	{ "agent_path", CLU_OPT_STRING, 0, 0, "", NULL, offsetof(struct fence_local, agent_path), true,
		"directories, separated by colons, that are searched first for fence agents" },
	{ "check_interval", CLU_OPT_UINT, 0, 2678400, "3600", NULL, offsetof(struct fence_local, check_interval_s), true,
		"seconds between two runs of fence_check; 0 for never" },
};

static const struct clu_opt two_node_opt = { "two_node", CLU_OPT_BOOL, 0, 0, "0", NULL,
	offsetof(struct fence_local, two_node), false, "each of two nodes is quorate alone" };

/* The configuration in force, else (ccsd does not answer) the file of this node. Only ccsd makes a reader's copy. */
static int load_conf(const char *tool, bool as_reader, struct clu_conf **ret, struct clu_buf *errs)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	ProtobufCMessage *ans = NULL;
	int r;

	q.verb = (char *)(as_reader ? "view" : "get");
	q.force = true;
	r = clu_client_once_pb("ccsd", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__ccsd_answer__descriptor, &ans);
	if (r == 0 && ans) {
		const Hawser__CcsdAnswer *a = (const Hawser__CcsdAnswer *)ans;

		r = clu_conf_parse(a->document.data, a->document.len, "cluster.conf", ret, errs);
	} else if (as_reader) {
		r = r < 0 ? r : -EBADMSG;
	} else {
		r = clu_conf_load(clu_path(CLU_PATH_CONF), ret, errs);
		if (r == 0)
			fprintf(stderr, "%s: ccsd does not answer; taking %s of this node\n", tool, clu_path(CLU_PATH_CONF));
	}
	if (ans)
		protobuf_c_message_free_unpacked(ans, NULL);
	return r;
}

static void on_end(void *ctx, const struct clu_child_end *e)
{
	struct fence_local *l = ctx;

	l->end = *e;
	l->end.tail = "";
	l->found_off = fence_found_off(e);
	if (l->described && fence_exited_with(e, 0))
		(void)fence_catalog_learn(&l->catalog, l->described, e->tail);
	fence_error_line(l->step, e->tail, l->reason, sizeof(l->reason));
	if (!*l->reason || e->timed_out || e->term_signal || (l->step && l->step->if_failed))
		fence_reason(l->step, e, l->reason, sizeof(l->reason));
	qb_loop_stop(l->loop);
}

int fence_local_open_draft(struct fence_local *l, const char *tool, struct clu_conf *conf)
{
	struct clu_buf errs = CLU_BUF_INIT;

	*l = (struct fence_local){ .tool = tool, .conf = conf };
	if (clu_opt_read(clu_node_child(clu_conf_root(l->conf), "fence_daemon"), agents_opts,
		    sizeof(agents_opts) / sizeof(agents_opts[0]), l, &errs))
		fprintf(stderr, "%s: %s\n", tool, clu_buf_text(&errs));
	/* What is wrong with it is the validator's to say. */
	clu_opt_read(clu_node_child(clu_conf_root(l->conf), "cman"), &two_node_opt, 1, l, &errs);
	clu_buf_free(&errs);
	l->agent_path = *l->agent_path ? l->agent_path : NULL;
	l->loop = qb_loop_create();
	l->children = l->loop ? clu_children_new(l->loop, on_end, l) : NULL;
	if (!l->children)
		fprintf(stderr, "%s: out of memory\n", tool);
	return l->children ? 0 : -ENOMEM;
}

static int open_as(struct fence_local *l, const char *tool, bool reader)
{
	struct clu_buf errs = CLU_BUF_INIT;
	int r;

	*l = (struct fence_local){ .tool = tool };
	r = load_conf(tool, reader, &l->conf, &errs);
	if (r == -EACCES)
		fprintf(stderr, "%s: cluster.conf cannot be read: %s; run this as root\n", tool, strerror(-r));
	else if (r < 0)
		fprintf(stderr, "%s: no usable cluster.conf; start ccsd, or fix %s\n%s", tool, clu_path(CLU_PATH_CONF),
			clu_buf_text(&errs));
	clu_buf_free(&errs);
	return r < 0 ? r : fence_local_open_draft(l, tool, l->conf);
}

int fence_local_open(struct fence_local *l, const char *tool)
{
	return open_as(l, tool, false);
}

int fence_local_open_masked(struct fence_local *l, const char *tool)
{
	return open_as(l, tool, true);
}

void fence_local_close(struct fence_local *l)
{
	clu_children_free(l->children);
	if (l->loop)
		qb_loop_destroy(l->loop);
	clu_conf_unref(l->conf);
}

const char *fence_local_node(const struct fence_local *l, const char *given)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(l->conf, nodes, CLU_MAX_NODES);
	size_t len = strcspn(given, ".");
	const char *match = NULL;
	unsigned matches = 0;

	for (unsigned i = 0; i < n && i < CLU_MAX_NODES; i++) {
		if (!strcmp(nodes[i].name, given))
			return nodes[i].name;
		/* Of an address the first number is no short name. */
		if (strcspn(nodes[i].name, ".") == len && !strncmp(nodes[i].name, given, len) &&
			strspn(given, "0123456789") < len) {
			match = nodes[i].name;
			matches++;
		}
	}
	if (matches == 1)
		return match;
	fprintf(stderr, "%s: %s clusternode \"%s\" in cluster.conf; see cman_tool nodes\n", l->tool,
		matches ? "more than one" : "no", given);
	return NULL;
}

/* An agent of unknown kind prints its metadata into the catalogue. */
static void describe(struct fence_local *l, const struct fence_step *s)
{
	char path[PATH_MAX];
	const char *argv[] = { path, "-o", "metadata", NULL }, *env[] = { NULL };
	struct clu_run run = { .id = 1, .argv = argv, .env = env, .deadline_ms = FENCE_METADATA_MS };

	if (!s->agent || fence_traits_of(&l->catalog, s->agent).kind != FENCE_AGENT_UNKNOWN ||
		!fence_local_find(l, s, path, sizeof(path)) || !clu_program_has_metadata(path))
		return;
	run.input = FENCE_METADATA_INPUT;
	run.input_len = strlen(FENCE_METADATA_INPUT);
	l->described = s->agent;
	clu_children_run(l->children, &run);
	qb_loop_run(l->loop);
	l->described = NULL;
}

static void find_self(struct fence_local *l)
{
	Hawser__FencedNews *news;

	if (l->self || fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, &news, NULL) < 0)
		return;
	l->self = clu_conf_node_name(l->conf, news->nodeid);
	hawser__fenced_news__free_unpacked(news, NULL);
}

int fence_local_plan(struct fence_local *l, const char *node, enum fence_plan_kind kind, struct fence_plan **ret)
{
	struct fence_plan_options o = { .kind = FENCE_PLAN_FENCE, .timeout_s = l->timeout_s, .catalog = &l->catalog };
	struct fence_plan *p = NULL;
	int r = fence_plan_make(l->conf, node, &o, &p);

	/* The first plan shows what the real one has to know. */
	for (unsigned m = 0; r == 0 && m < p->n_methods; m++) {
		for (const struct fence_step *s = p->methods[m].steps; s < p->methods[m].steps + p->methods[m].n_steps; s++) {
			describe(l, s);
			if (s->cuts && s->traits.flags & FENCE_RESERVATION)
				find_self(l);
		}
	}
	fence_plan_free(p);
	o.kind = kind;
	o.self = l->self;
	r = r ? r : fence_plan_make(l->conf, node, &o, ret);
	if (r < 0)
		fprintf(stderr, "%s: the fence methods of %s cannot be used: %s\n", l->tool, node,
			r == -E2BIG ? "too many methods or devices" : strerror(-r));
	return r;
}

bool fence_local_find(struct fence_local *l, const struct fence_step *s, char *path, unsigned size)
{
	const char *why = NULL;

	if (s->error)
		why = s->if_failed && s->error == FE_READ_ARGS ? s->if_failed : fence_error_text(s->error);
	else if (s->traits.kind == FENCE_AGENT_WATCHDOG)
		why = "only fenced can wait for a watchdog";
	else if (fenced_program_find(s->agent, l->agent_path, path, size) < 0)
		why = "no such fence agent on this node";
	snprintf(l->reason, sizeof(l->reason), "%s", why ? why : "");
	return !why;
}

enum fence_error fence_local_run(struct fence_local *l, const struct fence_step *s)
{
	static const char masked[] = "=" CLU_SECRET_MASK "\n";
	char path[PATH_MAX];
	const char *argv[] = { path, NULL };
	struct clu_run run = { .id = 1, .argv = argv, .env = s->env, .input = s->input, .input_len = s->input_len };

	if (!fence_local_find(l, s, path, sizeof(path)))
		return s->error ? s->error : FE_AGENT_FORK;
	/* A reader's cluster.conf has no passwords. A BMC may lock the account after failed logins, and fencing with it. */
	if (s->input_len && memmem(s->input, s->input_len, masked, strlen(masked))) {
		snprintf(l->reason, sizeof(l->reason), "the device was not asked, since its password is hidden; run this as root");
		return FE_READ_ARGS;
	}
	run.deadline_ms = s->deadline_ms;
	l->step = s;
	clu_children_run(l->children, &run);
	qb_loop_run(l->loop);
	l->step = NULL;
	return l->end.start_error ? FE_AGENT_FORK : fence_exited_with(&l->end, 0) ? FE_AGENT_SUCCESS
										  : FE_AGENT_ERROR;
}

int fence_local_command(struct fence_local *l, const char *const *argv, uint32_t deadline_ms)
{
	const struct clu_run run = { .id = 1, .argv = argv, .deadline_ms = deadline_ms };

	clu_children_run(l->children, &run);
	qb_loop_run(l->loop);
	return fence_exited_with(&l->end, 0) ? 0 : -EIO;
}
