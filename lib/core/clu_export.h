/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What cluster.conf says of the disks that services export: by GNBD ("floating" exports), and as iSCSI logical units. Pure. */
#ifndef CLU_EXPORT_H
#define CLU_EXPORT_H

#include "clu_resource.h"

struct clu_export {
	const struct clu_node *service; /* NULL: there is no such export */
	const char *device;
};

/* The element after n in the tree below top, parents first. NULL: n was the last one. */
const struct clu_node *clu_export_walk(const struct clu_node *top, const struct clu_node *n);
/* The name of the floating export that this element of a service is, or NULL. */
const char *clu_export_name(const struct clu_node *n);
/* The floating export that an import of this name gets from this server. A node's own name leads to none. */
struct clu_export clu_export_find(const struct clu_node *root, const char *name, const char *server);
bool clu_export_may_run_on(const struct clu_export *e, const char *node);
/*
 * May that node import it? A node that inherits the export writes its own dirty pages back through gnbd_serv. That is safe on a
 * block device. A file system below the export may wait for memory with a lock held, and so for those very pages.
 */
bool clu_export_is_safe_for(const struct clu_export *e, const char *node);

/* Calls fn for each logical unit that initiators would take for an earlier one with another path. attr: what would part them. */
typedef void clu_export_clash_fn(void *ctx, const struct clu_node *unit, const struct clu_node *earlier, const char *attr);
void clu_export_clashes(const struct clu_node *root, clu_export_clash_fn *fn, void *ctx);

#endif
