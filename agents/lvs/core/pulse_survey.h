/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which hosts a router asks on its networks, round after round, and what follows from their answers. Pure.
 *
 * Hosts are asked by ARP or neighbour discovery. So a standby asks just as the active router does, and a real server whose
 * program fails counts for both. A network is judged only if both routers can expect an answer on it: from a gateway, or on the
 * heartbeat's network from each other.
 */
#ifndef PULSE_SURVEY_H
#define PULSE_SURVEY_H

#include "pulse_fitness.h"

#define PULSE_MAX_NETWORKS 16
#define PULSE_MAX_SERVERS 32
#define PULSE_MAX_NEIGHBOURS 4 /* of one network; as many gateways */
#define PULSE_MAX_HOSTS (1 + PULSE_MAX_SERVERS + 2 * PULSE_MAX_NEIGHBOURS * PULSE_MAX_NETWORKS)
#define PULSE_MAC_LEN 6

enum pulse_host_kind { PULSE_HOST_SERVER,
	PULSE_HOST_PARTNER,
	PULSE_HOST_GATEWAY,
	PULSE_HOST_NEIGHBOUR };

struct pulse_network {
	char dev[LVS_DEV_MAX];
	bool is_public, has_heartbeat;
	bool no_carrier, no_arp; /* set by the caller before each round */
	bool is_inhabited; /* the partner is on it, or a host has answered */
	unsigned missed; /* rounds since any host answered */
	unsigned witness_rounds; /* left until it is forgotten that a host other than the partner has answered */
};

struct pulse_host {
	struct lvs_addr addr;
	unsigned network;
	enum pulse_host_kind kind;
	bool is_local; /* a real server on this machine; set by the caller */
	bool answered; /* ever; mac is known */
	unsigned missed; /* rounds since its last answer, or since it was added */
	uint8_t mac[PULSE_MAC_LEN];
};

struct pulse_survey {
	struct pulse_network networks[PULSE_MAX_NETWORKS];
	struct pulse_host hosts[PULSE_MAX_HOSTS];
	unsigned n_networks, n_hosts;
	unsigned round_ms, rounds;
	uint32_t plan;
};

/* partner: its public address, which is reached through heartbeat_dev; AF_UNSPEC: none. */
void pulse_survey_init(struct pulse_survey *s, const struct lvs_conf *conf, const char *heartbeat_dev,
	const struct lvs_addr *partner);
/* Adds a gateway or neighbour to a network that is judged, if there is room or a silent one can be replaced. */
void pulse_survey_add(struct pulse_survey *s, unsigned network, enum pulse_host_kind kind, const struct lvs_addr *addr);
/* Before the gateways are added anew. */
void pulse_survey_forget_gateways(struct pulse_survey *s);
void pulse_survey_answered(struct pulse_survey *s, unsigned network, const struct lvs_addr *addr,
	const uint8_t mac[PULSE_MAC_LEN]);
/* Ends a round; the caller then asks every host. no_link: as in the findings. */
struct pulse_findings pulse_survey_round(struct pulse_survey *s, const char *no_link);

#endif
