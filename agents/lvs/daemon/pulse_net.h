/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pulse's device for lib/shell: the heartbeat sockets, the links, the survey, the digest of lvs.cf, and SIGHUP. */
#ifndef PULSE_NET_H
#define PULSE_NET_H

#include "clu_shell.h"
#include "lvs_key.h"
#include "lvsd_addr.h"
#include "pulse_core.h"

/* The shell's opt_ctx. */
struct pulse_net_setup {
	struct pulse_setup core;
	struct lvs_key key;
	unsigned n_channels;
	struct lvs_addr own[PULSE_CHANNELS], partner[PULSE_CHANNELS];
	struct lvs_float floats[LVSD_MAX_FLOATS]; /* of a pair that runs lvsd; fos removes its own */
	unsigned n_floats;
};

extern const struct clu_device_ops pulse_net_ops;

/*
 * Finds this machine's role, channels and key by the configuration. 0, or negative errno with why.
 * -EADDRNOTAVAIL: this machine's address or that of a host name is missing, and may still arrive.
 */
int pulse_net_prepare(const struct lvs_conf *conf, struct pulse_net_setup *s, struct clu_buf *why);

#endif
