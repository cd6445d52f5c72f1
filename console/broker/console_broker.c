/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_broker.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "ccs_confirm.h"
#include "clu_notify.h"
#include "console_accounts.h"
#include "console_channel.h"
#include "console_forward.h"
#include "console_group.h"
#include "console_keys.h"
#include "console_link.h"
#include "console_peer.h"
#include "console_state.h"
#include "console_verbs.h"
#include "clu_table.h"
#include "problems.h"
#include "query.h"
#include "task_secret.h"

#define MAX_PENDING 512
#define MAX_JOBS 24 /* of logged-in users */
#define MAX_LOGINS 8
#define MAX_QUESTIONS (MAX_LOGINS - 2) /* logins that wait for a person */
#define MAX_ONCE 1024
#define ANSWER_MS 30000
#define QUESTION_MS 120000 /* for a person to answer PAM */
#define APPLY_MS (ANSWER_MS + CCS_CONFIRM_MS)
#define ACTION_MS 3600000 /* a migration may take long */
#define REACH_MS 5000 /* for a first report of the node that an action is for */
#define FORWARDED_MS 20000
#define POSTGRES_MS (1000 * query_deadline_s("postgres")) /* the longest query */
#define REJUDGE_MS 60000 /* some problems begin or end by the clock */
#define SHOWN (CONSOLE_NODE | CONSOLE_CLUSTER)

/* A request that waits for its job, for another node, or for the state. */
struct pending {
	uint64_t id; /* 0: the slot is free */
	enum console_verb verb;
	char user[CONSOLE_USER_SIZE], address[CONSOLE_ADDRESS_SIZE];
	uint64_t session;
	enum console_role role;
	struct console_job job;
	char question[CONSOLE_SECRET_SIZE]; /* the token of a login that waits for its client; its request is answered */
	uint32_t from; /* the node that has forwarded it; 0: it came from the front */
	struct {
		uint32_t to; /* 0: the request stays here */
		json_t *arguments;
		uint64_t id; /* 0: not sent yet */
		uint64_t deadline_ms;
	} forward;
};

static struct {
	const struct console_settings *settings;
	struct console_channel front;
	struct console_gate gate;
	struct pending pending[MAX_PENDING];
	struct console_group group;
	uint64_t last_forward_id;
	struct {
		uint64_t session;
		char name[CONSOLE_SECRET_SIZE];
	} once[MAX_ONCE]; /* the last actions that had a name */
	unsigned n_once;
	unsigned logins_ok, logins_failed;
	bool state_changed;
	uint64_t streamed_ms;
} broker;

static volatile sig_atomic_t stopping;

static struct console_answer (*const workers[CONSOLE_NVERBS])(const struct console_call *c) = {
	[CONSOLE_LOGIN] = console_login,
	[CONSOLE_STATUS] = console_login,
	[CONSOLE_SERVICE] = console_view,
	[CONSOLE_HISTORY] = console_view,
	[CONSOLE_FENCE_HISTORY] = console_view,
	[CONSOLE_FENCE_PLAN] = console_view,
	[CONSOLE_WHATIF] = console_view,
	[CONSOLE_CHECK] = console_view,
	[CONSOLE_AUDIT] = console_query_here_or_there,
	[CONSOLE_STORAGE] = console_storage,
	[CONSOLE_ACTION] = console_action_here_or_there,
	[CONSOLE_CONFIG] = console_config_get,
	[CONSOLE_CONFIG_HISTORY] = console_config_history,
	[CONSOLE_CONFIG_SCHEMA] = console_schema,
	[CONSOLE_CONFIG_AGENT] = console_agent,
	[CONSOLE_CONFIG_CHECK] = console_config_check,
	[CONSOLE_CONFIG_APPLY] = console_config_apply,
	[CONSOLE_RESOURCES] = console_view,
	[CONSOLE_AVAILABILITY] = console_view,
	[CONSOLE_SETUP_GET] = console_setup_get,
	[CONSOLE_SETUP] = console_setup,
	[CONSOLE_CONSENT] = console_consent,
	[CONSOLE_PEER_JOIN] = console_setup,
	[CONSOLE_PEER_LVS] = console_lvs_apply,
	[CONSOLE_LVS] = console_lvs_get,
	[CONSOLE_LVS_CHECK] = console_query_here_or_there,
	[CONSOLE_LVS_APPLY] = console_lvs_apply,
	[CONSOLE_LVS_COPY] = console_lvs_copy,
	[CONSOLE_LVS_ELEMENT] = console_query_here_or_there,
	[CONSOLE_INVENTORY] = console_query_here_or_there,
	[CONSOLE_FENCE_TEST] = console_query_here_or_there,
	[CONSOLE_EVENTS] = console_query_here_or_there,
	[CONSOLE_LOGS] = console_query_here_or_there,
	[CONSOLE_SERIES] = console_query_here_or_there,
	[CONSOLE_REPORT] = console_query_here_or_there,
	[CONSOLE_REPORT_PART] = console_query_here_or_there,
	[CONSOLE_POSTGRES] = console_query_here_or_there,
	[CONSOLE_ASSISTANTS] = console_assistants,
	[CONSOLE_ASSISTANT] = console_assistant,
	[CONSOLE_ASSISTANT_QUERY] = console_query_here_or_there,
};

