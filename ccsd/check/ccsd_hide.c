/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The copy of cluster.conf that a reader gets. A value is shown only if it is known to hold no secret. */
#include <errno.h>
#include <string.h>

#include <libxml/tree.h>

#include "ccsd_schema.h"
#include "ccsd_vet.h"
#include "clu_conf.h"
#include "clu_secret.h"

/* e: what the schema knows of the element; NULL: nothing. */
static bool is_shown(const xmlNode *n, const struct ccsd_elem *e, const xmlAttr *a)
{
	const char *name = (const char *)a->name;
	const char *value = a->children && a->children->content ? (const char *)a->children->content : "";

	if (!strcmp(name, "name") || !strcmp(name, "ref"))
		return true;
	if (e && ccsd_elem_attr(e, name) && (!strcmp(name, "capacity") || !strcmp(name, "demand")))
		return true;
	return e && ccsd_elem_attr(e, name) && !clu_secret_attr((const char *)n->name, name) && !clu_secret_free_form(value);
}

static int hide(xmlNode *n, const struct ccsd_elem *e)
{
	int r = 0;

	for (xmlAttr *a = n->properties; a; a = a->next)
		if (!is_shown(n, e, a) && !xmlSetNsProp(n, a->ns, a->name, (const xmlChar *)CLU_SECRET_MASK))
			return -ENOMEM;
	for (xmlNode *k = n->children, *next; k && r == 0; k = next) {
		next = k->next;
		if (k->type == XML_ELEMENT_NODE) {
			r = hide(k, e ? ccsd_elem_child(e, (const char *)k->name) : NULL);
		} else {
			xmlUnlinkNode(k); /* comments and text */
			xmlFreeNode(k);
		}
	}
	return r;
}

int ccsd_vet_hide(void *ctx, const struct ccsd_doc *doc, struct clu_buf *ret)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	xmlDoc *copy = xmlNewDoc((const xmlChar *)"1.0");
	xmlNode *root = NULL;
	xmlChar *text = NULL;
	int len = 0, r = clu_conf_parse(doc->data, doc->len, "cluster.conf", &conf, &errs);

	if (r == 0 && copy)
		root = xmlDocCopyNode((xmlNode *)clu_node_xml(clu_conf_root(conf)), copy, 1);
	if (root) {
		(void)xmlDocSetRootElement(copy, root);
		if (hide(root, ccsd_schema_root(ctx, (const char *)root->name)) == 0)
			xmlDocDumpFormatMemoryEnc(copy, &text, &len, "UTF-8", 1);
	}
	if (text)
		clu_buf_append(ret, text, (size_t)len);
	if (r == 0)
		r = text ? ret->error : -ENOMEM;
	xmlFree(text);
	xmlFreeDoc(copy);
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return r;
}
