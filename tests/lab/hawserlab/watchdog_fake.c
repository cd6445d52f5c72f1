/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A preloaded library that lets a regular file answer the ioctls of a watchdog. The file holds the deadline, in milliseconds
 * of CLOCK_MONOTONIC, or 0 while the watchdog is stopped. lab_watchdog.py resets the node at that time.
 */
#define _GNU_SOURCE
#include <linux/watchdog.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* The magic character of a close is written at the start of the file. */
#define DEADLINE_OFFSET 8

static int seconds = 60;

static int store(int fd, uint64_t deadline_ms)
{
	return pwrite(fd, &deadline_ms, sizeof(deadline_ms), DEADLINE_OFFSET) == sizeof(deadline_ms) ? 0 : -1;
}

static int feed(int fd)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return store(fd, (uint64_t)(now.tv_sec + seconds) * 1000 + (uint64_t)now.tv_nsec / 1000000);
}

int ioctl(int fd, unsigned long request, ...)
{
	va_list arguments;
	void *argument;
	int *number;

	va_start(arguments, request);
	number = argument = va_arg(arguments, void *);
	va_end(arguments);
	if (_IOC_TYPE(request) != WATCHDOG_IOCTL_BASE)
		return (int)syscall(SYS_ioctl, fd, request, argument);
	if (request == WDIOC_GETSUPPORT) {
		*(struct watchdog_info *)argument = (struct watchdog_info){ .options = WDIOF_SETTIMEOUT | WDIOF_MAGICCLOSE };
		return 0;
	}
	if (request == WDIOC_GETTIMEOUT) {
		*number = seconds;
		return 0;
	}
	if (request == WDIOC_SETOPTIONS && *number & WDIOS_DISABLECARD)
		return store(fd, 0);
	if (request == WDIOC_SETTIMEOUT)
		seconds = *number;
	return feed(fd);
}
