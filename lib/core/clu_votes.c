/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_votes.h"

#include <stdlib.h>
#include <string.h>

#include "clu_core.h"
#include "clu_opt.h"

static const char *attr_of(const struct clu_conf *conf, const char *element, const char *attr)
{
	return clu_node_attr(clu_node_child(clu_conf_root(conf), element), attr);
}

/* -1: absent, or negative. */
static int64_t number(const char *text)
{
	long long n = text && *text ? strtoll(text, NULL, 10) : -1;

	return n < 0 || n > UINT16_MAX ? -1 : n;
}

static bool is_on(const char *text)
{
	const struct clu_opt row = { .name = "flag", .type = CLU_OPT_BOOL };
	char why[128];
	bool on = false;

	return text && clu_opt_parse(&row, text, &on, why, sizeof(why)) == 0 && on;
}

/* By default one less than there are voters, so that any of them can go on alone. */
uint32_t clu_votes_of_disk(const struct clu_conf *conf)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(conf, nodes, CLU_MAX_NODES), voters = 0;
	int64_t written = number(attr_of(conf, "quorumd", "votes"));

	for (unsigned i = 0; i < n; i++)
		voters += nodes[i].votes != 0;
	if (written >= 0)
		return (uint32_t)written;
	return voters ? voters - 1 : 0;
}

bool clu_votes_disk_counts(uint32_t of_disk, uint32_t of_nodes)
{
	return of_disk && of_nodes > 1;
}

uint32_t clu_votes_of_qdevice(const struct clu_conf *conf)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(conf, nodes, CLU_MAX_NODES);
	const char *algorithm = attr_of(conf, "qdevice", "algorithm");

	return n && algorithm && !strcmp(algorithm, "lms") ? n - 1 : 1;
}

uint32_t clu_votes_expected(uint32_t written, uint32_t of_nodes, uint32_t of_device)
{
	return written ? written : of_nodes + of_device;
}

static uint32_t tie_winner(const struct clu_conf *conf, const struct clu_conf_node *nodes, unsigned n)
{
	const char *rule = attr_of(conf, "cman", "auto_tie_breaker_node");
	uint32_t winner = rule ? (uint32_t)strtoul(rule, NULL, 10) : 0;
	bool highest = rule && !strcmp(rule, "highest");

	if (winner)
		return winner;
	for (unsigned i = 0; i < n; i++)
		if (!winner || (nodes[i].nodeid > winner) == highest)
			winner = nodes[i].nodeid;
	return winner;
}

void clu_votes_read(const struct clu_conf *conf, struct clu_votes *ret)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(conf, nodes, CLU_MAX_NODES);
	const struct clu_node *root = clu_conf_root(conf);
	int64_t written = number(attr_of(conf, "cman", "expected_votes"));

	*ret = (struct clu_votes){ .written_expected = written > 0 ? (uint32_t)written : 0 };
	ret->two_node = is_on(attr_of(conf, "cman", "two_node"));
	ret->tie_winner = is_on(attr_of(conf, "cman", "auto_tie_breaker")) ? tie_winner(conf, nodes, n) : 0;
	for (unsigned i = 0; i < n; i++)
		ret->of_nodes += nodes[i].votes;
	if (clu_node_child(root, "qdevice")) {
		ret->device = CLU_VOTES_NET;
		ret->of_device = clu_votes_of_qdevice(conf);
	} else if (clu_node_child(root, "quorumd") && clu_votes_disk_counts(clu_votes_of_disk(conf), ret->of_nodes)) {
		ret->device = CLU_VOTES_DISK;
		ret->of_device = clu_votes_of_disk(conf);
	}
	ret->expected = clu_votes_expected(ret->two_node ? 0 : ret->written_expected, ret->of_nodes, ret->of_device);
}

/* corosync switches two_node off if it has a tie-breaker. */
uint32_t clu_votes_quorum(const struct clu_votes *v, uint32_t expected)
{
	return v->two_node && !v->tie_winner ? 1 : expected / 2 + 1;
}
