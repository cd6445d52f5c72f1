/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence_node: fence, unfence or ask one node's devices now, from this node, whatever the domain does. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_path.h"
#include "clu_secret.h"
#include "clu_stdout.h"
#include "clu_store.h"
#include "clu_usage.h"
#include "fence_local.h"
#include "fence_node_lease.h"
#include "fence_node_quorum.h"
#include "fence_node_tell.h"
#include "fence_record.h"
#include "fenced_ask.h"
#include "fenced_evidence.h"
#include "fenced_member.h"

#define UNFENCE_WAIT_S 20

struct fence_node {
	enum fence_plan_kind kind;
	const char *word; /* fence, unfence, status */
	const char *node;
	unsigned verbose;
	bool brief;
	char failure[256]; /* with brief: the reason of the first device that has failed */
	bool all_off; /* by a status */
	bool tell; /* fenced */
	struct clu_client *announcement; /* NULL: fenced does not know of this run */
	long wait_s; /* for quorum */
	bool force; /* unfence without it; fence out of turn */
	unsigned only_method; /* from 1, 0 = all */
	struct fence_local local;
	struct fdom_evidence evidence;
	struct fdom_targets switched, found_off;
	uint64_t hit_ms; /* the last method has hit a node that ran by then */
	char power[128]; /* its power devices */
};

static void list_args(const struct fence_step *s, struct clu_buf *ret)
{
	for (const char *line = s->input; *line; line += strcspn(line, "\n") + 1) {
		char name[256], whole[FENCE_MAX_INPUT];

		snprintf(name, sizeof(name), "%.*s", (int)strcspn(line, "="), line);
		snprintf(whole, sizeof(whole), "%.*s", (int)strcspn(line, "\n"), line);
		if (clu_secret_shown(NULL, name, whole) != whole)
			clu_buf_printf(ret, "%s=" CLU_SECRET_MASK " ", name);
		else
			clu_buf_printf(ret, "%.*s ", (int)strcspn(line, "\n"), line);
	}
}

static void write_record(const struct fence_record *record)
{
	if (getenv(FENCE_RECORDS_VARIABLE))
		(void)fwrite(record, sizeof(*record), 1, stdout); /* clu_stdout_watch() reports a failure */
}

static void say_details(const struct fence_node *f, unsigned method, const struct fence_step *s, enum fence_error e)
{
	struct fence_record record = { .kind = FENCE_RECORD_DEVICE, .code = e, .method = (int32_t)method };
	struct clu_buf args = CLU_BUF_INIT;

	if (s && s->input) {
		list_args(s, &args);
		if (f->verbose > 1)
			fprintf(stderr, "agent args: %s\n", clu_buf_text(&args));
	}
	record.device = s ? (int32_t)s->number : 0;
	snprintf(record.agent, sizeof(record.agent), "%s", s && s->agent ? s->agent : "");
	snprintf(record.args, sizeof(record.args), "%s", clu_buf_text(&args));
	write_record(&record);
	clu_buf_free(&args);
}

static void say(struct fence_node *f, unsigned method, const struct fence_step *s, enum fence_error e)
{
	bool ok = e == FE_AGENT_SUCCESS || e == FE_STATUS_ON || e == FE_STATUS_OFF;
	bool loud = f->verbose || (f->kind == FENCE_PLAN_STATUS && e == FE_STATUS_ERROR);

	syslog(ok ? LOG_INFO : LOG_ERR,
		"%s %s dev %u.%u agent %s result: %s", f->word, f->node, method, s ? s->number : 0,
		s && s->agent ? s->agent : "none", fence_error_text(e));
	if (f->brief) {
		if (!ok && !*f->failure)
			snprintf(f->failure, sizeof(f->failure), "%.255s", s ? f->local.reason : fence_error_text(e));
		return;
	}
	if (loud)
		fprintf(stderr, "%s %s dev %u.%u agent %s result: %s\n", f->word, f->node, method, s ? s->number : 0,
			s && s->agent ? s->agent : "none", fence_error_text(e));
	if (!ok && s && loud)
		fprintf(stderr, "agent said: %s\n", f->local.reason);
	else if (!ok && s)
		fprintf(stderr, "fence_node: %s of %s: %s\n", s->action ? s->action : f->word, s->label, f->local.reason);
	say_details(f, method, s, e);
}

static enum fence_error run_step(struct fence_node *f, const struct fence_step *s)
{
	enum fence_error e = fence_local_run(&f->local, s);

