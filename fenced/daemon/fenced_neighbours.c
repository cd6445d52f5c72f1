/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel confirms a neighbour when that answers ARP or ND, and when a TCP connection through it makes progress. */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/neighbour.h>
#include <linux/rtnetlink.h>

#include "fenced_networks.h"

/* libnl has no getter for this age. */
static bool is_confirmed(struct nlmsghdr *h, uint64_t within_ms)
{
	const struct ndmsg *entry = NLMSG_DATA(h);
	struct rtattr *a = (void *)((char *)NLMSG_DATA(h) + NLMSG_ALIGN(sizeof(*entry)));
	struct nda_cacheinfo ages;

	if (!(entry->ndm_state & (NUD_REACHABLE | NUD_DELAY)))
		return false;
	for (unsigned left = NLMSG_PAYLOAD(h, sizeof(*entry)); RTA_OK(a, left); a = RTA_NEXT(a, left)) {
		if (a->rta_type != NDA_CACHEINFO || RTA_PAYLOAD(a) < sizeof(ages))
			continue;
		memcpy(&ages, RTA_DATA(a), sizeof(ages));
		return ages.ndm_confirmed * UINT64_C(1000) / (uint64_t)sysconf(_SC_CLK_TCK) < within_ms;
	}
	return false;
}

static int read_dump(int fd, struct fdom_networks *all, uint64_t within_ms)
{
	uint32_t buffer[2048];
	ssize_t got;

	while ((got = recv(fd, buffer, sizeof(buffer), MSG_DONTWAIT)) > 0) {
		unsigned left = (unsigned)got;

		for (struct nlmsghdr *h = (void *)buffer; NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
			const struct ndmsg *entry = NLMSG_DATA(h);

			if (h->nlmsg_type != RTM_NEWNEIGH)
				return h->nlmsg_type == NLMSG_DONE ? 0 : -EPROTO;
			if (!is_confirmed(h, within_ms))
				continue;
			for (unsigned i = 0; i < all->n; i++)
				all->of[i].has_clients |= all->of[i].ifindex == (uint32_t)entry->ndm_ifindex;
		}
	}
	return got ? -errno : -EPROTO;
}

int fenced_networks_find_clients(struct fdom_networks *all, uint64_t within_ms)
{
	const struct {
		struct nlmsghdr head;
		struct ndmsg body;
	} dump = { .head = { .nlmsg_len = sizeof(dump), .nlmsg_type = RTM_GETNEIGH, .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP } };
	int r, fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

	if (fd < 0)
		return -errno;
	r = send(fd, &dump, sizeof(dump), 0) < 0 ? -errno : read_dump(fd, all, within_ms);
	close(fd);
	return r;
}
