/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What rgmanager reads: failover domains, resources, services. */
#include "config.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

#include "ccsd_refs_priv.h"
#include "clu_core.h"
#include "clu_instances.h"
#include "clu_path.h"
#include "clu_track_conf.h"

#define SERVICE_NAME_BYTES 63	/* TYPE:NAME, as rgmanager and clustat hold it */
#define DOMAIN_NAME_BYTES 63
#define MAX_NESTING 24		/* levels of resources below a service; rgmanager reads no deeper */

static bool is_service(const struct clu_node *n)
{
	return clu_res_element_has(clu_node_name(n), CLU_RES_TOP);
}

/* ---- failover domains ---- */

static void check_domain_node(struct ccsd_refs *r, const struct clu_node *d, const struct clu_node *n)
{
	const char *name = clu_node_attr(n, "name"), *priority = clu_node_attr(n, "priority");
	long p = priority ? strtol(priority, NULL, 10) : 0;

	if (name && !ccsd_names_find(r, "clusternode", name))
		ccsd_dangling(r, r->no_effect, n, "name", "cluster node", "add a <clusternode> with it or remove this line", r->nodes, "clusternode",
			"name");
	if (priority && ccsd_is_on(d, "ordered") && (p < 1 || p > 100))
		ccsd_found(r->f, CCSD_WARNING, "range", n, "priority", "priority=\"%.20s\" in <failoverdomainnode>: outside of 1 to 100 it "
			"counts as none, the node comes last; correct it", priority);
}

static bool is_time_of_day(const char *v)
{
	return strspn(v, "0123456789") == 2 && v[2] == ':' && strspn(v + 3, "0123456789") == 2 && strncmp(v, "24", 2) < 0 && v[3] < '6';
}

static void check_window(struct ccsd_refs *r, const struct clu_node *d)
{
	const char *v = clu_node_attr(d, "failback_window");

	if (v && (strlen(v) != 11 || v[5] != '-' || !is_time_of_day(v) || !is_time_of_day(v + 6)))
		ccsd_found(r->f, CCSD_WARNING, "range", d, "failback_window", "failback_window=\"%.40s\" in <failoverdomain>: it is "
			"ignored; write two times of day in UTC, as in 02:00-04:00", v);
	else if (v && !ccsd_is_on(d, "nofailback"))
		ccsd_found(r->f, CCSD_WARNING, "failback-window", d, "failback_window", "failback_window in <failoverdomain>: without "
			"nofailback, services move back at any time; add nofailback=\"1\"");
}

static void check_domains(struct ccsd_refs *r)
{
	const struct clu_node *all = clu_node_child(r->rm, "failoverdomains");

	ccsd_names_unique(r, "failoverdomain", all, "failoverdomain", "name", true);
	for (const struct clu_node *d = clu_node_child(all, "failoverdomain"); d; d = clu_node_next(d, "failoverdomain")) {
		const char *name = ccsd_text(d, "name");
		char scope[64];

		snprintf(scope, sizeof(scope), "node of %p", (const void *)d);
		ccsd_names_unique(r, scope, d, "failoverdomainnode", "name", false);
		check_window(r, d);
		if (strlen(name) > DOMAIN_NAME_BYTES)
			ccsd_found(r->f, CCSD_ERROR, "range", d, "name", "name of %zu bytes in <failoverdomain>: rgmanager has room for %d; "
				"shorten it", strlen(name), DOMAIN_NAME_BYTES);
		if (!clu_node_child(d, "failoverdomainnode"))
			ccsd_found(r->f, CCSD_WARNING, "empty-domain", d, NULL, "failover domain \"%.80s\" has no node: %s; add a "
				"<failoverdomainnode>, or remove it", name, ccsd_is_on(d, "restricted") ?
				"its services can run nowhere" : "it means nothing");
		for (const struct clu_node *n = clu_node_child(d, "failoverdomainnode"); n;
		     n = clu_node_next(n, "failoverdomainnode"))
			check_domain_node(r, d, n);
	}
}

