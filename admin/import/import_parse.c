/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The inputs, from text to trees. A message never quotes a line: it may hold a password. */
#include "config.h"

#include <ctype.h>
#include <libxml/SAX2.h>
#include <libxml/parser.h>
#include <libxml/parserInternals.h>

#include "import_ledger.h"

#define MAX_ELEMENTS 200000 /* outside of <status> */
#define MAX_DEPTH 40
#define MAX_SETTINGS_BYTES (1024 * 1024)
#define BOM "\xef\xbb\xbf"
#define KEY_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"
#define CIB_ADVICE "give the output of \"cibadmin --query\" or \"pcs cluster cib\""

struct reader {
	const char *file, *why;
	unsigned n_elements, depth, status_depth; /* 0: outside of <status> */
};

static void fail(xmlParserCtxt *parser, const char *why)
{
	struct reader *r = parser->_private;

	r->why = r->why ?: task_format("%s:%d: %s", r->file, xmlSAX2GetLineNumber(parser), why);
	xmlStopParser(parser);
}

static void on_doctype(void *parser, const xmlChar *name, const xmlChar *external, const xmlChar *system)
{
	fail(parser, "a CIB has no DOCTYPE; remove it");
}

/* The history in <status> is no configuration, and gets no memory. */
static void on_start(void *context, const xmlChar *name, const xmlChar *prefix, const xmlChar *uri, int n_spaces,
	const xmlChar **spaces, int n_attributes, int n_defaulted, const xmlChar **attributes)
{
	xmlParserCtxt *parser = context;
	struct reader *r = parser->_private;
	const xmlNode *parent = parser->node;

	if (++r->depth > MAX_DEPTH) {
		fail(parser, "the elements are nested deeper than in any CIB; " CIB_ADVICE);
		return;
	}
	if (!r->status_depth && r->depth == 2 && xmlStrEqual(name, BAD_CAST "status"))
		r->status_depth = r->depth;
	if (r->status_depth)
		return;
	if (++r->n_elements > MAX_ELEMENTS) {
		fail(parser, task_format("the configuration has more than %d elements; import it in parts", MAX_ELEMENTS));
		return;
	}
	xmlSAX2StartElementNs(parser, name, prefix, uri, n_spaces, spaces, n_attributes, n_defaulted, attributes);
	if (parser->node != parent)
		import_place(parser->node, r->file, (unsigned)xmlSAX2GetLineNumber(parser));
}

static void on_end(void *context, const xmlChar *name, const xmlChar *prefix, const xmlChar *uri)
{
	struct reader *r = ((xmlParserCtxt *)context)->_private;

	if (!r->status_depth)
		xmlSAX2EndElementNs(context, name, prefix, uri);
	if (r->depth-- == r->status_depth)
		r->status_depth = 0;
}

/* libxml2's own text may quote a part of a value. */
static const char *syntax_error(const xmlError *e)
{
	switch (e ? e->code : 0) {
	case XML_ERR_TAG_NOT_FINISHED:
		return "the file ends inside an element, so it is incomplete; copy it again";
	case XML_ERR_TAG_NAME_MISMATCH:
		return "an end tag does not match its start tag; correct it";
	case XML_ERR_DOCUMENT_EMPTY:
		return "this is no XML; " CIB_ADVICE;
	case XML_ERR_DOCUMENT_END:
		return "text follows the end of the CIB, or the file is incomplete; " CIB_ADVICE;
	case XML_ERR_INVALID_CHAR:
	case XML_ERR_INVALID_ENCODING:
		return "a character is not allowed in XML, or is no UTF-8; correct it";
	default:
		return "the XML is damaged or incomplete here; \"xmllint --noout\" shows how";
	}
}

/* The type of the second parameter differs between the releases of libxml2. */
static void on_error(void *context, const void *error)
{
	const xmlError *e = error;
	struct reader *r = ((xmlParserCtxt *)context)->_private;

	if (e->level == XML_ERR_FATAL && !r->why)
		r->why = task_format("%s:%d: %s", r->file, e->line, syntax_error(e));
}

/* "cibadmin --query --scope configuration" leaves <cib> out. */
static xmlNode *wrap(xmlNode *configuration, const char *file)
{
	xmlNode *cib = xmlNewDocNode(configuration->doc, NULL, BAD_CAST "cib", NULL);

	import_place(cib, file, 1);
	xmlAddChild(cib, xmlDocSetRootElement(configuration->doc, cib));
	return cib;
}

