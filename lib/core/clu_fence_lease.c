/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_fence_lease.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "clu_opt.h"

#define PERIOD_MS 500u
#define PERIODS_PER_LEASE 16
#define TOLERANCE_MS 500 /* of a driver, and until the reset has stopped the machine */
#define DRIFT_PER_CENT 2
#define SHORT_TOKEN_MS 1000
#define SHORT_TOKEN_LINK_MS 2200 /* with a short token, knet takes that long to call a link dead */
#define MAX_LEASE_S 3600
#define MAX_TIMEOUT_S 600

/* `otherwise` when it is absent; -1 when it is no number from 0 to max. */
static int64_t parse(const char *text, int64_t max, int64_t otherwise)
{
	const struct clu_opt row = { "", CLU_OPT_INT, 0, max, NULL, NULL, 0, false, "" };
	char why[128];
	int64_t v = otherwise;

	return !text || clu_opt_parse(&row, text, &v, why, sizeof(why)) == 0 ? v : -1;
}

static bool is_on(const struct clu_node *n, const char *name)
{
	const struct clu_opt row = { "", CLU_OPT_BOOL, 0, 0, NULL, NULL, 0, false, "" };
	const char *text = clu_node_attr(n, name);
	char why[128];
	bool on = false;

	return text && clu_opt_parse(&row, text, &on, why, sizeof(why)) == 0 && on;
}

struct votes {
	int64_t nodes, sum, most;
};

static struct votes count_votes(const struct clu_node *root)
{
	struct votes v = { 0 };

	for (const struct clu_node *n = clu_node_path(root, "clusternodes/clusternode"); n; n = clu_node_next(n, "clusternode")) {
		int64_t own = parse(clu_node_attr(n, "votes"), 255, 1);

		v.nodes++;
		v.sum += own;
		v.most = own > v.most ? own : v.most;
	}
	return v;
}

