/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_take.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <corosync/cfg.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "clu_hash.h"
#include "clu_path.h"
#include "clu_store.h"
#include "cman_call.h"
#include "cman_change.h"
#include "cman_common_key.h"
#include "cman_conf.h"
#include "cman_doc.h"
#include "cman_info.h"
#include "cman_key.h"
#include "cman_last.h"
#include "cman_peer.h"
#include "cman_qdevice.h"
#include "cman_stage.h"
#include "cman_start.h"

#define RELOAD_MS 15000		/* corosync answers when every member has read its file */

static struct { int error; } reload_req;	/* static: see cman_call */

static void do_reload(void *arg)
{
	corosync_cfg_callbacks_t none = { NULL };
	corosync_cfg_handle_t h;
	cs_error_t e = corosync_cfg_initialize(&h, &none);

	if (e == CS_OK) {
		e = corosync_cfg_reload_config(h);
		(void)corosync_cfg_finalize(h);
	}
	reload_req.error = cman_call_errno(e);
}

/* What corosync was started with, what it runs with, and the file that it would read; "" where there is none. */
struct former {
	struct clu_buf started, running, file;
};

static void read_former(struct former *f)
{
	*f = (struct former){ CLU_BUF_INIT, CLU_BUF_INIT, CLU_BUF_INIT };
	cman_doc_read(CMAN_DOC_STARTED, &f->started);
	cman_doc_read(CMAN_DOC_RUNNING, &f->running);
	cman_doc_read("corosync.conf", &f->file);
	if (!f->started.len)
		clu_buf_str(&f->started, clu_buf_text(&f->file));
	if (!f->running.len)
		clu_buf_str(&f->running, clu_buf_text(&f->started));
}

static void free_former(struct former *f)
{
	clu_buf_free(&f->started);
	clu_buf_free(&f->running);
	clu_buf_free(&f->file);
}

/* corosync runs with this text: that is kept, and the file is made the same. */
static int settle(const struct former *f, const struct cman_plan *plan, const struct clu_buf *text, struct clu_buf *lines)
{
	char path[PATH_MAX];
	int r = 0;

	snprintf(path, sizeof(path), "%s/" CMAN_DOC_RUNNING, clu_path(CLU_PATH_RUN));
	if (strcmp(clu_buf_text(&f->running), clu_buf_text(text)))
		r = clu_store_write(path, text->data, text->len, 0640);
	if (r < 0)
		clu_buf_printf(lines, "%s cannot be written: %s; look at the space and the rights there\n", path, strerror(-r));
	else if (strcmp(clu_buf_text(&f->file), clu_buf_text(text)))
		r = cman_doc_write(plan, text, false, path, sizeof(path), lines);
	return r;
}

/* The text to be tried out: corosync would write into its log, which the running one has open. */
static void make_quiet(const char *text, struct clu_buf *ret)
{
	static const char *const loud[] = { "\tto_logfile: yes", "\tto_syslog: yes" };

	while (*text) {
		size_t len = strcspn(text, "\n");
		bool drop = false;

		for (unsigned i = 0; i < 2; i++)
			drop = drop || (strlen(loud[i]) == len && !memcmp(text, loud[i], len));
		if (drop)
			clu_buf_printf(ret, "%.*sno\n", (int)len - 3, text);
		else
			clu_buf_printf(ret, "%.*s\n", (int)len, text);
		text += len + (text[len] == '\n');
	}
}

int cman_take_test(const char *text, struct clu_buf *lines)
{
	struct clu_buf quiet = CLU_BUF_INIT;
	int r;

	make_quiet(text, &quiet);
	r = quiet.error ? quiet.error : cman_start_test(clu_buf_text(&quiet), lines);
	clu_buf_free(&quiet);
	return r;
}

static bool has_read(const struct cman_info *info, const struct clu_buf *text)
{
	char digest[20];

	return cman_conf_value(clu_buf_text(text), "hawser", "digest", digest, sizeof(digest)) && !strcmp(digest, info->digest);
}

static int stage(const struct former *f, const struct cman_plan *plan, struct clu_buf *lines)
{
	struct clu_buf next = CLU_BUF_INIT;
	const struct cman_info *live;
	char path[PATH_MAX];
	int r = cman_info_get(&live);

	if (r < 0)
		cman_call_explain(r, lines);
	else
		r = cman_common_key_may_change(live, plan, clu_buf_text(&f->running), lines);
	if (!r)
		r = cman_stage_file(live, plan, clu_buf_text(&f->running), &next, lines);
	if (!r)
		r = cman_take_test(clu_buf_text(&next), lines);
	if (!r)
		r = cman_doc_write(plan, &next, false, path, sizeof(path), lines);
	if (!r && cman_stage_changes_arbiter(live, clu_buf_text(&next)))
		r = cman_qdevice_stop(lines);
	if (!r)
		r = has_read(live, &f->file) && !has_read(live, &next) ? CMAN_TAKE_NEXT_STEP : CMAN_TAKE_STAGED;
	clu_buf_free(&next);
	return r;
}

