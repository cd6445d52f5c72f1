/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into corosync, between it and two functions of libqb. corosync arms a timer at each change of its membership state,
 * in the thread that also serves cmap. So the state is unchanged as long as that thread has armed none.
 *
 * Both keys are other names of corosync's own key. cmap stores a new value under the name of the item that it has looked up.
 */
#include "config.h"

#include "cman_gather_preload.h"

#include <dlfcn.h>
#include <string.h>
#include <time.h>

#include <qb/qbloop.h>
#include <qb/qbmap.h>

static _Thread_local uint64_t mark_until_ms;

static uint64_t now_ms(void)
{
	struct timespec t = { 0 };

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

int32_t qb_loop_timer_add(qb_loop_t *loop, enum qb_loop_priority priority, uint64_t ns, void *data,
	qb_loop_timer_dispatch_fn fire, qb_loop_timer_handle *ret)
{
	static _Thread_local __typeof__(qb_loop_timer_add) *add;

	if (!add)
		add = dlsym(RTLD_NEXT, "qb_loop_timer_add");
	mark_until_ms = 0;
	return add(loop, priority, ns, data, fire, ret);
}

void *qb_map_get(qb_map_t *map, const char *key)
{
	static _Thread_local __typeof__(qb_map_get) *get;

	if (!get)
		get = dlsym(RTLD_NEXT, "qb_map_get");
	if (key && !strcmp(key, CMAN_GATHER_MARK_KEY)) {
		mark_until_ms = now_ms() + CMAN_GATHER_MARK_MS;
		key = CMAN_GATHER_KEY;
	} else if (key && !strcmp(key, CMAN_GATHER_GUARDED_KEY)) {
		key = now_ms() < mark_until_ms ? CMAN_GATHER_KEY : key;
		mark_until_ms = 0;
	}
	return get(map, key);
}
