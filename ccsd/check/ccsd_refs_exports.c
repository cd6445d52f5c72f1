/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exported disks: <gnbd>, and the logical units of iSCSI targets. */
#include "ccsd_refs_priv.h"
#include "clu_export.h"
#include "clu_import.h"

#define MAX_GNBD_CHECKED 1024 /* elements of <gnbd>; the search is quadratic */

/* The first <export> with the name and the server of n. */
static const struct clu_node *find_export(const struct clu_node *gnbd, const struct clu_node *n)
{
	for (const struct clu_node *e = clu_node_child(gnbd, "export"); e; e = clu_node_next(e, "export"))
		if (!strcmp(ccsd_text(e, "name"), ccsd_text(n, "name")) &&
			!strcmp(ccsd_text(e, "server"), ccsd_text(n, "server")))
			return e;
	return NULL;
}

static bool has_address(const struct ccsd_refs *r, const char *address)
{
	const size_t len = strlen(address);

	for (const struct clu_node *n = r->rm; n; n = clu_export_walk(r->rm, n)) {
		const struct clu_res res = clu_res_of(n, NULL);
		const char *own = clu_res_address(&res);

		if (own && strcspn(own, "/") == len && !strncmp(own, address, len))
			return true;
	}
	return false;
}

/* false: it is no import of a service's export. A host name is not looked up. */
static bool check_floating(struct ccsd_refs *r, const struct clu_node *import)
{
	const char *server = ccsd_text(import, "server");
	const struct clu_export e = clu_export_find(r->root, ccsd_text(import, "name"), server);

	if (!e.service)
		return false;
	if (!server[strspn(server, "0123456789.")] && !has_address(r, server))
		ccsd_found(r->f, CCSD_WARNING, "no-effect", import, "server",
			"server=\"%.80s\" in <import>: no service has this "
			"address; use that of service \"%.80s\"",
			server, ccsd_text(e.service, "name"));
	for (const struct clu_node *n = clu_node_child(r->nodes, "clusternode"); n; n = clu_node_next(n, "clusternode")) {
		const char *node = ccsd_text(n, "name");

		if (!clu_import_is_for(import, node) || clu_export_is_safe_for(&e, node))
			continue;
		ccsd_found(r->f, r->refuse, "own-import", import, "name",
			"name=\"%.80s\" in <import>: %.80s may come to serve this "
			"file itself, and could then hang when memory is short; export a block device, or name only other nodes in "
			"nodes=",
			ccsd_text(import, "name"), node);
		break;
	}
	return true;
}

/* A missing export is only a warning: a command may export a disk too. */
static void check_gnbd(struct ccsd_refs *r)
{
	const struct clu_node *gnbd = clu_node_child(r->root, "gnbd");
	unsigned left = MAX_GNBD_CHECKED;

	for (const struct clu_node *n = clu_node_child(gnbd, NULL); n && left--; n = clu_node_next(n, NULL)) {
		const struct clu_node *export = find_export(gnbd, n);

		if (!clu_node_attr(n, "server") || (!strcmp(clu_node_name(n), "import") && check_floating(r, n)))
			continue;
		if (!ccsd_names_find(r, "clusternode", ccsd_text(n, "server")))
			ccsd_dangling(r, CCSD_WARNING, n, "server", "cluster node", "add a <clusternode> with it", r->nodes,
				"clusternode", "name");
		else if (!export)
			ccsd_found(r->f, CCSD_WARNING, "no-effect", n, "name",
				"name=\"%.80s\" in <import>: its server has no such "
				"<export>, so each start waits for it; correct it, or add the export",
				ccsd_text(n, "name"));
		else if (export != n && !strcmp(clu_node_name(n), "export"))
			ccsd_found(r->f, CCSD_WARNING, "duplicate", n, "name",
				"name=\"%.80s\" in <export>: the one in line %d has the "
				"same, and this one is left out; give it a name of its own",
				ccsd_text(n, "name"),
				clu_node_line(export));
	}
}

static void refuse_clash(void *refs, const struct clu_node *unit, const struct clu_node *earlier, const char *attr)
{
	struct ccsd_refs *r = refs;

	ccsd_found(r->f, r->refuse, "same-disk-id", unit, "name",
		"name=\"%.80s\" in <%s>: its disk gets the same SCSI id as "
		"\"%.80s\", so multipath would join the two; give the newer one an %s of its own, in hexadecimal digits",
		ccsd_text(unit, "name"), clu_node_name(unit), ccsd_text(earlier, "name"), attr);
}

void ccsd_refs_exports(struct ccsd_refs *r)
{
	check_gnbd(r);
	clu_export_clashes(r->root, refuse_clash, r);
}