xmlNode *import_parse_cib(const struct import_text *text, const char **ret_why)
{
	struct reader r = { .file = text->file };
	const size_t blanks = text->len ? strspn(text->data, " \t") : 0;
	xmlParserCtxt *parser =
		text->len > blanks ? xmlCreateMemoryParserCtxt(text->data + blanks, (int)(text->len - blanks)) : NULL;
	xmlNode *root;

	if (!parser) {
		*ret_why = task_format("%s is empty; " CIB_ADVICE, text->file);
		return NULL;
	}
	xmlCtxtUseOptions(parser, XML_PARSE_NONET);
	parser->_private = &r;
	*parser->sax = (xmlSAXHandler){ .initialized = XML_SAX2_MAGIC,
		.startDocument = xmlSAX2StartDocument,
		.endDocument = xmlSAX2EndDocument,
		.internalSubset = on_doctype,
		.startElementNs = on_start,
		.endElementNs = on_end,
		.serror = (xmlStructuredErrorFunc)(void (*)(void))on_error };
	(void)xmlParseDocument(parser);
	root = parser->wellFormed && !r.why ? xmlDocGetRootElement(parser->myDoc) : NULL;
	xmlFreeParserCtxt(parser);
	if (import_is(root, "configuration"))
		root = wrap(root, text->file);
	if (import_is(root, "cib") && import_child(root, "configuration"))
		return root;
	*ret_why = r.why ?: task_format("%s is no CIB: it lacks <cib> with <configuration>; " CIB_ADVICE, text->file);
	return NULL;
}

/* ---- files of lines ---- */

struct lines {
	const char *file;
	char *rest;
	unsigned number;
	xmlNode *root;
};

static bool open_lines(struct lines *l, const struct import_text *text, const char **ret_why)
{
	xmlDoc *doc = xmlNewDoc(NULL);

	if (text->len > MAX_SETTINGS_BYTES || memchr(text->data, 0, text->len)) {
		*ret_why = task_format(
			"%s is larger than 1 MiB, or is no text in UTF-8; check that it is the right file", text->file);
		return false;
	}
	*l = (struct lines){ text->file, task_format("%.*s", (int)text->len, text->data), 0,
		xmlNewDocNode(doc, NULL, BAD_CAST "file", NULL) };
	l->rest += task_begins(l->rest, BOM) ? strlen(BOM) : 0;
	xmlDocSetRootElement(doc, l->root);
	import_place(l->root, text->file, 1);
	import_take(l->root);
	return true;
}

static char *trim(char *text)
{
	text += strspn(text, " \t");
	for (char *end = text + strlen(text); end > text && isspace((unsigned char)end[-1]);)
		*--end = 0;
	return text;
}

/* Without blank lines and comments. */
static char *next_line(struct lines *l)
{
	for (char *line; (line = strsep(&l->rest, "\n"));) {
		l->number++;
		line = trim(line);
		if (*line && *line != '#')
			return line;
	}
	return NULL;
}

static xmlNode *add(const struct lines *l, xmlNode *parent, const char *tag)
{
	xmlNode *element = xmlNewChild(parent, NULL, BAD_CAST tag, NULL);

	import_place(element, l->file, l->number);
	return element;
}

static void add_pair(const struct lines *l, xmlNode *parent, const char *name, const char *value)
{
	xmlNode *pair = add(l, parent, "nvpair");

	task_set_attr(pair, "name", name);
	task_set_attr(pair, "value", value);
}

xmlNode *import_parse_corosync(const struct import_text *text, const char **ret_why)
{
	struct lines l;
	xmlNode *section;
	unsigned depth = 0;

	if (!open_lines(&l, text, ret_why))
		return NULL;
	section = l.root;
	for (char *line; (line = next_line(&l));) {
		const size_t len = strspn(line, KEY_CHARACTERS);
		char *rest = trim(line + len);
		const char *name = task_format("%.*s", (int)len, line);

		if (len && !strcmp(rest, "{") && depth < MAX_DEPTH) {
			section = add(&l, section, name);
			depth++;
		} else if (len && *rest == ':' && xmlCheckUTF8(BAD_CAST rest)) {
			add_pair(&l, section, name, trim(rest + 1));
		} else if (!strcmp(line, "}") && depth) {
			section = section->parent;
			depth--;
		} else {
			*ret_why = task_format(
				"%s:%u: corosync.conf has only lines \"NAME {\", \"KEY: VALUE\" and \"}\"; correct this one",
				l.file, l.number);
			return NULL;
		}
	}
	if (!depth && import_child(l.root, "totem"))
		return l.root;
	if (depth)
		*ret_why = task_format("%s:%u: a section has no \"}\"; add it, or copy the file again", l.file, l.number);
	else
		*ret_why = task_format("%s is no corosync.conf: it has no section totem", l.file);
	return NULL;
}

xmlNode *import_parse_variables(const struct import_text *text, const char **ret_why)
{
	struct lines l;

	if (!open_lines(&l, text, ret_why))
		return NULL;
	for (char *line; (line = next_line(&l));) {
		const char *name = trim(strsep(&line, "="));
		char *value = line ? trim(line) : NULL;

		if (!value || !*name || name[strspn(name, KEY_CHARACTERS)] || !xmlCheckUTF8(BAD_CAST value))
			continue;
		if (strlen(value) > 1 && strchr("\"'", *value) && value[strlen(value) - 1] == *value) {
			value[strlen(value) - 1] = 0;
			value++;
		}
		add_pair(&l, l.root, name, value);
	}
	return l.root;
}
