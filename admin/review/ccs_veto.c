/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_veto.h"

#include <netdb.h>
#include <poll.h>
#include <string.h>

#include "ccs_mounts.h"
#include "ccs_rehearsal.h"
#include "clu_client.h"
#include "clu_clock.h"
#include "clu_conf_name.h"
#include "clu_core.h"
#include "clu_preflight.h"
#include "clu_export.h"
#include "clu_resource.h"
#include "clu_running.h"
#include "cman_links.h"
#include "cman_outcome.h"
#include "cman_votes.h"
#include "rgmanager.pb-c.h"

#define PROBES_MS 30000
#define POLL_MS 50

/* The answer may be NULL, also without an error. */
static int ask(const char *verb, Hawser__RgAnswer **ret)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;

	q.verb = (char *)verb;
	*ret = NULL;
	return clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor,
		(ProtobufCMessage **)ret);
}

static void drop(Hawser__RgAnswer *a)
{
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
}

static bool may_be_active_on(const Hawser__RgServiceInfo *s, uint32_t nodeid)
{
	for (size_t i = 0; i < s->n_left_at; i++)
		if (s->left_at[i] == nodeid)
			return true;
	return s->owner == nodeid || s->migrates_to == nodeid;
}

/* A removed node has no fence method, and cannot join again to stop what it runs. ccsd itself refuses to remove a member. */
static bool is_needed(const Hawser__RgStatus *st, const struct clu_conf_node *node, struct clu_buf *why)
{
	const char *name = node->name;

	for (size_t i = 0; i < st->n_nodes; i++) {
		if (st->nodes[i]->nodeid != node->nodeid)
			continue;
		if (st->nodes[i]->online)
			return false;
		if (!st->nodes[i]->lost)
			continue;
		clu_buf_printf(why,
			"%s cannot be removed before it is fenced: wait for that, or if you know that the machine is off, run "
			"\"fence_ack_manual %s\"",
			name, name);
		return true;
	}
	for (size_t i = 0; i < st->n_services; i++) {
		if (!may_be_active_on(st->services[i], node->nodeid))
			continue;
		clu_buf_printf(why,
			"%s cannot be removed while %s may run there: start the cluster on %s, or run \"fence_node %s\"; then move "
			"or disable the service, outside of maintenance mode",
			name, st->services[i]->name, name, name);
		return true;
	}
	return false;
}

static bool removes_needed_node(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(in_force, nodes, CLU_MAX_NODES);
	Hawser__RgAnswer *a = NULL;
	bool needed = false;

	for (unsigned i = 0; i < n && i < CLU_MAX_NODES && !needed; i++) {
		const char *name = clu_conf_node_name(new, nodes[i].nodeid);

		if (!nodes[i].nodeid || (name && !strcmp(name, nodes[i].name)))
			continue;
		if (!a)
			(void)ask("status", &a);
		if (a && a->status) {
			needed = is_needed(a->status, &nodes[i], why);
		} else if (ccs_maintenance(in_force) && clu_running("ccsd")) {
			clu_buf_printf(why,
				"%s cannot be removed now: in maintenance mode services may run there, and only rgmanager knows; "
				"start it on this node",
				nodes[i].name);
			needed = true;
		}
	}
	drop(a);
	return needed;
}

static bool has_altname(const struct clu_node *node, const char *name)
{
	for (const struct clu_node *alt = clu_node_child(node, "altname"); alt; alt = clu_node_next(alt, "altname"))
		if (clu_node_attr(alt, "name") && !strcmp(clu_node_attr(alt, "name"), name))
			return true;
	return false;
}

static bool resolves(const char *name)
{
	struct addrinfo *found;

	if (getaddrinfo(name, NULL, &(struct addrinfo){ .ai_socktype = SOCK_DGRAM }, &found))
		return false;
	freeaddrinfo(found);
	return true;
}

