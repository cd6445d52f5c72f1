/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_fence_plan.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_fence_lease.h"

#define STEPS_PER_DEVICE 2 /* a cut and its restore, or a condition and its cut */

/* One method while it is built. */
struct builder {
	const char *const *env;
	const struct fence_plan_options *o;
	const struct clu_node *node;
	struct fence_method *m;
	struct fence_device devices[FENCE_MAX_DEVICES];
	unsigned n;
	int error;
};

const char *fence_error_text(enum fence_error e)
{
	static const char *const text[FE_NERRORS] = {
		[FE_NONE] = "",
		[FE_AGENT_SUCCESS] = "success",
		[FE_AGENT_ERROR] = "error from agent",
		[FE_AGENT_FORK] = "error from fork",
		[FE_NO_CONFIG] = "error from ccs",
		[FE_NO_METHOD] = "error no method",
		[FE_NO_DEVICE] = "error no device",
		[FE_READ_AGENT] = "error config agent",
		[FE_READ_ARGS] = "error config args",
		[FE_READ_METHOD] = "error config method",
		[FE_READ_DEVICE] = "error config device",
		[FE_NUM_METHOD] = "error method number",
		[FE_STATUS_ON] = "status on",
		[FE_STATUS_OFF] = "status off",
		[FE_STATUS_ERROR] = "status error",
	};

	return e < FE_NERRORS ? text[e] : "?";
}

static const char *name_of(const struct clu_node *n)
{
	const char *name = clu_node_attr(n, "name");

	return name ? name : "";
}

static const struct clu_node *node_in(const struct clu_node *clusternodes, const char *name)
{
	const struct clu_node *n = clu_node_child(clusternodes, "clusternode");

	while (n && (!*name || strcmp(name_of(n), name)))
		n = clu_node_next(n, "clusternode");
	return n;
}

/* The node's methods, over all its <fence> elements: the first for m == NULL, else the one behind m. */
static const struct clu_node *next_method(const struct clu_node *node, const struct clu_node *m)
{
	const struct clu_node *fence = m ? clu_node_parent(m) : clu_node_child(node, "fence");

	m = m ? clu_node_next(m, "method") : clu_node_child(fence, "method");
	while (!m && (fence = clu_node_next(fence, "fence")))
		m = clu_node_child(fence, "method");
	return m;
}

/* The node's first <device> with this name; NULL: none. */
static const struct clu_node *device_in(const struct clu_node *node, const char *name)
{
	for (const struct clu_node *m = next_method(node, NULL); m; m = next_method(node, m))
		for (const struct clu_node *d = clu_node_child(m, "device"); d; d = clu_node_next(d, "device"))
			if (!strcmp(name_of(d), name))
				return d;
	return NULL;
}

/* ---- what a device does ---- */

static bool is_power(const struct fence_device *d)
{
	return d->traits.kind == FENCE_AGENT_SUPPLY || d->traits.kind == FENCE_AGENT_MACHINE;
}

/* With the agent's default filled in, where it is known. */
static enum fence_verb verb_of(const struct fence_device *d)
{
	if (d->traits.kind == FENCE_AGENT_HEURISTIC)
		return FENCE_VERB_QUERY;
	if (d->verb == FENCE_VERB_REBOOT && d->traits.flags & FENCE_REBOOT_IS_OFF)
		return FENCE_VERB_OFF;
	if (d->verb != FENCE_VERB_DEFAULT || d->traits.kind == FENCE_AGENT_UNKNOWN)
		return d->verb;
	return is_power(d) ? FENCE_VERB_REBOOT : FENCE_VERB_OFF;
}

static unsigned cuts_of(const struct fence_device *d)
{
	static const unsigned by_kind[FENCE_AGENT_NKINDS] = {
		[FENCE_AGENT_UNKNOWN] = FENCE_CUTS_UNKNOWN,
		[FENCE_AGENT_SUPPLY] = FENCE_CUTS_POWER,
		[FENCE_AGENT_MACHINE] = FENCE_CUTS_POWER,
		[FENCE_AGENT_FABRIC] = FENCE_CUTS_FABRIC,
		[FENCE_AGENT_KDUMP] = FENCE_CUTS_KDUMP,
		[FENCE_AGENT_WATCHDOG] = FENCE_CUTS_WATCHDOG,
	};

	return verb_of(d) == FENCE_VERB_ON || verb_of(d) == FENCE_VERB_QUERY ? 0 : by_kind[d->traits.kind];
}

