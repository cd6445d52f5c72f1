/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The floating address of a service, and the networks of the nodes. */
#include "config.h"

#include <arpa/inet.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "assist_parts.h"

struct address {
	uint8_t bytes[16];
	int bits; /* 0: it is no address */
	int prefix;
};

static struct address parse(const char *text)
{
	const char *slash = strchr(text, '/');
	struct address a = { .bits = strchr(text, ':') ? 128 : 32 };

	a.prefix = slash ? atoi(slash + 1) : a.bits;
	if ((slash && !task_matches(slash, "^/[0-9]{1,3}$")) || a.prefix > a.bits ||
		inet_pton(a.bits == 32 ? AF_INET : AF_INET6, task_before(text, "/"), a.bytes) != 1)
		return (struct address){ .bits = 0 };
	return a;
}

static bool bit(const struct address *a, int i)
{
	return a->bytes[i / 8] & 0x80 >> i % 8;
}

static bool begin_alike(struct address a, struct address b, int bits)
{
	for (int i = 0; i < bits; i++)
		if (bit(&a, i) != bit(&b, i))
			return false;
	return a.bits && a.bits == b.bits;
}

bool assist_is_address(const char *text)
{
	return parse(text).bits;
}

bool assist_same_address(const char *a, const char *b)
{
	return begin_alike(parse(task_before(a, "/ ")), parse(task_before(b, "/ ")), 128);
}

static int prefix_of(const json_t *network)
{
	return parse(task_string(network, "id")).prefix;
}

json_t *assist_network(const struct assist *c, const char *address)
{
	json_t *best = NULL;

	FOR_EACH(network, assist_offers(c, "networks"))
		if (assist_everywhere(network) && prefix_of(network) >= prefix_of(best) &&
			begin_alike(parse(task_string(network, "id")), parse(address), prefix_of(network)))
			best = network;
	return best;
}

const char *assist_netmask(const json_t *network)
{
	if (strchr(task_string(network, "id"), ':'))
		return task_format("%d", prefix_of(network));
	return task_format("%s", inet_ntoa((struct in_addr){ htonl((uint32_t)(UINT64_MAX << (32 - prefix_of(network)))) }));
}

static const char *shared_networks(const struct assist *c)
{
	json_t *list = json_array();

	FOR_EACH(network, assist_offers(c, "networks"))
		if (assist_everywhere(network))
			task_push(list, task_format("%s (%s)", task_string(network, "id"), task_string(network, "device")));
	return task_format("They share %s.", json_array_size(list) ? task_join(list, ", ") : "none");
}

void assist_name_networks(const struct assist *c, struct assist_row *row)
{
	row->help = task_format("%s %s", row->help, shared_networks(c));
}

static bool is_network_or_broadcast(struct address a, int prefix)
{
	for (int i = prefix; i < a.bits; i++)
		if (bit(&a, i) != bit(&a, prefix))
			return false;
	return a.bits == 32 && prefix < 31;
}

const char *assist_address_fault(const struct assist *c, const char *value)
{
	if (!assist_is_address(value))
		return "This is no IP address.";
	FOR_EACH(used, task_values(c->root, "rm//ip/@address | rm//ocf/@ip | rm//virtual/@address | rm//router/@nat_router"))
		if (assist_same_address(json_string_value(used), value))
			return "A service has this address already.";
	FOR_EACH(network, assist_offers(c, "networks"))
		FOR_EACH(copy, assist_copies(network))
			if (assist_same_address(task_string(copy, "address"), value))
				return task_format("%s has this address. Choose a free one.", task_string(copy, "node"));
	if (!assist_network(c, value))
		return task_format("It lies in no network that all nodes share. %s", shared_networks(c));
	if (is_network_or_broadcast(parse(value), prefix_of(assist_network(c, value))))
		return "This is the first or last address of its network. Choose one in between.";
	return NULL;
}

#define ADDRESS "address", "ADDRESS", "Address for clients", "A free address that moves between the nodes.", \
		.prepare = assist_name_networks, .fault = assist_address_fault
const struct assist_question assist_address = { ADDRESS }, assist_optional_address = { ADDRESS, .optional = true };

void assist_add_address(const struct assist *c, xmlNode *parent, const char *question)
{
	const char *address = assist_value(c, question);

	if (*address && !strchr(address, '/'))
		address = task_format("%s/%d", address, prefix_of(assist_network(c, address)));
	if (*address)
		task_add(parent, "ip", "address", address);
}
