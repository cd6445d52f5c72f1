/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "dlm_show_tool.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

#include "clu_table.h"
#include "dlm_modes.h"

static const Hawser__DlmNodeInfo *node_of(const Hawser__DlmAnswer *a, uint32_t nodeid)
{
	for (size_t i = 0; i < a->n_nodes; i++)
		if (a->nodes[i]->nodeid == nodeid)
			return a->nodes[i];
	return NULL;
}

static bool is_member(const Hawser__DlmSpaceInfo *s, uint32_t nodeid)
{
	for (size_t i = 0; i < s->n_members; i++)
		if (s->members[i] == nodeid)
			return true;
	return false;
}

/* ---- ls ---- */

#define FLAG_JOINING 1u
#define FLAG_STOPPED 4u

static void print_flags(FILE *f, const Hawser__DlmSpaceInfo *s)
{
	unsigned flags = (s->done && !s->done->seq ? FLAG_JOINING : 0) | (strcmp(s->phase, "running") ? FLAG_STOPPED : 0);

	fprintf(f, "flags         0x%08x %s%s%s\n", flags, flags & FLAG_STOPPED ? "kern_stop" : "",
		flags == (FLAG_STOPPED | FLAG_JOINING) ? "," : "", flags & FLAG_JOINING ? "join" : "");
}

static void print_change(FILE *f, const char *title, const Hawser__DlmChangeInfo *c)
{
	fprintf(f, "%smember %u joined %u remove %u failed %u seq %u,%u\n", title, c->members, c->joined, c->removed,
		c->failed, c->seq, c->seq);
}

static void print_ids(FILE *f, const char *title, const uint32_t *id, size_t n)
{
	fputs(title, f);
	for (size_t i = 0; i < n; i++)
		fprintf(f, "%u ", id[i]);
	fputs("\n", f);
}

static void print_seen(FILE *f, const Hawser__DlmAnswer *a, const Hawser__DlmSpaceInfo *s)
{
	fputs("all nodes\n", f);
	for (size_t i = 0; i < s->n_seen; i++) {
		const Hawser__DlmSeenInfo *n = s->seen[i];
		const Hawser__DlmNodeInfo *o = node_of(a, n->nodeid);

		fprintf(f, "nodeid %u member %d failed %u start %d seq_add %u seq_rem %u check %s\n", n->nodeid,
			is_member(s, n->nodeid), n->how > 1 ? n->how : 0, is_member(s, n->nodeid) && !s->now, n->added,
			n->removed, o && o->lost ? "fence" : "none");
	}
}

void dlm_print_ls(FILE *f, const Hawser__DlmAnswer *a, const char *name, bool all_nodes)
{
	bool first = true;

	for (size_t i = 0; i < a->n_spaces; i++) {
		const Hawser__DlmSpaceInfo *s = a->spaces[i];

		if ((!s->local && !s->users) || (name && strcmp(name, s->name) != 0))
			continue;
		if (first)
			fputs("dlm lockspaces\n", f);
		first = false;
		fprintf(f, "name          %s\nid            0x%08x\n", s->name, s->id);
		print_flags(f, s);
		if (s->done && s->done->seq)
			print_change(f, "change        ", s->done);
		else
			fputs("change        member 0 joined 0 remove 0 failed 0 seq 0,0\n", f);
		print_ids(f, "members       ", s->members, s->done && s->done->seq ? s->n_members : 0);
		if (s->now) {
			print_change(f, "new change    ", s->now);
			if (!strcmp(s->wait, "messages"))
				fprintf(f, "new status    wait messages %zu\n", s->n_members - s->n_said);
			else
				fprintf(f, "new status    wait %s\n", s->wait);
			print_ids(f, "new members   ", s->members, s->n_members);
		}
		if (all_nodes)
			print_seen(f, a, s);
		fputs("\n", f);
	}
}

/* ---- status ---- */

