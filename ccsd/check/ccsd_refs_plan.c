/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the plans of the nodes show (clu_fence_plan.h): methods that cannot fence, or only seem to. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "ccsd_refs_priv.h"
#include "clu_fence_plan.h"

static void found(struct ccsd_refs *r, enum ccsd_severity severity, const char *id, const struct fence_method *m,
	const struct clu_node *at, const char *text)
{
	const struct clu_node *node = clu_node_parent(clu_node_parent(m->xml));

	ccsd_found(r->f, severity, id, at, NULL, "method \"%.80s\" of node \"%.80s\": %s", ccsd_text(m->xml, "name"),
		ccsd_text(node, "name"), text);
}

static bool is_usable(const struct fence_step *s)
{
	return s->cuts && !s->error;
}

/* Two nodes with the same target: a power switch would take the wrong one. */
static void check_target(struct ccsd_refs *r, const struct clu_node *node, const struct fence_device *d)
{
	const struct clu_node *first, *other;
	char target[24];

	if (d->traits.flags & FENCE_BY_NAME && !fence_device_param(d, "key") && !fence_device_param(d, "nodename"))
		return;
	snprintf(target, sizeof(target), "%" PRIx64, d->target);
	first = ccsd_names_add(r, "fence target", target, d->xml);
	other = clu_node_parent(clu_node_parent(clu_node_parent(first)));
	if (first && other != node)
		ccsd_found(r->f, CCSD_WARNING, "same-target", d->xml, NULL,
			"device \"%.80s\" of node \"%.80s\": node \"%.80s\" in line %d has "
			"the same one with the same parameters, so that fencing one would hit the other; give each its own port or "
			"device",
			d->name, ccsd_text(node, "name"), ccsd_text(other, "name"), clu_node_line(first));
}

/* Once for each spelling. */
static void check_spelling(struct ccsd_refs *r, const struct fence_device *d)
{
	const struct clu_node *const elements[] = { d->xml, d->def };
	const char *written, *value, *name;

	for (unsigned e = 0; e < 2 && !(d->traits.flags & FENCE_OLD_NAMES); e++)
		for (unsigned i = 0; clu_node_attr_at(elements[e], i, &written, &value); i++)
			if ((name = fence_old_spelling(written, value)) && !ccsd_names_add(r, "old spelling", written, d->xml))
				ccsd_found(r->f, CCSD_WARNING, "old-spelling", elements[e], written,
					"%s in <%s>: today's agents ignore it; fenced passes it as %s, but that of an earlier "
					"release does not; write %s everywhere",
					written, clu_node_name(elements[e]), name, name);
}

static void check_step(struct ccsd_refs *r, const struct fence_method *m, const struct fence_step *s)
{
	struct fence_device d;
	char text[300];

	fence_device_read(&d, s->xml, NULL);
	check_target(r, clu_node_parent(clu_node_parent(m->xml)), &d);
	check_spelling(r, &d);
	if (d.traits.flags & FENCE_NEEDS_PORT && !fence_device_param(&d, "port")) {
		snprintf(text, sizeof(text), "%.80s fails without a port; add port=\"...\" to the <device>", d.agent);
		found(r, CCSD_WARNING, "no-port", m, s->xml, text);
	}
	if (d.traits.flags & FENCE_RESERVATION && !(d.traits.flags & FENCE_BY_NAME) && !fence_device_param(&d, "key") &&
		!fence_device_param(&d, "port")) {
		snprintf(text, sizeof(text), "%.80s fails without the node's key; add key=\"...\" to the <device>", d.agent);
		found(r, CCSD_WARNING, "no-port", m, s->xml, text);
	}
	if (fence_device_has_positional_key(&d) && !ccsd_names_add(r, "positional key", d.name, d.xml))
		found(r, CCSD_WARNING, "positional-key", m, s->xml,
			"fence_scsi takes the key from the node's position, so after the removal of a node it reports success for the "
			"wrong key; with the cluster stopped, give each node a key, or set key_value=\"hash\"");
	if (d.traits.kind == FENCE_AGENT_KDUMP && s->deadline_ms - fence_device_delay_ms(&d) <= fence_device_waits_ms(&d))
		found(r, CCSD_WARNING, "short-timeout", m, s->xml,
			"agent_timeout ends fence_kdump before its own timeout is over; remove agent_timeout");
	if (d.verb == FENCE_VERB_OTHER && !(d.traits.flags & FENCE_OLD_NAMES)) {
		snprintf(text, sizeof(text), "%.80s has no action \"%.40s\"; write \"off\", or remove the action", d.agent, d.action);
		found(r, CCSD_WARNING, "unknown-action", m, s->xml, text);
	}
}

/* Only what the agent's metadata say lets fenced order the outlets. */
static void check_unknown_agents(struct ccsd_refs *r, const struct fence_method *m)
{
	const struct fence_step *unknown = NULL;

	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++) {
		if (unknown && is_usable(s) && (s->traits.kind == FENCE_AGENT_SUPPLY || !strcmp(s->agent, unknown->agent))) {
			found(r, CCSD_WARNING, "unknown-supplies", m, unknown->xml,
				"if this agent prints no metadata, each device reboots in turn, and a node with two supplies keeps its "
				"power; write action=\"reboot\" on each power device, or action=\"off\" on each other one");
			return;
		}
		if (is_usable(s) && s->traits.kind == FENCE_AGENT_UNKNOWN && !s->action)
			unknown = s;
	}
}

