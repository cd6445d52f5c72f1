/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_links.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <corosync/cmap.h>

#include "cman_call.h"
#include "cman_doc.h"
#include "cman_info.h"
#include "cman_knet.h"

#define ASK_MS 600

/* ---- one look ---- */

static bool is_heard(struct cman_knet *m, uint32_t nodeid)
{
	struct cman_knet_link links[CMAN_MAX_LINKS];

	for (unsigned i = 0, n = cman_knet_links(m, nodeid, links); i < n; i++)
		if (links[i].connected)
			return true;
	return false;
}

int cman_links_look(struct cman_knet *m, struct cmand_hears *ret)
{
	uint32_t nodes[CLU_MAX_NODES];

	memset(ret, 0, sizeof(*ret));
	ret->self = (uint32_t)cman_knet_number(m, "runtime.votequorum.this_node_id");
	if (!ret->self)
		return -ENOTCONN;
	for (unsigned i = 0, count = cman_knet_nodes(m, nodes); i < count; i++) {
		struct cmand_hears_node *n = &ret->node[ret->n];
		char key[64], *status = NULL;

		if (nodes[i] == ret->self)
			continue;
		n->nodeid = nodes[i];
		snprintf(key, sizeof(key), "runtime.members.%u.status", n->nodeid);
		if (cmap_get_string(cman_knet_map(m, key), key, &status) == CS_OK)
			n->in_ring = strcmp(status, "joined") == 0;
		free(status);
		n->hears = is_heard(m, n->nodeid);
		ret->n++;
	}
	return 0;
}

struct cman_knet *cman_links_open(void)
{
	struct cman_knet *m = calloc(1, sizeof(*m));
	char *transport = NULL;
	const char *key = "totem.transport";
	bool ok = true;

	if (!m || !cman_knet_open(m)) {
		free(m);
		return NULL;
	}
	/* Without the key it is knet. */
	if (cmap_get_string(cman_knet_map(m, key), key, &transport) == CS_OK)
		ok = strcmp(transport, "knet") == 0;
	free(transport);
	if (ok)
		return m;
	cman_links_close(m);
	return NULL;
}

void cman_links_close(struct cman_knet *m)
{
	if (!m)
		return;
	cman_knet_close(m);
	free(m);
}

struct look {
	struct cmand_hears hears;
	bool known;
};

static void look(void *arg)
{
	struct look *l = arg;
	struct cman_knet *m = cman_links_open();

	l->known = m && cman_links_look(m, &l->hears) == 0;
	cman_links_close(m);
}

bool cman_links_get(struct cmand_hears *ret)
{
	static struct look l; /* a call that was given up goes on writing to it */

	if (cman_call(look, &l, CMAN_CALL_MS) < 0 || !l.known)
		return false;
	*ret = l.hears;
	return true;
}

/* ---- single links ---- */

void cman_links_tell_down(struct cman_knet *m, struct cman_peer_facts *ret)
{
	const uint64_t self = cman_knet_number(m, "runtime.votequorum.this_node_id");
	struct cman_knet_link links[CMAN_MAX_LINKS];
	uint32_t nodes[CLU_MAX_NODES];

	ret->n_deaf = 0;
	for (unsigned i = 0, count = cman_knet_nodes(m, nodes); i < count; i++)
		for (unsigned k = 0, n = nodes[i] == self ? 0 : cman_knet_links(m, nodes[i], links); k < n; k++)
			if (!links[k].connected && ret->n_deaf < CMAN_MAX_NODES && is_heard(m, nodes[i]))
				ret->deaf[ret->n_deaf++] = nodes[i] + (links[k].number + 1) * CMAN_PEER_LINK;
}

static void look_for_down(void *facts)
{
	struct cman_knet *m = cman_links_open();

	if (m)
		cman_links_tell_down(m, facts);
	cman_links_close(m);
}

static void add_down(struct cman_links_down *all, uint32_t from, const struct cman_peer_facts *f)
{
	for (const uint32_t *x = f->deaf; x < f->deaf + f->n_deaf && all->n < CMAN_MAX_NODES; x++)
		if (*x >= CMAN_PEER_LINK)
			all->of[all->n++] = (struct cman_link_down){ from, *x % CMAN_PEER_LINK, *x / CMAN_PEER_LINK - 1 };
}

