/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists of addresses: "10.0.0.7", "10.0.0.0/24", "fd00::/8". Pure. */
#ifndef SERV_ALLOW_H
#define SERV_ALLOW_H

#include <stdbool.h>
#include <sys/socket.h>

bool serv_allow_valid(const char *rule);
bool serv_allow_matches(const char *rule, const struct sockaddr *from);
bool serv_allow_local(const struct sockaddr *from); /* of the loopback interface */

#endif
