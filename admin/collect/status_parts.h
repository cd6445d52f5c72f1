/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The readers behind collect.h. Every call has a deadline. */
#ifndef STATUS_PARTS_H
#define STATUS_PARTS_H

#include <jansson.h>
#include <stdbool.h>

#include "clu_buf.h"
#include "rgmanager.pb-c.h"

/* Each returns a new reference. A daemon that the caller may not ask is left out; pulse is there once it has run. */
json_t *status_daemons(void);
json_t *status_start_waits(void); /* see CLU_START_WAITS */
int status_links(json_t **ret); /* 0, or an error of cman_call() */
json_t *status_routers(void); /* for root */
json_t *status_qdisk(void); /* {"configured": whether cluster.conf has a quorum disk} */
json_t *status_qdisk_outdated(void); /* whether qdiskd has kept settings that cluster.conf no longer has */
/* gnbd_import --json, and those of cluster.conf that this node lacks (state "missing") or serves ("local"). NULL: failed. */
json_t *status_imports(void);
/*
 * For root. "exports": [{name, servers and users as keys, service | imported, multipath}]; "servers": gnbd_import --health of
 * the other members, by name; "clashes": the iSCSI disks with another one's id.
 */
json_t *status_disks(const json_t *members, const char *self);
json_t *status_console(void); /* for root: the files that have changed since the running console recorded them */
int status_console_record(const char *const *files); /* in the console's main process; 0 or negative errno */
json_t *status_alerts(void); /* {"missing": hawser-alertd is needed, and does not answer; "failing": [{name, error}]} */
json_t *status_unsent(void); /* the ids of the members whose cluster.conf was edited, and not sent */
/* For root: [{name, other_key}] of the absent nodes that answer. Takes a quarter of a second if a node is off. */
struct cman_info;
json_t *status_outsiders(const struct cman_info *info);
/* NULL, with the reason in why: the program gave no answer. argv[0] is the name of a tool of Hawser. */
json_t *status_of_tool(const char *const *argv, struct clu_buf *why);

/*
 * From rgmanager, for problems_judge(): the findings of the preflight checks, and for each member what its loss would do to
 * the services. JSON's null if rgmanager does not answer. recheck: every node checks first; that needs an operator's rights.
 */
json_t *status_outlook(bool recheck);

/* Whether the owners run their services by the version in force. It waits up to a second for that. NULL: no answer. */
Hawser__RgAnswer *status_applied(void);

/* Sets "watchdog_unarmed" in the nodes of fence_tool's JSON, and returns that. */
json_t *status_mark_unarmed(json_t *fence);

/* For a rehearsal: the findings of a new preflight check, as in the outlook. None if rgmanager does not answer. */
json_t *status_findings(void);
bool status_start_would_fail(const json_t *findings, const char *service, const char *node, struct clu_buf *ret); /* says why */

#endif
