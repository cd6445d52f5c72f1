/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_members.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_client.h"
#include "rgmanager.pb-c.h"

static int by_nodeid(const void *a, const void *b)
{
	const struct cman_member *x = a, *y = b;

	return (x->nodeid > y->nodeid) - (x->nodeid < y->nodeid);
}

static void fill(const Hawser__RgStatus *st, struct cman_info *ret)
{
	memset(ret, 0, sizeof(*ret));
	snprintf(ret->cluster_name, sizeof(ret->cluster_name), "%s", st->cluster);
	ret->ring_seq = st->ring_seq;
	ret->quorate = st->quorate;
	ret->own_id = st->nodeid;
	for (size_t i = 0; i < st->n_nodes && ret->n_members < CMAN_MAX_NODES; i++) {
		struct cman_member *m = &ret->members[ret->n_members++];

		m->nodeid = st->nodes[i]->nodeid;
		m->member = st->nodes[i]->online;
		snprintf(m->name, sizeof(m->name), "%s", st->nodes[i]->name);
	}
	qsort(ret->members, ret->n_members, sizeof(ret->members[0]), by_nodeid);
}

int rg_members_get(const struct cman_info **ret)
{
	static struct cman_info from_rgmanager;
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	ProtobufCMessage *m = NULL;
	const Hawser__RgAnswer *a;
	int r = cman_info_get(ret);

	if (r != -EACCES)
		return r;
	q.verb = (char *)"status";
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m);
	a = (const Hawser__RgAnswer *)m;
	if (r == 0 && (!a || !a->status))
		r = -EPROTO;
	if (r == 0) {
		fill(a->status, &from_rgmanager);
		*ret = &from_rgmanager;
	} else {
		struct clu_buf why = CLU_BUF_INIT;

		clu_client_explain("rgmanager", r, &why);
		fprintf(stderr, "%s\n", clu_buf_text(&why));
		clu_buf_free(&why);
	}
	if (m)
		protobuf_c_message_free_unpacked(m, NULL);
	return r;
}