/* *ret_version is set when corosync runs with these settings already. */
static int take_plan(const struct cman_info *info, const struct cman_plan *plan, const struct clu_buf *text,
		     uint64_t *ret_version, struct clu_buf *lines)
{
	struct former f;
	int r;

	read_former(&f);
	r = cman_change_explain(clu_buf_text(&f.running), clu_buf_text(text), CMAN_CLUSTER_RESTART, lines);
	if (r == CMAN_CLUSTER_RESTART) {
		/* A build without this transport would show only when all nodes are down. */
		r = plan->crypto ? 0 : cman_take_test(clu_buf_text(text), lines);
		if (!r)
			r = CMAN_TAKE_HELD;
	} else if (r >= 0 && (!has_read(info, text) || cman_stage_has_drifted(info, plan))) {
		r = stage(&f, plan, lines);
	} else if (r >= 0) {
		/* Only the version differs, if anything: corosync need not be bothered. */
		r = settle(&f, plan, text, lines);
		*ret_version = plan->config_version;
		if (!r)
			r = cman_change_explain_pending(clu_buf_text(&f.started), clu_buf_text(text), lines);
		if (!r)
			r = CMAN_TAKE_RUNNING;
	}
	free_former(&f);
	return r;
}

static void describe(const struct cman_info *info, struct clu_buf *ret)
{
	uint64_t addresses = CLU_FNV64_BASIS;
	unsigned links = 0;
	struct former f;
	char mode[40];

	read_former(&f);
	for (const char *p = clu_buf_text(&f.running); (p = strstr(p, "_addr: ")); p++)
		addresses = clu_fnv64(addresses, p, strcspn(p, "\n"));
	for (const char *p = clu_buf_text(&f.running); (p = strstr(p, "\tlinknumber: ")); p++)
		links++;
	(void)cman_conf_value(clu_buf_text(&f.started), "totem", "link_mode", mode, sizeof(mode));
	clu_buf_printf(ret, "token=%u consensus=%u ping_timeout=%u links=%u link_mode=%s addresses=%016" PRIx64 " arbiter=%s",
		info->token_ms, info->consensus_ms, info->ping_timeout_ms[0], links, *mode ? mode : "passive", addresses,
		*info->arbiter ? info->arbiter : "none");
	free_former(&f);
}

/*
 * A node without quorum may have been started with a list of nodes that the cluster has left behind since: removed, or
 * overtaken by a change in the instant of its start. corosync does not hear the others then, and does not say why.
 */
static int look_around(const struct cman_info *info, const struct cman_plan *plan, struct clu_buf *lines)
{
	static struct cman_peer peers[CMAN_MAX_NODES];
	struct clu_buf theirs = CLU_BUF_INIT;
	const struct cman_peer_facts *f;
	int best;

	if (plan->transport != CMAN_KNET || plan->n_nodes < 2 || cman_peer_ask(plan, CMAN_PEER_WAIT_MS, peers) < 0)
		return 0;
	best = cman_peer_best(plan, peers);
	f = best < 0 ? NULL : &peers[best].facts;
	if (!f || !f->quorate || f->version <= info->config_version || !strcmp(f->digest, info->digest))
		return 0;
	clu_buf_printf(lines, "%s runs with version %" PRIu64 " of cluster.conf, ", plan->nodes[best].name, f->version);
	if (!cman_peer_fetch(plan, (unsigned)best, &peers[best], &theirs) && !cman_peer_has_us(plan, &theirs))
		clu_buf_str(lines, "in which this node is no more: let it leave, and add it again there with \"ccs_tool addnode\"\n");
	else
		clu_buf_printf(lines, "and corosync here was started with %" PRIu64 ": if they do not find each other, let this "
			"node leave and join again\n", info->config_version);
	clu_buf_free(&theirs);
	return -ESTALE;
}

