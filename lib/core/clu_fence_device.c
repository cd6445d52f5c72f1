/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_fence_device.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_hash.h"

#define MAX_WAIT_S 86400u
#define SLACK_MS 10000u /* above all times that an agent was given */
#define DEFAULT_POLLS 20u
#define IPMI_PORT "623"

static const struct spelling {
	const char *written, *name;
	bool old; /* today's agents ignore it */
} spellings[] = {
	{ "option", "action", true },
	{ "operation", "action", true },
	{ "plug", "port", false },
	{ "blade", "port", true },
	{ "fm", "port", true },
	{ "modulename", "port", true },
	{ "module_name", "port", true },
	{ "partition", "port", true },
	{ "ip", "ipaddr", false },
	{ "hostname", "ipaddr", true },
	{ "udpport", "ipport", true },
	{ "username", "login", false },
	{ "user", "login", true },
};

/* The parameters that say what is switched. */
static const char *const selectors[] = { "ipaddr", "ipport", "switch", "port", "outlet", "key", "devices", "nodename",
	"target", "systems_uri", "managed", "domain", "uuid", "ups", "status_file", "serial_port", NULL };

/* Agents strip blanks and quotes. */
static bool says(const char *value, const char *word)
{
	value += strspn(value, " \t\"");
	return strcspn(value, " \t\"") == strlen(word) && !strncasecmp(value, word, strlen(word));
}

static enum fence_verb verb_of(const char *word)
{
	static const struct {
		const char *word;
		enum fence_verb verb;
	} verbs[] = {
		{ "off", FENCE_VERB_OFF }, { "disable", FENCE_VERB_OFF }, { "on", FENCE_VERB_ON }, { "enable", FENCE_VERB_ON },
		{ "reboot", FENCE_VERB_REBOOT }, { "status", FENCE_VERB_QUERY }, { "stat", FENCE_VERB_QUERY },
		{ "monitor", FENCE_VERB_QUERY }, { "list", FENCE_VERB_QUERY }, { "list-status", FENCE_VERB_QUERY },
		{ "metadata", FENCE_VERB_QUERY }, { "meta-data", FENCE_VERB_QUERY }, { "manpage", FENCE_VERB_QUERY },
		{ "validate-all", FENCE_VERB_QUERY }, { "null", FENCE_VERB_QUERY }, { "diag", FENCE_VERB_QUERY }
	};

	if (!word)
		return FENCE_VERB_DEFAULT;
	for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (says(word, verbs[i].word))
			return verbs[i].verb;
	return FENCE_VERB_OTHER;
}

static struct spelling spelling_of(const char *written, const char *value)
{
	/* option="multipath" of fence_gnbd is no action. */
	bool other_option = !strcmp(written, "option") && verb_of(value) == FENCE_VERB_OTHER;

	for (size_t i = 0; !other_option && i < sizeof(spellings) / sizeof(spellings[0]); i++)
		if (!strcmp(written, spellings[i].written))
			return spellings[i];
	return (struct spelling){ written, written, false };
}

const char *fence_old_spelling(const char *written, const char *value)
{
	struct spelling s = spelling_of(written, value);

	return s.old ? s.name : NULL;
}

static const char *value_in(const struct clu_node *n, const char *name, bool old)
{
	const char *value = old ? NULL : clu_node_attr(n, name);
	char dashed[32];

	for (size_t i = 0; !value && i < sizeof(spellings) / sizeof(spellings[0]); i++) {
		if (spellings[i].old != old || *spellings[i].name != *name || strcmp(spellings[i].name, name))
			continue;
		value = clu_node_attr(n, spellings[i].written);
		if (value && spelling_of(spellings[i].written, value).old != old)
			value = NULL;
	}
	if (value || old || !strchr(name, '_'))
		return value;
	/* Agents take "-" for "_". */
	snprintf(dashed, sizeof(dashed), "%s", name);
	for (char *c = dashed; (c = strchr(c, '_'));)
		*c = '-';
	return clu_node_attr(n, dashed);
}