/* A new name of the node that has no address; NULL: none. */
static const char *unknown_name(const struct clu_conf_node *was, const struct clu_conf_node *is)
{
	if (strcmp(was->name, is->name) != 0 && !resolves(is->name))
		return is->name;
	for (const struct clu_node *alt = clu_node_child(is->xml, "altname"); alt; alt = clu_node_next(alt, "altname")) {
		const char *name = clu_node_attr(alt, "name");

		if (name && !has_altname(was->xml, name) && !resolves(name))
			return name;
	}
	return NULL;
}

static bool gets_unknown_name(const struct clu_conf_node *was, const struct clu_conf_node *is, struct clu_buf *why)
{
	const char *name = unknown_name(was, is);

	if (name)
		clu_buf_printf(why,
			"the new name \"%s\" of %s has no address, so no node could start corosync again: correct it, or first "
			"add it to /etc/hosts on every node",
			name, was->name);
	return name;
}

/* COMPAT: a new node may be added before its names are known. The rehearsal and the confirmation warn of that. */
static bool breaks_a_link(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	struct clu_conf_node was[CLU_MAX_NODES], is[CLU_MAX_NODES];
	unsigned n_was = clu_conf_nodes(in_force, was, CLU_MAX_NODES), n_is = clu_conf_nodes(new, is, CLU_MAX_NODES);

	for (unsigned i = 0; i < n_was && i < CLU_MAX_NODES; i++)
		for (unsigned k = 0; k < n_is && k < CLU_MAX_NODES; k++)
			if (was[i].nodeid && was[i].nodeid == is[k].nodeid && gets_unknown_name(&was[i], &is[k], why))
				return true;
	return false;
}

static unsigned count_named(const struct clu_node *x, const char *type, const char *name)
{
	unsigned n = 0;

	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL)) {
		n += !strcmp(clu_node_name(c), type) && clu_node_attr(c, "name") && !strcmp(clu_node_attr(c, "name"), name);
		n += count_named(c, type, name);
	}
	return n;
}

static bool is_storage(const char *type)
{
	const struct clu_res res = { .type = clu_res_type(type, NULL) };

	return clu_res_is_storage(&res) && !clu_res_has(&res, CLU_RES_SESSION);
}

/* rgmanager leaves the later of two namesakes out. COMPAT: a file that has them already may keep them. */
static bool repeats_storage(const struct clu_node *old_rm, const struct clu_node *rm, const struct clu_node *x,
	struct clu_buf *why)
{
	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL)) {
		const char *type = clu_node_name(c), *name = clu_node_attr(c, "name");
		unsigned n = name && is_storage(type) ? count_named(rm, type, name) : 0;

		if (n > 1 && n > count_named(old_rm, type, name)) {
			clu_buf_printf(why,
				"the <%s> in line %d and a later one are both called \"%.80s\", so a service would run without its "
				"storage: give the new one a name of its own",
				type, clu_node_line(c), name);
			return true;
		}
		if (repeats_storage(old_rm, rm, c, why))
			return true;
	}
	return false;
}

static bool same_attr(const struct clu_node *a, const struct clu_node *b, const char *name)
{
	const char *one = clu_node_attr(a, name), *other = clu_node_attr(b, name);

	return !strcmp(one ? one : "", other ? other : "");
}

static bool gets_other_device(const struct clu_node *export, const struct clu_conf *new)
{
	for (const struct clu_node *e = clu_node_path(clu_conf_root(new), "gnbd/export"); e; e = clu_node_next(e, "export"))
		if (same_attr(e, export, "name") && same_attr(e, export, "server"))
			return !same_attr(e, export, "device");
	return false;
}

