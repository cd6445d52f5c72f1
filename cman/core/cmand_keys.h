/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rule for a change of corosync's key, cipher or hash: a node takes a step only when every member has reported the one
 * before it. So each node can decrypt every other at all times, whichever packets are late or lost.
 *
 *   load     the reload makes each node accept the new key
 *   switch   all have loaded it: send with it
 *   drop     all send with it: stop accepting the old one
 *
 * The steps are carried out by "cman_apply look", which also reports the node's keys. A corosync that has not loaded our
 * library reports none, and takes all three steps at once. While such a node is a member, the others must do the same.
 */
#ifndef CMAND_KEYS_H
#define CMAND_KEYS_H

#include <stdbool.h>
#include <stdint.h>

struct cmand_keys {
	uint64_t newest, sending; /* fingerprints of the key that was loaded last, and of the one in use; 0: not known */
	bool pending; /* two keys are loaded, and corosync waits for cmand */
	bool armed; /* the next reload will only load a new key */
};

enum cmand_key_step {
	CMAND_KEY_NO_STEP,
	CMAND_KEY_SWITCH,
	CMAND_KEY_DROP
};

struct cmand_group;

/* Every member can take the steps one by one. */
bool cmand_keys_can_step(const struct cmand_group *g);
/* The step that a member with these keys may take now. */
enum cmand_key_step cmand_keys_step(const struct cmand_group *g, const struct cmand_keys *own);
/* A member has two keys. */
bool cmand_keys_pending(const struct cmand_group *g);
/* ... and all have loaded the same new one, so the change will complete. */
bool cmand_keys_changing(const struct cmand_group *g);
/* A reload overwrites no key that is still needed, and all staged members would treat a new key alike. */
bool cmand_keys_allow_reload(const struct cmand_group *g);

#endif
