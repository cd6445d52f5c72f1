/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which watchdog drivers fenced accepts. The linker sends its ioctls to a model of the driver. */
#include "config.h"

#include <errno.h>
#include <linux/watchdog.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "clu_buf.h"
#include "fenced_core.h"
#include "fenced_watchdog.h"

static struct driver {
	const char *identity;
	unsigned options;
	const char *action; /* of ipmi_watchdog; NULL: unreadable */
	bool broken; /* a feeding fails */
	int result;
	const char *why;
} driver;
static bool running;
static int timeout_s, result;
static char why[256];

int __wrap_ioctl(int fd, unsigned long request, void *arg);
int __wrap_ioctl(int fd, unsigned long request, void *arg)
{
	struct watchdog_info *info = arg;

	errno = EIO;
	if (request == WDIOC_GETSUPPORT) {
		info->options = driver.options;
		snprintf((char *)info->identity, sizeof(info->identity), "%s", driver.identity);
	} else if (request == WDIOC_SETTIMEOUT) {
		timeout_s = *(int *)arg;
	} else if (request == WDIOC_GETTIMEOUT) {
		*(int *)arg = timeout_s;
	} else {
		running = request == WDIOC_KEEPALIVE && !driver.broken;
	}
	return request == WDIOC_KEEPALIVE && driver.broken ? -1 : 0;
}

int __wrap_clu_store_read(const char *path, size_t max, struct clu_buf *ret);
int __wrap_clu_store_read(const char *path, size_t max, struct clu_buf *ret)
{
	if (!driver.action)
		return -ENOENT;
	clu_buf_str(ret, driver.action);
	return 0;
}

int __wrap_mlockall(int flags);
int __wrap_mlockall(int flags)
{
	return 0;
}

void clu_shell_device_said(struct clu_shell *s, const struct clu_device *said)
{
	result = said->result;
	snprintf(why, sizeof(why), "%.*s", (int)said->len, said->len ? (const char *)said->data : "");
}

static void test_drivers(void **state)
{
	static const struct driver rows[] = {
		{ "Software Watchdog", WDIOF_MAGICCLOSE, NULL, false, 0, "" },
		{ "iTCO_wdt", WDIOF_MAGICCLOSE, NULL, false, FDOM_ARMED_SLOW, "" },
		{ "IPMI", 0, "reset\n", false, 0, "" },
		{ "IPMI", WDIOF_SETTIMEOUT, "power_cycle\n", false, 0, "" },
		{ "IPMI", 0, "none\n", false, -EINVAL, "action=reset" },
		{ "IPMI", 0, NULL, false, -EINVAL, "action=reset" },
		{ "IPMI", 0, "reset\n", true, -EINVAL, "does not start" },
		{ "other", WDIOF_SETTIMEOUT, "reset\n", false, -EINVAL, "stops when fenced dies" },
		{ "other", WDIOF_MAGICCLOSE | WDIOF_ALARMONLY, NULL, false, -EINVAL, "resets nothing" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		driver = rows[i];
		fenced_watchdog_act(NULL, FDOM_DEVICE_ARM, 5000, "/dev/null");
		assert_int_equal(result, driver.result);
		assert_non_null(strstr(why, driver.why));
		assert_int_equal(running, driver.result >= 0);
		fenced_watchdog_act(NULL, FDOM_DEVICE_DISARM, 0, NULL);
		assert_false(running);
	}
}

static void test_a_refused_feeding_is_reported(void **state)
{
	driver = (struct driver){ .identity = "IPMI", .action = "reset\n" };
	fenced_watchdog_act(NULL, FDOM_DEVICE_ARM, 5000, "/dev/null");
	for (int broken = 1; broken >= 0; broken--) {
		driver.broken = broken;
		fenced_watchdog_act(NULL, FDOM_DEVICE_FEED, UINT64_MAX, NULL);
		assert_int_equal(result, broken ? -EIO : 0);
	}
	fenced_watchdog_act(NULL, FDOM_DEVICE_DISARM, 0, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_drivers),
		cmocka_unit_test(test_a_refused_feeding_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
