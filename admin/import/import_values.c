/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets of name-value pairs, and Pacemaker's spellings of values. */
#include "config.h"

#include <ctype.h>
#include <regex.h>
#include <stdlib.h>

#include "clu_resource.h"
#include "import_model.h"

#define MAX_SETTINGS 512 /* of one owner, with what it inherits */
#define MAX_PATTERN 200
#define MAX_SECONDS 999999999

static void index_ids(struct import *c, xmlNode *parent)
{
	IMPORT_CHILDREN(x, parent, NULL) {
		if (*task_attr(x, "id"))
			(void)xmlHashAddEntry2(c->ids, x->name, BAD_CAST task_attr(x, "id"), x);
		index_ids(c, x);
	}
}

void import_index(struct import *c)
{
	c->ids = xmlHashCreate(0);
	c->resources_by_id = xmlHashCreate(0);
	index_ids(c, c->configuration);
}

xmlNode *import_resolve(struct import *c, xmlNode *element)
{
	const char *id = import_attr(element, "id-ref");
	xmlNode *target = id ? xmlHashLookup2(c->ids, element->name, BAD_CAST id) : element;

	if (!target)
		import_refuse(element, "invalid", "No <%s> has the id \"%.80s\". Correct the id-ref.", element->name, id);
	return import_take(target);
}

static void add_pair(struct import_list *ret, xmlNode *pair, const char *name)
{
	struct import_setting *s = import_new(sizeof(*s));

	*s = (struct import_setting){ name ?: task_attr(pair, "name"), task_attr(pair, "value"), pair };
	if (!strcasecmp(s->value, "#default"))
		import_take_setting(s);
	else if (ret->n < MAX_SETTINGS)
		import_push(ret, s);
	else
		import_refuse(pair->parent, "limit", "More than %d settings apply to one element. Remove some.", MAX_SETTINGS);
}

/* A set whose rule gives different answers by time or by node has no counterpart. */
static bool set_applies(struct import *c, xmlNode *set, struct import_scope scope)
{
	struct import_needs needs = { 0 };
	unsigned n_asked = 0, n_holds = 0;

	if (!import_child(set, "rule"))
		return true;
	IMPORT_EACH(struct import_host, host, c->hosts) {
		struct import_scope here = scope;
		bool holds = false;

		here.host = scope.host ?: host;
		needs.steps = 0;
		IMPORT_CHILDREN(rule, set, "rule")
			holds |= import_rule_holds(c, rule, here, &needs);
		n_asked++;
		n_holds += holds;
	}
	if (!needs.time && !needs.unknown && !needs.sensors.n && (!n_holds || n_holds == n_asked))
		return n_holds;
	if (import_is(set, "instance_attributes") && scope.rsc && !scope.op)
		import_refuse(set, "varying-parameter",
			"A rule makes these parameters depend on the node or the time. "
			"In Hawser they are the same on all nodes. Use one value, or leave the parameter to the agent's default.");
	else
		import_differs(set, "rule", "A rule makes these settings depend on the node or the time. They are left out.");
	import_cover(set);
	return false;
}

static int score_of(xmlNode *set)
{
	const int score = import_score(set, import_attr(set, "score"), 0);

	return strcmp(task_attr(set, "id"), "cib-bootstrap-options") ? score : IMPORT_INFINITY + 1;
}

static void read_set(struct import *c, xmlNode *set, bool applies, struct import_list *ret)
{
	/* Heartbeat 2 has one more level. */
	xmlNode *pairs = import_take(import_child(set, "attributes")) ?: set;

	IMPORT_CHILDREN(x, pairs, "nvpair") {
		const bool refers = xmlHasProp(x, BAD_CAST "id-ref");
		xmlNode *pair = refers ? import_resolve(c, x) : x;

		if (pair && applies)
			add_pair(ret, pair, refers ? import_attr(x, "name") : NULL);
	}
}

void import_read_sets(struct import *c, xmlNode *owner, const char *tag, struct import_scope scope, struct import_list *ret)
{
	struct import_list sets = { 0 };

	IMPORT_CHILDREN(x, owner, tag) {
		xmlNode *set = import_resolve(c, x);
		unsigned at = sets.n;

		if (sets.n == MAX_SETTINGS) {
			import_refuse(owner, "limit", "It has more than %d sets of settings. Remove some.", MAX_SETTINGS);
			break;
		}
		if (!set)
			continue;
		(void)score_of(set);
		import_push(&sets, set);
		for (; at && score_of(sets.at[at - 1]) < score_of(set); at--)
			sets.at[at] = sets.at[at - 1];
		sets.at[at] = set;
	}
	IMPORT_EACH(xmlNode, set, sets)
		read_set(c, set, set_applies(c, set, scope), ret);
	free(sets.at);
}

struct import_list import_keys(xmlNode *section)
{
	struct import_list keys = { 0 };

	/* The last one counts. */
	for (xmlNode *x = xmlLastElementChild(import_take(section)); x; x = xmlPreviousElementSibling(x))
		if (import_is(x, "nvpair"))
			add_pair(&keys, x, NULL);
	return keys;
}

void import_take_setting(const struct import_setting *s)
{
	(void)import_attr(s->xml, "name");
	(void)import_attr(s->xml, "value");
}

void import_put(struct import_list *settings, const char *name, const char *value, xmlNode *origin)
{
	struct import_setting *s = import_new(sizeof(*s));

	*s = (struct import_setting){ name, value, origin };
	if (value)
		import_push(settings, s);
}

static bool is_same_name(const char *a, const char *b)
{
	for (; *a && (*a == *b || (strchr("-_", *a) && *b && strchr("-_", *b))); a++)
		b++;
	return !*a && !*b;
}

