/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_tree.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_identity.h"
#include "rg_lvs.h"
#include "rg_v7.h"

struct build {
	const struct rg_policy *policy;
	const struct clu_node *service;
	const struct rg_defs *defs;
	const struct rg_registry *reg;
	struct clu_buf *findings;
	struct rg_gaps *gaps;
	struct rg_inst *root;
	bool nomem;
};

static void finding(struct build *b, const struct clu_node *x, const char *fmt, const char *a, const char *c)
{
	clu_buf_printf(b->findings, "%s:%d: <%s>: %s%s%s\n", clu_node_file(x), clu_node_line(x), clu_node_name(x), fmt, a, c);
}

/* The same where x is left out for it, on all nodes alike. */
static void left_out(struct build *b, const struct clu_node *x, const char *fmt, const char *a, const char *c)
{
	if (!*b->gaps->part)
		snprintf(b->gaps->part, sizeof(b->gaps->part), "%s:%d: <%s>: %s%s%s", clu_node_file(x), clu_node_line(x),
			clu_node_name(x), fmt, a, c);
	finding(b, x, fmt, a, c);
}

/* "WHAT VALUE (type T)", as scripts that read rg_test know it. */
static void plain(const struct build *b, const char *what, const char *value, const char *type, const char *rest)
{
	if (b->gaps->plain)
		clu_buf_printf(b->gaps->plain, "%s %s (type %s)%s\n", what, value, type, rest);
}

/* Without storage the other resources would write to the node's own disk. */
static bool is_essential(const char *type)
{
	return rg_may_be_storage(type) || clu_res_element_is(type, CLU_RES_ADDRESS);
}

/* This node does not have the agent. */
static void no_agent(struct build *b, const struct clu_node *x, const char *type, const char *why)
{
	bool essential = x == b->service || is_essential(clu_node_name(x));

	if (b->gaps->type && !b->gaps->n_agents)
		clu_buf_str(b->gaps->type, type);
	b->gaps->n_agents++;
	b->gaps->essential = b->gaps->essential || essential;
	if (!*b->gaps->agent)
		snprintf(b->gaps->agent, sizeof(b->gaps->agent), "%s", why);
	finding(b, x, "this node ", why,
		essential ? "; the service cannot run on it" : "; the service cannot run on it, unless no member has that agent");
}

struct rg_inst *rg_tree_free(struct rg_inst *i)
{
	if (!i)
		return NULL;
	for (struct rg_inst *c = i->child, *next; c; c = next) {
		next = c->next;
		rg_tree_free(c);
	}
	for (unsigned k = 0; i->values && k < i->meta->n_params; k++)
		free(i->values[k].value);
	/* The agent's own actions come first, and their names belong to its metadata. */
	for (unsigned k = i->meta->n_actions; k < i->n_actions; k++)
		free(i->actions[k].name);
	free(i->values);
	free(i->actions);
	free(i->key);
	free(i->v7_identity);
	free(i->res_id);
	free(i->ocf_name);
	free(i->place);
	clu_conf_unref(i->conf);
	free(i);
	return NULL;
}

void rg_tree_set_origin(struct rg_inst *root, struct clu_conf *conf, const char *service)
{
	clu_conf_unref(root->conf);
	root->conf = clu_conf_ref(conf);
	snprintf(root->service, sizeof(root->service), "%s", service);
}

struct rg_inst *rg_inst_walk(struct rg_inst *root, struct rg_inst *i)
{
	if (i->child)
		return i->child;
	for (; i != root; i = i->parent)
		if (i->next)
			return i->next;
	return NULL;
}

struct rg_inst *rg_independent_part(struct rg_inst *i)
{
	while (i && i->independent == RG_DEPENDENT)
		i = i->parent;
	return i;
}

struct rg_inst *rg_tree_find_identity(struct rg_inst *root, const char *identity)
{
	struct rg_inst *i = root;

	while (i && !(i->identity && !strcmp(i->identity, identity)) && !(i->v7_identity && !strcmp(i->v7_identity, identity)))
		i = rg_inst_walk(root, i);
	return i;
}

struct rg_inst *rg_tree_find_resource(struct rg_inst *root, const char *res_id)
{
	struct rg_inst *i = root;

	while (i && !rg_same_text(i->res_id, res_id))
		i = rg_inst_walk(root, i);
	return i;
}

