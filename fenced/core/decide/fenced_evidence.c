/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_evidence.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "clu_mix.h"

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

enum fdom_said fdom_evidence_find(const struct fdom_evidence *e, uint32_t nodeid, const struct fence_method *m)
{
	unsigned i = index_of(e, fdom_evidence_key(nodeid, m));

	if (i == e->n)
		return FDOM_SAID_NOTHING;
	return e->methods[i].on ? FDOM_SAID_ON : FDOM_SAID_OFF;
}

bool fdom_evidence_bars(const struct fdom_evidence *e, uint32_t nodeid, const struct fence_method *m)
{
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
		if (s->cuts && !s->leaves_off && s->action && !strcmp(s->action, "reboot"))
			return fdom_evidence_find(e, nodeid, m) == FDOM_SAID_OFF;
	return false;
}

uint64_t fdom_evidence_heard_ms(const struct fdom_evidence *e, uint32_t nodeid, const struct fence_method *m)
{
	unsigned i = index_of(e, fdom_evidence_key(nodeid, m));

	return i < e->n ? e->methods[i].heard_ms : 0;
}

bool fdom_evidence_is_possible(const struct fence_method *m)
{
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
		if (s->cuts & (FENCE_CUTS_POWER | FENCE_CUTS_UNKNOWN) && s->traits.flags & FENCE_NO_STATUS)
			return false;
	return !m->error && m->cuts & (FENCE_CUTS_POWER | FENCE_CUTS_UNKNOWN);
}

const char *fdom_evidence_doubt(enum fdom_said said, const struct fence_method *m, bool checked)
{
	if (said == FDOM_SAID_OFF)
		return "it was off already, but also while the node ran; correct the device, and run fence_check";
	if (said == FDOM_SAID_NOTHING && checked && fdom_evidence_is_possible(m))
		return "it was off already, and has never reported the running node as on; if the node is off, run fence_ack_manual";
	return NULL;
}

/* The newest entry is the last. A full table drops the oldest. */
bool fdom_evidence_put(struct fdom_evidence *e, uint64_t key, bool on, uint64_t now_ms)
{
	unsigned i = index_of(e, key);
	bool changed = i == e->n || e->methods[i].on != on;

	if (i == FDOM_MAX_EVIDENCE)
		i = 0;
	if (i < e->n)
		memmove(&e->methods[i], &e->methods[i + 1], (--e->n - i) * sizeof(e->methods[0]));
	e->methods[e->n].key = key;
	e->methods[e->n].heard_ms = now_ms;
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
		(void)fdom_evidence_put(e, key, on, 0);
		text = strchr(end, '\n') + 1;
	}
	return true;
}

void fdom_evidence_text(const struct fdom_evidence *e, struct clu_buf *ret)
{
	clu_buf_str(ret, HEADER);
	for (unsigned i = 0; i < e->n; i++)
		clu_buf_printf(ret, "%016" PRIx64 " %s\n", e->methods[i].key, e->methods[i].on ? "on" : "off");
}