struct import_setting import_get(const struct import_list *settings, const char *name)
{
	struct import_setting first = { 0 };

	IMPORT_EACH(struct import_setting, s, *settings) {
		if (!is_same_name(s->name, name))
			continue;
		import_take_setting(s);
		first = first.xml ? first : *s;
	}
	return first;
}

void import_accept(const struct import_list *settings, const char *names)
{
	json_t *list = task_split(names, " ");

	FOR_EACH(name, list)
		(void)import_get(settings, json_string_value(name));
	json_decref(list);
}

bool import_is_first(const struct import_list *settings, const struct import_setting *s)
{
	IMPORT_EACH(struct import_setting, other, *settings)
		if (!strcmp(other->name, s->name))
			return other == s;
	return false;
}

bool import_bool(xmlNode *element, const char *text, bool otherwise)
{
	const int truth = clu_res_truth(text);

	if (text && truth < 0)
		import_differs(
			element, "invalid", "A value is neither true nor false. It counts as %s.", otherwise ? "true" : "false");
	return truth < 0 ? otherwise : truth;
}

bool import_flag(const struct import_list *settings, const char *name, bool otherwise)
{
	const struct import_setting s = import_get(settings, name);

	return import_bool(s.xml, s.value, otherwise);
}

static int clamp(long long score)
{
	if (score < -IMPORT_INFINITY)
		return -IMPORT_INFINITY;
	return score > IMPORT_INFINITY ? IMPORT_INFINITY : (int)score;
}

int import_score(xmlNode *element, const char *text, int otherwise)
{
	long long score;
	char *end;

	if (!text)
		return otherwise;
	if (import_among(text + (*text == '+' || *text == '-'), "INFINITY inf"))
		return *text == '-' ? -IMPORT_INFINITY : IMPORT_INFINITY;
	score = strtoll(text, &end, 10);
	if (end == text || *end)
		import_refuse(element, "invalid", "A score or count is neither a whole number nor INFINITY. Correct it.");
	return clamp(score);
}

int import_add_scores(int a, int b)
{
	if (a == -IMPORT_INFINITY || b == -IMPORT_INFINITY)
		return -IMPORT_INFINITY;
	return a == IMPORT_INFINITY || b == IMPORT_INFINITY ? IMPORT_INFINITY : clamp(a + b);
}

unsigned import_number(struct import_setting s, unsigned otherwise)
{
	const size_t len = s.value ? strlen(s.value) : 0;

	if (len && len <= 10 && strspn(s.value, "0123456789") == len && strtoull(s.value, NULL, 10) <= UINT32_MAX)
		return (unsigned)strtoul(s.value, NULL, 10);
	if (s.value)
		import_refuse(s.xml, "invalid", "%.80s is no number from 0 to %u. Correct it.", s.name, UINT32_MAX);
	return otherwise;
}

/* ISO 8601, such as PT1M30S. Negative: it is not valid. */
static double period_seconds(const char *text)
{
	static const char units[] = "WDHMS";
	static const double seconds[] = { 604800, 86400, 3600, 60, 1 };
	bool in_time = false;
	double sum = 0;

	for (char *end; *text; text = end + 1) {
		double n;

		in_time |= *text == 'T';
		text += *text == 'T';
		n = (double)strtoul(text, &end, 10);
		if (end == text || !*end || !strchr(in_time ? "HMS" : "WD", *end))
			return -1;
		sum += n * seconds[strchr(units, *end) - units];
	}
	return sum;
}

static double interval_seconds(const char *text)
{
	static const struct {
		const char *names;
		double seconds;
	} units[] = { { "s sec secs second seconds", 1 }, { "m min mins minute minutes", 60 }, { "h hr hour hours", 3600 },
		{ "ms msec", 1e-3 }, { "us usec", 1e-6 } };
	char *end;
	double n;

	text += strspn(text, " ");
	if (!isdigit((unsigned char)*text))
		return *text == 'P' ? period_seconds(text + 1) : -1;
	n = (double)strtoull(text, &end, 10);
	end += *end == '.' ? 1 + strspn(end + 1, "0123456789") : 0;
	end += strspn(end, " ");
	for (unsigned i = 0; i < IMPORT_COUNT(units); i++)
		if (!*end || import_among(end, units[i].names))
			return n * units[i].seconds;
	return -1;
}

unsigned import_seconds(struct import_setting s, unsigned otherwise)
{
	const double seconds = s.value ? interval_seconds(s.value) : otherwise;

	if (seconds >= 0 && seconds <= MAX_SECONDS)
		return (unsigned)(seconds + 0.9999995);
	import_refuse(s.xml, "invalid", "%.80s is no time such as 30s or 2min. Correct it.", s.name);
	return otherwise;
}

enum import_role import_role(xmlNode *element, const char *text)
{
	if (import_among(text, "Promoted Master"))
		return IMPORT_PROMOTED;
	if (import_among(text, "Unpromoted Slave"))
		return IMPORT_UNPROMOTED;
	if (text && !import_among(text, "Started"))
		import_refuse(
			element, "invalid", "The role \"%.40s\" has no meaning here. Use Started, Promoted or Unpromoted.", text);
	return IMPORT_STARTED;
}

bool import_pattern_matches(xmlNode *element, const char *pattern, const char *text)
{
	regex_t compiled;
	bool matches;

	/* Nested or large counts make regcomp() take any amount of memory. */
	if (strlen(pattern) > MAX_PATTERN || task_matches(pattern, "[{].*[{]|[{][0-9,]*[0-9]{3}|[*+]{2}") ||
		regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB)) {
		import_refuse(element, "invalid", "Its pattern is no regular expression, or is too complex. Correct it.");
		return false;
	}
	matches = !regexec(&compiled, text, 0, NULL, 0);
	regfree(&compiled);
	return matches;
}
