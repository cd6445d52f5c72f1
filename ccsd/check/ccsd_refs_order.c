/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A database that starts before an address of its service. Its agent cannot bind it there, and its default is localhost. */
#include <stdio.h>

#include "ccsd_refs_priv.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* The start order of a service's children, as in agents/resource/service. Other types follow, in the order of the file. */
static const char *const ordered_types[] = { "iscsi", "mdraid", "lvm", "fs", "clusterfs", "netfs", "nfsexport", "nfsclient", "ip",
	"smb", "script" };

static unsigned start_rank(const struct clu_node *n)
{
	unsigned rank = 0;

	while (rank < COUNT(ordered_types) && strcmp(ordered_types[rank], clu_node_name(n)) != 0)
		rank++;
	return rank;
}

/* PostgreSQL leaves out a named address that is not up yet. */
static bool listens_on_wildcard(const char *options)
{
	static const char *const wildcards[] = { "*", "0.0.0.0", "::" };
	static const char separators[] = "=,'\"\\ \t";
	const char *word = strstr(options, "listen_addresses");

	while (word && *word && *word != '-') {
		size_t len = strcspn(word, separators);

		for (unsigned i = 0; i < COUNT(wildcards); i++)
			if (len == strlen(wildcards[i]) && !strncmp(word, wildcards[i], len))
				return true;
		word += len + strspn(word + len, separators);
	}
	return false;
}

/* For a database that may not listen on a later address: the setting that decides it. NULL for anything else. */
static const char *missing_setting(const struct ccsd_refs *r, const struct clu_node *n)
{
	const char *type = clu_node_name(n);
	char scope[96];

	if (clu_node_attr(n, "ref")) {
		snprintf(scope, sizeof(scope), "<%.60s> resource", type);
		n = ccsd_names_find(r, scope, ccsd_text(n, "ref"));
	}
	if (!strcmp(type, "mysql") || !strcmp(type, "mariadb"))
		return clu_node_attr(n, "listen_address") ? NULL : "listen_address";
	if (strcmp(type, "postgresql") != 0 && strcmp(type, "postgres-8") != 0)
		return NULL;
	return listens_on_wildcard(ccsd_text(n, "postmaster_options")) ? NULL : "listen_addresses in postmaster_options";
}

/* *database is the first one that has started, and that is not reported yet. */
static void visit(struct ccsd_refs *r, const struct clu_node *n, const struct clu_node **database)
{
	if (*database && !strcmp(clu_node_name(n), "ip")) {
		ccsd_found(r->f, CCSD_WARNING, "start-order", *database, NULL,
			"<%s> starts before the <ip> in line %d, so clients may not reach it there; put the <ip> before it "
			"in the same parent, or set %s to a wildcard",
			clu_node_name(*database), clu_node_line(n), missing_setting(r, *database));
		*database = NULL;
	}
	/* A replicated database listens on all addresses. */
	if (!*database && !clu_node_attr(clu_node_parent(n), "replication") && missing_setting(r, n))
		*database = n;
	for (const struct clu_node *child = clu_node_child(n, NULL); child; child = clu_node_next(child, NULL))
		visit(r, child, database);
}

void ccsd_refs_order(struct ccsd_refs *r, const struct clu_node *service)
{
	const struct clu_node *database = NULL;

	for (unsigned rank = 0; rank <= COUNT(ordered_types); rank++)
		for (const struct clu_node *n = clu_node_child(service, NULL); n; n = clu_node_next(n, NULL))
			if (start_rank(n) == rank)
				visit(r, n, &database);
}
