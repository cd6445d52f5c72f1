/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fence_tool_drain.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_client.h"
#include "clu_fence_reason.h"
#include "rgmanager.pb-c.h"

#define CLUSVCADM HAWSER_SBIN_DIR "/clusvcadm"
#define CLUSVCADM_WARNING 237 /* carried out, but not stored */
#define DRAIN_MS 1800000 /* virtual machines migrate */
#define UNDRAIN_MS 30000

static bool has_services(const struct clu_conf *conf)
{
	return clu_node_path(clu_conf_root(conf), "rm/service") || clu_node_path(clu_conf_root(conf), "rm/vm");
}

static int run_clusvcadm(struct fence_local *l, const char *const *argv, uint32_t deadline_ms)
{
	int r = fence_local_command(l, argv, deadline_ms);

	return r < 0 && fence_exited_with(&l->end, CLUSVCADM_WARNING) ? FENCE_DRAIN_NOT_STORED : r;
}

int fence_tool_drain(struct fence_local *l, const char *node, bool *ret_undo)
{
	const char *const argv[] = { CLUSVCADM, "--drain", node, "--wait", NULL };
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	ProtobufCMessage *m = NULL;
	const Hawser__RgStatus *status;
	int r;

	*ret_undo = false;
	if (!has_services(l->conf))
		return 0;
	q.verb = (char *)"status";
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m);
	status = r == 0 && m ? ((const Hawser__RgAnswer *)m)->status : NULL;
	for (size_t i = 0; status && i < status->n_nodes; i++)
		*ret_undo |= !strcmp(status->nodes[i]->name, node) && !status->nodes[i]->drained;
	if (m)
		protobuf_c_message_free_unpacked(m, NULL);
	if (status)
		return run_clusvcadm(l, argv, DRAIN_MS);
	snprintf(l->reason, sizeof(l->reason), "rgmanager does not answer on this node; start it");
	return r < 0 ? r : -EBADMSG;
}

int fence_tool_undrain(struct fence_local *l, const char *node)
{
	const char *const argv[] = { CLUSVCADM, "--undrain", node, NULL };

	return run_clusvcadm(l, argv, UNDRAIN_MS);
}