/* The first setting under which a partition can have quorum, and no lease; NULL: none. */
static const char *minority_quorum(const struct clu_node *root, int64_t votes)
{
	static const char *const flags[] = { "two_node", "last_man_standing", "auto_tie_breaker" };
	const struct clu_node *cman = clu_node_child(root, "cman");
	const char *algorithm = clu_node_attr(clu_node_child(root, "qdevice"), "algorithm");

	for (unsigned i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		if (is_on(cman, flags[i]))
			return flags[i];
	if (clu_node_child(root, "quorumd"))
		return "<quorumd>";
	if (algorithm && !strcmp(algorithm, "lms"))
		return "algorithm=\"lms\" in <qdevice>";
	return parse(clu_node_attr(cman, "expected_votes"), 65535, votes) < votes ? "a lowered expected_votes" : NULL;
}

/* How long no message moves. */
struct stalls {
	int64_t two_failures_ms; /* or one, and qnetd's decision */
	int64_t bad_path_ms; /* or a failure while corosync-qdevice hangs */
};

/*
 * A failure takes token + consensus. With a bad path, the node that is left out gets a ring of its own every consensus. It finds
 * the dead link at the second ring, and is gone at the third (cmand_lease.h). The others finish the fourth.
 */
static struct stalls stalls_of(const struct clu_node *root, int64_t nodes)
{
	const struct clu_node *totem = clu_node_child(root, "totem");
	int64_t token = parse(clu_node_attr(totem, "token"), INT32_MAX, 3000) +
			(nodes - 2) * parse(clu_node_attr(totem, "token_coefficient"), INT32_MAX, 0);
	int64_t consensus = parse(clu_node_attr(totem, "consensus"), INT32_MAX, token * 6 / 5);
	int64_t first_ring = token + consensus;

	if (token < SHORT_TOKEN_MS && first_ring < SHORT_TOKEN_LINK_MS)
		first_ring = SHORT_TOKEN_LINK_MS;
	if (clu_node_child(root, "qdevice"))
		return (struct stalls){ token + consensus + MAX(token + consensus, 2 * FENCE_VOTE_ECHO_MS),
			first_ring + MAX(3 * consensus, FENCE_VOTE_SYNC_MS) };
	return (struct stalls){ 2 * (token + consensus), first_ring + 3 * consensus };
}

static int64_t seconds_up(int64_t ms)
{
	return (ms + 999) / 1000;
}

/* A lease outlasts two failures in a row, and the three periods from one acknowledged renewal to the next. */
static int64_t least_lease_s(struct stalls s)
{
	int64_t with_long_periods = s.two_failures_ms + 3 * PERIOD_MS;
	int64_t with_short_periods = s.two_failures_ms * PERIODS_PER_LEASE / (PERIODS_PER_LEASE - 3);

	return seconds_up(with_short_periods < with_long_periods ? with_short_periods : with_long_periods);
}

/* By default it outlasts a bad path too. */
static int64_t default_lease_s(struct stalls s)
{
	return seconds_up((s.bad_path_ms > s.two_failures_ms ? s.bad_path_ms : s.two_failures_ms) + 4 * PERIOD_MS);
}

bool fence_lease_is_used(const struct clu_conf *conf)
{
	for (const struct clu_node *n = clu_node_path(clu_conf_root(conf), "fencedevices/fencedevice"); n;
		n = clu_node_next(n, "fencedevice"))
		if (clu_node_attr(n, "agent") && fence_traits_of(NULL, clu_node_attr(n, "agent")).kind == FENCE_AGENT_WATCHDOG)
			return true;
	return false;
}

bool fence_lease_read(const struct fence_device *d, struct fence_lease *ret, char *flaw, size_t size)
{
	const struct clu_node *root = clu_node_parent(clu_node_parent(d->def));
	struct votes v = count_votes(root);
	const char *minority = minority_quorum(root, v.sum), *device = fence_device_param(d, "device");
	struct stalls stalls = stalls_of(root, v.nodes);
	int64_t least_s = least_lease_s(stalls);
	int64_t lease_s = parse(fence_device_param(d, "lease"), MAX_LEASE_S, default_lease_s(stalls));
	int64_t timeout_s = parse(fence_device_param(d, "timeout"), MAX_TIMEOUT_S, 5);

	*flaw = '\0';
	if (minority)
		snprintf(flaw, size, "a watchdog's lease needs a majority of the nodes' votes, and with %s a minority can have "
				     "quorum; use a power device, or remove that setting",
			minority);
	else if (2 * v.most >= v.sum + (clu_node_child(root, "qdevice") != NULL))
		snprintf(flaw, size, "a watchdog's lease needs a majority of the votes, so one node's failure would reset all "
				     "others; use three or more nodes with equal votes, or add a <qdevice>");
	else if (timeout_s < 1)
		snprintf(flaw, size, "the watchdog's timeout is not a number of seconds from 1 to %d; correct it", MAX_TIMEOUT_S);
	else if (lease_s < least_s || lease_s < 1 || lease_s > MAX_LEASE_S)
		snprintf(flaw, size, "the watchdog's lease must be from %lld to %d seconds, or healthy nodes reset themselves while "
				     "a ring forms; remove lease, or shorten the token",
			(long long)least_s, MAX_LEASE_S);
	else if (device && *device != '/')
		snprintf(flaw, size, "the watchdog's device is not an absolute path; write device=\"/dev/watchdog\"");
	*ret = (struct fence_lease){ .device = device ? device : "/dev/watchdog",
		.timeout_ms = (uint32_t)timeout_s * 1000,
		.lease_ms = (uint32_t)lease_s * 1000 };
	return !*flaw;
}

uint32_t fence_lease_period_ms(const struct fence_lease *l)
{
	uint32_t ms = l->lease_ms / PERIODS_PER_LEASE < l->timeout_ms / 4 ? l->lease_ms / PERIODS_PER_LEASE : l->timeout_ms / 4;

	return ms < PERIOD_MS ? ms : PERIOD_MS;
}

/*
 * The time to the reset counts three times. A node may stall for almost that long between its look at the clock and the feeding.
 * Almost that long after the feeding fenced may die, and the kernel feeds a watchdog that is closed without the magic character.
 */
uint32_t fence_lease_wait_ms(const struct fence_lease *l)
{
	uint32_t reset_ms = l->slow ? 2 * l->timeout_ms : l->timeout_ms;

	return (l->lease_ms + 3 * reset_ms + TOLERANCE_MS) * (100 + DRIFT_PER_CENT) / 100;
}

/*
 * The victim's vote may be stale at the start of the wait, and ours at its end. The reset runs beside the latter, since qnetd's
 * vote renews no lease that has ended. The watchdog may be a slow one.
 */
uint32_t fence_lease_half_wait_ms(const struct fence_lease *l)
{
	uint32_t after_lease_ms = MAX(3 * 2 * l->timeout_ms, FENCE_STALE_VOTE_MS);

	return (FENCE_STALE_VOTE_MS + l->lease_ms + after_lease_ms + TOLERANCE_MS) * (100 + DRIFT_PER_CENT) / 100;
}
