/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The VRRP instances of keepalived.conf: their addresses, which of them move together, and how their router is elected. */
#include "config.h"

#include "lvs_source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEFAULT_PRIORITY 100
#define ADVERT_MIN_MS 20 /* of pulse */
#define ADVERT_MAX_S 255
#define PREEMPT_DELAY_MAX_S 1000

static bool is_address_list(const struct stmt *s)
{
	return stmt_is(s, "virtual_ipaddress") || stmt_is(s, "virtual_ipaddress_excluded");
}

struct stmt *lvs_vrrp_next_address(const struct lvs_source *src, const struct stmt *a)
{
	const struct stmt *instance = a ? a->parent->parent : src->root.child, *list = a ? a->parent->next : NULL;

	if (a && a->next)
		return a->next;
	for (bool resume = a; instance; instance = instance->next, resume = false) {
		for (list = resume ? list : instance->child; list && stmt_is(instance, "vrrp_instance"); list = list->next) {
			if (is_address_list(list) && list->child)
				return list->child;
		}
	}
	return NULL;
}

struct lvs_addr lvs_vrrp_address_of(const char *text)
{
	struct lvs_addr a = { .family = AF_UNSPEC };
	char plain[LVS_ADDR_TEXT];

	snprintf(plain, sizeof(plain), "%.*s", (int)strcspn(text, "/"), text);
	(void)lvs_addr_parse(plain, &a);
	return a;
}

/* The sync group of an instance, or else the instance itself. */
static const struct stmt *group_of(const struct lvs_source *src, const struct stmt *instance)
{
	for (const struct stmt *g = src->root.child; g; g = g->next) {
		const struct stmt *list = stmt_is(g, "vrrp_sync_group") ? stmt_first(g, "group") : NULL;

		for (const struct stmt *names = list ? list->child : NULL; names; names = names->next) {
			for (unsigned i = 0; i < names->n; i++) {
				if (!strcmp(names->word[i], stmt_word(instance, 1)))
					return g;
			}
		}
	}
	return instance;
}

static void use_whole(struct stmt *block)
{
	for (struct stmt *s = stmt_use(block, LVS_SOURCE_WORDS) ? block->child : NULL; s; s = s->next)
		stmt_use(s, LVS_SOURCE_WORDS);
}

/* Returns their number. Those beyond the room count as one. */
static unsigned find_groups(const struct lvs_source *src, const struct stmt *ret[LVS_MAX_GROUPS + 1])
{
	unsigned n = 0;

	for (const struct stmt *s = src->root.child; s && n <= LVS_MAX_GROUPS; s = s->next) {
		unsigned at = 0;

		if (!stmt_is(s, "vrrp_instance"))
			continue;
		ret[n] = group_of(src, s);
		while (ret[at] != ret[n])
			at++;
		n += at == n;
	}
	return n;
}

static void keep_only(struct lvs_source *src, const struct stmt *group)
{
	for (struct stmt **at = &src->root.child; *at;) {
		if (stmt_is(*at, "vrrp_instance") ? group_of(src, *at) != group : stmt_is(*at, "vrrp_sync_group") && *at != group)
			*at = (*at)->next;
		else
			at = &(*at)->next;
	}
}

static double number_of(struct lvs_source *src, const struct stmt *s, double max, double otherwise)
{
	char *rest;
	double value = strtod(stmt_word(s, 1), &rest);

	if (!*rest && value > 0 && value <= max)
		return value;
	if (s)
		lvs_source_warn(src, s, "%s has no valid number; %g is used", stmt_word(s, 0), otherwise);
	return otherwise;
}

static bool begins_as_master(const struct stmt *instance)
{
	return !strcmp(stmt_word(stmt_take(instance, "state"), 1), "MASTER");
}

unsigned lvs_vrrp_priority(struct lvs_source *src, const struct stmt *instance)
{
	return (unsigned)number_of(src, stmt_take(instance, "priority"), LVS_OWNER_PRIORITY,
		begins_as_master(instance) ? LVS_OWNER_PRIORITY : DEFAULT_PRIORITY);
}

