/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_leftovers.h"

#include <errno.h>
#include <stdio.h>

#include "clu_log.h"
#include "lvsd.h"
#include "lvsd_run.h"

int pulse_leftovers_remove(const struct pulse_net_setup *s, char *why, size_t size)
{
	char pidfile[PATH_MAX], text[LVS_ADDR_TEXT];
	struct clu_buf said = CLU_BUF_INIT;
	struct lvsd_addrs *addrs;
	int r;

	if (!s->n_floats || lvsd_run_path(LVSD_DEFAULT_NAME, LVSD_PID, pidfile) < 0 || lvsd_run_holder(pidfile) != -ESRCH)
		return 0;
	addrs = lvsd_addrs_new(NULL, &said);
	r = addrs ? 0 : -ENOMEM;
	snprintf(why, size, "%s", clu_buf_text(&said));
	for (const struct lvs_float *f = s->floats; r >= 0 && f < s->floats + s->n_floats; f++) {
		if (!lvs_addr_cmp(&f->addr, &s->own[0]) || !lvs_addr_cmp(&f->addr, &s->own[1]))
			continue;
		r = lvsd_addrs_remove_stray(addrs, f, why, size);
		if (r > 0)
			clu_log(CLU_WARNING, "removing address %s from %s, since no lvsd serves it; if it is added at boot, disable that",
				lvs_addr_text(&f->addr, text), f->dev);
	}
	lvsd_addrs_free(addrs);
	clu_buf_free(&said);
	return r < 0 ? r : 0;
}
