/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Round trips of one byte over TCP: the least that a request to another node costs.
 *
 *   tcp_ping                          print a line, then echo until killed
 *   tcp_ping ADDRESS SECONDS [relay]  print round trips a second. relay: through a second process, as a program and its daemon
 */
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define PORT 4712

static double now(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return (double)ts.tv_sec + (double)ts.tv_nsec / 1e9;
}

static bool pass(int from, int to)
{
	char c;

	return read(from, &c, 1) == 1 && write(to, &c, 1) == 1;
}

static void echo(int s, const struct sockaddr_in *a)
{
	if (bind(s, (const struct sockaddr *)a, sizeof(*a)) < 0 || listen(s, 1) < 0)
		err(1, "listen");
	puts("listening");
	fflush(stdout);
	for (int c; (c = accept(s, NULL, NULL)) >= 0; close(c))
		while (pass(c, c))
			;
	err(1, "accept");
}

static int relay(int s)
{
	int ends[2];
	pid_t child;

	if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0 || (child = fork()) < 0)
		err(1, "relay");
	if (child)
		return ends[0];
	close(ends[0]);
	while (pass(ends[1], s) && pass(s, ends[1]))
		;
	_exit(0);
}

int main(int argc, char **argv)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons(PORT) };
	int s = socket(AF_INET, SOCK_STREAM, 0), one = 1;
	double began, trips = 0;

	if (s < 0 || setsockopt(s, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)) < 0)
		err(1, "socket");
	if (argc == 1)
		echo(s, &a);
	if (argc < 3 || inet_pton(AF_INET, argv[1], &a.sin_addr) != 1)
		errx(2, "usage: tcp_ping [ADDRESS SECONDS [relay]]");
	if (connect(s, (struct sockaddr *)&a, sizeof(a)) < 0)
		err(1, "connect");
	if (argc > 3)
		s = relay(s);
	if (write(s, "x", 1) != 1)
		err(1, "write");
	for (began = now(); now() - began < atof(argv[2]); trips++)
		if (!pass(s, s))
			errx(1, "the connection has ended");
	printf("%.1f\n", trips / (now() - began));
	return 0;
}