/* The daemon without which a verb of a screen has no answer. */
static const char *const needs[CONSOLE_NVERBS] = {
	[CONSOLE_SERVICE] = "rgmanager",
	[CONSOLE_HISTORY] = "rgmanager",
	[CONSOLE_RESOURCES] = "rgmanager",
	[CONSOLE_AVAILABILITY] = "rgmanager",
	[CONSOLE_FENCE_HISTORY] = "fenced",
	[CONSOLE_FENCE_PLAN] = "ccsd",
	[CONSOLE_CONFIG] = "ccsd",
	[CONSOLE_CONFIG_HISTORY] = "ccsd",
};

static bool checks_password(enum console_verb verb)
{
	return workers[verb] == console_login;
}

static bool may_change(enum console_verb verb)
{
	return !strcmp(console_routes[verb].method, "POST") && !checks_password(verb) && verb != CONSOLE_ASSISTANT;
}

/* Frees the body. */
static void send_text(uint64_t id, unsigned status, struct clu_buf *body, const char *cookie, uint64_t session)
{
	Hawser__ConsoleReply a = HAWSER__CONSOLE_REPLY__INIT;
	bool whole = !body->error && body->len < CONSOLE_MAX_MESSAGE - 1024;

	a.id = id;
	a.status = whole ? status : 500;
	a.body = (ProtobufCBinaryData){ whole ? body->len : 0, (uint8_t *)body->data };
	a.cookie = (char *)cookie;
	a.session = session;
	console_channel_send(&broker.front, &a.base);
	clu_buf_free(body);
}

static void send_json(uint64_t id, struct console_answer a, const char *cookie, uint64_t session)
{
	struct clu_buf text = CLU_BUF_INIT;

	console_dump(a.body, &text);
	json_decref(a.body);
	send_text(id, a.status, &text, cookie, session);
}

static void reply(uint64_t id, struct console_answer a)
{
	send_json(id, a, "", 0);
}

/* Answers, and frees the slot. */
static void finish(struct pending *p, struct console_answer a)
{
	if (p->from) {
		console_group_answer(&broker.group, p->from, p->id, a.status, a.body);
		json_decref(a.body);
	} else if (*p->question) {
		json_decref(a.body);
	} else {
		reply(p->id, a);
	}
	json_decref(p->forward.arguments);
	*p = (struct pending){ 0 };
}

static void end_session(struct console_session *s)
{
	struct clu_buf nothing = CLU_BUF_INIT;

	for (struct pending *p = broker.pending; p < broker.pending + MAX_PENDING; p++)
		if (p->id && !p->job.pid && p->session == s->id)
			finish(p, console_error(401, "Your session has ended. Log in."));
	send_text(0, 0, &nothing, "", s->id);
	explicit_bzero(s, sizeof(*s));
}

