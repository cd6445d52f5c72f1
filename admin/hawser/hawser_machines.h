/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The machines of "hawser init" and "hawser add node", as the user describes them. Each function prints why it fails. */
#ifndef HAWSER_MACHINES_H
#define HAWSER_MACHINES_H

#include "hawser_verb.h"

#define HAWSER_FENCE                                                                        \
	{                                                                                   \
		"fence", "'[NODE:] KEY=VALUE...'",                                          \
			"the fence device of NODE, or what all new nodes have in common;\n" \
			"agent=NAME (default: fence_ipmilan) and its parameters, or\n"      \
			"device=NAME of one that exists; KEY@=FILE reads a password",       \
			true                                                                \
	}
#define HAWSER_NO_FENCING                                                             \
	{                                                                             \
		"no-fencing", .help = "each failover then waits for fence_ack_manual" \
	}

/*
 * Appends a machine, with "name" and "code", for each code from the terminal or the standard input. most: of codes.
 * source: the command that prints one.
 */
bool hawser_read_codes(json_t *machines, size_t most, const char *source);
/* The draft of a request of setup_describe(), with fence methods from the options or the terminal. NULL: there is none. */
const char *hawser_describe(const struct hawser_args *a, json_t *request);
/*
 * After a failure, offers a further try if the fence devices were typed in. The next hawser_describe() then asks only for
 * those that the user names. failed: the names to suggest.
 */
bool hawser_revise(json_t *machines, const json_t *failed);

#endif