static void check_unused_domains(struct ccsd_refs *r)
{
	const struct clu_node *all = clu_node_child(r->rm, "failoverdomains");

	for (const struct clu_node *d = clu_node_child(all, "failoverdomain"); d; d = clu_node_next(d, "failoverdomain")) {
		char folded[256];

		ccsd_fold(ccsd_text(d, "name"), folded, sizeof(folded));
		if (*folded && !ccsd_names_find(r, "used domain", folded))
			ccsd_found(r->f, CCSD_WARNING, "unused", d, "name", "failover domain \"%.80s\": no service has it; give it to one, or "
				"remove it", ccsd_text(d, "name"));
	}
}

/* ---- resources ---- */

/* Without the length of the prefix; two resources with one address are in each other's way whatever it is. */
static bool address_of(const struct clu_node *n, char *host, size_t size)
{
	const char *a = ccsd_text(n, "address"), *slash = strchrnul(a, '/');
	unsigned char bin[16];
	bool v4, v6;

	snprintf(host, size, "%.*s", (size_t)(slash - a) < size ? (int)(slash - a) : 0, a);
	v4 = inet_pton(AF_INET, host, bin) == 1;
	v6 = !v4 && inet_pton(AF_INET6, host, bin) == 1;
	if (v6)
		(void)inet_ntop(AF_INET6, bin, host, (socklen_t)size);
	return (v4 || v6) && (!*slash || (slash[1] && strspn(slash + 1, "0123456789") == strlen(slash + 1) &&
		strtoul(slash + 1, NULL, 10) <= (v4 ? 32u : 128u)));
}

static void check_ip(struct ccsd_refs *r, const struct clu_node *n)
{
	char host[INET6_ADDRSTRLEN + 1];
	const struct clu_node *first;

	if (!clu_node_attr(n, "address"))
		return;
	if (!address_of(n, host, sizeof(host))) {
		ccsd_found(r->f, CCSD_ERROR, "address", n, "address", "address=\"%.80s\" in <ip>: this is no IPv4 or IPv6 address; write it "
			"like 10.0.0.100 or 10.0.0.100/24", ccsd_text(n, "address"));
		return;
	}
	first = ccsd_names_add(r, "ip address", host, n);
	if (first)
		ccsd_found(r->f, CCSD_ERROR, "duplicate", n, "address", "address=\"%.80s\" in <ip>: the <ip> in line %d has the same; one "
			"address can be in one place only: define it once in <resources>, and refer to it", ccsd_text(n, "address"),
			clu_node_line(first));
	first = ccsd_names_find(r, "address", host);
	if (first)
		ccsd_found(r->f, CCSD_ERROR, "duplicate", n, "address", "address=\"%.80s\" in <ip>: it is the address of a node (line %d), "
			"which would lose it when the service moves; use another one", ccsd_text(n, "address"), clu_node_line(first));
}

/*
 * Attributes of which two resources of a type cannot have the same value: a mount point, a device. rgmanager leaves the
 * later one out, except for mount points and file systems. Without its disk a service would write to the node's own.
 */
static void check_unique(struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e)
{
	const char *list = ccsd_elem_unique(e);

	while (list && *list) {
		size_t len = strcspn(list, " ");
		char name[64], scope[160];
		const struct ccsd_attr *a;
		const struct clu_node *first;

		snprintf(name, sizeof(name), "%.*s", (int)len, list);
		snprintf(scope, sizeof(scope), "%.60s/@%s", clu_node_name(n), name);
		list += len + (list[len] == ' ');
		a = ccsd_elem_attr(e, name);
		if (!a || !strcmp(name, ccsd_elem_primary(e)) || !ccsd_text(n, name)[0])
			continue;
		first = ccsd_names_add(r, scope, ccsd_text(n, name), n);
		if (first && (!strcmp(name, "mountpoint") || clu_res_element_has(clu_node_name(n), CLU_RES_CLUSTERED)))
			ccsd_found(r->f, CCSD_WARNING, "duplicate", n, a->name, "%s=\"%.80s\" in <%s>: the <%s> in line %d has the "
				"same; on one node, a mount point holds one file system at a time. To share a mount, define it once in "
				"<resources>, and refer to it", name, ccsd_text(n, name), clu_node_name(n), clu_node_name(n),
				clu_node_line(first));
		else if (first && clu_res_element_is(clu_node_name(n), CLU_RES_MOUNT))
			ccsd_found(r->f, r->refuse, "duplicate", n, a->name, "%s=\"%.80s\" in <fs>: the <fs> in line %d has the same, so "
				"both can run only on one node; mount it once, and use <bind-mount> for a second place", name,
				ccsd_text(n, name), clu_node_line(first));
		else if (first)
			ccsd_found(r->f, strcmp(name, "device") ? CCSD_WARNING : r->refuse, "duplicate", n, a->name,
				"%s=\"%.80s\" in <%s>: the <%s> in "
				"line %d has the same, and both at once would be in each other's way: this one is left out; define it once in "
				"<resources>, and refer to it", name, ccsd_text(n, name), clu_node_name(n), clu_node_name(n),
				clu_node_line(first));
	}
}

