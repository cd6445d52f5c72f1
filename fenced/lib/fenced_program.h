/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The program of a fence agent. */
#ifndef FENCED_PROGRAM_H
#define FENCED_PROGRAM_H

#include <stdbool.h>

/*
 * The program to run for an agent; arguments and result as with clu_path_agent(). The distribution's agents that report a
 * suspended guest as off run through fenced_guest.
 */
int fenced_program_find(const char *name, const char *prefer, char *ret, unsigned size);

#endif