static json_t *session_json(const struct console_session *s)
{
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	return json_pack("{s:s, s:s, s:o, s:s}", "user", s->user, "role", console_role_name(s->role), "node", clu_json_text(host),
		"version", PACKAGE_VERSION);
}

static json_t *settings_json(const struct console_settings *s)
{
	json_t *allow = json_array(), *clusters = json_array();

	for (const struct console_cluster *c = s->clusters; c < s->clusters + s->n_clusters; c++)
		json_array_append_new(clusters, json_pack("{s:s, s:s}", "name", c->name, "url", c->url));
	for (unsigned i = 0; i < s->n_allow; i++)
		json_array_append_new(allow, json_string(s->allow[i].text));
	return json_pack("{s:o, s:s, s:i, s:o, s:s, s:i, s:i, s:o}", "file", clu_json_text(s->file), "listen", s->listen, "port",
		s->port,
		"allow", allow, "fingerprint", s->fingerprint, "idle_timeout", s->idle_timeout, "session_timeout",
		s->session_timeout, "clusters", clusters);
}

static void open_session(const struct pending *p, enum console_role role)
{
	struct console_session *s = console_gate_slot(&broker.gate);
	json_t *body;

	if (s->id)
		end_session(s);
	if (task_random(s->cookie) < 0 || task_random(s->token) < 0) {
		reply(p->id, console_error(500, "The kernel gives no random numbers."));
		return;
	}
	s->id = ++broker.gate.last_id;
	s->role = role;
	s->opened_ms = s->used_ms = console_now_ms();
	memcpy(s->user, p->user, sizeof(s->user));
	body = session_json(s);
	json_object_set_new(body, "token", json_string(s->token));
	send_json(p->id, console_ok(body), s->cookie, 0);
}

/* In the job. An account that is locked or has lost its group loses its rights at once. */
static struct console_answer work(void *ctx)
{
	const struct console_call *c = ctx;

	if (!checks_password(c->verb) && console_role_of(c->user) < c->role)
		return console_error(401, "Your account is locked, or its groups have changed. Log in again.");
	if (needs[c->verb] && console_daemon_hangs(needs[c->verb]))
		return console_error(504, "%s does not answer on this node. See its log, or use the console of another node.",
			needs[c->verb]);
	if (may_change(c->verb) || c->verb == CONSOLE_STORAGE)
		console_priority_restore();
	return workers[c->verb](c);
}

static struct console_answer work_for_peer(void *ctx)
{
	return console_forwarded_action(ctx);
}

static unsigned limit_of(enum console_verb verb)
{
	if (verb == CONSOLE_CONFIG_APPLY)
		return APPLY_MS;
	if (verb == CONSOLE_POSTGRES || verb == CONSOLE_ASSISTANT_QUERY)
		return POSTGRES_MS;
	return verb == CONSOLE_ACTION ? ACTION_MS : ANSWER_MS;
}

static unsigned forwarded_limit_of(const json_t *arguments)
{
	if (!strcmp(console_string(arguments, "query"), console_routes[CONSOLE_ASSISTANT_QUERY].path))
		return 1000 * query_deadline_s(console_string(arguments, "name"));
	return strcmp(console_string(arguments, "query"), console_routes[CONSOLE_POSTGRES].path) ? FORWARDED_MS : POSTGRES_MS;
}

/* A free slot, with its job running unless `run` is NULL. NULL: the broker is busy. */
static struct pending *take_slot(struct console_answer (*run)(void *ctx), struct console_call *call, unsigned limit_ms)
{
	bool login = checks_password(call->verb);
	unsigned running = 0, room = login ? MAX_LOGINS : MAX_JOBS;
	struct pending *slot = NULL;

