/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "status_parts.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ccsd.pb-c.h"
#include "clu_capture.h"
#include "clu_client.h"
#include "clu_path.h"
#include "clu_running.h"
#include "clu_table.h"
#include "cman_call.h"
#include "cman_knet.h"
#include "fenced_ask.h"

#define PING_MS 1000
#define TOOL_S 4

static const char *const daemons[] = { "ccsd", "cmand", "fenced", "rgmanager", "dlmd", "gnbd_serv", "qdiskd" };
#define N_DAEMONS (sizeof(daemons) / sizeof(daemons[0]))

/* All at once: several that hang take no longer than one. */
json_t *status_daemons(void)
{
	struct clu_client *clients[N_DAEMONS] = { NULL };
	uint64_t until_ms = fenced_ask_now_ms() + PING_MS;
	json_t *all = json_object();
	int begun[N_DAEMONS];

	for (size_t i = 0; i < N_DAEMONS; i++)
		begun[i] = clu_client_begin(daemons[i], 0, &clients[i]);
	for (size_t i = 0; i < N_DAEMONS; i++) {
		int r = begun[i];
		uint64_t now_ms;

		while (!begun[i] && (r = clu_client_proceed(clients[i])) == -EAGAIN && (now_ms = fenced_ask_now_ms()) < until_ms)
			poll(&(struct pollfd){ .fd = clu_client_fd(clients[i]), .events = POLLIN }, 1, (int)(until_ms - now_ms));
		if (r == -ECONNREFUSED)
			json_object_set_new(all, daemons[i], json_string("down"));
		else if (r != -EACCES)
			json_object_set_new(all, daemons[i], json_string(r ? "silent" : "up"));
		clu_client_close(clients[i]);
	}
	if (clu_running_ever("pulse"))
		json_object_set_new(all, "pulse", json_string(clu_running("pulse") ? "up" : "down"));
	return all;
}

json_t *status_start_waits(void)
{
	return json_boolean(clu_running(CLU_START_WAITS));
}

static void look_at_links(void *ret)
{
	struct cman_knet_link links[CMAN_MAX_LINKS];
	uint32_t nodes[CLU_MAX_NODES];
	struct cman_knet knet;
	uint64_t self;
	json_t *all;

	if (!cman_knet_open(&knet))
		return;
	all = json_array();
	self = cman_knet_number(&knet, "runtime.votequorum.this_node_id");
	for (unsigned i = 0, n = cman_knet_nodes(&knet, nodes); i < n; i++)
		for (unsigned k = 0, n_links = nodes[i] == self ? 0 : cman_knet_links(&knet, nodes[i], links); k < n_links; k++)
			json_array_append_new(all, json_pack("{s:I, s:i, s:b}", "nodeid", (json_int_t)nodes[i], "link",
							   (int)links[k].number, "up", links[k].connected));
	cman_knet_close(&knet);
	*(json_t **)ret = all;
}

int status_links(json_t **ret)
{
	static json_t *links; /* a call that was given up goes on writing to it */
	int r = cman_call(look_at_links, &links, CMAN_CALL_MS);

	if (r < 0 || !links)
		return r < 0 ? r : -ENOTCONN;
	*ret = links;
	links = NULL;
	return 0;
}

static int run_tool(const char *const *argv, struct clu_buf *out, struct clu_buf *why)
{
	char path[PATH_MAX];
	const char *words[8] = { path };
	int code;

	snprintf(path, sizeof(path), HAWSER_SBIN_DIR "/%s", argv[0]);
	for (unsigned i = 1; argv[i] && i + 1 < sizeof(words) / sizeof(words[0]); i++)
		words[i] = argv[i];
	code = clu_capture(words, TOOL_S, out, why);
	if (why && !why->len && code < 0)
		clu_buf_printf(why, "%s gave no answer: %s", argv[0], clu_capture_why(code));
	else if (why && !why->len)
		clu_buf_printf(why, "%s ended with code %d and no status", argv[0], code);
	return code;
}

json_t *status_of_tool(const char *const *argv, struct clu_buf *why)
{
	struct clu_buf out = CLU_BUF_INIT;
	json_t *result;

	(void)run_tool(argv, &out, why);
	result = json_loadb(clu_buf_text(&out), out.len, 0, NULL);
	clu_buf_free(&out);
	return result;
}

json_t *status_routers(void)
{
	json_t *all = json_array();
	char pattern[PATH_MAX];
	glob_t found = { 0 };

	snprintf(pattern, sizeof(pattern), "%s/lvsd-*.sock", clu_path(CLU_PATH_RUN));
	glob(pattern, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *name = strrchr(found.gl_pathv[i], '/') + strlen("/lvsd-");
		struct clu_buf why = CLU_BUF_INIT;
		json_t *router;

		*strrchr(name, '.') = 0;
		router = status_of_tool((const char *[]){ "lvsd", "--status", "--json", "--name", name, NULL }, &why);
		if (!router)
			router = json_pack("{s:o, s:s, s:o, s:[], s:[]}", "name", clu_json_text(name), "state", "silent", "error",
				clu_json_text(clu_buf_text(&why)), "addresses", "virtuals");
		json_array_append_new(all, router);
		clu_buf_free(&why);
	}
	globfree(&found);
	return all;
}

json_t *status_qdisk(void)
{
	static const char *const query[] = { "ccs_tool", "query", "/cluster/quorumd/@*", NULL };

	return json_pack("{s:b}", "configured", !run_tool(query, NULL, NULL));
}

json_t *status_qdisk_outdated(void)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/qdiskd.outdated", clu_path(CLU_PATH_RUN));
	return json_boolean(!access(path, F_OK));
}

/* A ccsd that does not answer is a problem of its own. */
json_t *status_unsent(void)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	Hawser__CcsdAnswer *a = NULL;
	json_t *all = json_array();

	q.verb = (char *)"status";
	if (clu_client_once_pb("ccsd", &q.base, PING_MS, &hawser__ccsd_answer__descriptor, (ProtobufCMessage **)&a) == 0 && a)
		for (size_t i = 0; i < a->n_unsent; i++)
			json_array_append_new(all, json_integer(a->unsent[i]));
	if (a)
		hawser__ccsd_answer__free_unpacked(a, NULL);
	return all;
}
