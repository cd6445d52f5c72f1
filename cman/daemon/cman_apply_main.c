/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cman_apply: the hands of cmand. Not for people; the document comes on standard input.
 *
 *   look [tried]   write this node's corosync.conf if corosync does not run with it, and take a step of a key change
 *                  (exit codes: cmand_core.h)
 *   reload IDS [RING]
 *                  have corosync read the files of all nodes, if no other node is there and no later ring has formed
 *   answer         tell nodes that want to join what runs here (cman_peer.h); ends when it is told to
 *   links          is this node one that others cannot form a ring with? (exit codes: cmand_core.h)
 *   member         print the name of another node that has quorum or a newer version, or fail (for ccs_tool)
 *   qdevice        keep corosync-qdevice running; ends when that does
 *   qdevice-stop   end corosync-qdevice (for the cmand of 1.0, which runs until its restart)
 *   leave          take this node out of the cluster, whoever needs it: each daemon then stops safely by itself
 *   try-leave      the same, unless a daemon objects (for qdiskd)
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_stdout.h"
#include "cman_common_key.h"
#include "cman_doc.h"
#include "cman_keyslots.h"
#include "cman_leave.h"
#include "cman_links.h"
#include "cman_peer.h"
#include "cman_qdevice.h"
#include "cman_take.h"
#include "cman_wait.h"
#include "cmand_core.h"

#define MEMBER_WAIT_MS 1500

static int read_document(struct clu_conf **ret, struct clu_buf *lines)
{
	struct clu_buf b = CLU_BUF_INIT;
	ssize_t n = 1;
	int r;

	while (n && b.len <= CLU_CONF_MAX_BYTES && !b.error) {
		char chunk[65536];

		n = read(STDIN_FILENO, chunk, sizeof(chunk));
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			break;
		clu_buf_append(&b, chunk, (size_t)n);
	}
	r = clu_conf_parse(clu_buf_text(&b), b.len, "cluster.conf", ret, lines);
	if (b.data)
		explicit_bzero(b.data, b.len);
	clu_buf_free(&b);
	return r;
}

static int look_at_file(const struct clu_conf *conf, bool tried, struct cman_take_facts *ret, struct clu_buf *lines)
{
	int r = cman_take_look(conf, getenv(CMAND_ENV_QUORATE) != NULL, ret, lines);

	if (r == CMAN_TAKE_RUNNING)
		return CMAND_LOOK_RUNNING;
	if (r == CMAN_TAKE_HELD)
		return CMAND_LOOK_HELD;
	if (r == CMAN_TAKE_NEXT_STEP || (r == CMAN_TAKE_STAGED && !tried))
		return CMAND_LOOK_STAGED;
	if (r == CMAN_TAKE_STAGED) {
		clu_buf_free(lines);
		cman_take_refused(conf, lines);
	}
	return CMAND_LOOK_FAILED;
}

/* corosync is armed only for cmand's own reload: after that of another program, nobody would take the further steps. */
static int step_keys(bool staged, char ret[CMAN_KEYSLOTS_LINE], struct clu_buf *lines)
{
	bool arm = staged && getenv(CMAND_ENV_KEY_ARM);
	int r = 0;

	if (getenv(CMAND_ENV_KEY_SWITCH))
		r = cman_keyslots_call(CMAN_KEYSLOTS_SWITCH, ret, lines);
	else if (getenv(CMAND_ENV_KEY_DROP))
		r = cman_keyslots_call(CMAN_KEYSLOTS_DROP, ret, lines);
	return r < 0 ? r : cman_keyslots_call(arm ? CMAN_KEYSLOTS_ARM : CMAN_KEYSLOTS_DISARM, ret, lines);
}

static void keep_common_key(const char *keyfile, struct clu_buf *settings, struct clu_buf *lines)
{
	char common[PATH_MAX];

	cman_common_key_record(keyfile, lines);
	if (cman_common_key_differs(keyfile, common))
		clu_buf_str(settings, " " CMAND_FORMER_KEY);
}