static void collect_down(const struct cman_plan *plan, struct cman_links_down *ret)
{
	static struct cman_peer peers[CMAN_MAX_NODES];
	static struct cman_peer_facts own; /* a call that was given up goes on writing to it */

	if (cman_call(look_for_down, &own, CMAN_CALL_MS) >= 0)
		add_down(ret, plan->nodes[plan->own].nodeid, &own);
	if (cman_peer_ask_links(plan, CMAN_PEER_WAIT_MS, peers) < 0)
		return;
	for (unsigned i = 0; i < plan->n_nodes; i++)
		if (peers[i].answered && (peers[i].key_equal || !plan->crypto))
			add_down(ret, plan->nodes[i].nodeid, &peers[i].facts);
}

void cman_links_ask_down(const struct cman_info *info, struct cman_links_down *ret)
{
	struct clu_buf unused = CLU_BUF_INIT, text = CLU_BUF_INIT;
	static struct cman_plan plan;
	struct clu_conf *conf = NULL;

	ret->n = 0;
	/* Only a second link has a ping time. cman_tool check reports a file that gives no plan. */
	if (info->ping_interval_ms[1] && cman_doc_get(&conf, CMAN_VALIDATE_NONE, &unused) == 0 &&
		cman_doc_plan_running(info, conf, &plan, &text, &unused, &unused) == 0)
		collect_down(&plan, ret);
	clu_conf_unref(conf);
	clu_buf_free(&text);
	clu_buf_free(&unused);
}

/* ---- pairs ---- */

static int index_of(const struct cman_plan *plan, uint32_t nodeid)
{
	for (unsigned i = 0; i < plan->n_nodes; i++)
		if (plan->nodes[i].nodeid == nodeid)
			return (int)i;
	return -1;
}

static bool says_deaf(const struct cman_peer *p, uint32_t nodeid)
{
	for (unsigned i = 0; p->answered && i < p->facts.n_deaf; i++)
		if (p->facts.deaf[i] == nodeid)
			return true;
	return false;
}

/* Their answers arrive, so the network is sound. */
static unsigned name_other_keys(const struct cman_plan *plan, const struct cman_peer *peers, struct clu_buf *lines)
{
	unsigned n = 0;

	for (unsigned i = 0; plan->crypto && i < plan->n_nodes; i++) {
		if (!peers[i].answered || !peers[i].facts.crypto || peers[i].key_equal)
			continue;
		clu_buf_printf(lines, "%s has another key than %s: this node uses %s; \"cman_tool check\" tells what to "
				      "copy, and which node to restart\n",
			plan->nodes[i].name, plan->nodes[plan->own].name, plan->keyfile);
		n++;
	}
	return n;
}

unsigned cman_links_pairs(const struct cman_plan *plan, const struct cmand_hears *own, struct clu_buf *lines,
	bool *ret_by_key)
{
	static struct cman_peer peers[CMAN_MAX_NODES];
	bool blind = !own->n, runs[CMAN_MAX_NODES] = { false }, deaf[CMAN_MAX_NODES] = { false };
	unsigned pairs;

	*ret_by_key = false;
	if (plan->transport != CMAN_KNET || cman_peer_ask(plan, ASK_MS, peers) < 0)
		return 0;
	pairs = name_other_keys(plan, peers, lines);
	*ret_by_key = pairs != 0;
	if (pairs)
		return pairs;
	for (unsigned i = 0; i < plan->n_nodes; i++)
		runs[i] = i == plan->own || peers[i].answered;
	for (unsigned i = 0; i < own->n; i++) {
		int k = index_of(plan, own->node[i].nodeid);

		if (k < 0)
			continue;
		runs[k] = runs[k] || own->node[i].hears;
		deaf[k] = !own->node[i].hears;
	}
	/* What this node does not hear may be off; what somebody else hears is not. */
	for (unsigned i = 0; i < plan->n_nodes; i++)
		for (unsigned k = 0; k < plan->n_nodes; k++)
			runs[i] = runs[i] || (peers[k].answered && peers[k].facts.tells_more && k != i &&
						     !says_deaf(&peers[k], plan->nodes[i].nodeid));
	for (unsigned i = 0; i < plan->n_nodes; i++)
		for (unsigned k = i + 1; k < plan->n_nodes; k++) {
			bool cut = says_deaf(&peers[i], plan->nodes[k].nodeid) || says_deaf(&peers[k], plan->nodes[i].nodeid) ||
				   (i == plan->own && deaf[k]) || (k == plan->own && deaf[i]);

			if (!cut || (!blind && (!runs[i] || !runs[k])))
				continue;
			clu_buf_printf(lines, "%s and %s do not hear each other, though both run: mend the network between them, or see "
					      "whether \"cman_tool status\" on one of them asks for a restart\n",
				plan->nodes[i].name, plan->nodes[k].name);
			pairs++;
		}
	return pairs;
}
