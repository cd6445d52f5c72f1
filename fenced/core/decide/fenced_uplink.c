/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_uplink.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "clu_resource.h"

#define LINK_UP 1u
#define LINK_DOWN 2u
#define LINK_IDLE 4u /* up, and without clients */

static bool contains(const struct fdom_network *net, const struct fdom_network *host)
{
	const unsigned whole = net->prefix / 8, bits = net->prefix % 8;

	return net->bytes == host->bytes && !memcmp(net->address, host->address, whole) &&
	       (!bits || !((net->address[whole] ^ host->address[whole]) >> (8 - bits)));
}

void fdom_networks_add(struct fdom_networks *all, const struct fdom_network *net)
{
	for (const struct fdom_network *n = all->of; n < all->of + all->n; n++)
		if (n->ifindex == net->ifindex && n->prefix == net->prefix && contains(n, net))
			return;
	if (all->n < FDOM_MAX_NETWORKS)
		all->of[all->n++] = *net;
}

const struct fdom_network *fdom_networks_find(const struct fdom_networks *all, const struct fdom_network *host)
{
	for (const struct fdom_network *n = all->of; n < all->of + all->n; n++)
		if (contains(n, host))
			return n;
	return NULL;
}

/* The LINK_ bits of the interfaces in the host's network. */
static unsigned links_to(const struct fdom_networks *all, const struct fdom_network *host)
{
	unsigned links = 0;

	for (const struct fdom_network *n = all->of; n < all->of + all->n; n++)
		if (contains(n, host))
			links |= n->carrier ? LINK_UP | (n->has_clients ? 0 : LINK_IDLE) : LINK_DOWN;
	return links;
}

bool fdom_address_read(const char *address, struct fdom_network *ret)
{
	char text[INET6_ADDRSTRLEN];

	if (!address)
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)strcspn(address, "/"), address);
	*ret = (struct fdom_network){ .bytes = strchr(text, ':') ? 16 : 4 };
	return inet_pton(ret->bytes == 4 ? AF_INET : AF_INET6, text, ret->address) == 1;
}

static unsigned floating_links(const struct fdom_networks *all, const struct clu_node *parent, const struct clu_node *defaults)
{
	unsigned links = 0;

	for (const struct clu_node *n = clu_node_child(parent, NULL); n; n = clu_node_next(n, NULL)) {
		const struct clu_res res = clu_res_of(n, defaults);
		struct fdom_network host;

		if (fdom_address_read(clu_res_address(&res), &host) && clu_res_truth(clu_res_attr(&res, "monitor_link")) != 0)
			links |= links_to(all, &host);
		links |= floating_links(all, n, defaults);
	}
	return links;
}

bool fdom_uplink_has_clients(const struct fdom_networks *all, const struct clu_conf *conf)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");

	return floating_links(all, rm, clu_node_child(rm, "resource-defaults")) == LINK_UP;
}

/* One dead network of several does not count: its address may be unused, or lie on a direct cable. */
bool fdom_uplink_is_lost(const struct fdom_networks *all, const struct clu_conf *conf)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");
	const struct fdom_network default_route = { .bytes = 0 };

	return links_to(all, &default_route) == LINK_DOWN ||
	       floating_links(all, rm, clu_node_child(rm, "resource-defaults")) == LINK_DOWN;
}
