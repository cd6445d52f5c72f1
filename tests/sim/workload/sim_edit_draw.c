/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Edits by chance: any verb, on any element, with any value. The tables say only what the file may hold.
 * Some values are mistakes. The machines know those by their names (sim_identity.h).
 */
#include <stdlib.h>
#include <string.h>

#include "sim_agents.h"
#include "sim_edit.h"
#include "sim_identity.h"
#include "sim_requests.h"

#define MS 1000u
#define SALT_OF_EDITS 57
#define TRIES 30
#define QUIET_EDITS 40
#define QUIET_PAUSE_MS 6000
#define MAX_ELEMENTS 512
#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

/* All lists are words with blanks between. In a value '?' is a digit from 0 to 5, and '%' is the number of a node. */
static const struct kind {
	const char *type;
	unsigned weight;
	const char *parents; /* NULL: it moves only among its siblings */
	const char *keys;
	const char *required; /* attributes that a new one gets beside its key */
	const char *first_child; /* of a new one */
} kinds[] = {
	{ "service", 20, "rm", "s?", "", NULL },
	{ "vm", 3, "rm", "v0 v1 v2", "", NULL },
	{ "fs", 22, "service service service fs resources", "f? f??", "device", NULL },
	{ "ip", 12, "service service fs resources", "10.0.2.? 10.0.2.?/24", "", NULL },
	{ "script", 20, "service service service fs ip script resources", "p? p??", "file", NULL },
	{ "ocf", 12, "service", "o???", "type ip", NULL },
	{ "clusterfs", 6, "service", "o???", "id fstype device", NULL },
	{ "database", 3, "service fs", "db?", "", NULL },
	{ "mystery", 1, "service", "m?", "", NULL },
	{ "failoverdomain", 5, "failoverdomains", "d?", "", "failoverdomainnode name=n1" },
	{ "failoverdomainnode", 5, "failoverdomain", "n% n% n% ghost", "", NULL },
	{ "clusternode", 3, "clusternodes", "ghost ghost?", "nodeid votes", NULL },
	{ "fencedevice", 3, "fencedevices", "bmc bmc% spare?", "agent", NULL },
	/* A method of another node would switch the wrong outlet. */
	{ "method", 3, NULL, "spare?", "", "device name=bmc port=1" },
};

static const struct attr {
	const char *types, *name, *values;
	bool fixed; /* only a new element gets it */
} attrs[] = {
	{ "service vm", "domain", "d0 d1 d2 d?", false },
	{ "service vm", "recovery", "restart relocate disable restart-disable", false },
	{ "service vm", "autostart", "0 1 1", false },
	{ "service vm", "priority", "?", false },
	{ "service", "exclusive", "0 0 1", false },
	{ "service", "nfslock", "0 1", false },
	{ "service", "max_restarts", "?", false },
	{ "service vm", "depend", "service:s?", false },
	{ "service", "depend_mode", "hard soft", false },
	{ "service", "with", "s?", false },
	{ "service", "with_mode", "hard soft", false },
	{ "service", "apart", "s?", false },
	{ "fs", "device", "/dev/d? /dev/disk/by-uuid/d? UUID=d? /dev/d?? /dev/d?? /dev/typo?", false },
	{ "fs", "options", "ro rw noatime typo", false },
	{ "fs", "mountpoint", "/m?", false },
	{ "ocf", "type", "IPaddr IPaddr2", true },
	{ "ocf", "ip", "10.0.2.?", true },
	{ "clusterfs", "id", "1", true },
	{ "clusterfs", "fstype", "xfs", true },
	{ "clusterfs", "device", "/dev/d? UUID=d?", true },
	{ "ip", "monitor_link", "0 1 1 typo", false },
	{ "script", "file", "/app? /app? /app?? /app?? /app?-not-on-n% /typo?", false },
	{ "fs ip script database", "__independent_subtree", "0 1 2", false },
	{ "failoverdomain", "ordered", "0 1", false },
	{ "failoverdomain", "restricted", "0 1", false },
	{ "failoverdomain", "nofailback", "0 1", false },
	{ "failoverdomainnode", "priority", "?", false },
	{ "clusternode", "nodeid", "40", true },
	{ "clusternode", "votes", "0", true },
	{ "fencedevice", "agent", "fence_ipmilan fence_ipmilan fence_absent", true },
	{ "fencedevice", "agent_timeout", "20 30 soon", false },
};

struct draw {
	struct sim_dice dice;
	unsigned n_nodes;
	bool careful; /* no edit makes an agent fail, or needs one that a node lacks */
	xmlDoc *doc; /* as all edits so far would leave it */
	struct clu_buf edit;
};

