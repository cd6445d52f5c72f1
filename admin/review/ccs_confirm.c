/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_confirm.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "clu_client.h"
#include "clu_conf.h"
#include "clu_resource.h"
#include "cman_info.h"
#include "cman_outcome.h"
#include "rgmanager.pb-c.h"

#define DAEMONS_MS 1500u /* for a daemon to read the version */
#define DAEMONS_WAIT_MS 5000u
#define SERVICES_MS 2000u /* for an answer, and for the resources to accept their definitions */
#define SERVICES_WAIT_MS 600000u /* for services to stop and start */
#define VOTES_MS 15000u /* for corosync-qdevice to restart and connect */
#define FIRST_PAUSE_MS 4u
#define LONGEST_PAUSE_MS 250u

struct backoff {
	unsigned pause_ms, waited_ms;
};

static void back_off(struct backoff *b)
{
	(void)nanosleep(&(struct timespec){ .tv_nsec = b->pause_ms * 1000000L }, NULL);
	b->waited_ms += b->pause_ms;
	b->pause_ms = 2 * b->pause_ms < LONGEST_PAUSE_MS ? 2 * b->pause_ms : LONGEST_PAUSE_MS;
}

/* The text may have several lines, or none. */
static void say(const struct ccs_confirm *how, enum ccs_confirm_line kind, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
static void say(const struct ccs_confirm *how, enum ccs_confirm_line kind, const char *fmt, ...)
{
	struct clu_buf text = CLU_BUF_INIT;
	char *rest;
	va_list ap;

	va_start(ap, fmt);
	clu_buf_vprintf(&text, fmt, ap);
	va_end(ap);
	if (text.error)
		how->say(how->ctx, kind, "out of memory");
	for (char *line = text.len ? strtok_r(text.data, "\n", &rest) : NULL; line; line = strtok_r(NULL, "\n", &rest))
		how->say(how->ctx, kind, line);
	clu_buf_free(&text);
}

/* ---- corosync, and the daemons that cmand speaks for ---- */

static bool judge_corosync(const struct ccs_confirm *how, const struct cman_outcome *o)
{
	static const char *const texts[] = {
		[CMAN_OUTCOME_APPLIED] = "corosync has taken it over; some of it only when a node starts anew",
		[CMAN_OUTCOME_APPLYING] = "corosync has not taken it over yet; see \"cman_tool status\"",
		[CMAN_OUTCOME_WAITING] = "corosync has not taken it over yet; see \"cman_tool status\"",
		[CMAN_OUTCOME_RESTART] = "it is in force, but corosync cannot take it over while the cluster runs",
		[CMAN_OUTCOME_FAILED] = "it is in force, but corosync could not take it over",
	};

	if (o->state == CMAN_OUTCOME_APPLIED && !o->why.len)
		return true;
	say(how, CCS_CONFIRM_FINDING, "%s%s", texts[o->state], o->why.len ? ":" : "");
	say(how, CCS_CONFIRM_DETAIL, "%s", clu_buf_text(&o->why));
	if (o->state == CMAN_OUTCOME_RESTART || o->state == CMAN_OUTCOME_FAILED)
		say(how, CCS_CONFIRM_DETAIL, "Meanwhile a node that restarts may be unable to join; \"ccs_tool rollback VERSION\" "
					     "undoes the change, if that is the cause.");
	return false;
}

static bool any_is_behind(const struct cman_outcome *o)
{
	for (unsigned i = 0; i < o->n_nodes; i++)
		if (*o->nodes[i].daemons_behind)
			return true;
	return false;
}

static bool judge_daemons(const struct ccs_confirm *how, const struct clu_conf *conf, const struct cman_outcome *o)
{
	bool confirmed = true;

	for (unsigned i = 0; i < o->n_nodes; i++) {
		const char *node = clu_conf_node_name(conf, o->nodes[i].nodeid), *name = o->nodes[i].daemons_behind;

		node = node ? node : "a removed node";
		confirmed = confirmed && o->nodes[i].tells_daemons && !*name;
		for (size_t len; (len = strcspn(name, " ")); name += len + (name[len] == ' '))
			say(how, CCS_CONFIRM_FINDING,
				"%.*s on %s has not taken version %" PRIu64 " over: it hangs, or has lost ccsd; see its log",
				(int)len, name, node, clu_conf_version(conf));
	}
	return confirmed;
}

static bool confirm_by_cmand(const struct ccs_confirm *how, const struct clu_conf *conf)
{
	struct backoff b = { FIRST_PAUSE_MS, 0 };
	struct cman_outcome o;
	int r = cman_outcome_ask("wait", clu_conf_version(conf), &o);
	bool confirmed = r == 0 && judge_corosync(how, &o);

	while (r == 0 && any_is_behind(&o) && b.waited_ms < (how->wait ? DAEMONS_WAIT_MS : DAEMONS_MS)) {
		back_off(&b);
		cman_outcome_free(&o);
		r = cman_outcome_ask("status", 0, &o);
	}
	if (r == -ECONNREFUSED)
		say(how, CCS_CONFIRM_FINDING, "it is in force, but " CMAN_NO_CMAND);
	else if (r < 0)
		say(how, CCS_CONFIRM_FINDING, "%s", o.why.len ? clu_buf_text(&o.why) : "cmand's answer cannot be read");
	confirmed = r == 0 && judge_daemons(how, conf, &o) && confirmed;
	cman_outcome_free(&o);
	return confirmed;
}

/* ---- the arbiter ---- */

/* Appends the names of the members without the vote. */
static void list_lacking(struct clu_buf *ret)
{
	const struct cman_info *info;

	if (cman_info_get(&info) < 0) {
		clu_buf_str(ret, "this node");
		return;
	}
	for (const struct cman_member *m = info->members; m < info->members + info->n_members; m++)
		if (m->member && (m->lacks_device || !info->device_votes))
			clu_buf_printf(ret, "%s%s", ret->len ? ", " : "", m->name);
}

bool ccs_confirm_votes(const struct ccs_confirm *how, unsigned ms)
{
	struct backoff b = { LONGEST_PAUSE_MS, 0 };
	struct clu_buf lacking = CLU_BUF_INIT;
	bool confirmed;

	for (list_lacking(&lacking); lacking.len && b.waited_ms < ms; list_lacking(&lacking)) {
		clu_buf_free(&lacking);
		back_off(&b);
	}
	confirmed = !lacking.len && !lacking.error;
	if (!confirmed)
		say(how, CCS_CONFIRM_FINDING,
			"the arbiter does not vote for %s: see \"cman_tool status\" there; "
			"\"ccs_tool rollback VERSION\" undoes the change",
			clu_buf_text(&lacking));
	clu_buf_free(&lacking);
	return confirmed;
}

static bool read_arbiter(char ret[CMAN_ARBITER_LEN])
{
	const struct cman_info *info;

	if (cman_info_get_brief(false, &info) < 0)
		return false;
	cman_info_end_brief(0);
	memcpy(ret, info->arbiter, CMAN_ARBITER_LEN);
	return true;
}

void ccs_confirm_prepare(struct ccs_confirm *how, const void *data, size_t len)
{
	how->knows_arbiter = memmem(data, len, "<qdevice", strlen("<qdevice")) && read_arbiter(how->arbiter);
}

/* Until the new arbiter votes, the stop of one node of a pair ends quorum. It can also crash qnetd: see doc/corosync.md. */
static bool confirm_arbiter(const struct ccs_confirm *how)
{
	char now[CMAN_ARBITER_LEN];

	if (!how->knows_arbiter || !read_arbiter(now) || !*now || !strcmp(now, how->arbiter))
		return true;
	return ccs_confirm_votes(how, how->wait ? CCS_CONFIRM_VOTES_MS : VOTES_MS);
}

/* ---- services ---- */

static int ask_rgmanager(uint64_t version, bool wait, Hawser__RgAnswer **ret)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	int r;

	if (*ret)
		hawser__rg_answer__free_unpacked(*ret, NULL);
	*ret = NULL;
	q.verb = (char *)"applied";
	q.version = version;
	q.under_way = wait;
	r = clu_client_once_pb("rgmanager", &q.base, wait ? CLU_CLIENT_FOLLOW_MS : CLU_CLIENT_DEADLINE_MS,
		&hawser__rg_answer__descriptor, (ProtobufCMessage **)ret);
	return r == 0 && !*ret ? -EBADMSG : r;
}

