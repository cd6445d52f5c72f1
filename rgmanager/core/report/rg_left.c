/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The note of what is left alone: services that run on, or may, where no rgmanager
 * looks after them. A frozen one stays where its rgmanager ended in order, a failed
 * one may be active where it could not be stopped. The group knows it in memory;
 * what is new to it after all have crashed, and would be started a second time,
 * stands on the disk of every member.
 *
 *     the set changes   -> each member rewrites its file          STORE
 *     a node leaves     -> it waits until they have               RG_M_KEPT
 *     a daemon starts   -> says what its file holds               RG_M_LEFT
 *
 * The drained nodes (rg_drain.c) stand there as well, with the number of the last change of their set: "drains" and
 * "drained" below.
 *
 * The last is said by all that join, before anything is started by a group that is
 * new (rg_all_told). It counts for services that nobody in the group has had: what
 * the group knows by itself is newer. Such a service is `noted`: it ends to be so
 * with a word of every node in left_at that nothing runs there, be it that its own
 * rgmanager has stopped everything, or that it was fenced.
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

#include "rg_report_priv.h"

#define HEAD_1 "hawser left 1\n"
#define HEAD_2 "hawser left 2\n"
#define MAX_ENTRIES 8192u	/* fit into RG_LEFT_MAX */
#define RETRY_MIN_MS 1000u
#define RETRY_MAX_MS 30000u

enum kind { FROZEN, FAILED, DRAINS, DRAINED, NKINDS };

static const char *const kinds[NKINDS] = { "frozen ", "failed ", "drains ", "drained " };

struct entry {
	enum kind kind;
	char svc[RG_NAME_MAX];
	uint32_t number;	/* id of the node, or DRAINS: of the last change */
};

struct reader {
	const char *at, *end;
	unsigned n;
};

/* ---- the file ---- */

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
	return r->n > MAX_ENTRIES ? -EBADMSG : parse_entry(line, e);
}

static int open_text(struct reader *r, const void *data, size_t len)
{
	if (len < strlen(HEAD_1) || (memcmp(data, HEAD_1, strlen(HEAD_1)) != 0 && memcmp(data, HEAD_2, strlen(HEAD_2)) != 0))
		return -EBADMSG;
	*r = (struct reader){ (const char *)data + strlen(HEAD_1), (const char *)data + len, 0 };
	return 0;
}

int rg_left_check(const void *data, size_t len)
{
	struct reader r;
	struct entry e;
	int more;

	if (!len)
		return 0;
	if (open_text(&r, data, len) < 0)
		return -EBADMSG;
	do
		more = next_entry(&r, &e);
	while (more > 0);
	return more;
}

/* ---- what is to be written ---- */

static bool maybe_left(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg_is_failed(rg->cluster.svcs[i]) || rg->cluster.svcs[i]->flags & RG_FLAG_FROZEN)
			return true;
	return false;
}

/* What may run on this node is not for its own note: it stops everything when it comes back. */
static unsigned write_entries(const struct rg *rg, struct clu_buf *b)
{
	unsigned n = 0;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		for (unsigned k = 0; k < rg->cluster.n_nodes && n < MAX_ENTRIES; k++) {
			const struct rg_svc *s = rg->cluster.svcs[i];
			uint32_t id = rg->cluster.nodes[k].nodeid;

			if (id == rg->self || !rg_is_left_at(rg, s, id))
				continue;
			clu_buf_printf(b, "%s%u %s\n", kinds[rg_is_failed(s) ? FAILED : FROZEN], id, s->name);
			n++;
		}
	return n;
}

static unsigned write_drained(const struct rg *rg, struct clu_buf *b)
{
	unsigned n = 1;

	if (!rg->cluster.drains)
		return 0;
	clu_buf_printf(b, "%s%" PRIu64 "\n", kinds[DRAINS], rg->cluster.drains);
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].drained) {
			clu_buf_printf(b, "%s%u\n", kinds[DRAINED], rg->cluster.nodes[i].nodeid);
			n++;
		}
	return n;
}

static void look(struct rg *rg)
{
	struct rg_keeper *k = &rg->left;
	struct clu_buf b = CLU_BUF_INIT;
	unsigned n;

	if (!k->any && !maybe_left(rg) && k->drains == rg->cluster.drains)
		return;
	clu_buf_str(&b, rg->cluster.drains ? HEAD_2 : HEAD_1);
	n = write_entries(rg, &b);
	k->any = n != 0;
	k->drains = rg->cluster.drains;
	n += write_drained(rg, &b);
	clu_buf_printf(&b, "end %u\n", n);
	if (b.error)
		rg->error = b.error;
	if (b.error || (b.len == k->text.len && !memcmp(b.data, k->text.data, b.len)) || (!n && !k->text.len)) {
		clu_buf_free(&b);
		return;
	}
	clu_buf_free(&k->text);
	k->text = b;
	k->gen++;
}

