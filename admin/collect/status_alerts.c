/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <string.h>

#include "alertd_core.h"
#include "clu_client.h"
#include "clu_conf.h"
#include "clu_path.h"
#include "status_parts.h"

#define ANSWER_MS 1000

/* A cluster.conf that cannot be read is a problem of its own. */
static bool has_recipient(void)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool any = clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) >= 0 &&
		   clu_node_child(clu_node_child(clu_conf_root(conf), "alerts"), NULL);

	clu_conf_unref(conf);
	clu_buf_free(&why);
	return any;
}

json_t *status_alerts(void)
{
	static const char request[] = "{\"verb\": \"status\"}";
	struct clu_buf answer = CLU_BUF_INIT;
	json_t *failing = NULL;

	if (clu_client_once(ALERTD_NAME, request, strlen(request), ANSWER_MS, &answer) == 0)
		failing = json_loadb(clu_buf_text(&answer), answer.len, 0, NULL);
	clu_buf_free(&answer);
	return json_pack("{s:b, s:o*}", "missing", !failing && has_recipient(), "failing", failing);
}