	for (struct pending *p = broker.pending; p < broker.pending + MAX_PENDING; p++) {
		slot = p->id ? slot : p;
		running += p->job.pid && checks_password(p->verb) == login;
	}
	if (!slot)
		return NULL;
	*slot = (struct pending){ .verb = call->verb, .role = call->role };
	snprintf(slot->user, sizeof(slot->user), "%s", call->user);
	snprintf(slot->address, sizeof(slot->address), "%s", call->address);
	return run && (running >= room || console_job_start(&slot->job, run, call, limit_ms) < 0) ? NULL : slot;
}

/* The slot of the request; NULL if it has its answer. */
static struct pending *enqueue(const Hawser__ConsoleRequest *q, const struct console_verdict *v)
{
	bool login = checks_password(q->verb);
	struct console_call call = { q->verb, v->session ? v->session->user : login ? console_string(v->arguments, "user")
										    : "",
		q->address, v->session ? v->session->role : CONSOLE_NOBODY, v->arguments };
	struct pending *slot;
	unsigned limit_ms = limit_of(q->verb);

	if (login && (!console_is_operand(call.user) || strlen(call.user) >= CONSOLE_USER_SIZE)) {
		console_gate_refund(&broker.gate, q->address);
		reply(q->id, console_error(401, "Log in with the name and the password of an account on this node."));
		return NULL;
	}
	slot = take_slot(workers[q->verb] ? work : NULL, &call, limit_ms);
	if (!slot) {
		reply(q->id, console_error(503, "The console is busy. Try again."));
		return NULL;
	}
	slot->id = q->id;
	slot->session = v->session ? v->session->id : 0;
	return slot;
}

/* A browser sends even a POST again, unasked, if its connection is reset before the answer. */
static bool is_repeated(const struct console_verdict *v)
{
	char name[CONSOLE_SECRET_SIZE];
	unsigned at = broker.n_once % MAX_ONCE;

	if (!snprintf(name, sizeof(name), "%s", console_string(v->arguments, "once")))
		return false;
	for (unsigned i = 0; i < MAX_ONCE; i++)
		if (broker.once[i].session == v->session->id && !strcmp(broker.once[i].name, name))
			return true;
	broker.once[at].session = v->session->id;
	memcpy(broker.once[at].name, name, sizeof(name));
	broker.n_once++;
	return false;
}

/* Questions that nobody answers must leave room for other logins, so the oldest ends early. */
static void limit_questions(void)
{
	struct pending *oldest = NULL;
	unsigned n = 0;

	for (struct pending *p = broker.pending; p < broker.pending + MAX_PENDING; p++) {
		if (!*p->question || !p->job.deadline_ms)
			continue;
		n++;
		if (!oldest || p->job.deadline_ms < oldest->job.deadline_ms)
			oldest = p;
	}
	if (n > MAX_QUESTIONS)
		oldest->job.deadline_ms = 0;
}

static void pass_question_on(struct pending *p)
{
	json_t *question = console_job_question(&p->job);

	if (!question)
		return;
	if (task_random(p->question) < 0) {
		*p->question = 0;
		p->job.deadline_ms = 0;
		json_decref(question);
		return;
	}
	p->job.deadline_ms = console_now_ms() + QUESTION_MS;
	json_object_set_new(question, "id", json_string(p->question));
	reply(p->id,
		(struct console_answer){ 401,
			json_pack("{s:s, s:o}", "error", "The login needs an answer.", "question", question) });
	limit_questions();
}

/* The whole conversation counts as one attempt. */
static void pass_answer_on(const Hawser__ConsoleRequest *q, const json_t *arguments)
{
	for (struct pending *p = broker.pending; p < broker.pending + MAX_PENDING; p++) {
		if (!*p->question || !console_same_secret(console_string(arguments, "question"), p->question) ||
			strcmp(p->address, q->address) != 0)
			continue;
		console_gate_refund(&broker.gate, q->address);
		*p->question = 0;
		p->id = q->id;
		p->job.deadline_ms = console_now_ms() + ANSWER_MS;
		console_job_reply(&p->job, arguments);
		return;
	}
	reply(q->id, console_error(401, "The answer came too late. Log in again."));
}

