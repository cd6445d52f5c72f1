/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccsd_query.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_model.h"
#include "ccs_outcome.h"
#include "ccs_rehearsal.h"
#include "ccsd_vet.h"
#include "clu_path.h"

#define FILE_NAME "cluster.conf"

struct query {
	struct ccsd_schema *schema;
	const Hawser__CcsdQuery *q;
	struct ccsd_history_list history;
	struct clu_buf why, findings, document;
	json_t *json;
};

static int read_history(struct query *x)
{
	struct clu_buf folder = CLU_BUF_INIT;
	int r;

	if (x->history.n)
		return 0;
	clu_buf_printf(&folder, "%s/" CCSD_HISTORY_FOLDER, clu_path(CLU_PATH_STATE));
	r = ccsd_history_load(clu_buf_text(&folder), &x->history);
	if (r < 0)
		clu_buf_printf(&x->why, "%s cannot be read: %s; ask another node", clu_buf_text(&folder), strerror(-r));
	else if (r > 0)
		clu_buf_printf(&x->findings, "%d damaged entries in %s are left out\n", r, clu_buf_text(&folder));
	clu_buf_free(&folder);
	return r < 0 ? r : 0;
}

/* The text of a version as the client may see it. Version 0 is the one in force. */
static int text_of(struct query *x, uint64_t version, struct clu_buf *ret)
{
	struct ccsd_doc *doc = NULL;
	int r = 0;

	if (x->q->version && (!version || version == x->q->version)) {
		doc = ccsd_doc_new(x->q->in_force.data, x->q->in_force.len, x->q->version, NULL);
		r = doc ? 0 : -ENOMEM;
	} else if (version) {
		r = read_history(x);
		doc = ccsd_doc_ref(ccsd_history_find(&x->history, version));
	}
	if (r == 0 && !doc) {
		clu_buf_str(&x->why, version ? "this version is not in the history of this node; other nodes may have it" : "this node has no cluster.conf: join the cluster");
		r = version ? -ENOENT : -ENODATA;
	}
	if (r == 0 && x->q->admin)
		clu_buf_append(ret, doc->data, doc->len);
	else if (r == 0)
		r = ccsd_vet_hide(x->schema, doc, ret);
	ccsd_doc_unref(doc);
	return r ? r : ret->error;
}

static int parse(struct query *x, const void *data, size_t len, struct clu_conf **ret)
{
	int r = clu_conf_parse(data, len, FILE_NAME, ret, &x->findings);

	if (r < 0)
		clu_buf_str(&x->why, "the document cannot be parsed: fix what is listed and repeat");
	return r;
}

static int parse_version(struct query *x, uint64_t version, struct clu_conf **ret)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = text_of(x, version, &text);

	if (r == 0)
		r = parse(x, text.data, text.len, ret);
	clu_buf_free(&text);
	return r;
}

static struct ccsd_members members_of(const struct query *x)
{
	return (struct ccsd_members){ .nodeid = x->q->members, .n = (unsigned)x->q->n_members, .proto = x->q->protocol };
}

/* Adds what the running cluster would refuse in a document that is valid by itself. */
static int check_succession(struct query *x, struct ccsd_report *report)
{
	const struct clu_node *root = clu_conf_root(report->conf);
	struct ccsd_findings *f = &report->findings;
	struct clu_conf *old = NULL;
	int r = parse_version(x, 0, &old);

	if (r < 0)
		return r;
	ccsd_find_changes(old, report->conf, members_of(x), f);
	if (strcmp(clu_conf_cluster_name(old), clu_conf_cluster_name(report->conf)) != 0)
		ccsd_found(f, CCSD_ERROR, "cluster-name", root, "name", "the name of a running cluster cannot change; keep \"%s\"",
			clu_conf_cluster_name(old));
	if (clu_conf_version(report->conf) <= x->q->version)
		ccsd_found(f, CCSD_ERROR, "config-version", root, "config_version",
			"config_version is not higher than %" PRIu64 ", which is in force; raise it", x->q->version);
	ccsd_findings_place(f, report->conf);
	clu_conf_unref(old);
	return f->error;
}

static int check(struct query *x, const Hawser__CcsdRequest *q)
{
	struct ccsd_report report;
	int r = ccsd_check_next(x->schema, q->document.data, q->document.len, FILE_NAME, CCSD_STRICT,
		x->q->version ? x->q->in_force.data : NULL, x->q->in_force.len, &report);

	if (r == 0 && x->q->version)
		r = check_succession(x, &report);
	else if (r == -EINVAL || r == -EBADMSG || r == -EMSGSIZE)
		r = 0;
	if (r == 0)
		x->json = ccs_model_findings(FILE_NAME, &report, report.conf && !report.findings.n_by[CCSD_ERROR]);
	ccsd_report_free(&report);
	return r;
}

static int diff(struct query *x, const Hawser__CcsdRequest *q)
{
	struct clu_conf *a = NULL, *b = NULL;
	int r = parse_version(x, q->base_version, &a);

	if (r == 0)
		r = q->document.len ? parse(x, q->document.data, q->document.len, &b) : parse_version(x, q->version, &b);
	if (r == 0)
		x->json = ccs_outcome(a, b, q->base_version ? ccs_no_members : members_of(x));
	clu_conf_unref(a);
	clu_conf_unref(b);
	return r;
}

static int history(struct query *x, const Hawser__CcsdRequest *q)
{
	int r = q->version ? text_of(x, q->version, &x->document) : read_history(x);

	if (r == 0 && !q->version)
		x->json = ccs_model_history(&x->history);
	return r;
}

int ccsd_query_answer(struct ccsd_schema *schema, const Hawser__CcsdQuery *query, struct clu_buf *ret)
{
	Hawser__CcsdAnswer a = HAWSER__CCSD_ANSWER__INIT;
	const Hawser__CcsdRequest *q = query->request;
	struct query x = { .schema = schema, .q = query };
	int r = !strcmp(q->verb, "check") ? check(&x, q) : !strcmp(q->verb, "diff") ? diff(&x, q)
										    : history(&x, q);
	char *json = x.json ? json_dumps(x.json, JSON_COMPACT) : NULL;
	uint8_t *p;

	if (r == 0 && !json && !x.document.len)
		r = -ENOMEM;
	if (r < 0 && !x.why.len)
		clu_buf_printf(&x.why, "ccsd could not make the answer: %s; try again", strerror(-r));
	a.version = query->version;
	a.quorate = query->quorate;
	a.why = (char *)clu_buf_text(&x.why);
	a.findings = &x.findings.data;
	a.n_findings = x.findings.len > 0;
	a.json = json;
	a.document = (ProtobufCBinaryData){ r ? 0 : x.document.len, (uint8_t *)x.document.data };
	p = clu_buf_grow(ret, hawser__ccsd_answer__get_packed_size(&a));
	if (p)
		hawser__ccsd_answer__pack(&a, p);
	free(json);
	json_decref(x.json);
	ccsd_history_unload(&x.history);
	clu_buf_free(&x.why);
	clu_buf_free(&x.findings);
	clu_buf_free(&x.document);
	return p ? r : -ENOMEM;
}
