/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccs_rehearsal.h"
#include "config.h"

#include "ccs_model.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "clu_finding.h"
#include "clu_table.h"

/* The text ends with "; WHAT TO DO" (ccsd_findings.h). */
json_t *ccs_model_finding(const struct ccsd_finding *f)
{
	struct clu_buf cause = CLU_BUF_INIT;
	const char *last = NULL;
	char line[12];
	json_t *o;

	for (const char *p = f->text; (p = strstr(p, "; ")); p++)
		last = p;
	clu_buf_append(&cause, f->text, last ? (size_t)(last - f->text) : strlen(f->text));
	snprintf(line, sizeof(line), "%d", f->line);
	o = clu_finding_json(&(struct clu_finding){ f->id, ccsd_severity_name(f->severity),
		ABOUT("line", line, "element", f->node ? clu_node_name(f->node) : NULL, "attribute", f->attr),
		.cause = clu_buf_text(&cause), .remedy = last ? last + 2 : NULL });
	clu_finding_action(o, f->severity == CCSD_NOTE ? CLU_DO_NOTHING : CLU_DO_EDIT_CONFIG);
	clu_buf_free(&cause);
	/* COMPAT: the members of release 1.0.0. */
	json_object_update_new(o, json_pack("{s:i, s:i, s:s, s:o}", "line", f->line, "column", f->column, "id", f->id,
					  "message", clu_json_text(f->text)));
	if (f->node)
		(void)json_object_set_new(o, "element", json_string(clu_node_name(f->node)));
	if (f->attr)
		(void)json_object_set_new(o, "attribute", json_string(f->attr));
	return o;
}

json_t *ccs_model_findings(const char *file, const struct ccsd_report *r, bool valid)
{
	json_t *list = json_array(), *root;

	for (unsigned i = 0; i < r->findings.n; i++)
		(void)json_array_append_new(list, ccs_model_finding(&r->findings.list[i]));
	root = json_pack("{s:s, s:b, s:i, s:i, s:o}", "file", file, "valid", valid, "errors",
		(int)r->findings.n_by[CCSD_ERROR], "warnings", (int)r->findings.n_by[CCSD_WARNING], "findings", list);
	if (r->conf)
		(void)json_object_set_new(root, "config_version", json_integer((json_int_t)clu_conf_version(r->conf)));
	return root;
}

/* Keys of the JSON. */
static const char *const keys[CCS_NEFFECTS] = {
	[CCS_NONE] = "none",
	[CCS_LIVE] = "live",
	[CCS_SERVICE] = "service",
	[CCS_DAEMON] = "daemon",
	[CCS_CLUSTER] = "cluster",
};

static const char *severity_of(const char *level)
{
	if (!strcmp(level, "danger"))
		return "fault";
	return strcmp(level, "warning") ? "notice" : level;
}

json_t *ccs_model_outcome(json_t *to, const char *kind, const char *level, const char *fmt, ...)
{
	struct clu_buf text = CLU_BUF_INIT;
	json_t *entry;
	va_list ap;

	va_start(ap, fmt);
	clu_buf_vprintf(&text, fmt, ap);
	va_end(ap);
	entry = clu_finding_json(&(struct clu_finding){ kind, severity_of(level), .cause = clu_buf_text(&text) });
	/* COMPAT: the members of release 1.0.0. */
	json_object_update_new(entry, json_pack("{s:s%, s:s, s:O}", "topic", kind, strcspn(kind, "-"), "level", level,
					      "text", json_object_get(entry, "cause")));
	clu_buf_free(&text);
	return json_array_append_new(json_object_get(to, "outcome"), entry) < 0 ? NULL : entry;
}

/* "quorum" stays null if the votes stay. */
static void add_quorum(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members, json_t *all)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct ccs_rehearsal r;
	const char *level;
	json_t *vital;

	ccs_rehearse(a, b, members, &r);
	if (!r.changes_votes)
		return;
	vital = json_array();
	for (unsigned i = 0; i < r.after.n_vital; i++)
		json_array_append_new(vital, json_string(r.after.vital[i]));
	ccs_rehearsal_text(&r, &text);
	json_object_set_new(all, "quorum",
		json_pack("{s:i, s:i, s:i, s:b, s:o, s:s}", "expected_votes", (int)r.after.expected, "total_votes",
			(int)r.after.present, "quorum", (int)r.after.quorum, "quorate", r.after.quorate, "depends_on", vital,
			"text", clu_buf_text(&text)));
	level = r.after.n_vital ? "warning" : "ok";
	ccs_model_outcome(all, "quorum", r.after.quorate ? level : "danger", "%.*s", (int)text.len - 1, clu_buf_text(&text));
	clu_buf_free(&text);
}