/* An export in use goes on until its next start, so its loss would show late. "ccs_tool put" replaces all of <gnbd>. */
static bool drops_imported_export(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	const struct clu_node *was = clu_node_child(clu_conf_root(in_force), "gnbd");

	for (const struct clu_node *e = clu_node_child(was, "export"); e; e = clu_node_next(e, "export")) {
		const char *name = clu_node_attr(e, "name");

		if (!name || !count_named(was, "import", name))
			continue;
		if (gets_other_device(e, new)) {
			clu_buf_printf(why,
				"the export \"%.80s\" would get another device while nodes import it, and they would go on writing "
				"to the old one: first remove its <import>",
				name);
			return true;
		}
		if (count_named(clu_conf_root(new), "export", name))
			continue;
		clu_buf_printf(why, "the export \"%.80s\" would be removed while nodes import it: keep it, or first remove its <import>",
			name);
		return true;
	}
	return false;
}

/* The imports would wait for the former disk. */
static bool drops_floating_export(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	const struct clu_node *root = clu_conf_root(in_force);

	for (const struct clu_node *i = clu_node_path(root, "gnbd/import"); i; i = clu_node_next(i, "import")) {
		const char *name = clu_node_attr(i, "name"), *server = clu_node_attr(i, "server");
		const struct clu_export was = clu_export_find(root, name, server);
		const struct clu_export is = clu_export_find(clu_conf_root(new), name, server);

		if (!was.service || (is.service && !strcmp(was.device, is.device) && same_attr(was.service, is.service, "name")))
			continue;
		clu_buf_printf(why,
			"the export \"%.80s\" would lose its device or service while nodes import it: first remove its <import>",
			name);
		return true;
	}
	return false;
}

/* By the settings that each member has published. Without cmand nothing reaches corosync, and the confirmation says so. */
static bool a_member_cannot_follow(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	bool arbiter = ccs_changes_arbiter(in_force, new), key = ccs_changes_key(in_force, new), cannot = false;
	struct cman_outcome o = { .why = CLU_BUF_INIT };

	if (arbiter || key)
		(void)cman_outcome_ask("wait", 0, &o);
	for (unsigned i = 0; i < o.n_nodes && !cannot; i++) {
		const char *name = clu_conf_node_name(in_force, o.nodes[i].nodeid);

		if (arbiter && !*o.nodes[i].settings)
			clu_buf_str(why, "<qdevice> cannot change before every member has reported its arbiter: finish the upgrade of all "
					 "nodes first, or see \"cman_tool status\"");
		else if (key && strstr(o.nodes[i].settings, "preload=no"))
			clu_buf_printf(why, "the key cannot change safely: corosync on %s lacks Hawser's library, so one lost packet could "
					    "get a node fenced; run \"cman_tool check\" there, or add --force",
				name ? name : "a member");
		else
			continue;
		cannot = true;
	}
	cman_outcome_free(&o);
	return cannot;
}

struct setting {
	const char *element, *attr; /* element NULL: any; attr NULL: the element itself */
};

static unsigned count_uses(const struct clu_node *x, const struct setting *s)
{
	unsigned n = (!s->element || !strcmp(clu_node_name(x), s->element)) && (!s->attr || clu_node_attr(x, s->attr));

	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL))
		n += count_uses(c, s);
	return n;
}

/* COMPAT: release 1.0.0 would ignore these, or take a track for a resource without an agent. NULL: none is added. */
static const struct setting *added_setting(const struct clu_conf *in_force, const struct clu_conf *new)
{
	static const struct setting settings[] = { { "track", NULL }, { "variable", NULL }, { "service", "demand" },
		{ CLU_RES_VM, "demand" }, { NULL, "__on_failure" }, { "fencedevice", "fabric" }, { "device", "fabric" } };

	for (const struct setting *s = settings; s < settings + sizeof(settings) / sizeof(settings[0]); s++)
		if (count_uses(clu_conf_root(new), s) > count_uses(clu_conf_root(in_force), s))
			return s;
	return NULL;
}

