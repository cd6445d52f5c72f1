/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What each fence method said of its node while that node ran. "Off" from a method proves something only if the method has
 * said "on" then. Every member learns from the checks of all members, and keeps the result on its disk:
 *
 *   hawser devices 1
 *   METHOD on|off      one line for each method; METHOD is its key, in hexadecimal
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "clu_mix.h"
#include "fenced_priv.h"

#define HEADER "hawser devices 1\n"

uint64_t fdom_evidence_key(uint32_t nodeid, const struct fence_method *m)
{
	uint64_t key = 0;

	/* A sum, since the order of the devices does not matter. */
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
		if (s->cuts & (FENCE_CUTS_POWER | FENCE_CUTS_UNKNOWN))
			key += clu_mix64(s->target + nodeid);
	return key;
}

static unsigned index_of(const struct fdom_evidence *e, uint64_t key)
{
	unsigned i = 0;

	while (i < e->n && e->methods[i].key != key)
		i++;
	return i;
}

enum fdom_said fdom_evidence_of(const struct fdom *d, uint32_t nodeid, const struct fence_method *m)
{
	const struct fdom_evidence *e = &d->evidence;
	unsigned i = index_of(e, fdom_evidence_key(nodeid, m));

	if (i < e->n)
		return e->methods[i].on ? FDOM_SAID_ON : FDOM_SAID_OFF;
	return d->opt.devices_are_proven ? FDOM_SAID_ON : FDOM_SAID_NOTHING;
}

/* The newest entry is the last. A full table drops the oldest. Returns whether the method has changed its word. */
static bool put(struct fdom_evidence *e, uint64_t key, bool on)
{
	unsigned i = index_of(e, key);
	bool changed = i == e->n || e->methods[i].on != on;

	if (i == FDOM_MAX_EVIDENCE)
		i = 0;
	if (i < e->n)
		memmove(&e->methods[i], &e->methods[i + 1], (--e->n - i) * sizeof(e->methods[0]));
	e->methods[e->n].key = key;
	e->methods[e->n++].on = on;
	return changed;
}

bool fdom_evidence_load(struct fdom_evidence *e, const char *text)
{
	if (strncmp(text, HEADER, strlen(HEADER)) != 0)
		return false;
	for (text += strlen(HEADER); *text;) {
		char *end;
		uint64_t key = strtoull(text, &end, 16);
		bool on = !strncmp(end, " on\n", 4);

		if (!key || (!on && strncmp(end, " off\n", 5) != 0)) {
			e->n = 0;
			return false;
		}
		(void)put(e, key, on);
		text = strchr(end, '\n') + 1;
	}
	return true;
}

static void store(struct fdom *d)
{
	struct fdom_evidence *e = &d->evidence;
	struct clu_buf text = CLU_BUF_INIT;

	if (!e->unsaved || e->storing || !d->opt.evidence_file)
		return;
	clu_buf_str(&text, HEADER);
	for (unsigned i = 0; i < e->n; i++)
		clu_buf_printf(&text, "%016" PRIx64 " %s\n", e->methods[i].key, e->methods[i].on ? "on" : "off");
	if (text.error)
		d->error = text.error;
	else
		clu_out_store(d->out, FDOM_STORE_EVIDENCE, d->opt.evidence_file, text.data, text.len, 0600);
	e->storing = !text.error;
	e->unsaved = false;
	clu_buf_free(&text);
}

/* A node that lost its power during the check is no member any more when the report is delivered. */
void fdom_evidence_learn(struct fdom *d, const Hawser__FdomMessage *m)
{
	for (size_t i = 0; i < m->n_evidence; i++) {
		const struct fdom_node *n = fdom_find(d, m->evidence[i]->nodeid);

		if (n && n->member && m->evidence[i]->key)
			d->evidence.unsaved |= put(&d->evidence, m->evidence[i]->key, m->evidence[i]->on);
	}
	store(d);
}

void fdom_evidence_stored(struct fdom *d, int result)
{
	d->evidence.storing = false;
	if (!result) {
		store(d);
		return;
	}
	d->evidence.unsaved = true;
	clu_out_note(d->out, CLU_WARNING, "fdom.evidence", d->opt.evidence_file, "", "",
		"the results of fence_check could not be saved, and are lost at a restart; repair the disk, and run fence_check",
		"error=\"%s\"", strerror(-result));
}
