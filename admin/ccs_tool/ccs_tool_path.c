/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_tool_path.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_resource.h"
#include "clu_secret.h"

#define MAX_KEY 128

/* The sections that a path may leave out before its first step. */
static const struct {
	const char *tag, *parents[2];
} homes[] = {
	{ "service", { "rm" } },
	{ CLU_RES_VM, { "rm" } },
	{ "resources", { "rm" } },
	{ "resource-defaults", { "rm" } },
	{ "events", { "rm" } },
	{ "failoverdomains", { "rm" } },
	{ "failoverdomain", { "rm", "failoverdomains" } },
	{ "clusternode", { "clusternodes" } },
	{ "fencedevice", { "fencedevices" } },
};

static int push(struct ccs_path *p, const char *tag, size_t len, const char *name)
{
	struct ccs_step *s;

	if (p->n == CCS_PATH_MAX_STEPS)
		return ccs_fail("the path has more than %d steps", CCS_PATH_MAX_STEPS);
	s = &p->steps[p->n++];
	*s = (struct ccs_step){ .name = name };
	snprintf(s->tag, sizeof(s->tag), "%.*s", (int)len, tag);
	if (len >= sizeof(s->tag) || xmlValidateNCName(BAD_CAST s->tag, 0) || (name && !*name))
		return ccs_fail("\"%s%s\" names no element: write TAG or TAG:NAME, such as service:web", s->tag, name ? ":" : "");
	return 0;
}

static int add_step(struct ccs_path *p, const char *tag, size_t len, const char *name)
{
	for (size_t i = 0; !p->n && i < sizeof(homes) / sizeof(homes[0]); i++) {
		if (strlen(homes[i].tag) != len || strncmp(homes[i].tag, tag, len))
			continue;
		for (unsigned k = 0; k < 2 && homes[i].parents[k]; k++)
			(void)push(p, homes[i].parents[k], strlen(homes[i].parents[k]), NULL);
	}
	return push(p, tag, len, name);
}

static int add_filter(struct ccs_path *p, char *const *word)
{
	struct ccs_step *s = p->n ? &p->steps[p->n - 1] : NULL;
	const char *equals = strchr(*word, '=');
	char key[MAX_KEY];

	if (!s || !equals || !equals[1])
		return ccs_fail("+KEY=VALUE stands behind the element that it identifies, and needs a value");
	snprintf(key, sizeof(key), "%.*s", (int)(equals - *word - 1), *word + 1);
	if (clu_secret_shown(s->tag, key, equals + 1) != equals + 1)
		return ccs_fail("%s holds a secret, so it cannot identify an element: name another attribute", key);
	if (!s->n_filters++)
		s->filters = word;
	return 0;
}

int ccs_path_read(char *const *words, int n_words, struct ccs_path *ret)
{
	int i;

	ret->n = 0;
	for (i = 0; i < n_words; i++) {
		const char *word = words[i];
		size_t len = strcspn(word, ":=");
		int r = 0;

		if (*word == '+')
			r = add_filter(ret, &words[i]);
		else if (word[len] == '=' || (len && !word[len] && word[len - 1] == '-'))
			break;
		else if (i || strcmp(word, "cluster"))
			r = add_step(ret, word, len, word[len] ? word + len + 1 : NULL);
		if (r < 0)
			return r;
	}
	return i;
}

static bool is_address(const char *tag)
{
	return clu_res_element_is(tag, CLU_RES_ADDRESS);
}

/* "" if it has none. */
static const char *name_of(const xmlNode *n)
{
	const char *name = ccs_doc_attr(n, !is_address((const char *)n->name) ? "name" : "address");

	return *name ? name : ccs_doc_attr(n, "ref");
}

int ccs_path_add(struct ccs_path *p, const xmlNode *element)
{
	const char *tag = (const char *)element->name, *name = name_of(element);

	return add_step(p, tag, strlen(tag), *name ? name : NULL);
}

/* An address is the same with any prefix length. */
static bool has_name(const xmlNode *n, const char *name)
{
	const char *its = name_of(n);
	size_t len = strcspn(name, "/");

	return !is_address((const char *)n->name) ? !strcmp(its, name) : strcspn(its, "/") == len && !strncmp(its, name, len);
}

