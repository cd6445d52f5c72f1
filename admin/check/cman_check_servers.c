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
#define MAX_SOCKETS 16u /* of the servers of one disk */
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

struct search {
	const struct cman_plan *plan;
	struct clu_buf sockets; /* as ss lists them */
	unsigned tried;
	int port;
	struct clu_buf nodes; /* the other ones on which a program has that port */
};

static bool has_twin(void *search, pid_t pid, bool writes)
{
	struct search *s = search;
	const char *list = clu_buf_text(&s->sockets);
	char owner[32], place[80];

	snprintf(owner, sizeof(owner), ",pid=%d,", pid);
	for (const char *at = list; writes && !s->nodes.len && s->tried < MAX_SOCKETS && (at = strstr(at, owner)); at++) {
		const char *line = memrchr(list, '\n', (size_t)(at - list)) ?: list;
		const char *colon = sscanf(line, "%*s %*s %*s %79s", place) == 1 ? strrchr(place, ':') : NULL;

		if (!colon || atoi(colon + 1) == s->port)
			continue;
		s->port = atoi(colon + 1);
		s->tried++;
		for (unsigned i = 0; i < s->plan->n_nodes; i++)
			if (i != s->plan->own && listens(s->plan->nodes[i].addr[0], colon + 1))
				clu_buf_printf(&s->nodes, "%s%s", s->nodes.len ? ", " : "", s->plan->nodes[i].name);
	}
	return s->nodes.len > 0;
}

/* Only services that never meet on a node can each have one port on all addresses. */
static bool keeps_services_apart(const struct clu_conf *conf)
{
	char *found = NULL;
	int r = clu_conf_xpath(conf,
		"//rm[service[2]][service[@apart or @exclusive != '0'] or */failoverdomain[@restricted != '0'][2]]/../@name",
		&found);

	free(found);
	return r == 0;
}

static void check_standbys(const struct cman_plan *plan, int pid, const char *folder, struct cman_findings *ret)
{
	const char *const argv[] = { access("/usr/sbin/ss", X_OK) ? "/bin/ss" : "/usr/sbin/ss", "-Hltnp", NULL };
	struct search s = { .plan = plan };
	int server = clu_capture(argv, SS_S, &s.sockets, NULL) ? 0 : mount_hidden_user(folder, has_twin, &s);
	bool unsure = keeps_services_apart(plan->conf);

	if (server > 0)
		cman_check_add(ret, "servers", unsure ? CMAN_DOUBT : CMAN_FAULT,
			unsure ? "leave it if clustat shows its service there; otherwise, " REMEDY : REMEDY,
			"process %d serves the data on the disk in %s, and a server listens on its port %d on %s too. With an "
			"earlier release, that one takes the clients' writes when the service moves there.",
			server, folder, s.port, clu_buf_text(&s.nodes));
	else
		cman_check_add(ret, "servers", CMAN_DOUBT, REMEDY,
			"process %d serves the data on the disk in %s. %s. If the same server runs unseen on a node that has an "
			"earlier release, the service cannot move there safely.",
			pid, folder, s.tried ? "No other node answers on a port of it" : "No port of it was found");
	clu_buf_free(&s.sockets);
	clu_buf_free(&s.nodes);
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