static bool has_word(const char *list, const char *word)
{
	size_t len = strlen(word);

	for (const char *at = list; (at = strstr(at, word)); at += len)
		if ((at == list || at[-1] == ' ') && (!at[len] || at[len] == ' '))
			return true;
	return false;
}

static void some_word(struct draw *d, const char *list, struct clu_buf *ret)
{
	unsigned n = 1;

	for (const char *c = list; *c; c++)
		n += *c == ' ';
	for (uint64_t skip = sim_dice_below(&d->dice, n); skip; skip--)
		list = strchr(list, ' ') + 1;
	for (; *list && *list != ' '; list++) {
		if (*list == '?')
			clu_buf_printf(ret, "%u", (unsigned)sim_dice_below(&d->dice, 6));
		else if (*list == '%')
			clu_buf_printf(ret, "%u", 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes));
		else
			clu_buf_append(ret, list, 1);
	}
}

/* NULL: there is none of the types. */
static xmlNode *some_element(struct draw *d, const char *types)
{
	xmlNode *root = xmlDocGetRootElement(d->doc), *found[MAX_ELEMENTS];
	struct clu_buf type = CLU_BUF_INIT;
	unsigned n = 0;

	some_word(d, types, &type);
	for (xmlNode *x = root; x && n < MAX_ELEMENTS; x = sim_edit_next(x, root))
		if (!strcmp((const char *)x->name, type.data))
			found[n++] = x;
	clu_buf_free(&type);
	return n ? found[sim_dice_below(&d->dice, n)] : NULL;
}

/* The shortest path that names the element. false: no word does. */
static bool write_element(struct draw *d, const xmlNode *x)
{
	char path[SIM_MAX_LINE] = "", longer[2 * SIM_MAX_LINE];

	for (const xmlNode *at = x; at && at->type == XML_ELEMENT_NODE; at = at->parent) {
		const char *key = sim_edit_key(at);

		snprintf(longer, sizeof(longer), "%s%s%s%s%s", at->name, *key ? ":" : "", key, *path ? ">" : "", path);
		if (strlen(longer) >= sizeof(path) || strchr(longer, ' '))
			return false;
		memcpy(path, longer, strlen(longer) + 1);
		if (sim_edit_find(d->doc, path) == x) {
			clu_buf_printf(&d->edit, " %s", path);
			return true;
		}
	}
	return false;
}

static void write_attr(struct draw *d, const char *name, const char *values)
{
	clu_buf_printf(&d->edit, " %s=", name);
	some_word(d, values, &d->edit);
}

/* ---- the verbs; false: nothing came of it ---- */

static bool draw_add(struct draw *d, const struct kind *k)
{
	const xmlNode *parent = some_element(d, k->parents ? k->parents : "fence");
	char key[SIM_MAX_LINE];
	size_t at;

	clu_buf_str(&d->edit, "add");
	if (!write_element(d, parent))
		return false;
	clu_buf_printf(&d->edit, " %s", k->type);
	write_attr(d, strcmp(k->type, "ip") ? "name" : "address", k->keys);
	at = (size_t)(strrchr(d->edit.data, '=') - d->edit.data);
	snprintf(key, sizeof(key), "%s", d->edit.data + at + 1);
	for (const struct attr *a = attrs; a < attrs + COUNT(attrs); a++)
		if (has_word(a->types, k->type) && (has_word(k->required, a->name) || sim_dice_chance(&d->dice, 100)))
			write_attr(d, a->name, a->values);
	if (!k->first_child)
		return true;
	clu_buf_str(&d->edit, " and add");
	(void)write_element(d, parent);
	clu_buf_printf(&d->edit, ">%s:%s %s", k->type, key, k->first_child);
	return true;
}

static bool draw_remove(struct draw *d, const struct kind *k)
{
	clu_buf_str(&d->edit, "remove");
	return write_element(d, some_element(d, k->type));
}

static bool draw_move(struct draw *d, const struct kind *k)
{
	const xmlNode *x = some_element(d, k->type);

	clu_buf_str(&d->edit, "move");
	return write_element(d, x) && write_element(d, k->parents ? some_element(d, k->parents) : x->parent);
}

/* Now and then the references are forgotten. */
static bool draw_rename(struct draw *d, const struct kind *k)
{
	const xmlNode *x = some_element(d, k->type);
	bool forgets = x && sim_edit_attr(x, "name") && sim_dice_chance(&d->dice, 150);

	clu_buf_str(&d->edit, forgets ? "set" : "rename");
	if (!write_element(d, x))
		return false;
	clu_buf_str(&d->edit, forgets ? " name=" : " ");
	some_word(d, k->keys, &d->edit);
	return true;
}

