/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence_tool: join, leave and look at the fence domain. Historical options, layouts and exit codes. */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "clu_args.h"
#include "clu_clock.h"
#include "clu_core.h"
#include "clu_fence_plan.h"
#include "clu_stdout.h"
#include "clu_table.h"
#include "clu_usage.h"
#include "fence_local.h"
#include "fence_tool_ls.h"
#include "fence_tool_verbs.h"
#include "fenced_ask.h"
#include "fenced_holdings.h"

#define RETRY_MS 250
#define FOREVER UINT64_MAX

#define OLD_TIMEOUT_S 300

struct options {
	bool all_nodes, json, why, force, masked;
	unsigned method;
	bool old_wait;		/* -w without a number: -t is the timeout of all, default 300 s */
	long connect_s, quorum_s, members_s, wait_s;
};

static uint64_t until(long seconds)
{
	return seconds < 0 ? FOREVER : fenced_ask_now_ms() + (uint64_t)seconds * 1000;
}

/* What is left of a deadline, at least 1 ms and at most an hour, so that it fits every wait below. */
static uint32_t left_ms(uint64_t deadline)
{
	uint64_t now = fenced_ask_now_ms();

	if (deadline <= now)
		return 1;
	return deadline - now > 3600000 ? 3600000 : (uint32_t)(deadline - now);
}

static int fail(struct clu_buf *errs)
{
	fprintf(stderr, "fence_tool: %s\n", clu_buf_text(errs));
	clu_buf_free(errs);
	return 1;
}

/* A connection that hears of every change; -t bounds how long fenced may take to appear. */
static struct clu_client *connect_fenced(long seconds, struct clu_buf *errs)
{
	uint64_t deadline = until(seconds);
	struct clu_client *c = NULL;
	int r;

	for (;;) {
		r = clu_client_connect("fenced", CLU_CLIENT_DEADLINE_MS, 0, &c);
		if (r == 0)
			r = clu_client_subscribe(c, CLU_CLIENT_DEADLINE_MS);
		if (r == 0)
			return c;
		c = clu_client_close(c);
		if (fenced_ask_now_ms() >= deadline || r == -EACCES || r == -EPERM)
			break;
		(void)poll(NULL, 0, RETRY_MS);	/* nothing tells of a daemon that starts */
	}
	clu_client_explain("fenced", r, errs);
	return NULL;
}

static bool all_present(const Hawser__FencedNews *n)
{
	for (size_t i = 0; i < n->n_nodes; i++)
		if (!n->nodes[i]->present)
			return false;
	return n->n_nodes > 0;
}

static bool is_quorate(const Hawser__FencedNews *n)
{
	return n->quorate;
}

/* Waits for a condition, woken by fenced's notifications. 0, -ETIMEDOUT, or what went wrong. */
static int wait_for(struct clu_client *c, bool (*done)(const Hawser__FencedNews *), uint64_t deadline,
	struct clu_buf *errs)
{
	for (;;) {
		struct clu_buf b = CLU_BUF_INIT;
		Hawser__FencedNews *news;
		bool ok;
		const uint32_t patience = MIN(MAX(left_ms(deadline), CLU_CLIENT_DEADLINE_MS), CLU_CLIENT_FOLLOW_MS);
		int r = fenced_ask_on(c, "info", NULL, 0, patience, &news, errs);

		if (r < 0)
			return r;
		ok = done(news);
		hawser__fenced_news__free_unpacked(news, NULL);
		if (ok)
			return 0;
		if (fenced_ask_now_ms() >= deadline)
			return -ETIMEDOUT;
		r = clu_client_next(c, left_ms(deadline), &b);
		clu_buf_free(&b);
		if (r < 0 && r != -ETIMEDOUT) {
			clu_client_explain("fenced", r, errs);
			return r;
		}
	}
}

/*
 * Sends the request until it is done, refused for good, or the time is over.
 * What stands in the way for the moment (no cluster.conf yet, a leave under way)
 * ends with a notification.
 */