bool rg_tree_includes(struct rg_inst *root, struct rg_inst *other)
{
	for (struct rg_inst *i = other; i; i = rg_inst_walk(other, i))
		if (i->identity && !rg_tree_find_identity(root, i->identity))
			return false;
	return true;
}

void rg_tree_set_state(struct rg_inst *root, enum rg_inst_state state)
{
	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i))
		i->state = state;
}

const char *rg_inst_value(const struct rg_inst *i, const char *param)
{
	for (unsigned k = 0; k < i->meta->n_params; k++)
		if (!strcmp(i->values[k].name, param))
			return i->values[k].value;
	return NULL;
}

static const char *field_of(const struct rg_inst *i, enum clu_res_field field)
{
	return i->type->attrs[field] ? rg_inst_value(i, i->type->attrs[field]) : NULL;
}

/* <resource-defaults><TYPE attr=.../>: replaces defaults and ends inheritance, never for primary or unique ones. */
static const char *default_of(const struct build *b, const struct rg_meta *m, const struct rg_meta_param *p)
{
	const struct clu_node *d = clu_node_child(rg_defs_defaults(b->defs), m->type);
	const char *v = p->primary || p->unique ? NULL : clu_node_attr(d, p->name);

	return v ? v : p->def;
}

/*
 * The value that a parameter with inherit="EXPR" takes: attribute A of the
 * direct parent, or of the nearest ancestor of type T with "T%A". A value that
 * the parent has inherited itself is handed down.
 */
static const char *inherited(const struct rg_inst *parent, const char *expr)
{
	const char *percent = strchr(expr, '%');

	if (!percent)
		return parent ? rg_inst_value(parent, expr) : NULL;
	for (; parent; parent = parent->parent)
		if (strlen(parent->meta->type) == (size_t)(percent - expr) &&
			!strncmp(parent->meta->type, expr, (size_t)(percent - expr)))
			return rg_inst_value(parent, percent + 1);
	return NULL;
}

/* Passes the result of an allocation on, and notes its failure. */
static void *allocated(struct build *b, void *memory)
{
	b->nomem = b->nomem || !memory;
	return memory;
}

static char *copy(struct build *b, const char *text)
{
	return text ? allocated(b, strdup(text)) : NULL;
}

static bool fill_values(struct build *b, struct rg_inst *i, const struct clu_node *def)
{
	const struct rg_meta *m = i->meta;

	i->values = allocated(b, calloc(m->n_params ? m->n_params : 1, sizeof(*i->values)));
	if (!i->values)
		return false;
	for (unsigned k = 0; k < m->n_params; k++) {
		struct rg_value *v = &i->values[k];
		const char *text = clu_node_attr(def, m->params[k].name);
		struct clu_buf parts = CLU_BUF_INIT;

		if (!strcmp(m->params[k].name, "config"))
			rg_lvs_config(def, &parts);
		if (parts.error) {
			clu_buf_free(&parts);
			b->nomem = true;
			return false;
		}
		if (parts.len)
			text = parts.data;
		if (!text)
			text = default_of(b, m, &m->params[k]);
		v->own = text != NULL;
		if (!text && m->params[k].inherit)
			text = inherited(i->parent, m->params[k].inherit);
		v->name = m->params[k].name;
		v->value = parts.len ? parts.data : copy(b, text);
		if (!text && (m->params[k].required || m->params[k].primary)) {
			left_out(b, def, "attribute \"", m->params[k].name, "\" is missing; the resource is left out");
			return false;
		}
	}
	return !b->nomem;
}

/* An administrator writes "status" for a check, whatever the agent calls it. */
static const char *action_name(const struct rg_meta *m, const char *name)
{
	return name && m->ocf && !strcmp(name, "status") ? "monitor" : name;
}