static void write_down(struct rg *rg)
{
	struct rg_keeper *k = &rg->left;

	if (!rg->opt.left_path)
		k->stored_gen = k->gen;
	if (k->storing || k->stored_gen == k->gen || rg->now_ms < k->retry_ms)
		return;
	k->storing = true;
	k->storing_gen = k->gen;
	clu_out_store(rg->out, ++k->store_id, rg->opt.left_path, k->text.data, k->text.len, 0644);
}

void rg_left_stored(struct rg *rg, const struct clu_stored *st)
{
	struct rg_keeper *k = &rg->left;
	uint64_t pause = RETRY_MIN_MS;
	char why[RG_WHY_MAX];

	if (!k->storing || st->id != k->store_id)
		return;
	k->storing = false;
	if (st->result == 0) {
		k->stored_gen = k->storing_gen;
		k->failures = 0;
		k->retry_ms = 0;
		return;
	}
	for (unsigned i = 0; i < k->failures && pause < RETRY_MAX_MS; i++)
		pause *= 2;
	k->failures++;
	k->retry_ms = rg->now_ms + (pause < RETRY_MAX_MS ? pause : RETRY_MAX_MS);
	snprintf(why, sizeof(why), "what runs where no rgmanager looks after it cannot be written down: %s; make room or mend the "
		"file system, it is tried again", strerror(-st->result));
	clu_out_note(rg->out, CLU_ERR, "rg.left_failed", rg->opt.left_path, "", "failed", why, "error=%d again_ms=%" PRIu64,
		st->result, k->retry_ms - rg->now_ms);
}

int rg_left_durable(const struct rg *rg)
{
	if (rg->left.stored_gen == rg->left.gen)
		return 0;
	return rg->left.failures && !rg->left.storing ? -EIO : -EINPROGRESS;
}

/* Before its own word has come back the group may know less than the file. */
static bool may_write(const struct rg *rg)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	return rg->admitted && !rg->exiting && me && me->told;
}

uint64_t rg_left_deadline(const struct rg *rg)
{
	const struct rg_keeper *k = &rg->left;
	uint64_t t = k->retry_ms && !k->storing ? k->retry_ms : CLU_NEVER, other = rg->decisions.retry_ms;

	if (!may_write(rg))
		return CLU_NEVER;
	return other && other < t ? other : t;
}

/* ---- what is said ---- */

static void say_left(struct rg *rg)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	struct entry *e = NULL;
	Hawser__RgLeft *left = NULL;
	uint32_t drained[RG_MAX_NODES];
	struct reader r;
	unsigned n = 0;

	m.kind = RG_M_LEFT;
	if (rg->left.text.len) {
		e = calloc(MAX_ENTRIES + 1, sizeof(*e));
		left = calloc(MAX_ENTRIES, sizeof(*left));
		m.left = calloc(MAX_ENTRIES, sizeof(Hawser__RgLeft *));
		if (!e || !left || !m.left)
			rg->error = -ENOMEM;
		else if (open_text(&r, rg->left.text.data, rg->left.text.len) == 0)
			while (n < MAX_ENTRIES && next_entry(&r, &e[n]) > 0)
				n++;
	}
	m.drained = drained;
	for (unsigned i = 0; i < n; i++) {
		if (e[i].kind == DRAINS)
			m.drains = e[i].number;
		else if (e[i].kind == DRAINED && m.n_drained < RG_MAX_NODES)
			drained[m.n_drained++] = e[i].number;
		if (e[i].kind >= DRAINS)
			continue;
		hawser__rg_left__init(&left[i]);
		left[i].svc = e[i].svc;
		left[i].nodeid = e[i].number;
		left[i].failed = e[i].kind == FAILED;
		m.left[m.n_left++] = &left[i];
	}
	rg_decisions_say(rg, &m);
	rg->left.said = true;
	rg_send(rg, &m);
	free(m.left);
	free(left);
	free(e);
}

static void say_kept(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		struct rg_node *n = &rg->cluster.nodes[i];
		Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

		if (!n->present || !n->leaving || n->nodeid == rg->self || rg_peer(rg, n)->kept_said || !rg_left_by(rg, n->nodeid))
			continue;
		rg_peer(rg, n)->kept_said = true;
		m.kind = RG_M_KEPT;
		m.nodeid = n->nodeid;
		rg_send(rg, &m);
	}
}

void rg_left_act(struct rg *rg)
{
	if (!rg->admitted || !rg->cluster.rm || rg->exiting)
		return;
	if (!rg->left.said)
		say_left(rg);
	if (!may_write(rg))
		return;
	rg_decisions_keep(rg);
	look(rg);
	write_down(rg);
	if (rg->left.stored_gen == rg->left.gen)
		say_kept(rg);
}
