/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What ccs_tool lets pass: new versions that a user sends, and the outcome of its own edits. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "ccsd_validate.h"
#include "clu_path.h"

#define MAX_FINDINGS 10000 /* of each severity, to compare two documents: as good as all */

/* NULL after it has said why. */
static struct ccsd_schema *load_schema(void)
{
	struct clu_buf path = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct ccsd_schema *schema = NULL;

	clu_buf_printf(&path, "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	if (ccsd_schema_load(clu_buf_text(&path), &schema, &why) < 0) {
		fputs(clu_buf_text(&why), stderr);
	} else {
		ccsd_schema_agents(schema, ccsd_agent_installed);
		ccsd_schema_read_agents(schema, ccsd_agent_metadata);
	}
	clu_buf_free(&path);
	clu_buf_free(&why);
	return schema;
}

/* Says here what would be refused there, with the name and lines of the user's own file; and what is only warned of. */
int ccs_tool_check(const void *data, size_t len, const char *file, const struct clu_conf *in_force, bool lax)
{
	struct ccsd_schema *schema = load_schema();
	struct ccsd_report report, passing;
	struct clu_buf findings = CLU_BUF_INIT;
	size_t was_len = 0;
	const void *was = in_force ? clu_conf_bytes(in_force, &was_len) : NULL;
	bool may_pass;
	int r;

	if (!schema)
		return -ENOENT;
	r = ccsd_check_next(schema, data, len, file, CCSD_STRICT, was, was_len, &report);
	may_pass = ccsd_check_next(schema, data, len, file, CCSD_LAX, was, was_len, &passing) == 0 && r == -EINVAL;
	if (may_pass && lax)
		r = 0;
	ccsd_findings_text(r == 0 ? &passing.findings : &report.findings, file, CCSD_WARNING, &findings);
	fputs(clu_buf_text(&findings), stderr);
	if (r < 0)
		(void)ccs_fail("%s is not a valid configuration: nothing was changed; mend what is listed and repeat%s",
			file, may_pass ? ", or let it pass with \"ccs_tool update --lax\"" : "");
	ccsd_report_free(&report);
	ccsd_report_free(&passing);
	ccsd_schema_free(schema);
	clu_buf_free(&findings);
	return r;
}

/* ---- edits ---- */

static bool is_same_kind(const struct ccsd_finding *a, const struct ccsd_finding *b)
{
	return a->severity == b->severity && !strcmp(a->id, b->id) && !a->attr == !b->attr &&
	       (!a->attr || !strcmp(a->attr, b->attr)) &&
	       !a->node == !b->node && (!a->node || !strcmp(clu_node_name(a->node), clu_node_name(b->node)));
}

static unsigned count_kind(const struct ccsd_findings *f, const struct ccsd_finding *kind)
{
	unsigned n = 0;

	for (unsigned i = 0; i < f->n; i++)
		n += is_same_kind(&f->list[i], kind);
	return n;
}

/* Errors that a later edit completes: a name that is not defined yet, a node that is still missing. */
static bool is_incomplete(const struct ccsd_finding *f)
{
	return !strcmp(f->id, "dangling") || !strcmp(f->id, "two-node") || !strcmp(f->id, "no-node") || !strcmp(f->id, "votes") ||
	       !strcmp(f->id, "links");
}

/*
 * A skeleton without nodes is not valid, nor is many an old file: an edit must be possible there too. So it is refused for
 * what it makes worse, not for what it finds.
 */
int ccs_tool_check_edit(const struct clu_buf *before, const struct clu_buf *after, const char *file, enum ccs_edit_kind kind)
{
	struct ccsd_schema *schema = load_schema();
	struct ccsd_report was, is;
	unsigned errors = 0, incomplete = 0;

	if (!schema)
		return -ENOENT;
	(void)ccsd_check(schema, before->data, before->len, file, CCSD_STRICT, MAX_FINDINGS, &was);
	(void)ccsd_check(schema, after->data, after->len, file, CCSD_STRICT, MAX_FINDINGS, &is);
	for (unsigned i = 0; i < is.findings.n; i++) {
		const struct ccsd_finding *f = &is.findings.list[i];
		bool error = f->severity == CCSD_ERROR;

		/* What is added first is used by the next edit. */
		if (f->severity == CCSD_NOTE || (!error && (kind != CCS_EDIT_SPREAD || !strcmp(f->id, "unused"))))
			continue;
		if (count_kind(&is.findings, f) <= count_kind(&was.findings, f))
			continue;
		incomplete += error && is_incomplete(f);
		error = error && !(kind == CCS_EDIT_STEP && is_incomplete(f));
		errors += error;
		/* Without its place: the document that has it is in no file. */
		(void)ccs_fail("%s%s", error ? "" : "warning: ", f->text);
	}
	if (errors)
		(void)ccs_fail("%s would not be valid any more: nothing was changed%s", file,
			kind == CCS_EDIT_SPREAD && errors == incomplete ? "; if the next edit completes this one, add -C" : "");
	else if (incomplete)
		fputs("ccs_tool: warning: the result is incomplete: complete it before an update or a start of ccsd\n", stderr);
	ccsd_report_free(&was);
	ccsd_report_free(&is);
	ccsd_schema_free(schema);
	return errors ? -EINVAL : 0;
}