static bool fits(const struct ccs_step *s, const xmlNode *n)
{
	if (n->type != XML_ELEMENT_NODE || strcmp((const char *)n->name, s->tag) || (s->name && !has_name(n, s->name)))
		return false;
	for (int i = 0; i < s->n_filters; i++) {
		const char *word = s->filters[i] + 1, *equals = strchr(word, '=');
		char key[MAX_KEY];

		snprintf(key, sizeof(key), "%.*s", (int)(equals - word), word);
		if (strcmp(ccs_doc_attr(n, key), equals + 1))
			return false;
	}
	return true;
}

bool ccs_path_names(const struct ccs_path *p, const xmlNode *element)
{
	return !p->n || fits(&p->steps[p->n - 1], element);
}

/* Returns how many fit. */
static unsigned search(const struct ccs_step *s, const xmlNode *parent, bool deep, xmlNode **ret)
{
	unsigned n = 0;

	for (xmlNode *k = parent->children; k; k = k->next) {
		if (fits(s, k)) {
			*ret = k;
			n++;
		}
		if (deep && k->type == XML_ELEMENT_NODE)
			n += search(s, k, true, ret);
	}
	return n;
}

int ccs_path_set(xmlNode *element, const char *key, size_t key_len, const char *value)
{
	char name[MAX_KEY];

	snprintf(name, sizeof(name), "%.*s", (int)key_len, key);
	if (key_len >= sizeof(name) || xmlValidateNCName(BAD_CAST name, 0))
		return ccs_fail("\"%s\" is no name of an attribute: write KEY=VALUE, KEY@=FILE or KEY-", name);
	for (const char *p = value; *p; p++)
		if ((unsigned char)*p < ' ')
			return ccs_fail("the value of %s has a line break or another control character: remove it", name);
	if (!xmlCheckUTF8(BAD_CAST value))
		return ccs_fail("the value of %s is not UTF-8: convert it", name);
	ccs_doc_set(element, name, value);
	return 0;
}

static bool is_in_service(const xmlNode *n)
{
	return n && n->name && (clu_res_element_has((const char *)n->name, CLU_RES_TOP) || is_in_service(n->parent));
}

/* In a service, the name of a shared resource makes a reference to it. */
static int make_element(const struct ccs_step *s, struct ccs_doc *d, xmlNode *parent, xmlNode **ret)
{
	const xmlNode *resources = ccs_doc_child(ccs_doc_child(xmlDocGetRootElement(d->xml), "rm"), "resources");
	const char *key = !is_address(s->tag) ? "name" : "address", *name = s->name;
	xmlNode *shared = NULL;
	int r = 0;

	if (name && resources && is_in_service(parent) && search(s, resources, false, &shared)) {
		key = "ref";
		name = name_of(shared);
	}
	*ret = ccs_doc_add(parent, s->tag);
	if (!*ret)
		return -ENOMEM;
	if (name)
		r = ccs_path_set(*ret, key, strlen(key), name);
	for (int i = 0; i < s->n_filters && r == 0; i++)
		r = ccs_path_set(*ret, s->filters[i] + 1, strcspn(s->filters[i] + 1, "="), strchr(s->filters[i], '=') + 1);
	return r;
}

int ccs_path_find(const struct ccs_path *p, struct ccs_doc *d, bool make, xmlNode **ret)
{
	*ret = xmlDocGetRootElement(d->xml);
	for (const struct ccs_step *s = p->steps; s < p->steps + p->n && *ret; s++) {
		xmlNode *parent = *ret, *found = NULL;
		unsigned n = search(s, parent, false, &found);

		/* An element with a name is found at any depth. But a <service> in another one is only a reference. */
		if (!n && s->name && xmlStrcmp(parent->name, BAD_CAST "rm"))
			n = search(s, parent, true, &found);
		if (n && !s->name && !s->n_filters && *name_of(found))
			return ccs_fail("say which <%s> is meant, such as %s:%s", s->tag, s->tag, name_of(found));
		if (n > 1)
			return ccs_fail("%u elements <%s> fit: name their parent too, or add +KEY=VALUE behind it", n, s->tag);
		*ret = found;
		if (!n && make && make_element(s, d, parent, ret) < 0)
			return -EINVAL;
	}
	return 0;
}