static bool copy_actions(struct build *b, struct rg_inst *i, const struct clu_node *def)
{
	const struct rg_meta *m = i->meta;
	unsigned extra = 0;

	for (const struct clu_node *a = clu_node_child(def, "action"); a; a = clu_node_next(a, "action"))
		extra++;
	i->actions = allocated(b, calloc(m->n_actions + extra ? m->n_actions + extra : 1, sizeof(*i->actions)));
	if (!i->actions)
		return false;
	for (; i->n_actions < m->n_actions; i->n_actions++)
		i->actions[i->n_actions] = m->actions[i->n_actions];
	for (const struct clu_node *a = clu_node_child(def, "action"); a; a = clu_node_next(a, "action")) {
		const char *name = action_name(m, clu_node_attr(a, "name")), *depth = clu_node_attr(a, "depth");
		const char *timeout = clu_node_attr(a, "timeout"), *interval = clu_node_attr(a, "interval");
		bool all = depth && !strcmp(depth, "*"), found = false;

		for (unsigned k = 0; name && k < i->n_actions; k++) {
			struct rg_meta_action *x = &i->actions[k];

			if (strcmp(x->name, name) != 0 || (!all && depth && x->depth != rg_meta_seconds(depth)))
				continue;
			/* "*" is all checks that are made, not all that could be. */
			if (all && m->ocf && x->depth && !x->interval_s)
				continue;
			found = true;
			if (timeout)
				x->timeout_s = rg_meta_seconds(timeout);
			if (interval)
				x->interval_s = rg_meta_seconds(interval);
		}
		if (found || !name || !depth || all || !timeout || !interval)
			continue;
		i->actions[i->n_actions].name = copy(b, name);
		if (!i->actions[i->n_actions].name)
			return false;
		i->actions[i->n_actions].depth = rg_meta_seconds(depth);
		i->actions[i->n_actions].timeout_s = rg_meta_seconds(timeout);
		i->actions[i->n_actions++].interval_s = rg_meta_seconds(interval);
	}
	return true;
}

static void find_checks(struct rg_inst *i)
{
	const char *name = rg_check_action(i);

	for (unsigned k = 0; k < i->n_actions && i->n_checks < RG_MAX_CHECKS; k++)
		if (!strcmp(i->actions[k].name, name))
			i->checks[i->n_checks++] = k;
}

static void read_place_attrs(struct rg_inst *i, const struct clu_node *x)
{
	const char *v = clu_node_attr(x, "__independent_subtree");

	if (v && i->parent && (!strcmp(v, "2") || !strcmp(v, "non-critical")))
		i->independent = RG_NON_CRITICAL;
	else if (v && i->parent)
		i->independent = rg_meta_yes(v) ? RG_INDEPENDENT : RG_DEPENDENT;
	v = clu_node_attr(x, "__kill_leftovers");
	i->kill_leftovers = v ? rg_meta_yes(v) : i->meta->processes == RG_PROCESSES_SERVER;
	i->enforce_timeouts = rg_meta_yes(clu_node_attr(x, "__enforce_timeouts"));
	if (clu_node_attr(x, "__max_failures") && clu_node_attr(x, "__failure_expire_time")) {
		i->failures.max = rg_meta_seconds(clu_node_attr(x, "__max_failures"));
		i->failures.expire_s = rg_meta_seconds(clu_node_attr(x, "__failure_expire_time"));
	}
	if (clu_node_attr(x, "__max_restarts") && clu_node_attr(x, "__restart_expire_time") && i->independent) {
		i->restarts.max = rg_meta_seconds(clu_node_attr(x, "__max_restarts"));
		i->restarts.expire_s = rg_meta_seconds(clu_node_attr(x, "__restart_expire_time"));
	}
}

/* Defined in <resources>: the primary parameter equals, or failing that one that is unique and required. */
static const struct clu_node *find_definition(const struct build *b, const struct rg_meta *m, const char *ref)
{
	const struct clu_node *list = rg_defs_resources(b->defs);
	bool has_primary = m->n_params && m->params[0].primary;
	const struct clu_node *first = has_primary ? rg_defs_first(b->defs, m->type, m->params[0].name, ref) : NULL;

	if (first && clu_node_parent(first) == list)
		return first;
	for (int pass = 0; pass < 2; pass++)
		for (const struct clu_node *d = clu_node_child(list, m->type); d; d = clu_node_next(d, m->type))
			for (unsigned k = 0; k < m->n_params; k++) {
				const struct rg_meta_param *p = &m->params[k];

				if ((pass ? p->unique && p->required : p->primary) &&
					rg_same_text(clu_node_attr(d, p->name), ref))
					return d;
			}
	return NULL;
}

static unsigned used(struct rg_inst *root, const char *key)
{
	unsigned n = 0;

	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i))
		if (!strcmp(i->key, key))
			n++;
	return n;
}

