/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cman_votes.h"

uint32_t cman_votes_of_members(const struct cman_info *info, uint32_t without)
{
	uint32_t sum = 0;

	for (const struct cman_member *m = info->members; m < info->members + info->n_members; m++)
		sum += m->member && m->nodeid != without ? m->votes : 0;
	return sum;
}

uint32_t cman_votes_of_device(const struct cman_info *info, uint32_t without)
{
	unsigned with = 0, lacking = 0;

	for (const struct cman_member *m = info->members; m < info->members + info->n_members; m++) {
		with += m->member && !m->lacks_device;
		lacking += m->lacks_device && m->nodeid != without;
	}
	/* With master_wins a quorum disk votes for one node only, and for another one when that has left. */
	return (*info->qnetd ? !lacking : with > 0) ? info->device_votes : 0;
}

bool cman_votes_stop_ends_quorum(const struct cman_info *info, const struct cman_member *node, struct clu_buf *why)
{
	uint32_t left, of_device, others = 0;

	if (!node || !node->member || !info->quorate)
		return false;
	for (const struct cman_member *m = info->members; m < info->members + info->n_members; m++)
		others += m->member && m != node;
	of_device = cman_votes_of_device(info, node->nodeid);
	left = cman_votes_of_members(info, node->nodeid) + of_device;
	if (!others || left >= info->quorum)
		return false;
	clu_buf_printf(why, "when %s stops, the other members lose quorum, and every service stops%s: they have %u of the %u votes "
			    "that they need; first %s",
		node->name, info->tie_breaker && 2 * left == info->expected ? ", unless auto_tie_breaker favours them" : "",
		left, info->quorum,
		of_device < info->device_votes ? "repair the quorum device" : "start the absent nodes, or add votes");
	return true;
}
