/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "hawser_cluster.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ccs_tool.h"
#include "clu_clock.h"
#include "clu_path.h"
#include "clu_running.h"
#include "query.h"
#include "takeover.h"
#include "setup.h"

#define JOIN_MS 180000
#define LOOK_MS 500

static json_t *look(void)
{
	return task_json(TASK_RUN("clustat", "--json"));
}

const char *hawser_why_no_cluster(void)
{
	const char *step = task_string(takeover_record(), "step");

	if (*step && strcmp(step, TAKEOVER_DONE))
		return "a takeover is unfinished, so no failover is certain; finish it with \"hawser takeover\", or add --back";
	if (clu_running_pacemaker())
		return "Pacemaker manages this machine; " CLU_PACEMAKER_ADVICE;
	if (access(clu_path(CLU_PATH_CONF), F_OK) && errno == ENOENT)
		return "this machine is in no cluster; \"hawser init\" makes one, and \"hawser join\" joins one";
	if (setup_may_replace(clu_path(CLU_PATH_CONF)))
		return "the set-up of this machine has not ended; repeat \"hawser init\" or \"hawser add node\"";
	return "the cluster does not answer on this node; use another node, or run: systemctl start hawser.target";
}

static void list_nodes(const json_t *nodes, struct hawser_cluster *ret)
{
	*ret = (struct hawser_cluster){ .self = "", .members = json_array(), .absent = json_array() };
	FOR_EACH(node, nodes)
		if (task_flag(node, "local")) {
			ret->self = task_string(node, "name");
			json_array_insert(ret->members, 0, json_object_get(node, "name"));
		} else if (json_integer_value(json_object_get(node, "nodeid"))) {
			task_push(task_flag(node, "online") ? ret->members : ret->absent, task_string(node, "name"));
		}
}

bool hawser_cluster_open(struct hawser_cluster *ret)
{
	const json_t *state = look();
	const char *why = NULL;
	const void *text;
	size_t len;

	list_nodes(json_object_get(state, "nodes"), ret);
	if (!task_flag(state, "quorate")) {
		hawser_fail("%s", *ret->self ? "this node has no quorum; see \"hawser status\"" : hawser_why_no_cluster());
		return false;
	}
	if (ccs_tool_in_force(&ret->conf) < 0)
		return false;
	text = clu_conf_bytes(ret->conf, &len);
	ret->root = task_parse(text, len, "cluster.conf", &why);
	if (why)
		hawser_fail("%s", why);
	return !why;
}

json_t *hawser_service(const char *name)
{
	return task_with(json_object_get(look(), "services"), "name", name);
}

json_t *hawser_query(const struct hawser_cluster *c, const char *node, const char *name, const json_t *arguments, const char *xml)
{
	json_t *all = json_deep_copy(arguments), *result;
	uint32_t nodeid = clu_conf_node_id(c->conf, node);

	task_set(all, "on", node);
	task_set(all, "xml", xml ?: "");
	result = nodeid ? query_ask(strcmp(node, c->self) ? nodeid : 0, name, all)
			: task_error(404, "It is not in cluster.conf.");
	if (task_failure(result))
		task_set(result, "error", task_format("%s: %s", node, task_failure(result)));
	return result;
}

bool hawser_accept(const json_t *result)
{
	const json_t *findings = json_object_get(result, "findings");

	if (task_failure(result))
		hawser_fail("%s", task_failure(result));
	if (*task_string(result, "note"))
		puts(task_string(result, "note"));
	FOR_EACH(f, findings)
		hawser_fail("%s: %s\n  -> %s", task_string(f, "title"), task_string(f, "cause"), task_string(f, "remedy"));
	return !task_failure(result) && !task_with(findings, "severity", "fault");
}

struct clu_conf *hawser_next_version(const struct hawser_cluster *c, const char *xml)
{
	struct clu_buf errors = CLU_BUF_INIT;
	struct clu_conf *next = NULL;
	const char *why = NULL;
	xmlNode *root = task_parse(xml, strlen(xml), "cluster.conf", &why);

	if (root) {
		task_set_attr(root, "config_version", task_format("%" PRIu64, clu_conf_version(c->conf) + 1));
		xml = task_document(root);
	}
	if (!root || clu_conf_parse(xml, strlen(xml), "cluster.conf", &next, &errors) < 0)
		hawser_fail("%s", why ?: clu_buf_text(&errors));
	return next;
}

static struct clu_buf bytes_of(const struct clu_conf *conf)
{
	struct clu_buf text = CLU_BUF_INIT;

	text.data = (char *)clu_conf_bytes(conf, &text.len);
	return text;
}

bool hawser_is_valid(const struct hawser_cluster *c, const struct clu_conf *next)
{
	const struct clu_buf before = bytes_of(c->conf), after = bytes_of(next);

	return ccs_tool_check_edit(&before, &after, "cluster.conf", CCS_EDIT_SPREAD) == 0 &&
	       ccs_tool_veto(c->conf, next, false) == 0;
}

static enum hawser_exit exit_of(int r)
{
	if (r == CCS_UNCONFIRMED)
		return HAWSER_NOT_IN_FORCE;
	return r ? HAWSER_FAILED : HAWSER_DONE;
}

enum hawser_exit hawser_save(const struct hawser_cluster *c, const struct clu_conf *next, const char *note, unsigned how)
{
	const struct clu_buf text = bytes_of(next);

	return exit_of(ccs_tool_propose(text.data, text.len, "cluster.conf", note, clu_conf_version(c->conf), how | CCS_BRIEF));
}

enum hawser_exit hawser_confirm_in_force(void)
{
	return exit_of(ccs_tool_confirm_in_force());
}

static const char *not_joined(const json_t *names)
{
	const json_t *state = look();
	json_t *missing = json_array();

	FOR_EACH(name, names)
		if (!task_flag(state, "quorate") ||
			!task_flag(task_with(json_object_get(state, "nodes"), "name", json_string_value(name)), "rgmanager"))
			json_array_append(missing, name);
	return task_join(missing, ", ");
}

enum hawser_exit hawser_await_members(const json_t *names)
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + JOIN_MS;
	const char *missing;

	while (*(missing = not_joined(names)) && clu_clock_ms(CLOCK_MONOTONIC) < until_ms)
		poll(NULL, 0, LOOK_MS);
	if (!*missing)
		return HAWSER_DONE;
	hawser_fail("%s: not joined after %u s; \"cman_tool check\" and \"systemctl status hawser-start\" there say why", missing,
		JOIN_MS / 1000);
	return HAWSER_NOT_IN_FORCE;
}
