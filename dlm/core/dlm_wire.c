/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "dlm_wire.h"

#include <errno.h>
#include <string.h>

#define HEAD 60

static uint8_t *put32(uint8_t *p, uint32_t v)
{
	for (unsigned i = 0; i < 4; i++)
		*p++ = (uint8_t)(v >> (8 * i));
	return p;
}

static uint32_t get32(const uint8_t *p)
{
	return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static uint64_t get64(const uint8_t *p)
{
	return get32(p) | (uint64_t)get32(p + 4) << 32;
}

void dlm_wire_put(struct clu_buf *b, const struct dlm_msg *m)
{
	size_t len = HEAD + m->len + (m->bits & DLM_M_LVB ? DLM_LVB_LEN : 0u);
	uint8_t *p = clu_buf_grow(b, len);

	if (!p)
		return;
	*p++ = (uint8_t)len;
	*p++ = m->type;
	*p++ = m->bits;
	*p++ = (uint8_t)m->gr;
	*p++ = (uint8_t)m->mode;
	*p++ = m->sbflags;
	*p++ = m->len;
	*p++ = 0;
	p = put32(p, m->space);
	p = put32(p, (uint32_t)m->epoch);
	p = put32(p, (uint32_t)(m->epoch >> 32));
	p = put32(p, m->id);
	p = put32(p, m->op);
	p = put32(p, m->flags);
	p = put32(p, (uint32_t)m->status);
	p = put32(p, m->node);
	p = put32(p, m->pid);
	p = put32(p, m->lvbseq);
	p = put32(p, (uint32_t)m->xid);
	p = put32(p, (uint32_t)(m->xid >> 32));
	p = put32(p, 0);
	memcpy(p, m->name, m->len);
	if (m->bits & DLM_M_LVB)
		memcpy(p + m->len, m->lvb, DLM_LVB_LEN);
}

static bool is_mode(int8_t mode)
{
	return mode >= DLM_IV && mode < DLM_NMODES;
}

int dlm_wire_get(const void *data, size_t len, struct dlm_msg *m)
{
	const uint8_t *p = data;
	size_t whole;

	if (!len)
		return 0;
	whole = p[0];
	if (whole < HEAD || whole > len)
		return -EBADMSG;
	m->type = p[1];
	m->bits = p[2];
	m->gr = (int8_t)p[3];
	m->mode = (int8_t)p[4];
	m->sbflags = p[5];
	m->len = p[6];
	m->space = get32(p + 8);
	m->epoch = get64(p + 12);
	m->id = get32(p + 20);
	m->op = get32(p + 24);
	m->flags = get32(p + 28);
	m->status = (int32_t)get32(p + 32);
	m->node = get32(p + 36);
	m->pid = get32(p + 40);
	m->lvbseq = get32(p + 44);
	m->xid = get64(p + 48);
	if (m->len > DLM_NAME_MAX || !is_mode(m->gr) || !is_mode(m->mode) ||
		HEAD + m->len + (m->bits & DLM_M_LVB ? DLM_LVB_LEN : 0u) > whole)
		return -EBADMSG;
	memcpy(m->name, p + HEAD, m->len);
	if (m->bits & DLM_M_LVB)
		memcpy(m->lvb, p + HEAD + m->len, DLM_LVB_LEN);
	return (int)whole;
}

const char *dlm_msg_name(unsigned type)
{
	static const char *const names[DLM_NMSGS] = { "?", "request", "convert", "unlock", "cancel", "done", "blocks",
		"redirect", "remove", "?", "name", "lock", "end", "?", "mode", "ack" };

	return type < DLM_NMSGS ? names[type] : "?";
}