	if (f->kind != FENCE_PLAN_STATUS || (e != FE_AGENT_SUCCESS && e != FE_AGENT_ERROR))
		return e;
	if (strcmp(s->action, "status"))
		return e == FE_AGENT_SUCCESS ? e : FE_STATUS_ERROR;
	return e == FE_AGENT_SUCCESS ? FE_STATUS_ON : f->local.end.exit_code == 2 ? FE_STATUS_OFF
										  : FE_STATUS_ERROR;
}

/* A method that cannot reach its end switches nothing. */
static bool can_run(struct fence_node *f, unsigned m, const struct fence_method *method)
{
	char path[PATH_MAX];

	for (const struct fence_step *s = method->steps; s < method->steps + method->n_steps && !s->restore; s++) {
		if (!fence_local_find(&f->local, s, path, sizeof(path))) {
			say(f, m, s, s->error ? s->error : FE_AGENT_FORK);
			return false;
		}
	}
	return true;
}

static bool is_single_reboot(const struct fence_method *m, const struct fence_step *on)
{
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
		if (s->cuts & (FENCE_CUTS_POWER | FENCE_CUTS_UNKNOWN) && s->xml != on->xml)
			return false;
	return true;
}

/* What was found off may be a suspended guest, or another machine. */
static void restore(struct fence_node *f, const struct fence_plan *p, unsigned winner)
{
	const struct fence_step *steps[FENCE_MAX_DEVICES];
	unsigned n = fence_plan_restores(p, winner, steps);

	for (unsigned i = 0; i < n; i++) {
		enum fence_error e;

		if (fdom_targets_have(&f->found_off, steps[i]->target)) {
			fprintf(stderr, "fence_node: %s was off already, so it is not switched on\n", steps[i]->label);
			continue;
		}
		e = run_step(f, steps[i]);
		/* COMPAT: the reboot of a single device has one result. */
		if (e != FE_AGENT_SUCCESS || !is_single_reboot(&p->methods[winner], steps[i]))
			say(f, winner, steps[i], e);
	}
}

static void name_switched(const struct fence_node *f, unsigned m, const struct fence_method *method)
{
	char off[256];

	fence_method_switched(method, off, sizeof(off));
	if (!*off)
		return;
	fprintf(stderr, "fence_node: method %u of %s failed half-way, and has switched off: %s\n", m + 1, f->node, off);
	syslog(LOG_WARNING, "method %u of %s failed half-way, and has switched off: %s", m + 1, f->node, off);
}

static void read_evidence(struct fence_node *f)
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/" FDOM_EVIDENCE_FILE, clu_path(CLU_PATH_STATE));
	r = clu_store_read(path, FDOM_EVIDENCE_BYTES, &text);
	if (r != -ENOENT && (r < 0 || !fdom_evidence_load(&f->evidence, clu_buf_text(&text))))
		fprintf(stderr, "fence_node: warning: %s is not used: %s; fence_check writes it anew while all nodes run\n", path,
			r < 0 ? strerror(-r) : "it is damaged");
	clu_buf_free(&text);
}

/* Why "already off" from the method proves nothing; NULL: it counts. */
static const char *doubt_of(const struct fence_node *f, const struct fence_method *method)
{
	uint32_t nodeid = clu_conf_node_id(f->local.conf, f->node);

	return fdom_evidence_doubt(fdom_evidence_find(&f->evidence, nodeid, method), method,
		f->local.check_interval_s && fence_node_was_met(nodeid));
}

/* "reboot" is run as fenced runs it: only "off" tells whether there was anything to switch. */
static int make_plan(struct fence_node *f, struct fence_plan **ret)
{
	if (f->kind != FENCE_PLAN_FENCE)
		return fence_local_plan(&f->local, f->node, f->kind, ret);
	read_evidence(f);
	return fence_local_plan(&f->local, f->node, FENCE_PLAN_RECOVER, ret);
}

static bool does_not_count(const struct fence_node *f, unsigned m, const char *why)
{
	fprintf(stderr, "fence_node: method %u of %s does not count: %s\n", m + 1, f->node, why);
	syslog(LOG_ERR, "method %u of %s does not count: %s", m + 1, f->node, why);
	return false;
}

