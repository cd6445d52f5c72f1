/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lvs.cf as a value: global keys, virtual servers, real servers. The grammar is
 * doc/original/lvs.md: what Piranha's files hold is read; a file that Piranha
 * refuses only by an accident of its tokenizer (trailing comment, brace glued to
 * the name, CRLF, "key=value") is read with a warning.
 *
 * Bounded: 1 MiB of text, LVS_MAX_VIRTUALS blocks, LVS_MAX_SERVERS servers each.
 */
#ifndef LVS_CONF_H
#define LVS_CONF_H

#include <stddef.h>

#include "clu_buf.h"
#include "clu_track.h"
#include "lvs_addr.h"

#define LVS_MAX_TEXT (1u << 20)
#define LVS_MAX_VIRTUALS 256
#define LVS_MAX_SERVERS 256
#define LVS_MAX_GATEWAYS 2 /* nat_router, for IPv4 and IPv6 */
#define LVS_MAX_PLAIN 64 /* floating_address: as many as one statement has room for */
#define LVS_NAME_MAX 64 /* longest block name, with the NUL */
#define LVS_DEV_MAX 16 /* IFNAMSIZ: longest device or label, with the NUL */
#define LVS_HOST_MAX 254 /* longest host name, with the NUL */
#define LVS_WHY_MAX 160 /* longest reason why a host name has no address, with the NUL */
#define LVS_TEXT_MAX 256 /* longest send, expect or command, with the NUL: the panels' limit */

enum lvs_method { LVS_NAT,
	LVS_DIRECT,
	LVS_TUNNEL,
	LVS_NMETHODS };
enum lvs_sched { LVS_RR,
	LVS_WRR,
	LVS_LC,
	LVS_WLC,
	LVS_LBLC,
	LVS_LBLCR,
	LVS_DH,
	LVS_SH,
	LVS_SED,
	LVS_NQ,
	LVS_MH,
	LVS_FO,
	LVS_OVF,
	LVS_TWOS,
	LVS_NSCHEDS };
/* PLAIN: connect, send and expect, or send_program. LOAD: the load_monitor; no key selects it. */
enum lvs_check_kind { LVS_CHECK_PLAIN,
	LVS_CHECK_HTTP,
	LVS_CHECK_HTTPS,
	LVS_CHECK_DNS,
	LVS_CHECK_LOAD };

#define LVS_MAX_RANGES 16

/* "21,10000-20000" */
struct lvs_ranges {
	struct {
		uint16_t from, to;
	} at[LVS_MAX_RANGES];
	unsigned n;
};

/* A forwarding method that overrides that of the level above. */
struct lvs_own_method {
	bool set;
	enum lvs_method method;
};

/* A floating address: "ADDR DEV[:N]". */
struct lvs_float {
	struct lvs_addr addr; /* AF_UNSPEC = none given, or that of host is not known */
	char host[LVS_HOST_MAX]; /* "" = the file gives the address itself; see lvs_names.h */
	char no_addr[LVS_WHY_MAX]; /* why host has none */
	unsigned prefix; /* of vip_nmask / nat_nmask */
	bool has_prefix;
	char dev[LVS_DEV_MAX]; /* device without the alias */
	char label[LVS_DEV_MAX]; /* as given: "eth0:1", or equal to dev */
};

struct lvs_server {
	char name[LVS_NAME_MAX];
	unsigned line;
	struct lvs_addr addr;
	char host[LVS_HOST_MAX]; /* as in struct lvs_float */
	char no_addr[LVS_WHY_MAX];
	uint16_t port;
	bool active;
	unsigned weight; /* 0..65535 */
	struct lvs_own_method network;
	uint16_t check_port; /* 0 = that of the virtual block */
	bool backup; /* gets new connections only while no other server of its block does */
	unsigned max_connections; /* 0 = no limit */
	struct lvs_overrides *own; /* NULL = it sets none of these keys */
};

/* How one real server is tried; texts have their escapes (5.2) already converted. */
struct lvs_check_spec {
	bool udp;
	unsigned timeout_s; /* limit of connect and of read */
	unsigned interval_s; /* 0 = timeout_s; see lvs_interval_s() */
	unsigned reentry_s;
	unsigned char send[LVS_TEXT_MAX];
	unsigned send_len;
	unsigned char expect[LVS_TEXT_MAX];
	unsigned expect_len;
	bool has_send, has_expect;
	bool use_regex;
	char program[LVS_TEXT_MAX]; /* send_program, "" = none */
	enum lvs_check_kind kind;
	char path[LVS_TEXT_MAX]; /* HTTP: "" = "/" */
	char host[LVS_HOST_MAX]; /* HTTP: Host and SNI, "" = the address; DNS: the name asked for, "" = the root */
	char body[LVS_TEXT_MAX]; /* HTTP: text that the body must contain, "" = any */
	struct lvs_ranges status; /* HTTP: good status codes, none = 200-299 */
	struct lvs_addr via; /* the server must also accept a connection to this address; AF_UNSPEC = not checked */
	uint16_t via_port;
};

/* Keys of a virtual block that a server sets for itself. What is 0 or empty is not set. */
struct lvs_overrides {
	struct lvs_check_spec check;
	bool has_kind; /* the key "check" is set */
	unsigned rise, fall;
	char up_cmd[LVS_TEXT_MAX], down_cmd[LVS_TEXT_MAX];
};

