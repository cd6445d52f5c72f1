/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_tool_arbiter.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_tool.h"
#include "clu_capture.h"
#include "clu_path.h"

#define INSTALL_S 600 /* ssh may ask for passwords */

/* It becomes the name of a folder, and a word for ssh. */
static bool is_host(const char *host)
{
	for (const char *p = host; *p; p++)
		if (!isalnum((unsigned char)*p) && !strchr(p == host ? ":" : ":.-_", *p))
			return false;
	return *host;
}

xmlNode *ccs_arbiter_set(struct ccs_doc *d, const char *host)
{
	xmlNode *cman = ccs_doc_child(xmlDocGetRootElement(d->xml), "cman"), *qdevice;

	if (!is_host(host)) {
		(void)ccs_fail("\"%.80s\" is no host name or address: name the machine with corosync-qnetd first", host);
		return NULL;
	}
	if (cman) {
		(void)xmlUnsetProp(cman, BAD_CAST "two_node");
		(void)xmlUnsetProp(cman, BAD_CAST "expected_votes");
	}
	(void)ccs_doc_set_patience(d, false);
	qdevice = ccs_doc_section(d, "qdevice");
	ccs_doc_set(qdevice, "host", host);
	(void)xmlUnsetProp(qdevice, BAD_CAST "tls");
	return qdevice;
}

/* Without a running cluster, no node counts as absent. */
static bool is_absent(const xmlNode *node, struct ccsd_members members)
{
	const unsigned long nodeid = strtoul(ccs_doc_attr(node, "nodeid"), NULL, 10);

	for (unsigned i = 0; i < members.n; i++)
		if (members.nodeid[i] == nodeid)
			return false;
	return members.n > 0;
}

/* The members, then "--" and the absent nodes. */
static void list_nodes(const xmlNode *root, const char *ret[CLU_MAX_NODES + 1])
{
	const xmlNode *first = ccs_doc_child(ccs_doc_child(root, "clusternodes"), "clusternode");
	const struct ccsd_members members = ccs_tool_members();
	unsigned n = 0;

	for (const xmlNode *k = first; k && n < CLU_MAX_NODES; k = k->next)
		if (k->type == XML_ELEMENT_NODE && !is_absent(k, members))
			ret[n++] = ccs_doc_attr(k, "name");
	ret[n++] = "--";
	for (const xmlNode *k = first; k && n <= CLU_MAX_NODES; k = k->next)
		if (k->type == XML_ELEMENT_NODE && is_absent(k, members))
			ret[n++] = ccs_doc_attr(k, "name");
}

int ccs_arbiter_certify(const xmlNode *root, const char *only)
{
	const xmlNode *qdevice = ccs_doc_child(root, "qdevice");
	const char *host = ccs_doc_attr(qdevice, "host"), *port = ccs_doc_attr(qdevice, "port");
	char program[PATH_MAX], folder[PATH_MAX];
	const char *argv[5 + CLU_MAX_NODES + 2] = { program, folder, ccs_doc_attr(root, "name"), host,
		*port ? port : "5403", only };
	struct clu_buf said = CLU_BUF_INIT;
	int r;

	snprintf(program, sizeof(program), "%s/hawser-arbiter", clu_path(CLU_PATH_LIBEXEC));
	snprintf(folder, sizeof(folder), "%s/qnetd/%s", clu_path(CLU_PATH_KEYS), host);
	if (!only)
		list_nodes(root, argv + 5);
	r = clu_capture(argv, INSTALL_S, &said, &said);
	fputs(clu_buf_text(&said), stderr);
	clu_buf_free(&said);
	if (r < 0)
		(void)ccs_fail("%s has not finished: %s", program, clu_capture_why(r));
	return r ? ccs_fail("the arbiter is not set up, and cluster.conf is unchanged; remove the cause and repeat") : 0;
}

int ccs_arbiter_install(const struct ccs_doc *d)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = ccs_doc_text(d, &text);

	/* No machine is touched for a version that would be refused. */
	if (r == 0)
		r = ccs_tool_check_edit(&d->before, &text, d->in, CCS_EDIT_LOCAL);
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	return r < 0 ? r : ccs_arbiter_certify(xmlDocGetRootElement(d->xml), NULL);
}
