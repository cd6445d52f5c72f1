/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clufindhostname: the canonical name of a host, for the resource agents of the original suite. */
#include "config.h"

#include <getopt.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>

#include "clu_stdout.h"

static const char usage[] = "Usage: clufindhostname -i ADDRESS | -n NAME\n\n"
			    "  -i ADDRESS   print the name of this IPv4 or IPv6 address\n"
			    "  -n NAME      print the canonical name of this host\n"
			    "  -h, --help   this text\n";

/* 0, or an error of getaddrinfo(3). */
static int print_name(const char *host, bool is_address)
{
	struct addrinfo hints = { .ai_flags = is_address ? AI_NUMERICHOST : AI_CANONNAME }, *found;
	char name[NI_MAXHOST];
	int r = getaddrinfo(host, NULL, &hints, &found);

	if (r)
		return r;
	if (is_address)
		r = getnameinfo(found->ai_addr, found->ai_addrlen, name, sizeof(name), NULL, 0, NI_NAMEREQD);
	if (!r)
		puts(is_address ? name : found->ai_canonname);
	freeaddrinfo(found);
	return r;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = { { "help", no_argument, NULL, 'h' }, { 0 } };
	int c, r;

	clu_stdout_watch("clufindhostname");
	c = getopt_long(argc, argv, "i:n:h", longs, NULL);
	if ((c != 'i' && c != 'n') || optind != argc) {
		fputs(usage, c == 'h' ? stdout : stderr);
		return c != 'h';
	}
	r = print_name(optarg, c == 'i');
	if (r)
		fprintf(stderr, "clufindhostname: %s: %s; check /etc/hosts and the name server\n", optarg, gai_strerror(r));
	return r ? 2 : 0;
}