/* Is the resource here one too many? The ledger passes over a repeated one, so that holds whatever the agent says. */
static bool too_many(const struct build *b, const struct rg_inst *i, const struct clu_node *x)
{
	const struct rg_meta *m = i->meta;

	if (rg_defs_is_repeated(b->defs, x))
		return true;
	if (!m->maxinstances || !m->n_params || !i->values[0].value)
		return false;
	return used(b->root, i->key) + rg_defs_named_before(b->defs, x, m->params[0].name, i->values[0].value, m->maxinstances) >=
	       m->maxinstances;
}

static bool name_it(struct build *b, struct rg_inst *i)
{
	const char *first = i->meta->n_params ? i->values[0].value : NULL;

	if (!first)
		first = "";
	i->key = allocated(b, malloc(strlen(i->meta->type) + strlen(first) + sizeof(":")));
	if (i->key) {
		(void)stpcpy(stpcpy(stpcpy(i->key, i->meta->type), ":"), first);
		i->key_hash = rg_hash(RG_HASH_START, i->key);
	}
	return !b->nomem;
}

static bool identify(struct build *b, struct rg_inst *i, const struct clu_node *x, const struct clu_node *def)
{
	const struct clu_res res = clu_res_of(def, rg_defs_defaults(b->defs));
	char identity[RG_IDENTITY_MAX];
	const char *on_failure;

	if (rg_v7_identity(b->policy, x, identity))
		i->v7_identity = copy(b, identity);
	if (b->policy->role != RG_ROLE_COPY && clu_res_identity(&res, identity))
		i->res_id = copy(b, identity);
	if (!strcmp(i->meta->type, CLU_RES_OCF))
		i->ocf_name = copy(b, clu_node_attr(def, CLU_RES_OCF_NAME));
	on_failure = clu_node_attr(x, "__on_failure") ? clu_node_attr(x, "__on_failure") : clu_node_attr(def, "__on_failure");
	i->failure_fences = on_failure ? !strcmp(on_failure, "fence") : b->root && b->root->failure_fences;
	i->instances = b->policy->role ? 0 : b->policy->instances;
	i->identity = i->res_id && rg_needs_entry(&res) ? i->res_id : i->v7_identity;
	i->type = res.type;
	i->exclusive = i->res_id && clu_res_is_exclusive(&res);
	i->read_only = clu_res_is_read_only(&res);
	i->device = clu_res_device(&res) ? field_of(i, CLU_RES_SUBJECT) : NULL;
	i->address = clu_res_address(&res) ? field_of(i, CLU_RES_SUBJECT) : NULL;
	i->place = allocated(b, malloc(sizeof(*i->place)));
	if (i->place)
		*i->place = (struct clu_res_place){ res, x, i->parent ? i->parent->place : NULL, .user = i };
	return !b->nomem;
}

static bool is_fs_device(const struct rg_meta *m, const char *param)
{
	const struct rg_meta_param *p = strcmp(param, "device") ? NULL : rg_meta_param(m, param);

	return p && !p->primary && clu_res_element_is(m->type, CLU_RES_MOUNT) && !clu_res_element_has(m->type, CLU_RES_CLUSTERED);
}

static bool may_be_shared(const struct rg_meta *m, const char *param)
{
	if (is_fs_device(m, param))
		return true;
	if (!strcmp(m->type, RG_OCF_ELEMENT))
		return false;
	return !strcmp(param, "mountpoint") || (clu_res_element_has(m->type, CLU_RES_CLUSTERED) && !strcmp(param, "device"));
}

int rg_collision(const struct rg_defs *defs, const struct rg_meta *m, const struct clu_node *def, const struct clu_node **ret)
{
	for (unsigned k = 0; k < m->n_params; k++) {
		const char *name = m->params[k].name, *value = clu_node_attr(def, name);

		if (!m->params[k].single || !value || !*value || may_be_shared(m, name))
			continue;
		*ret = m->params[k].primary ? rg_defs_first(defs, m->type, name, value) : rg_defs_same(defs, def, name);
		if (*ret && *ret != def)
			return (int)k;
	}
	return -1;
}

