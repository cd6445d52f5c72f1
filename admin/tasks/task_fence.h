/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node's fence method in a draft. Its parameters are an object: those of the agent, with "agent" for a new device or
 * "device" for one that the draft has. The functions that return text give what is wrong, or NULL.
 */
#ifndef TASK_FENCE_H
#define TASK_FENCE_H

#include "task_draft.h"

#define TASK_FENCE_DEFAULT "fence_ipmilan"
#define TASK_FENCE_WATCHDOG "fence_watchdog"

/* Adds the words KEY=VALUE of a text that others may see, so it takes no secret. */
const char *task_fence_options(const char *text, json_t *parameters);
/* The method comes behind those that the node has. */
const char *task_fence_add(xmlNode *root, const char *node, json_t *parameters);
/* The <fencedevice> of a <method> that is a watchdog, or NULL. */
const xmlNode *task_fence_watchdog(const xmlNode *method);

#endif
