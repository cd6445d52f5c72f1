/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_watchdog.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "clu_store.h"
#include "fenced_ask.h"
#include "fenced_core.h"

#define IPMI_ACTION "/sys/module/ipmi_watchdog/parameters/action"

static int dog = -1;
static int last_feeding; /* 0 or a negative errno */

static void disarm(void)
{
	int option = WDIOS_DISABLECARD;

	last_feeding = 0;
	if (dog < 0)
		return;
	if (ioctl(dog, WDIOC_SETOPTIONS, &option) < 0 && errno == EBUSY)
		clu_log(CLU_CRIT, "the watchdog cannot be stopped, and resets this node; load its driver with nowayout=0");
	(void)!write(dog, "V", 1);
	close(dog);
	dog = -1;
}

static bool is_driver(const struct watchdog_info *info, const char *identity)
{
	return !strncmp((const char *)info->identity, identity, sizeof(info->identity));
}

static bool ipmi_ends_the_machine(void)
{
	struct clu_buf action = CLU_BUF_INIT;
	bool ends = clu_store_read(IPMI_ACTION, 64, &action) == 0 && strncmp(clu_buf_text(&action), "none", 4) != 0;

	clu_buf_free(&action);
	return ends;
}

/*
 * What counts is what the driver reports, not what it was asked for. Returns 0, FDOM_ARMED_SLOW or a negative errno.
 *
 * ipmi_watchdog obeys the magic close without reporting it, and starts its timer only with the first feeding. Some boards under
 * iTCO_wdt reset when the timer has run out twice, and the driver cannot tell which.
 */
static int verify(int timeout_s, char *why, size_t size)
{
	struct watchdog_info info = { 0 };
	int has_s = timeout_s;

	if (ioctl(dog, WDIOC_GETSUPPORT, &info) < 0) {
		snprintf(why, size, "it is no watchdog; correct the device in cluster.conf");
		close(dog);
		dog = -1;
		return -ENOTTY;
	}
	(void)ioctl(dog, WDIOC_SETTIMEOUT, &has_s);
	if (ioctl(dog, WDIOC_GETTIMEOUT, &has_s) < 0 || has_s <= 0)
		snprintf(why, size, "its driver reports no time-out; use another watchdog");
	else if (has_s != timeout_s)
		snprintf(why, size, "its driver has a time-out of %d s, not %d s; write timeout=\"%d\" in cluster.conf", has_s,
			timeout_s, has_s);
	else if (!(info.options & WDIOF_MAGICCLOSE) && !is_driver(&info, "IPMI"))
		snprintf(why, size, "its driver stops when fenced dies; use another watchdog");
	else if (info.options & WDIOF_ALARMONLY)
		snprintf(why, size, "it raises an alarm, and resets nothing; use another watchdog");
	else if (is_driver(&info, "IPMI") && !ipmi_ends_the_machine())
		snprintf(why, size, "ipmi_watchdog is not known to reset the machine; load it with action=reset");
	else if (ioctl(dog, WDIOC_KEEPALIVE, 0) < 0)
		snprintf(why, size, "its timer does not start (%s); use another watchdog", strerror(errno));
	else
		return is_driver(&info, "iTCO_wdt") ? FDOM_ARMED_SLOW : 0;
	disarm();
	return -EINVAL;
}

static void arm(struct clu_shell *s, const char *device, int timeout_s)
{
	struct clu_device said = { .what = FDOM_DEVICE_ARM };
	char why[200] = "";

	dog = open(device, O_WRONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	said.result = dog < 0 ? -errno : verify(timeout_s, why, sizeof(why));
	if (said.result < 0 && !*why)
		snprintf(why, sizeof(why), "%s; %s", strerror(-said.result),
			said.result == -EBUSY ? "end the program that has it, such as systemd with RuntimeWatchdogSec" : "load the machine's watchdog driver, or softdog");
	/* Paging must not delay a feeding. */
	if (said.result >= 0 && mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) < 0)
		clu_log(CLU_WARNING, "fenced cannot lock its memory (%s): swapping may reset this node", strerror(errno));
	said.data = why;
	said.len = strlen(why);
	clu_shell_device_said(s, &said);
}

static void feed(struct clu_shell *s)
{
	struct clu_device said = { .what = FDOM_DEVICE_FEED };

	said.result = ioctl(dog, WDIOC_KEEPALIVE, 0) < 0 ? -errno : 0;
	if (said.result == last_feeding)
		return;
	last_feeding = said.result;
	clu_shell_device_said(s, &said);
}

void fenced_watchdog_act(struct clu_shell *s, uint32_t what, uint64_t id, const void *data)
{
	if (what == FDOM_DEVICE_ARM)
		arm(s, data, (int)(id / 1000));
	else if (what == FDOM_DEVICE_DISARM)
		disarm();
	/* The core's clock was read before its step, and a stall may lie in between. */
	else if (what == FDOM_DEVICE_FEED && fenced_ask_now_ms() < id)
		feed(s);
}

const char *fenced_watchdog_reset_file(void)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/fenced.reset", clu_path(CLU_PATH_STATE));
	return path;
}

void fenced_watchdog_report_reset(void)
{
	struct clu_buf reason = CLU_BUF_INIT;

	if (clu_store_read(fenced_watchdog_reset_file(), 4096, &reason) == 0 && reason.len)
		clu_log(CLU_WARNING, "the watchdog has reset this node: %s", clu_buf_text(&reason));
	(void)unlink(fenced_watchdog_reset_file());
	clu_buf_free(&reason);
}
