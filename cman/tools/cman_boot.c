/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_boot.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "clu_capture.h"
#include "cman_doc.h"
#include "cman_name.h"
#include "cman_peer.h"

#define PAUSE_MS 1000 /* a name service announces nothing */
#define SYSTEMCTL_S 30
#define WHAT_MAX 400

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

/* The join itself reports a document that cannot be read. */
static bool lacks_something(const char *node_name, char what[WHAT_MAX])
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	static struct cman_plan plan;

	*what = '\0';
	if (cman_doc_get(&conf, CMAN_VALIDATE_NONE, &errs) == 0 && !any_is_unresolved(conf, what) && !node_name &&
		!cman_name_own(conf, NULL, &errs))
		snprintf(what, WHAT_MAX, "this machine has neither the name nor the address of a cluster node yet");
	if (*what && cman_boot_can_borrow(conf, node_name, &plan))
		*what = '\0';
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return *what;
}

void cman_boot_await_names(const char *node_name)
{
	char what[WHAT_MAX], printed[WHAT_MAX] = "";

	while (lacks_something(node_name, what) && (*printed || is_boot())) {
		if (strcmp(what, printed) != 0)
			printf("Waiting with the join: %s\n", what);
		(void)fflush(stdout);
		snprintf(printed, sizeof(printed), "%s", what);
		(void)poll(NULL, 0, PAUSE_MS);
	}
}