static bool draw_set(struct draw *d, const struct kind *k)
{
	const struct attr *fits[COUNT(attrs)], *a;
	unsigned n = 0;

	for (a = attrs; a < attrs + COUNT(attrs); a++)
		if (has_word(a->types, k->type) && !a->fixed)
			fits[n++] = a;
	clu_buf_str(&d->edit, "set");
	if (!n || !write_element(d, some_element(d, k->type)))
		return false;
	a = fits[sim_dice_below(&d->dice, n)];
	write_attr(d, a->name, sim_dice_chance(&d->dice, 100) ? "" : a->values);
	return true;
}

/* A disk or an address is written in another way, in any service. */
static bool draw_respell(struct draw *d, const struct kind *k)
{
	static const char *const disks[] = { "fs device", "ocf type=Filesystem device", "clusterfs id=1 fstype=xfs device" };
	static const char *const addresses[] = { "ocf type=IPaddr ip", "ocf type=IPaddr2 ip" };
	const xmlNode *x = some_element(d, k->type);
	const char *device = x ? sim_edit_attr(x, "device") : NULL;
	const char *address = x ? sim_edit_attr(x, strcmp(k->type, "ip") ? "ip" : "address") : NULL;

	clu_buf_str(&d->edit, "remove");
	if ((!device && !address) || !write_element(d, x))
		return false;
	clu_buf_str(&d->edit, " and add");
	if (!write_element(d, some_element(d, "service")))
		return false;
	if (device)
		clu_buf_printf(&d->edit, " %s=%s", disks[sim_dice_below(&d->dice, COUNT(disks))], device);
	else
		clu_buf_printf(&d->edit, " %s=%s", addresses[sim_dice_below(&d->dice, COUNT(addresses))], address);
	write_attr(d, "name", "o???");
	return true;
}

static const struct kind *some_kind(struct draw *d)
{
	const struct kind *k;
	uint64_t at = 0;

	for (k = kinds; k < kinds + COUNT(kinds); k++)
		at += k->weight;
	at = sim_dice_below(&d->dice, at);
	for (k = kinds; at >= k->weight; k++)
		at -= k->weight;
	return k;
}

static bool is_mistake(const char *edit)
{
	return strstr(edit, "typo") || strstr(edit, "not-on-") || strstr(edit, "mystery");
}

/* Appends an edit to `line` and applies it to `conf`, if one is found that would be accepted. */
static void draw_edit(struct draw *d, bool only_add, struct clu_buf *conf, char line[SIM_MAX_LINE])
{
	static bool (*const verbs[])(struct draw *, const struct kind *) = { draw_add, draw_remove, draw_move, draw_move,
		draw_rename, draw_set, draw_set, draw_respell, draw_respell };
	bool found = false;

	d->doc = sim_edit_open(conf->data, conf->len);
	for (unsigned i = 0; i < TRIES && !found; i++) {
		const struct kind *k = some_kind(d);
		unsigned verb = only_add ? 0 : (unsigned)sim_dice_below(&d->dice, COUNT(verbs));
		struct clu_buf next = CLU_BUF_INIT;
		size_t used = strlen(line);

		found = (!only_add || sim_identity_attr(k->type)) && verbs[verb](d, k) &&
			!(d->careful && is_mistake(d->edit.data)) &&
			used + strlen(" and ") + d->edit.len < SIM_MAX_LINE &&
			sim_edit_apply(conf->data, conf->len, d->edit.data, &next) && !sim_edit_refusal(conf, &next, d->n_nodes);
		if (found) {
			snprintf(line + used, SIM_MAX_LINE - used, "%s%s", used ? " and " : "", d->edit.data);
			clu_buf_free(conf);
			*conf = next;
		} else {
			clu_buf_free(&next);
		}
		clu_buf_free(&d->edit);
	}
	xmlFreeDoc(d->doc);
}

/* ---- the plan ---- */

/* The drawn documents tell scripts by their names alone, and have few disks. */
static void prepare(struct draw *d, struct clu_buf *conf)
{
	xmlDoc *doc = sim_edit_open(conf->data, conf->len);
	xmlNode *root = xmlDocGetRootElement(doc);

	for (xmlNode *x = root; x; x = sim_edit_next(x, root)) {
		char file[SIM_MAX_LINE];

		snprintf(file, sizeof(file), "/%s", sim_edit_key(x));
		if (!strcmp((const char *)x->name, "script") && sim_edit_attr(x, "file"))
			(void)xmlSetProp(x, (const xmlChar *)"file", (const xmlChar *)file);
	}
	clu_buf_free(conf);
	sim_edit_close(doc, conf);
	for (unsigned i = 0; i < 4; i++)
		draw_edit(d, true, conf, (char[SIM_MAX_LINE]){ "" });
}

