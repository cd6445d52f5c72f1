/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_edit.h"

#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>

#include "sim_words.h"

xmlDoc *sim_edit_open(const void *conf, size_t len)
{
	xmlDoc *doc = xmlReadMemory(conf, (int)len, "cluster.conf", NULL, XML_PARSE_NONET);

	if (!doc)
		abort();
	return doc;
}

void sim_edit_close(xmlDoc *doc, struct clu_buf *ret)
{
	xmlChar *text = NULL;
	int len = 0;

	xmlDocDumpMemory(doc, &text, &len);
	if (!text)
		abort();
	clu_buf_append(ret, text, (size_t)len);
	xmlFree(text);
	xmlFreeDoc(doc);
}

xmlNode *sim_edit_next(xmlNode *x, const xmlNode *top)
{
	xmlNode *next = xmlFirstElementChild(x);

	for (; !next && x != top; x = x->parent)
		next = xmlNextElementSibling(x);
	return next;
}

const char *sim_edit_attr(const xmlNode *x, const char *name)
{
	const xmlAttr *a = xmlHasProp(x, (const xmlChar *)name);

	if (!a)
		return NULL;
	return a->children ? (const char *)a->children->content : "";
}

static const char *key_attr(const xmlNode *x)
{
	if (sim_edit_attr(x, "ref"))
		return "ref";
	return sim_edit_attr(x, "address") ? "address" : "name";
}

const char *sim_edit_key(const xmlNode *x)
{
	const char *key = sim_edit_attr(x, key_attr(x));

	return key ? key : "";
}

static bool is_type(const xmlNode *x, const char *type)
{
	return !strcmp((const char *)x->name, type);
}

static bool matches(const xmlNode *x, const char *step, size_t len)
{
	char full[SIM_MAX_LINE];

	snprintf(full, sizeof(full), "%s:%s", x->name, sim_edit_key(x));
	if (!memchr(step, ':', len))
		full[strcspn(full, ":")] = '\0';
	return strlen(full) == len && !memcmp(full, step, len);
}

xmlNode *sim_edit_find(xmlDoc *doc, const char *element)
{
	xmlNode *x = xmlDocGetRootElement(doc);

	while (x && *element) {
		size_t len = strcspn(element, ">");
		const xmlNode *top = x;

		do
			x = sim_edit_next(x, top);
		while (x && !matches(x, element, len));
		element += len + (element[len] == '>');
	}
	return x;
}

static void set_attr(xmlNode *x, const char *name, const char *value)
{
	if (!*value)
		(void)xmlUnsetProp(x, (const xmlChar *)name);
	else if (!xmlSetProp(x, (const xmlChar *)name, (const xmlChar *)value))
		abort();
}

/* Each element stays on a line of its own: the shrinker takes lines out. */
static void append(xmlNode *parent, xmlNode *x)
{
	if (!parent->children)
		xmlAddChild(parent, xmlNewText((const xmlChar *)"\n"));
	xmlAddChild(parent, x);
	xmlAddChild(parent, xmlNewText((const xmlChar *)"\n"));
}

static void take_out(xmlNode *x)
{
	xmlNode *space = x->next;

	if (space && xmlIsBlankNode(space)) {
		xmlUnlinkNode(space);
		xmlFreeNode(space);
	}
	xmlUnlinkNode(x);
}

/* ---- the verbs ---- */

/* What follows the verb's element. */
struct args {
	const char *const *word;
	unsigned n;
};

static bool edit_set(xmlNode *x, struct args a)
{
	for (unsigned i = 0; i < a.n; i++) {
		char name[SIM_MAX_LINE];
		size_t len = strcspn(a.word[i], "=");

		snprintf(name, sizeof(name), "%.*s", (int)len, a.word[i]);
		set_attr(x, name, a.word[i] + len + 1);
	}
	return true;
}

static bool edit_add(xmlNode *parent, struct args a)
{
	xmlNode *x = xmlNewDocNode(parent->doc, NULL, (const xmlChar *)a.word[0], NULL);

	if (!x)
		abort();
	append(parent, x);
	return edit_set(x, (struct args){ a.word + 1, a.n - 1 });
}

static bool edit_remove(xmlNode *x, struct args a)
{
	(void)a;
	take_out(x);
	xmlFreeNode(x);
	return true;
}

