/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool addnode, delnode, addfence, delfence. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_tool.h"
#include "ccs_tool_edit.h"
#include "clu_fence_traits.h"
#include "clu_running.h"

/* At most this many words: k=v behind a name. */
#define MAX_WORDS 256

/* k=v words onto an element. */
static int set_words(struct ccs_edit *e, int from, xmlNode *n)
{
	for (int i = from; i < e->n_words; i++) {
		char name[128];
		size_t len = strcspn(e->words[i], "=");

		if (!e->words[i][len] || !len || len >= sizeof(name))
			return ccs_fail("\"%s\" is not of the form parameter=value: correct it", e->words[i]);
		memcpy(name, e->words[i], len);
		name[len] = '\0';
		if (!strcmp(name, "name"))
			return ccs_fail("name= cannot be given as a parameter: it is the name itself");
		if (xmlValidateNCName((const xmlChar *)name, 0) != 0)
			return ccs_fail("\"%s\" cannot be the name of a parameter: correct it", name);
		ccs_doc_set(n, name, e->words[i] + len + 1);
	}
	return 0;
}

static bool number(const char *s, unsigned long min, unsigned long max)
{
	return *s && strspn(s, "0123456789") == strlen(s) && strlen(s) <= 10 && strtoul(s, NULL, 10) >= min &&
	       strtoul(s, NULL, 10) <= max;
}

/* ---- what depends on the number of nodes ---- */

struct votes {
	unsigned long nodes, all; /* all: with those of the quorum disk */
	unsigned long voters; /* nodes with a vote */
};

static struct votes count_votes(const struct ccs_edit *e)
{
	const xmlNode *root = xmlDocGetRootElement(e->d.xml), *disk = ccs_doc_child(root, "quorumd");
	struct votes v = { 0, 0, 0 };

	for (const xmlNode *n = ccs_doc_child(ccs_doc_child(root, "clusternodes"), "clusternode"); n; n = n->next) {
		const char *votes = ccs_doc_attr(n, "votes");

		if (n->type != XML_ELEMENT_NODE)
			continue;
		v.nodes++;
		v.voters += !*votes || strtoul(votes, NULL, 10);
		v.all += *votes ? strtoul(votes, NULL, 10) : 1;
	}
	if (disk && *ccs_doc_attr(disk, "votes"))
		v.all += strtoul(ccs_doc_attr(disk, "votes"), NULL, 10);
	else if (disk && v.nodes)
		v.all += v.nodes - 1;
	return v;
}

static bool is_two_node(const xmlNode *cman)
{
	const char *two = ccs_doc_attr(cman, "two_node");

	return *two && strcmp(two, "0") != 0;
}

/* The comment in <cman> that stands for two_node while the cluster has another size. */
#define TWO_NODE_MARK " ccs_tool restores the two-node mode when this cluster has two nodes again "

static xmlNode *two_node_mark(const xmlNode *cman)
{
	for (xmlNode *k = cman ? cman->children : NULL; k; k = k->next)
		if (k->type == XML_COMMENT_NODE && !strcmp((const char *)k->content, TWO_NODE_MARK))
			return k;
	return NULL;
}

/* Whether the administrator has chosen other rules for quorum, which exclude two_node. A watchdog needs a majority. */
static bool has_quorum_rules(const xmlNode *root, struct votes before)
{
	const xmlNode *cman = ccs_doc_child(root, "cman");
	const char *expected = ccs_doc_attr(cman, "expected_votes");

	for (const xmlNode *n = ccs_doc_child(ccs_doc_child(root, "fencedevices"), "fencedevice"); n; n = n->next)
		if (n->type == XML_ELEMENT_NODE && fence_traits_of(NULL, ccs_doc_attr(n, "agent")).kind == FENCE_AGENT_WATCHDOG)
			return true;
	return ccs_doc_child(root, "quorumd") || ccs_doc_child(root, "quorum") || ccs_doc_child(root, "qdevice") ||
	       *ccs_doc_attr(cman, "two_node") || (*expected && strtoul(expected, NULL, 10) != before.all) ||
	       *ccs_doc_attr(cman, "auto_tie_breaker");
}

/* A cluster that has become a pair survives the loss of a node only with two_node. A file that is being built is left alone. */
static bool needs_two_node(const struct ccs_edit *e, struct votes before, struct votes now)
{
	const xmlNode *root = xmlDocGetRootElement(e->d.xml);

	if (now.nodes != 2 || now.all != 2 || now.voters != 2 || has_quorum_rules(root, before))
		return false;
	return two_node_mark(ccs_doc_child(root, "cman")) || (e->update && (before.nodes > 2 || clu_running("ccsd")));
}

