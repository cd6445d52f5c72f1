/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccs_rehearsal.h"

#include <stdlib.h>

#include "ccsd_refs_priv.h"
#include "ccsd_validate.h"
#include "clu_votes.h"

const struct ccsd_members ccs_no_members;

struct rules {
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n_nodes;
	struct clu_votes votes;
	const char *tie_breaker; /* NULL: auto_tie_breaker is off */
};

static void read_rules(const struct clu_conf *conf, struct rules *ret)
{
	const struct clu_node *cman = clu_node_child(clu_conf_root(conf), "cman");

	ret->n_nodes = clu_conf_nodes(conf, ret->nodes, CLU_MAX_NODES);
	clu_votes_read(conf, &ret->votes);
	ret->tie_breaker = ccsd_is_on(cman, "auto_tie_breaker") ? ccsd_text(cman, "auto_tie_breaker_node") : NULL;
}

static bool have_same_votes(const struct rules *a, const struct rules *b)
{
	unsigned same = 0;

	for (unsigned i = 0; i < a->n_nodes; i++)
		for (unsigned k = 0; k < b->n_nodes; k++)
			same += !strcmp(a->nodes[i].name, b->nodes[k].name) && a->nodes[i].votes == b->nodes[k].votes;
	return same == a->n_nodes && same == b->n_nodes && a->votes.written_expected == b->votes.written_expected &&
	       a->votes.two_node == b->votes.two_node && a->votes.device == b->votes.device &&
	       a->votes.of_device == b->votes.of_device;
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

	*ret = (struct ccs_votes){ .of_device = device_votes ? r->votes.of_device : 0 };
	for (const struct clu_conf_node *n = r->nodes; n < r->nodes + r->n_nodes; n++) {
		of_nodes += is_up(members, n->nodeid) ? n->votes : 0;
		ret->n_members += is_up(members, n->nodeid);
	}
	ret->present = of_nodes + ret->of_device;
	ret->expected = r->votes.expected > ret->present ? r->votes.expected : ret->present;
	ret->quorum = clu_votes_quorum(&r->votes, ret->expected);
	ret->quorate = suffice(ret, ret->present, wins_ties);
	for (const struct clu_conf_node *n = r->nodes; n < r->nodes + r->n_nodes; n++) {
		unsigned rest = of_nodes - n->votes + r->votes.of_device;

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
	count(&is, members, !members.n || was.votes.device == is.votes.device, &ret->after);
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

bool ccs_maintenance(const struct clu_conf *conf)
{
	return ccsd_is_on(clu_node_child(clu_conf_root(conf), "rm"), "maintenance");
}
