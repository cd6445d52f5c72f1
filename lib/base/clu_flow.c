/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_flow.h"

#include <errno.h>
#include <poll.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include <qb/qbipcc.h>

#define LEVEL_SYNCHRONISING 2 /* QB_IPCS_RATE_OFF_2, which libqb's clients ignore by default */
#define LOOK_MS 5

struct qb_ipcc_connection *clu_flow_open(void)
{
	qb_ipcc_connection_t *flow = qb_ipcc_connect("cmap", 0);

	if (flow)
		(void)qb_ipcc_fc_enable_max_set(flow, LEVEL_SYNCHRONISING);
	return flow;
}

void clu_flow_close(struct qb_ipcc_connection *flow)
{
	if (flow)
		qb_ipcc_disconnect(flow);
}

bool clu_flow_is_stopped(struct qb_ipcc_connection *flow)
{
	/* libqb has no getter. This call checks the level first and the size second, so nothing is ever sent. */
	const struct iovec too_long = { .iov_len = INT32_MAX };

	return flow && qb_ipcc_sendv_recv(flow, &too_long, 1, NULL, 0, 0) == -EAGAIN && qb_ipcc_is_connected(flow);
}

void clu_flow_wait(struct qb_ipcc_connection *flow)
{
	while (clu_flow_is_stopped(flow))
		(void)poll(NULL, 0, LOOK_MS);
}