static int look(const struct clu_conf *conf, bool tried, struct clu_buf *lines)
{
	char keys[CMAN_KEYSLOTS_LINE] = "";
	struct cman_take_facts facts = { .settings = CLU_BUF_INIT };
	int code = look_at_file(conf, tried, &facts, lines);

	if (step_keys(code == CMAND_LOOK_STAGED, keys, lines) < 0)
		code = CMAND_LOOK_FAILED;
	else if (facts.key)
		clu_buf_printf(&facts.settings, " preload=%s", *keys ? "yes" : "no");
	if (code == CMAND_LOOK_RUNNING && facts.key && !cman_keyslots_is_pending(keys))
		keep_common_key(facts.keyfile, &facts.settings, lines);
	clu_buf_printf(lines, CMAND_SETTINGS_LINE "%s\n", clu_buf_text(&facts.settings));
	clu_buf_free(&facts.settings);
	if (code != CMAND_LOOK_RUNNING && code != CMAND_LOOK_STAGED)
		facts.key = 0;
	clu_buf_printf(lines, CMAND_KEY_LINE "%016" PRIx64 " %s\n", facts.key, keys);
	return code;
}

static int links(const struct clu_conf *conf, struct clu_buf *lines)
{
	struct cmand_hears h;

	if (!cman_links_get(&h) || !cmand_deaf_is_left_out(&h))
		return CMAND_LINKS_FINE;
	clu_buf_str(lines, "corosync cannot finish a membership with this node, so it leaves, and the others fence it: it does not hear");
	for (unsigned i = 0; i < h.n; i++) {
		const char *name = clu_conf_node_name(conf, h.node[i].nodeid);

		if (!h.node[i].hears)
			clu_buf_printf(lines, " %s", name ? name : "a node that is not in cluster.conf");
	}
	clu_buf_str(lines, ", which others hear; mend the network between them, then join again\n");
	return CMAND_LINKS_LEFT_OUT;
}

static int find_member(const struct clu_conf *conf, struct clu_buf *name)
{
	const struct cman_overrides none = CMAN_NO_OVERRIDES;
	static struct cman_peer peers[CMAN_MAX_NODES];
	static struct cman_plan plan;
	struct clu_buf unused = CLU_BUF_INIT;
	int best = -1;

	if (cman_doc_plan(conf, NULL, &none, &plan, &unused, &unused, &unused) == 0 && plan.transport == CMAN_KNET &&
		cman_peer_ask(&plan, MEMBER_WAIT_MS, peers) == 0)
		best = cman_peer_best(&plan, peers);
	clu_buf_free(&unused);
	if (best >= 0)
		clu_buf_str(name, plan.nodes[best].name);
	return best < 0;
}

int main(int argc, char **argv)
{
	const char *verb = argc > 1 ? argv[1] : "";
	struct clu_buf lines = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	int code = CMAND_LOOK_FAILED;

	clu_stdout_watch("cman_apply");
	if (!strcmp(verb, "reload"))
		code = cman_take_reload(argc > 2 ? argv[2] : NULL, argc > 3 ? strtoull(argv[3], NULL, 10) : 0, &lines) < 0;
	else if (!strcmp(verb, "leave") || !strcmp(verb, "try-leave"))
		code = cman_leave(&(struct cman_leave_opts){ .force = !strcmp(verb, "leave"), .until_ms = CMAN_FOREVER });
	else if (!strcmp(verb, "qdevice"))
		code = cman_qdevice_keep(&lines) == -EAGAIN ? CMAND_QDEVICE_EARLY : 1;
	else if (!strcmp(verb, "qdevice-stop"))
		code = cman_qdevice_stop(&lines) < 0;
	else if (strcmp(verb, "look") && strcmp(verb, "answer") && strcmp(verb, "links") && strcmp(verb, "member"))
		clu_buf_str(&lines, "cman_apply works for cmand: use \"cman_tool reload\"\n");
	else if (read_document(&conf, &lines) < 0)
		code = CMAND_LOOK_FAILED;
	else if (!strcmp(verb, "answer"))
		code = cman_peer_answer(conf, getenv(CMAND_ENV_NODE), &lines) < 0;
	else if (!strcmp(verb, "member"))
		code = find_member(conf, &lines);
	else if (!strcmp(verb, "links"))
		code = links(conf, &lines);
	else
		code = look(conf, argc > 2 && !strcmp(argv[2], "tried"), &lines);
	fputs(clu_buf_text(&lines), stdout);
	clu_conf_unref(conf);
	clu_buf_free(&lines);
	return code;
}