/* Does a device from index `from` on cut off what d addresses? */
static bool is_cut(const struct builder *b, const struct fence_device *d, unsigned from)
{
	for (unsigned i = from; i < b->n; i++)
		if (cuts_of(&b->devices[i]) && b->devices[i].target == d->target)
			return true;
	return false;
}

/*
 * Is "reboot" run as "off" now and "on" at the end? Supplies that are rebooted in turn never leave the node without power.
 * With a single device, recovery need not wait for a machine that takes seconds to report that it is on.
 */
static bool is_split(const struct builder *b, const struct fence_device *d)
{
	const char *method = fence_device_param(d, "method");
	unsigned switches = 0;

	if (verb_of(d) != FENCE_VERB_REBOOT || d->traits.flags & FENCE_WHOLE_REBOOT)
		return false;
	for (unsigned i = 0; i < b->n; i++)
		switches += (cuts_of(&b->devices[i]) & (FENCE_CUTS_POWER | FENCE_CUTS_UNKNOWN)) != 0;
	if (d->traits.kind == FENCE_AGENT_UNKNOWN)
		return switches > 1;
	if (!is_power(d))
		return false;
	if (d->traits.kind == FENCE_AGENT_SUPPLY && switches > 1)
		return true;
	return (!method || strcasecmp(method, "cycle")) && (switches > 1 || b->o->kind == FENCE_PLAN_RECOVER);
}

/* ---- steps ---- */

static void label(struct fence_step *s, const struct fence_device *d)
{
	const char *port = fence_device_param(d, "port");

	snprintf(s->label, sizeof(s->label), "%.48s%s%.40s", name_of(d->xml), port ? " port " : "", port ? port : "");
}

static const char *shown_action(const struct fence_device *d)
{
	if (d->action || d->traits.kind == FENCE_AGENT_UNKNOWN)
		return d->action;
	return verb_of(d) == FENCE_VERB_OFF ? "off" : "reboot";
}

/* action: NULL for the one of the file. */
static struct fence_step *add_step_for(struct builder *b, const struct fence_device *d, const char *node, const char *action)
{
	struct fence_step *s = &b->m->steps[b->m->n_steps++];
	struct clu_buf input = CLU_BUF_INIT;

	*s = (struct fence_step){ .device = d->name, .agent = d->agent, .xml = d->xml, .def = d->def, .traits = d->traits };
	s->env = b->env;
	s->target = d->target;
	s->channel = d->channel;
	s->action = action ? action : shown_action(d);
	s->deadline_ms = fence_device_deadline_ms(d, b->o->timeout_s);
	s->delayed = fence_device_delay_ms(d) != 0;
	label(s, d);
	if (!d->def)
		s->error = FE_READ_DEVICE;
	else if (!d->agent || !*d->agent)
		s->error = FE_READ_AGENT;
	else if (!fence_device_input(d, node, action, &input) || input.len > FENCE_MAX_INPUT)
		s->error = FE_READ_ARGS;
	s->input = input.data;
	s->input_len = input.len;
	if (input.error)
		b->error = input.error;
	return s;
}

static struct fence_step *add_step(struct builder *b, unsigned i, const char *action)
{
	struct fence_step *s = add_step_for(b, &b->devices[i], name_of(b->node), action);

	s->number = i;
	return s;
}

/*
 * To fence_scsi a key that is not registered is "already off", also on a disk without a reservation, to which all can write.
 * So the node that fences has to find its own key there. "monitor" shows at least that it has been unfenced.
 */
static void add_reservation_check(struct builder *b, unsigned i)
{
	const struct clu_node *self = b->o->self ? node_in(clu_node_parent(b->node), b->o->self) : NULL;
	const struct clu_node *xml = self && self != b->node ? device_in(self, name_of(b->devices[i].xml)) : NULL;
	struct fence_device own;
	struct fence_step *s;

	if (xml)
		fence_device_read(&own, xml, b->o->catalog);
	s = xml ? add_step_for(b, &own, name_of(self), "status") : add_step(b, i, "monitor");
	s->number = i;
	s->if_failed = "the node that fences has no key on the disk, so the disk may not be reserved; run fence_node -U on it";
}

