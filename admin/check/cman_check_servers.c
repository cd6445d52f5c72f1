/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * COMPAT: release 1.0.0 mounts the disk over such a server's data, and gives that server the service's address. The drain of the
 * service's owner is the move that meets it. A node of that release cannot be asked, but a server that would take the clients'
 * writes listens on all addresses, and so on the node's own.
 */
#include "config.h"

#include "cman_check_servers.h"

#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "clu_capture.h"
#include "mount_hidden.h"
#include "mount_table.h"

#define SS_S 10
#define CONNECT_US 300000
#define MAX_SOCKETS 8u /* of one server */
#define REMEDY "before any node is drained, stop and disable that server on each node that does not run the service"

static bool listens(const char *address, const char *port)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV };
	const struct timeval limit = { .tv_usec = CONNECT_US };
	struct addrinfo *a;
	bool connected;
	int fd;

	if (getaddrinfo(address, port, &hints, &a))
		return false;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	connected = fd >= 0 && !setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) &&
		    !connect(fd, a->ai_addr, a->ai_addrlen);
	if (fd >= 0)
		close(fd);
	freeaddrinfo(a);
	return connected;
}

/* Lists the other nodes on which a program has a port of this process. Returns that port, or 0. */
static int find_twins(const struct cman_plan *plan, int pid, struct clu_buf *nodes)
{
	const char *const argv[] = { access("/usr/sbin/ss", X_OK) ? "/bin/ss" : "/usr/sbin/ss", "-Hltnp", NULL };
	struct clu_buf sockets = CLU_BUF_INIT;
	char *rest = clu_capture(argv, SS_S, &sockets, NULL) ? NULL : sockets.data, owner[32], place[80];
	const char *port = NULL;

	snprintf(owner, sizeof(owner), ",pid=%d,", pid);
	for (unsigned tried = 0; rest && !nodes->len && tried < MAX_SOCKETS;) {
		const char *line = strsep(&rest, "\n");

		port = strstr(line, owner) && sscanf(line, "%*s %*s %*s %79s", place) == 1 ? strrchr(place, ':') : NULL;
		tried += port != NULL;
		for (unsigned i = 0; port && i < plan->n_nodes; i++)
			if (i != plan->own && listens(plan->nodes[i].addr[0], port + 1))
				clu_buf_printf(nodes, "%s%s", nodes->len ? ", " : "", plan->nodes[i].name);
	}
	clu_buf_free(&sockets);
	return port && nodes->len ? atoi(port + 1) : 0;
}

static void check_standbys(const struct cman_plan *plan, int pid, const char *folder, struct cman_findings *ret)
{
	struct clu_buf nodes = CLU_BUF_INIT;
	int port = find_twins(plan, pid, &nodes);

	if (port)
		cman_check_add(ret, "servers", CMAN_FAULT, REMEDY,
			"process %d serves the data on the disk in %s, and a server listens on its port %d on %s too. With an "
			"earlier release, that one takes the clients' writes when the service moves there.",
			pid, folder, port, clu_buf_text(&nodes));
	else
		cman_check_add(ret, "servers", CMAN_DOUBT, REMEDY,
			"process %d serves the data on the disk in %s. No other node answers on a port of it. If the same server runs "
			"unseen on one that has an earlier release, the service cannot move there safely.",
			pid, folder);
	clu_buf_free(&nodes);
}

/* 0 or a negative errno. */
static int check_folder(const struct cman_plan *plan, const char *folder, bool mounted, struct cman_findings *ret)
{
	int pid = mount_hidden_writer(folder);

	if (pid > 0 && mounted)
		check_standbys(plan, pid, folder, ret);
	else if (pid > 0)
		cman_check_add(ret, "servers", CMAN_FAULT, REMEDY,
			"process %d keeps data in %s, where a service mounts its disk. On a node with an earlier release, such a "
			"server fails the service's start, and takes the clients' writes meanwhile.",
			pid, folder);
	return pid < 0 ? pid : 0;
}

static bool is_first_of_its_folder(const struct boot_units *units, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (!strcmp(units->list[i].guard, units->list[at].guard))
			return false;
	return *units->list[at].guard;
}

void cman_check_servers(const struct cman_plan *plan, const struct boot_units *units, struct cman_findings *ret)
{
	struct mount_table mounts = { 0 };
	int r = mount_table_read("/proc/self/mountinfo", &mounts);
	char folder[PATH_MAX];

	for (size_t i = 0; r == 0 && i < units->n; i++)
		if (is_first_of_its_folder(units, i) && realpath(units->list[i].guard, folder))
			r = check_folder(plan, folder, mount_table_top(&mounts, folder) != NULL, ret);
	if (r < 0)
		cman_check_add(ret, "servers", CMAN_UNSURE, NULL, "the mount points of the services were not examined: %s", strerror(-r));
	mount_table_free(&mounts);
}
