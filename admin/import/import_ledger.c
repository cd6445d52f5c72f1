/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "import_ledger.h"

#include <ctype.h>
#include <err.h>
#include <stdlib.h>

#include "clu_buf.h"

#define MAX_ID 120

struct mark {
	const char *file;
	unsigned line;
	bool taken, covers;
	struct import_list verdicts;
};

void *import_new(size_t size)
{
	void *p = calloc(1, size ?: 1);

	if (!p)
		errx(1, "out of memory");
	return p;
}

/* The room doubles whenever the count is a power of two. */
static void *with_room(void *array, unsigned n, size_t size)
{
	if (!(n & (n - 1)) && !(array = reallocarray(array, n ? 2 * n : 1, size)))
		errx(1, "out of memory");
	return array;
}

void import_push(struct import_list *list, void *item)
{
	list->at = with_room(list->at, list->n, sizeof(*list->at));
	list->at[list->n++] = item;
}

bool import_has(const struct import_list *list, const void *item)
{
	for (unsigned i = 0; i < list->n; i++)
		if (list->at[i] == item)
			return true;
	return false;
}

void import_push_once(struct import_list *list, void *item)
{
	if (!import_has(list, item))
		import_push(list, item);
}

bool import_among(const char *word, const char *words)
{
	for (size_t len; word && *words; words += len + (words[len] == ' ')) {
		len = strcspn(words, " ");
		if (!strncasecmp(words, word, len) && !word[len])
			return true;
	}
	return false;
}

bool import_is(const xmlNode *element, const char *tag)
{
	return element && element->type == XML_ELEMENT_NODE && (!tag || !strcmp((const char *)element->name, tag));
}

static xmlNode *first_from(xmlNode *n, const char *tag)
{
	while (n && !import_is(n, tag))
		n = n->next;
	return n;
}

xmlNode *import_child(const xmlNode *parent, const char *tag)
{
	return parent ? first_from(parent->children, tag) : NULL;
}

xmlNode *import_next(const xmlNode *element, const char *tag)
{
	return element ? first_from(element->next, tag) : NULL;
}

static struct mark *mark_of(const xmlNode *element)
{
	return element->_private;
}

void import_place(xmlNode *element, const char *file, unsigned line)
{
	element->_private = import_new(sizeof(struct mark));
	*mark_of(element) = (struct mark){ .file = file, .line = line };
}

xmlNode *import_take(xmlNode *element)
{
	if (element)
		mark_of(element)->taken = true;
	return element;
}

const char *import_attr(xmlNode *element, const char *name)
{
	xmlAttr *a = xmlHasProp(import_take(element), BAD_CAST name);

	if (!a)
		return NULL;
	a->_private = element;
	return task_attr(element, name);
}

void import_cover(xmlNode *element)
{
	if (import_take(element))
		mark_of(element)->covers = true;
}

/* Names from the input reach a terminal. */
static const char *printable(const char *text)
{
	char *copy = task_format("%s", text);

	for (char *c = copy; *c; c++)
		if (iscntrl((unsigned char)*c))
			*c = '?';
	return copy;
}

static bool is_in_cib(const xmlNode *element)
{
	return import_is(xmlDocGetRootElement(element->doc), "cib");
}

static const char *id_of(const xmlNode *element)
{
	const char *own = task_attr(element, import_is(element, "nvpair") || import_is(element, "op") ? "name" : "uname");
	const xmlNode *owner = element->parent;

	if (!is_in_cib(element)) {
		own = *own || !import_is(owner, NULL) ? own : (const char *)element->name;
		return import_is(owner, NULL) && *id_of(owner) ? task_format("%s.%s", id_of(owner), own) : own;
	}
	if (!*own && (*task_attr(element, "id") || *task_attr(element, "id-ref")))
		return task_attr(element, *task_attr(element, "id") ? "id" : "id-ref");
	while (import_is(owner, NULL) && !import_among((const char *)owner->name, "primitive template group clone master node"))
		owner = owner->parent;
	return import_is(owner, NULL) ? task_format("%s%s%s", id_of(owner), *own ? "/" : "", own) : own;
}