static void add_cut(struct builder *b, unsigned i)
{
	const struct fence_device *d = &b->devices[i];
	bool split = is_split(b, d);
	struct fence_step *s;

	if (d->traits.flags & FENCE_RESERVATION)
		add_reservation_check(b, i);
	s = add_step(b, i, split ? "off" : NULL);
	s->cuts = cuts_of(d);
	s->leaves_off = (split || verb_of(d) == FENCE_VERB_OFF) && !(s->cuts & (FENCE_CUTS_KDUMP | FENCE_CUTS_WATCHDOG));
	b->m->cuts |= s->cuts;
}

/* An "on" in front of the cut of the same target is undone by that cut. */
static bool is_restore(const struct builder *b, unsigned i)
{
	return verb_of(&b->devices[i]) == FENCE_VERB_ON && !is_cut(b, &b->devices[i], i + 1);
}

static void add_fence_steps(struct builder *b)
{
	unsigned end = b->n;

	while (end && !cuts_of(&b->devices[end - 1]))
		end--;
	for (unsigned i = 0; i < b->n; i++)
		if (b->devices[i].traits.kind == FENCE_AGENT_HEURISTIC)
			(void)add_step(b, i, NULL);
	for (unsigned i = 0; i < end; i++) {
		if (cuts_of(&b->devices[i]))
			add_cut(b, i);
		else if (verb_of(&b->devices[i]) == FENCE_VERB_QUERY && b->devices[i].traits.kind != FENCE_AGENT_HEURISTIC)
			(void)add_step(b, i, NULL);
	}
	for (unsigned i = 0; i < b->n; i++) {
		if (is_split(b, &b->devices[i]))
			add_step(b, i, "on")->restore = true;
		else if (is_restore(b, i))
			add_step(b, i, NULL)->restore = true;
	}
}

/* "monitor" of fence_kdump tests the node that it runs on. */
static void add_status_steps(struct builder *b)
{
	for (unsigned i = 0; i < b->n; i++) {
		const struct fence_traits *t = &b->devices[i].traits;

		if (t->kind == FENCE_AGENT_UNKNOWN || !(t->flags & FENCE_NO_STATUS))
			(void)add_step(b, i, "status");
		else
			(void)add_step(b, i, t->kind == FENCE_AGENT_KDUMP ? "validate-all" : "monitor");
	}
}

/* Without an action of its own a <device> would get the one that fences. */
static void add_unfence_steps(struct builder *b)
{
	for (unsigned i = 0; i < b->n; i++) {
		const struct fence_device *d = &b->devices[i];
		enum fence_verb own = fence_device_own_verb(d);
		bool as_written = d->verb == FENCE_VERB_ON || (own == FENCE_VERB_OTHER && d->verb == own);
		struct fence_step *s = add_step(b, i, as_written ? NULL : "on");

		if (!s->error && own != FENCE_VERB_DEFAULT && own != FENCE_VERB_ON && own != FENCE_VERB_OTHER) {
			s->error = FE_READ_ARGS;
			s->if_failed = "its action does not unfence; write action=\"on\"";
		}
	}
}

/* ---- flaws ---- */

static bool is_used_by_another(const struct builder *b, const struct fence_device *d)
{
	for (const struct clu_node *n = clu_node_child(clu_node_parent(b->node), "clusternode"); n;
		n = clu_node_next(n, "clusternode"))
		if (n != b->node && device_in(n, name_of(d->xml)))
			return true;
	return false;
}

static bool has_cut(const struct builder *b, enum fence_agent_kind kind)
{
	for (unsigned i = 0; i < b->n; i++)
		if (b->devices[i].traits.kind == kind && cuts_of(&b->devices[i]))
			return true;
	return false;
}

