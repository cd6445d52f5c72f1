/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_leftovers.h"

#include <errno.h>
#include <string.h>

#include "clu_log.h"
#include "ip_netlink.h"
#include "lvsd.h"
#include "lvsd_run.h"

static int remove_address(struct hwip *h, const struct lvs_float *f, char *why, size_t size)
{
	struct hwip_addr a = { .family = f->addr.family, .prefix = HWIP_NO_PREFIX };
	char text[LVS_ADDR_TEXT];
	struct hwip_link link;

	memcpy(a.bytes, f->addr.a, sizeof(a.bytes));
	/* A real server of direct routing has the address on lo by right. */
	if (hwip_find(h, &a, &link, NULL, NULL, 0) < 0 || strcmp(link.name, f->dev))
		return 0;
	clu_log(CLU_WARNING, "removing address %s from %s, since no lvsd serves it; if it is added at boot, disable that",
		lvs_addr_text(&f->addr, text), f->dev);
	return hwip_del(h, &a, link.ifindex, why, size);
}

int pulse_leftovers_remove(const struct pulse_net_setup *s, char *why, size_t size)
{
	char pidfile[PATH_MAX];
	struct hwip *h = NULL;
	int r;

	if (!s->n_floats || lvsd_run_path(LVSD_DEFAULT_NAME, LVSD_PID, pidfile) < 0 || lvsd_run_holder(pidfile) != -ESRCH)
		return 0;
	r = hwip_open(&h, why, size);
	for (const struct lvs_float *f = s->floats; r >= 0 && f < s->floats + s->n_floats; f++) {
		if (lvs_addr_cmp(&f->addr, &s->own[0]) && lvs_addr_cmp(&f->addr, &s->own[1]))
			r = remove_address(h, f, why, size);
	}
	hwip_close(h);
	return r;
}
