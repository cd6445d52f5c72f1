/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What only release cf405b79 needs: as a member that speaks protocol 7, or on a node that goes back to it. Pure. */
#ifndef RG_V7_H
#define RG_V7_H

#include "rg_cluster.h"
#include "rgmanager.pb-c.h"

struct rg;

/* rg_proto.c: the group's protocol version, which is replicated state */
void rg_proto_set(struct rg_cluster *c, uint32_t version);
void rg_proto_save(const struct rg_cluster *c, Hawser__RgSnapshot *snap);
void rg_proto_load(struct rg_cluster *c, const Hawser__RgSnapshot *snap);

/* rg_unrecorded.c */
void rg_resume_take_over(struct rg *rg); /* what the group has on this node from an earlier release */
const char *rg_resume_lack(const struct rg *rg, const struct rg_svc *s); /* why its stop must fail, after "this node"; or NULL */
bool rg_first_stop_missed_any(const struct rg *rg, const struct rg_svc *s); /* resource that this node has a claim on */
bool rg_is_unrecorded(const struct rg_svc *s, const struct rg_entry *e); /* this node's claim stays, whatever the trees have */

/* rg_v7_disks.c */
#define RG_V7_DISK_CHECK "unmounted" /* an action of the fs agent */
void rg_v7_hand_back(const struct rg_cluster *c, struct rg_svc *s); /* an operator may have mounted its disks */
bool rg_v7_searches_disks(const struct rg_cluster *c, const struct rg_svc *s);
/* The node has not found its disks free. false: none were searched. `why` is "" if the start is to be on that node. */
bool rg_v7_disk_is_held(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, const char *found,
	char why[RG_WHY_MAX]);

/* rg_v7_identity.c: the questions of rg_identity.h, with the fewer spellings of protocol 7 */
bool rg_v7_identity(const struct rg_policy *p, const struct clu_node *x, char ret[RG_IDENTITY_MAX]); /* false: x has none */
/* as_v7: also those of references that the service leaves out. */
bool rg_v7_identities(const struct rg_policy *p, bool as_v7, rg_identity_fn *fn, void *ctx);
bool rg_v7_lists_disk(const struct rg_rm *rm, const char *identity);

/* rg_v7_ledger.c */
struct rg_v7_places {
	struct rg_ids left_at, lost_at, search_wait, found_at;
};
void rg_v7_ledger_save(const struct rg_cluster *c, const struct rg_svc *s, struct rg_v7_places *room,
	Hawser__RgServiceState *ret);
void rg_v7_ledger_load(const struct rg_cluster *c, struct rg_svc *s, const Hawser__RgServiceState *o);
void rg_v7_ledger_upgrade(const struct rg_cluster *c); /* the last member of protocol 7 has left */
bool rg_v7_may_hold(const struct rg_svc *s, const struct rg_node *n); /* an update leaves claims there */

/* rg_v7_left.c: RG_LEFT_FILE, from and to a message RG_M_LEFT */
void rg_v7_left_write(const Hawser__RgMessage *m, struct clu_buf *ret);
int rg_v7_left_read(const void *data, size_t len, struct clu_buf *ret); /* appends the packed message; 0 or -EBADMSG */

/* rg_v7_survey.c */
void rg_v7_say_survey(struct rg *rg);
void rg_v7_apply_survey(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);

/* rg_v7_wire.c */
void rg_wire_put_flag(Hawser__RgMessage *m); /* before a message is sent */
void rg_wire_take_flag(Hawser__RgMessage *m); /* before a message is applied */
uint32_t rg_wire_home(const struct rg_svc *s);
void rg_wire_take_home(struct rg_svc *s, uint32_t home);
void rg_v7_end_services(const struct rg_cluster *c, struct clu_buf *ret); /* appends to a snapshot, behind its services */
void rg_v7_drop_end(Hawser__RgSnapshot *snap);

#endif
