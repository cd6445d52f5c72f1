/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cmand_keys.h"

#include "cmand_core_priv.h"

static bool all_have_loaded(const struct cmand_group *g, uint64_t key)
{
	for (unsigned i = 0; i < g->n; i++)
		if (g->nodes[i].keys.newest != key)
			return false;
	return true;
}

static bool all_send_with(const struct cmand_group *g, uint64_t key)
{
	for (unsigned i = 0; i < g->n; i++)
		if (g->nodes[i].keys.sending != key)
			return false;
	return true;
}

bool cmand_keys_can_step(const struct cmand_group *g)
{
	for (unsigned i = 0; i < g->n; i++)
		if (!g->nodes[i].keys.newest)
			return false;
	return true;
}

enum cmand_key_step cmand_keys_step(const struct cmand_group *g, const struct cmand_keys *own)
{
	if (!own->pending)
		return CMAND_KEY_NO_STEP;
	if (all_send_with(g, own->newest))
		return CMAND_KEY_DROP;
	return own->sending != own->newest && all_have_loaded(g, own->newest) ? CMAND_KEY_SWITCH : CMAND_KEY_NO_STEP;
}

bool cmand_keys_pending(const struct cmand_group *g)
{
	for (unsigned i = 0; i < g->n; i++)
		if (g->nodes[i].keys.pending)
			return true;
	return false;
}

bool cmand_keys_changing(const struct cmand_group *g)
{
	return cmand_keys_pending(g) && all_have_loaded(g, g->nodes[0].keys.newest);
}

bool cmand_keys_allow_reload(const struct cmand_group *g)
{
	bool armed = cmand_keys_can_step(g);

	for (unsigned i = 0; i < g->n; i++)
		if (g->nodes[i].state == HAWSER__CMAND_STATE__CMAND_STAGED && g->nodes[i].keys.armed != armed)
			return false;
	return !cmand_keys_changing(g);
}
