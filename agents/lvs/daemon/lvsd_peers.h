/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * With syncdaemon = 1: what the routers of one lvs.cf send each other on syncd_iface (doc/ipvs.md 5).
 * Connections travel in the kernel's own format; server states in messages of ours.
 */
#ifndef LVSD_PEERS_H
#define LVSD_PEERS_H

#include <jansson.h>

#include "lvs_director.h"
#include "lvs_key.h"

#define LVSD_HANDOVER_MS 120000 /* so long a stopped router's connections and dead servers are worth knowing */

enum lvsd_message {
	LVSD_MSG_ASK, /* a router or standby has started: who knows connections and states? */
	LVSD_MSG_WAIT, /* an answer is on its way */
	LVSD_MSG_ACTIVE, /* the states, from the router that serves */
	LVSD_MSG_FINAL, /* the states, from a router that has stopped */
	LVSD_MSG_SETTINGS, /* a reload has changed the settings: the new ones as JSON, sent under the old ones */
	LVSD_NMESSAGES
};

struct lvsd_peers {
	int fd; /* -1 = closed */
	int out; /* while fd is open: sends our messages, from a privileged port */
	json_t *settings; /* lvsd_peers_settings() */
	const char *iface;
	unsigned ifindex; /* of iface at the opening */
	unsigned id;
	struct lvs_key key;
};

/* What of a configuration concerns this file, as a new reference; NULL without syncdaemon. */
json_t *lvsd_peers_settings(const struct lvs_conf *conf);
/* 0, or negative errno with why: p is closed then. */
int lvsd_peers_open(struct lvsd_peers *p, json_t *settings, struct clu_buf *why);
void lvsd_peers_close(struct lvsd_peers *p);
/* Has the key file other content now than at the opening? */
bool lvsd_peers_key_changed(const struct lvsd_peers *p);
/* Was the device deleted or made anew? The sockets, and the kernel's sync daemons, are then bound to nothing. */
bool lvsd_peers_device_changed(const struct lvsd_peers *p);
/* Sends the settings that replace those of p to the standby processes. */
void lvsd_peers_send_settings(const struct lvsd_peers *p, const json_t *settings);

/* states: lvs_core_states(), or NULL. 0 or negative errno. A lost message is made good by the next one. */
int lvsd_peers_send(const struct lvsd_peers *p, enum lvsd_message type, const char *states);
/* The type of the next message that concerns us, whose states replace those in ret. -EAGAIN: none is waiting. */
int lvsd_peers_receive(const struct lvsd_peers *p, struct clu_buf *ret);
/* Asks, and waits for the answer. False: no router has answered. */
bool lvsd_peers_ask(const struct lvsd_peers *p, struct clu_buf *ret_states);

/* The kernel's connections of these services as sync messages. */
void lvsd_peers_snapshot(const struct lvsd_peers *p, const struct lvs_table *t, struct clu_buf *ret);
/* Sends such messages to the backup sync daemons of the other machines, and with here_too to this machine's. */
int lvsd_peers_replay(const struct lvsd_peers *p, const struct clu_buf *messages, bool here_too);
/* Both for the other machines, a page at a time: a connection that has ended meanwhile is not sent. */
void lvsd_peers_stream(const struct lvsd_peers *p, const struct lvs_table *t);
/* Sends each inherited connection once to this machine too. Its kernel then binds it to its server. 0 or -errno. */
int lvsd_peers_bind(const struct lvsd_peers *p, const struct lvs_table *t);

#endif