static void on_request(const Hawser__ConsoleRequest *q)
{
	struct console_verdict v = console_gate_judge(&broker.gate, q, console_now_ms());

	if (v.status) {
		reply(q->id, console_error(v.status, "%s", v.why));
	} else if (q->verb == CONSOLE_LOGIN && json_object_get(v.arguments, "question")) {
		pass_answer_on(q, v.arguments);
	} else if (q->verb == CONSOLE_LOGOUT) {
		end_session(v.session);
		reply(q->id, console_ok(json_object()));
	} else if (q->verb == CONSOLE_SESSION) {
		reply(q->id, console_ok(session_json(v.session)));
	} else if (q->verb == CONSOLE_SETTINGS) {
		reply(q->id, console_ok(settings_json(broker.settings)));
	} else if (q->verb == CONSOLE_ACTION && is_repeated(&v)) {
		reply(q->id, console_error(409, "This request came twice, and the second was not run. The answer to the first "
						"is lost: look at the state and at the audit log."));
	} else if (enqueue(q, &v) && q->verb == CONSOLE_STREAM) {
		v.session->streams = true;
	}
	json_decref(v.arguments);
}

static void on_notice(const Hawser__ConsoleRequest *q)
{
	if (q->verb != CONSOLE_STREAM && q->verb != CONSOLE_STATE) {
		clu_notify("READY=1");
		return;
	}
	if (q->verb == CONSOLE_STATE && !console_gate_knows(&broker.gate, q->cookie, console_now_ms()))
		return;
	console_state_watch(SHOWN);
	console_group_watch(&broker.group, console_now_ms());
	if (q->verb == CONSOLE_STREAM)
		reply(0, (struct console_answer){ 204, json_object() });
}

static void on_peer_call(const struct console_group_request *q)
{
	char address[CONSOLE_ADDRESS_SIZE + 32];
	struct console_call call = { CONSOLE_ACTION, q->user, address, q->role, q->body };
	struct pending refused = { 0 }, *slot;

	snprintf(address, sizeof(address), "%s via node %u", q->address, q->from);
	slot = take_slot(work_for_peer, &call, forwarded_limit_of(q->body));
	slot = slot ? slot : &refused;
	slot->id = q->id;
	slot->from = q->from;
	if (slot == &refused)
		finish(slot, console_error(503, "The console of the other node is busy. Nothing was done. Try again."));
}

static void on_link_event(const Hawser__ConsoleLinkEvent *e)
{
	struct console_group_request q;

	if (!console_group_event(&broker.group, e, console_now_ms(), &q))
		return;
	if (!q.is_answer)
		on_peer_call(&q);
	for (struct pending *p = broker.pending; q.is_answer && p < broker.pending + MAX_PENDING; p++)
		if (p->forward.id && p->forward.id == q.id && p->forward.to == q.from)
			finish(p, (struct console_answer){ q.status, json_incref(q.body) });
	json_decref(q.body);
}

static void forward(struct pending *p, uint64_t now)
{
	const struct console_member *to = console_group_find(&broker.group, p->forward.to);
	const char *name = console_string(p->forward.arguments, "on");
	struct console_group_request call = { .role = p->role, .body = p->forward.arguments };

	if (!to || now >= p->forward.deadline_ms) {
		if (p->forward.id && p->verb != CONSOLE_ACTION)
			finish(p, console_error(504, "%s has not answered in time. Try again.", name));
		else if (p->forward.id)
			finish(p, console_error(504, "%s has not answered. The action may have taken effect; look there.", name));
		else
			finish(p, console_error(503, "No console answers on %s. Nothing was done. Start hawser-console there.", name));
		return;
	}
	if (p->forward.id || !to->report)
		return;
	call.id = p->forward.id = ++broker.last_forward_id;
	p->forward.deadline_ms = now + forwarded_limit_of(call.body) + REACH_MS;
	memcpy(call.user, p->user, sizeof(call.user));
	memcpy(call.address, p->address, sizeof(call.address));
	if (!console_group_call(&broker.group, to, &call))
		finish(p, console_error(413, "The request is too large."));
}