static const char *any_value_in(const struct clu_node *n, const char *name)
{
	const char *value = value_in(n, name, false);

	return value ? value : value_in(n, name, true);
}

const char *fence_device_param(const struct fence_device *d, const char *name)
{
	const char *value = NULL;

	for (unsigned i = 0; i < 4 && !value; i++)
		value = value_in(i % 2 ? d->xml : d->def, name, i >= 2);
	return value;
}

enum fence_verb fence_device_own_verb(const struct fence_device *d)
{
	return verb_of(any_value_in(d->xml, "action"));
}

const char *fence_device_overridden(const struct fence_device *d)
{
	for (const char *const *name = selectors; *name; name++) {
		const char *own = any_value_in(d->xml, *name);
		const char *in_force = fence_device_param(d, *name);

		/* A site's agent may take hostname for the victim, and ipaddr for the device. */
		if (d->traits.flags & FENCE_OLD_NAMES && !strcmp(*name, "ipaddr") && !value_in(d->xml, *name, false))
			in_force = value_in(d->def, *name, true);
		if (own && *own && in_force && strcmp(own, in_force))
			return *name;
	}
	return NULL;
}

static bool same_param(const struct fence_device *a, const struct fence_device *b, const char *name)
{
	const char *x = fence_device_param(a, name), *y = fence_device_param(b, name);
	const char *absent = strcmp(name, "ipport") ? "" : IPMI_PORT;

	x = x ? x : absent;
	y = y ? y : absent;
	return strcmp(name, "ipaddr") ? !strcmp(x, y) : !strcasecmp(x, y);
}

/* Without an address or port the agent may find the machine by the node's name. */
static bool names_its_target(const struct fence_device *d)
{
	if (d->traits.flags & FENCE_BY_NAME)
		return false;
	return fence_device_param(d, "port") || (fence_device_param(d, "ipaddr") && !(d->traits.flags & FENCE_NEEDS_PORT));
}

bool fence_device_same_power(const struct fence_device *a, const struct fence_device *b)
{
	/* A guest's name is unique only within these. */
	static const char *const scopes[] = { "zone", "region", "project", "resourceGroup", "subscriptionId", "namespace",
		"suborg", "datacenter", NULL };

	for (const char *const *name = selectors; *name; name++)
		if (!same_param(a, b, *name))
			return false;
	for (const char *const *name = scopes; *name; name++)
		if (!same_param(a, b, *name))
			return false;
	return names_its_target(a) && names_its_target(b) && (a->def == b->def || fence_device_param(a, "ipaddr"));
}

bool fence_device_has_positional_key(const struct fence_device *d)
{
	const char *kind = fence_device_param(d, "key_value");

	return d->traits.flags & FENCE_RESERVATION && d->traits.flags & FENCE_BY_NAME && !fence_device_param(d, "key") &&
	       (!kind || strcmp(kind, "hash") != 0);
}

static uint64_t mix(uint64_t hash, const char *text)
{
	return clu_fnv64(clu_fnv64(hash, text, text ? strlen(text) : 0), "\n", 1);
}

static const struct clu_node *definition(const struct clu_node *xml, const char *name)
{
	const struct clu_node *root = xml;

	while (clu_node_parent(root))
		root = clu_node_parent(root);
	for (const struct clu_node *n = clu_node_path(root, "fencedevices/fencedevice"); n; n = clu_node_next(n, "fencedevice"))
		if (clu_node_attr(n, "name") && !strcmp(clu_node_attr(n, "name"), name))
			return n;
	return NULL;
}

static bool is_off(const char *value)
{
	return value && (says(value, "0") || says(value, "no") || says(value, "off") || says(value, "false"));
}