static bool collides(struct build *b, const struct rg_meta *m, const struct clu_node *def)
{
	const struct clu_node *first;
	int k = rg_collision(b->defs, m, def, &first);
	const char *name = k < 0 ? NULL : m->params[k].name;
	char rest[80];

	if (!name)
		return false;
	snprintf(rest, sizeof(rest), " is that of line %d already; the resource is left out", clu_node_line(first));
	left_out(b, def, name, "", rest);
	if (b->gaps->plain)
		clu_buf_printf(b->gaps->plain, "Error: %s attribute collision. type=%s attr=%s value=%s\nError storing %s resource\n",
			m->params[k].primary ? "Primary" : "Unique", m->type, name, clu_node_attr(def, name), m->type);
	return true;
}

/* An <ocf> names its agent by attributes, also where it is only referred to. NULL: it names none. */
static const char *agent_of(const struct build *b, const struct clu_node *x, const char *ref, char ret[CLU_RES_AGENT_MAX])
{
	if (ref && !strcmp(clu_node_name(x), CLU_RES_OCF))
		x = rg_defs_first(b->defs, CLU_RES_OCF, "name", ref);
	return x ? clu_res_agent(x, ret) : NULL;
}

/* The agent's metadata; NULL, said why, when there is none. */
static const struct rg_meta *find_meta(struct build *b, const struct clu_node *x, const char *ref)
{
	char name[CLU_RES_AGENT_MAX];
	const char *type = agent_of(b, x, ref, name);
	const char *why = "has no resource agent of this type";
	const struct rg_meta *m = type ? b->reg->lookup(b->reg->ctx, type, &why) : NULL;

	if (m)
		return m;
	if (type)
		no_agent(b, x, type, why);
	else if (ref)
		left_out(b, x, "reference to nonexistent resource \"", ref, "\"; define it in <resources>");
	else
		left_out(b, x, "attribute \"", "type", "\" is missing: it names the agent; the resource is left out");
	return NULL;
}

/* Another type may have a parameter of this name, or inherit it, and mount nothing. */
static const char *own_mountpoint(const struct rg_inst *i)
{
	const struct rg_meta_param *p = rg_meta_param(i->meta, "mountpoint");

	if (!strcmp(i->meta->type, CLU_RES_OCF))
		return field_of(i, CLU_RES_MOUNTPOINT);
	return p && p->single ? i->values[p - i->meta->params].value : NULL;
}

static struct rg_inst *build_one(struct build *b, struct rg_inst *parent, const struct clu_node *x)
{
	const char *ref = clu_node_attr(x, "ref");
	const struct rg_meta *m = find_meta(b, x, ref);
	const struct clu_node *def = x;
	struct rg_inst *i;

	if (!m)
		return NULL;
	if (ref) {
		def = find_definition(b, m, ref);
		if (!def) {
			left_out(b, x, "reference to nonexistent resource \"", ref, "\"; define it in <resources>");
			if (rg_defs_first(b->defs, m->type, m->params[0].name, ref))
				plain(b, "Error: Reference to inlined resource", ref, m->type, " is illegal");
			else
				plain(b, "Error: Reference to nonexistent resource", ref, m->type, "");
			return NULL;
		}
	}
	if (collides(b, m, def))
		return NULL;
	i = allocated(b, calloc(1, sizeof(*i)));
	if (!i)
		return NULL;
	i->meta = m;
	i->parent = parent;
	i->is_inline = !ref;
	read_place_attrs(i, x);
	if (!fill_values(b, i, def) || !copy_actions(b, i, def) || !name_it(b, i) || !identify(b, i, x, def))
		return rg_tree_free(i);
	find_checks(i);
	i->mountpoint = own_mountpoint(i);
	i->shares_device = is_fs_device(m, "device") && rg_defs_has_other(b->defs, def, "device");
	if (too_many(b, i, x)) {
		left_out(b, x, "max references exceeded for resource \"", i->key, "\"; it is left out here");
		plain(b, "Warning: Max references exceeded for resource", m->params[0].name, m->type, "");
		return rg_tree_free(i);
	}
	return i;
}

static void build_children(struct build *b, struct rg_inst *parent, const struct clu_node *x, unsigned depth);

static void add_child(struct build *b, struct rg_inst *parent, struct rg_inst ***tail, const struct clu_node *c,
	unsigned depth)
{
	struct rg_inst *i = build_one(b, parent, c);

	if (!i)
		return;
	**tail = i;
	*tail = &i->next;
	if (b->policy->role != RG_ROLE_COPY)
		build_children(b, i, c, depth + 1);
}