static int ask_until(struct clu_client *c, const char *verb, long wait_s, struct clu_buf *errs)
{
	uint64_t deadline = wait_s ? until(wait_s) : fenced_ask_now_ms() + CLU_CLIENT_DEADLINE_MS;

	for (bool held = false;;) {
		struct clu_buf b = CLU_BUF_INIT;
		int r;

		clu_buf_free(errs);
		r = fenced_ask_on(c, verb, NULL, 0, held ? CLU_CLIENT_DEADLINE_MS : left_ms(deadline), NULL, errs);
		held = r == -EINPROGRESS; /* by a storage server or an agent: the last answer must still say so */
		if (r == -ETIMEDOUT) {
			clu_buf_free(errs);
			clu_buf_printf(errs, "%s not complete: fenced has taken the request, and the domain has not "
				"confirmed it yet; watch it with: fence_tool ls", verb);
		}
		if ((r != -EAGAIN && r != -EBUSY && !held) || fenced_ask_now_ms() >= deadline)
			return r;
		r = clu_client_next(c, left_ms(deadline), &b);
		clu_buf_free(&b);
		if (r == -EPIPE) {
			clu_buf_free(errs);
			clu_client_explain("fenced", r, errs);
			return r;
		}
	}
}

static int do_join(const struct options *o)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_client *c = connect_fenced(o->connect_s, &errs);
	int r = 0;

	if (!c)
		return fail(&errs);
	if (o->quorum_s && wait_for(c, is_quorate, until(o->quorum_s), &errs) == -ETIMEDOUT)
		fprintf(stderr, "fence_tool: continuing without quorum\n");
	if (o->members_s && wait_for(c, all_present, until(o->members_s), &errs) == -ETIMEDOUT)
		fprintf(stderr, "fence_tool: continuing without all members\n");
	r = ask_until(c, "join", o->wait_s, &errs);
	clu_client_close(c);
	if (r == -EINPROGRESS) {
		(void)fail(&errs);
		return 3;
	}
	if (r < 0)
		return fail(&errs);
	clu_buf_free(&errs);
	return 0;
}

static int do_leave(const struct options *o)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_client *c;
	int r;

	if (fenced_kernel_has_locks(&errs)) {
		fprintf(stderr, "fence_tool: %sfence_tool: cannot leave due to active systems; unmount and stop them "
			"first\n", clu_buf_text(&errs));
		clu_buf_free(&errs);
		return 1;
	}
	c = connect_fenced(o->connect_s, &errs);
	if (!c)
		return fail(&errs);
	r = ask_until(c, "leave", o->wait_s, &errs);
	clu_client_close(c);
	if (r < 0)
		return fail(&errs);
	clu_buf_free(&errs);
	return 0;
}

/* fenced remembers a node that was removed, and calls it "nodeID". A configured node may have that name too. */
static bool is_removed(const Hawser__FencedNode *n)
{
	struct fence_local l;
	char name[24];
	bool removed;

	snprintf(name, sizeof(name), "node%u", n->nodeid);
	if (n->member || n->present || n->victim || strcmp(n->name, name) != 0)
		return false;
	removed = fence_local_open(&l, "fence_tool") == 0 && !clu_conf_node_name(l.conf, n->nodeid);
	fence_local_close(&l);
	return removed;
}

static void drop_removed_nodes(Hawser__FencedNews *news)
{
	size_t kept = 0;

	for (size_t i = 0; i < news->n_nodes; i++) {
		if (is_removed(news->nodes[i]))
			protobuf_c_message_free_unpacked(&news->nodes[i]->base, NULL);
		else
			news->nodes[kept++] = news->nodes[i];
	}
	news->n_nodes = kept;
}

static int do_ls(const struct options *o)
{
	struct clu_buf errs = CLU_BUF_INIT;
	Hawser__FencedNews *news;
	int r = fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, &news, &errs);

	if (r < 0)
		return fail(&errs);
	if (o->all_nodes || o->json)
		drop_removed_nodes(news);
	if (o->json) {
		json_t *j = fence_tool_json(news);

		clu_json_print(stdout, j);
		json_decref(j);
	} else if (!news->joined) {
		fprintf(stderr, "fence_tool: this node is not in the fence domain; join it with: fence_tool join\n");
	} else {
		fence_tool_print(stdout, news, o->all_nodes, clu_clock_us(CLOCK_REALTIME));
		if (o->why)
			fence_tool_print_why(stdout, news);
	}
	r = news->joined ? 0 : 1;
	hawser__fenced_news__free_unpacked(news, NULL);
	return r;
}