/* Settings of cman that were right for the nodes of before are made right for those of now. */
static void fit_votes(struct ccs_edit *e, struct votes before)
{
	xmlNode *cman = ccs_doc_child(xmlDocGetRootElement(e->d.xml), "cman"), *mark = two_node_mark(cman);
	struct votes now = count_votes(e);
	const char *expected = ccs_doc_attr(cman, "expected_votes");
	bool is_two = is_two_node(cman);
	char text[32];

	if (is_two && before.nodes == 2 && now.nodes != 2) {
		xmlUnsetProp(cman, (const xmlChar *)"two_node");
		xmlUnsetProp(cman, (const xmlChar *)"expected_votes");
		if (!mark)
			xmlAddChild(cman, xmlNewComment((const xmlChar *)TWO_NODE_MARK));
		fprintf(stderr, "ccs_tool: two_node and expected_votes are removed from <cman>: they are for exactly two nodes\n");
	} else if (needs_two_node(e, before, now)) {
		fprintf(stderr, "ccs_tool: two_node and expected_votes are %s in <cman>: each of the two nodes has quorum alone\n",
			mark ? "restored" : "set");
		xmlUnlinkNode(mark);
		xmlFreeNode(mark);
		cman = ccs_doc_section(&e->d, "cman");
		ccs_doc_set(cman, "two_node", "1");
		ccs_doc_set(cman, "expected_votes", "1");
	} else if (!is_two && *expected && before.all != now.all && strtoul(expected, NULL, 10) == before.all) {
		snprintf(text, sizeof(text), "%lu", now.all);
		ccs_doc_set(cman, "expected_votes", text);
		fprintf(stderr, "ccs_tool: expected_votes in <cman> is now %s, as many votes as there are\n", text);
	}
}

/* ---- references ---- */

/* Removes the children `elem` of this name; tells where. */
static void leave(xmlNode *from, const char *elem, const char *name, const char *what)
{
	xmlNode *n;

	while ((n = ccs_doc_find(from, elem, "name", name)) != NULL) {
		xmlUnlinkNode(n);
		xmlFreeNode(n);
		fprintf(stderr, "ccs_tool: node %s is taken out of %s %s as well\n", name, what, ccs_doc_attr(from, "name"));
	}
}

static void leave_all(xmlNode *parent, const char *elem, const char *what, const char *of, const char *name)
{
	for (xmlNode *n = ccs_doc_child(parent, elem); n; n = n->next)
		if (n->type == XML_ELEMENT_NODE)
			leave(n, of, name, what);
}

static bool has_device(const xmlNode *n, const char *name)
{
	for (const xmlNode *k = n ? n->children : NULL; k; k = k->next)
		if (k->type == XML_ELEMENT_NODE &&
			((!strcmp((const char *)k->name, "device") && !strcmp(ccs_doc_attr(k, "name"), name)) ||
				has_device(k, name)))
			return true;
	return false;
}

/* ---- commands ---- */

static int add_node(struct ccs_edit *e)
{
	xmlNode *nodes = ccs_doc_section(&e->d, "clusternodes"), *n;
	const char *name = e->words[0], *nodeid = CCS_OPT(e, 'n'), *fence = CCS_OPT(e, 'f');
	const char *votes = CCS_OPT(e, 'v') ? CCS_OPT(e, 'v') : "1";
	struct votes before = count_votes(e);

	if (ccs_doc_find(nodes, "clusternode", "name", name))
		return ccs_fail("node %s already exists in %s", name, e->in);
	if (!nodeid)
		return ccs_fail("nodeid not specified: add -n with a number that no other node has");
	if (!number(nodeid, 1, 4294967295u))
		return ccs_fail("nodeid %s is no whole number from 1 on: correct it", nodeid);
	if (!number(votes, 0, 255))
		return ccs_fail("votes %s is no whole number from 0 to 255: correct it", votes);
	for (n = ccs_doc_child(nodes, "clusternode"); n; n = n->next)
		if (n->type == XML_ELEMENT_NODE && strtoul(ccs_doc_attr(n, "nodeid"), NULL, 10) == strtoul(nodeid, NULL, 10))
			return ccs_fail("nodeid %s is in use by node %s: take another", nodeid, ccs_doc_attr(n, "name"));
	if (fence && !ccs_doc_find(ccs_doc_section(&e->d, "fencedevices"), "fencedevice", "name", fence))
		return ccs_fail("fence type %s not known: add it first with \"ccs_tool addfence\"", fence);
	if (!fence && e->n_words > 1)
		return ccs_fail("\"%s\" is for a fence device: name it with -f", e->words[1]);
	n = ccs_doc_add(nodes, "clusternode");
	ccs_doc_set(n, "name", name);
	ccs_doc_set(n, "votes", votes);
	ccs_doc_set(n, "nodeid", nodeid);
	fit_votes(e, before);
	/* COMPAT: a script that only writes a file gets the file that it always got. */
	if (e->update && clu_running("ccsd") &&
		ccs_doc_set_patience(&e->d, is_two_node(ccs_doc_child(xmlDocGetRootElement(e->d.xml), "cman"))))
		fprintf(stderr, "ccs_tool: <fence_daemon> now waits for nodes that start late\n");
	if (CCS_OPT(e, 'a'))
		ccs_doc_set(ccs_doc_add(n, "altname"), "name", CCS_OPT(e, 'a'));
	if (fence) {
		xmlNode *method = ccs_doc_add(ccs_doc_add(n, "fence"), "method"), *device = ccs_doc_add(method, "device");

		ccs_doc_set(method, "name", "single");
		ccs_doc_set(device, "name", fence);
		return set_words(e, 1, device);
	}
	return 0;
}

