/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Offers this machine to the holder of a one-time code. */
#ifndef HAWSER_OFFER_H
#define HAWSER_OFFER_H

#include "hawser_verb.h"

/* clang-format off */
#define HAWSER_OFFER_OPTIONS \
	{ "port", "N", .help = "the TCP port to wait on (default: 3637)" }, \
	{ "expire", "SECONDS", .help = "how long the code is valid (default: 1800)" }, \
	{ "background", .help = "return once the code is printed" }
/* clang-format on */

struct hawser_offer {
	const char *node;
	json_t *(*take)(const json_t *request); /* what the code's holder may ask for */
	const char *last_step; /* it uses the code up */
	const char *command; /* that makes a new code */
	const char *use; /* lines on what to do with the code */
};

/* Returns HAWSER_DONE after the last step. */
enum hawser_exit hawser_offer(const struct hawser_args *a, const struct hawser_offer *o);

#endif
