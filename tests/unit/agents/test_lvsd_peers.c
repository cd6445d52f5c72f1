/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages between routers, over the loopback device of a network namespace of the test's own. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <errno.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "lvs_ipvs_conns.h"
#include "lvsd_peers.h"

static int next_message(const struct lvsd_peers *p, struct clu_buf *ret)
{
	assert_int_equal(poll(&(struct pollfd){ .fd = p->fd, .events = POLLIN }, 1, 60000), 1);
	return lvsd_peers_receive(p, ret);
}

static bool can_join(struct in_addr group)
{
	const struct ip_mreqn request = { .imr_multiaddr = group, .imr_ifindex = (int)if_nametoindex("lo") };
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	bool can = setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &request, sizeof(request)) == 0;

	close(fd);
	return can;
}

static void test_states_count_from_a_router_and_not_from_a_user(void **state)
{
	static const char forged[] = "hawser-lvs 1 active 0 ,192.0.2.10,\n192.0.2.10:80/tcp 192.0.2.1:80 up disabled -1\n";
	struct sockaddr_in group = { .sin_family = AF_INET, .sin_port = htons(8847) };
	struct ifreq up = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	struct clu_buf text = CLU_BUF_INIT;
	struct lvsd_peers router, standby;
	json_t *settings;
	int user;

	if (unshare(CLONE_NEWNET) < 0 && unshare(CLONE_NEWUSER | CLONE_NEWNET) < 0)
		skip();
	group.sin_addr.s_addr = inet_addr(LVS_SYNC_GROUP);
	user = socket(AF_INET, SOCK_DGRAM, 0);
	assert_int_equal(ioctl(user, SIOCSIFFLAGS, &up), 0);
	assert_int_equal(setsockopt(user, SOL_SOCKET, SO_BINDTODEVICE, "lo", 2), 0);
	/* qemu-user 7.2 passes no interface on, so nobody can join a group. */
	if (!can_join(group.sin_addr))
		skip();
	settings = json_pack("{s:s, s:s}", "device", "lo", "addresses", ",192.0.2.10,");
	assert_int_equal(lvsd_peers_open(&standby, settings, &text), 0);
	assert_int_equal(lvsd_peers_open(&router, settings, &text), 0);

	assert_true(sendto(user, forged, strlen(forged), 0, (struct sockaddr *)&group, sizeof(group)) > 0);
	assert_int_equal(next_message(&standby, &text), -EAGAIN);
	lvsd_peers_send(&router, LVSD_MSG_ACTIVE, "states\n");
	assert_int_equal(next_message(&standby, &text), LVSD_MSG_ACTIVE);
	assert_string_equal(clu_buf_text(&text), "states\n");

	lvsd_peers_close(&router);
	lvsd_peers_close(&standby);
	json_decref(settings);
	clu_buf_free(&text);
	close(user);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_states_count_from_a_router_and_not_from_a_user) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
