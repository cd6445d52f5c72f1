/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccsd_unmanaged.h"

#include "ccsd_core.h"
#include "clu_definitions.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_running.h"

#define INTERVAL_NS 4000000000ull /* well within rgmanager's RG_DECISIONS_MS */

static void look(void *data);

static void look_after(struct ccsd_unmanaged *u, uint64_t ns)
{
	if (qb_loop_timer_add(u->loop, QB_LOOP_LOW, ns, u, look, &u->timer) < 0)
		clu_log(CLU_ERR, "services without an rgmanager are no longer reported, since a timer failed: restart ccsd");
}

static void look(void *data)
{
	struct ccsd_unmanaged *u = data;
	bool before = u->found;

	look_after(u, INTERVAL_NS);
	u->found = clu_path_count_in_run(CLU_DEFINITIONS_DIR) && !clu_running("rgmanager");
	if (u->found != before)
		clu_shell_device_said(u->shell, &(struct clu_device){ .what = CCSD_DEVICE_UNMANAGED, .id = u->found });
}

void ccsd_unmanaged_open(struct ccsd_unmanaged *u, struct clu_shell *s, void *loop)
{
	*u = (struct ccsd_unmanaged){ .shell = s, .loop = loop };
	look_after(u, 0);
}

void ccsd_unmanaged_close(struct ccsd_unmanaged *u)
{
	(void)qb_loop_timer_del(u->loop, u->timer);
}