static struct import_verdict verdict_on(const xmlNode *element, enum import_grade grade, const char *code, const char *text)
{
	const char *kind = import_is(element, "nvpair") ? "key" : "section";
	const char *tag = is_in_cib(element) ? (const char *)element->name : kind;

	return (struct import_verdict){ grade, code, mark_of(element)->file, mark_of(element)->line, tag,
		printable(task_format("%.*s", MAX_ID, id_of(element))), text };
}

static void __attribute__((format(printf, 4, 0)))
add_verdict(xmlNode *element, enum import_grade grade, const char *code, const char *fmt, va_list ap)
{
	struct mark *m = mark_of(import_take(element));
	struct clu_buf text = CLU_BUF_INIT;
	struct import_verdict *v;
	bool known = false;

	clu_buf_vprintf(&text, fmt, ap);
	IMPORT_EACH(struct import_verdict, earlier, m->verdicts)
		known |= !strcmp(earlier->text, clu_buf_text(&text));
	if (!known) {
		v = import_new(sizeof(*v));
		*v = verdict_on(element, grade, code, printable(clu_buf_text(&text)));
		import_push(&m->verdicts, v);
	}
	clu_buf_free(&text);
}

void import_differs(xmlNode *element, const char *code, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add_verdict(element, IMPORT_DIFFERS, code, fmt, ap);
	va_end(ap);
}

void import_refuse(xmlNode *element, const char *code, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	add_verdict(element, IMPORT_REFUSED, code, fmt, ap);
	va_end(ap);
	import_cover(element);
}

static enum import_grade worst_of(const xmlNode *element)
{
	enum import_grade worst = IMPORT_EXACT;

	IMPORT_EACH(struct import_verdict, v, mark_of(element)->verdicts)
		worst = v->grade > worst ? v->grade : worst;
	return worst;
}

bool import_any_refused(xmlNode *root)
{
	IMPORT_CHILDREN(child, root, NULL)
		if (import_any_refused(child))
			return true;
	return root && worst_of(root) == IMPORT_REFUSED;
}

static void report_leftovers(xmlNode *element)
{
	if (mark_of(element)->taken) {
		for (const xmlAttr *a = element->properties; a; a = a->next)
			if (!a->_private && !import_among((const char *)a->name, "id description"))
				import_differs(element, "unknown",
					"Hawser has no counterpart of the attribute %.80s, so it is left out.", a->name);
		return;
	}
	if (import_is(element, "nvpair") || !is_in_cib(element))
		import_differs(element, "unknown", "Hawser has no counterpart of this setting, so it is left out.");
	else
		import_refuse(element, "unknown",
			"This element is not known in this place. If the CIB is old, run \"cibadmin --upgrade\" on a copy. "
			"Otherwise remove the element.");
	import_cover(element);
}

static void append(struct import_result *r, struct import_verdict v)
{
	r->verdicts = with_room(r->verdicts, r->n_verdicts, sizeof(v));
	r->verdicts[r->n_verdicts++] = v;
}

static void sweep(xmlNode *element, bool covered, struct import_result *ret)
{
	const struct mark *m = mark_of(element);

	if (!covered && !m->covers)
		report_leftovers(element);
	IMPORT_EACH(struct import_verdict, v, m->verdicts)
		append(ret, *v);
	if (!covered && !m->verdicts.n)
		append(ret, verdict_on(element, IMPORT_EXACT, "", ""));
	ret->n_by_grade[worst_of(element)] += !covered || m->verdicts.n;
	IMPORT_CHILDREN(child, element, NULL)
		sweep(child, covered || m->covers, ret);
}

void import_sweep(xmlNode *root, struct import_result *ret)
{
	if (root)
		sweep(root, false, ret);
}
