/* SPDX-License-Identifier: GPL-2.0-or-later */
/* After an update: is the version in force in corosync and in each daemon of each member? Those where it is not are named. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "ccs_helper.h"
#include "ccs_tool.h"
#include "clu_client.h"
#include "cman_outcome.h"
#include "rgmanager.pb-c.h"

#define PATIENCE_MS 2000u /* for an answer, and for the resources to accept their definitions */
#define WAIT_MS 600000u /* with --wait, for services to stop and start */
#define FIRST_PAUSE_MS 4u
#define LONGEST_PAUSE_MS 250u
#define DAEMONS_LIMIT_S 15u

static void print_each(FILE *to, const char *lead, const char *text)
{
	while (*text) {
		size_t len = strcspn(text, "\n");

		fprintf(to, "%s%.*s\n", lead, (int)len, text);
		text += len + (text[len] == '\n');
	}
	fflush(to);
}

static void print_lines(const char *text)
{
	print_each(stderr, "ccs_tool: ", text);
}

/* *ret_settled: the cmand of each member has the version. */
static bool confirm_corosync(uint64_t version, bool *ret_settled)
{
	static const char *const texts[] = {
		[CMAN_OUTCOME_APPLIED] = "corosync has taken it over; some of it only when a node starts anew",
		[CMAN_OUTCOME_APPLYING] = "corosync has not taken it over yet; see \"cman_tool status\"",
		[CMAN_OUTCOME_WAITING] = "corosync has not taken it over yet; see \"cman_tool status\"",
		[CMAN_OUTCOME_RESTART] = "it is in force, but corosync cannot take it over while the cluster runs",
		[CMAN_OUTCOME_FAILED] = "it is in force, but corosync could not take it over",
	};
	struct cman_outcome o;
	int r = cman_outcome_ask("wait", version, &o);
	bool applied;

	if (r == -ECONNREFUSED)
		fputs("ccs_tool: it is in force, but " CMAN_NO_CMAND "\n", stderr);
	else if (!r && o.why.len)
		fprintf(stderr, "ccs_tool: %s:\n%s", texts[o.state], clu_buf_text(&o.why));
	else if (r)
		print_lines(clu_buf_text(&o.why));
	*ret_settled = !r && o.state == CMAN_OUTCOME_APPLIED;
	applied = *ret_settled && !o.why.len;
	cman_outcome_free(&o);
	return applied;
}

static bool confirm_daemons(const struct clu_conf *conf, bool wait)
{
	const char *const argv[] = { "cman_apply", "confirm", wait ? "strictly" : NULL, NULL };
	struct clu_buf said = CLU_BUF_INIT;
	int r = ccs_helper_run(argv, conf, NULL, DAEMONS_LIMIT_S, &said);

	print_lines(clu_buf_text(&said));
	clu_buf_free(&said);
	return r == 0;
}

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
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor,
		(ProtobufCMessage **)ret);
	return r == 0 && !*ret ? -EBADMSG : r;
}

/* Only --wait makes a fault of an rgmanager that is older, or is not started. */
static void explain_rgmanager(int error, bool wait)
{
	struct clu_buf text = CLU_BUF_INIT;

	if (error == -EINVAL)
		clu_buf_str(&text, "a member runs an rgmanager of an earlier release, which cannot confirm it; see clustat");
	else
		clu_client_explain("rgmanager", error, &text);
	if (wait || error == -ETIMEDOUT)
		fprintf(stderr, "ccs_tool: the services are not confirmed: %s\n", clu_buf_text(&text));
	clu_buf_free(&text);
}

static bool has_services(const struct clu_conf *conf)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");

	return clu_node_child(rm, "service") || clu_node_child(rm, "vm");
}

static bool confirm_services(const struct clu_conf *conf, bool wait)
{
	unsigned pause_ms = FIRST_PAUSE_MS, waited_ms = 0;
	Hawser__RgAnswer *a = NULL;
	bool confirmed;
	int r;

	while ((r = ask_rgmanager(clu_conf_version(conf), wait, &a)) == 0 && !a->done &&
		(wait ? waited_ms < WAIT_MS : waited_ms < PATIENCE_MS && !strcmp(a->state, "checking"))) {
		(void)nanosleep(&(struct timespec){ .tv_nsec = pause_ms * 1000000L }, NULL);
		if (wait && waited_ms < PATIENCE_MS && waited_ms + pause_ms >= PATIENCE_MS)
			print_each(stdout, "Waiting: ", a->why);
		waited_ms += pause_ms;
		pause_ms = 2 * pause_ms < LONGEST_PAUSE_MS ? 2 * pause_ms : LONGEST_PAUSE_MS;
	}
	confirmed = r == 0 ? a->done && !*a->why : r == -ECONNREFUSED && !has_services(conf);
	if (r == 0)
		print_lines(a->why);
	else if (!confirmed)
		explain_rgmanager(r, wait);
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
	return confirmed;
}

bool ccs_tool_confirm(const void *data, size_t len, bool wait)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool confirmed = false, settled;

	fflush(stdout);
	if (clu_conf_parse(data, len, "cluster.conf", &conf, &errs) == 0) {
		confirmed = confirm_corosync(clu_conf_version(conf), &settled);
		confirmed = settled && confirm_daemons(conf, wait) && confirmed;
		confirmed = confirm_services(conf, wait) && confirmed;
	}
	print_lines(clu_buf_text(&errs));
	clu_buf_free(&errs);
	clu_conf_unref(conf);
	return confirmed;
}