/* Runs the conditions and cuts of a method. true: the node is fenced. */
static bool cut_off(struct fence_node *f, unsigned m, struct fence_method *method)
{
	const char *doubt;

	if (fdom_evidence_bars(&f->evidence, clu_conf_node_id(f->local.conf, f->node), method))
		return does_not_count(f, m, FDOM_FALSE_REBOOT);
	for (const struct fence_step *s = method->steps; s < method->steps + method->n_steps && !s->restore; s++) {
		enum fence_error e = run_step(f, s);

		say(f, m, s, e);
		if (e != FE_AGENT_SUCCESS)
			return false;
		method->n_done++;
		if (!(s->cuts & (FENCE_CUTS_POWER | FENCE_CUTS_UNKNOWN)))
			continue;
		if (!f->local.found_off)
			fdom_targets_add(&f->switched, s->target);
		else if (!fdom_targets_have(&f->switched, s->target))
			fdom_targets_add(&f->found_off, s->target);
	}
	doubt = fdom_targets_power(&f->found_off, method) ? doubt_of(f, method) : NULL;
	if (!doubt)
		return true;
	if (!fdom_targets_power(&f->switched, method))
		method->n_done = 0;
	return does_not_count(f, m, doubt);
}

static bool leaves_power_off(const struct fence_method *method)
{
	for (const struct fence_step *s = method->steps; s < method->steps + method->n_steps; s++)
		if (s->cuts && !(s->cuts & FENCE_CUTS_POWER && s->leaves_off))
			return false;
	return true;
}

/* Methods in order until one succeeds with all its devices. 0, 1 failed. */
static int do_fence(struct fence_node *f, const struct fence_plan *p)
{
	for (unsigned m = 0; m < p->n_methods; m++) {
		struct fence_method *method = &p->methods[m];
		bool ok = !method->error;

		if (f->only_method && f->only_method != m + 1)
			continue;
		if (method->error)
			say(f, m, NULL, method->error);
		if (*method->flaw)
			fprintf(stderr, "fence_node: method %u of %s is not run: %s\n", m + 1, f->node, method->flaw);
		if (ok && f->local.two_node && !f->force &&
			!fence_node_await_turn(clu_conf_node_id(f->local.conf, f->node), f->node))
			return 1;
		f->hit_ms = fenced_ask_now_ms();
		fence_method_power(method, f->power, sizeof(f->power));
		if (ok && method->cuts == FENCE_CUTS_WATCHDOG) {
			ok = fence_node_by_lease(f->node);
			say(f, m, method->steps, ok ? FE_AGENT_SUCCESS : FE_AGENT_ERROR);
			if (!ok)
				continue;
			f->tell = false;
			return 0;
		}
		if (ok && can_run(f, m, method) && cut_off(f, m, method)) {
			/* A node that has come up meanwhile is off too. After a reboot it might be the next boot. */
			if (f->announcement && leaves_power_off(method))
				f->hit_ms = fenced_ask_now_ms();
			restore(f, p, m);
			return 0;
		}
		name_switched(f, m, method);
	}
	return 1;
}

/* A port that only an agent's metadata ask to open is mostly open already. A key has to be registered. */
static bool is_required(const struct fence_step *s)
{
	return !strcmp(clu_node_name(clu_node_parent(s->xml)), "unfence") || s->traits.flags & FENCE_RESERVATION;
}

/* Every device is tried, also behind one that failed. 2: none that failed is required, so the node may start. */
static int do_unfence(struct fence_node *f, const struct fence_plan *p)
{
	int result = 0;

	for (unsigned m = 0; m < p->n_methods; m++) {
		for (unsigned i = 0; i < p->methods[m].n_steps; i++) {
			enum fence_error e = run_step(f, &p->methods[m].steps[i]);

			say(f, m, &p->methods[m].steps[i], e);
			if (e != FE_AGENT_SUCCESS && result != 1)
				result = is_required(&p->methods[m].steps[i]) ? 1 : 2;
		}
	}
	return result;
}

/* 0 when all answered; *ret_on tells whether any device is on. */
static int do_status(struct fence_node *f, const struct fence_plan *p, bool *ret_on)
{
	int result = 0;

	for (unsigned m = 0; m < p->n_methods; m++) {
		if (f->only_method && f->only_method != m + 1)
			continue;
		for (unsigned i = 0; i < p->methods[m].n_steps; i++) {
			enum fence_error e;

			if (p->methods[m].steps[i].traits.kind == FENCE_AGENT_WATCHDOG)
				continue;
			e = run_step(f, &p->methods[m].steps[i]);
			say(f, m, &p->methods[m].steps[i], e);
			*ret_on |= e == FE_STATUS_ON;
			if (e != FE_STATUS_ON && e != FE_STATUS_OFF && e != FE_AGENT_SUCCESS)
				result = 1;
		}
	}
	return result;
}

