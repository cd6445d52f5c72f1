/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Settings that are allowed, and that switch a safeguard off. */
#include "ccsd_refs_priv.h"
#include "clu_fence_device.h"

#define CERTIFICATES "/etc/corosync/qdevice/net/nssdb"

static void check_pair(struct ccsd_refs *r)
{
	const struct clu_node *fenced = clu_node_child(r->root, "fence_daemon");

	if (!ccsd_is_on(r->cman, "two_node"))
		return;
	if (ccsd_is_on(fenced, "clean_start"))
		ccsd_found(r->f, CCSD_WARNING, "risk", fenced, "clean_start",
			"clean_start in a pair: a node that starts and does not hear its peer runs the services without fencing "
			"it, so they may run twice; remove it");
	if (ccsd_number(fenced, "two_node_delay", 1) == 0)
		ccsd_found(r->f, CCSD_WARNING, "risk", fenced, "two_node_delay",
			"two_node_delay=\"0\": in a split both nodes fence at once, and both may go down; remove it, unless the "
			"devices of one node have a delay");
}

static void check_certificates(struct ccsd_refs *r)
{
	const struct clu_node *q = clu_node_child(r->root, "qdevice");

	if (q && strcmp(ccsd_text(q, "tls"), "off") != 0 && ccsd_schema_asks(r->schema) &&
		!ccsd_schema_installed(r->schema, "file", CERTIFICATES, NULL) &&
		!ccsd_schema_installed(r->schema, "arbiter", ccsd_text(q, "host"), NULL))
		ccsd_found(r->f, CCSD_WARNING, "risk", q, NULL,
			"<qdevice>: this node has no certificates for it, so it gets no vote over TLS; install them with \"ccs_tool arbiter HOST\"");
}

static bool takes_missing_as_off(const struct fence_device *d)
{
	return fence_device_param(d, "missing_as_off") &&
	       ccsd_is_on(clu_node_attr(d->def, "missing_as_off") ? d->def : d->xml, "missing_as_off");
}

/* Any method that succeeds ends the fencing. So another device of the same method has to prove it. */
static void check_proof(struct ccsd_refs *r, const struct clu_node *node, const struct clu_node *method)
{
	const struct clu_node *doubtful = NULL;
	struct fence_device d;

	for (const struct clu_node *xml = clu_node_child(method, "device"); xml; xml = clu_node_next(xml, "device")) {
		fence_device_read(&d, xml, NULL);
		if (d.verb == FENCE_VERB_ON || d.verb == FENCE_VERB_QUERY || d.traits.kind == FENCE_AGENT_HEURISTIC)
			continue;
		if (!takes_missing_as_off(&d))
			return;
		doubtful = doubtful ? doubtful : xml;
	}
	if (doubtful)
		ccsd_found(r->f, CCSD_WARNING, "risk", doubtful, NULL,
			"method \"%.80s\" of node \"%.80s\": with missing_as_off a wrong or changed port counts as off while the "
			"node runs on; remove it, or add a device that proves the fencing",
			ccsd_text(method, "name"), ccsd_text(node, "name"));
}

/* NULL if the device is no UPS. */
static const char *outlet_of(const struct fence_device *d)
{
	const char *slash = d->agent ? strrchr(d->agent, '/') : NULL;

	return d->agent && !strcmp(slash ? slash + 1 : d->agent, "fence_nut") ? fence_device_param(d, "port") : NULL;
}

/* The first user of each UPS is kept, and the first that switches all of it. */
static void check_outlets(struct ccsd_refs *r, const struct clu_node *node, const struct clu_node *method)
{
	for (const struct clu_node *xml = clu_node_child(method, "device"); xml; xml = clu_node_next(xml, "device")) {
		const struct clu_node *other, *first;
		struct clu_buf ups = CLU_BUF_INIT;
		struct fence_device d;
		const char *outlet, *name, *host;

		fence_device_read(&d, xml, NULL);
		outlet = outlet_of(&d);
		if (!outlet)
			continue;
		name = fence_device_param(&d, "ups");
		host = fence_device_param(&d, "ipaddr");
		clu_buf_printf(&ups, "%s@%s", name ? name : "", host ? host : "");
		other = ccsd_names_find(r, strcmp(outlet, "all") ? "whole UPS" : "UPS outlet", clu_buf_text(&ups));
		first = ccsd_names_add(r, strcmp(outlet, "all") ? "UPS outlet" : "whole UPS", clu_buf_text(&ups), node);
		if (other && other != node && first != node)
			ccsd_found(r->f, CCSD_WARNING, "same-target", xml, NULL,
				"nodes \"%.80s\" and \"%.80s\" share a UPS, and one has the outlet \"all\", so fencing it "
				"switches both off; give each its own outlet",
				ccsd_text(other, "name"), ccsd_text(node, "name"));
		clu_buf_free(&ups);
	}
}

void ccsd_refs_risks(struct ccsd_refs *r)
{
	const struct clu_node *node = clu_node_child(r->nodes, "clusternode");

	check_pair(r);
	check_certificates(r);
	for (unsigned i = 0; node && i < CCSD_MAX_PLANS; i++, node = clu_node_next(node, "clusternode")) {
		for (const struct clu_node *m = clu_node_path(node, "fence/method"); m; m = clu_node_next(m, "method")) {
			check_proof(r, node, m);
			check_outlets(r, node, m);
		}
	}
}
