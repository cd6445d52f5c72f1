/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_remains.h"

#include <errno.h>
#include <string.h>

#include "rg_core.h"

/* COMPAT: an older rgmanager tells only the last owner of a failed service. */
const uint32_t *rg_left_at(const Hawser__RgServiceInfo *s, size_t *n)
{
	bool older = !s->n_left_at && s->state == RG_FAILED && !s->cannot_start && s->last_owner;

	*n = older ? 1 : s->n_left_at;
	return older ? &s->last_owner : s->left_at;
}

static bool is_left_at(const Hawser__RgServiceInfo *s, uint32_t nodeid)
{
	size_t n;
	const uint32_t *nodes = rg_left_at(s, &n);

	for (size_t i = 0; i < n; i++)
		if (nodes[i] == nodeid)
			return true;
	return false;
}

/* Why a service does not leave its owner. NULL: it moves away. */
static const char *why_it_stays(const Hawser__RgStatus *st, const Hawser__RgServiceInfo *s, const char **awaited)
{
	*awaited = "";
	if (s->state != RG_STARTED)
		return NULL;
	/* Maintenance mode marks every service as frozen. */
	if (*st->maintenance)
		return "the cluster is in maintenance mode; ccs_tool maintenance off ends it";
	if (s->flags & RG_FLAG_FROZEN)
		return "it is frozen";
	*awaited = s->wait;
	if (*s->wait)
		return "it waits for ";
	return st->locked ? "the services are locked; clusvcadm -u unlocks them" : NULL;
}

/* Appends nothing if the service is not on the node. */
static enum rg_remains describe_service(const Hawser__RgStatus *st, const Hawser__RgServiceInfo *s, uint32_t nodeid,
	const char *place, struct clu_buf *text)
{
	const char *awaited, *why = why_it_stays(st, s, &awaited);

	if (is_left_at(s, nodeid) && s->state == RG_FAILED) {
		clu_buf_printf(text, "%s has failed, and may still run %s: %s; end it by hand, then disable it", s->name, place, s->why);
	} else if (is_left_at(s, nodeid)) {
		clu_buf_printf(text, "%s may still run %s: %s", s->name, place, s->why);
	} else if (s->migrates_to == nodeid && s->flags & RG_FLAG_FROZEN) {
		clu_buf_printf(text, "%s may run %s: it was migrating to that node when it was frozen", s->name, place);
	} else if (s->migrates_to == nodeid) {
		clu_buf_printf(text, "%s is migrating to that node, and moves away afterwards", s->name);
		return RG_REMAINS_MOVING;
	} else if (s->owner == nodeid && why) {
		clu_buf_printf(text, "%s stays %s: %s%s", s->name, place, why, awaited);
	} else if (s->owner == nodeid) {
		clu_buf_printf(text, "%s %s", s->name, *s->instance_of ? "stops" : "moves away");
		return RG_REMAINS_MOVING;
	}
	return RG_REMAINS_STAYING;
}

/* Frees text. false: it is incomplete, for lack of memory. */
static bool hand_over(struct clu_buf *text, enum rg_remains kind, rg_remains_fn *tell, void *context)
{
	bool whole = !text->error;

	if (whole && text->len)
		tell(context, kind, clu_buf_text(text));
	clu_buf_free(text);
	return whole;
}

static const Hawser__RgNodeInfo *node_named(const Hawser__RgStatus *st, const char *name)
{
	for (size_t i = 0; i < st->n_nodes; i++)
		if (!strcmp(st->nodes[i]->name, name))
			return st->nodes[i];
	return NULL;
}

int rg_remains_on(const Hawser__RgStatus *st, const char *node, const char *place, rg_remains_fn *tell, void *context)
{
	const Hawser__RgNodeInfo *drained = node_named(st, node);
	struct clu_buf text = CLU_BUF_INIT;
	bool whole;

	if (!drained || !drained->drained) {
		clu_buf_printf(&text, "%s is not drained. Somebody may have undrained it", node);
		return hand_over(&text, RG_REMAINS_UNKNOWN, tell, context) ? 0 : -ENOMEM;
	}
	if (drained->lost)
		clu_buf_printf(&text, "%s is lost and not fenced yet, so its services may still run there", node);
	else if (*st->maintenance)
		clu_buf_printf(&text, "In maintenance mode rgmanager does not check what runs %s", place);
	whole = hand_over(&text, RG_REMAINS_UNKNOWN, tell, context);
	for (size_t i = 0; i < st->n_nodes; i++) {
		if (st->nodes[i]->lost && st->nodes[i] != drained)
			clu_buf_printf(&text, "Nothing moves until %s is fenced: fence_tool ls tells more", st->nodes[i]->name);
		whole &= hand_over(&text, RG_REMAINS_OBSTACLE, tell, context);
	}
	for (size_t i = 0; i < st->n_services; i++) {
		enum rg_remains kind = describe_service(st, st->services[i], drained->nodeid, place, &text);

		whole &= hand_over(&text, kind, tell, context);
	}
	return whole ? 0 : -ENOMEM;
}