static void add_command(struct sim_plan *p, struct sim_fault f, const char *op)
{
	f.kind = (unsigned)sim_fault_kind_find("clusvcadm");
	while (strcmp(sim_clusvcadm_ops[f.num[0]], op) != 0)
		f.num[0]++;
	sim_plan_add(p, &f);
}

/* A resource dies; or it is kept busy while its service is moved, and the operator disables and enables that service. */
static void draw_trouble(struct draw *d, struct sim_plan *p, const struct clu_buf *conf, uint64_t at_us)
{
	static const char *const ops[] = { "relocate", "disable", "enable" };
	struct sim_fault f = { .at_us = at_us };
	char name[SIM_RESOURCE_NAME_MAX];
	const xmlNode *x, *service;
	const char *value;
	bool busy = sim_dice_chance(&d->dice, 500);

	d->doc = sim_edit_open(conf->data, conf->len);
	x = some_element(d, "fs ip script");
	value = x ? sim_edit_attr(x, sim_identity_attr((const char *)x->name)) : NULL;
	if (value) {
		sim_identity_name((const char *)x->name, value, name);
		snprintf(f.text, sizeof(f.text), "%.63s", name);
		f.kind = (unsigned)sim_fault_kind_find(busy ? "resource-busy" : "resource-dies");
		f.num[0] = busy ? (1 + sim_dice_below(&d->dice, 30)) * 1000 * MS : 0;
		sim_plan_add(p, &f);
	}
	for (service = x; service && strcmp((const char *)service->parent->name, "rm") != 0;)
		service = service->parent;
	for (unsigned i = 0; value && busy && i < COUNT(ops); i++) {
		f = (struct sim_fault){ .at_us = at_us + (1 + 4 * i) * 1000 * MS };
		f.node = 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes);
		snprintf(f.text, sizeof(f.text), "%s", sim_edit_key(service));
		add_command(p, f, ops[i]);
	}
	xmlFreeDoc(d->doc);
}

/* The other updates make the first document anew, and would undo the edits. */
static void drop_updates(struct sim_plan *p)
{
	unsigned update = (unsigned)sim_fault_kind_find("ccs_tool-update");

	for (unsigned i = p->n_faults; i--;)
		if (p->fault[i].kind == update && !strcmp(p->fault[i].text, "maintenance"))
			p->fault[i].num[0] = 0;
		else if (p->fault[i].kind == update)
			sim_plan_remove(p, i, 1);
}

/* An operator disables a service, starts its disk or address on some node, and enables the service too early. */
static void draw_by_hand(struct draw *d, struct sim_plan *p, const struct clu_buf *conf, uint64_t at_us)
{
	struct sim_fault command = { .at_us = at_us, .node = 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes) };
	struct sim_fault work = { .kind = (unsigned)sim_fault_kind_find("by-hand"), .at_us = at_us + 3000 * MS };
	const char *type = sim_dice_chance(&d->dice, 500) ? "fs" : "ip";
	char name[SIM_RESOURCE_NAME_MAX];
	const xmlNode *x;
	xmlChar *value;

	d->doc = sim_edit_open(conf->data, conf->len);
	x = some_element(d, type);
	value = x ? xmlGetProp(x, (const xmlChar *)sim_identity_attr(type)) : NULL;
	while (x && !xmlStrEqual(x->name, (const xmlChar *)"service"))
		x = x->parent;
	if (x && value) {
		sim_identity_name(type, (const char *)value, name);
		snprintf(work.text, sizeof(work.text), "%.63s", name);
		snprintf(command.text, sizeof(command.text), "%.63s", sim_edit_key(x));
		work.node = 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes);
		work.num[0] = (1000 + sim_dice_below(&d->dice, 30000)) * MS;
		add_command(p, command, "disable");
		sim_plan_add(p, &work);
		command.at_us = work.at_us + sim_dice_below(&d->dice, 500) * MS;
		add_command(p, command, "enable");
	}
	xmlFree(value);
	xmlFreeDoc(d->doc);
}