/* The cmand of release 1.0.0 publishes no settings. */
static bool adds_setting_too_early(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	const struct setting *s = added_setting(in_force, new);
	struct cman_outcome o = { .why = CLU_BUF_INIT };
	const char *old = NULL;

	if (s)
		(void)cman_outcome_ask("wait", 0, &o);
	for (unsigned i = 0; i < o.n_nodes && !old; i++)
		if (o.nodes[i].tells_daemons && !*o.nodes[i].settings)
			old = clu_conf_node_name(in_force, o.nodes[i].nodeid);
	if (s && old) {
		clu_buf_printf(why, s->attr ? "%s=" : "<%s>", s->attr ? s->attr : s->element);
		clu_buf_printf(why, " cannot be added while %s runs release 1.0.0: finish the upgrade of all nodes first", old);
	}
	cman_outcome_free(&o);
	return old;
}

/* qdiskd keeps these while it runs. After one node's restart, both sides of a split could get votes. */
static bool splits_quorum_disk(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	static const char *const kept[] = { "device", "label", "master_wins", "master_wait", "upgrade_wait", "tko_up" };
	const struct clu_node *was = clu_node_child(clu_conf_root(in_force), "quorumd");
	const struct clu_node *is = clu_node_child(clu_conf_root(new), "quorumd");

	for (size_t i = 0; was && is && i < sizeof(kept) / sizeof(kept[0]); i++) {
		const char *a = clu_node_attr(was, kept[i]), *b = clu_node_attr(is, kept[i]);

		if (!strcmp(a ? a : "", b ? b : ""))
			continue;
		clu_buf_printf(why,
			"%s in <quorumd> cannot change while qdiskd runs, since a node that restarts would use it alone: remove "
			"<quorumd> in one update and add it in the next, or add --force and then stop and start the whole cluster",
			kept[i]);
		return true;
	}
	return false;
}

/* Has every member probe all services. NULL: rgmanager does not answer here. */
static Hawser__RgAnswer *probe_services(void)
{
	uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + PROBES_MS;
	Hawser__RgAnswer *a;

	(void)ask("preflight", &a);
	while (a && a->outlook && a->outlook->pending && clu_clock_ms(CLOCK_MONOTONIC) < until_ms) {
		drop(a);
		(void)poll(NULL, 0, POLL_MS);
		(void)ask("outlook", &a);
	}
	return a;
}

/* The finding of a part that runs where no node would keep the service; NULL: none. An owner without a finding has all. */
static const Hawser__RgFinding *orphaned_part(const Hawser__RgOutlook *o, const Hawser__RgServiceInfo *s)
{
	const Hawser__RgFinding *part = NULL;
	bool owned = s->owner;

	for (size_t i = 0; i < o->n_findings; i++) {
		const Hawser__RgFinding *f = o->findings[i];

		if (strcmp(f->svc, s->name) != 0)
			continue;
		if (!strcmp(f->file, CLU_FOUND_ALL))
			return NULL;
		if (!strcmp(f->file, CLU_FOUND_NOTHING))
			owned = false;
		else if (!strcmp(f->file, CLU_FOUND_PART))
			part = f;
	}
	return owned ? NULL : part;
}

static bool is_found_whole(const Hawser__RgOutlook *o, const char *svc, uint32_t nodeid)
{
	for (size_t i = 0; i < o->n_findings; i++)
		if (o->findings[i]->nodeid == nodeid && !strcmp(o->findings[i]->svc, svc) &&
			!strcmp(o->findings[i]->file, CLU_FOUND_ALL))
			return true;
	return false;
}

static bool runs_where_it_cannot_stay(const struct clu_conf *in_force, const Hawser__RgOutlook *o, struct clu_buf *why)
{
	for (size_t i = 0; i < o->n_findings; i++) {
		const Hawser__RgFinding *f = o->findings[i];

		if (!f->stops || !is_found_whole(o, f->svc, f->nodeid))
			continue;
		clu_buf_printf(why, "maintenance mode stays on, since its end would stop %s on %s: %s. On that node, run %s; or add --force",
			f->svc, clu_conf_name_or_id(in_force, f->nodeid), f->why, f->remedy);
		return true;
	}
	return false;
}