static void find_device_flaw(struct builder *b, unsigned i)
{
	const struct fence_device *d = &b->devices[i];
	const char *overridden = fence_device_overridden(d), *name = name_of(d->xml);
	enum fence_agent_kind kind = d->traits.kind;
	bool only_supplies = b->m->cuts == FENCE_CUTS_POWER && !has_cut(b, FENCE_AGENT_MACHINE);
	struct fence_method *m = b->m;

	if (kind == FENCE_AGENT_WATCHDOG && b->n > 1)
		snprintf(m->flaw, sizeof(m->flaw), "the watchdog \"%.60s\" shares its method; give it a method of its own", name);
	else if (kind == FENCE_AGENT_WATCHDOG)
		(void)fence_lease_read(d, &(struct fence_lease){ 0 }, m->flaw, sizeof(m->flaw));
	else if (overridden && cuts_of(d) && is_used_by_another(b, d))
		snprintf(m->flaw, sizeof(m->flaw), "%s=\"%.40s\" of the <fencedevice> \"%.60s\" replaces this node's own, so the "
						   "wrong machine would be switched; remove it there",
			overridden, fence_device_param(d, overridden), name);
	else if (verb_of(d) == FENCE_VERB_REBOOT && (kind == FENCE_AGENT_FABRIC || kind == FENCE_AGENT_KDUMP))
		snprintf(m->flaw, sizeof(m->flaw), "%.80s has no action \"reboot\"; write action=\"off\"", d->agent);
	else if (kind == FENCE_AGENT_FABRIC && m->cuts == FENCE_CUTS_FABRIC && is_restore(b, i) && is_cut(b, d, 0))
		snprintf(m->flaw, sizeof(m->flaw), "device \"%.60s\" is opened again while the node may still run; move the "
						   "device with action=\"on\" to <unfence>",
			name);
	else if (kind == FENCE_AGENT_SUPPLY && only_supplies && !is_cut(b, d, 0) &&
		 (d->verb == FENCE_VERB_ON || fence_device_param(d, "port")))
		snprintf(m->flaw, sizeof(m->flaw), "the supply on device \"%.60s\" is never switched off, so the node keeps its "
						   "power; remove action=\"%.20s\"",
			name, d->action);
}

/* The device of this method that switches the same power as `xml`; NULL: none. */
static const struct fence_device *same_power(const struct builder *b, const struct clu_node *xml)
{
	struct fence_device other;

	fence_device_read(&other, xml, b->o->catalog);
	for (const struct fence_device *d = b->devices; cuts_of(&other) & FENCE_CUTS_POWER && d < b->devices + b->n; d++)
		if (cuts_of(d) & FENCE_CUTS_POWER && fence_device_same_power(d, &other))
			return d;
	return NULL;
}

/* One of the two is wrong, and the file does not tell which. The wrong one would switch off a healthy node, even the fencer. */
static void find_shared_power(struct builder *b, const struct clu_node *other)
{
	const struct fence_device *d = NULL;

	for (const struct clu_node *m = next_method(other, NULL); m && !d; m = next_method(other, m))
		for (const struct clu_node *xml = clu_node_child(m, "device"); xml && !d; xml = clu_node_next(xml, "device"))
			d = same_power(b, xml);
	if (d)
		snprintf(b->m->flaw, sizeof(b->m->flaw),
			"device \"%.60s\" names the same machine or outlet as a method of node \"%.80s\", so it may switch "
			"that node off; give each node its own address or port",
			name_of(d->xml), name_of(other));
}

static void find_flaw(struct builder *b)
{
	const struct fence_device *last = &b->devices[b->n - 1];
	struct fence_method *m = b->m;

	if (!m->cuts && last->traits.kind == FENCE_AGENT_HEURISTIC)
		snprintf(m->flaw, sizeof(m->flaw), "%.80s only tests a condition, and cuts nothing off; add the device that does "
						   "to the same method",
			last->agent);
	else if (!m->cuts)
		snprintf(m->flaw, sizeof(m->flaw), "action \"%.20s\" of device \"%.60s\" cuts nothing off; remove the action, or "
						   "write \"off\"",
			last->action, name_of(last->xml));
	for (unsigned i = 0; i < b->n && !*m->flaw; i++)
		find_device_flaw(b, i);
	for (const struct clu_node *n = clu_node_child(clu_node_parent(b->node), "clusternode");
		n && !*m->flaw && m->cuts & FENCE_CUTS_POWER && !b->o->alone; n = clu_node_next(n, "clusternode"))
		if (n != b->node)
			find_shared_power(b, n);
	if (*m->flaw)
		m->error = FE_READ_METHOD;
}

