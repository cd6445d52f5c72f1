/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser drill: moves each service to each standby and back, and reports the outages. */
#include "config.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "clu_resource.h"
#include "clu_table.h"
#include "hawser_cluster.h"
#include "hawser_dialog.h"

#define MOVE_S 3600 /* a migration may take long */
#define LOOK_MS 500
#define SYNC_LOOKS 240 /* for a former primary to be in sync again */
#define PROBE_LOOKS 10 /* for a node to report that the service has left it */
#define ROW "%-24s %-12s %-12s %s\n"

struct drill {
	const struct hawser_args *args;
	struct hawser_cluster cluster;
	json_t *moves;
};

struct subject {
	const char *name, *home;
	const xmlNode *element;
	const char *option; /* of clusvcadm */
};

/* A move runs to its end: clusvcadm inherits that the signal is ignored. Linux keeps it pending here, since it is blocked. */
static void defer_interrupts(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	signal(SIGINT, SIG_IGN);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

static bool is_interrupted(void)
{
	sigset_t pending;

	return !sigpending(&pending) && sigismember(&pending, SIGINT);
}

static json_t *record(struct drill *d, const char *service, const char *from, const char *to, const char *result, const char *why)
{
	json_t *move = json_pack("{s:s, s:s, s:s, s:s, s:o}", "service", service, "from", from, "to", to, "result", result, "why",
		clu_json_text(why));

	if (!task_flag(d->args->options, "json") && !json_array_size(d->moves))
		printf(ROW, "Service", "From", "To", "Result");
	if (!task_flag(d->args->options, "json"))
		printf(ROW, service, *from ? from : "-", *to ? to : "-", task_format("%s%s%s", result, *why ? ": " : "", why));
	json_array_append_new(d->moves, move);
	return move;
}

/* "": it does not run. */
static const char *place_of(const char *service)
{
	const json_t *s = hawser_service(service);

	return strcmp(task_string(s, "state_name"), "started") ? "" : task_string(s, "owner");
}

/* Why rgmanager would not move it there, or NULL. */
static const char *refusal(const struct subject *s, const char *to, bool has_moved)
{
	unsigned looks = *task_attr(s->element, "replication") ? SYNC_LOOKS : PROBE_LOOKS;

	for (looks = has_moved ? looks : 0;; looks--, poll(NULL, 0, LOOK_MS)) {
		const json_t *dry = task_json(TASK_RUN("clusvcadm", s->option, s->name, "-m", to, "--dry-run", "--json"));

		if (!task_failure(dry) && !json_integer_value(json_object_get(dry, "code")) &&
			!strcmp(task_string(dry, "owner"), to))
			return NULL;
		if (!looks)
			return task_failure(dry) ?: task_string(dry, *task_string(dry, "why") ? "why" : "answer");
	}
}

/* From the begin of the stop to the end of the start, as rgmanager has recorded them. NULL: it has not. */
static json_t *duration_ms(const char *service, const char *to)
{
	const json_t *last = NULL, *stages;

	FOR_EACH(move, json_object_get(task_json(TASK_RUN("clustat", "--history", service, "--json")), "history"))
		if (!strcmp(task_string(move, "service"), service) &&
			json_number_value(json_object_get(move, "time")) >= json_number_value(json_object_get(last, "time")))
			last = move;
	stages = strcmp(task_string(last, "to"), to) ? NULL : json_object_get(last, "stages");
	return json_object_get(json_array_get(stages, json_array_size(stages) - 1), "after_ms");
}

static bool move(struct drill *d, const struct subject *s, const char *from, const char *to)
{
	struct task_output said = task_run(MOVE_S, NULL, TASK_ARGV("clusvcadm", s->option, s->name, "-m", to));
	const char *now = place_of(s->name), *text;
	json_t *ms;

	if (said.code || strcmp(now, to)) {
		text = task_join(task_split(task_format("%s\n%s", said.out, said.err), "\n"), "; ");
		record(d, s->name, from, to, "failed",
			task_format("%s; it runs on %s now; see \"clusvcadm --why %s\"",
				text, *now ? now : "no node", s->name));
		return false;
	}
	if (!strcmp(s->option, "-M")) {
		record(d, s->name, from, to, "ok", "migrated live");
		return true;
	}
	ms = duration_ms(s->name, to);
	text = ms ? task_format("outage %.2f s", json_number_value(ms) / 1000) : "the outage is not recorded";
	json_object_set(record(d, s->name, from, to, "ok", text), "outage_ms", ms);
	return true;
}

static bool go_home(struct drill *d, const struct subject *s)
{
	const char *now = place_of(s->name), *why;

	if (!*now || !strcmp(now, s->home))
		return *now;
	if ((why = refusal(s, s->home, true)))
		record(d, s->name, now, s->home, "failed", why);
	return !why && move(d, s, now, s->home);
}

static bool visit(struct drill *d, const struct subject *s, const char *node, bool has_moved)
{
	const char *why = task_has(d->cluster.absent, node) ? "the node is offline" : refusal(s, node, has_moved);
	bool arrived;

	if (why || task_flag(d->args->options, "check")) {
		record(d, s->name, s->home, node, why ? "untested" : "planned", why ?: "");
		return true;
	}
	arrived = move(d, s, s->home, node);
	return go_home(d, s) && arrived;
}

static json_t *standbys_of(const struct subject *s)
{
	const xmlNode *domain = task_named(s->element, "../failoverdomains/*", task_attr(s->element, "domain"));
	const bool restricted = task_matches(task_attr(domain, "restricted"), "^([1-9yYtT]|on)");
	json_t *nodes = json_array();

	FOR_EACH(node, restricted ? task_values(domain, "*/@name") : task_values(s->element, "/cluster/" TASK_NODES "/@name"))
		if (strcmp(json_string_value(node), s->home))
			json_array_append(nodes, node);
	return nodes;
}

/* Why a move of this service is nothing to prove, or NULL. */
static const char *exemption(const struct subject *s)
{
	if (*task_attr(s->element, "instances"))
		return "its instances do not move";
	if (task_first(s->element, "@standby_of | @with[not(../@with_mode = 'soft')]"))
		return "it follows another service";
	return strcmp(task_string(hawser_service(s->name), "state_name"), "disabled") ? NULL : "it is disabled";
}

static const char *name_of(const xmlNode *element)
{
	return task_format("%s:%s", element->name, task_attr(element, *task_attr(element, "name") ? "name" : "ref"));
}

static bool drill_service(struct drill *d, const xmlNode *element)
{
	const bool is_guest = clu_res_element_is((const char *)element->name, CLU_RES_GUEST);
	const struct subject s = { name_of(element), place_of(name_of(element)), element, is_guest ? "-M" : "-r" };
	const char *exempt = exemption(&s);
	const json_t *standbys = standbys_of(&s);

	if (exempt)
		record(d, s.name, s.home, "", "skipped", exempt);
	else if (!*s.home || !json_array_size(standbys))
		record(d, s.name, s.home, "", "untested", *s.home ? "it has no standby" : "it does not run");
	else
		FOR_EACH(node, standbys)
			if (is_interrupted() ||
				!visit(d, &s, json_string_value(node), node_i && task_with(d->moves, "result", "ok")))
				return false;
	return true;
}

/* The full names; NULL if an operand is no service. */
static json_t *choose(const struct hawser_args *a, xmlNode **services)
{
	json_t *all = json_array(), *chosen = json_array();

	for (; *services; services++)
		task_push(all, name_of(*services));
	for (char **word = a->operands; *word; word++) {
		const char *name = strchr(*word, ':') ? *word : task_format("service:%s", *word);

		if (!task_has(all, name)) {
			hawser_fail("there is no %s; \"hawser status\" lists the services", name);
			return NULL;
		}
		task_push(chosen, name);
	}
	return a->n_operands ? chosen : all;
}

static enum hawser_exit drill(const struct hawser_args *a)
{
	struct drill d = { a, .moves = json_array() };
	const bool moves = !task_flag(a->options, "check");
	const json_t *chosen;
	xmlNode **service;

	if (moves && !hawser_may_ask(a) && !task_flag(a->options, "yes"))
		return hawser_fail("a drill interrupts services; add --yes, or see its moves with --check");
	if (!hawser_cluster_open(&d.cluster) || !(chosen = choose(a, service = task_all(d.cluster.root, "rm/service | rm/vm"))))
		return HAWSER_FAILED;
	if (!*service)
		return hawser_fail("the cluster has no service; \"hawser add\" lists the kinds");
	if (moves && !hawser_confirm(a,
			     task_format("This interrupts %s twice for each standby. Go on?", task_join(chosen, ", "))))
		return HAWSER_FAILED;
	defer_interrupts();
	while (*service && (!task_has(chosen, name_of(*service)) || drill_service(&d, *service)))
		service++;
	if (task_flag(a->options, "json"))
		clu_json_print(stdout, json_pack("{s:O}", "moves", d.moves));
	if (*service)
		return hawser_fail("the drill has ended early, at %s; see \"hawser status\"", name_of(*service));
	return task_with(d.moves, "result", "untested") ? HAWSER_ATTENTION : HAWSER_DONE;
}

const struct hawser_verb hawser_drill = {
	.name = "drill",
	.operands = "[SERVICE]...",
	.max_operands = 1024,
	.summary = "Move each service to each standby and back, and report the outages.",
	.options = { { "check", .help = "only list the moves" }, HAWSER_YES, { "json", .help = "the moves as JSON" } },
	.details = "It ends at the first move that fails. It exits with 3 if a standby could not be tried.\n"
		   "No node is fenced: \"fence_tool drill NODE\" tests that.\n",
	.run = drill,
};
