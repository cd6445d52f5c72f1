/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clustat --test-alerts: sends a notice from this node to each recipient of <alerts>. */
#include "config.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "alert_message.h"
#include "clu_capture.h"
#include "clu_finding.h"
#include "clustat_problems.h"
#include "cman_doc.h"

static bool deliver(const struct clu_node *to, const struct alert *alert)
{
	struct clu_buf said = CLU_BUF_INIT;
	struct alert_command c;
	int r = alert_command(to, alert, &c);
	const char *why;

	if (!r)
		r = clu_capture_with_input(c.argv, (struct clu_capture_input[2]){ { c.input.data, c.input.len }, { "", 0 } },
			ALERT_LIMIT_S, NULL, &said);
	why = r < 0 ? clu_capture_why(r) : clu_buf_text(&said);
	if (r)
		printf("%s: failed: %.*s\n", alert_recipient_name(to), (int)strcspn(why, "\n"), why);
	else
		printf("%s: accepted\n", alert_recipient_name(to));
	clu_buf_free(&c.input);
	clu_buf_free(&said);
	return !r;
}

static bool deliver_all(const struct clu_conf *conf)
{
	static const struct clu_finding test = { "test", "notice", .title = "This is a test of the alerts",
		.cause = "somebody ran clustat --test-alerts", .remedy = "none is needed" };
	const struct clu_node *to = clu_node_child(clu_node_child(clu_conf_root(conf), "alerts"), NULL);
	char host[HOST_NAME_MAX + 1] = "";
	struct alert alert = { clu_conf_cluster_name(conf), host, time(NULL), json_pack("[o]", clu_finding_json(&test)),
		json_array() };
	bool ok = to;

	gethostname(host, sizeof(host) - 1);
	if (!to)
		fputs("clustat: cluster.conf has no recipient: add <mail> or <webhook> to <alerts>; see hawser-alertd(8)\n",
			stderr);
	for (; to; to = clu_node_next(to, NULL))
		ok = deliver(to, &alert) && ok;
	json_decref(alert.new);
	json_decref(alert.cleared);
	return ok;
}

int clustat_test_alerts(void)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool ok = false;

	if (geteuid())
		fputs("clustat: --test-alerts needs the secrets of cluster.conf: run it as root\n", stderr);
	else if (cman_doc_get(&conf, CMAN_VALIDATE_NONE, &why) < 0)
		fprintf(stderr, "clustat: %s", clu_buf_text(&why));
	else
		ok = deliver_all(conf);
	clu_conf_unref(conf);
	clu_buf_free(&why);
	return !ok;
}