void sim_edit_draw(struct sim_plan *p, uint64_t seed)
{
	struct draw d = { .n_nodes = p->n_nodes };
	struct clu_buf conf = CLU_BUF_INIT;
	uint64_t at_us = 15000 * MS;

	sim_dice_seed(&d.dice, seed, SALT_OF_EDITS);
	p->identities = true;
	drop_updates(p);
	prepare(&d, &p->conf);
	clu_buf_append(&conf, p->conf.data, p->conf.len);
	for (uint64_t left = 2 + sim_dice_below(&d.dice, 10); left; left--) {
		struct sim_fault f = { .kind = (unsigned)sim_fault_kind_find("edit") };

		at_us += sim_dice_below(&d.dice, sim_dice_chance(&d.dice, 300) ? 600 : 20000) * MS;
		if (sim_dice_chance(&d.dice, 150))
			draw_trouble(&d, p, &conf, at_us);
		if (p->preflight && sim_dice_chance(&d.dice, 400))
			draw_by_hand(&d, p, &conf, at_us);
		f.at_us = at_us + sim_dice_below(&d.dice, 50) * MS;
		f.node = 1 + (unsigned)sim_dice_below(&d.dice, d.n_nodes);
		do
			draw_edit(&d, false, &conf, f.line);
		while (sim_dice_chance(&d.dice, 300));
		if (*f.line)
			sim_plan_add(p, &f);
	}
	if (p->n_faults && p->end_us < p->fault[p->n_faults - 1].at_us)
		p->end_us = p->fault[p->n_faults - 1].at_us;
	clu_buf_free(&conf);
}

static void remove_all(struct clu_buf *conf, const char *edit)
{
	struct clu_buf next = CLU_BUF_INIT;

	while (sim_edit_apply(conf->data, conf->len, edit, &next)) {
		clu_buf_free(conf);
		*conf = next;
		next = (struct clu_buf)CLU_BUF_INIT;
	}
	clu_buf_free(&next);
}

static void draw_command(struct draw *d, struct sim_plan *p, const struct clu_buf *conf, uint64_t at_us)
{
	static const char *const ops[] = { "relocate", "relocate", "enable", "enable", "disable", "stop", "freeze",
		"unfreeze", "drain",
		"undrain", "undrain" };
	const char *op = ops[sim_dice_below(&d->dice, COUNT(ops))];
	struct sim_fault f = { .at_us = at_us, .node = 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes) };
	const xmlNode *service;

	d->doc = sim_edit_open(conf->data, conf->len);
	service = some_element(d, "service");
	if (strstr(op, "drain"))
		snprintf(f.text, sizeof(f.text), "n%u", f.node);
	else if (service && strlen(sim_edit_key(service)) < sizeof(f.text))
		snprintf(f.text, sizeof(f.text), "%.63s", sim_edit_key(service));
	if (*f.text)
		add_command(p, f, op);
	xmlFreeDoc(d->doc);
}

void sim_edit_draw_quiet(struct sim_plan *p, uint64_t seed)
{
	struct draw d = { .n_nodes = p->n_nodes, .careful = true };
	struct clu_buf conf = CLU_BUF_INIT;
	unsigned agents = (unsigned)sim_fault_kind_find("agents");
	uint64_t at_us = 30000 * MS;

	sim_dice_seed(&d.dice, seed, SALT_OF_EDITS);
	p->identities = true;
	sim_plan_remove(p, 0, p->n_faults);
	for (unsigned node = 1; node <= p->n_nodes; node++)
		sim_plan_add(p, &(struct sim_fault){ .kind = agents, .node = node, .num = { SIM_AGENTS_SOUND } });
	remove_all(&p->conf, "remove mystery");
	prepare(&d, &p->conf);
	clu_buf_append(&conf, p->conf.data, p->conf.len);
	for (unsigned i = 0; i < QUIET_EDITS; i++) {
		struct sim_fault f = { .kind = (unsigned)sim_fault_kind_find("edit") };

		if (sim_dice_chance(&d.dice, 150))
			draw_command(&d, p, &conf, at_us += QUIET_PAUSE_MS * MS);
		if (p->preflight && sim_dice_chance(&d.dice, 200))
			draw_by_hand(&d, p, &conf, at_us += QUIET_PAUSE_MS * MS);
		f.at_us = at_us += QUIET_PAUSE_MS * MS;
		f.node = 1 + (unsigned)sim_dice_below(&d.dice, d.n_nodes);
		do
			draw_edit(&d, false, &conf, f.line);
		while (sim_dice_chance(&d.dice, 400));
		if (*f.line)
			sim_plan_add(p, &f);
	}
	p->end_us = at_us + QUIET_PAUSE_MS * MS;
	clu_buf_free(&conf);
}