/* How bad it is that rgmanager leaves n and its children out. Without its mount a service writes to the node's own disk. */
static enum ccsd_severity if_left_out(const struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e)
{
	if (!e)
		return CCSD_WARNING;
	for (const struct clu_node *k = clu_node_child(n, NULL); k; k = clu_node_next(k, NULL))
		if (if_left_out(r, k, ccsd_elem_child(e, clu_node_name(k))) != CCSD_WARNING)
			return r->refuse;
	return ccsd_elem_attr(e, "mountpoint") ? r->refuse : CCSD_WARNING;
}

/* A site's agent has its own parameters. */
static void check_needed(struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e)
{
	const struct clu_node *defaults = clu_node_child(r->defaults, clu_node_name(n));
	const struct ccsd_attr *a;

	for (unsigned i = 0; (a = ccsd_elem_attr_at(e, i)); i++) {
		if (!a->needed || clu_node_attr(n, a->name) || clu_node_attr(defaults, a->name) ||
		    (ccsd_elem_agent(e) && ccsd_schema_installed(r->schema, "resource", clu_node_name(n), NULL)))
			continue;
		ccsd_found(r->f, r->refuse, "incomplete", n, NULL, "attribute %s is missing in <%s>: the service would run without "
			"this resource; add %s=\"...\"", a->name, clu_node_name(n), a->name);
	}
}

/*
 * Agents of the distribution go by a resource's name, so that rgmanager leaves the later one of two out. Other resources
 * may be called alike. Two guests, and two in <resources>, are an error of their own.
 */
static void check_name(struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e)
{
	const char *name = ccsd_text(n, ccsd_elem_primary(e));
	const struct clu_node *first;
	char scope[96];

	if (!ccsd_elem_agent(e) || !*name || ccsd_schema_installed(r->schema, "resource", clu_node_name(n), NULL))
		return;
	snprintf(scope, sizeof(scope), "name of <%.60s>", clu_node_name(n));
	first = ccsd_names_add(r, scope, name, n);
	if (first && clu_node_parent(n) != r->rm && clu_node_parent(n) != r->resources)
		ccsd_found(r->f, CCSD_WARNING, "duplicate", n, ccsd_elem_primary(e), "%s=\"%.80s\" in <%s>: the <%s> in line %d has the "
			"same, and this one is left out; give it a name of its own", ccsd_elem_primary(e), name, clu_node_name(n),
			clu_node_name(n), clu_node_line(first));
}

