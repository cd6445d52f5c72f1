/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_addresses.h"

#include <netlink/cache.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <stdlib.h>

#include "clu_log.h"
#include "rg_core.h"

struct rg_addresses {
	struct clu_shell *shell;
	qb_loop_t *loop;
	struct nl_cache_mngr *caches;
	struct nl_cache *addresses;
};

static void tell(struct rg_addresses *a, struct nl_object *address)
{
	struct nl_addr *local = rtnl_addr_get_local((struct rtnl_addr *)address);
	struct clu_device d = { .what = RG_DEVICE_ADDRESS };

	if (!local)
		return;
	d.data = nl_addr_get_binary_addr(local);
	d.len = nl_addr_get_len(local);
	clu_shell_device_said(a->shell, &d);
}

static void on_address(struct nl_cache *cache, struct nl_object *address, int action, void *data)
{
	if (action == NL_ACT_DEL)
		tell(data, address);
}

static void on_link(struct nl_cache *cache, struct nl_object *object, int action, void *data)
{
	struct rtnl_link *link = (struct rtnl_link *)object;
	struct rg_addresses *a = data;

	if (rtnl_link_get_flags(link) & (unsigned)rtnl_link_str2flags("running"))
		return;
	for (struct nl_object *o = nl_cache_get_first(a->addresses); o; o = nl_cache_get_next(o))
		if (rtnl_addr_get_ifindex((struct rtnl_addr *)o) == rtnl_link_get_ifindex(link))
			tell(a, o);
}

static int on_readable(int32_t fd, int32_t revents, void *data)
{
	struct rg_addresses *a = data;
	int r = nl_cache_mngr_data_ready(a->caches);

	if (r < 0)
		clu_log(CLU_INFO, "changes of addresses were missed (%s); the regular checks find them", nl_geterror(r));
	return 0;
}

struct rg_addresses *rg_addresses_new(struct clu_shell *s, void *loop)
{
	struct rg_addresses *a = calloc(1, sizeof(*a));
	struct nl_cache *links;
	int r = a ? nl_cache_mngr_alloc(NULL, NETLINK_ROUTE, 0, &a->caches) : -NLE_NOMEM;

	if (r == 0) {
		a->shell = s;
		a->loop = loop;
		r = nl_cache_mngr_add(a->caches, "route/addr", on_address, a, &a->addresses);
	}
	if (r == 0)
		r = nl_cache_mngr_add(a->caches, "route/link", on_link, a, &links);
	if (r == 0 && qb_loop_poll_add(loop, QB_LOOP_MED, nl_cache_mngr_get_fd(a->caches), POLLIN, a, on_readable) < 0)
		r = -NLE_NOMEM;
	if (r == 0)
		return a;
	clu_log(CLU_WARNING, "addresses cannot be watched (%s): a lost one is noticed at its next check", nl_geterror(r));
	rg_addresses_free(a);
	return NULL;
}

void rg_addresses_free(struct rg_addresses *a)
{
	if (a && a->caches) {
		(void)qb_loop_poll_del(a->loop, nl_cache_mngr_get_fd(a->caches));
		nl_cache_mngr_free(a->caches);
	}
	free(a);
}
