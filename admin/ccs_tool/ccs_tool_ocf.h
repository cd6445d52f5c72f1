/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The instance names of the <ocf> resources in an edit. */
#ifndef CCS_TOOL_OCF_H
#define CCS_TOOL_OCF_H

#include "ccs_tool_edit.h"

/*
 * A new <ocf> gets its plain name as its instance, as under Pacemaker, if the edit goes to an upgraded cluster.
 * replaced: the edit has replaced whole elements, so one that was there before gets its instance back.
 * 0, or a negative errno after it has said why.
 */
int ccs_ocf_set_instances(struct ccs_edit *e, bool replaced);
/* The same for an <rm> that replaces the one in force. Each may be NULL. */
void ccs_ocf_name_instances(const xmlNode *old_rm, xmlNode *rm);
bool ccs_ocf_cluster_is_upgraded(void);

#endif