struct lvs_virtual {
	char name[LVS_NAME_MAX];
	unsigned line;
	bool active;
	struct lvs_float vip;
	uint16_t port;
	bool udp;
	uint32_t fwmark;
	enum lvs_sched sched;
	unsigned persistent_s; /* 0 = off */
	unsigned pmask_prefix; /* 32 or 128 = each client on its own */
	bool quiesce;
	struct lvs_addr sorry; /* AF_UNSPEC = none */
	char load_monitor[LVS_NAME_MAX]; /* "" = none */
	struct lvs_check_spec check;
	uint16_t check_port; /* 0 = each server's own port */
	bool check_vip;
	unsigned rise, fall; /* checks in a row that bring a server back, or take it out; 0 = the default */
	bool hash_port, one_packet;
	struct lvs_own_method network;
	struct lvs_ranges mark_ports; /* marked beside `port` */
	bool maps_ports; /* a server of this block's mark has another port than its block */
	uint32_t unused_mark; /* the file's fwmark, if its blocks map their ports differently; fwmark is 0 then */
	char start_cmd[LVS_TEXT_MAX], stop_cmd[LVS_TEXT_MAX]; /* of a failover block */
	char up_cmd[LVS_TEXT_MAX], down_cmd[LVS_TEXT_MAX]; /* run when a server changes its state; "" = none */
	struct lvs_server *servers;
	unsigned n_servers;
};

#define LVS_COMMAND_MAX 1024

enum lvs_pair_command {
	LVS_CMD_ACTIVE,
	LVS_CMD_INACTIVE,
	LVS_CMD_FAULT,
	LVS_CMD_EXIT,
	LVS_NCOMMANDS
};

/* What pulse reads. */
struct lvs_pair {
	char primary[LVS_HOST_MAX], primary_private[LVS_HOST_MAX];
	char backup[LVS_HOST_MAX], backup_private[LVS_HOST_MAX];
	char primary_shared[LVS_TEXT_MAX], backup_shared[LVS_TEXT_MAX];
	bool backup_active, failback;
	unsigned monitor_links;
	uint16_t port;
	uint64_t keepalive_ms, deadtime_ms, failback_delay_ms;
	char commands[LVS_NCOMMANDS][LVS_COMMAND_MAX];
	bool shell_commands; /* a shell reads them */
};

#define LVS_DRAIN_TIMEOUT_S 3600

struct lvs_conf {
	struct lvs_pair pair;
	bool syncdaemon;
	char syncd_iface[LVS_NAME_MAX];
	unsigned syncd_id;
	char key_file[LVS_TEXT_MAX]; /* heartbeat_key, "" = messages between routers are not authenticated */
	char rsh_command[LVS_TEXT_MAX];
	unsigned drain_timeout_s; /* of a removed server */
	bool set_marks;
	bool keep_sessions; /* persistent clients stay with a server of weight 0 */
	struct clu_track_spec fitness; /* fitness_program and its keys */
	struct clu_track_spec tracks[CLU_MAX_TRACKS];
	unsigned n_tracks;
	struct lvs_float plain[LVS_MAX_PLAIN]; /* floating_address */
	unsigned n_plain;
	char service[8]; /* "lvs" or "fos" */
	enum lvs_method method;
	struct lvs_float nat_routers[LVS_MAX_GATEWAYS]; /* in the order of the file; of different families */
	unsigned tcp_timeout_s, tcpfin_timeout_s, udp_timeout_s; /* 0 = leave the kernel's */
	long serial_no;
	struct lvs_virtual *virtuals;
	unsigned n_virtuals;
	struct lvs_virtual *failovers; /* failover blocks, without servers; a copy has none */
	unsigned n_failover;
};

extern const char *const lvs_command_names[LVS_NCOMMANDS];
extern const char *const lvs_method_names[];
extern const char *const lvs_sched_names[];
extern const char *const lvs_check_names[];

int lvs_conf_copy(const struct lvs_conf *c, struct lvs_conf **ret); /* 0 or -ENOMEM */
struct lvs_conf *lvs_conf_free(struct lvs_conf *c); /* accepts NULL, returns NULL */
void lvs_virtual_free_servers(struct lvs_virtual *v);
/* Is this block to be served: active, and its address known? */
bool lvs_virtual_used(const struct lvs_virtual *v);

/* The forwarding method of a server: its own, else that of its virtual server, else that of the file. s may be NULL. */
enum lvs_method lvs_method_of(const struct lvs_conf *c, const struct lvs_virtual *v, const struct lvs_server *s);
/* Seconds from the end of one check to the next. */
unsigned lvs_interval_s(const struct lvs_check_spec *c);
/* Is a check of this block sent over UDP? check_port: 0 = none is named. */
bool lvs_checks_by_udp(const struct lvs_virtual *v, const struct lvs_check_spec *c, uint16_t check_port);
/* The check of a server: that of its block, with the server's own keys applied. */
struct lvs_check_spec lvs_check_of(const struct lvs_virtual *v, const struct lvs_server *s);
/* Do both blocks belong to one firewall mark? */
bool lvs_same_mark(const struct lvs_virtual *a, const struct lvs_virtual *b);
/* A server of b whose port differs from that of a server of a, though one mark can map to one port only; or NULL. */
const struct lvs_server *lvs_port_conflict(const struct lvs_virtual *a, const struct lvs_virtual *b);
/* Does the file name an address or a host? */
bool lvs_float_given(const struct lvs_float *f);
/* Does an active block forward anything of this address family by NAT? */
bool lvs_conf_uses_nat(const struct lvs_conf *c, int family);

#endif
