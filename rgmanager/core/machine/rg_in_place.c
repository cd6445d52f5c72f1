/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service restarts on its owner while another node waits to be fenced.
 *
 * Other starts wait, since a lost node may have seen a start that no survivor saw. Such a start needs the owner's report of the
 * stop, or the owner's fencing. So a lost node cannot have a service whose stop was reported after the last loss. The same holds
 * for its resources, if cluster.conf has given it no others. A guest can move by hand, and a copy can be promoted: those wait.
 */
#include "rg_machine_priv.h"

bool rg_stop_keeps_node(const struct rg_cluster *c, const struct rg_svc *s, const Hawser__RgMessage *m)
{
	if (!m->same_resources || m->version != c->version || m->number != c->view_no || !rg_any_lost(c))
		return false;
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].lost && c->nodes[i].present)
			return false;
	if (!s->policy || s->policy->has_guest || s->policy->mode || s->moving || rg_ledger_first(s, ~(1u << RG_OWNED), 0))
		return false;
	return s->want == RG_W_RESTART || (s->want == RG_W_LATER && !rg_pool_name(s));
}

bool rg_restarts_in_place(const struct rg_cluster *c, const struct rg_svc *s)
{
	bool stays = s->keeps_node && rg_next_node(c, s) == s->last_owner;

	return stays && rg_quorum_is_confirmed(c) && !c->locked && !c->maintenance && !rg_switched_off(c);
}
