/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The new cluster.conf: its tree, its text, and what the validator finds in it. */
#include "config.h"

#include <errno.h>

#include "ccsd_validate.h"
#include "clu_resource.h"
#include "import_model.h"

#define WIDTH 120
#define MAX_FINDINGS 10000

struct writer {
	struct clu_buf text;
	struct import_list origins; /* of each line */
};

xmlNode *import_add_element(xmlNode *parent, xmlNode *origin, const char *const *words)
{
	xmlNode *element = xmlNewChild(parent, NULL, BAD_CAST words[0], NULL);

	element->_private = origin ?: parent->_private;
	for (words++; *words; words += 2)
		task_set_attr(element, words[0], words[1]);
	return element;
}

xmlNode *import_section(xmlNode *parent, const char *tag)
{
	return import_child(parent, tag) ?: import_add(parent, NULL, tag);
}

void import_set_number(xmlNode *element, const char *name, unsigned value)
{
	task_set_attr(element, name, task_format("%u", value));
}

void import_set_param(xmlNode *element, const char *name, const struct import_setting *param)
{
	import_take_setting(param);
	if (!strcmp(param->value, "lrm://"))
		import_refuse(param->xml, "cibsecret",
			"cibsecret keeps this value outside of the CIB. "
			"Put it back with \"cibsecret unstash\", or into a copy of the CIB.");
	else if (xmlValidateNCName(BAD_CAST name, 0) || task_begins(name, "__") || import_among(name, "ref xmlns") ||
		 xmlHasProp(element, BAD_CAST name))
		import_refuse(param->xml, "invalid", "cluster.conf cannot pass a parameter of this name to an agent. Remove it.");
	else
		xmlSetProp(element, BAD_CAST name, BAD_CAST param->value);
}

void import_comment(xmlNode *element, const char *text)
{
	char *line = task_format(" %s ", task_join(task_split(text, "\n\r\t"), " "));

	for (char *dashes = line; (dashes = strstr(dashes, "--"));)
		*++dashes = ' ';
	if (*text)
		xmlAddPrevSibling(element, xmlNewDocComment(element->doc, BAD_CAST line));
}

void import_begin_output(struct import *c)
{
	static const char *const sections[] = { "cman", "totem", "fence_daemon", "clusternodes", "fencedevices", "rm" };
	xmlDoc *doc = xmlNewDoc(NULL);

	c->out = xmlNewDocNode(doc, NULL, BAD_CAST "cluster", NULL);
	c->out->_private = c->cib;
	xmlDocSetRootElement(doc, c->out);
	for (unsigned i = 0; i < IMPORT_COUNT(sections); i++)
		import_section(c->out, sections[i]);
	import_section(import_section(c->out, "rm"), "failoverdomains");
}

static void new_line(struct writer *w, const xmlNode *element, unsigned indent)
{
	import_push(&w->origins, element->_private ?: element->parent->_private);
	clu_buf_printf(&w->text, "\n%*s", (int)indent, "");
}

static const char *attribute_text(const xmlAttr *a)
{
	struct clu_buf text = CLU_BUF_INIT;

	clu_buf_printf(&text, " %s=\"", a->name);
	for (const char *c = task_attr(a->parent, (const char *)a->name); *c; c++) {
		if (*c == '&' || *c == '<')
			clu_buf_str(&text, *c == '&' ? "&amp;" : "&lt;");
		else if (*c == '"')
			clu_buf_str(&text, "&quot;");
		else if ((unsigned char)*c < ' ')
			clu_buf_printf(&text, "&#%d;", *c);
		else
			clu_buf_append(&text, c, 1);
	}
	clu_buf_str(&text, "\"");
	return clu_buf_text(&text);
}

static bool is_empty(const xmlNode *element)
{
	IMPORT_CHILDREN(child, element, NULL)
		if (!is_empty(child))
			return false;
	return import_is(element, NULL) && !element->properties;
}

static bool begins_paragraph(const xmlNode *n)
{
	const xmlNode *before = n->prev;

	while (before && is_empty(before))
		before = before->prev;
	return import_is(before, NULL) && (import_is(n->parent, "rm") || (import_is(n->parent, "cluster") && n->children));
}

static void write_node(struct writer *w, const xmlNode *n, unsigned indent)
{
	size_t column = indent + 1 + strlen((const char *)n->name);
	bool has_children = false;

	if (begins_paragraph(n))
		new_line(w, n, 0);
	new_line(w, n, indent);
	if (n->type == XML_COMMENT_NODE) {
		clu_buf_printf(&w->text, "<!--%s-->", n->content);
		return;
	}
	clu_buf_printf(&w->text, "<%s", n->name);
	for (const xmlAttr *a = n->properties; a; a = a->next) {
		const char *text = attribute_text(a);

		if (a != n->properties && column + strlen(text) > WIDTH - 2) {
			column = indent + 3;
			new_line(w, n, indent + 3);
		}
		clu_buf_str(&w->text, text);
		column += strlen(text);
	}
	for (const xmlNode *child = n->children; child; child = child->next) {
		if (is_empty(child))
			continue;
		clu_buf_str(&w->text, has_children ? "" : ">");
		has_children = true;
		write_node(w, child, indent + 2);
	}
	if (has_children)
		new_line(w, n, indent);
	clu_buf_str(&w->text, has_children ? task_format("</%s>", n->name) : "/>");
}

static void tell_finding(xmlNode *origin, const struct ccsd_finding *f)
{
	const char *feature = strcmp(f->id, "same-disk-id") ? "validator" : "same-disk-id";

	if (f->severity == CCSD_ERROR)
		import_refuse(origin, strcmp(f->id, "instances") ? feature : "cloned-singleton",
			"The validator refuses its translation: %s.", f->text);
	else if (!strcmp(f->id, "unknown-parameter") && f->attr && !strcmp(clu_node_name(f->node), CLU_RES_OCF))
		import_differs(origin, "undeclared-parameter",
			"The agent's metadata do not list the parameter %.80s, so Hawser does not pass it. "
			"If the agent reads it, add it there.",
			f->attr);
	else if (f->severity == CCSD_WARNING && strcmp(f->id, "no-fencing")) /* the choices are listed once */
		import_differs(origin, "validator", "The validator warns: %s.", f->text);
}

static void validate(struct import *c, const struct writer *w)
{
	struct ccsd_report report;
	const int r = ccsd_check(c->in->schema, w->text.data, w->text.len, "cluster.conf", CCSD_STRICT, MAX_FINDINGS, &report);

	for (unsigned i = 0; i < report.findings.n; i++) {
		const struct ccsd_finding *f = &report.findings.list[i];
		xmlNode *origin = f->line > 1 && (unsigned)f->line - 2 < w->origins.n ? w->origins.at[f->line - 2] : c->cib;

		tell_finding(origin, f);
	}
	if ((r < 0 && !report.findings.n_by[CCSD_ERROR]) || w->text.error)
		import_refuse(c->cib, "limit", "The validator cannot check the new file: %s.", strerror(r < 0 ? -r : ENOMEM));
	ccsd_report_free(&report);
}

const char *import_end_output(struct import *c)
{
	struct writer w = { 0 };

	clu_buf_str(&w.text, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>");
	write_node(&w, c->out, 0);
	clu_buf_str(&w.text, "\n");
	validate(c, &w);
	return clu_buf_text(&w.text);
}
