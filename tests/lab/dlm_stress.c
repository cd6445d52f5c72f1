/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dlm_stress PROCESSES SEED: takes and gives back locks for ever. While a process has a lock it prints lines
 *
 *   RESOURCE MODE GRANTED NOW VALUE
 *
 * with times in nanoseconds of the one clock of all lab nodes. VALUE is what the value block had, -1 for an invalid one. The
 * holder of an exclusive lock writes its GRANTED there.
 */
#include <sys/types.h>

#include <err.h>
#include <libdlm.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define RESOURCES 8
#define TICK_US 20000
#define LONG_TICKS 250 /* outlasts a fencing, so that a grant before the fencing would overlap */

static long long now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static void hold(dlm_lshandle_t space, char resource, unsigned mode, int ticks)
{
	long long block[DLM_LVB_LEN / sizeof(long long)] = { 0 }, granted;
	struct dlm_lksb k = { .sb_lvbptr = (char *)block };

	if (dlm_ls_lock_wait(space, mode, &k, LKF_VALBLK, &resource, 1, 0, NULL, NULL, NULL) < 0)
		err(1, "lock");
	granted = now_ns();
	for (int i = 0; i <= ticks; i++) {
		if (i)
			usleep(TICK_US);
		dprintf(1, "%c %s %lld %lld %lld\n", resource, mode == LKM_EXMODE ? "EX" : "PR", granted, now_ns(),
			k.sb_flags & DLM_SBF_VALNOTVALID ? -1 : block[0]);
	}
	block[0] = granted;
	if (dlm_ls_unlock_wait(space, k.sb_lkid, LKF_VALBLK, &k) < 0)
		err(1, "unlock");
}

int main(int argc, char **argv)
{
	dlm_lshandle_t space;
	int number;

	if (argc != 3)
		errx(2, "usage: dlm_stress PROCESSES SEED");
	for (number = atoi(argv[1]) - 1; number > 0; number--) {
		pid_t child = fork();

		if (child < 0)
			err(1, "fork");
		if (!child)
			break;
	}
	srand((unsigned)(atoi(argv[2]) * 100 + number));
	space = dlm_create_lockspace("stress", 0600);
	if (!space)
		err(1, "lock space");
	for (;;) {
		char resource = (char)('a' + rand() % RESOURCES);

		if (number < 3)
			hold(space, (char)('A' + number), LKM_EXMODE, LONG_TICKS);
		else
			hold(space, resource, rand() % 2 ? LKM_EXMODE : LKM_PRMODE, 1);
	}
}
