/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which problem follows from which. A rule that is not sure links nothing: a consequence gets less attention. */
#include "problems_parts.h"

#define MAX_CHAIN 16 /* bounds the way to a first cause; the services of a damaged state may wait for each other */

#define NODE_IS_ABSENT ABOUT("node-unfenced", "node-fenced", "node-offline")
#define NODE_RUNS_NOTHING ABOUT("node-unfenced", "node-fenced", "node-offline", "node-not-ready")
#define SERVICE_IS_DOWN ABOUT("service-failed", "service-down")

struct search {
	const struct problems *p;
	const json_t *all;
	const json_t *f; /* whose cause is sought */
};

static const char *about(const json_t *f, const char *label)
{
	return text_of(GET(f, "about"), label);
}

/* Another problem of one of these kinds, with that label unless it is NULL. */
static const json_t *find(const struct search *q, const char *const *kinds, const char *label, const char *value)
{
	const json_t *f;

	for (; *kinds; kinds++)
		EACH(f, q->all)
			if (f != q->f && text_is(f, "kind", *kinds) && (!label || !strcmp(about(f, label), value)))
				return f;
	return NULL;
}

static const json_t *on_its_node(const struct search *q, const char *const *kinds)
{
	return find(q, kinds, "node", about(q->f, "node"));
}

static const json_t *either(const json_t *first, const json_t *second)
{
	return first ? first : second;
}

/* What ends the wait of a service names what it waits for. */
static const json_t *of_service(const struct search *q)
{
	const json_t *s = problems_find(q->p->services, "name", about(q->f, "service"));
	const json_t *host = GET(s, "instance") ? find(q, NODE_RUNS_NOTHING, "node", text_of(GET(s, "instance"), "node")) : NULL;
	const char *object = clu_finding_argument(s);
	enum clu_verb verb = clu_finding_verb(s);

	if (host || !*text_of(s, "waits_for"))
		return host;
	if (verb == CLU_DO_FENCE || verb == CLU_DO_CONFIRM_OFF)
		return find(q, NODE_IS_ABSENT, "node", object);
	if (verb == CLU_DO_ENABLE || verb == CLU_DO_DISABLE)
		return find(q, SERVICE_IS_DOWN, "service", object);
	if (verb == CLU_DO_UNDRAIN)
		return find(q, ABOUT("node-drained"), "node", object);
	if (verb == CLU_DO_UNLOCK)
		return find(q, ABOUT("services-locked"), NULL, NULL);
	if (verb == CLU_DO_END_MAINTENANCE)
		return find(q, ABOUT("long-maintenance", "maintenance"), NULL, NULL);
	return !verb && text_is(s, "owner", "none") ? find(q, NODE_IS_ABSENT, "node", text_of(s, "last_owner")) : NULL;
}

static const json_t *of_instability(const struct search *q)
{
	return find(q, SERVICE_IS_DOWN, "service", about(q->f, "service"));
}

static const json_t *of_copy(const struct search *q)
{
	const json_t *s;

	EACH(s, q->p->services)
		if (text_is(GET(s, "replica"), "of", about(q->f, "service")) &&
			text_is(GET(s, "instance"), "node", about(q->f, "node")))
			return either(on_its_node(q, NODE_IS_ABSENT), find(q, SERVICE_IS_DOWN, "service", text_of(s, "name")));
	return NULL;
}

/* No daemon outlives corosync. */
static const json_t *of_daemon(const struct search *q)
{
	const json_t *corosync = find(q, ABOUT("daemon-down"), "daemon", "corosync");

	if (!strcmp(about(q->f, "daemon"), "pulse"))
		return NULL;
	return corosync && !strcmp(about(corosync, "node"), about(q->f, "node")) ? corosync : on_its_node(q, NODE_IS_ABSENT);
}

static const json_t *of_unready_node(const struct search *q)
{
	return on_its_node(q, ABOUT("daemon-down"));
}

static const json_t *of_absence(const struct search *q)
{
	return on_its_node(q, ABOUT("key-differs"));
}

static const json_t *of_missing_votes(const struct search *q)
{
	return either(find(q, NODE_IS_ABSENT, NULL, NULL), find(q, ABOUT("quorum-device"), NULL, NULL));
}

static const json_t *of_missing_fencing(const struct search *q)
{
	return on_its_node(q, ABOUT("fence-method"));
}

/* Only if that one cause explains all services that would be lost. */
static const json_t *of_missing_standby(const struct search *q)
{
	const json_t *node = problems_find(GET(q->p->outlook, "nodes"), "name", about(q->f, "node")), *fate, *cause = NULL;

	EACH(fate, GET(node, "fates")) {
		if (*text_of(fate, "to") || is_set(fate, "expected"))
			continue;
		if (cause || !(cause = find(q, ABOUT("cannot-run", "replica-out-of-sync"), "service", text_of(fate, "service"))))
			return NULL;
	}
	return cause;
}

static const json_t *of_lock_space(const struct search *q)
{
	return find(q, ABOUT("no-quorum", "node-unfenced"), NULL, NULL);
}

static const json_t *of_import(const struct search *q)
{
	const json_t *view = either(problems_find(GET(q->p->state, "peers"), "name", about(q->f, "node")), q->p->state);
	const char *name = about(q->f, "export");

	return either(find(q, NODE_IS_ABSENT, "node", text_of(problems_find(GET(view, "imports"), "name", name), "server")),
		find(q, ABOUT("export-missing"), "export", name));
}

static const json_t *of_idle_pair(const struct search *q)
{
	return find(q, ABOUT("pair-unable", "pair-stop"), NULL, NULL);
}

static const json_t *direct_cause(const struct search *q)
{
	static const struct {
		const char *kind;
		const json_t *(*cause)(const struct search *q);
	} rules[] = {
		{ "service-down", of_service },
		{ "service-waits", of_service },
		{ "service-unstable", of_instability },
		{ "replica-out-of-sync", of_copy },
		{ "daemon-down", of_daemon },
		{ "node-not-ready", of_unready_node },
		{ "node-offline", of_absence },
		{ "node-unfenced", of_absence },
		{ "quorum-at-risk", of_missing_votes },
		{ "cannot-fence", of_missing_fencing },
		{ "no-standby", of_missing_standby },
		{ "lock-space", of_lock_space },
		{ "import-down", of_import },
		{ "pair-idle", of_idle_pair },
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		if (text_is(q->f, "kind", rules[i].kind))
			return rules[i].cause(q);
	return NULL;
}

void problems_link_causes(const struct problems *p, json_t *all)
{
	json_t *f;

	EACH(f, all) {
		struct search q = { p, all, f };
		const json_t *cause = NULL;

		for (unsigned n = 0; n < MAX_CHAIN && (cause = direct_cause(&q)); n++)
			q.f = cause;
		if (!cause && q.f != f)
			json_object_set(f, "caused_by", GET(q.f, "key"));
	}
}

json_t *problems_by_cause(const json_t *list)
{
	json_t *groups = json_array(), *by_key = json_object(), *f;

	EACH(f, list) {
		bool follows = GET(f, "caused_by");
		const char *key = text_of(f, follows ? "caused_by" : "key");

		if (!GET(by_key, key) && json_object_set_new(by_key, key, json_array()) == 0)
			json_array_append(groups, GET(by_key, key));
		json_array_insert(GET(by_key, key), follows ? json_array_size(GET(by_key, key)) : 0, f);
	}
	json_decref(by_key);
	return groups;
}
