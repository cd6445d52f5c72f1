/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What cannot change while a cluster runs: the number of a node, and the
 * presence of a node that is a member. Each daemon knows nodes by these numbers. The position of a node cannot
 * change either where fence_scsi derives its key from it. And the members must keep their quorum.
 */
#include "ccsd_validate.h"

#include <errno.h>
#include <string.h>

#include "ccs_rehearsal.h"
#include "clu_fence_device.h"

#define MAX_NODES 1024

static const struct clu_conf_node *by_name(const struct clu_conf_node *nodes, unsigned n, const char *name)
{
	for (unsigned i = 0; i < n; i++)
		if (!strcmp(nodes[i].name, name))
			return &nodes[i];
	return NULL;
}

static const struct clu_conf_node *by_id(const struct clu_conf_node *nodes, unsigned n, uint32_t nodeid)
{
	for (unsigned i = 0; i < n; i++)
		if (nodes[i].nodeid == nodeid)
			return &nodes[i];
	return NULL;
}

static bool has_positional_key(const struct clu_node *node)
{
	for (const struct clu_node *m = clu_node_path(node, "fence/method"); m; m = clu_node_next(m, "method")) {
		for (const struct clu_node *xml = clu_node_child(m, "device"); xml; xml = clu_node_next(xml, "device")) {
			struct fence_device d;

			fence_device_read(&d, xml, NULL);
			if (fence_device_has_positional_key(&d))
				return true;
		}
	}
	return false;
}

bool ccsd_is_member(struct ccsd_members members, uint32_t nodeid)
{
	for (unsigned i = 0; i < members.n; i++)
		if (members.nodeid[i] == nodeid)
			return true;
	return false;
}

static void find_lost_quorum(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	const struct clu_node *at, struct ccsd_findings *f)
{
	struct ccs_rehearsal r;

	if (!members.n || members.forced)
		return;
	ccs_rehearse(old, new, members, &r);
	if (ccs_rehearsal_ends_quorum(&r))
		ccsd_found(f, CCSD_ERROR, "quorum", at, NULL, "the members would lose quorum, and every service would stop: they have "
							      "%u of %u votes and need %u; first start the absent nodes or remove them, or add a node with 0 votes and raise "
							      "them when it has joined (the option --force of ccs_tool overrides this)",
			r.after.present, r.after.expected, r.after.quorum);
}

/* A node that boots with the old file and does not hear the others would ask the old arbiter. */
static void find_absent_voters(const struct clu_conf_node *nodes, unsigned n, struct ccsd_members members,
	const struct clu_node *at, struct ccsd_findings *f)
{
	for (unsigned i = 0; i < n && members.n && !members.forced; i++)
		if (!ccsd_is_member(members, nodes[i].nodeid))
			ccsd_found(f, CCSD_ERROR, "change", at, NULL,
				"<qdevice> changes while node \"%s\" is absent, which could get a vote from the old arbiter; start that node "
				"first (if the old arbiter is gone for good, the option --force of ccs_tool overrides this)",
				nodes[i].name);
}

void ccsd_find_changes(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	struct ccsd_findings *f)
{
	static const char running[] = "which cannot change while the cluster runs";
	struct clu_conf_node was[MAX_NODES], is[MAX_NODES];
	unsigned n_was = clu_conf_nodes(old, was, MAX_NODES), n_is = clu_conf_nodes(new, is, MAX_NODES);
	const struct clu_node *root = clu_conf_root(new), *all = clu_node_path(root, "clusternodes");
	unsigned errors = f->n_by[CCSD_ERROR];

	n_was = n_was < MAX_NODES ? n_was : MAX_NODES;
	n_is = n_is < MAX_NODES ? n_is : MAX_NODES;
	for (unsigned i = 0; i < n_is; i++) {
		const struct clu_conf_node *same = by_name(was, n_was, is[i].name);
		const struct clu_conf_node *holder = by_id(was, n_was, is[i].nodeid);
		bool gone = holder && !by_name(is, n_is, holder->name) && !same;

		if (same && same->nodeid != is[i].nodeid)
			ccsd_found(f, CCSD_ERROR, "change", is[i].xml, "nodeid", "nodeid=\"%u\" of node \"%s\": its number is %u, %s; "
										 "keep it, or stop the cluster first",
				is[i].nodeid, is[i].name, same->nodeid, running);
		else if (gone && ccsd_is_member(members, holder->nodeid))
			ccsd_found(f, CCSD_ERROR, "change", is[i].xml, "name", "node \"%s\" has the number %u of \"%s\", %s; keep its "
									       "name, or give the new node another number",
				is[i].name, is[i].nodeid, holder->name, running);
		else if (same && same != &was[i] && members.n && has_positional_key(same->xml) && has_positional_key(is[i].xml))
			ccsd_found(f, CCSD_ERROR, "change", is[i].xml, NULL, "node \"%s\" moves in the node list, so fence_scsi would "
									     "remove a key that is not its own; first give its <device> elements the key in its "
									     "/run/cluster/fence_scsi.key as key=\"...\", or stop the cluster",
				is[i].name);
	}
	for (unsigned i = 0; i < members.n; i++) {
		const struct clu_conf_node *m = by_id(was, n_was, members.nodeid[i]);

		if (!m || by_name(is, n_is, m->name) || by_id(is, n_is, m->nodeid))
			continue;
		ccsd_found(f, CCSD_ERROR, "change", all ? all : root, NULL, "node \"%s\" is missing: it is a member of the running "
									    "cluster; let it leave first (\"cman_tool leave\" there), then remove it",
			m->name);
	}
	if (ccs_changes_arbiter(old, new))
		find_absent_voters(was, n_was, members, clu_node_child(root, "qdevice"), f);
	/* Votes can be counted only if the members are the same nodes in both versions. */
	if (f->n_by[CCSD_ERROR] == errors)
		find_lost_quorum(old, new, members, all ? all : root, f);
	ccsd_find_ended_replication(old, new, f);
}

int ccsd_check_change(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	const char *file, struct clu_buf *findings)
{
	struct ccsd_findings f = { .max = CCSD_MAX_FINDINGS };
	int r;

	ccsd_find_changes(old, new, members, &f);
	ccsd_findings_place(&f, new);
	ccsd_findings_text(&f, file, CCSD_ERROR, findings);
	r = f.error ? f.error : findings->error;
	if (!r && f.n)
		r = -EINVAL;
	ccsd_findings_free(&f);
	return r;
}