static void explain_rgmanager(const struct ccs_confirm *how, int error)
{
	struct clu_buf text = CLU_BUF_INIT;

	clu_client_explain("rgmanager", error, &text);
	say(how, CCS_CONFIRM_FINDING, "the services are not confirmed: %s", clu_buf_text(&text));
	clu_buf_free(&text);
}

static bool has_services(const struct clu_conf *conf)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");

	return clu_res_any_service(rm);
}

static bool confirm_services(const struct ccs_confirm *how, const struct clu_conf *conf)
{
	struct backoff b = { FIRST_PAUSE_MS, 0 };
	Hawser__RgAnswer *a = NULL;
	bool confirmed;
	int r;

	while ((r = ask_rgmanager(clu_conf_version(conf), how->wait, &a)) == 0 && !a->done &&
		(how->wait ? b.waited_ms < SERVICES_WAIT_MS : b.waited_ms < SERVICES_MS && !strcmp(a->state, "checking"))) {
		if (how->wait && b.waited_ms < SERVICES_MS && b.waited_ms + b.pause_ms >= SERVICES_MS)
			say(how, CCS_CONFIRM_WAITING, "%s", a->why);
		back_off(&b);
	}
	confirmed = r == 0 ? a->done && !*a->why : r == -ECONNREFUSED && !has_services(conf);
	if (r == 0)
		say(how, CCS_CONFIRM_FINDING, "%s", a->why);
	else if (!confirmed)
		explain_rgmanager(how, r);
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
	return confirmed;
}

bool ccs_confirm(const struct ccs_confirm *how, const void *data, size_t len)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool confirmed = false;

	if (clu_conf_parse(data, len, "cluster.conf", &conf, &errs) == 0) {
		confirmed = confirm_by_cmand(how, conf);
		confirmed = confirm_arbiter(how) && confirmed;
		confirmed = confirm_services(how, conf) && confirmed;
	}
	say(how, CCS_CONFIRM_FINDING, "%s", clu_buf_text(&errs));
	clu_buf_free(&errs);
	clu_conf_unref(conf);
	return confirmed;
}
