/* SPDX-License-Identifier: GPL-2.0-or-later */
/* <ccsd watch="1"/>: an edited cluster.conf with a higher version becomes an update. The log gets the outcome. */
#include "ccsd_core_priv.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_conf.h"
#include "clu_opt.h"

#define MAX_LOGGED 10 /* findings */

struct settings {
	bool watch;
};

static const struct clu_opt ccsd_opts[] = {
	{ "watch", CLU_OPT_BOOL, 0, 0, "0", NULL, offsetof(struct settings, watch), true, "send an edited cluster.conf" },
};

/* Whether the document asks for the watch. ret_version may be NULL; 0: it has none, or cannot be parsed. */
static bool asks_for_watch(const void *data, size_t len, uint64_t *ret_version)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	struct settings s = { false };

	if (clu_conf_parse(data, len, "cluster.conf", &conf, &errs) == 0)
		(void)clu_opt_read(clu_node_child(clu_conf_root(conf), "ccsd"), ccsd_opts, 1, &s, &errs);
	if (ret_version)
		*ret_version = conf ? clu_conf_version(conf) : 0;
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return s.watch;
}

bool ccsd_edit_is_watched(const struct ccsd_core *c)
{
	return c->in_force && asks_for_watch(c->in_force->data, c->in_force->len, NULL);
}

void ccsd_edit_refused(const struct ccsd_core *c, const char *why, const char *findings, struct clu_out *out)
{
	char line[CCSD_REASON_MAX];

	clu_out_note(out, CLU_WARNING, "conf.edit_refused", c->conf_path, "edited", "not sent", why, "in_force=%llu",
		(unsigned long long)ccsd_doc_version(c->in_force));
	for (unsigned i = 0; i < MAX_LOGGED && *findings; i++) {
		size_t len = strcspn(findings, "\n");

		snprintf(line, sizeof(line), "%.*s", (int)len, findings);
		clu_out_note(out, CLU_WARNING, "conf.edit_finding", c->conf_path, "", "not valid", line, "finding=%u", i + 1);
		findings += len + (findings[len] == '\n');
	}
}

bool ccsd_doc_has_bytes(const struct ccsd_doc *d, const void *data, size_t len)
{
	return d && d->len == len && !memcmp(d->data, data, len);
}

void ccsd_on_written(struct ccsd_core *c, const void *data, size_t len)
{
	uint64_t version;

	c->unsent = ccsd_doc_unref(c->unsent);
	if (len && !ccsd_doc_has_bytes(c->file, data, len) && !ccsd_doc_has_bytes(c->store_doc, data, len)) {
		(void)asks_for_watch(data, len, &version);
		c->unsent = ccsd_doc_new(data, len, version, NULL);
	}
	ccsd_unsent_saved(c);
}

void ccsd_on_edit(struct ccsd_core *c, const void *data, size_t len, struct clu_out *out)
{
	struct clu_buf findings = CLU_BUF_INIT;
	uint64_t version;

	c->edited = ccsd_doc_unref(c->edited);
	/* ccsd's own writes arrive here too. */
	if (!c->check_edit || !c->in_force || ccsd_doc_has_bytes(c->in_force, data, len) ||
		ccsd_doc_has_bytes(c->file, data, len) || ccsd_doc_has_bytes(c->g.doc, data, len) ||
		ccsd_doc_has_bytes(c->g.prop.doc, data, len))
		return;
	if (!asks_for_watch(data, len, &version) && !ccsd_edit_is_watched(c))
		return;
	if (c->check_edit(c->check_ctx, c->in_force, data, len, &findings) < 0) {
		ccsd_edit_refused(c, "the edited file is not valid; correct it and save it again", clu_buf_text(&findings), out);
	} else if (version <= c->in_force->version) {
		ccsd_edit_refused(c, "its config_version is not higher than the one in force; raise it and save again", "", out);
	} else {
		char wait[CCSD_REASON_MAX];

		c->edited = ccsd_doc_new(data, len, version, NULL);
		ccsd_waits_for(c, wait);
		if (c->edited)
			clu_out_note(out, CLU_NOTICE, "conf.edited", c->conf_path, "edited", *wait ? "waiting" : "sending",
				*wait ? wait : "it is valid", "version=%llu", (unsigned long long)version);
		else
			ccsd_edit_refused(c, "out of memory; save it again", "", out);
	}
	clu_buf_free(&findings);
}

void ccsd_edit_progress(struct ccsd_core *c, struct clu_out *out)
{
	const struct clu_request r = { .client = CCSD_EDIT_CLIENT, .admin = true };
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	struct ccsd_doc *doc = c->edited;

	if (!doc || !c->member || !c->quorate || c->leaving || !c->g.established || c->g.prop.open ||
		c->req.state != CCSD_REQ_NONE || !ccsd_doc_same(c->in_force, c->g.doc))
		return;
	c->edited = NULL;
	q.who = (char *)"edited file";
	q.document.data = (uint8_t *)doc->data;
	q.document.len = doc->len;
	ccsd_req_update(c, &r, &q, out);
	ccsd_doc_unref(doc);
}