/* ---- plans ---- */

static int builder_read(struct builder *b, const struct clu_node *parent)
{
	b->n = 0;
	for (const struct clu_node *d = clu_node_child(parent, "device"); d; d = clu_node_next(d, "device")) {
		if (b->n == FENCE_MAX_DEVICES)
			return -E2BIG;
		fence_device_read(&b->devices[b->n++], d, b->o->catalog);
	}
	return 0;
}

/* Makes the next method of p from the devices that b holds. */
static int add_method(struct fence_plan *p, struct builder *b, const struct clu_node *xml)
{
	if (p->n_methods == FENCE_MAX_METHODS)
		return -E2BIG;
	b->m = &p->methods[p->n_methods++];
	b->m->xml = xml;
	b->m->name = b->o->kind == FENCE_PLAN_UNFENCE ? NULL : clu_node_attr(xml, "name");
	if (!b->n) {
		b->m->error = FE_NO_DEVICE;
		return 0;
	}
	b->m->steps = calloc((size_t)b->n * STEPS_PER_DEVICE, sizeof(*b->m->steps));
	if (!b->m->steps)
		return -ENOMEM;
	if (b->o->kind == FENCE_PLAN_UNFENCE) {
		add_unfence_steps(b);
	} else if (b->o->kind == FENCE_PLAN_STATUS) {
		add_status_steps(b);
	} else {
		add_fence_steps(b);
		find_flaw(b);
	}
	return b->error;
}

/* The first `explicit` methods come from <unfence>, where the name of a device stands for all its ports. */
static bool is_unfenced(const struct fence_plan *p, unsigned explicit, const struct fence_device *d)
{
	for (unsigned i = 0; i < p->n_methods; i++)
		for (const struct fence_step *s = p->methods[i].steps; s < p->methods[i].steps + p->methods[i].n_steps; s++)
			if (s->target == d->target || (i < explicit && s->def == d->def))
				return true;
	return false;
}

/* A device whose agent asks for it is switched on without an <unfence>. */
static int add_automatic(struct fence_plan *p, struct builder *b)
{
	unsigned explicit = p->n_methods;
	int r = 0;

	for (const struct clu_node *m = next_method(b->node, NULL); m && !r; m = next_method(b->node, m)) {
		b->m = NULL;
		r = builder_read(b, m);
		for (unsigned i = 0; i < b->n && !r; i++) {
			const struct fence_device *d = &b->devices[i];

			if (!(d->traits.flags & FENCE_AUTOMATIC) || !cuts_of(d) || is_unfenced(p, explicit, d))
				continue;
			if (!b->m && p->n_methods == FENCE_MAX_METHODS)
				return -E2BIG;
			if (!b->m) {
				b->m = &p->methods[p->n_methods++];
				b->m->xml = m;
				b->m->steps = calloc(b->n, sizeof(*b->m->steps));
			}
			if (!b->m->steps)
				return -ENOMEM;
			(void)add_step(b, i, "on");
			r = b->error;
		}
	}
	return r;
}

static int add_methods(struct fence_plan *p, struct builder *b)
{
	int r = 0;

	if (b->o->kind != FENCE_PLAN_UNFENCE) {
		for (const struct clu_node *m = next_method(b->node, NULL); m && !r; m = next_method(b->node, m)) {
			r = builder_read(b, m);
			r = r ? r : add_method(p, b, m);
		}
		return r;
	}
	for (const struct clu_node *u = clu_node_child(b->node, "unfence"); u && !r; u = clu_node_next(u, "unfence")) {
		r = builder_read(b, u);
		r = r || !b->n ? r : add_method(p, b, u);
	}
	return r ? r : add_automatic(p, b);
}