/*
 * Children of types that the parent's metadata names come first, in the order
 * of that list; then the others in document order. Unlike its ancestor, a child
 * that cannot be built does not end the reading of its siblings.
 */
static void build_children(struct build *b, struct rg_inst *parent, const struct clu_node *x, unsigned depth)
{
	struct rg_inst **tail = &parent->child;

	if (depth > RG_MAX_DEPTH) {
		left_out(b, x, "nested deeper than rgmanager reads", "", "; what is below it is left out");
		return;
	}
	for (unsigned k = 0; k < parent->meta->n_children && !b->nomem; k++) {
		const struct rg_meta_child *t = &parent->meta->children[k];

		for (const struct clu_node *c = clu_node_child(x, t->type); c && !b->nomem; c = clu_node_next(c, t->type)) {
			if (t->forbid)
				left_out(b, c, "not allowed below \"", parent->key, "\"; it is left out");
			else
				add_child(b, parent, &tail, c, depth);
		}
	}
	for (const struct clu_node *c = clu_node_child(x, NULL); c && !b->nomem; c = clu_node_next(c, NULL))
		if (strcmp(clu_node_name(c), "action") != 0 && !rg_lvs_is_part(c) &&
			!rg_meta_child(parent->meta, clu_node_name(c)))
			add_child(b, parent, &tail, c, depth);
}

/* A non-critical flag makes no sense for a resource that stands in several places. */
static void clear_shared_non_critical(struct build *b, struct rg_inst *root, const struct clu_node *x)
{
	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i))
		if (i->independent == RG_NON_CRITICAL && used(root, i->key) > 1) {
			finding(b, x, "non-critical flag for ", i->key, " is being cleared due to multiple references");
			if (b->gaps->plain)
				clu_buf_printf(b->gaps->plain,
					"Non-critical flag for %s is being cleared due to multiple references.\n",
					i->key);
			i->independent = RG_INDEPENDENT;
		}
}

static bool can_replicate(struct build *b, const struct rg_inst *outer)
{
	char why[160];

	for (const char *const *action = clu_res_replica_actions; *action; action++)
		if (rg_inst_action(outer, *action) < 0) {
			snprintf(why, sizeof(why), "has an agent for <%.60s> without the action %s, which replication= needs",
				outer->meta->type, *action);
			no_agent(b, b->service, outer->meta->type, why);
			return false;
		}
	return true;
}

/* The tree of a copy is the outer resource alone. Returns the root, or NULL after freeing it. */
static struct rg_inst *take_role(struct build *b, struct rg_inst *root)
{
	struct rg_inst *outer = root->child;

	if (!outer || !can_replicate(b, outer)) {
		b->gaps->essential = b->gaps->n_agents != 0;
		return rg_tree_free(root);
	}
	outer->role = b->policy->role;
	outer->mode = root->mode = b->policy->mode;
	outer->independent = RG_DEPENDENT;
	if (outer->role == RG_ROLE_PRIMARY)
		return root;
	outer->parent = root->child = NULL;
	rg_tree_free(root);
	return outer;
}

int rg_tree_build(const struct rg_policy *p, const struct rg_registry *reg,
	struct rg_inst **ret, struct clu_buf *findings, struct rg_gaps *gaps)
{
	struct rg_gaps unasked = { .n_agents = 0 };
	struct build b = { .service = p->xml, .defs = p->defs, .reg = reg, .findings = findings, .policy = p };
	struct rg_inst *root;

	b.gaps = gaps ? gaps : &unasked;
	*b.gaps = (struct rg_gaps){ .plain = gaps ? gaps->plain : NULL, .type = gaps ? gaps->type : NULL };

	root = build_one(&b, NULL, p->xml);
	b.root = root;
	if (root) {
		build_children(&b, root, p->xml, 1);
		clear_shared_non_critical(&b, root, p->xml);
		b.nomem = b.nomem || rg_plan_rank(root) < 0;
	}
	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i)) {
		free(i->place);
		i->place = NULL;
	}
	if (root && p->role)
		root = take_role(&b, root);
	if (b.nomem) {
		rg_tree_free(root);
		return -ENOMEM;
	}
	if (!root)
		return -ENOENT;
	*ret = root;
	return 0;
}
