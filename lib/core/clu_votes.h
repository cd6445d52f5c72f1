/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The votes that a cluster.conf gives to its nodes and to its quorum device. Pure. Faults are for cman_plan.h to report. */
#ifndef CLU_VOTES_H
#define CLU_VOTES_H

#include "clu_conf.h"

enum clu_votes_device {
	CLU_VOTES_NO_DEVICE,
	CLU_VOTES_DISK, /* <quorumd> */
	CLU_VOTES_NET, /* <qdevice> */
};

struct clu_votes {
	uint32_t of_nodes, of_device;
	enum clu_votes_device device;
	uint32_t written_expected; /* 0: there is no expected_votes */
	uint32_t expected; /* with two_node: 2 */
	bool two_node;
	uint32_t tie_winner; /* the node that wins an even split by auto_tie_breaker; of a list, the first. 0: none */
};

void clu_votes_read(const struct clu_conf *conf, struct clu_votes *ret);
uint32_t clu_votes_quorum(const struct clu_votes *v, uint32_t expected);

/* The parts of the rule, for a caller whose command line may replace a node's votes. */
uint32_t clu_votes_of_disk(const struct clu_conf *conf); /* also if it does not count */
bool clu_votes_disk_counts(uint32_t of_disk, uint32_t of_nodes);
uint32_t clu_votes_of_qdevice(const struct clu_conf *conf);
uint32_t clu_votes_expected(uint32_t written, uint32_t of_nodes, uint32_t of_device);

#endif