/* An <ocf> names its agent. Any other element is called by it, or served by one of the distribution (e, may be NULL). */
static void check_agent(struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e)
{
	const char *served = e ? ccsd_elem_agent(e) : NULL, *agent, *package;
	bool ocf = !strcmp(clu_node_name(n), CLU_RES_OCF);
	const char *type = ocf ? ccsd_text(n, "type") : clu_node_name(n), *provider = ccsd_text(n, "provider");
	char name[160];

	if (ocf && clu_node_attr(n, "ref"))
		return;
	if (ocf && !*type) {
		ccsd_found(r->f, CCSD_ERROR, "no-agent", n, NULL, "<ocf> has no type: nothing tells which agent it is; add type=\"IPaddr2\" "
			"for instance, a file below /usr/lib/ocf/resource.d/%.60s", *provider ? provider : "heartbeat");
		return;
	}
	snprintf(name, sizeof(name), "%s%.60s%s%.80s", ocf ? "ocf:" : "", ocf ? *provider ? provider : "heartbeat" : "",
		ocf ? ":" : "", type);
	/* Each type once: folders are looked through. */
	if (!ccsd_schema_asks(r->schema) || ccsd_names_add(r, "resource agent", name, n) ||
	    ccsd_schema_installed(r->schema, "resource", name, NULL) ||
	    (served && ccsd_schema_installed(r->schema, "resource", served, NULL)))
		return;
	agent = ocf ? name : served ? served : "of this type";
	package = ccsd_schema_installed(r->schema, "resource", CLU_AGENT_OF_RESOURCE_AGENTS, NULL) ?
		"it from another package or by hand, since resource-agents lacks it," : "the package resource-agents";
	ccsd_found(r->f, CCSD_WARNING, "no-agent", n, NULL, "<%s>: no resource agent %s is installed here, and a node without it "
		"cannot run the service; install %s on every node", clu_node_name(n), agent,
		!strncmp(agent, "ocf:heartbeat:", 14) ? package :
		served && !strncmp(agent, "ocf:hawser:", 11) ? "this version of the cluster suite" :
		ocf ? "it, below /usr/lib/ocf/resource.d," : "it, in /usr/share/cluster for instance,");
}

/* A reference in a service, to a definition in <resources>. */
static void check_ref(struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e)
{
	const char *ref = ccsd_text(n, "ref");
	char what[96], scope[128];
	const struct clu_node *first;

	snprintf(what, sizeof(what), "<%.60s> resource", clu_node_name(n));
	if (!ccsd_names_find(r, what, ref)) {
		ccsd_dangling(r, CCSD_ERROR, n, "ref", what, "define it in <resources>", r->resources, clu_node_name(n),
			ccsd_elem_primary(e));
		return;
	}
	snprintf(scope, sizeof(scope), "used %s", what);
	first = ccsd_names_add(r, scope, ref, n);
	if (first && ccsd_elem_once(e))
		ccsd_found(r->f, if_left_out(r, n, e), "used-twice", n, "ref", "ref=\"%.80s\" in <%s>: it stands in line %d already; such a "
			"resource runs in one place only, and is left out here; remove one of them", ref, clu_node_name(n),
			clu_node_line(first));
}

/* e: what the schema says of n; NULL for a resource of this site alone. shared: a definition in <resources>. */
static void check_resource(struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e, bool shared)
{
	const char *primary = e ? ccsd_elem_primary(e) : NULL;

	if (!primary)
		return;
	/* A site's agent replaces the catalogue's, and may name its resources by another parameter. */
	if (!clu_node_attr(n, primary) && !clu_node_attr(n, "ref") && ccsd_elem_agent(e) &&
	    ccsd_schema_installed(r->schema, "resource", clu_node_name(n), NULL))
		return;
	check_agent(r, n, e);
	if (clu_node_attr(n, "ref") && !shared)
		check_ref(r, n, e);
	else if (!clu_node_attr(n, primary) && !clu_node_attr(n, "ref"))
		ccsd_found(r->f, CCSD_ERROR, "no-name", n, NULL, "<%s> has neither %s nor ref: nothing tells which one is meant; add "
			"%s%s", clu_node_name(n), primary, primary, shared ? "" : ", or ref to one of <resources>");
	else
		check_unique(r, n, e);
	if (!clu_node_attr(n, "ref")) {
		check_name(r, n, e);
		check_needed(r, n, e);
	}
	if (clu_res_element_is(clu_node_name(n), CLU_RES_ADDRESS))
		check_ip(r, n);
	for (const struct clu_node *k = clu_node_child(n, NULL); k; k = clu_node_next(k, NULL))
		check_resource(r, k, ccsd_elem_child(e, clu_node_name(k)), shared);
}

