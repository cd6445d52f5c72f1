/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leave and Join of the serving node. systemctl's exit code proves neither: a stop ends with 0 when a service has failed, and a
 * start is only queued.
 */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"
#include "cman_info.h"
#include "console_effect.h"
#include "rg_files.h"
#include "rg_life.h"
#include "rgmanager.pb-c.h"

struct console_answer console_judge_leave(const struct console_call *c)
{
	const struct cman_info *info;
	const struct cman_member *own = cman_info_get(&info) < 0 ? NULL : cman_info_own(info);

	if (!own)
		return console_error(409, "corosync does not answer on this node. Nothing was done.");
	if (strcmp(own->name, console_string(c->arguments, "node")) != 0)
		return console_error(409, "This console can take only %s out of the cluster. Use the other node's console.", own->name);
	return (struct console_answer){ 200, NULL };
}

struct console_answer console_judge_fence(const struct console_call *c)
{
	const struct cman_info *info;

	if (cman_info_get(&info) < 0 || !info->quorate)
		return console_error(409, "This node has no quorum, so the other nodes may be the ones that run the services. "
					  "Use the console of a node with quorum. Nothing was done.");
	return (struct console_answer){ 200, NULL };
}

struct console_answer console_judge_join(const struct console_call *c)
{
	if (access(clu_path(CLU_PATH_CONF), F_OK))
		return console_error(409, "This node has no cluster.conf. Set up a cluster, or add the node to one.");
	return (struct console_answer){ 200, NULL };
}

/* Whether systemd still starts or stops a unit of the suite, or does not tell. */
static bool units_are_busy(struct clu_buf *why)
{
	struct clu_buf jobs = CLU_BUF_INIT, err = CLU_BUF_INIT;
	int code = CONSOLE_RUN(&jobs, &err, CONSOLE_SYSTEMCTL, "list-jobs", "--no-legend", "hawser.target", "ccsd.service",
		"cman.service", "qdiskd.service", "fenced.service", "dlmd.service", "rgmanager.service");
	bool busy = code || jobs.len;

	if (busy)
		clu_buf_printf(why, "%s\n%s%s", code ? "systemd does not list its jobs." : "systemd has not finished:",
			clu_buf_text(&jobs), clu_buf_text(&err));
	clu_buf_free(&jobs);
	clu_buf_free(&err);
	return busy;
}

static const json_t *node_with(const json_t *cluster, const char *key, const json_t *value)
{
	const json_t *node;

	for (size_t i = 0; (node = json_array_get(json_object_get(cluster, "nodes"), i)); i++)
		if (json_equal(json_object_get(node, key), value))
			break;
	return node;
}

static enum console_progress joined_in(struct console_finding *f, const json_t *cluster, bool busy)
{
	const json_t *own = node_with(cluster, "local", json_true());
	struct clu_buf unused = CLU_BUF_INIT;
	const char *lack = NULL;

	if (!own)
		lack = "corosync does not answer";
	else if (!json_is_true(json_object_get(cluster, "quorate")))
		lack = "it has no quorum. Start the other nodes, or repair the network";
	else if (!json_is_true(json_object_get(own, "rgmanager")))
		lack = "its rgmanager does not take part";
	else if (busy || CONSOLE_RUN(&unused, &unused, CONSOLE_SYSTEMCTL, "is-active", "--quiet", "hawser.target"))
		lack = "hawser.target is not active";
	if (!lack) {
		clu_buf_printf(&f->effect, "%s is a member with quorum, and its rgmanager takes part.\n", console_string(own, "name"));
		if (json_is_true(json_object_get(own, "drained")))
			clu_buf_str(&f->warning, "It is drained: no service starts there until you undrain it.\n");
		return CONSOLE_REACHED;
	}
	clu_buf_printf(&f->effect, "This node has not joined: %s. See \"journalctl -xe\".\n", lack);
	/* rgmanager stops every service once before it takes part. */
	return busy || (clu_running("rgmanager") && !json_is_true(json_object_get(own, "rgmanager"))) ? CONSOLE_PENDING
												      : CONSOLE_MISSED;
}

static enum console_progress look_joined(struct console_finding *f)
{
	bool busy = units_are_busy(&f->effect);
	json_t *cluster = console_clustat();
	enum console_progress progress = joined_in(f, cluster, busy);

	json_decref(cluster);
	return progress;
}

const struct console_effect console_joined = { NULL, look_joined, 180 };

