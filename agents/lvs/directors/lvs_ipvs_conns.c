/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_ipvs_conns.h"

#include <arpa/inet.h>
#include <linux/ip_vs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MESSAGE_MAX 1200 /* below any MTU: the kernel reads no more than that of its device */

struct sync_header {
	uint8_t reserved, sync_id;
	uint16_t size;
	uint8_t n_conns, version;
	uint16_t spare;
};

/* Followed by the addresses of client, virtual server and real server. */
struct sync_conn {
	uint8_t is_ipv6, protocol;
	uint16_t size;
	uint32_t flags;
	uint16_t state, client_port, virtual_port, server_port;
	uint32_t fwmark, timeout_s;
};

enum { CLIENT,
	VIRTUAL,
	SERVER,
	NENDS };

struct conn {
	char protocol[8], state[16];
	struct lvs_addr addr[NENDS];
	uint16_t port[NENDS];
	uint32_t expires_s;
};

/* The kernel's numbers of the states that are worth handing over. A template is NONE or ASSURED. */
static const struct {
	const char *name;
	uint16_t number;
} states[] = { { "ESTABLISHED", 1 }, { "SYN_RECV", 3 }, { "FIN_WAIT", 4 }, { "CLOSE_WAIT", 7 }, { "UDP", 0 }, { "NONE", 0 },
	{ "ASSURED", 1 } };

static bool read_addr(const char *text, struct lvs_addr *ret)
{
	uint32_t v4;

	if (strchr(text, ':'))
		return lvs_addr_parse(text, ret) == 0;
	v4 = htonl((uint32_t)strtoul(text, NULL, 16));
	*ret = (struct lvs_addr){ .family = AF_INET };
	memcpy(ret->a, &v4, sizeof(v4));
	return strspn(text, "0123456789ABCDEF") == 8;
}

static bool read_line(const char *line, struct conn *c)
{
	char addr[NENDS][48], port[NENDS][8], expires[16];

	if (sscanf(line, "%7s %47s %7s %47s %7s %47s %7s %15s %*s %15s", c->protocol, addr[0], port[0], addr[1], port[1], addr[2],
		    port[2], c->state, expires) != 9)
		return false;
	for (unsigned i = 0; i < NENDS; i++) {
		if (!read_addr(addr[i], &c->addr[i]) || c->addr[i].family != c->addr[0].family)
			return false;
		c->port[i] = (uint16_t)strtoul(port[i], NULL, 16);
	}
	c->expires_s = (uint32_t)strtoul(expires, NULL, 10);
	return c->expires_s > 0;
}

static const struct lvs_dest *dest_in(const struct lvs_svc *s, const struct conn *c)
{
	struct lvs_dest key = { .addr = c->addr[SERVER], .port = c->port[SERVER] };
	const struct lvs_dest *d = lvs_svc_find(s, &key);

	key.port = 0;
	return d ? d : lvs_svc_find(s, &key);
}

/* The listing has neither the mark nor the forwarding method: both come from the table. */
static const struct lvs_svc *service_of(const struct lvs_table *t, const struct conn *c)
{
	struct lvs_svc key = { .addr = c->addr[VIRTUAL], .port = c->port[VIRTUAL], .udp = !strcmp(c->protocol, "UDP") };
	const struct lvs_svc *s;

	if (!strcmp(c->protocol, "IP")) { /* the template of a mark has the mark for its virtual address */
		memcpy(&key.fwmark, key.addr.a, sizeof(key.fwmark));
		key.fwmark = ntohl(key.fwmark);
		return lvs_table_find(t, &key);
	}
	if (!key.udp && strcmp(c->protocol, "TCP"))
		return NULL;
	s = lvs_table_find(t, &key);
	key.port = 0;
	s = s ? s : lvs_table_find(t, &key);
	for (unsigned i = 0; !s && i < t->n_svcs; i++) {
		if (t->svcs[i].fwmark && dest_in(&t->svcs[i], c))
			s = &t->svcs[i];
	}
	return s;
}

