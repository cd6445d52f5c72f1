/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_addresses.h"

#include <netlink/cache.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <qb/qbutil.h>
#include <stdlib.h>

#include "clu_log.h"
#include "rg_core.h"

#define MAX_DOWN 4096u /* links that are down; the return of further ones is missed */

struct rg_addresses {
	struct clu_shell *shell;
	qb_loop_t *loop;
	struct nl_cache_mngr *caches;
	struct nl_cache *addresses;
	struct {
		int ifindex;
		uint64_t since_ms;
	} down[MAX_DOWN];
	unsigned n_down;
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

static void tell_change(struct rg_addresses *a)
{
	clu_shell_device_said(a->shell, &(struct clu_device){ .what = RG_DEVICE_CHANGED });
}

static void on_address(struct nl_cache *cache, struct nl_object *address, int action, void *data)
{
	if (action == NL_ACT_DEL)
		tell(data, address);
	if (action != NL_ACT_CHANGE)
		tell_change(data);
}

static bool is_running(struct rtnl_link *link)
{
	return rtnl_link_get_flags(link) & (unsigned)rtnl_link_str2flags("running");
}

static void track_link(struct rg_addresses *a, struct rtnl_link *link, bool removed)
{
	uint64_t now_ms = qb_util_nano_current_get() / QB_TIME_NS_IN_MSEC;
	struct clu_device d = { .what = RG_DEVICE_LINK_BACK };
	bool down = !removed && !is_running(link);
	unsigned at = 0;

	while (at < a->n_down && a->down[at].ifindex != rtnl_link_get_ifindex(link))
		at++;
	if (down && at == a->n_down && at < MAX_DOWN) {
		a->down[at].ifindex = rtnl_link_get_ifindex(link);
		a->down[a->n_down++].since_ms = now_ms;
	} else if (!down && at < a->n_down) {
		d.id = now_ms - a->down[at].since_ms;
		a->down[at] = a->down[--a->n_down];
		if (!removed)
			clu_shell_device_said(a->shell, &d);
	}
}

static void on_link(struct nl_cache *cache, struct nl_object *object, int action, void *data)
{
	struct rtnl_link *link = (struct rtnl_link *)object;
	struct rg_addresses *a = data;

	track_link(a, link, action == NL_ACT_DEL);
	tell_change(a);
	if (is_running(link))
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
	for (struct nl_object *o = r == 0 ? nl_cache_get_first(links) : NULL; o; o = nl_cache_get_next(o))
		track_link(a, (struct rtnl_link *)o, false);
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