/* The end of maintenance mode would stop something that runs, which may be a database that serves. */
static bool stops_work_by_hand(const struct clu_conf *in_force, struct clu_buf *why)
{
	Hawser__RgAnswer *probes = probe_services(), *a = NULL;
	const Hawser__RgOutlook *o = probes ? probes->outlook : NULL;
	const Hawser__RgFinding *f = NULL;
	bool refused = o && o->pending;

	if (refused)
		clu_buf_str(why, "maintenance mode stays on, since a member has not told in time what runs there: see clustat "
				 "--survival and try again, or add --force");
	else if (o)
		(void)ask("status", &a);
	for (size_t i = 0; a && a->status && i < a->status->n_services && !f; i++)
		f = orphaned_part(o, a->status->services[i]);
	if (f) {
		const char *node = clu_conf_node_name(in_force, f->nodeid);

		clu_buf_printf(why,
			"maintenance mode stays on, since only a part of %s runs on %s: %s. Start the rest or stop that part by "
			"hand, or correct the definition; with --force the cluster stops the part",
			f->svc, node ? node : "a member", f->why);
		refused = true;
	}
	refused = refused || (o && runs_where_it_cannot_stay(in_force, o, why));
	drop(a);
	drop(probes);
	return refused;
}

/* NULL: they do not lack it. */
static const struct cman_info *members_without_device(const struct clu_conf *in_force)
{
	const struct clu_node *root = clu_conf_root(in_force);
	const struct cman_info *info;

	if ((!clu_node_child(root, "qdevice") && !clu_node_child(root, "quorumd")) || cman_info_get(&info) < 0)
		return NULL;
	return cman_votes_of_device(info, 0) ? NULL : info;
}

bool ccs_members_lack_device(const struct clu_conf *in_force)
{
	return members_without_device(in_force) != NULL;
}

/* ccsd refuses a loss of quorum too, but does not know whether the device votes. */
static bool relies_on_silent_device(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	uint32_t ids[CLU_MAX_NODES];
	struct ccsd_members members = { .nodeid = ids, .lack_device = true };
	const struct cman_info *info;
	struct ccs_rehearsal r;

	ccs_rehearse(in_force, new, ccs_no_members, &r);
	info = r.changes_votes ? members_without_device(in_force) : NULL;
	if (!info || !info->quorate)
		return false;
	for (unsigned i = 0; i < info->n_members && members.n < CLU_MAX_NODES; i++)
		if (info->members[i].member)
			ids[members.n++] = info->members[i].nodeid;
	ccs_rehearse(in_force, new, members, &r);
	if (ccs_rehearsal_ends_quorum(&r))
		clu_buf_printf(why,
			"the members would lose quorum, and every service would stop: they need %u votes and have %u, since the "
			"quorum device does not vote; repair it first, or add --force",
			r.after.quorum, r.after.present);
	return ccs_rehearsal_ends_quorum(&r);
}

static unsigned count_links(const struct clu_conf *conf)
{
	const struct clu_node *alt = clu_node_path(clu_conf_root(conf), "clusternodes/clusternode/altname");
	unsigned n = 1;

	for (; alt; alt = clu_node_next(alt, "altname"))
		n++;
	return n;
}

static bool removes_needed_link(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	struct cman_links_down down = { 0 };
	const struct cman_info *info;

	if (count_links(new) < count_links(in_force) && cman_info_get(&info) == 0)
		cman_links_ask_down(info, &down);
	for (const struct cman_link_down *l = down.of; l < down.of + down.n; l++) {
		if (l->number >= count_links(new))
			continue;
		clu_buf_printf(why,
			"no link can be removed while link %u from %s to %s is down, since that could split the cluster: repair "
			"it first, or add --force",
			l->number, clu_conf_name_or_id(in_force, l->from), clu_conf_name_or_id(in_force, l->to));
		return true;
	}
	return false;
}