void dlm_print_status(FILE *f, const Hawser__DlmAnswer *a)
{
	fprintf(f, "cluster nodeid %u quorate %d ring seq %" PRIu64 " %" PRIu64 "\n", a->nodeid, a->quorate, a->ring,
		a->ring);
	fprintf(f, "daemon now %" PRIu64 " fence_pid 0 %s\n", a->now_ms / 1000, a->fence_known ? "" : "fence_init");
	for (size_t i = 0; i < a->n_nodes; i++) {
		const Hawser__DlmNodeInfo *n = a->nodes[i];

		/* Who acts is fenced's choice: fence_tool ls tells it. */
		if (n->lost)
			fprintf(f, "fence %u %s pid 0 actor 0 fail %" PRIu64 " fence %" PRIu64 " now %" PRIu64 "\n",
				n->nodeid, n->process ? "procdown" : "nodedown", n->failed_ms / 1000, n->fenced_ms / 1000,
				a->now_ms / 1000);
	}
	for (size_t i = 0; i < a->n_nodes; i++) {
		const Hawser__DlmNodeInfo *n = a->nodes[i];

		fprintf(f, "node %u %c add %" PRIu64 " rem %" PRIu64 " fail %" PRIu64 " fence %" PRIu64 " at 0 %" PRIu64 "\n",
			n->nodeid, n->present ? 'M' : 'X', n->added_ms / 1000, n->removed_ms / 1000, n->failed_ms / 1000,
			n->fenced_ms / 1000, n->fenced_wall_us / 1000000);
	}
}

/* ---- why ---- */

bool dlm_print_why(FILE *f, const Hawser__DlmAnswer *a, const char *name)
{
	bool found = false;

	for (size_t i = 0; i < a->n_spaces; i++) {
		const Hawser__DlmSpaceInfo *s = a->spaces[i];

		if ((!s->local && !s->users) || (name && strcmp(name, s->name) != 0))
			continue;
		found = true;
		if (!s->n_waits)
			fprintf(f, "%s: runs; %u locks of this node, %u requests under way\n", s->name, s->locks, s->pending);
		else if (s->since_ms == a->now_ms) /* it has never run here */
			fprintf(f, "%s: not running yet; the join waits\n", s->name);
		else
			fprintf(f,
				"%s: stopped for %" PRIu64 ".%" PRIu64
				" s; all its locks stay as they are, and requests wait\n",
				s->name, s->since_ms / 1000, s->since_ms / 100 % 10);
		for (size_t k = 0; k < s->n_waits; k++)
			fprintf(f, "  %s\n", s->waits[k]);
		for (size_t k = 0; k < s->n_silent; k++)
			fprintf(f, "  %s\n", s->silent[k]);
	}
	return found;
}

/* ---- holders ---- */

static const char *state_of(const Hawser__DlmLockInfo *l)
{
	static const char *const names[] = { "holds", "converts", "waits", "asks" };

	return l->orphan ? "orphan" : l->queue < 4 ? names[l->queue]
						   : "under way";
}

static json_t *name_json(const ProtobufCBinaryData *b)
{
	json_t *j = json_stringn((const char *)b->data, b->len);
	char hex[2 * DLM_NAME_MAX + 3] = "0x";

	if (j)
		return j;
	/* No text: as numbers. */
	for (size_t i = 0; i < b->len && i < DLM_NAME_MAX; i++)
		snprintf(hex + 2 + 2 * i, 3, "%02x", b->data[i]);
	return json_string(hex);
}

static json_t *lock_json(const Hawser__DlmAnswer *nodes, const Hawser__DlmLockInfo *l)
{
	const Hawser__DlmNodeInfo *n = nodes ? node_of(nodes, l->node) : NULL;
	json_t *o = json_object();

	if (n)
		json_object_set_new(o, "node", json_string(n->name));
	json_object_set_new(o, "nodeid", json_integer(l->node));
	json_object_set_new(o, "pid", json_integer(l->pid));
	json_object_set_new(o, "state", json_string(state_of(l)));
	json_object_set_new(o, "granted", l->granted < 0 ? json_null() : json_string(dlm_mode_name(l->granted)));
	json_object_set_new(o, "asked", l->asked < 0 ? json_null() : json_string(dlm_mode_name(l->asked)));
	json_object_set_new(o, "id", json_integer(l->id));
	return o;
}

