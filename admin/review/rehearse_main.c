/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-rehearse OLD NEW [MEMBER...]: what an update would do, as JSON. ccs_tool and ccsd run it (ccs_outcome.h).
 * With the node ids of members, it begins from the state of this node's rgmanager. It changes nothing, and of an agent it runs
 * only meta-data. The owners of changed services probe them.
 */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "ccs_veto.h"
#include "clu_stdout.h"
#include "rehearse.h"

static bool read_members(int argc, char **argv, uint32_t ids[CLU_MAX_NODES])
{
	for (int i = 0; i < argc; i++) {
		char *end;
		unsigned long id = strtoul(argv[i], &end, 10);

		if (i == CLU_MAX_NODES || *end || !id || id > UINT32_MAX)
			return false;
		ids[i] = (uint32_t)id;
	}
	return true;
}

static int rehearse(struct rehearse *x, struct clu_buf *why)
{
	json_t *all = NULL;
	int r;

	x->members.lack_device = x->members.n && ccs_members_lack_device(x->old);
	ccs_diff_make(x->old, x->new, &x->diff);
	x->result = json_pack("{s:[], s:[]}", "outcome", "services");
	r = rehearse_services(x, why);
	if (r == 0)
		r = rehearse_corosync(x, why);
	if (r == 0)
		all = ccs_model_diff(x->old, x->new, x->members, &x->diff, true);
	if (r == 0 && (json_array_extend(json_object_get(all, "outcome"), json_object_get(x->result, "outcome")) < 0 ||
			      json_object_set(all, "services", json_object_get(x->result, "services")) < 0 ||
			      json_dumpf(all, stdout, JSON_COMPACT) < 0))
		r = -ENOMEM;
	json_decref(all);
	json_decref(x->result);
	ccs_diff_free(&x->diff);
	return r;
}

int main(int argc, char **argv)
{
	struct clu_buf why = CLU_BUF_INIT;
	uint32_t ids[CLU_MAX_NODES];
	struct rehearse x = { .members = { .nodeid = ids } };
	int r;

	clu_stdout_watch("hawser-rehearse");
	if (argc < 3 || !read_members(argc - 3, argv + 3, ids)) {
		fputs("hawser-rehearse works for ccs_tool and ccsd: use \"ccs_tool diff\"\n", stderr);
		return 2;
	}
	x.members.n = (unsigned)argc - 3;
	r = clu_conf_load(argv[1], &x.old, &why);
	if (r == 0)
		r = clu_conf_load(argv[2], &x.new, &why);
	if (r == 0)
		r = rehearse(&x, &why);
	if (r < 0)
		fprintf(stderr, "%s\n", why.len ? clu_buf_text(&why) : "out of memory");
	clu_conf_unref(x.old);
	clu_conf_unref(x.new);
	clu_buf_free(&why);
	return r < 0;
}