static json_t *before_leave(void)
{
	json_t *cluster = console_clustat();

	json_object_set_new(cluster, "time", json_integer(time(NULL)));
	return cluster;
}

/* What rgmanager wrote as it ended. NULL: it has written nothing since that time. */
static const Hawser__RgRecord *last_record(json_int_t since)
{
	struct clu_buf file = CLU_BUF_INIT;
	const Hawser__RgRecord *record;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" RG_HISTORY_FILE, clu_path(CLU_PATH_STATE));
	if (clu_store_read(path, RG_HISTORY_MAX, &file) < 0)
		return NULL;
	record = rg_record_unpack(clu_buf_text(&file), file.len);
	return record && record->saved_us / 1000000 >= (uint64_t)since ? record : NULL;
}

static const Hawser__RgMoved *last_move(const Hawser__RgRecord *record, const char *service)
{
	for (size_t i = 0; record && i < record->n_services; i++)
		if (!strcmp(record->services[i]->name, service) && record->services[i]->n_moves)
			return record->services[i]->moves[record->services[i]->n_moves - 1];
	return NULL;
}

/* False if it may be active here against the operator's will. */
static bool tell_fate(struct console_finding *f, const json_t *service, const Hawser__RgMoved *last)
{
	const json_t *node = node_with(f->before, "nodeid", json_integer(last ? last->node : 0));
	const char *name = console_string(service, "name");

	if (!last) {
		clu_buf_printf(&f->effect, "rgmanager has not recorded what became of %s. Look on another node.\n", name);
		return false;
	}
	if (last->to == RG_FAILED) {
		clu_buf_printf(&f->effect, "%s has failed, and may still hold its resources here: %s.\n", name, last->why);
		return false;
	}
	if (json_is_true(json_object_get(node, "local")))
		clu_buf_printf(&f->warning, "%s is frozen, and still runs here without supervision.\n", name);
	else if (node)
		clu_buf_printf(&f->effect, "%s has stopped here and went to %s. Look there whether it has started.\n", name,
			console_string(node, "name"));
	else if (!json_object_get(service, "instance"))
		clu_buf_printf(&f->warning, "%s has stopped here, and no other node had taken it when rgmanager ended.\n", name);
	return true;
}

/* A node that has left sees no service any more. So this rests on rgmanager's last record. */
static bool tell_fates(struct console_finding *f, const char *node)
{
	const Hawser__RgRecord *record = last_record(json_integer_value(json_object_get(f->before, "time")));
	const json_t *service;
	bool good = true;

	if (!json_object_get(f->before, "services"))
		clu_buf_str(&f->warning, "rgmanager did not answer before the stop, so the state of the services is not known.\n");
	for (size_t i = 0; (service = json_array_get(json_object_get(f->before, "services"), i)); i++) {
		const char *name = console_string(service, "name");

		if (!strcmp(console_string(service, "owner"), node)) {
			good &= tell_fate(f, service, last_move(record, name));
		} else if (console_is_left_on(service, node)) {
			clu_buf_printf(&f->effect, "%s is %s, and may still hold its resources here: %s.\n", name,
				console_string(service, "state_name"), console_string(service, "why"));
			good = false;
		}
	}
	return good;
}

static enum console_progress look_left(struct console_finding *f)
{
	static const char *const daemons[] = { "rgmanager", "dlmd", "fenced", "qdiskd" };
	const char *node = console_string(f->arguments, "node");
	struct clu_buf running = CLU_BUF_INIT;
	const struct cman_info *info;
	bool good;

	if (units_are_busy(&f->effect))
		return CONSOLE_PENDING;
	for (size_t i = 0; i < sizeof(daemons) / sizeof(daemons[0]); i++)
		if (clu_running(daemons[i]))
			clu_buf_printf(&running, " %s", daemons[i]);
	if (cman_info_get(&info) != -ENOTCONN)
		clu_buf_str(&running, " corosync");
	if (running.len)
		clu_buf_printf(&f->effect,
			"%s has not left the cluster. These still run:%s.\n"
			"A mounted GFS2 file system or a lock space keeps a node in; \"journalctl -xe\" has the reason. "
			"Remove the cause, then Leave again; or Join.\n",
			node, running.data);
	else
		clu_buf_printf(&f->effect, "%s has left the cluster.\n", node);
	good = clu_running("rgmanager") || tell_fates(f, node);
	return good && !running.len ? CONSOLE_REACHED : CONSOLE_MISSED;
}

const struct console_effect console_left = { before_leave, look_left, 600 };