static json_t *resource_json(const Hawser__DlmAnswer *nodes, const Hawser__DlmResourceInfo *r)
{
	json_t *o = json_object(), *locks = json_array();

	json_object_set_new(o, "resource", name_json(&r->name));
	json_object_set_new(o, "master", r->master ? json_integer(r->master) : json_null());
	for (size_t i = 0; i < r->n_locks; i++)
		json_array_append_new(locks, lock_json(nodes, r->locks[i]));
	json_object_set_new(o, "locks", locks);
	return o;
}

void dlm_print_holders(FILE *f, const Hawser__DlmAnswer *nodes, const char *space, const Hawser__DlmReport *r, bool json)
{
	static const struct clu_column columns[] = {
		{ "node", "NODE", 0 },
		{ "pid", "PID", 0 },
		{ "state", "STATE", 0 },
		{ "granted", "HAS", 0 },
		{ "asked", "WANTS", 0 },
	};
	json_t *rows = json_array(), *top = json_object();

	for (size_t i = 0; i < r->n_resources; i++)
		for (size_t k = 0; k < r->resources[i]->n_locks; k++) {
			json_t *o = lock_json(nodes, r->resources[i]->locks[k]);

			if (!json && json_is_null(json_object_get(o, "granted")))
				json_object_del(o, "granted");
			if (!json && json_is_null(json_object_get(o, "asked")))
				json_object_del(o, "asked");
			json_array_append_new(rows, o);
		}
	json_object_set_new(top, "space", json_string(space));
	json_object_set(top, "locks", rows);
	if (json)
		clu_json_print(f, top);
	else if (json_array_size(rows))
		clu_table_print(f, columns, sizeof(columns) / sizeof(columns[0]), rows);
	else
		fputs("nobody holds it or waits for it\n", f);
	json_decref(rows);
	json_decref(top);
}

/* ---- JSON ---- */

static json_t *ids_json(const uint32_t *id, size_t n)
{
	json_t *a = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(a, json_integer(id[i]));
	return a;
}

void dlm_print_info_json(FILE *f, const Hawser__DlmAnswer *a, const char *name)
{
	json_t *top = json_object(), *spaces = json_array(), *nodes = json_array();

	json_object_set_new(top, "nodeid", json_integer(a->nodeid));
	json_object_set_new(top, "quorate", json_boolean(a->quorate));
	for (size_t i = 0; i < a->n_spaces; i++) {
		const Hawser__DlmSpaceInfo *s = a->spaces[i];
		json_t *o, *waits = json_array();

		if (name && strcmp(name, s->name) != 0) {
			json_decref(waits);
			continue;
		}
		o = json_object();
		json_object_set_new(o, "name", json_string(s->name));
		json_object_set_new(o, "id", json_integer(s->id));
		json_object_set_new(o, "state", json_string(s->phase));
		json_object_set_new(o, "local", json_boolean(s->local));
		json_object_set_new(o, "members", ids_json(s->members, s->n_members));
		json_object_set_new(o, "locks", json_integer(s->locks));
		json_object_set_new(o, "resources", json_integer(s->resources));
		json_object_set_new(o, "pending", json_integer(s->pending));
		for (size_t k = 0; k < s->n_waits; k++)
			json_array_append_new(waits, json_string(s->waits[k]));
		json_object_set_new(o, "waits_for", waits);
		json_array_append_new(spaces, o);
	}
	json_object_set_new(top, "spaces", spaces);
	for (size_t i = 0; i < a->n_nodes; i++) {
		json_t *o = json_object();

		json_object_set_new(o, "nodeid", json_integer(a->nodes[i]->nodeid));
		json_object_set_new(o, "name", json_string(a->nodes[i]->name));
		json_object_set_new(o, "present", json_boolean(a->nodes[i]->present));
		json_object_set_new(o, "lost", json_boolean(a->nodes[i]->lost));
		json_array_append_new(nodes, o);
	}
	json_object_set_new(top, "nodes", nodes);
	clu_json_print(f, top);
	json_decref(top);
}

void dlm_print_locks_json(FILE *f, const Hawser__DlmReport *r, bool *first)
{
	for (size_t i = 0; i < r->n_resources; i++) {
		json_t *o = resource_json(NULL, r->resources[i]);

		fputs(*first ? "\n  " : ",\n  ", f);
		(void)json_dumpf(o, f, JSON_COMPACT);
		json_decref(o);
		*first = false;
	}
}