static void add_lockout(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members, json_t *all)
{
	struct clu_buf text = CLU_BUF_INIT;

	if (ccs_changes_key(a, b))
		ccs_lockout_text(b, members, &text);
	if (text.len)
		ccs_model_outcome(all, "corosync-lockout", "warning", "%s", clu_buf_text(&text));
	clu_buf_free(&text);
}

static json_t *change_model(const struct ccs_change *c, bool rehearsed)
{
	bool known = rehearsed || c->effect != CCS_LIVE || !(*c->services || ccs_change_is_for_corosync(c));
	const char kind[] = { c->kind, '\0' };

	return json_pack("{s:s, s:s, s:s*, s:s*, s:s, s:s, s:s}", "kind", kind, "path", c->path, "was", c->was, "is", c->is,
		"effect", known ? keys[c->effect] : "unknown", "who", c->who, "where", c->where);
}

static void add_once(json_t *names, const char *name)
{
	for (size_t i = 0; i < json_array_size(names); i++)
		if (!strcmp(json_string_value(json_array_get(names, i)), name))
			return;
	json_array_append_new(names, json_string(name));
}

json_t *ccs_model_diff(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members, const struct ccs_diff *d,
	bool rehearsed)
{
	json_t *list, *daemons, *all;
	bool cluster = false;

	if (d->error)
		return NULL;
	list = json_array();
	daemons = json_array();
	for (const struct ccs_change *c = d->list; c < d->list + d->n; c++) {
		cluster |= c->effect == CCS_CLUSTER;
		if (c->effect == CCS_DAEMON)
			add_once(daemons, c->who);
		json_array_append_new(list, change_model(c, rehearsed));
	}
	all = json_pack("{s:I, s:I, s:o, s:[], s:o, s:b, s:n, s:b, s:[]}", "from", (json_int_t)clu_conf_version(a), "to",
		(json_int_t)clu_conf_version(b), "changes", list, "services", "daemons", daemons, "cluster_restart", cluster,
		"quorum",
		"rehearsed", rehearsed, "outcome");
	add_quorum(a, b, members, all);
	add_lockout(a, b, members, all);
	if (ccs_maintenance(a) && !ccs_maintenance(b))
		ccs_model_outcome(all, "maintenance-ends", "warning",
			"Maintenance mode ends: rgmanager starts each service that does not run.");
	if (!ccs_maintenance(a) && ccs_maintenance(b))
		ccs_model_outcome(all, "maintenance-begins", "warning",
			"Maintenance mode begins: no service is checked, or fails over.");
	return all;
}

/* ISO 8601 in local time. */
static void print_time(uint64_t us, char ret[32])
{
	time_t t = (time_t)(us / 1000000);
	struct tm tm;

	ret[0] = '\0';
	if (us && localtime_r(&t, &tm))
		(void)strftime(ret, 32, "%Y-%m-%d %H:%M:%S", &tm);
}

/* A name may have been cut inside a character, and JSON takes valid UTF-8 only. */
static json_t *name(const char *text)
{
	json_t *s = NULL;

	for (size_t len = strlen(text) + 1; !s && len--;)
		s = json_stringn(text, len);
	return s;
}

/* A file that was put into place by hand has no origin: then the time is that at which it was agreed on. */
static json_t *row(const struct ccsd_history_entry *e)
{
	const struct ccsd_origin *o = &e->doc->origin;
	uint64_t us = o->when_us ? o->when_us : e->kept_us;
	char when[32];

	print_time(us, when);
	return json_pack("{s:I, s:s, s:o, s:o, s:I, s:I}", "version", (json_int_t)e->doc->version, "when", when, "who",
		name(o->who), "node", name(o->node), "bytes", (json_int_t)e->doc->len, "when_us", (json_int_t)us);
}

json_t *ccs_model_history(const struct ccsd_history_list *f)
{
	json_t *rows = json_array();

	/* The newest first: it is asked for most often. */
	for (unsigned i = f->n; i--;)
		json_array_append_new(rows, row(&f->list[i]));
	return json_pack("{s:o}", "history", rows);
}
