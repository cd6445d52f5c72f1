/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads depend=, with= and apart= of a service. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "clu_preflight.h"
#include "rg_rm.h"

static const char *missing_type(const char *name, size_t len)
{
	return memchr(name, ':', len) ? "" : "service:";
}

/* NULL: out of memory. */
static struct rg_ref *ref_new(struct rg_rm *rm, const char *type, const char *name, size_t len)
{
	struct rg_ref *ref = calloc(1, sizeof(*ref));

	if (!ref)
		return NULL;
	snprintf(ref->name, sizeof(ref->name), "%s%.*s", type, (int)len, name);
	ref->next_of_rm = rm->refs;
	rm->refs = ref;
	return ref;
}

const struct rg_policy *rg_rm_related(const struct rg_rm *rm, const char *value)
{
	char name[2 * RG_NAME_MAX];

	snprintf(name, sizeof(name), "%s%s", missing_type(value, strlen(value)), value);
	return rg_rm_policy(rm, name);
}

static int split(struct rg_rm *rm, const char *list, struct rg_ref **ret)
{
	for (size_t len; (len = clu_related_next(&list)); list += len) {
		*ret = ref_new(rm, missing_type(list, len), list, len);
		if (!*ret)
			return -ENOMEM;
		ret = &(*ret)->next;
	}
	return 0;
}

static int read_relation(struct rg_rm *rm, const struct clu_node *x, const char *attr, struct rg_relation *ret,
	struct clu_buf *findings)
{
	const char *value = clu_node_attr(x, attr);
	unsigned count;

	if (!value || !*value)
		return 0;
	/* COMPAT: a single depend= gets no type. */
	ret->first = ref_new(rm, strcmp(attr, "depend") ? missing_type(value, strlen(value)) : "", value, strlen(value));
	if (!ret->first)
		return -ENOMEM;
	count = rg_rm_related(rm, value) ? 0 : clu_related_count(value);
	if (count > CLU_MAX_RELATED)
		clu_buf_printf(findings, "%s:%d: %s= names more than %d services, and is read as one name: shorten the list\n",
			clu_node_file(x), clu_node_line(x), attr, CLU_MAX_RELATED);
	if (!count || count > CLU_MAX_RELATED)
		return 0;
	return split(rm, value, &ret->first);
}

static void mark_others(struct rg_rm *rm, const struct rg_relation *r, bool follows)
{
	for (const struct rg_ref *ref = r->soft ? NULL : r->first; ref; ref = ref->next) {
		const struct rg_policy *found = rg_rm_policy(rm, ref->name);
		struct rg_policy *other = found ? &rm->policies[found - rm->policies] : NULL;

		if (other && follows)
			other->followed = true;
		else if (other)
			other->avoided = true;
	}
}

int rg_relations_read(struct rg_rm *rm, struct rg_policy *p, const struct clu_node *x, struct clu_buf *findings)
{
	if (read_relation(rm, x, "depend", &p->depend, findings) < 0 || read_relation(rm, x, "with", &p->with, findings) < 0 ||
		read_relation(rm, x, "apart", &p->apart, findings) < 0)
		return -ENOMEM;
	p->depend.soft = rg_same_text(clu_node_attr(x, "depend_mode"), "soft");
	p->with.soft = rg_same_text(clu_node_attr(x, "with_mode"), "soft");
	p->apart.soft = rg_same_text(clu_node_attr(x, "apart_mode"), "soft");
	p->related = p->depend.first || p->with.first || p->apart.first || p->instances;
	rm->colocated = rm->colocated || p->with.first || p->apart.first;
	mark_others(rm, &p->with, true);
	mark_others(rm, &p->apart, false);
	return 0;
}

void rg_put_leaders(const struct rg_rm *rm, const struct rg_policy *p, struct clu_buf *ret)
{
	if (ret->error || (ret->len && clu_preflight_share_name(ret->data, p->service)))
		return;
	clu_buf_printf(ret, "%s%s", ret->len ? "," : "", p->service);
	for (const struct rg_ref *ref = p->with.soft ? NULL : p->with.first; ref; ref = ref->next)
		if (rg_rm_policy(rm, ref->name))
			rg_put_leaders(rm, rg_rm_policy(rm, ref->name), ret);
}

/* Lists p, and all that its with= and depend= lead to. */
static void put_bases(const struct rg_rm *rm, const struct rg_policy *p, struct clu_buf *ret)
{
	if (!p || ret->error || (ret->len && clu_preflight_share_name(ret->data, p->service)))
		return;
	clu_buf_printf(ret, "%s%s", ret->len ? "," : "", p->service);
	for (const struct rg_ref *ref = p->with.first; ref; ref = ref->next)
		put_bases(rm, rg_rm_related(rm, ref->name), ret);
	for (const struct rg_ref *ref = p->depend.first; ref; ref = ref->next)
		put_bases(rm, rg_rm_related(rm, ref->name), ret);
}

static bool allows_for(const struct rg_rm *rm, const struct rg_policy *p, const struct rg_policy *other)
{
	struct clu_buf bases = CLU_BUF_INIT, leaders = CLU_BUF_INIT;
	bool allows = p->instances || p->local_instances || p->exclusive;

	for (const struct rg_ref *ref = p->apart.soft ? NULL : p->apart.first; ref; ref = ref->next)
		allows |= rg_rm_related(rm, ref->name) == other;
	put_bases(rm, p, &bases);
	rg_put_leaders(rm, other, &leaders);
	allows |= clu_preflight_share_name(clu_buf_text(&bases), clu_buf_text(&leaders));
	clu_buf_free(&bases);
	clu_buf_free(&leaders);
	return allows;
}

bool rg_may_share_disk(const struct rg_rm *rm, const struct rg_policy *a, const struct rg_policy *b)
{
	return allows_for(rm, a, b) || allows_for(rm, b, a);
}
