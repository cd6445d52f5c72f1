/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ip_keeper.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool has_network(struct hwip *h, const struct hwip_kept *k, char *why, size_t size)
{
	const struct hwip_choice its_device = { .only = k->link.name };
	struct hwip_link link;
	unsigned prefix;

	return hwip_choose(h, &k->addr, &its_device, &link, &prefix, why, size) == 0;
}

int hwip_kept_put(struct hwip *h, struct hwip_kept *k, char *why, size_t size)
{
	const char *label = k->label[0] && strcmp(k->label, k->link.name) ? k->label : NULL;
	int r = hwip_place_of(h, &k->addr, k->link.ifindex, why, size);

	if (r == HWIP_ON_OTHER_DEVICE)
		return hwip_add(h, &k->addr, k->link.ifindex, label, why, size); /* refuses, and names that device */
	if (r >= 0 && (r != HWIP_ON_ITS_DEVICE || (k->deprecated && k->addr.family == AF_INET6)))
		r = hwip_replace(h, &k->addr, k->link.ifindex, label, k->deprecated, why, size);
	if (r < 0)
		return r;
	/* The address is on the device, so a failed request for its rank is no error. An unknown rank counts as secondary. */
	r = hwip_rank_of(h, &k->addr, k->link.ifindex, NULL, 0);
	k->secondary = r < 0 || r == HWIP_SECONDARY;
	return 0;
}

int hwip_kept_check(struct hwip *h, struct hwip_kept *k, char *why, size_t size)
{
	const struct hwip_link before = k->link;
	char text[HWIP_TEXT_MAX];
	struct hwip_link now;
	int r = hwip_link_get(h, before.name, 0, &now, why, size);

	if (r >= 0)
		r = hwip_place_of(h, &k->addr, now.ifindex, why, size);
	if (r < 0)
		return r;
	/* The address may be on its former device, which was renamed. It must be announced and removed there. */
	if (r != HWIP_ON_OTHER_DEVICE)
		k->link = now;
	hwip_format(&k->addr, text);
	if (!now.carrier) {
		snprintf(why, size, "device %s of address %s has no link", k->link.name, text);
		return -ENOLINK;
	}
	if (r == HWIP_ON_ITS_DEVICE)
		return before.ifindex != k->link.ifindex || memcmp(before.hwaddr, k->link.hwaddr, sizeof(before.hwaddr)) != 0;
	if (r == HWIP_ON_OTHER_DEVICE) {
		snprintf(why, size, "address %s is on another device than %s", text, k->link.name);
		return -EADDRINUSE;
	}
	/* Added before the machine's own address, it would become the source of all connections. */
	if (k->secondary && !has_network(h, k, why, size))
		return -ENODEV;
	snprintf(why, size, "address %s is not on %s", text, k->link.name);
	return -EADDRNOTAVAIL;
}

bool hwip_is_transient(int error)
{
	return error == -ENODEV || error == -ENETDOWN || error == -ENOLINK;
}

int hwip_changes_open(void)
{
	struct sockaddr_nl groups = {
		.nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
	};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE), error;

	if (fd >= 0 && bind(fd, (struct sockaddr *)&groups, sizeof(groups)) == 0)
		return fd;
	error = -errno;
	if (fd >= 0)
		close(fd);
	return error;
}

void hwip_changes_wait(int fd, int timeout_ms)
{
	char byte;

	(void)poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, timeout_ms);
	while (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS)
		;
}