static bool edit_move(xmlNode *x, struct args a)
{
	xmlNode *parent = sim_edit_find(x->doc, a.word[0]);

	for (const xmlNode *above = parent; above; above = above->parent)
		if (above == x)
			return false;
	if (!parent)
		return false;
	take_out(x);
	append(parent, x);
	return true;
}

/* "service:s1" and "s1" both name the service. */
static void follow(xmlNode *x, const char *attr, const xmlNode *renamed, const char *name)
{
	const char *value = sim_edit_attr(x, attr);
	char full[SIM_MAX_LINE];

	if (!value || !*value)
		return;
	snprintf(full, sizeof(full), "%s:%s", renamed->name, name);
	if (!strcmp(value, sim_edit_key(renamed)))
		set_attr(x, attr, name);
	else if (strchr(value, ':') && matches(renamed, value, strlen(value)))
		set_attr(x, attr, full);
}

static bool edit_rename(xmlNode *renamed, struct args a)
{
	static const struct {
		const char *type, *user, *attr; /* user NULL: any element */
	} references[] = {
		{ "service", NULL, "depend" },
		{ "service", NULL, "with" },
		{ "service", NULL, "apart" },
		{ "failoverdomain", NULL, "domain" },
		{ "clusternode", "failoverdomainnode", "name" },
		{ "fencedevice", "device", "name" },
	};
	xmlNode *root = xmlDocGetRootElement(renamed->doc);

	for (xmlNode *x = root; x; x = sim_edit_next(x, root)) {
		if (x == renamed)
			continue;
		if (is_type(x, (const char *)renamed->name))
			follow(x, "ref", renamed, a.word[0]);
		for (size_t i = 0; i < sizeof(references) / sizeof(references[0]); i++)
			if (is_type(renamed, references[i].type) && (!references[i].user || is_type(x, references[i].user)))
				follow(x, references[i].attr, renamed, a.word[0]);
	}
	set_attr(renamed, key_attr(renamed), a.word[0]);
	return true;
}

static const struct verb {
	const char *name;
	unsigned n_words; /* behind the element, before the attributes */
	bool takes_attrs;
	bool (*run)(xmlNode *x, struct args a);
} verbs[] = {
	{ "add", 1, true, edit_add },
	{ "remove", 0, false, edit_remove },
	{ "move", 1, false, edit_move },
	{ "set", 0, true, edit_set },
	{ "rename", 1, false, edit_rename },
};

/* NULL: the words are no edit. */
static const struct verb *verb_of(const char *const *word, unsigned n)
{
	const struct verb *v = NULL;

	for (size_t i = 0; n && i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (!strcmp(word[0], verbs[i].name))
			v = &verbs[i];
	if (!v || n < 2 + v->n_words)
		return NULL;
	for (unsigned i = 2 + v->n_words; i < n; i++)
		if (!v->takes_attrs || word[i][0] == '=' || !strchr(word[i], '='))
			return NULL;
	return v;
}

/* Without a document the edits are only read. */
static bool run_edits(xmlDoc *doc, const char *edits)
{
	char line[SIM_MAX_LINE];
	struct sim_words words;

	if ((size_t)snprintf(line, sizeof(line), "%s", edits) >= sizeof(line) || !sim_words_cut(&words, line))
		return false;
	for (unsigned from = 0, to = 0; from <= words.n; from = ++to) {
		const char *const *word = (const char *const *)words.w + from;
		const struct verb *v;
		xmlNode *x;

		while (to < words.n && strcmp(words.w[to], "and") != 0)
			to++;
		v = verb_of(word, to - from);
		if (!v)
			return false;
		x = doc ? sim_edit_find(doc, word[1]) : NULL;
		if (doc && (!x || !v->run(x, (struct args){ word + 2, to - from - 2 })))
			return false;
	}
	return true;
}

bool sim_edit_is_well_formed(const char *edits)
{
	return run_edits(NULL, edits);
}

bool sim_edit_apply(const void *conf, size_t len, const char *edits, struct clu_buf *ret)
{
	xmlDoc *doc = sim_edit_open(conf, len);

	if (!run_edits(doc, edits)) {
		xmlFreeDoc(doc);
		return false;
	}
	sim_edit_close(doc, ret);
	return true;
}