static uint32_t flags_of(const struct conn *c, enum lvs_method method)
{
	static const uint32_t forwarding[LVS_NMETHODS] = { IP_VS_CONN_F_MASQ, IP_VS_CONN_F_DROUTE | IP_VS_CONN_F_NOOUTPUT,
		IP_VS_CONN_F_TUNNEL | IP_VS_CONN_F_NOOUTPUT };

	return forwarding[method] | (c->port[CLIENT] ? 0 : IP_VS_CONN_F_TEMPLATE) |
	       (strcmp(c->state, "ESTABLISHED") ? IP_VS_CONN_F_INACTIVE : 0);
}

static void append(struct lvs_sync_messages *m, const struct sync_conn *entry, const struct conn *c, unsigned sync_id)
{
	struct sync_header h = { .sync_id = (uint8_t)sync_id, .version = 1 };

	if (!m->bytes.len || m->bytes.len - m->last + ntohs(entry->size) > MESSAGE_MAX) {
		m->last = m->bytes.len;
		clu_buf_append(&m->bytes, &h, sizeof(h));
	}
	clu_buf_append(&m->bytes, entry, sizeof(*entry));
	for (unsigned i = 0; i < NENDS; i++)
		clu_buf_append(&m->bytes, c->addr[i].a, entry->is_ipv6 ? 16 : 4);
	if (m->bytes.error)
		return;
	memcpy(&h, m->bytes.data + m->last, sizeof(h));
	h.n_conns++;
	h.size = htons((uint16_t)(m->bytes.len - m->last));
	memcpy(m->bytes.data + m->last, &h, sizeof(h));
}

void lvs_sync_add(struct lvs_sync_messages *m, const char *line, const struct lvs_table *t, unsigned sync_id)
{
	const struct lvs_svc *s;
	const struct lvs_dest *d;
	struct sync_conn entry;
	struct conn c;
	unsigned i = 0;

	if (!read_line(line, &c))
		return;
	while (i < sizeof(states) / sizeof(*states) && strcmp(states[i].name, c.state))
		i++;
	s = service_of(t, &c);
	d = dest_in(s, &c);
	if (!d || i == sizeof(states) / sizeof(*states))
		return;
	/* The kernel renews a template by the time-out that it was last sent. */
	if (!c.port[CLIENT] && s->persistent_s)
		c.expires_s = s->persistent_s;
	entry = (struct sync_conn){
		.is_ipv6 = c.addr[CLIENT].family == AF_INET6,
		.flags = htonl(flags_of(&c, d->method)),
		.state = htons(states[i].number),
		.client_port = htons(c.port[CLIENT]),
		.virtual_port = htons(c.port[VIRTUAL]),
		.server_port = htons(c.port[SERVER]),
		.fwmark = htonl(s->fwmark),
		.timeout_s = htonl(c.expires_s),
	};
	if (strcmp(c.protocol, "IP"))
		entry.protocol = strcmp(c.protocol, "UDP") ? IPPROTO_TCP : IPPROTO_UDP;
	entry.size = htons((uint16_t)(sizeof(entry) + NENDS * (entry.is_ipv6 ? 16 : 4)));
	append(m, &entry, &c, sync_id);
}

void lvs_sync_empty_message(unsigned sync_id, struct clu_buf *ret)
{
	struct sync_header h = { .sync_id = (uint8_t)sync_id, .size = htons(sizeof(h)), .version = 1 };

	clu_buf_append(ret, &h, sizeof(h));
}

bool lvs_sync_is_inherited(const char *line, char ret_key[LVS_SYNC_KEY_MAX])
{
	char origin[8];
	int len = 0;

	if (sscanf(line, "%*s %*s %*s %*s %*s %*s %*s%n %*s %7s", &len, origin) != 1 || strcmp(origin, "SYNC"))
		return false;
	snprintf(ret_key, LVS_SYNC_KEY_MAX, "%.*s", len, line);
	return true;
}

size_t lvs_sync_message_len(const void *bytes, size_t len)
{
	struct sync_header h;

	if (len < sizeof(h))
		return 0;
	memcpy(&h, bytes, sizeof(h));
	return ntohs(h.size) >= sizeof(h) && ntohs(h.size) <= len ? ntohs(h.size) : 0;
}
