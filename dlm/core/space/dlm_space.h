/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Lock spaces: their handles, members and recovery. */
#ifndef DLM_SPACE_H
#define DLM_SPACE_H

#include "dlm_query.h"

/* ---- dlm_client.c ---- */
bool dlm_client_is_open(const struct dlm_client *c);
void dlm_client_call(struct dlm *d, uint64_t id, const void *data, size_t len);
void dlm_client_gone(struct dlm *d, uint64_t id);
void dlm_clients_ready(struct dlm *d, struct dlm_space *sp); /* it runs: those who wait for that hear it */
void dlm_clients_left(struct dlm *d, struct dlm_space *sp);
void dlm_clients_refuse(struct dlm *d, int error); /* programs that still wait for a lock space get this errno */
/* This node's locks. One whose program has ended, and that only waits for its unlock to be confirmed, is neither. */
struct dlm_lock_count {
	uint32_t owned, orphans;
};
struct dlm_lock_count dlm_count_locks(const struct dlm_space *sp);
void dlm_client_free(struct dlm *d, struct dlm_client *c);
void dlm_clients_adopt(struct dlm *d); /* after each step: answers the adoptions that need wait no longer */
void dlm_purge_message(struct dlm *d, uint32_t from, const Hawser__DlmMessage *m);
void dlm_purges_reset(struct dlm *d); /* what was sent to the group will not come back */
void dlm_purge_orphans(struct dlm *d, struct dlm_space *sp, uint32_t pid); /* 0: of all */

/* ---- dlm_peer.c ---- */
void dlm_peer_receive(struct dlm *d, uint32_t from, const void *data, size_t len);
void dlm_peer_release(struct dlm *d, struct dlm_space *sp); /* what came too early and is due now */
void dlm_peer_drop(struct dlm_space *sp);

/* ---- dlm_space.c ---- */
struct dlm_space *dlm_space_get(struct dlm *d, const char *name);
void dlm_space_phase(struct dlm *d, struct dlm_space *sp, enum dlm_phase to, const char *why);
void dlm_space_changed(struct dlm *d, struct dlm_space *sp, const char *why); /* a new epoch begins */
void dlm_space_drop_node(struct dlm *d, uint32_t nodeid, enum clu_left how);
void dlm_space_message(struct dlm *d, uint32_t from, const Hawser__DlmMessage *m);
void dlm_space_join(struct dlm *d, struct dlm_space *sp);
uint64_t dlm_space_due(const struct dlm *d); /* when it is joined although connections are missing; CLU_NEVER */
void dlm_space_leave(struct dlm *d, struct dlm_space *sp);
void dlm_spaces_sweep(struct dlm *d); /* forgets those without members and users */
void dlm_space_free(struct dlm *d, struct dlm_space *sp);
void dlm_spaces_tell_idle(struct dlm *d);
int dlm_snapshot(const void *core, struct clu_buf *ret);
void dlm_on_state(struct dlm *d, const struct clu_message *m);

/* ---- dlm_recover.c ---- */
void dlm_recover_progress(struct dlm *d); /* after each step: says what is due */
void dlm_recover_forget(struct dlm *d, struct dlm_space *sp); /* no lock is held, and no master is known */
void dlm_recover_rebuild(struct dlm *d, struct dlm_space *sp);
void dlm_recover_run(struct dlm *d, struct dlm_space *sp);
void dlm_recover_resume(struct dlm *d, struct dlm_space *sp); /* it goes on: what has waited is handed over */
void dlm_recover_message(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m);

/* ---- dlm_lost.c ---- */
bool dlm_in_some_space(const struct dlm *d, uint32_t nodeid);
void dlm_on_view(struct dlm *d, const struct clu_view *v);
void dlm_on_fenced(struct dlm *d, const struct clu_peer *p);
void dlm_lost_message(struct dlm *d, uint32_t from, const Hawser__DlmMessage *m);
void dlm_lost_progress(struct dlm *d);
uint64_t dlm_lost_due(const struct dlm *d);

/* ---- dlm_alive.c ---- */
uint64_t dlm_alive_due(const struct dlm *d);
void dlm_alive_timer(struct dlm *d);
void dlm_alive_message(struct dlm *d, uint32_t from, bool heartbeat); /* for every message of the group */

#endif
