/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clusvcadm_copies.h"

#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "clu_client.h"
#include "clu_clock.h"
#include "rg_core.h"
#include "rgmanager.pb-c.h"

#define WAIT_MS 20000u
#define LOOK_MS 100
#define NOWHERE UINT32_MAX /* the node of a copy that does not run */

typedef bool visitor(const Hawser__RgServiceInfo *copy);

/* Visits the copy of one node, or with 0 each copy. Returns the node of one for which the visitor returns true, or 0. */
static uint32_t visit(const char *svc, uint32_t nodeid, visitor *look)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	const Hawser__RgStatus *all;
	ProtobufCMessage *m = NULL;
	uint32_t found = 0;

	q.verb = (char *)"status";
	if (clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m) < 0)
		return 0;
	all = ((Hawser__RgAnswer *)m)->status;
	for (size_t i = 0; all && i < all->n_services; i++) {
		const Hawser__RgServiceInfo *s = all->services[i];

		if (!strcmp(s->replica_of, svc) && (!nodeid || s->owner == nodeid) && look(s))
			found = s->owner ? s->owner : NOWHERE;
	}
	protobuf_c_message_free_unpacked(m, NULL);
	return found;
}

static void wait_while(const char *svc, uint32_t nodeid, visitor *holds)
{
	uint64_t deadline = clu_clock_ms(CLOCK_MONOTONIC) + WAIT_MS;

	while (visit(svc, nodeid, holds) && clu_clock_ms(CLOCK_MONOTONIC) < deadline)
		(void)poll(NULL, 0, LOOK_MS);
}

static bool is_about_to_report(const Hawser__RgServiceInfo *copy)
{
	bool is_new = copy->state == RG_STOPPED && !copy->last_owner;

	return !strcmp(copy->role, "none") && (is_new || copy->state == RG_STARTING || copy->state == RG_STARTED);
}

static bool may_be_promoted(const Hawser__RgServiceInfo *copy)
{
	return !*copy->sync_fault;
}

static bool is_primary(const Hawser__RgServiceInfo *copy)
{
	return !strcmp(copy->role, "primary");
}

static bool is_behind(const Hawser__RgServiceInfo *copy)
{
	return !is_primary(copy) && (*copy->sync_fault || !copy->streams);
}

static bool warn_and_find_primary(const Hawser__RgServiceInfo *copy)
{
	if (*copy->agent_warning)
		fprintf(stderr, "clusvcadm: warning: %s: %s\n", copy->name, copy->agent_warning);
	return is_primary(copy);
}

static bool is_in_sync(const Hawser__RgServiceInfo *copy)
{
	return !is_behind(copy);
}

/* Whoever stops a replicated service may be about to work on its data. */
static bool name_running(const Hawser__RgServiceInfo *copy)
{
	if (copy->owner)
		printf("A copy still runs as a standby. Before you change its data, run: clusvcadm -d %s\n", copy->name);
	return true;
}

uint32_t clusvcadm_copies_before(char letter, const char *svc)
{
	if (letter == 'e' && !visit(svc, 0, may_be_promoted))
		wait_while(svc, 0, is_about_to_report);
	return strchr("rRB", letter) ? visit(svc, 0, warn_and_find_primary) : 0;
}

/* Clients are served by now. But the administrator's next step may count on the redundancy that was there before. */
void clusvcadm_copies_after(char letter, const char *svc, uint32_t old_primary)
{
	if (letter == 'd' || letter == 's')
		(void)visit(svc, 0, name_running);
	if (!old_primary || letter == 'R')
		return;
	wait_while(svc, old_primary, is_behind);
	if (!visit(svc, old_primary, is_in_sync))
		fputs("clusvcadm: warning: the former primary is not in sync yet, and could not take over: see clustat --problems\n",
			stderr);
}
