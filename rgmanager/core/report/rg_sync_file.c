/* SPDX-License-Identifier: GPL-2.0-or-later */
/* RG_SYNC_FILE, this node's copy of the records of replicated services: a header line, then a packed RgSyncs. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_state_file.h"
#include "rg_report_priv.h"

#define STORE_ID (1ull << 61)
#define SLOW_MS 2000u /* the group goes on without a disk that takes longer */
#define RETRY_MS 5000u

static Hawser__RgSyncs *unpack(const void *data, size_t len)
{
	return clu_state_file_unpack(RG_SYNC_HEAD, &hawser__rg_syncs__descriptor, data, len);
}

int rg_sync_file_check(const void *data, size_t len)
{
	Hawser__RgSyncs *all = unpack(data, len);
	int r = all ? 0 : -EBADMSG;

	for (size_t i = 0; all && i < all->n_list; i++)
		if (!all->list[i]->record)
			r = -EBADMSG;
	hawser__rg_syncs__free_unpacked(all, NULL);
	return r;
}

int rg_sync_file_init(struct rg *rg, const void *data, size_t len)
{
	rg->sync.on_disk = unpack(data, len);
	return len && !rg->sync.on_disk ? -ENOMEM : 0;
}

void rg_sync_file_free(struct rg *rg)
{
	hawser__rg_syncs__free_unpacked(rg->sync.on_disk, NULL);
	hawser__rg_syncs__free_unpacked(rg->sync.writing, NULL);
}

static struct rg_sync_record find(const Hawser__RgSyncs *all, const char *svc)
{
	for (size_t i = 0; all && i < all->n_list; i++)
		if (!strcmp(all->list[i]->record->svc, svc))
			return rg_sync_record_load(all->list[i]->record);
	return rg_sync_record_load(NULL);
}

/* A node that has lost its file must not come to vouch for an old record. */
static bool takes_record(const struct rg *rg, const struct rg_svc *s)
{
	return s->sync && s->sync->confirmed && rg_copy_of(s->sync, rg->self)->told;
}

static bool is_stored(const struct rg *rg, const struct rg_svc *s)
{
	struct rg_sync_record r = find(rg->sync.on_disk, s->name);

	return rg->opt.assumes_copies || rg_sync_record_equal(&r, &s->sync->record);
}

/* Without replication= the data changes behind the record. A node that takes part has the newest cluster.conf. */
static bool is_obsolete(const struct rg *rg, const char *svc)
{
	const struct rg_policy *p = rg_rm_policy(rg->cluster.rm, svc);

	return (!p || !p->mode) && rg_takes_part(rg_node_find(&rg->cluster, rg->self));
}

static bool is_outdated(const struct rg *rg)
{
	const Hawser__RgSyncs *old = rg->sync.on_disk;

	for (size_t i = 0; old && i < old->n_list; i++)
		if (is_obsolete(rg, old->list[i]->record->svc))
			return true;
	for (unsigned i = 0; rg->cluster.rm->replicated && i < rg->cluster.n_svcs; i++)
		if (takes_record(rg, rg->cluster.svcs[i]) && !is_stored(rg, rg->cluster.svcs[i]))
			return true;
	return false;
}

static void store(struct rg *rg)
{
	struct rg_sync_file *f = &rg->sync;
	struct clu_buf file = CLU_BUF_INIT;

	clu_buf_str(&file, RG_SYNC_HEAD);
	for (size_t i = 0; f->on_disk && i < f->on_disk->n_list; i++) {
		const char *name = f->on_disk->list[i]->record->svc;
		const struct rg_svc *s = rg_svc_find(&rg->cluster, name);

		if (!is_obsolete(rg, name) && !(s && takes_record(rg, s)))
			rg_syncs_append(&file, f->on_disk->list[i]);
	}
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (takes_record(rg, s))
			rg_sync_record_append(&file, &s->sync->record, s->name);
	}
	f->writing = file.error ? NULL : unpack(file.data, file.len);
	f->due_ms = rg->now_ms + SLOW_MS;
	if (!f->writing)
		file.error = -ENOMEM;
	clu_state_file_store(rg->out, STORE_ID, rg->opt.sync_path, &file, 0600, &rg->error);
}