static int add_fence(struct ccs_edit *e)
{
	xmlNode *devices = ccs_doc_section(&e->d, "fencedevices"), *n;

	if (ccs_doc_find(devices, "fencedevice", "name", e->words[0]))
		return ccs_fail("fence type %s already exists in %s", e->words[0], e->in);
	n = ccs_doc_add(devices, "fencedevice");
	ccs_doc_set(n, "name", e->words[0]);
	ccs_doc_set(n, "agent", e->words[1]);
	return set_words(e, 2, n);
}

static int delete_entry(struct ccs_edit *e, const char *parent, const char *elem, const char *what)
{
	xmlNode *n = ccs_doc_find(ccs_doc_child(xmlDocGetRootElement(e->d.xml), parent), elem, "name", e->words[0]);

	if (!n)
		return ccs_fail("%s %s does not exist in %s", what, e->words[0], e->in);
	xmlUnlinkNode(n);
	xmlFreeNode(n);
	return 0;
}

static int del_node(struct ccs_edit *e)
{
	xmlNode *root = xmlDocGetRootElement(e->d.xml);
	struct votes before = count_votes(e);
	int r = delete_entry(e, "clusternodes", "clusternode", "node");

	if (r < 0)
		return r;
	/* A local edit keeps the references to the node, and two_node: the next edit may add the node again. */
	if (e->update) {
		leave_all(ccs_doc_child(ccs_doc_child(root, "rm"), "failoverdomains"), "failoverdomain", "failover domain",
			"failoverdomainnode", e->words[0]);
		leave_all(ccs_doc_child(root, "dlm"), "lockspace", "lockspace", "master", e->words[0]);
	}
	if (e->update || !is_two_node(ccs_doc_child(root, "cman")))
		fit_votes(e, before);
	return 0;
}

static int del_fence(struct ccs_edit *e)
{
	const xmlNode *nodes = ccs_doc_child(xmlDocGetRootElement(e->d.xml), "clusternodes");

	for (const xmlNode *n = ccs_doc_child(nodes, "clusternode"); n; n = n->next)
		if (n->type == XML_ELEMENT_NODE && has_device(n, e->words[0]) && ccs_edit_in_use(e, "fence type", n) < 0)
			return -EINVAL;
	return delete_entry(e, "fencedevices", "fencedevice", "fence type");
}

static const struct ccs_edit_spec specs[] = {
	{ "addnode", "NAME [parameter=value]...", 1, MAX_WORDS,
		CCS_OPTIONS({ 'n', true, "nodeid", "=N", "its number, required" },
			{ 'v', true, "votes", "=N", "its votes (default: 1)" },
			{ 'a', true, "altname", "=NAME", "its name on a second network" },
			{ 'f', true, "fence_type", "=NAME", "the fence device of the list in the file; parameters are for this node" }),
		add_node },
	{ "delnode", "NAME", 1, 1, NULL, del_node },
	{ "addfence", "NAME AGENT [parameter=value]...", 2, MAX_WORDS, NULL, add_fence },
	{ "delfence", "NAME", 1, 1, NULL, del_fence },
};

int ccs_tool_nodes(int argc, char **argv)
{
	return ccs_edit_run(specs, sizeof(specs) / sizeof(specs[0]), argc, argv);
}
