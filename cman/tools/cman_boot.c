/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_boot.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "clu_capture.h"
#include "cman_call.h"
#include "cman_conf.h"
#include "cman_doc.h"
#include "cman_name.h"

#define PAUSE_MS 1000 /* a name service announces nothing */
#define PATIENCE_MS 60000 /* with a name service that boots too */
#define SYSTEMCTL_S 30
#define WHAT_MAX 400
#define NOWHERE_4 "127.255."
#define NOWHERE_6 "100::"

static bool is_boot(void)
{
	const char *const argv[] = { "/bin/systemctl", "is-system-running", NULL };
	struct clu_buf state = CLU_BUF_INIT;
	bool boot = clu_capture(argv, SYSTEMCTL_S, &state, &state) < 0 || !strcmp(clu_buf_text(&state), "starting\n");

	clu_buf_free(&state);
	return boot;
}

static bool is_unresolved(const struct clu_node *n, char what[WHAT_MAX])
{
	const char *name = clu_node_attr(n, "name");
	char address[CMAN_ADDR_LEN];

	if (!name || cman_name_resolve(NULL, name, address, sizeof(address)) == 0)
		return false;
	snprintf(what, WHAT_MAX, "the name %.255s has no address yet; an entry in /etc/hosts avoids this wait", name);
	return true;
}

static bool any_is_unresolved(const struct clu_conf *conf, char what[WHAT_MAX])
{
	for (const struct clu_node *n = clu_node_path(clu_conf_root(conf), "clusternodes/clusternode"); n;
		n = clu_node_next(n, "clusternode")) {
		if (is_unresolved(n, what))
			return true;
		for (const struct clu_node *alt = clu_node_child(n, "altname"); alt; alt = clu_node_next(alt, "altname"))
			if (is_unresolved(alt, what))
				return true;
	}
	return false;
}

bool cman_boot_can_borrow(const struct clu_conf *conf, const char *node_name, struct cman_plan *ret)
{
	static struct cman_peer peers[CMAN_MAX_NODES];

	if (!cman_doc_plan_in_part(conf, node_name, ret) || ret->transport != CMAN_KNET || cman_peer_ask_at_join(ret, peers) < 0)
		return false;
	return cman_peer_best(ret, peers) >= 0;
}

static bool has_all_addresses(const struct cman_plan *p, unsigned node)
{
	for (unsigned link = 0; link < p->n_links; link++)
		if (!*p->nodes[node].addr[link])
			return false;
	return true;
}

/*
 * The other nodes keep their ids and votes, so quorum and fencing are as if they were switched off. Their addresses are of the
 * loopback network or of the discard prefix (RFC 6666). cmand replaces those when the names resolve.
 */
bool cman_boot_plan_without_names(const struct clu_conf *conf, const char *node_name, struct cman_plan *ret)
{
	int64_t lead = 0; /* in votes, of the nodes with addresses */

	if (!cman_doc_plan_in_part(conf, node_name, ret) || ret->transport != CMAN_KNET || !has_all_addresses(ret, ret->own))
		return false;
	for (unsigned i = 0; i < ret->n_nodes; i++) {
		struct cman_plan_node *n = &ret->nodes[i];

		lead += has_all_addresses(ret, i) ? n->votes : -(int64_t)n->votes;
		for (unsigned link = 0; link < ret->n_links; link++)
			if (!*n->addr[link])
				snprintf(n->addr[link], CMAN_ADDR_LEN,
					strchr(ret->nodes[ret->own].addr[link], ':') ? NOWHERE_6 "%u:%u" : NOWHERE_4 "%u.%u",
					link + 1, i + 1);
	}
	return lead > 0;
}

const char *cman_boot_member_without_us(const struct cman_plan *plan, const struct cman_peer *peers)
{
	const char *seen = "";

	for (unsigned i = 0; i < plan->n_nodes; i++) {
		struct clu_buf theirs = CLU_BUF_INIT;
		char address[CMAN_ADDR_LEN] = "";

		if (!peers[i].answered || (plan->crypto && !peers[i].key_equal) || !strcmp(seen, peers[i].facts.digest))
			continue;
		seen = peers[i].facts.digest;
		if (!cman_peer_fetch(plan, i, &peers[i], &theirs))
			cman_conf_address(clu_buf_text(&theirs), plan->nodes[plan->own].name, address);
		clu_buf_free(&theirs);
		if (!strncmp(address, NOWHERE_4, strlen(NOWHERE_4)) || !strncmp(address, NOWHERE_6, strlen(NOWHERE_6)))
			return plan->nodes[i].name;
	}
	return NULL;
}

static const char *ask_who_lacks_us(const struct clu_conf *conf, const char *node_name, struct cman_plan *plan)
{
	const struct cman_overrides none = CMAN_NO_OVERRIDES;
	static struct cman_peer peers[CMAN_MAX_NODES];
	struct clu_buf of_join = CLU_BUF_INIT;
	bool planned = cman_doc_plan_in_part(conf, node_name, plan) ||
		       cman_doc_plan(conf, node_name, &none, plan, &of_join, &of_join, &of_join) == 0;

	clu_buf_free(&of_join);
	if (!planned || plan->transport != CMAN_KNET || cman_peer_ask_at_join(plan, peers) < 0)
		return NULL;
	return cman_boot_member_without_us(plan, peers);
}

/* The join itself reports a document that cannot be read. */
static bool lacks_something(const char *node_name, bool overdue, char what[WHAT_MAX])
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	static struct cman_plan plan;
	const char *member;

	*what = '\0';
	if (cman_doc_get(&conf, CMAN_VALIDATE_NONE, &errs) == 0 && !any_is_unresolved(conf, what) && !node_name &&
		!cman_name_own(conf, NULL, &errs))
		snprintf(what, WHAT_MAX, "this machine has neither the name nor the address of a cluster node yet");
	member = conf ? ask_who_lacks_us(conf, node_name, &plan) : NULL;
	if (member)
		snprintf(what, WHAT_MAX, "%.255s " CMAN_BOOT_LACKS_US, member);
	else if (*what && (cman_boot_can_borrow(conf, node_name, &plan) ||
				  (overdue && cman_boot_plan_without_names(conf, node_name, &plan))))
		*what = '\0';
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return *what;
}

bool cman_boot_await_names(const char *node_name)
{
	char what[WHAT_MAX], printed[WHAT_MAX] = "";
	const uint64_t due_ms = cman_now_ms() + PATIENCE_MS;

	while ((*printed || is_boot()) && lacks_something(node_name, cman_now_ms() >= due_ms, what)) {
		if (strcmp(what, printed) != 0)
			printf("Waiting with the join: %s\n", what);
		(void)fflush(stdout);
		snprintf(printed, sizeof(printed), "%s", what);
		(void)poll(NULL, 0, PAUSE_MS);
	}
	return *printed && cman_now_ms() >= due_ms;
}