bool rg_sync_file_stored(struct rg *rg, const struct clu_stored *st)
{
	struct rg_sync_file *f = &rg->sync;
	char why[RG_WHY_MAX];

	if (st->id != STORE_ID)
		return false;
	if (st->result < 0 && !f->error) {
		snprintf(why, sizeof(why), "cannot record which copies are in sync: %s; repair the file system, it is tried again",
			strerror(-st->result));
		clu_out_note(rg->out, CLU_ERR, "rg.in_sync", rg->opt.sync_path, "", "failed", why, NULL);
	}
	f->error = st->result;
	f->due_ms = f->error ? rg->now_ms + RETRY_MS : 0;
	hawser__rg_syncs__free_unpacked(f->error ? f->writing : f->on_disk, NULL);
	if (!f->error)
		f->on_disk = f->writing;
	f->writing = NULL;
	return true;
}

static void say(struct rg *rg, const struct rg_svc *s, enum rg_sync_code code, const struct rg_sync_record *r,
	const struct rg_position *at)
{
	Hawser__RgMessage m = rg_message(RG_M_SYNC, s);
	Hawser__RgSyncRecord record;
	Hawser__RgPosition position;

	m.code = code;
	if (r) {
		rg_sync_record_save(r, "", &record);
		m.record = &record;
	} else if (at) {
		rg_position_save(at, &position);
		m.position = &position;
	} else {
		m.standing = !s->sync->lost_are_off;
		m.number = rg->cluster.view_no;
	}
	rg->sync.under_way++;
	rg_send(rg, &m);
}

static bool lost_are_off(const struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;

	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].lost && !clu_lost_awaits_only_storage(rg->fence, c->nodes[i].nodeid))
			return false;
	return rg_any_lost(c) && !rg_fence_is_behind(rg) && rg_has(c, RG_F_LOST_ARE_OFF);
}

/* Whatever the group does not know yet. */
static void report(struct rg *rg, const struct rg_svc *s)
{
	const struct rg_sync_file *f = &rg->sync;
	const struct rg_copy *known = rg_copy_of(s->sync, rg->self);
	const struct rg_position *at = rg_copy_position(rg, s);

	if (!known->told) {
		struct rg_sync_record r = find(f->writing ? f->writing : f->on_disk, s->name);

		say(rg, s, RG_S_DISK, &r, NULL);
	} else if (takes_record(rg, s) && !known->stored) {
		if (is_stored(rg, s))
			say(rg, s, RG_S_STORED, &s->sync->record, NULL);
		else if (f->error && !(known->answered && known->disk_fails))
			say(rg, s, RG_S_FAILED, &s->sync->record, NULL);
		else if (!known->answered && rg->now_ms >= f->due_ms)
			say(rg, s, RG_S_SLOW, &s->sync->record, NULL);
	}
	if (at && !rg_position_equal(at, &known->at))
		say(rg, s, RG_S_POSITION, NULL, at);
	if (s->sync->record.primary == rg->self && s->sync->lost_are_off != lost_are_off(rg))
		say(rg, s, RG_S_LOST_ARE_OFF, NULL, NULL);
}

void rg_sync_file_act(struct rg *rg)
{
	if (!rg->admitted || !rg->cluster.rm || rg->exiting)
		return;
	if (!rg->sync.writing && rg->now_ms >= rg->sync.due_ms && is_outdated(rg))
		store(rg);
	if (rg->sync.under_way || !rg->cluster.rm->replicated)
		return;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->sync)
			report(rg, rg->cluster.svcs[i]);
}

uint64_t rg_sync_file_deadline(const struct rg *rg)
{
	return rg->sync.due_ms > rg->now_ms ? rg->sync.due_ms : CLU_NEVER;
}