static void on_login(struct pending *p, struct console_answer a)
{
	broker.logins_ok++;
	console_gate_refund(&broker.gate, p->address);
	/* A request for /status goes on to wait for the state. */
	if (p->verb == CONSOLE_LOGIN) {
		snprintf(p->user, sizeof(p->user), "%s", console_string(a.body, "user"));
		open_session(p, (enum console_role)json_integer_value(json_object_get(a.body, "role")));
		p->id = 0;
	}
	json_decref(a.body);
}

static void on_job_end(struct pending *p, struct console_answer a)
{
	uint64_t session = p->session;

	console_consent_settle(&broker.gate, broker.settings, p->verb, p->user, &a);
	if (checks_password(p->verb) && a.status == 200 && !*p->question) {
		on_login(p, a);
		return;
	}
	if (a.status == CONSOLE_ELSEWHERE && !p->from) {
		p->forward.to = (uint32_t)json_integer_value(json_object_get(a.body, "nodeid"));
		p->forward.arguments = json_incref(json_object_get(a.body, "arguments"));
		p->forward.deadline_ms = console_now_ms() + REACH_MS;
		json_decref(a.body);
		return;
	}
	broker.logins_failed += checks_password(p->verb);
	if (may_change(p->verb))
		console_state_refresh();
	finish(p, a);
	for (struct console_session *s = broker.gate.sessions; s < broker.gate.sessions + CONSOLE_MAX_SESSIONS; s++)
		if (a.status == 401 && s->id && s->id == session)
			end_session(s);
}

/* Prometheus asks each node itself, so metrics need no other node. */
static unsigned scopes_of(enum console_verb verb)
{
	return verb == CONSOLE_METRICS ? SHOWN | CONSOLE_COUNTERS : SHOWN;
}

static bool is_ready(enum console_verb verb)
{
	return console_state_ready(scopes_of(verb)) &&
	       (verb == CONSOLE_METRICS || console_group_ready(&broker.group, console_now_ms()));
}

static json_t *state_json(enum console_verb verb)
{
	json_t *state = console_state(scopes_of(verb)), *quorum = json_object_get(state, "quorum"), *verdict;
	const char *node = console_string(quorum, "node_name");
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	json_object_set_new(state, "node", clu_json_text(*node ? node : host));
	json_object_set_new(state, "time", json_integer(time(NULL)));
	/* Each node is scraped for itself, and its series must not depend on whether a page is open. */
	if (verb != CONSOLE_METRICS)
		json_object_set_new(state, "peers",
			console_group_json(&broker.group, json_object_get(state, "members"),
				(uint32_t)json_integer_value(json_object_get(quorum, "node_id"))));
	verdict = problems_judge(state);
	json_object_update(state, verdict);
	json_decref(verdict);
	json_object_del(state, "outlook");
	json_object_del(state, "unsent");
	json_object_del(state, "start_waits");
	json_object_del(state, "disks");
	json_object_del(state, "alerts");
	json_object_del(state, "outsiders");
	if (verb != CONSOLE_METRICS)
		json_object_del(state, "qdisk");
	return state;
}

static void answer_with_state(struct pending *p)
{
	struct clu_buf text = CLU_BUF_INIT;
	json_t *state = state_json(p->verb);

	if (p->verb == CONSOLE_METRICS)
		console_metrics(state, broker.logins_ok, broker.logins_failed, &text);
	else if (p->verb == CONSOLE_STATUS)
		console_status(state, &text);
	else
		console_dump(state, &text);
	json_decref(state);
	send_text(p->id, 200, &text, "", p->session);
	p->id = 0;
}

static void read_state(uint64_t now)
{
	unsigned changed;

	if (console_group_watched(&broker.group, now))
		console_state_watch(CONSOLE_NODE);
	changed = console_state_step();
	console_group_step(&broker.group, now);
	broker.state_changed |= changed & SHOWN || broker.group.changed || now >= broker.streamed_ms + REJUDGE_MS;
	broker.group.changed = false;
	broker.group.reporting.urgent |= changed & CONSOLE_NODE;
	if (console_group_report_due(&broker.group, console_state_ready(CONSOLE_NODE), now)) {
		json_t *report = console_state(CONSOLE_NODE);

		json_object_set_new(report, "version", json_string(PACKAGE_VERSION));
		console_group_report(&broker.group, report, now);
		json_decref(report);
	}
}

