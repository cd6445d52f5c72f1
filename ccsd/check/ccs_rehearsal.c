/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccs_rehearsal.h"

#include <stdlib.h>

#include "ccsd_refs_priv.h"
#include "ccsd_validate.h"

const struct ccsd_members ccs_no_members;

enum device { NO_DEVICE,
	DISK,
	NET };

/* What corosync is told about votes (cman_plan.h). */
struct rules {
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n_nodes;
	enum device device;
	unsigned device_votes;
	unsigned expected, written_expected;
	bool two_node;
	const char *tie_breaker; /* NULL: auto_tie_breaker is off */
};

static void read_rules(const struct clu_conf *conf, struct rules *ret)
{
	const struct clu_node *root = clu_conf_root(conf), *cman = clu_node_child(root, "cman");
	const struct clu_node *disk = clu_node_child(root, "quorumd"), *net = clu_node_child(root, "qdevice");
	unsigned votes = 0, others;

	*ret = (struct rules){ .two_node = ccsd_is_on(cman, "two_node") };
	ret->n_nodes = clu_conf_nodes(conf, ret->nodes, CLU_MAX_NODES);
	ret->n_nodes = ret->n_nodes < CLU_MAX_NODES ? ret->n_nodes : CLU_MAX_NODES;
	others = ret->n_nodes ? ret->n_nodes - 1 : 0;
	for (unsigned i = 0; i < ret->n_nodes; i++)
		votes += ret->nodes[i].votes;
	if (net) {
		ret->device = NET;
		ret->device_votes = strcmp(ccsd_text(net, "algorithm"), "lms") ? 1 : others;
	} else if (disk && votes > 1) {
		ret->device = DISK;
		ret->device_votes = (unsigned)ccsd_number(disk, "votes", others);
	}
	ret->written_expected = (unsigned)ccsd_number(cman, "expected_votes", 0);
	ret->expected = ret->written_expected && !ret->two_node ? ret->written_expected : votes + ret->device_votes;
	if (ccsd_is_on(cman, "auto_tie_breaker"))
		ret->tie_breaker = ccsd_text(cman, "auto_tie_breaker_node");
}

static bool have_same_votes(const struct rules *a, const struct rules *b)
{
	unsigned same = 0;

	for (unsigned i = 0; i < a->n_nodes; i++)
		for (unsigned k = 0; k < b->n_nodes; k++)
			same += !strcmp(a->nodes[i].name, b->nodes[k].name) && a->nodes[i].votes == b->nodes[k].votes;
	return same == a->n_nodes && same == b->n_nodes && a->written_expected == b->written_expected &&
	       a->two_node == b->two_node && a->device == b->device && a->device_votes == b->device_votes;
}

/* The node that wins an even split; of a list, the first. 0: none. */
static uint32_t tie_winner(const struct rules *r)
{
	uint32_t winner = r->tie_breaker ? (uint32_t)strtoul(r->tie_breaker, NULL, 10) : 0;

	if (winner || !r->tie_breaker)
		return winner;
	for (unsigned i = 0; i < r->n_nodes; i++)
		if (!winner || (r->nodes[i].nodeid > winner) == !strcmp(r->tie_breaker, "highest"))
			winner = r->nodes[i].nodeid;
	return winner;
}

static bool is_up(struct ccsd_members members, uint32_t nodeid)
{
	return !members.n || ccsd_is_member(members, nodeid);
}

static bool suffice(const struct ccs_votes *v, unsigned votes, bool wins_ties)
{
	return votes >= v->quorum || (wins_ties && votes * 2 == v->expected);
}

static void count(const struct rules *r, struct ccsd_members members, bool device_votes, struct ccs_votes *ret)
{
	uint32_t winner = tie_winner(r);
	bool wins_ties = winner && is_up(members, winner);
	unsigned of_nodes = 0;

	*ret = (struct ccs_votes){ .of_device = device_votes ? r->device_votes : 0 };
	for (const struct clu_conf_node *n = r->nodes; n < r->nodes + r->n_nodes; n++) {
		of_nodes += is_up(members, n->nodeid) ? n->votes : 0;
		ret->n_members += is_up(members, n->nodeid);
	}
	ret->present = of_nodes + ret->of_device;
	ret->expected = r->expected > ret->present ? r->expected : ret->present;
	ret->quorum = r->two_node ? 1 : ret->expected / 2 + 1;
	ret->quorate = suffice(ret, ret->present, wins_ties);
	for (const struct clu_conf_node *n = r->nodes; n < r->nodes + r->n_nodes; n++) {
		unsigned rest = of_nodes - n->votes + r->device_votes;

		if (is_up(members, n->nodeid) && (ret->n_members == 1 || !suffice(ret, rest, wins_ties && n->nodeid != winner)))
			ret->vital[ret->n_vital++] = n->name;
	}
}

void ccs_rehearse(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members, struct ccs_rehearsal *ret)
{
	struct rules was, is;

	read_rules(old, &was);
	read_rules(new, &is);
	ret->changes_votes = !have_same_votes(&was, &is);
	count(&was, members, true, &ret->before);
	/* corosync takes over another tie-breaker only when it starts. */
	if (members.n)
		is.tie_breaker = was.tie_breaker;
	count(&is, members, !members.n || was.device == is.device, &ret->after);
}

bool ccs_rehearsal_ends_quorum(const struct ccs_rehearsal *r)
{
	return r->changes_votes && !r->after.quorate;
}

bool ccs_rehearsal_weakens(const struct ccs_rehearsal *r)
{
	unsigned known = 0;

	for (unsigned i = 0; i < r->after.n_vital; i++)
		for (unsigned k = 0; k < r->before.n_vital; k++)
			known += !strcmp(r->after.vital[i], r->before.vital[k]);
	return r->changes_votes && r->after.quorate && known < r->after.n_vital;
}

void ccs_rehearsal_text(const struct ccs_rehearsal *r, struct clu_buf *ret)
{
	const struct ccs_votes *v = &r->after;

	if (!r->changes_votes)
		return;
	clu_buf_printf(ret, "Votes: %u of %u present", v->present, v->expected);
	if (v->of_device)
		clu_buf_printf(ret, " (%u from the quorum device, if it votes)", v->of_device);
	clu_buf_printf(ret, ", and quorum needs %u. Before: %u of %u, and %u.\n", v->quorum, r->before.present, r->before.expected,
		r->before.quorum);
	if (!v->quorate) {
		clu_buf_str(ret, "The cluster would lose quorum, and every service would stop.\n");
	} else if (!v->n_vital) {
		clu_buf_str(ret, "Quorum would survive the loss of any one member.\n");
	} else {
		for (unsigned i = 0; i < v->n_vital; i++)
			clu_buf_printf(ret, "%s%s", i ? " or " : "Quorum would not survive the loss of ", v->vital[i]);
		clu_buf_str(ret, ".\n");
	}
}
