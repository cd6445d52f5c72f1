/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * RG_LEFT_FILE: the ledger's file without identities, as all earlier releases read and write it.
 *
 *     hawser left 2
 *     frozen 1 service:web
 *     failed 3 vm:mail
 *     drains 7
 *     drained 2
 *     end 4
 *
 * Version 1, which is written as long as no node was ever drained, has the first two kinds of lines only.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_files.h"
#include "rg_member.h"
#include "rg_v7.h"

#define HEAD_1 "hawser left 1\n"
#define HEAD_2 "hawser left 2\n"

enum kind {
	FROZEN,
	FAILED,
	DRAINS,
	DRAINED,
	NKINDS
};

static const char *const kinds[NKINDS] = { "frozen ", "failed ", "drains ", "drained " };

struct entry {
	enum kind kind;
	char svc[RG_NAME_MAX];
	uint32_t number; /* id of the node, or DRAINS: of the last change */
};

struct reader {
	const char *at, *end;
	unsigned n;
};

static int parse_entry(const char *line, struct entry *e)
{
	unsigned long number;
	char *end;

	for (e->kind = FROZEN; e->kind < NKINDS && strncmp(line, kinds[e->kind], strlen(kinds[e->kind])) != 0;)
		e->kind++;
	if (e->kind == NKINDS)
		return -EBADMSG;
	errno = 0;
	number = strtoul(line + strlen(kinds[e->kind]), &end, 10);
	if (errno || !number || number > UINT32_MAX)
		return -EBADMSG;
	e->number = (uint32_t)number;
	if (e->kind >= DRAINS)
		return *end ? -EBADMSG : 1;
	if (*end != ' ' || !end[1])
		return -EBADMSG;
	return (size_t)snprintf(e->svc, sizeof(e->svc), "%s", end + 1) < sizeof(e->svc) ? 1 : -EBADMSG;
}

/* 1: an entry; 0: the end, as it was written; -EBADMSG. */
static int next_entry(struct reader *r, struct entry *e)
{
	char line[RG_NAME_MAX + 32], last[32];
	const char *nl = memchr(r->at, '\n', (size_t)(r->end - r->at));
	size_t len = nl ? (size_t)(nl - r->at) : sizeof(line);

	if (len >= sizeof(line) || memchr(r->at, '\0', len))
		return -EBADMSG;
	memcpy(line, r->at, len);
	line[len] = '\0';
	r->at = nl + 1;
	snprintf(last, sizeof(last), "end %u", r->n);
	if (!strcmp(line, last))
		return r->at == r->end ? 0 : -EBADMSG;
	r->n++;
	return r->n > RG_LEFT_ENTRIES ? -EBADMSG : parse_entry(line, e);
}

static void pack(struct entry *e, struct clu_buf *ret)
{
	Hawser__RgLeft one = HAWSER__RG_LEFT__INIT, *list = &one;
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

	one.svc = e->svc;
	one.nodeid = e->number;
	one.failed = e->kind == FAILED;
	m.left = &list;
	m.n_left = e->kind < DRAINS;
	m.drains = e->kind == DRAINS ? e->number : 0;
	m.drained = &e->number;
	m.n_drained = e->kind == DRAINED;
	clu_pb_pack(ret, &m.base);
}

int rg_v7_left_read(const void *data, size_t len, struct clu_buf *ret)
{
	struct reader r;
	struct entry e;
	int more;

	if (len < strlen(HEAD_1) || (memcmp(data, HEAD_1, strlen(HEAD_1)) != 0 && memcmp(data, HEAD_2, strlen(HEAD_2)) != 0))
		return -EBADMSG;
	r = (struct reader){ (const char *)data + strlen(HEAD_1), (const char *)data + len, 0 };
	while ((more = next_entry(&r, &e)) > 0)
		if (ret)
			pack(&e, ret);
	return more;
}

int rg_left_check(const void *data, size_t len)
{
	return len ? rg_v7_left_read(data, len, NULL) : 0;
}

void rg_v7_left_write(const Hawser__RgMessage *m, struct clu_buf *ret)
{
	clu_buf_str(ret, m->drains ? HEAD_2 : HEAD_1);
	for (size_t i = 0; i < m->n_left; i++)
		clu_buf_printf(ret, "%s%u %s\n", kinds[m->left[i]->failed ? FAILED : FROZEN], m->left[i]->nodeid,
			m->left[i]->svc);
	if (m->drains)
		clu_buf_printf(ret, "%s%" PRIu64 "\n", kinds[DRAINS], m->drains);
	for (size_t i = 0; i < m->n_drained; i++)
		clu_buf_printf(ret, "%s%u\n", kinds[DRAINED], m->drained[i]);
	clu_buf_printf(ret, "end %zu\n", m->n_left + (m->drains != 0) + m->n_drained);
}