static void step(void)
{
	bool streams = false;

	console_link_step(on_link_event);
	for (struct pending *p = broker.pending; p < broker.pending + MAX_PENDING; p++) {
		struct console_answer a;

		if (p->job.pid && console_job_finished(&p->job, &a))
			on_job_end(p, a);
		if (p->job.pid && p->verb == CONSOLE_LOGIN)
			pass_question_on(p);
		if (!p->id || p->job.pid)
			continue;
		if (p->verb != CONSOLE_METRICS)
			console_group_watch(&broker.group, console_now_ms());
		if (p->forward.to)
			forward(p, console_now_ms());
		else
			console_state_watch(scopes_of(p->verb));
	}
	for (struct console_session *s = broker.gate.sessions; s < broker.gate.sessions + CONSOLE_MAX_SESSIONS; s++) {
		if (s->id && console_gate_expired(&broker.gate, s, console_now_ms()))
			end_session(s);
		streams |= s->streams;
	}
	console_accounts_step(&broker.gate, console_now_ms(), end_session);
	console_recorder_step(console_now_ms());
	read_state(console_now_ms());
	for (struct pending *p = broker.pending; p < broker.pending + MAX_PENDING; p++)
		if (p->id && !p->job.pid && !p->forward.to && is_ready(p->verb))
			answer_with_state(p);
	/* A front that is behind gets the newest state later. */
	if (streams && broker.state_changed && is_ready(CONSOLE_STREAM) && broker.front.out.len < CONSOLE_MAX_MESSAGE) {
		reply(0, console_ok(state_json(CONSOLE_STREAM)));
		broker.state_changed = false;
		broker.streamed_ms = console_now_ms();
	}
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
}

static void wait_for_input(void)
{
	struct pollfd fds[2 + MAX_JOBS + MAX_LOGINS + CONSOLE_STATE_FDS] = { console_channel_pollfd(&broker.front),
		console_link_pollfd() };
	int wait_ms = 1000;
	unsigned n = 2 + console_state_pollfds(fds + 2, &wait_ms);

	for (struct pending *p = broker.pending; p < broker.pending + MAX_PENDING; p++)
		if (p->job.pid)
			fds[n++] = (struct pollfd){ .fd = p->job.fd, .events = POLLIN };
	poll(fds, n, wait_ms);
}

static void on_signal(int number)
{
	stopping = 1;
}

int console_broker(int front, const struct console_settings *settings, const char *metrics_token)
{
	broker.settings = settings;
	broker.front.fd = front;
	broker.gate.idle_ms = settings->idle_timeout * 1000ull;
	broker.gate.total_ms = settings->session_timeout * 1000ull;
	memcpy(broker.gate.metrics_token, metrics_token, CONSOLE_SECRET_SIZE);
	broker.group.send = console_link_send;
	/* A late answer to an earlier broker of this node must not match a call of this one. */
	broker.last_forward_id = console_now_ms() << 16;
	signal(SIGTERM, on_signal);
	console_link_step(on_link_event);
	while (!stopping && !broker.front.error) {
		ProtobufCMessage *m;

		wait_for_input();
		console_channel_pump(&broker.front);
		while ((m = console_channel_take(&broker.front, &hawser__console_request__descriptor))) {
			if (((Hawser__ConsoleRequest *)m)->id)
				on_request((Hawser__ConsoleRequest *)m);
			else
				on_notice((Hawser__ConsoleRequest *)m);
			protobuf_c_message_free_unpacked(m, NULL);
		}
		step();
	}
	if (!stopping)
		fprintf(stderr, "hawser-console: the front process has failed: %s\n", strerror(-broker.front.error));
	return !stopping;
}
