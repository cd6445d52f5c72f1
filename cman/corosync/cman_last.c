/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_last.h"

#include <string.h>
#include <sys/param.h>

#include <corosync/cmap.h>
#include <corosync/votequorum.h>

#include "cman_call.h"
#include "cman_votes.h"

#define STEPS_MS 10000
#define RAISE_TRIES 3

/* Static: see cman_call. */
static struct {
	cs_error_t (*steps)(void);
	uint32_t nodeid, own, wanted, others, device; /* this node's votes now and afterwards; those of the rest */
	uint32_t expected; /* at least */
	votequorum_handle_t votes;
	cmap_handle_t map;
	uint32_t delivered; /* expected votes */
	cs_error_t result;
} job;

static void on_expected(votequorum_handle_t h, uint64_t context, uint32_t expected)
{
	job.delivered = expected;
}

/* corosync applies a request at once, and again at its delivery. A step that overtook the one before could end quorum. */
static cs_error_t set_and_await(uint32_t nodeid, uint32_t votes, uint32_t expected)
{
	cs_error_t e = votequorum_setvotes(job.votes, nodeid, votes);

	job.delivered = 0;
	if (e == CS_OK)
		e = votequorum_setexpected(job.votes, expected);
	while (e == CS_OK && job.delivered != expected)
		e = votequorum_dispatch(job.votes, CS_DISPATCH_ONE);
	return e;
}

static cs_error_t await_quorum(void)
{
	struct votequorum_info now;
	cs_error_t e;

	while ((e = votequorum_getinfo(job.votes, job.nodeid, &now)) == CS_OK && !(now.flags & VOTEQUORUM_INFO_QUORATE))
		cman_call_pause();
	return e;
}

static cs_error_t raise_votes(void)
{
	const uint32_t expected = MAX(job.expected, job.wanted + job.others + job.device);
	cs_error_t e = job.wanted > job.own ? cmap_set_uint32(job.map, CMAN_EXTRA_VOTES_KEY, 1) : CS_OK;

	/* wait_for_all would wait for the device too. This key also makes corosync read its votes anew, so it comes first. */
	if (e == CS_OK)
		e = cmap_set_uint8(job.map, "quorum.cancel_wait_for_all", 1);
	if (e != CS_OK)
		return e;
	/* The delivery of what corosync has read may raise the expected votes once more. */
	for (unsigned tries = 0; tries < RAISE_TRIES; tries++) {
		e = votequorum_setexpected(job.votes, expected);
		if (e == CS_OK)
			e = set_and_await(job.nodeid, job.wanted, expected);
		if (e != CS_ERR_INVALID_PARAM)
			break;
		cman_call_pause();
	}
	return e == CS_OK ? await_quorum() : e;
}

/* corosync accepts only steps that keep quorum. Those exist while the device has no votes. */
static cs_error_t lower_votes(void)
{
	cs_error_t e = set_and_await(VOTEQUORUM_QDEVICE_NODEID, 0, job.own + job.others), restored;

	for (; e == CS_OK && job.own > job.wanted; job.own--)
		e = set_and_await(job.nodeid, job.own - 1, job.own - 1 + job.others);
	restored = set_and_await(VOTEQUORUM_QDEVICE_NODEID, job.device, job.own + job.others + job.device);
	if (e == CS_OK)
		e = restored;
	return e == CS_OK ? cmap_set_uint32(job.map, CMAN_EXTRA_VOTES_KEY, 0) : e;
}

static cs_error_t forget(void)
{
	return cmap_set_uint32(job.map, CMAN_EXTRA_VOTES_KEY, 0);
}

static void work(void *unused)
{
	votequorum_callbacks_t callbacks = { .votequorum_expectedvotes_notify_fn = on_expected };

	job.result = cmap_initialize(&job.map);
	if (job.result != CS_OK)
		return;
	job.result = votequorum_initialize(&job.votes, &callbacks);
	if (job.result == CS_OK) {
		job.result = votequorum_trackstart(job.votes, 0, CS_TRACK_CHANGES_ONLY);
		if (job.result == CS_OK)
			job.result = job.steps();
		(void)votequorum_finalize(job.votes);
	}
	(void)cmap_finalize(job.map);
}

static int run(cs_error_t (*steps)(void), const struct cman_info *live, uint32_t wanted, uint32_t device)
{
	int r;

	job.steps = steps;
	job.nodeid = live->own_id;
	job.own = live->own_votes;
	job.others = cman_votes_of_members(live, live->own_id);
	job.wanted = wanted;
	job.device = device;
	r = cman_call(work, NULL, STEPS_MS);
	return r < 0 ? r : cman_call_errno(job.result);
}

int cman_last_take(const struct cman_info *live, uint32_t expected)
{
	uint32_t have = cman_votes_of_members(live, 0), extra = have > live->device_votes ? 0 : live->device_votes + 1 - have;
	int r;

	job.expected = expected;
	r = run(raise_votes, live, live->own_votes + extra, live->device_votes);
	return r < 0 ? r : (int)extra;
}

int cman_last_give_back(const struct cman_plan *plan, struct clu_buf *lines)
{
	uint32_t own = plan->nodes[plan->own].votes, device = plan->device ? plan->qdisk.votes : plan->qdevice.votes;
	const struct cman_info *live;
	int r = cman_info_get(&live);

	/* A version that changes votes has ended them. */
	if (r == 0 && live->own_votes <= own && live->device_votes == device)
		r = run(forget, live, own, device);
	else if (r == 0 && live->quorate && own + cman_votes_of_members(live, live->own_id) > device)
		r = run(lower_votes, live, own, device);
	else if (r == 0)
		clu_buf_printf(lines, "it has %u votes in place of %u since \"cman_tool expected\", until more nodes have joined\n",
			live->own_votes, own);
	if (r < 0)
		clu_buf_printf(lines, "the extra votes of \"cman_tool expected\" cannot be given back: %s; this is tried again\n",
			strerror(-r));
	return r;
}