/* keepalived ignores nopreempt and preempt_delay on a router that begins as the master. */
static void read_preemption(struct lvs_source *src, const struct stmt *instance, struct lvs_election *e)
{
	bool always = e->is_master || e->priority == LVS_OWNER_PRIORITY;
	bool is_pair = src->opts->for_pulse && src->opts->ret_election;
	const struct stmt *delay;

	(void)stmt_take(instance, "preempt");
	e->preempts = !stmt_take(instance, "nopreempt") || always;
	delay = is_pair || always || !e->preempts ? stmt_take(instance, "preempt_delay") : NULL;
	if (e->preempts && !always && strcmp(stmt_word(delay, 1), "0"))
		e->preempt_delay_s = (unsigned)number_of(src, delay, PREEMPT_DELAY_MAX_S, 0);
}

static struct lvs_election read_election(struct lvs_source *src, const struct stmt *instance)
{
	const struct stmt *multicast = stmt_take(instance, "mcast_src_ip"), *unicast = stmt_take(instance, "unicast_src_ip");
	struct stmt *peers = stmt_take(instance, "unicast_peer");
	struct lvs_election e = { .line = instance->line, .n_peers = peers ? peers->n_children : 0 };

	e.priority = lvs_vrrp_priority(src, instance);
	e.advert_ms = (unsigned)(1000 * number_of(src, stmt_take(instance, "advert_int"), ADVERT_MAX_S, 1));
	if (e.advert_ms < ADVERT_MIN_MS)
		e.advert_ms = ADVERT_MIN_MS;
	e.is_master = begins_as_master(instance);
	read_preemption(src, instance, &e);
	if (src->opts->for_pulse && !strcmp(stmt_word(stmt_first(stmt_first(instance, "authentication"), "auth_type"), 1), "AH"))
		lvs_source_warn(src, instance, "heartbeats are not signed; set heartbeat_key in place of auth_type AH");
	use_whole(peers);
	snprintf(e.own, sizeof(e.own), "%s", stmt_word(unicast ? unicast : multicast, 1));
	snprintf(e.peer, sizeof(e.peer), "%s", stmt_word(peers ? peers->child : NULL, 0));
	return e;
}

static struct lvs_addr lowest_address(const struct lvs_source *src)
{
	struct lvs_addr lowest = { .family = AF_UNSPEC };

	for (const struct stmt *a = lvs_vrrp_next_address(src, NULL); a; a = lvs_vrrp_next_address(src, a)) {
		struct lvs_addr its = lvs_vrrp_address_of(stmt_word(a, 0));

		if (its.family != AF_UNSPEC && (lowest.family == AF_UNSPEC || lvs_addr_cmp(&its, &lowest) < 0))
			lowest = its;
	}
	return lowest;
}

/* The first instance speaks for those that move with it. */
static void take_elections(struct lvs_source *src, unsigned n_groups)
{
	const struct stmt *first = stmt_first(&src->root, "vrrp_instance");
	struct lvs_election *ret = src->opts->ret_election;

	for (struct stmt *s = src->root.child; s; s = s->next) {
		if (stmt_is(s, "vrrp_sync_group"))
			use_whole(stmt_first(stmt_use(s, 2), "group"));
		else if (stmt_is(s, "vrrp_instance"))
			(void)read_election(src, stmt_use(s, 2));
	}
	if (first && ret) {
		*ret = read_election(src, first);
		ret->n_groups = n_groups;
		ret->key = lowest_address(src);
		snprintf(ret->name, sizeof(ret->name), "%s", stmt_word(group_of(src, first), 1));
	} else if (first) {
		lvs_source_warn(src, first, "partners, priorities and preemption need the files of all routers; name them, with --to=lvs.cf or --to=rm");
	}
}

void lvs_vrrp_select(struct lvs_source *src)
{
	const struct stmt *groups[LVS_MAX_GROUPS + 1];
	unsigned n = find_groups(src, groups), wanted = src->opts->group;
	bool balances = stmt_first(&src->root, "virtual_server") != NULL;

	if (n > 1 && (!wanted || balances)) {
		lvs_source_warn(src, groups[1], "the addresses of all instances move together%s",
			balances ? ", with the virtual servers" : "; --to=rm keeps them independent");
		src->merges = true;
		n = 1;
	} else if (n > LVS_MAX_GROUPS) {
		lvs_source_fault(src, groups[LVS_MAX_GROUPS], "more than %d independent instances; split the file", LVS_MAX_GROUPS);
	} else if (wanted && wanted <= n) {
		keep_only(src, groups[wanted - 1]);
	}
	take_elections(src, n);
}