static uint64_t mark_of_key(const struct cman_plan *plan)
{
	static const unsigned char text[] = "hawser: which key";
	unsigned char mac[EVP_MAX_MD_SIZE];
	struct clu_buf key = CLU_BUF_INIT;
	unsigned n = 0;
	uint64_t mark = 0;

	if (plan->crypto && !clu_store_read(plan->keyfile, CMAN_KEY_MAX, &key) && key.len &&
	    HMAC(EVP_sha256(), key.data, (int)key.len, text, sizeof(text), mac, &n) && n >= sizeof(mark))
		memcpy(&mark, mac, sizeof(mark));
	if (key.data)
		explicit_bzero(key.data, key.len);
	clu_buf_free(&key);
	return mark;
}

/*
 * The members may need the vote of a removed <qdevice> until corosync runs with the new numbers.
 * A quorum disk ends it at once, so that no two nodes vote with different devices.
 */
static bool is_qdevice_obsolete(const struct clu_conf *conf, const struct cman_info *info, int taken)
{
	return clu_node_child(clu_conf_root(conf), "quorumd") || (taken == CMAN_TAKE_RUNNING && !*info->arbiter);
}

int cman_take_look(const struct clu_conf *conf, bool quorate, struct cman_take_facts *ret, struct clu_buf *lines)
{
	struct clu_buf text = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	static struct cman_plan plan;
	const struct cman_info *info;
	uint64_t version = 0;
	int r = cman_info_get_brief(!quorate, &info);

	if (r < 0) {
		cman_call_explain(r, lines);
		return r;
	}
	r = cman_doc_plan_running(info, conf, &plan, &text, &warns, lines);
	/* Before the test of what is written: a key that comes later is noticed as a difference, and looked at again. */
	if (!r && ret) {
		ret->key = mark_of_key(&plan);
		ret->keyfile = plan.keyfile;
	}
	if (!r)
		r = take_plan(info, &plan, &text, &version, lines);
	cman_info_end_brief(version);
	if (ret)
		describe(info, &ret->settings);
	if (is_qdevice_obsolete(conf, info, r) && cman_qdevice_stop(lines) < 0)
		r = -EIO;
	if (r == CMAN_TAKE_RUNNING && info->extra_votes && cman_last_give_back(&plan, lines) < 0)
		r = -EIO;
	if (r == CMAN_TAKE_RUNNING && !quorate && !info->quorate && look_around(info, &plan, lines) < 0)
		r = -ESTALE;
	clu_buf_free(&text);
	clu_buf_free(&warns);
	return r;
}

static bool is_among(const char *ids, uint32_t id)
{
	while (*ids) {
		char *end;

		if (strtoul(ids, &end, 10) == id)
			return true;
		ids = end + (*end == ',');
		if (end == ids)
			return false;
	}
	return false;
}

static int check_members(const char *known, uint64_t ring, struct clu_buf *lines)
{
	const struct cman_info *info;
	int r = cman_info_get(&info);

	if (r < 0) {
		cman_call_explain(r, lines);
		return r;
	}
	for (unsigned i = 0; i < info->n_members; i++) {
		const struct cman_member *m = &info->members[i];

		if (!m->member || is_among(known, m->nodeid))
			continue;
		clu_buf_printf(lines, "%s has come into the cluster, and its cmand has not told yet which corosync.conf is there; "
			"it is tried again when it has\n", m->name);
		return -EAGAIN;
	}
	if (!ring || info->ring_seq <= ring)
		return 0;
	clu_buf_str(lines, "the membership has changed since the nodes wrote their corosync.conf; it is tried again\n");
	return -EAGAIN;
}

int cman_take_reload(const char *known, uint64_t ring, struct clu_buf *lines)
{
	int r = known ? check_members(known, ring, lines) : 0;

	if (r < 0)
		return r;
	r = cman_call(do_reload, NULL, RELOAD_MS);
	if (!r)
		r = reload_req.error;
	if (r < 0)
		cman_call_explain(r, lines);
	return r;
}

void cman_take_refused(const struct clu_conf *conf, struct clu_buf *lines)
{
	char path[PATH_MAX], logfile[PATH_MAX];
	struct clu_buf text = CLU_BUF_INIT;

	snprintf(path, sizeof(path), "%s/corosync.conf", clu_path(CLU_PATH_RUN));
	(void)clu_store_read(path, CMAN_DOC_MAX_BYTES, &text);
	if (!cman_conf_value(clu_buf_text(&text), "logging", "logfile", logfile, sizeof(logfile)))
		snprintf(logfile, sizeof(logfile), "%s/corosync.log", clu_path(CLU_PATH_LOG));
	clu_buf_printf(lines, "corosync did not take over configuration version %" PRIu64 ": correct what it complains about; "
		       "its log %s ends with:\n", clu_conf_version(conf), logfile);
	cman_start_log_tail(logfile, lines);
	clu_buf_free(&text);
}