static bool has_only_supplies(const struct fence_method *m)
{
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
		if (s->cuts && (s->traits.kind != FENCE_AGENT_SUPPLY || !(s->traits.flags & FENCE_NEEDS_PORT)))
			return false;
	return !m->error;
}

/* A supply that another method knows of, and this one leaves on. */
static void check_other_supplies(struct ccsd_refs *r, const struct fence_plan *p, const struct fence_method *m)
{
	char text[300];

	for (const struct fence_method *o = p->methods; has_only_supplies(m) && o < p->methods + p->n_methods; o++) {
		for (const struct fence_step *s = o->steps; o != m && !o->error && s < o->steps + o->n_steps; s++) {
			if (!is_usable(s) || s->traits.kind != FENCE_AGENT_SUPPLY || fence_method_uses(m, s))
				continue;
			snprintf(text, sizeof(text), "it leaves %s on; if that is another power supply of the node, the node keeps "
						     "running: put all its outlets into one method",
				s->label);
			found(r, CCSD_WARNING, "other-supply", m, m->xml, text);
			return;
		}
	}
}

static void check_methods(struct ccsd_refs *r, const struct clu_node *node, const struct fence_plan *p)
{
	unsigned cuts = 0;
	bool has_other;

	for (const struct fence_method *m = p->methods; m < p->methods + p->n_methods; m++)
		cuts |= m->error ? 0 : m->cuts;
	has_other = cuts & ~(unsigned)FENCE_CUTS_KDUMP;
	for (const struct fence_method *m = p->methods; m < p->methods + p->n_methods; m++) {
		if (*m->flaw) {
			found(r, has_other ? CCSD_WARNING : r->refuse, "cannot-fence", m, m->xml, m->flaw);
			continue;
		}
		for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++) {
			if (is_usable(s))
				check_step(r, m, s);
			else if (s->error == FE_READ_ARGS && s->cuts)
				found(r, CCSD_WARNING, "cannot-fence", m, s->xml,
					"a parameter has a line break, or all are longer than 16 KiB; correct it");
		}
		check_unknown_agents(r, m);
		check_other_supplies(r, p, m);
	}
	if (cuts == FENCE_CUTS_KDUMP)
		ccsd_found(r->f, CCSD_WARNING, "only-kdump", node, NULL,
			"node \"%.80s\" has only fence_kdump: if it hangs or loses its "
			"network it is never fenced; add a method with a power device behind it",
			ccsd_text(node, "name"));
}

static bool has_target(const struct fence_plan *p, const struct fence_step *of)
{
	for (const struct fence_method *m = p->methods; m < p->methods + p->n_methods; m++)
		for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
			if (s->cuts && s->target == of->target)
				return true;
	return false;
}

static void check_unfence_step(struct ccsd_refs *r, const struct clu_node *node, const struct fence_plan *fence,
	const struct fence_step *s)
{
	bool automatic = strcmp(clu_node_name(clu_node_parent(s->xml)), "unfence") != 0;
	const char *text = s->if_failed;
	struct fence_device d;

	fence_device_read(&d, s->xml, NULL);
	if (automatic && d.traits.flags & FENCE_RESERVATION)
		text = "it has no <unfence>; the node registers its key when fenced.service starts, and until then this device cannot "
		       "fence; add <unfence> with this device and action=\"on\"";
	else if (!automatic && d.verb == FENCE_VERB_DEFAULT && d.def)
		text = "it has no action in <unfence>: \"on\" is taken, but an earlier release would fence the node; add action=\"on\"";
	else if (!automatic && !text && d.traits.flags & FENCE_AUTOMATIC && !has_target(fence, s))
		text = "<unfence> opens a key or port that no method of the node closes, so the node may write on when it is fenced; "
		       "give both the same parameters";
	if (text)
		ccsd_found(r->f, CCSD_WARNING, "unfence", s->xml, NULL, "device \"%.80s\" of node \"%.80s\": %s",
			ccsd_text(s->xml, "name"), ccsd_text(node, "name"), text);
}

static void check_node(struct ccsd_refs *r, const struct clu_node *node)
{
	struct fence_plan_options o = { .kind = FENCE_PLAN_RECOVER, .timeout_s = FENCE_AGENT_TIMEOUT_S, .alone = true };
	struct fence_plan *fence = NULL, *unfence = NULL;
	int e = fence_plan_of(node, &o, &fence);

	o.kind = FENCE_PLAN_UNFENCE;
	e = e ? e : fence_plan_of(node, &o, &unfence);
	if (e == -E2BIG)
		ccsd_found(r->f, r->refuse, "cannot-fence", node, NULL,
			"node \"%.80s\": it has more than %d methods, or more than %d "
			"devices in one, so none is run; remove some",
			ccsd_text(node, "name"), FENCE_MAX_METHODS, FENCE_MAX_DEVICES);
	else if (e)
		r->f->error = e;
	else
		check_methods(r, node, fence);
	for (unsigned m = 0; !e && m < unfence->n_methods; m++)
		for (unsigned i = 0; i < unfence->methods[m].n_steps; i++)
			check_unfence_step(r, node, fence, &unfence->methods[m].steps[i]);
	fence_plan_free(fence);
	fence_plan_free(unfence);
}

void ccsd_refs_plans(struct ccsd_refs *r)
{
	const struct clu_node *node = clu_node_child(r->nodes, "clusternode");

	for (unsigned i = 0; node && i < CCSD_MAX_PLANS; i++, node = clu_node_next(node, "clusternode"))
		check_node(r, node);
}
