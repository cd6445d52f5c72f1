/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The broker's place in the corosync group of all brokers. corosync's library blocks while corosync hangs, so a child
 * process holds the connection. The child waits for corosync, and ends with it.
 */
#ifndef CONSOLE_LINK_H
#define CONSOLE_LINK_H

#include "console_channel.h"

/* The descriptor is negative while no child runs. */
struct pollfd console_link_pollfd(void);
/* Keeps a child running, and hands over its events. The end of the child is an empty list of members. */
void console_link_step(void (*on_event)(const Hawser__ConsoleLinkEvent *e));
/* The message is lost if corosync does not take it within some seconds. */
void console_link_send(const Hawser__ConsoleGroupMessage *m);

#endif