static int do_dump(void)
{
	struct clu_buf b = CLU_BUF_INIT;
	int r = clu_client_dump("fenced", CLU_CLIENT_DEADLINE_MS, &b);

	if (r == 0) {
		clu_buf_str(&b, "history ");
		r = clu_client_history("fenced", CLU_CLIENT_DEADLINE_MS, &b);
	}
	if (r < 0) {
		clu_buf_free(&b);
		clu_client_explain("fenced", r, &b);
		return fail(&b);
	}
	fwrite(b.data, 1, b.len, stdout);
	if (b.len && b.data[b.len - 1] != '\n')
		putchar('\n');
	clu_buf_free(&b);
	return 0;
}

/* corosync-qdevice runs this at each change of the membership, while the quorum is still that of the old one. */
static int do_fitness(void)
{
	static const char *const words[] = { [CLU_FIT] = "fit", [CLU_IMPAIRED] = "unhealthy, just stalled, or without a link to its clients",
		[CLU_UNAVAILABLE] = "drained, or its rgmanager was stopped, or its standby is out of sync" };
	struct clu_buf errs = CLU_BUF_INIT;
	Hawser__FencedNews *news;
	uint32_t fitness;
	bool quorate;

	if (fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, &news, &errs) < 0)
		return fail(&errs);
	fitness = news->fitness < CLU_UNAVAILABLE ? news->fitness : CLU_UNAVAILABLE;
	/* A booting node is alone for a moment. If it passed, it would take the vote from an impaired node that serves. */
	quorate = news->quorate;
	hawser__fenced_news__free_unpacked(news, NULL);
	puts(quorate ? words[fitness] : "not quorate");
	return !quorate || fitness != CLU_FIT;
}

static const struct clu_usage help = {
	.head = "Usage: fence_tool ls|join|leave|dump|fitness|plan|history|drill [NODE] [options]\n\n"
		"  ls                 show the fence domain; exit 1 when this node is not in it\n"
		"  join               make this node a member of the domain\n"
		"  leave              leave it in order\n"
		"  dump               state and history of fenced as text\n"
		"  fitness            whether this node should win an even split; exit 1 when not\n"
		"  plan NODE          the steps of each fence method of NODE\n"
		"  history [NODE]     losses, failed attempts and fencings\n"
		"  drill NODE         drain NODE, really switch it off, and report whether that very node went down\n\n",
	.column = 21,
	.quiet = true,
	.options = {
		{ 'n', true, "nodes", "", "ls: also list all known nodes" },
		{ 'y', false, "why", "", "ls: also who was fenced last, when and by what" },
		{ 'j', false, "json", "", "ls, plan, history, drill: as JSON" },
		{ 'K', false, "masked", "", "plan: from a reader's copy of cluster.conf, which has no secrets" },
		{ 'M', false, "method", " N", "drill: the N-th method, from 1 (the first that switches something)" },
		{ 'F', false, "force", "", "drill: also if the other nodes need a quorum device for their quorum" },
		{ 't', true, "connect", " S", "join, leave: wait up to S seconds for fenced to run (0; -1 = for ever)" },
		{ 'q', true, "quorum", " S", "join: wait up to S seconds for quorum before joining (0)" },
		{ 'm', true, "members", " S", "join: wait up to S seconds for all configured nodes before joining (0)" },
		{ 'w', true, "wait", " S", "join, leave: up to S seconds until it has happened (2; -1 = for ever)\n"
			"drill: up to S seconds for the node to go down" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "version" },
	},
	.tail = "",
};

static bool seconds(const char *text, long *ret)
{
	char *end;

	errno = 0;
	*ret = strtol(text, &end, 10);
	if (!errno && end != text && !*end && *ret >= -1 && *ret <= 10000000)
		return true;
	fprintf(stderr, "fence_tool: \"%s\" is no number of seconds; give 0 or more, or -1 for ever\n", text);
	return false;
}

