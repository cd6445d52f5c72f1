/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "task_draft.h"

#include <err.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"

static void *allocated(void *p)
{
	if (!p)
		errx(1, "out of memory");
	return p;
}

xmlNode *task_parse(const void *data, size_t len, const char *file, const char **ret_why)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf;

	/* This bounds the document, and refuses entities. */
	if (clu_conf_parse(data, len, file, &conf, &why) < 0) {
		*ret_why = task_join(task_split(clu_buf_text(&why), "\n"), "\n");
		return NULL;
	}
	clu_conf_unref(conf);
	return xmlDocGetRootElement(allocated(xmlReadMemory(data, (int)len, file, NULL, XML_PARSE_NONET | XML_PARSE_NOERROR)));
}

xmlNode *task_copy(const xmlNode *root)
{
	return xmlDocGetRootElement(allocated(xmlCopyDoc(root->doc, 1)));
}

const char *task_document(const xmlNode *root)
{
	xmlChar *text = NULL;
	int len;

	xmlDocDumpMemoryEnc(root->doc, &text, &len, "UTF-8");
	return allocated(text);
}

static bool has_attributes_of(const xmlNode *a, const xmlNode *b)
{
	for (const xmlAttr *p = b->properties; p; p = p->next)
		if (!xmlStrEqual(xmlGetProp(a, p->name), xmlGetProp(b, p->name)))
			return false;
	return true;
}

bool task_same(const xmlNode *a, const xmlNode *b)
{
	if (!a || !b)
		return a == b;
	return xmlStrEqual(a->name, b->name) && has_attributes_of(a, b) && has_attributes_of(b, a) && task_same_children(a, b);
}

bool task_same_children(const xmlNode *a, const xmlNode *b)
{
	xmlNode *x = xmlFirstElementChild((xmlNode *)a), *y = xmlFirstElementChild((xmlNode *)b);

	while (x && task_same(x, y)) {
		x = xmlNextElementSibling(x);
		y = xmlNextElementSibling(y);
	}
	return !x && !y;
}

xmlNode **task_all(const xmlNode *from, const char *path)
{
	xmlXPathContext *context = from ? allocated(xmlXPathNewContext(from->doc)) : NULL;
	xmlXPathObject *found = from ? allocated(xmlXPathNodeEval((xmlNode *)from, BAD_CAST path, context)) : NULL;
	int n = found ? xmlXPathNodeSetGetLength(found->nodesetval) : 0;
	xmlNode **all = allocated(calloc((size_t)n + 1, sizeof(*all)));

	for (int i = 0; i < n; i++)
		all[i] = found->nodesetval->nodeTab[i];
	xmlXPathFreeObject(found);
	xmlXPathFreeContext(context);
	return all;
}

xmlNode *task_first(const xmlNode *from, const char *path)
{
	return *task_all(from, path);
}

xmlNode *task_named(const xmlNode *from, const char *path, const char *name)
{
	xmlNode **n = task_all(from, path);

	while (*n && strcmp(task_attr(*n, "name"), name))
		n++;
	return *n;
}

json_t *task_values(const xmlNode *from, const char *path)
{
	json_t *values = json_array();

	for (xmlNode **n = task_all(from, path); *n; n++)
		task_push(values, allocated(xmlNodeGetContent(*n)));
	return values;
}

const char *task_attr(const xmlNode *element, const char *name)
{
	const xmlAttr *a = xmlHasProp(element, BAD_CAST name);

	return a && a->children ? (const char *)a->children->content : "";
}

void task_set_attr(xmlNode *element, const char *name, const char *value)
{
	if (value && *value)
		allocated(xmlSetProp(element, BAD_CAST name, BAD_CAST value));
}

/* A line break, with the element's own indentation and `more`. */
static xmlNode *indent_of(const xmlNode *element, const char *more)
{
	const char *line = xmlIsBlankNode(element->prev) ? strrchr((const char *)element->prev->content, '\n') : NULL;

	return allocated(xmlNewDocText(element->doc, BAD_CAST task_format("%s%s", line ?: "\n", more)));
}

xmlNode *task_add_element(xmlNode *parent, const char *const *words)
{
	const char *tag = *words++;
	xmlNode *sibling = task_first(parent, task_format("%s[last()]", tag)) ?: xmlLastElementChild(parent);
	xmlNode *child = allocated(xmlNewDocNode(parent->doc, NULL, BAD_CAST tag, NULL));

	if (sibling) {
		xmlAddNextSibling(sibling, child);
		xmlAddNextSibling(sibling, indent_of(sibling, ""));
	} else {
		xmlAddChild(parent, indent_of(parent, "  "));
		xmlAddChild(parent, child);
		xmlAddChild(parent, indent_of(parent, ""));
	}
	for (; *words; words += 2)
		task_set_attr(child, words[0], words[1]);
	return child;
}

xmlNode *task_section(xmlNode *parent, const char *tag)
{
	return task_first(parent, tag) ?: task_add(parent, tag);
}

const char *task_unique(const char *stem, const json_t *taken)
{
	const char *name = stem;

	for (unsigned n = 2; task_has(taken, name); n++)
		name = task_format("%s-%u", stem, n);
	return name;
}
