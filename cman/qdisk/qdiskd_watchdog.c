/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's watchdog. From the moment it is open it resets the machine unless it is fed in time, so it is never left
 * open and hungry: it is fed, with whatever time-out its driver has, or it is disarmed.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "clu_clock.h"
#include "clu_log.h"
#include "qdiskd_device.h"

#define NS_PER_MS 1000000ull
#define UNKNOWN_MS 2000 /* for a driver that does not tell its time-out: none is known with a shorter one */

struct qdiskd_watchdog {
	qb_loop_t *loop;
	char device[256]; /* "": none */
	int fd; /* -1: not open */
	uint32_t wanted_ms; /* from the last good cycle to the reset */
	uint32_t driver_ms; /* from the last feeding to the reset */
	uint64_t good_ms; /* the last good cycle */
	qb_loop_timer_handle timer;
	bool waits; /* timer is set */
};

/* Drivers round what is asked for, keep to a range, or have one time-out only: what counts is what they report. */
static void set_timeout(struct qdiskd_watchdog *w, uint32_t wanted_ms)
{
	int asked = (int)((wanted_ms + 999) / 1000), has = asked;
	int refused = ioctl(w->fd, WDIOC_SETTIMEOUT, &has) < 0 ? errno : 0, reported = 0;

	if (ioctl(w->fd, WDIOC_GETTIMEOUT, &reported) < 0 || reported <= 0)
		reported = refused ? 0 : has;
	w->wanted_ms = wanted_ms;
	w->driver_ms = reported > 0 ? (uint32_t)reported * 1000 : UNKNOWN_MS;
	if (!reported)
		clu_log(CLU_WARNING, "the watchdog %s takes no time-out (%s) and reports none: it is fed all the time, "
				     "and how soon it resets this node when qdiskd hangs is not known; see the manual "
				     "of its driver",
			w->device,
			strerror(refused));
	else if (reported > asked)
		clu_log(CLU_WARNING, "the watchdog %s has a time-out of %d s, not the %d s of interval x tko%s%s: when "
				     "qdiskd hangs, this node is reset %d s after the others take it for dead; load its "
				     "driver with a shorter time-out, or raise quorumd/@tko",
			w->device, reported, asked, refused ? ", and refuses another one: " : "",
			refused ? strerror(refused) : "", reported - asked);
	else if (reported < asked)
		clu_log(CLU_INFO, "the watchdog %s has a time-out of %d s, not the %d s of interval x tko: it is fed more often",
			w->device, reported, asked);
}

static void on_timer(void *data);

/* A time-out that is shorter than wanted is stretched: the watchdog is fed until only that much is left. */
static void stretch(struct qdiskd_watchdog *w)
{
	if (w->driver_ms >= w->wanted_ms || w->waits)
		return;
	w->waits = qb_loop_timer_add(w->loop, QB_LOOP_HIGH, w->driver_ms / 4 * NS_PER_MS, w, on_timer, &w->timer) == 0;
}

static void on_timer(void *data)
{
	struct qdiskd_watchdog *w = data;

	w->waits = false;
	if (w->fd < 0 || clu_clock_ms(CLOCK_MONOTONIC) > w->good_ms + w->wanted_ms - w->driver_ms)
		return;
	(void)ioctl(w->fd, WDIOC_KEEPALIVE, 0);
	stretch(w);
}

static void disarm(struct qdiskd_watchdog *w)
{
	if (w->waits)
		(void)qb_loop_timer_del(w->loop, w->timer);
	w->waits = false;
	if (w->fd < 0)
		return;
	if (write(w->fd, "V", 1) != 1)
		clu_log(CLU_CRIT, "the watchdog %s cannot be disarmed (%s): it may reset this node in %u s", w->device,
			strerror(errno), w->driver_ms / 1000);
	close(w->fd);
	w->fd = -1;
}

void qdiskd_watchdog_feed(struct qdiskd_watchdog *w, const struct qdisk_feed *f)
{
	if (strcmp(w->device, f->device) != 0) {
		disarm(w);
		snprintf(w->device, sizeof(w->device), "%s", f->device);
		w->fd = *w->device ? open(w->device, O_WRONLY | O_CLOEXEC) : -1;
		w->wanted_ms = 0;
		if (w->fd < 0 && *w->device)
			clu_log(CLU_ERR, "the watchdog %s cannot be used (%s): this node is not reset when qdiskd hangs; correct "
					 "quorumd/@watchdog_device, or end the program that has it",
				w->device, strerror(errno));
	}
	if (w->fd < 0)
		return;
	if (w->wanted_ms != f->timeout_ms)
		set_timeout(w, f->timeout_ms);
	w->good_ms = clu_clock_ms(CLOCK_MONOTONIC);
	(void)ioctl(w->fd, WDIOC_KEEPALIVE, 0);
	stretch(w);
}

struct qdiskd_watchdog *qdiskd_watchdog_new(qb_loop_t *loop)
{
	struct qdiskd_watchdog *w = calloc(1, sizeof(*w));

	if (w) {
		w->loop = loop;
		w->fd = -1;
	}
	return w;
}

void qdiskd_watchdog_free(struct qdiskd_watchdog *w)
{
	if (w)
		disarm(w);
	free(w);
}