/* The agent is known as one for power, or not at all, and a parameter says that it only closes a path. */
static bool is_made_a_fabric(const struct fence_device *d)
{
	const char *declared = fence_device_param(d, "fabric"), *network = fence_device_param(d, "network_fencing");
	enum fence_agent_kind kind = d->traits.kind;

	return ((declared && !is_off(declared)) || (network && !is_off(network))) &&
	       (kind == FENCE_AGENT_UNKNOWN || kind == FENCE_AGENT_SUPPLY || kind == FENCE_AGENT_MACHINE);
}

/* Its own default may be "reboot", which would open the path again while the node runs. */
static void make_fabric(struct fence_device *d)
{
	d->traits.kind = FENCE_AGENT_FABRIC;
	d->forced_off = d->verb == FENCE_VERB_DEFAULT || d->verb == FENCE_VERB_REBOOT;
	if (d->forced_off) {
		d->action = "off";
		d->verb = FENCE_VERB_OFF;
	}
}

void fence_device_read(struct fence_device *d, const struct clu_node *xml, const struct fence_catalog *catalog)
{
	const char *address;

	*d = (struct fence_device){ .xml = xml, .name = clu_node_attr(xml, "name") };
	d->def = d->name ? definition(xml, d->name) : NULL;
	d->agent = d->def ? clu_node_attr(d->def, "agent") : NULL;
	d->traits = fence_traits_of(catalog, d->agent ? d->agent : "");
	d->action = fence_device_param(d, "action");
	d->verb = verb_of(d->action);
	if (is_made_a_fabric(d) || d->traits.flags & FENCE_REBOOT_REOPENS)
		make_fabric(d);
	address = fence_device_param(d, "ipaddr");
	d->channel = mix(CLU_FNV64_BASIS, address ? address : d->name);
	if (address)
		d->channel = mix(d->channel, fence_device_param(d, "ipport"));
	d->target = d->channel;
	for (const char *const *name = selectors; *name; name++)
		d->target = mix(d->target, fence_device_param(d, *name));
	if (d->traits.kind == FENCE_AGENT_HEURISTIC || d->traits.kind == FENCE_AGENT_WATCHDOG)
		d->channel = 0;
}

/* With these an agent prints a text and exits with 0. A site's agent may have a parameter such as version="2c". */
static bool only_prints(const struct fence_device *d, const char *written, const char *value)
{
	static const char *const flags[] = { "1", "yes", "on", "true", "0", "no", "off", "false", NULL };
	bool is_flag = !(d->traits.flags & FENCE_OLD_NAMES) || strpbrk(value, " \t\"");

	for (const char *const *flag = flags; *flag; flag++)
		is_flag |= !strcasecmp(value, *flag);
	return !strcmp(written, "help") || (!strcmp(written, "version") && is_flag);
}

/*
 * The distribution's agents take these flags as on whenever they are given, also as "0". Other flags are passed as written:
 * lanplus="0" and ssl="0" can switch a default off.
 */
static bool is_unsafe_off(const struct fence_device *d, const char *written)
{
	static const char *const flags[] = { "missing_as_off", "ssl_insecure", "insecure", "notls", "tls1.0",
		"network_fencing", NULL };
	char name[32];

	snprintf(name, sizeof(name), "%s", written);
	for (char *c = name; (c = strchr(c, '-'));)
		*c = '_';
	for (const char *const *flag = flags; *flag; flag++)
		if (!strcmp(name, *flag))
			return is_off(fence_device_param(d, name));
	return false;
}

static bool append_attrs(const struct fence_device *d, const struct clu_node *n, const char *action, struct clu_buf *b)
{
	const char *written, *value;

	for (unsigned i = 0; clu_node_attr_at(n, i, &written, &value); i++) {
		struct spelling s = spelling_of(written, value);
		bool replaced = action && !strcmp(s.name, "action");

		if (!strcmp(written, "name") || !strcmp(written, "agent_timeout") || !strcmp(written, "fabric") ||
			only_prints(d, written, value))
			continue;
		if (strpbrk(value, "\r\n"))
			return false;
		if (is_unsafe_off(d, written))
			continue;
		if (s.old ? d->traits.flags & FENCE_OLD_NAMES : !replaced)
			clu_buf_printf(b, "%s=%s\n", written, replaced ? action : value);
		if (s.old && !replaced && fence_device_param(d, s.name) == value)
			clu_buf_printf(b, "%s=%s\n", s.name, value);
	}
	return true;
}

