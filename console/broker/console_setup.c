/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The routes of the set-up (setup.h): who may ask for which step, and on which machine it is taken. */
#include "config.h"

#include <string.h>

#include "clu_conf.h"
#include "clu_path.h"
#include "clu_table.h"
#include "console_peer.h"
#include "setup.h"
#include "task_host.h"

struct console_answer console_setup_get(const struct console_call *c)
{
	return console_ok(json_pack("{s:o, s:s?}", "node", clu_json_text(task_hostname()), "obstacle", setup_obstacle()));
}

/* Only a node of this node's cluster.conf gets the key. */
static struct console_answer send_files(const struct console_call *c)
{
	const char *node = console_string(c->arguments, "node"), *what = task_format("send the key and cluster.conf to %s", node);
	struct clu_buf why = CLU_BUF_INIT;
	struct console_answer a;
	struct clu_conf *conf;
	const void *text;
	size_t len;

	if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) < 0)
		return console_error(409, "%s", clu_buf_text(&why));
	if (!clu_conf_node_id(conf, node))
		return console_error(409, "cluster.conf has no node \"%s\". Add it first. Nothing was sent.", node);
	text = clu_conf_bytes(conf, &len);
	if ((a = console_from_task(setup_parcel(text, len))).status != 200)
		return a;
	console_audit(c, "setup", what, "started");
	a = console_peer_call(c, CONSOLE_PEER_JOIN, a.body);
	console_audit(c, "setup", what, a.status == 200 ? "ok" : "failed");
	return a;
}

static struct console_answer no_such_step(void)
{
	return console_error(400, "There is no such step. hawser-console(8) lists the steps.");
}

struct console_answer console_setup(const struct console_call *c)
{
	const char *step = console_string(c->arguments, "step"), *xml = console_string(c->arguments, "xml");
	const bool travels = task_matches(step, "^(probe|check|start)$");

	if (c->verb == CONSOLE_PEER_JOIN)
		return setup_is_peer_step(step) ? console_run_task(c, setup_take) : no_such_step();
	if (travels && json_object_get(c->arguments, "code"))
		return console_peer_call(c, CONSOLE_PEER_JOIN, json_pack("{s:s}", "step", step));
	if (travels || !strcmp(step, "create"))
		return console_run_task(c, setup_take);
	if (!strcmp(step, "describe"))
		return console_run_task(c, setup_describe);
	if (!strcmp(step, "validate"))
		return console_from_task(setup_validate(xml));
	if (!strcmp(step, "addnode"))
		return console_from_task(
			setup_add_node(xml, console_string(c->arguments, "node"), console_string(c->arguments, "nodeid")));
	return strcmp(step, "send") ? no_such_step() : send_files(c);
}
