/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * RUN/rgmanager.definitions: a file for each service that may be active on this node. It is the cluster.conf that the service
 * runs by. Services of one version are hard links to one file. A boot empties the folder.
 */
#ifndef RG_DEFINITIONS_DIR_H
#define RG_DEFINITIONS_DIR_H

#include "clu_buf.h"
#include "rg_options.h"

/*
 * COMPAT: whether an earlier release has run since the boot. To be called before this rgmanager takes the pid file, which no
 * rgmanager removes.
 */
bool rg_definitions_dir_is_incomplete(void);

/*
 * Sets the definitions of the options, which stay valid until the close. The options need their registry.
 * 0, or a negative errno and why rgmanager must not start.
 */
int rg_definitions_dir_open(struct rg_options *ret, struct clu_buf *why);
void rg_definitions_dir_close(void);

void rg_definitions_dir_use(const void *document, size_t len); /* for the services that are added from now on */
void rg_definitions_dir_add(const char *service);
void rg_definitions_dir_remove(const char *service);

#endif