/* The order is the historical one, and agents let the last line win. An action that is not passed as written comes last. */
bool fence_device_input(const struct fence_device *d, const char *node, const char *action, struct clu_buf *ret)
{
	if (!action && (d->forced_off || value_in(d->xml, "action", true) || value_in(d->def, "action", true)))
		action = d->action;
	if (!append_attrs(d, d->xml, action, ret))
		return false;
	if (!clu_node_attr(d->xml, "nodename"))
		clu_buf_printf(ret, "nodename=%s\n", node);
	if (!append_attrs(d, d->def, action, ret))
		return false;
	/* ssl_insecure also selects TLS. Without it some agents would send the password in the clear. */
	if (is_unsafe_off(d, "ssl_insecure"))
		clu_buf_str(ret, "ssl_secure=1\n");
	if (action)
		clu_buf_printf(ret, "action=%s\n", action);
	return true;
}

/* Seconds as ms; 0 when absent, or no number of seconds. */
static uint64_t ms_of(const char *text)
{
	double v;
	char *end;

	if (!text || strspn(text, "0123456789.") != strlen(text))
		return 0;
	v = strtod(text, &end);
	return end == text || *end || v > MAX_WAIT_S ? 0 : (uint64_t)(v * 1000);
}

static uint64_t param_ms(const struct fence_device *d, const char *name, uint32_t default_s)
{
	uint64_t ms = ms_of(fence_device_param(d, name));

	return ms ? ms : default_s * UINT64_C(1000);
}

uint32_t fence_device_delay_ms(const struct fence_device *d)
{
	return (uint32_t)param_ms(d, "delay", 0);
}

static uint64_t switching_ms(const struct fence_device *d)
{
	uint64_t power_ms = param_ms(d, "power_timeout", d->traits.wait_s), pause_s = param_ms(d, "stonith_status_sleep", 0) / 1000;

	/* To the distribution's agents power_timeout is a number of polls, with this pause between them. */
	if (pause_s > 1)
		power_ms = (power_ms ? power_ms : DEFAULT_POLLS * UINT64_C(1000)) * pause_s;
	/* Off, on, and each further attempt at on. */
	return (2 + param_ms(d, "retry_on", 1) / 1000) * (power_ms + param_ms(d, "power_wait", 0));
}

uint32_t fence_device_waits_ms(const struct fence_device *d)
{
	static const char *const once[] = { "login_timeout", "shell_timeout", "timeout", "ipmitool_timeout", "ping_timeout",
		"random_sleep_range", "apitimeout", "connect_timeout", "read_timeout", "operation_timeout", NULL };
	uint64_t ms;

	if (d->traits.kind == FENCE_AGENT_KDUMP)
		return (uint32_t)param_ms(d, "timeout", d->traits.wait_s);
	ms = switching_ms(d) + param_ms(d, "ping_count", 0) / 1000 * param_ms(d, "ping_interval", 1);
	for (const char *const *name = once; *name; name++)
		ms += param_ms(d, *name, 0);
	return ms < MAX_WAIT_S * 1000 - SLACK_MS ? (uint32_t)ms : MAX_WAIT_S * 1000 - SLACK_MS;
}

uint32_t fence_device_deadline_ms(const struct fence_device *d, uint32_t timeout_s)
{
	const char *own = clu_node_attr(d->xml, "agent_timeout");
	uint32_t limit_ms = (uint32_t)ms_of(own || !d->def ? own : clu_node_attr(d->def, "agent_timeout"));
	uint32_t waits_ms = fence_device_waits_ms(d) + SLACK_MS;

	if (!limit_ms)
		limit_ms = waits_ms > timeout_s * 1000 ? waits_ms : timeout_s * 1000;
	return fence_device_delay_ms(d) + limit_ms;
}
