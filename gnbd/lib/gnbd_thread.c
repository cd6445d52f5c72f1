/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "gnbd_thread.h"

#include <signal.h>

#define STACK_BYTES ((size_t)512 * 1024)

int gnbd_thread_start(void *(*run)(void *), void *data, pthread_t *ret)
{
	pthread_attr_t attr;
	pthread_t detached;
	sigset_t all;
	int r;

	sigfillset(&all);
	(void)pthread_attr_init(&attr);
	if (!ret) {
		(void)pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
		(void)pthread_attr_setstacksize(&attr, STACK_BYTES);
	}
	r = pthread_attr_setsigmask_np(&attr, &all);
	if (!r)
		r = pthread_create(ret ? ret : &detached, &attr, run, data);
	(void)pthread_attr_destroy(&attr);
	return -r;
}