static int about_node(const struct options *o, const char *verb, int argc, char **argv)
{
	const struct fence_drill_options drill = { .method = o->method, .wait_s = o->wait_s, .force = o->force, .json = o->json };

	if (argc > 1)
		fprintf(stderr, "fence_tool: \"%s\" is one argument too many; see fence_tool -h\n", argv[1]);
	else if (!strcmp(verb, "history"))
		return fence_tool_history(argc ? argv[0] : NULL, o->json);
	else if (!argc)
		fprintf(stderr, "fence_tool: %s needs the name of a node; see cman_tool nodes\n", verb);
	else
		return !strcmp(verb, "plan") ? fence_tool_plan(argv[0], o->json, o->masked) : fence_tool_drill(argv[0], &drill);
	return 1;
}

static void check_options(const char *verb)
{
	static const char *const uses[][2] = { { "ls", "nyj" }, { "join", "tqmw" }, { "leave", "tw" }, { "dump", "" },
		{ "fitness", "" }, { "plan", "jK" }, { "history", "j" }, { "drill", "MFwj" } };

	for (unsigned i = 0; i < sizeof(uses) / sizeof(uses[0]); i++)
		if (!strcmp(verb, uses[i][0]))
			clu_args_only(verb, uses[i][1]);
}

int main(int argc, char **argv)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&help);
	struct options o = { 0 };
	const char *verb;
	int c;

	clu_stdout_watch("fence_tool");
	while ((c = clu_getopt(argc, argv, spec.letters, spec.longs, "M", 1)) != -1) {
		bool ok = true;

		switch (c) {
		case 'n':
			o.all_nodes = true;
			break;
		case 'j':
			o.json = true;
			break;
		case 'y':
			o.why = true;
			break;
		case 'M':
			o.method = strspn(optarg, "0123456789") == strlen(optarg) ? (unsigned)strtoul(optarg, NULL, 10) : 0;
			ok = o.method >= 1 && o.method <= FENCE_MAX_METHODS;
			if (!ok)
				fprintf(stderr, "fence_tool: \"%s\" is no number of a method; count from 1\n", optarg);
			break;
		case 'F':
			o.force = true;
			break;
		case 'K':
			o.masked = true;
			break;
		case 't':
			ok = seconds(optarg, &o.connect_s);
			break;
		case 'q':
			ok = seconds(optarg, &o.quorum_s);
			break;
		case 'm':
			ok = seconds(optarg, &o.members_s);
			break;
		case 'w':
			if (optarg[0] == '-' && !(optarg[1] >= '0' && optarg[1] <= '9')) {
				o.old_wait = true;
				optind--;	/* the next option, not a number */
				break;
			}
			ok = seconds(optarg, &o.wait_s);
			break;
		case ':':
			if (optopt == 'w') {
				o.old_wait = true;
				break;
			}
			ok = false;
			fprintf(stderr, "fence_tool: %s needs a number; see fence_tool -h\n",
				argv[optind - 1]);
			break;
		case 'h':
			clu_usage_print(&help);
			return 0;
		case 'V':
			printf("fence_tool (hawser) %s\n", PACKAGE_VERSION);
			return 0;
		default:
			ok = false;
			fprintf(stderr, "fence_tool: unknown option %s\nPlease use '-h' for usage.\n",
				argv[optind - 1]);
		}
		if (!ok)
			return 1;
	}
	if (o.old_wait)
		o.wait_s = o.connect_s ? o.connect_s : OLD_TIMEOUT_S;
	verb = optind < argc ? argv[optind] : "";
	check_options(verb);
	if (!strcmp(verb, "plan") || !strcmp(verb, "history") || !strcmp(verb, "drill"))
		return about_node(&o, verb, argc - optind - 1, argv + optind + 1);
	if (optind + 1 < argc)
		fprintf(stderr, "fence_tool: \"%s\" is one argument too many; see fence_tool -h\n", argv[optind + 1]);
	else if (!strcmp(verb, "ls"))
		return do_ls(&o);
	else if (!strcmp(verb, "join"))
		return do_join(&o);
	else if (!strcmp(verb, "leave"))
		return do_leave(&o);
	else if (!strcmp(verb, "dump"))
		return do_dump();
	else if (!strcmp(verb, "fitness"))
		return do_fitness();
	else
		fprintf(stderr, "fence_tool: %s%s; give one of ls, join, leave, dump, fitness, plan, history, drill\n",
			*verb ? "no such operation: " : "no operation", verb);
	return 1;
}
