/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_parts.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "clu_client.h"
#include "clu_path.h"
#include "clu_table.h"
#include "clustat_read.h"
#include "cman_call.h"
#include "cman_in_force.h"
#include "cman_knet.h"
#include "cman_print.h"
#include "console_channel.h"

#define PING_MS 1000

static const char *const daemons[] = { "ccsd", "cmand", "fenced", "rgmanager", "dlmd", "gnbd_serv", "qdiskd" };
#define N_DAEMONS (sizeof(daemons) / sizeof(daemons[0]))

/* All at once: several that hang take no longer than one. */
struct console_answer console_read_daemons(void)
{
	struct clu_client *clients[N_DAEMONS] = { NULL };
	uint64_t until_ms = console_now_ms() + PING_MS;
	json_t *all = json_object();
	int begun[N_DAEMONS];

	for (size_t i = 0; i < N_DAEMONS; i++)
		begun[i] = clu_client_begin(daemons[i], 0, &clients[i]);
	for (size_t i = 0; i < N_DAEMONS; i++) {
		int r = begun[i];
		uint64_t now_ms;

		while (!begun[i] && (r = clu_client_proceed(clients[i])) == -EAGAIN && (now_ms = console_now_ms()) < until_ms)
			poll(&(struct pollfd){ .fd = clu_client_fd(clients[i]), .events = POLLIN }, 1, (int)(until_ms - now_ms));
		json_object_set_new(all, daemons[i], json_string(!r ? "up" : r == -ECONNREFUSED ? "down"
												: "silent"));
		clu_client_close(clients[i]);
	}
	return console_ok(all);
}

static struct console_answer no_corosync(int error)
{
	struct clu_buf why = CLU_BUF_INIT;

	cman_call_explain_as("hawser-console", error, &why);
	return console_error(502, "%s", clu_buf_text(&why));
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

struct console_answer console_read_links(void)
{
	static json_t *links; /* a call that was given up goes on writing to it */
	int r = cman_call(look_at_links, &links, CMAN_CALL_MS);

	return r < 0 || !links ? no_corosync(r < 0 ? r : -ENOTCONN) : console_ok(links);
}

struct console_answer console_read_routers(void)
{
	json_t *all = json_array();
	char pattern[PATH_MAX];
	glob_t found = { 0 };

	snprintf(pattern, sizeof(pattern), "%s/lvsd-*.sock", clu_path(CLU_PATH_RUN));
	glob(pattern, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *name = strrchr(found.gl_pathv[i], '/') + strlen("/lvsd-");
		struct console_answer a;

		*strrchr(name, '.') = 0;
		a = console_run_json((const char *[]){ "lvsd", "--status", "--json", "--name", name, NULL });
		if (a.status != 200)
			a.body = json_pack("{s:o, s:s, s:s, s:[], s:[]}", "name", clu_json_text(name), "state", "silent",
				"error", console_string(a.body, "error"), "addresses", "virtuals");
		json_array_append_new(all, a.body);
	}
	return console_ok(all);
}

static struct cman_info *shared_look; /* the job writes it, and the broker reads it */
static struct cman_info look; /* the broker's copy, which later jobs inherit */

int console_look_prepare(void)
{
	void *shared = shared_look ? shared_look
				   : mmap(NULL, sizeof(look), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED)
		return -errno;
	shared_look = shared;
	return 0;
}

struct console_answer console_look(void)
{
	const struct cman_info *info;
	int r = cman_info_get(&info);

	if (r < 0)
		return no_corosync(r);
	*shared_look = *info;
	return console_ok(json_null());
}

void console_look_keep(void)
{
	look = *shared_look;
}

struct console_answer console_read_quorum(void)
{
	return console_ok(cman_json_status(cman_in_force(&look)));
}

struct console_answer console_read_members(void)
{
	return console_ok(cman_json_nodes(cman_in_force(&look), &(struct cman_nodes_opts){ 0 }));
}

struct console_answer console_read_cluster(void)
{
	static struct clustat_reading reading;

	clustat_read_with(&look, &reading);
	clustat_read_check(&reading);
	return console_ok(clustat_reading_json(&reading));
}

struct console_answer console_read_failover(void)
{
	struct console_answer a = console_run_json((const char *[]){ "clustat", "--history", "--json", NULL });
	json_t *last = json_null(), *move;

	for (size_t i = 0; (move = json_array_get(json_object_get(a.body, "history"), i)); i++)
		if (!strcmp(console_string(json_array_get(json_object_get(move, "stages"), 0), "stage"), "lost"))
			last = move;
	return a.status == 200 ? console_ok(last) : a;
}

struct console_answer console_read_qdisk(void)
{
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT;

	return console_ok(json_pack("{s:b}", "configured",
		!console_run((const char *[]){ "ccs_tool", "query", "/cluster/quorumd/@*", NULL }, &out, &err)));
}
