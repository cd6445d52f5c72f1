/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdarg.h>

#include "clu_table.h"
#include "problems_parts.h"

#define MAX_TEXT 1500 /* a cause or remedy of this length takes no further sentence */
#define TYPE_PREFIX "service:"

const json_t *problems_find(const json_t *array, const char *key, const char *value)
{
	const json_t *item;

	EACH(item, array)
		if (text_is(item, key, value))
			return item;
	return NULL;
}

const char *problems_short_name(const char *service)
{
	return strncmp(service, TYPE_PREFIX, strlen(TYPE_PREFIX)) ? service : service + strlen(TYPE_PREFIX);
}

/* One line, with short names: a script that looks for "service:NAME" in clustat's output finds the table's row alone. */
static json_t *plain_text(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0)));
static json_t *plain_text(const char *fmt, va_list ap)
{
	struct clu_buf raw = CLU_BUF_INIT, text = CLU_BUF_INIT;
	json_t *result;

	clu_buf_vprintf(&raw, fmt, ap);
	for (const char *c = clu_buf_text(&raw); *c; c++) {
		if ((!text.len || strchr(" (", c[-1])) && problems_short_name(c) != c && *problems_short_name(c) > ' ')
			c = problems_short_name(c);
		if (*c != '\n' || c[1])
			clu_buf_append(&text, *c == '\n' ? " " : c, 1);
	}
	result = clu_json_text(clu_buf_text(&text));
	clu_buf_free(&raw);
	clu_buf_free(&text);
	return result;
}

json_t *problem_add(struct problems *p, enum problem_severity severity, const char *kind, const char *const *about,
	const char *title, ...)
{
	static const char *const words[PROBLEM_NSEVERITIES] = { "fault", "warning", "notice" };
	struct clu_buf key = CLU_BUF_INIT;
	json_t *problem;
	va_list ap;

	clu_buf_str(&key, kind);
	for (const char *const *pair = about; pair && *pair; pair += 2)
		clu_buf_printf(&key, " %s=%s", pair[0], pair[1]);
	problem = GET(p->by_key, clu_buf_text(&key));
	if (!problem) {
		problem = clu_finding_json(&(struct clu_finding){ .kind = kind, .severity = words[severity], .about = about });
		json_object_set_new(problem, "key", clu_json_text(clu_buf_text(&key)));
		va_start(ap, title);
		json_object_set_new(problem, "title", plain_text(title, ap));
		va_end(ap);
		json_object_set_nocheck(p->by_key, clu_buf_text(&key), problem);
		if (json_array_append_new(p->found[severity], problem) < 0)
			problem = NULL;
	}
	clu_buf_free(&key);
	return problem;
}

static void append(json_t *problem, const char *key, json_t *sentence)
{
	const char *old = text_of(problem, key), *text = json_string_value(sentence);

	if (text && !strstr(old, text) && strlen(old) < MAX_TEXT)
		json_object_set_new(problem, key, json_sprintf("%s%s%s", old, *old ? "; " : "", text));
	json_decref(sentence);
}

void problem_cause(json_t *problem, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	append(problem, "cause", plain_text(fmt, ap));
	va_end(ap);
}

void problem_remedy(json_t *problem, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	append(problem, "remedy", plain_text(fmt, ap));
	va_end(ap);
}

void problem_remedy_from(json_t *problem, const char *prefix, const json_t *source)
{
	problem_remedy(problem, "%s%s%s", prefix, text_of(source, "remedy"),
		clu_finding_verb(source) == CLU_DO_CONFIRM_OFF ? PROBLEM_ONLY_IF_OFF : "");
	json_array_extend(GET(problem, "actions"), GET(source, "actions"));
}

void problem_since(json_t *problem, json_int_t time)
{
	if (time)
		json_object_set_new(problem, "since", json_integer(time));
}

/* What a daemon said before it fell silent may be old. Without quorum this node may be the one that is cut off. */
static const json_t *trusted(const struct problems *p, const char *part, const char *daemon)
{
	const json_t *value = GET(p->state, part);

	return p->quorate && json_is_object(value) && !text_is(GET(p->state, "daemons"), daemon, "silent") ? value : NULL;
}

/* Returns the verdicts on survival. */
static json_t *apply_rules(struct problems *p)
{
	const json_t *state = p->state, *peer;
	json_t *survival;

	if (!problems_is_pair(state)) {
		problems_of_cluster(p);
		problems_of_daemons(p, p->node, state);
	}
	EACH(peer, GET(state, "peers"))
		problems_of_daemons(p, text_of(peer, "name"), peer);
	problems_of_nodes(p);
	problems_of_services(p);
	problems_of_replicas(p);
	problems_of_disks(p);
	survival = problems_of_survival(p);
	problems_of_alerts(p);
	problems_of_pair(p);
	problems_of_routers(p, p->node, state);
	EACH(peer, GET(state, "peers"))
		problems_of_routers(p, text_of(peer, "name"), peer);
	return survival;
}

json_t *problems_judge(const json_t *state)
{
	struct problems p = { .state = state, .node = text_of(state, "node"), .now = number_of(state, "time") };
	json_t *all = json_array(), *survival;

	p.quorate = is_set(GET(state, "quorum"), "quorate");
	p.services = GET(trusted(&p, "cluster", "rgmanager"), "services");
	p.outlook = p.services ? trusted(&p, "outlook", "rgmanager") : NULL;
	p.fence = trusted(&p, "fence", "fenced");
	p.fence_methods = GET(GET(trusted(&p, "cluster", "fenced"), "fence_check"), "methods");
	p.by_key = json_object();
	for (unsigned i = 0; i < PROBLEM_NSEVERITIES; i++)
		p.found[i] = json_array();
	if (is_set(state, "pacemaker"))
		problems_of_pacemaker(&p);
	survival = is_set(state, "pacemaker") ? json_array() : apply_rules(&p);
	for (unsigned i = 0; i < PROBLEM_NSEVERITIES; i++) {
		json_array_extend(all, p.found[i]);
		json_decref(p.found[i]);
	}
	problems_link_causes(&p, all);
	json_decref(p.by_key);
	return json_pack("{s:o, s:o}", "problems", all, "survival", survival);
}