int fence_plan_of(const struct clu_node *clusternode, const struct fence_plan_options *o, struct fence_plan **ret)
{
	struct builder b = { .o = o, .node = clusternode };
	struct fence_plan *p = calloc(1, sizeof(*p));
	int r;

	if (!p)
		return -ENOMEM;
	p->methods = calloc(FENCE_MAX_METHODS, sizeof(*p->methods));
	b.env = (const char *const *)p->env.list;
	r = p->methods && clu_environment_read(clusternode, &p->env) == 0 ? add_methods(p, &b) : -ENOMEM;
	if (r < 0) {
		fence_plan_free(p);
		return r;
	}
	*ret = p;
	return 0;
}

int fence_plan_make(struct clu_conf *conf, const char *node, const struct fence_plan_options *o, struct fence_plan **ret)
{
	const struct clu_node *xml = node_in(clu_node_child(clu_conf_root(conf), "clusternodes"), node);
	int r = xml ? fence_plan_of(xml, o, ret) : -ENOENT;

	if (r == 0)
		(*ret)->conf = clu_conf_ref(conf);
	return r;
}

int fence_plan_build(struct clu_conf *conf, const char *node, enum fence_plan_kind kind, uint32_t timeout_s,
	struct fence_plan **ret)
{
	const struct fence_plan_options o = { .kind = kind, .timeout_s = timeout_s, .alone = true };

	return fence_plan_make(conf, node, &o, ret);
}

struct fence_plan *fence_plan_free(struct fence_plan *p)
{
	if (!p)
		return NULL;
	for (unsigned i = 0; i < p->n_methods; i++) {
		for (unsigned j = 0; j < p->methods[i].n_steps; j++) {
			struct fence_step *s = &p->methods[i].steps[j];

			if (s->input)
				explicit_bzero(s->input, s->input_len);
			free(s->input);
		}
		free(p->methods[i].steps);
	}
	free(p->methods);
	clu_environment_free(&p->env);
	clu_conf_unref(p->conf);
	free(p);
	return NULL;
}

static bool has_switched_off(const struct fence_method *m, uint64_t target)
{
	for (unsigned i = 0; i < m->n_done; i++)
		if (m->steps[i].leaves_off && m->steps[i].target == target)
			return true;
	return false;
}

unsigned fence_plan_restores(const struct fence_plan *p, unsigned winner, const struct fence_step **ret)
{
	const struct fence_method *won = &p->methods[winner];
	unsigned n = 0;

	for (unsigned i = 0; i < won->n_steps; i++)
		if (won->steps[i].restore)
			ret[n++] = &won->steps[i];
	/* Never a fabric, and nothing that the winner relies on. */
	for (const struct fence_method *m = p->methods; m < won; m++)
		for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps && n < FENCE_MAX_DEVICES; s++)
			if (s->restore && s->traits.kind != FENCE_AGENT_FABRIC && has_switched_off(m, s->target) &&
				!has_switched_off(won, s->target))
				ret[n++] = s;
	return n;
}

void fence_method_power(const struct fence_method *m, char *ret, size_t size)
{
	size_t len = 0;

	*ret = '\0';
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps && len < size; s++)
		if (s->cuts & FENCE_CUTS_POWER)
			len += (size_t)snprintf(ret + len, size - len, "%s%s", len ? ", " : "", s->label);
}

void fence_method_switched(const struct fence_method *m, char *ret, size_t size)
{
	size_t len = 0;

	*ret = '\0';
	for (unsigned i = 0; i < m->n_done && len < size; i++)
		if (m->steps[i].leaves_off)
			len += (size_t)snprintf(ret + len, size - len, "%s%s", len ? ", " : "", m->steps[i].label);
}

bool fence_method_uses(const struct fence_method *m, const struct fence_step *s)
{
	for (unsigned i = 0; s->channel && !m->error && i < m->n_steps; i++)
		if (!m->steps[i].restore && m->steps[i].channel == s->channel)
			return true;
	return false;
}

unsigned fence_method_count(const struct clu_conf *conf, const char *node)
{
	const struct clu_node *xml = node_in(clu_node_child(clu_conf_root(conf), "clusternodes"), node);
	unsigned n = 0;

	for (const struct clu_node *m = next_method(xml, NULL); m; m = next_method(xml, m))
		n++;
	return n;
}
