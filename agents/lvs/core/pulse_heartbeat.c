/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The bytes of a heartbeat. Those after struct wire are ignored. */
#include "config.h"

#include "pulse_core.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#define MAGIC "HWP1"
#define FLAG_PRIMARY 1
#define FLAG_FAILBACK 2
#define FLAG_ENDING 4
#define FLAG_FOS 8
/* In the sender's byte order. */
#define PIRANHA_RUNNING 0xbdaddbdau
#define PIRANHA_STOPPED 0xadbddabdu
#define PIRANHA_FOS_RUNNING 0xbeefbabeu
#define PIRANHA_FOS_STOPPED 0xdeadbeefu
#define PIRANHA_FOS_TAKES_CONTROL 0xdeaddadau

struct wire {
	char magic[4];
	uint8_t state, health, flags, spare;
	uint64_t incarnation, sequence, echo_incarnation, echo_sequence, digest;
	uint32_t plan;
	uint8_t lost_networks, servers, was_cut_off, failed_tracks;
};

void pulse_heartbeat_write(const struct pulse_heartbeat *h, struct clu_buf *ret)
{
	static const uint32_t words[2][2] = {
		{ PIRANHA_RUNNING, PIRANHA_STOPPED },
		{ PIRANHA_FOS_RUNNING, PIRANHA_FOS_STOPPED },
	};
	const struct pulse_reach *reach = &h->fitness.reach;
	uint32_t word = words[h->fos][h->state == PULSE_STANDBY];
	uint8_t flags = (h->primary ? FLAG_PRIMARY : 0) | (h->wants_failback ? FLAG_FAILBACK : 0) |
			(h->ending ? FLAG_ENDING : 0) | (h->fos ? FLAG_FOS : 0);
	struct wire w = { { 0 }, (uint8_t)h->state, (uint8_t)h->fitness.health, flags, 0, htobe64(h->incarnation),
		htobe64(h->sequence), htobe64(h->echo_incarnation), htobe64(h->echo_sequence), htobe64(h->digest),
		htobe32(reach->plan), reach->lost_networks, reach->servers, h->fitness.was_cut_off, reach->failed_tracks };

	memcpy(w.magic, MAGIC, sizeof(w.magic));
	if (h->piranha)
		clu_buf_append(ret, &word, sizeof(word));
	else
		clu_buf_append(ret, &w, sizeof(w));
}

static int read_piranha(const void *data, struct pulse_heartbeat *ret)
{
	uint32_t word;
	bool fos, stopped;

	memcpy(&word, data, sizeof(word));
	fos = word == PIRANHA_FOS_RUNNING || word == PIRANHA_FOS_STOPPED || word == PIRANHA_FOS_TAKES_CONTROL;
	stopped = word == PIRANHA_STOPPED || word == PIRANHA_FOS_STOPPED;
	if (!fos && !stopped && word != PIRANHA_RUNNING)
		return -EBADMSG;
	*ret = (struct pulse_heartbeat){
		.piranha = true,
		.fos = fos,
		.takes_control = word == PIRANHA_FOS_TAKES_CONTROL,
		.state = stopped ? PULSE_STANDBY : PULSE_ACTIVE,
		.fitness.health = stopped ? PULSE_UNABLE : PULSE_HEALTHY,
	};
	return 0;
}

int pulse_heartbeat_read(const void *data, size_t len, struct pulse_heartbeat *ret)
{
	struct wire w;

	if (len == sizeof(uint32_t))
		return read_piranha(data, ret);
	if (len < sizeof(w))
		return -EBADMSG;
	memcpy(&w, data, sizeof(w));
	if (memcmp(w.magic, MAGIC, sizeof(w.magic)) || w.state >= PULSE_NSTATES || w.health >= PULSE_NHEALTHS)
		return -EBADMSG;
	*ret = (struct pulse_heartbeat){
		.state = w.state,
		.fitness = { w.health, { be32toh(w.plan), w.lost_networks, w.servers, w.failed_tracks }, w.was_cut_off },
		.primary = w.flags & FLAG_PRIMARY,
		.wants_failback = w.flags & FLAG_FAILBACK,
		.ending = w.flags & FLAG_ENDING,
		.fos = w.flags & FLAG_FOS,
		.incarnation = be64toh(w.incarnation),
		.sequence = be64toh(w.sequence),
		.echo_incarnation = be64toh(w.echo_incarnation),
		.echo_sequence = be64toh(w.echo_sequence),
		.digest = be64toh(w.digest),
	};
	return 0;
}