/* A database that listens on localhost by default, unless its agent gives it an address that is up. */
static bool binds_at_start(const struct clu_res *r)
{
	if (r->type->attrs[CLU_RES_LISTEN_OPTIONS])
		return !strstr(clu_res_value(r, CLU_RES_LISTEN_OPTIONS) ?: "", "listen_addresses");
	return r->type->attrs[CLU_RES_LISTEN] && !clu_res_value(r, CLU_RES_LISTEN);
}

struct layout {
	unsigned databases, addresses_outside;
	const struct clu_node *address_inside; /* of a database, so that it starts later */
};

static void read_layout(const struct clu_node *rm, const struct clu_node *x, bool inside, struct layout *ret)
{
	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL)) {
		const struct clu_node *def = clu_res_definition(clu_node_child(rm, "resources"), c);
		const struct clu_res r = clu_res_of(def ?: c, clu_node_child(rm, "resource-defaults"));

		ret->databases += binds_at_start(&r);
		if (clu_res_is(&r, CLU_RES_ADDRESS) && inside)
			ret->address_inside = c;
		else if (clu_res_is(&r, CLU_RES_ADDRESS))
			ret->addresses_outside++;
		read_layout(rm, c, inside || binds_at_start(&r), ret);
	}
}

/* The validator only warns of such an order: it cannot know that clients reach the database there now. */
static bool takes_database_off_address(const struct clu_node *old_rm, const struct clu_node *rm, struct clu_buf *why)
{
	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service")) {
		const struct clu_node *old = clu_node_child(old_rm, "service");
		struct layout was = { 0 }, is = { 0 };

		read_layout(rm, s, false, &is);
		if (!is.address_inside || clu_node_attr(s, "replication"))
			continue;
		while (old && !(same_attr(old, s, "name") && same_attr(old, s, "ref")))
			old = clu_node_next(old, "service");
		read_layout(old_rm, old, false, &was);
		if (!was.databases || was.addresses_outside <= is.addresses_outside)
			continue;
		clu_buf_printf(why,
			"the address in line %d would start after the database that contains it, which would then no longer listen "
			"there: leave it outside of the database. If the database's own configuration has a wildcard, add --force",
			clu_node_line(is.address_inside));
		return true;
	}
	return false;
}

static bool swaps_data(const struct clu_conf *in_force, const struct clu_conf *new, struct clu_buf *why)
{
	Hawser__RgAnswer *a = NULL;
	bool swaps;

	if (clu_running("rgmanager"))
		(void)ask("status", &a);
	swaps = (a || clu_running("cmand")) && ccs_mounts_swap_data(in_force, new, a ? a->status : NULL, why);
	drop(a);
	return swaps;
}

bool ccs_veto(const struct clu_conf *in_force, const struct clu_conf *new, bool forced, struct clu_buf *why)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(new), "rm");

	if (forced)
		return false;
	if (clu_running("rgmanager") && repeats_storage(clu_node_child(clu_conf_root(in_force), "rm"), rm, rm, why))
		return true;
	if (clu_running("cmand") && takes_database_off_address(clu_node_child(clu_conf_root(in_force), "rm"), rm, why))
		return true;
	if (ccs_maintenance(in_force) && !ccs_maintenance(new) && stops_work_by_hand(in_force, why))
		return true;
	if (drops_imported_export(in_force, new, why) || drops_floating_export(in_force, new, why))
		return true;
	if (a_member_cannot_follow(in_force, new, why) || (clu_running("qdiskd") && splits_quorum_disk(in_force, new, why)))
		return true;
	if (relies_on_silent_device(in_force, new, why) || removes_needed_link(in_force, new, why))
		return true;
	if (adds_setting_too_early(in_force, new, why) || swaps_data(in_force, new, why))
		return true;
	return removes_needed_node(in_force, new, why) || (clu_running("cmand") && breaks_a_link(in_force, new, why));
}