static void check_definitions(struct ccsd_refs *r, const struct ccsd_elem *grammar)
{
	for (const struct clu_node *n = clu_node_child(r->resources, NULL); n; n = clu_node_next(n, NULL)) {
		const struct ccsd_elem *e = ccsd_elem_child(grammar, clu_node_name(n));
		const char *primary = e ? ccsd_elem_primary(e) : NULL, *name = primary ? clu_node_attr(n, primary) : NULL;
		const struct clu_node *first;
		char what[96];

		snprintf(what, sizeof(what), "<%.60s> resource", clu_node_name(n));
		first = name ? ccsd_names_add(r, what, name, n) : NULL;
		/* Addresses are compared as such. */
		if (first && !clu_res_element_is(clu_node_name(n), CLU_RES_ADDRESS))
			ccsd_found(r->f, CCSD_ERROR, "duplicate", n, primary, "%s=\"%.80s\" in <%s>: the <%s> in line %d has the same; give "
				"each its own", primary, name, clu_node_name(n), clu_node_name(n), clu_node_line(first));
		check_resource(r, n, e, true);
	}
}

static void check_unused(struct ccsd_refs *r, const struct ccsd_elem *grammar)
{
	for (const struct clu_node *n = clu_node_child(r->resources, NULL); n; n = clu_node_next(n, NULL)) {
		const struct ccsd_elem *e = ccsd_elem_child(grammar, clu_node_name(n));
		const char *primary = e ? ccsd_elem_primary(e) : NULL, *name = primary ? clu_node_attr(n, primary) : NULL;
		char scope[128];

		snprintf(scope, sizeof(scope), "used <%.60s> resource", clu_node_name(n));
		if (name && !ccsd_names_find(r, scope, name))
			ccsd_found(r->f, CCSD_WARNING, "unused", n, primary, "<%s> \"%.80s\": no service refers to it, so it runs nowhere; add "
				"<%s ref=\"%.80s\"/> to one, or remove it", clu_node_name(n), name, clu_node_name(n), name);
	}
}

/* ---- services ---- */

static void check_track(struct ccsd_refs *r, const struct clu_node *n)
{
	struct clu_track_spec spec;
	const char *fault = clu_track_read(n, &spec);

	if (fault)
		ccsd_found(r->f, CCSD_ERROR, "bad-value", n, NULL, "<track> \"%.80s\": %s; correct or remove it", ccsd_text(n, "name"), fault);
}

static void check_nesting(struct ccsd_refs *r, const struct clu_node *parent, unsigned level)
{
	for (const struct clu_node *n = clu_node_child(parent, NULL); n; n = clu_node_next(n, NULL))
		if (!strcmp(clu_node_name(n), "track"))
			check_track(r, n);
		else if (level <= MAX_NESTING)
			check_nesting(r, n, level + 1);
		else if (strcmp(clu_node_name(n), "action") != 0)
			ccsd_found(r->f, r->refuse, "limit", n, NULL, "<%.60s> is nested too deep: rgmanager reads at most %d levels below a "
				"service, and would not start it; list resources side by side, or split the service",
				clu_node_name(n), MAX_NESTING);
}

