/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccsd runs no agent, so its check of a draft knows nothing of their parameters. */
#ifndef REVIEW_AGENTS_H
#define REVIEW_AGENTS_H

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "clu_buf.h"

/*
 * result: "findings" of conf/hawser.schema.json, from ccsd. Brings it up to what the validator finds with the metadata of the
 * installed agents. false, with the reason in why: the draft cannot be checked.
 */
bool review_agents(json_t *result, ProtobufCBinaryData in_force, ProtobufCBinaryData draft, struct clu_buf *why);

#endif
