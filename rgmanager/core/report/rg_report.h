/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node observes and tells the group unasked, and what it keeps on its disk. */
#ifndef RG_REPORT_H
#define RG_REPORT_H

#include "rg_exec.h"
#include "rg_files.h"

#define RG_DECISIONS_MS 20000u /* at cluster start: how long the rgmanager of every node is waited for */
#define RG_AGREEMENT_MS 10000u /* at cluster start: how long the ccsd of every node is waited for */
#define RG_SETTLE_MS 5000u /* at cluster start: how long members that are not ready yet are waited for */

/* rg_alive.c */
void rg_say_alive(struct rg *rg);
uint64_t rg_alive_deadline(const struct rg *rg);
void rg_apply_alive(struct rg *rg, struct rg_node *from, const Hawser__RgMessage *m);

/* rg_claims_report.c */
void rg_say_claims(struct rg *rg);

/* rg_conf_report.c */
void rg_on_config(struct rg *rg, const struct clu_config *c);
void rg_say_conf(struct rg *rg);
uint64_t rg_conf_deadline(const struct rg *rg);

/* rg_decision_file.c */
int rg_decisions_init(struct rg *rg, const void *data, size_t len);
int rg_decisions_durable(const struct rg *rg); /* as rg_file_durable() */

/* rg_failback.c */
void rg_say_failback(struct rg *rg);

/* rg_fence.c */
void rg_on_fenced(struct rg *rg, const struct clu_peer *p);
void rg_say_fenced(struct rg *rg);
void rg_ask_fence_due(struct rg *rg);
uint64_t rg_ask_fence_deadline(const struct rg *rg);

/* rg_fitness.c */
enum clu_fitness rg_fitness(const struct rg *rg, uint32_t services); /* services: how many are active here */

/* rg_probe_run.c */
void rg_probes_act(struct rg *rg);
uint64_t rg_probes_deadline(const struct rg *rg);
bool rg_probe_ended(struct rg *rg, const struct clu_child_end *e); /* false: it was another program */

/* rg_ledger_file.c */
int rg_ledger_init(struct rg *rg, const struct rg_options *opt); /* 0 or a negative errno */
void rg_ledger_act(struct rg *rg); /* sends what the files hold, and brings them up to date */

/* rg_quorum_report.c */
void rg_on_quorum(struct rg *rg, const struct clu_quorum *q);
void rg_check_quorum_waits(struct rg *rg); /* has corosync's word of quorum caught up with the losses that are known? */
void rg_follow_eviction(struct rg *rg);
void rg_say_quorum(struct rg *rg);

/* rg_ready.c */
/* A node that has services by the word of fenced, while this group does not know of all of them; 0: there is no such node. */
uint32_t rg_unseen_services(const struct rg *rg);
/* Whether a new group waits for the cluster's cluster.conf; ret then says for what. */
bool rg_conf_wait(const struct rg *rg, char ret[RG_WHY_MAX]);
/* A node whose rgmanager a new group waits for; 0: there is none. */
uint32_t rg_awaited_decisions(const struct rg *rg);
const char *rg_why_awaited(const struct rg *rg); /* what that rgmanager "may" do */
uint64_t rg_ready_deadline(const struct rg *rg);
void rg_say_ready(struct rg *rg);
void rg_say_go(struct rg *rg);
uint64_t rg_go_deadline(const struct rg *rg);

/* rg_record.c */
void rg_record_set_aside(struct rg *rg); /* before a snapshot replaces the services */
void rg_record_act(struct rg *rg);
uint64_t rg_record_deadline(const struct rg *rg);

/* rg_recovery_report.c */
void rg_say_recoveries(struct rg *rg);
uint64_t rg_recovery_deadline(const struct rg *rg);

/* rg_resources.c */
/* Appends the service's resources to an RgAvailability, and takes their number from *room. false: the room has run out. */
bool rg_resources_list(const struct rg *rg, const struct rg_svc *s, unsigned *room, struct clu_buf *ret);

/* rg_retry.c */
void rg_retry_link_back(struct rg *rg, uint64_t down_ms);
void rg_say_retry(struct rg *rg);

/* rg_shutdown.c */
void rg_shutdown_ask(struct rg *rg);
void rg_shutdown_begin(struct rg *rg);
uint64_t rg_shutdown_begin_deadline(const struct rg *rg);
bool rg_nothing_here(struct rg *rg); /* all is stopped that has to be before this daemon ends */
void rg_say_leaving(struct rg *rg);
uint64_t rg_shutdown_deadline(const struct rg *rg);

/* rg_slow.c */
/* Which agent the service waits for, since when, and how long at most; false when for none that takes long. */
bool rg_slow_text(const struct rg *rg, const struct rg_svc *s, struct clu_buf *ret);

/* rg_state_file.c */
void rg_files_act(struct rg *rg);
uint64_t rg_files_deadline(const struct rg *rg);
void rg_file_stored(struct rg *rg, const struct clu_stored *st);
int rg_file_durable(const struct rg *rg, enum rg_file_id id); /* 0: it is up to date; -EINPROGRESS; -EIO: the last write failed */

/* rg_sync_file.c */
int rg_sync_file_init(struct rg *rg, const void *data, size_t len); /* 0 or -ENOMEM */
void rg_sync_file_free(struct rg *rg);
void rg_sync_file_act(struct rg *rg); /* stores the records, and tells the group of them and of this node's copies */
bool rg_sync_file_stored(struct rg *rg, const struct clu_stored *st); /* false: it was another file */
uint64_t rg_sync_file_deadline(const struct rg *rg);

#endif
