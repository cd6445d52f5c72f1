/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccs_rehearsal.h"
#include "config.h"

#include "ccs_model.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

static json_t *finding(const struct ccsd_finding *f)
{
	json_t *o = json_pack("{s:i, s:i, s:s, s:s, s:s}", "line", f->line, "column", f->column, "severity",
		ccsd_severity_name(f->severity), "id", f->id, "message", f->text);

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
		(void)json_array_append_new(list, finding(&r->findings.list[i]));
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

json_t *ccs_model_affected(const struct ccs_diff *d, enum ccs_effect effect)
{
	json_t *seen = json_object();

	for (unsigned i = 0; i < d->n; i++) {
		char *copy = d->list[i].effect == effect ? strdup(d->list[i].who) : NULL, *save = NULL;

		for (char *w = copy ? strtok_r(copy, " ", &save) : NULL; w; w = strtok_r(NULL, " ", &save))
			json_object_set_new(seen, w, json_true());
		free(copy);
	}
	return seen;
}

static json_t *keys_as_array(json_t *names)
{
	json_t *list = json_array(), *value;
	const char *name;

	json_object_foreach(names, name, value)
		json_array_append_new(list, json_string(name));
	json_decref(names);
	return list;
}

/* null if the votes stay. */
static json_t *quorum_model(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct ccs_rehearsal r;
	json_t *vital, *o;

	ccs_rehearse(a, b, members, &r);
	if (!r.changes_votes)
		return json_null();
	vital = json_array();
	for (unsigned i = 0; i < r.after.n_vital; i++)
		json_array_append_new(vital, json_string(r.after.vital[i]));
	ccs_rehearsal_text(&r, &text);
	o = json_pack("{s:i, s:i, s:i, s:b, s:o, s:s}", "expected_votes", (int)r.after.expected,
		"total_votes", (int)r.after.present, "quorum", (int)r.after.quorum, "quorate", r.after.quorate,
		"depends_on", vital, "text", clu_buf_text(&text));
	clu_buf_free(&text);
	return o;
}

json_t *ccs_model_diff(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members)
{
	json_t *list = json_array(), *all;
	bool cluster = false;
	struct ccs_diff d;

	ccs_diff_make(a, b, &d);
	for (unsigned i = 0; i < d.n; i++) {
		const struct ccs_change *c = &d.list[i];
		const char kind[] = { c->kind, '\0' };

		cluster |= c->effect == CCS_CLUSTER;
		json_array_append_new(list, json_pack("{s:s, s:s, s:s*, s:s*, s:s, s:s}", "kind", kind, "path", c->path, "was",
						    c->was, "is", c->is, "effect", keys[c->effect], "who", c->who));
	}
	all = json_pack("{s:I, s:I, s:o, s:o, s:o, s:b, s:o}", "from", (json_int_t)clu_conf_version(a), "to",
		(json_int_t)clu_conf_version(b), "changes", list, "services", keys_as_array(ccs_model_affected(&d, CCS_SERVICE)),
		"daemons", keys_as_array(ccs_model_affected(&d, CCS_DAEMON)), "cluster_restart", cluster,
		"quorum", quorum_model(a, b, members));
	if (d.error) {
		json_decref(all);
		all = NULL;
	}
	ccs_diff_free(&d);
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
