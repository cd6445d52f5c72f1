/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The review of an update asks the machines through hawser-tasks. Unlike query_ask(), this frees what it takes. */
#ifndef REVIEW_ASK_H
#define REVIEW_ASK_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Takes the arguments. Node 0 is this machine, which needs no server. NULL: there was no answer in time. */
json_t *review_ask(uint32_t nodeid, const char *query, json_t *arguments, unsigned deadline_s);
/* COMPAT: false on a node without systemd. The start script that release 1.0.0 gave for those lacks hawser-tasks. */
bool review_expects_answers(void);

#endif
