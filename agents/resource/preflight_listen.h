/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a server's configuration and options: the TCP ports on which it would listen. */
#ifndef PREFLIGHT_LISTEN_H
#define PREFLIGHT_LISTEN_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

#define PREFLIGHT_MAX_PORTS 64

struct preflight_listen {
	const char *programs; /* the server's names in /proc, each in double quotes */
	struct {
		uint16_t number;
		struct in_addr address; /* that the node must have; INADDR_ANY: none is known */
		bool everywhere; /* the configuration is known to name no address for it */
	} ports[PREFLIGHT_MAX_PORTS]; /* for IPv4 */
	struct {
		uint16_t number;
		struct in6_addr address;
	} ports6[PREFLIGHT_MAX_PORTS]; /* only of nginx, Apache and HAProxy */
	unsigned n, n6;
};

/* file: NULL if it is missing, or on a disk of a service. */
void preflight_listen_read(const char *server, const char *file, const char *options, struct preflight_listen *ret);

#endif
