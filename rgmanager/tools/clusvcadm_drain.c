/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusvcadm_drain.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "clusvcadm_dry.h"
#include "clusvcadm_run.h"
#include "rg_core.h"

#define LOOK_MS 300 /* --wait: between two looks */

static Hawser__RgAnswer *ask_status(void)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	ProtobufCMessage *m = NULL;
	int r;

	q.verb = (char *)"status";
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m);
	if (r < 0)
		clusvcadm_explain(r);
	return r < 0 ? NULL : (Hawser__RgAnswer *)m;
}

/*
 * What is still on the drained node: returns how many services move away, or -1 when that cannot be told. say: names those
 * that stay; say_moving: the others, too.
 */
static int look(const char *node, bool say, bool say_moving, unsigned *ret_stays)
{
	Hawser__RgAnswer *a = ask_status();
	uint32_t nodeid = 0;
	int moving = 0;

	if (!a)
		return -1;
	*ret_stays = 0;
	for (size_t i = 0; i < a->status->n_nodes; i++)
		if (!strcmp(a->status->nodes[i]->name, node))
			nodeid = a->status->nodes[i]->nodeid;
	for (size_t i = 0; i < a->status->n_services; i++) {
		const Hawser__RgServiceInfo *s = a->status->services[i];
		bool frozen = s->flags & RG_FLAG_FROZEN, stays = s->state == RG_STARTED && (frozen || *s->wait);

		if (s->state == RG_FAILED && s->last_owner == nodeid) {
			++*ret_stays;
			if (say)
				printf("  %s has failed, and may still run there: %s; end it by hand, then disable it\n", s->name,
					s->why);
			continue;
		}
		if (s->owner != nodeid)
			continue;
		*ret_stays += stays;
		moving += !stays;
		if (stays && say)
			printf("  %s stays there: %s%s\n", s->name, frozen ? "it is frozen" : "it waits for ",
				frozen ? "" : s->wait);
		else if (!stays && say_moving)
			printf("  %s %s\n", s->name, *s->instance_of ? "stops" : "moves away");
	}
	hawser__rg_answer__free_unpacked(a, NULL);
	return moving;
}

static int wait_until_empty(const char *node)
{
	unsigned stays = 0;
	int moving;

	while ((moving = look(node, false, false, &stays)) > 0)
		(void)poll(NULL, 0, LOOK_MS);
	if (moving < 0 || look(node, true, false, &stays) < 0)
		return 1;
	if (!stays)
		printf("No service runs there any more\n");
	return stays ? RG_EDOMAIN & 0xff : 0;
}

int clusvcadm_drain(const char *node, bool on, const struct clusvcadm_opt *opt)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	Hawser__RgAnswer *a = NULL;
	struct clu_client *c = NULL;
	unsigned stays;
	int r;

	q.verb = (char *)"op";
	q.op = (char *)(on ? "drain" : "undrain");
	q.node = (char *)node;
	if (opt->dry)
		return clusvcadm_dry(&q, opt->json);
	r = clu_client_connect("rgmanager", CLU_CLIENT_DEADLINE_MS, 0, &c);
	if (r == 0)
		r = clusvcadm_run(c, &q, 1, &a);
	clu_client_close(c);
	if (r < 0) {
		if (r == -EINVAL)
			fprintf(stderr, "clusvcadm: the rgmanager of this node is older and does not know drained nodes; update it first\n");
		else
			clusvcadm_explain(r);
		return 1;
	}
	r = a->done ? a->code & 0xff : RG_EAGAIN & 0xff;
	if (r && a->done)
		fprintf(stderr, "clusvcadm: %s is not %s: %s\n", node, on ? "drained" : "undrained", a->why);
	else if (r)
		fprintf(stderr,
			"clusvcadm: %s is not %s: the members have not agreed within a second. It comes into force when they do, "
			"and clustat shows it; cman_tool status tells whether there is quorum\n",
			node, on ? "drained" : "undrained");
	hawser__rg_answer__free_unpacked(a, NULL);
	if (r)
		return r;
	printf("%s %s\n", node, on ? "is drained: no service starts there" : "takes services again");
	fflush(stdout);
	if (on && opt->wait)
		return wait_until_empty(node);
	return on && look(node, true, true, &stays) < 0;
}