static void verdict(const struct fence_node *f, int priority, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static void verdict(const struct fence_node *f, int priority, const char *fmt, ...)
{
	char text[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (*f->failure)
		fprintf(stderr, "%s\n", f->failure);
	else
		fprintf(stderr, "%s %s %s\n", f->word, f->node, text);
	syslog(priority, "%s %s %s", f->word, f->node, text);
}

/* Tells fenced, and prints the verdict. Returns the exit code. */
static int finish_fence(const struct fence_node *f, int r)
{
	struct clu_buf errs = CLU_BUF_INIT;

	if (!r && f->tell && fence_node_tell(f->node, f->hit_ms, f->power, &errs) == 0)
		r = !fence_node_await_storage(f->node, &errs);
	verdict(f, r ? LOG_ERR : LOG_NOTICE, "%s", r ? "failed" : "success");
	fputs(clu_buf_text(&errs), stderr);
	clu_buf_free(&errs);
	return r;
}

static bool registers_a_key(const struct fence_plan *p)
{
	for (unsigned m = 0; m < p->n_methods; m++)
		for (unsigned i = 0; i < p->methods[m].n_steps; i++)
			if (p->methods[m].steps[i].traits.flags & FENCE_RESERVATION)
				return true;
	return false;
}

/* Where no fenced runs, the operator who names a node decides. */
static bool may_unfence(const struct fence_node *f, const struct fence_plan *p)
{
	uint32_t self = 0, nodeid = clu_conf_node_id(f->local.conf, f->node);
	struct clu_buf why = CLU_BUF_INIT;
	int r = f->force ? 0 : fence_node_own_id(0, &self, &why);
	bool may = f->force || r == -ECONNREFUSED;

	if (!may && r == 0 && self != nodeid && registers_a_key(p))
		clu_buf_printf(&why, "a node registers its key by itself; run fence_node -U on %s", f->node);
	else if (!may)
		may = fence_node_await_quorum(nodeid, f->wait_s, &why) == 0;
	if (!may)
		fprintf(stderr, "fence_node: %s is not unfenced: %s\n", f->node, clu_buf_text(&why));
	clu_buf_free(&why);
	return may;
}

static int act(struct fence_node *f, const struct fence_plan *p)
{
	bool on = false;
	int r;

	if (!p->n_methods || f->only_method > p->n_methods) {
		verdict(f, LOG_ERR, "undefined");
		return 2;
	}
	switch (f->kind) {
	case FENCE_PLAN_FENCE:
	case FENCE_PLAN_RECOVER:
		if (fence_node_lacks_quorum())
			fprintf(stderr, "fence_node: warning: this node has no quorum, so %s may be healthy and run the services\n", f->node);
		f->announcement = f->tell ? fence_node_announce(f->node) : NULL;
		r = do_fence(f, p);
		f->announcement = clu_client_close(f->announcement);
		return finish_fence(f, r);
	case FENCE_PLAN_UNFENCE:
		r = may_unfence(f, p) ? do_unfence(f, p) : 1;
		verdict(f, r ? LOG_ERR : LOG_NOTICE, "%s", r ? "failed" : "success");
		return r;
	case FENCE_PLAN_STATUS:
		r = do_status(f, p, &on);
		f->all_off = !r && !on;
		verdict(f, r ? LOG_ERR : LOG_INFO, "%s", r ? "failed status error" : on ? "success on"
											: "success off");
		return r;
	}
	return 1;
}

static const struct clu_usage usage = {
	.head = "Usage: fence_node [-U | -S] [-v] [-e 0|1] [-m NUMBER] [-w SECONDS] NODE\n\n"
		"Fences NODE now with its methods in cluster.conf, in order, from this node.\n\n",
	.tail = "\nExit: 0 success, 1 failed, 2 nothing configured, or only a port outside <unfence> failed\n",
	.column = 21,
	.options = {
		{ 'U', true, "unfence", "", "run the unfence devices instead (NODE: this node if not given)" },
		{ 'S', true, "status", "", "ask all devices for the power state" },
		{ 'm', true, "method", " N", "only the N-th method, from 1" },
		{ 'v', true, "verbose", "", "show every device's result; twice: also its arguments" },
		{ 'B', false, "brief", "", "-S: if a device fails, the last line is its reason" },
		{ 'e', true, "external", " N", "0: do not tell the fence domain (1)" },
		{ 'w', true, "wait", " S", "-U: wait up to S seconds for quorum (20; -1 = for ever)" },
		{ 'F', false, "force", "", "in a pair: fence out of turn; -U: unfence without quorum" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "version" },
	},
};

static bool any_node_unfences(struct fence_local *l)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(l->conf, nodes, CLU_MAX_NODES);
	bool any = false;

	for (unsigned i = 0; i < n && !any; i++) {
		struct fence_plan *p = NULL;

		any = *nodes[i].name && (fence_local_plan(l, nodes[i].name, FENCE_PLAN_UNFENCE, &p) < 0 || p->n_methods);
		fence_plan_free(p);
	}
	return any;
}

/* The name in the cluster need not be the host's. Sets f->node and returns 0, or the exit code. */
static int find_self(struct fence_node *f, const char *host)
{
	struct clu_buf why = CLU_BUF_INIT;
	bool needed = any_node_unfences(&f->local);
	uint32_t self;

	if (fence_node_own_id(needed && !f->force ? f->wait_s : 0, &self, &why) == 0)
		f->node = clu_conf_node_name(f->local.conf, self);
	else if (needed && f->force)
		f->node = fence_local_node(&f->local, host);
	if (!f->node && needed)
		fprintf(stderr, "fence_node: this node's name in the cluster is not known: %s\n",
			why.len ? clu_buf_text(&why) : "its node id is not in cluster.conf");
	clu_buf_free(&why);
	if (f->node)
		return 0;
	f->node = host;
	verdict(f, needed ? LOG_ERR : LOG_INFO, "%s", needed ? "failed" : "undefined");
	return needed ? 1 : 2;
}

/* given: NULL for this node. */
static int run(struct fence_node *f, const char *given)
{
	struct fence_plan *plan = NULL;
	char host[256] = "";
	int r = fence_local_open(&f->local, "fence_node") < 0;

	if (!r && !given) {
		r = find_self(f, gethostname(host, sizeof(host) - 1) == 0 ? host : "localhost");
	} else if (!r && !(f->node = fence_local_node(&f->local, given))) {
		f->node = given;
		verdict(f, LOG_ERR, "undefined");
		r = 2;
	}
	if (!r)
		r = make_plan(f, &plan) < 0 ? 1 : act(f, plan);
	fence_plan_free(plan);
	fence_local_close(&f->local);
	write_record(&(struct fence_record){ .kind = FENCE_RECORD_RESULT, .code = r, .all_off = f->all_off });
	return r;
}

int main(int argc, char **argv)
{
	struct fence_node f = { .kind = FENCE_PLAN_FENCE, .word = "fence", .tell = true, .wait_s = UNFENCE_WAIT_S };
	const struct clu_getopt_spec spec = clu_usage_spec(&usage);
	const char *node = NULL;
	char *end;
	int c;

	clu_stdout_watch("fence_node");
	while ((c = clu_getopt(argc, argv, spec.letters, spec.longs, "m", 1)) != -1) {
		switch (c) {
		case 'U':
			f.kind = FENCE_PLAN_UNFENCE;
			f.word = "unfence";
			break;
		case 'S':
			f.kind = FENCE_PLAN_STATUS;
			f.word = "status";
			break;
		case 'B':
			f.brief = true;
			break;
		case 'v':
			f.verbose++;
			break;
		case 'e':
			f.tell = strcmp(optarg, "0") != 0;
			break;
		case 'm':
			f.only_method = (unsigned)strtoul(optarg, NULL, 10);
			if (f.only_method < 1 || f.only_method > FENCE_MAX_METHODS) {
				fprintf(stderr, "fence_node: \"%s\" is no number of a method; count from 1\n", optarg);
				return 1;
			}
			break;
		case 'w':
			f.wait_s = strtol(optarg, &end, 10);
			if (end == optarg || *end || f.wait_s < -1 || f.wait_s > INT_MAX) {
				fprintf(stderr, "fence_node: \"%s\" is no number of seconds; give 0 or more, or -1\n", optarg);
				return 1;
			}
			break;
		case 'F':
			f.force = true;
			break;
		case 'h':
			clu_usage_print(&usage);
			return 0;
		case 'V':
			printf("fence_node (hawser) %s\n", PACKAGE_VERSION);
			return 0;
		default:
			fprintf(stderr, "Please use '-h' for usage.\n");
			return 1;
		}
	}
	if (optind < argc) {
		node = argv[optind++];
	} else if (f.kind != FENCE_PLAN_UNFENCE) {
		fprintf(stderr, "fence_node: no node name; see fence_node -h\n");
		return 1;
	}
	if (optind < argc) {
		fprintf(stderr, "fence_node: \"%s\" is one argument too many; see fence_node -h\n", argv[optind]);
		return 1;
	}
	clu_args_one_of("US");
	if (f.kind == FENCE_PLAN_STATUS)
		clu_args_only(f.word, "SvemB");
	else
		clu_args_only(f.word, f.kind == FENCE_PLAN_UNFENCE ? "UvewF" : "vemF");
	openlog("fence_node", LOG_PID, LOG_DAEMON);
	return run(&f, node);
}
