/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccs_rehearsal.h"

#include <string.h>

#include "ccsd_refs_priv.h"
#include "ccsd_validate.h"
#include "clu_votes.h"

const struct ccsd_members ccs_no_members;

struct rules {
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n_nodes;
	struct clu_votes votes;
};

static void read_rules(const struct clu_conf *conf, struct rules *ret)
{
	ret->n_nodes = clu_conf_nodes(conf, ret->nodes, CLU_MAX_NODES);
	clu_votes_read(conf, &ret->votes);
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
	uint32_t winner = r->votes.tie_winner;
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
		unsigned rest = of_nodes - n->votes + (members.lack_device ? 0 : r->votes.of_device);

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
	count(&was, members, !members.lack_device, &ret->before);
	/* corosync takes over another tie-breaker only when it starts. */
	if (members.n)
		is.votes.tie_winner = was.votes.tie_winner;
	count(&is, members, !members.n || (was.votes.device == is.votes.device && !members.lack_device), &ret->after);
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

bool ccs_changes_arbiter(const struct clu_conf *old, const struct clu_conf *new)
{
	static const char *const deciding[] = { "host", "port", "algorithm", "tie_breaker" };
	const struct clu_node *was = clu_node_child(clu_conf_root(old), "qdevice"), *is = clu_node_child(clu_conf_root(new), "qdevice");

	for (size_t i = 0; was && is && i < sizeof(deciding) / sizeof(deciding[0]); i++)
		if (strcmp(ccsd_text(was, deciding[i]), ccsd_text(is, deciding[i])) != 0)
			return true;
	return false;
}

bool ccs_changes_key(const struct clu_conf *old, const struct clu_conf *new)
{
	return strcmp(ccsd_text(clu_node_child(clu_conf_root(old), "cman"), "keyfile"),
		       ccsd_text(clu_node_child(clu_conf_root(new), "cman"), "keyfile")) != 0;
}

void ccs_lockout_text(const struct clu_conf *new, struct ccsd_members members, struct clu_buf *ret)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(new, nodes, CLU_MAX_NODES), absent = 0;

	for (unsigned i = 0; i < n && i < CLU_MAX_NODES; i++)
		if (!is_up(members, nodes[i].nodeid))
			clu_buf_printf(ret, "%s%s", absent++ ? ", " : "The new key locks out the absent ", nodes[i].name);
	if (absent)
		clu_buf_str(ret, " unless the key file is there: copy it before the next start.");
}

bool ccs_maintenance(const struct clu_conf *conf)
{
	return ccsd_is_on(clu_node_child(clu_conf_root(conf), "rm"), "maintenance");
}
