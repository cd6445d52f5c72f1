/* SPDX-License-Identifier: GPL-2.0-or-later */
/* send_arp: one gratuitous ARP, with Piranha's command line. */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_stdout.h"
#include "ip_packet.h"
#include "lvsd.h"

#define ARP_TARGET_HW 18 /* offset in the packet */

static const char help[] =
	"usage: send_arp [-i DEVICE] SRC_IP SRC_HW TARG_IP TARG_HW\n"
	"Tells the neighbours that SRC_IP is at the hardware address SRC_HW. The frames go to TARG_HW, usually ffffffffffff.\n"
	"TARG_IP must be an address but, as in Piranha, is not sent.\n"
	"\n"
	"  -i, --interface=DEVICE  default eth0\n"
	"  -h, --help              this text\n"
	"  -V, --version           version\n"
	"\n"
	"Exit code: 0 sent, 1 failure, 2 wrong usage. See send_arp(8).\n";

/* Six bytes of two digits each; ":" or "-" may stand between them. */
static bool read_hw(const char *text, uint8_t ret[ETH_ALEN])
{
	const char *at = text;
	unsigned n = 0;

	for (; n < ETH_ALEN && strspn(at, "0123456789abcdefABCDEF") >= 2; n++) {
		ret[n] = (uint8_t)strtoul((char[]){ at[0], at[1], '\0' }, NULL, 16);
		at += n < ETH_ALEN - 1 && (at[2] == ':' || at[2] == '-') ? 3 : 2;
	}
	if (n < ETH_ALEN || *at)
		fprintf(stderr, "send_arp: \"%.80s\" is no hardware address; write 02:00:00:00:00:01 or 020000000001\n", text);
	return n == ETH_ALEN && !*at;
}

static bool read_ip(const char *text, struct hwip_addr *ret)
{
	*ret = (struct hwip_addr){ .family = AF_INET, .prefix = HWIP_NO_PREFIX };
	if (inet_pton(AF_INET, text, ret->bytes) == 1)
		return true;
	fprintf(stderr, "send_arp: \"%.80s\" is no IPv4 address; write for example 192.0.2.10\n", text);
	return false;
}

/* The kernel accepts a frame for a device without a carrier, and drops it. */
static bool find_link(const char *name, struct hwip_link *ret)
{
	struct hwip *h = NULL;
	char why[256];
	int r = hwip_open(&h, why, sizeof(why));

	if (r >= 0)
		r = hwip_link_get(h, name, 0, ret, why, sizeof(why));
	hwip_close(h);
	if (r < 0)
		fprintf(stderr, "send_arp: %s\n", why);
	else if (!ret->has_arp)
		fprintf(stderr, "send_arp: device %s does not use ARP; name an Ethernet device with -i\n", name);
	else if (!ret->running)
		fprintf(stderr, "send_arp: device %s has no link; check cable and switch, and that it is up\n", name);
	return r >= 0 && ret->has_arp && ret->running;
}

/* Piranha sends the reply alone. RFC 5227 asks for a request, which more neighbours accept. */
static int send_frames(const struct hwip_link *link, const struct hwip_addr *ip, const uint8_t *from, const uint8_t *to)
{
	static const enum hwip_packet kinds[] = { HWIP_ARP_REPLY, HWIP_ARP_ANNOUNCE };
	struct sockaddr_ll device = { .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP), .sll_ifindex = link->ifindex };
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0), r = fd < 0 ? -errno : 0;

	for (unsigned i = 0; !r && i < sizeof(kinds) / sizeof(*kinds); i++) {
		uint8_t frame[ETH_HLEN + HWIP_PACKET_MAX] = { [12] = ETH_P_ARP >> 8, ETH_P_ARP & 0xff };

		(void)hwip_packet_build(kinds[i], ip, from, frame + ETH_HLEN, frame);
		memcpy(frame, to, ETH_ALEN);
		memcpy(frame + ETH_ALEN, from, ETH_ALEN);
		if (kinds[i] == HWIP_ARP_REPLY)
			memcpy(frame + ETH_HLEN + ARP_TARGET_HW, to, ETH_ALEN);
		if (sendto(fd, frame, ETH_ZLEN, MSG_DONTWAIT, (struct sockaddr *)&device, sizeof(device)) < 0)
			r = -errno;
	}
	if (fd >= 0)
		close(fd);
	return r;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "interface", required_argument, NULL, 'i' },
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' },
		{ NULL, 0, NULL, 0 },
	};
	const char *name = "eth0";
	uint8_t from[ETH_ALEN], to[ETH_ALEN];
	struct hwip_addr ip, unused;
	struct hwip_link link;
	int c, r;

	clu_stdout_watch("send_arp");
	while ((c = clu_getopt(argc, argv, "i:hV", options, "i", LVSD_USAGE)) == 'i') {
		optarg[strcspn(optarg, ":")] = '\0'; /* eth0:1 is an alias on eth0 */
		name = optarg;
	}
	if (c == 'h' || c == 'V') {
		fputs(c == 'h' ? help : "send_arp (hawser) " PACKAGE_VERSION "\n", stdout);
		return LVSD_OK;
	}
	if (c != -1 || optind + 4 != argc) {
		fputs("send_arp: takes SRC_IP SRC_HW TARG_IP TARG_HW; see \"send_arp --help\"\n", stderr);
		return LVSD_USAGE;
	}
	argv += optind;
	if (!read_ip(argv[0], &ip) || !read_hw(argv[1], from) || !read_ip(argv[2], &unused) || !read_hw(argv[3], to))
		return LVSD_USAGE;
	if (!find_link(name, &link))
		return LVSD_FAILED;
	r = send_frames(&link, &ip, from, to);
	if (r < 0)
		fprintf(stderr, "send_arp: cannot send on %s: %s%s\n", name, strerror(-r), r == -EPERM ? "; run it as root" : "");
	return r < 0 ? LVSD_FAILED : LVSD_OK;
}
