/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lock and unlock, as fast as it goes, through libdlm_lt: ours or the distribution's, whichever is linked.
 *
 *   dlm_load SPACE RESOURCE FLIGHT SECONDS [MODE]   FLIGHT pairs at once, each on a resource of its own
 *   dlm_load SPACE hold COUNT [PREFIX]              take COUNT null locks, say so, and keep them until stdin ends
 *
 * Prints one JSON object. With FLIGHT 1 each call waits for its end, as lvmlockd does.
 */
#include <sys/types.h>

#include <errno.h>
#include <libdlm.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define MAX_FLIGHT 1024

static dlm_lshandle_t space;
static unsigned long pairs, failed;
static double stop_at; /* dlm_dispatch() need not come back while callbacks ask for more */
static int stop, under_way;

struct slot {
	struct dlm_lksb lksb;
	char name[32];
	int locked;
};

static double now(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return (double)ts.tv_sec + (double)ts.tv_nsec / 1e9;
}

static void on_done(void *arg);

static void ask(struct slot *s)
{
	s->locked = 0;
	if (dlm_ls_lock(space, LKM_EXMODE, &s->lksb, 0, s->name, (unsigned)strlen(s->name), 0, on_done, s, NULL, NULL) < 0)
		failed++;
	else
		under_way++;
}

static void on_held(void *arg)
{
	(void)arg;
}

static void on_done(void *arg)
{
	struct slot *s = arg;

	if (!s->locked && s->lksb.sb_status == 0) {
		s->locked = 1;
		if (dlm_ls_unlock(space, s->lksb.sb_lkid, 0, &s->lksb, s) < 0)
			failed++;
		return;
	}
	under_way--;
	if (s->lksb.sb_status == EUNLOCK)
		pairs++;
	else
		failed++;
	if (!stop && (pairs + failed) % 64 == 0)
		stop = now() >= stop_at;
	if (!stop)
		ask(s);
}

static void one_at_a_time(const char *name, double seconds, int mode)
{
	struct dlm_lksb k;
	double end = now() + seconds;

	memset(&k, 0, sizeof(k));
	while (now() < end) {
		if (dlm_ls_lock_wait(space, (uint32_t)mode, &k, 0, name, (unsigned)strlen(name), 0, NULL, NULL, NULL) < 0 ||
			dlm_ls_unlock_wait(space, k.sb_lkid, 0, &k) < 0)
			failed++;
		else
			pairs++;
	}
}

static void many(const char *name, int flight, double seconds)
{
	static struct slot slots[MAX_FLIGHT];
	struct pollfd p = { .fd = dlm_ls_get_fd(space), .events = POLLIN };

	stop_at = now() + seconds;
	for (int i = 0; i < flight; i++) {
		snprintf(slots[i].name, sizeof(slots[i].name), "%s-%d", name, i);
		ask(&slots[i]);
	}
	while (now() < stop_at && poll(&p, 1, 1000) >= 0)
		dlm_dispatch(p.fd);
	stop = 1;
	for (int i = 0; i < 1000 && under_way && poll(&p, 1, 1000) > 0; i++)
		dlm_dispatch(p.fd);
}

static int hold(unsigned long count, const char *prefix)
{
	struct dlm_lksb *k = calloc(count, sizeof(*k));
	struct pollfd p = { .fd = dlm_ls_get_fd(space), .events = POLLIN };
	double began = now();
	char name[32], c;

	for (unsigned long i = 0; k && i < count; i++) {
		snprintf(name, sizeof(name), "%s-%lu", prefix, i);
		if (dlm_ls_lock(space, LKM_NLMODE, &k[i], 0, name, (unsigned)strlen(name), 0, on_held, &k[i], NULL, NULL) < 0)
			return 1;
		if (i % 256 == 255)
			dlm_dispatch(p.fd);
	}
	for (unsigned long i = 0; k && i < count; i++)
		while (k[i].sb_status == EINPROG && poll(&p, 1, 1000) >= 0)
			dlm_dispatch(p.fd);
	printf("{\"locks\": %lu, \"seconds\": %.3f}\n", count, now() - began);
	fflush(stdout);
	while (read(0, &c, 1) > 0)
		;
	return 0;
}

int main(int argc, char **argv)
{
	double began, seconds;
	int flight;

	if (argc < 4)
		return 2;
	space = dlm_open_lockspace(argv[1]);
	if (!space)
		space = dlm_create_lockspace(argv[1], 0600);
	if (!space) {
		fprintf(stderr, "dlm_load: the lock space cannot be joined: %s\n", strerror(errno));
		return 1;
	}
	if (!strcmp(argv[2], "hold"))
		return hold(strtoul(argv[3], NULL, 10), argc > 4 ? argv[4] : "lock");
	flight = atoi(argv[3]);
	seconds = argc > 4 ? atof(argv[4]) : 1;
	began = now();
	if (flight <= 1)
		one_at_a_time(argv[2], seconds, argc > 5 ? atoi(argv[5]) : LKM_EXMODE);
	else
		many(argv[2], flight > MAX_FLIGHT ? MAX_FLIGHT : flight, seconds);
	seconds = now() - began;
	printf("{\"flight\": %d, \"pairs\": %lu, \"failed\": %lu, \"pairs_per_s\": %.0f, \"us_per_pair\": %.2f}\n", flight,
		pairs, failed, (double)pairs / seconds, pairs ? seconds * 1e6 / (double)pairs : 0.0);
	return failed != 0;
}
