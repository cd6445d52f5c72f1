/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files that answer requests. */
#ifndef RG_REQUEST_PRIV_H
#define RG_REQUEST_PRIV_H

#include "rg_request.h"

#define RG_MAX_TRIPS 100 /* in one answer */
#define RG_WHY_UNKNOWN_NAME "the cluster has no service of this name; clustat lists them"

/* rg_applied.c. under_way: the answer also names what has not ended yet. */
void rg_applied_request(struct rg *rg, uint64_t client, uint64_t version, bool under_way);

/* rg_availability.c */
void rg_availability(struct rg *rg, uint64_t client, const char *svc, bool with_resources);

/* rg_dry.c */
void rg_dry_run(struct rg *rg, uint64_t client, Hawser__RgMessage *m); /* m: as it would be sent to all */
void rg_dry_maintenance(struct rg *rg, uint64_t client, bool on); /* as if cluster.conf switched the mode; needs one in force */

/* rg_dump.c */
void rg_status(struct rg *rg, uint64_t client);
/* Appends an RgServiceInfo as that field. */
void rg_service_info(struct rg *rg, const struct rg_svc *s, const char *name, const ProtobufCFieldDescriptor *field,
	struct clu_buf *ret);

/* rg_loss.c */
void rg_loss(struct rg *rg, uint64_t client, uint32_t nodeid);

/* rg_outlook.c */
void rg_outlook(struct rg *rg, uint64_t client);

/* rg_trip.c */
void rg_history(struct rg *rg, uint64_t client, const char *svc);
/* Answers with the record of `of`, which may be a copy (rg_dry.c); only: NULL = all services. */
void rg_history_reply(struct rg *rg, const struct rg *of, const struct rg_svc *only, uint64_t client, Hawser__RgAnswer *a);

/* rg_wait.c */
const char *rg_missing_part(const struct rg *rg, const struct rg_svc *s); /* of a started service; NULL: none */

/* rg_why.c */
void rg_why(struct rg *rg, uint64_t client, const char *svc);
const struct rg_obstacle *rg_start_blocker(const struct rg *rg, const struct rg_svc *s); /* only an operator ends it; or NULL */

#endif
