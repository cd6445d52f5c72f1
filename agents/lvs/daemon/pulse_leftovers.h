/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Floating addresses that no lvsd has added: those of a killed Piranha, or of the network configuration.
 * "lvsd --stop" does not know them, so the standby would answer for them beside the active router.
 */
#ifndef PULSE_LEFTOVERS_H
#define PULSE_LEFTOVERS_H

#include "pulse_net.h"

/* Removes the setup's floating addresses from their devices, unless an lvsd runs. 0, or negative errno with why. */
int pulse_leftovers_remove(const struct pulse_net_setup *s, char *why, size_t size);

#endif