static void check_service(struct ccsd_refs *r, const struct clu_node *n)
{
	const char *name = ccsd_text(n, "name"), *domain = ccsd_text(n, "domain"), *recovery = ccsd_text(n, "recovery");
	char folded[256];

	if (strlen(clu_node_name(n)) + 1 + strlen(name) > SERVICE_NAME_BYTES)
		ccsd_found(r->f, CCSD_ERROR, "range", n, "name", "name of %zu bytes in <%s>: rgmanager has room for %d with the type; "
			"shorten it", strlen(name), clu_node_name(n), SERVICE_NAME_BYTES);
	ccsd_fold(domain, folded, sizeof(folded));
	if (*domain && !ccsd_names_find(r, "failoverdomain", folded))
		ccsd_dangling(r, r->no_effect, n, "domain", "failover domain", "add a <failoverdomain> with it or remove the attribute",
			clu_node_child(r->rm, "failoverdomains"), "failoverdomain", "name");
	else if (*domain)
		(void)ccsd_names_add(r, "used domain", folded, n);
	if (recovery[strcspn(recovery, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")]) {
		ccsd_fold(recovery, folded, sizeof(folded));
		ccsd_found(r->f, CCSD_WARNING, "case", n, "recovery", "recovery=\"%.40s\" in <%s>: taken as \"%.40s\"; write it like that",
			recovery, clu_node_name(n), folded);
	}
	ccsd_refs_related(r, n);
	ccsd_refs_order(r, n);
	check_nesting(r, n, 1);
}

/* Event scripts of the original, in S-Lang: nothing runs them, and the services would go other ways than somebody thinks. */
static void check_events(struct ccsd_refs *r)
{
	const struct clu_node *all = clu_node_child(r->rm, "events");

	for (const struct clu_node *e = clu_node_child(all, "event"); e; e = clu_node_next(e, "event"))
		ccsd_found(r->f, CCSD_WARNING, "slang-event", e, NULL, "<event> \"%.80s\": rgmanager runs no S-Lang, so it has no effect; put "
			"a program that does the same into /etc/cluster/rgmanager-events.d on every node, and remove the element (rgmanager(8) "
			"has examples, follow-service among them)", ccsd_text(e, "name"));
	if (ccsd_is_on(r->rm, "central_processing"))
		ccsd_found(r->f, CCSD_WARNING, "slang-event", r->rm, "central_processing", "central_processing in <rm>: there are no S-Lang "
			"scripts that would decide, the rules of the failover domains do; remove it");
}

/* COMPAT: members decide by it together, and an upgrade must not switch the services off. */
static void check_disabled(struct ccsd_refs *r)
{
	const char *value = ccsd_text(r->rm, "disabled");

	if (ccsd_is_on(r->rm, "disabled") && !strchr("1yY", *value))
		ccsd_found(r->f, CCSD_WARNING, "bad-value", r->rm, "disabled", "disabled=\"%s\" in <rm>: rgmanager takes only 1 and yes "
			"as on, so the services run; write 1, or remove it", value);
}

bool ccsd_has_too_many_services(const struct clu_conf *conf, struct ccsd_findings *f)
{
	const struct clu_node *n = clu_node_child(clu_node_child(clu_conf_root(conf), "rm"), NULL);

	for (unsigned count = 0; n && (!is_service(n) || ++count <= CLU_MAX_SERVICES);)
		n = clu_node_next(n, NULL);
	if (n)
		ccsd_found(f, CCSD_ERROR, "range", n, NULL, "service %u: rgmanager manages at most %d; put some of them together",
			CLU_MAX_SERVICES + 1, CLU_MAX_SERVICES);
	return n;
}

void ccsd_refs_rm(struct ccsd_refs *r)
{
	const struct ccsd_elem *rm = ccsd_elem_child(r->grammar, "rm"), *any = ccsd_elem_child(rm, "resources");
	unsigned n_expanded = 0;

	r->resources = clu_node_child(r->rm, "resources");
	r->defaults = clu_node_child(r->rm, "resource-defaults");
	check_domains(r);
	ccsd_names_unique(r, "top service", r->rm, "service", "name", false);
	ccsd_names_unique(r, "top vm", r->rm, CLU_RES_VM, "name", false);
	check_definitions(r, any);
	for (const struct clu_node *n = clu_node_child(r->rm, NULL); n; n = clu_node_next(n, NULL))
		if (is_service(n)) {
			unsigned before = n_expanded;

			n_expanded += ccsd_refs_instances(r, n);
			n_expanded += ccsd_refs_replication(r, n);
			if (before <= CLU_MAX_SERVICES && n_expanded > CLU_MAX_SERVICES)
				ccsd_found(r->f, r->refuse, "instances", n, NULL, "service %u, with one instance for each node: rgmanager "
					"manages at most %d; put some of them together", n_expanded, CLU_MAX_SERVICES);
			/* One that is defined in <resources> is known by the same name here. */
			if (!clu_node_attr(n, "name") && clu_node_attr(n, "ref"))
				(void)ccsd_names_add(r, clu_res_element_is(clu_node_name(n), CLU_RES_GUEST) ? "top vm" : "top service", ccsd_text(n, "ref"), n);
			check_service(r, n);
			check_resource(r, n, ccsd_elem_child(rm, clu_node_name(n)), false);
			ccsd_refs_resources(r, n);
		}
	if (n_expanded <= CLU_MAX_SERVICES)
		ccsd_refs_data(r);
	check_unused(r, any);
	check_unused_domains(r);
	check_events(r);
	check_disabled(r);
}
