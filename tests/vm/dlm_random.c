/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dlm_random FIRST_SEED SEEDS CALLS: random calls of libdlm on one node, and what each one brings about. Two lock managers
 * behave alike if they print the same. What libdlm(3) lists as different is left out.
 */
#include <sys/types.h>

#include <err.h>
#include <errno.h>
#include <libdlm.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOCKS 5
#define PICK(list) (list)[(size_t)rand() % (sizeof(list) / sizeof((list)[0]))]

static struct lock {
	struct dlm_lksb k;
	char value[DLM_LVB_LEN];
	int mode, asked; /* -1: none */
	unsigned flags;
	bool open, blocks;
	char heard[64];
} locks[LOCKS];
static dlm_lshandle_t space;
static char name[16];
static bool overtaking; /* this history uses LKF_NOORDER, and does not print blocking callbacks */

static void completed(void *arg)
{
	struct lock *l = arg;
	int status = l->k.sb_status;

	snprintf(l->heard, sizeof(l->heard), "status %x flags %d value %d", (unsigned)status, l->k.sb_flags,
		!status && l->flags & LKF_VALBLK ? l->value[0] : 0);
	if (l->k.sb_flags & DLM_SBF_DEMOTED)
		l->mode = LKM_NLMODE;
	if (!status && l->k.sb_flags & DLM_SBF_ALTMODE)
		l->mode = l->flags & LKF_ALTPR ? LKM_PRMODE : LKM_CWMODE;
	else if (!status)
		l->mode = l->asked;
	else if (status == EUNLOCK)
		l->mode = -1;
	l->open = false;
}

static void blocks(void *arg)
{
	((struct lock *)arg)->blocks = !overtaking;
}

/* Callbacks keep their order, so all earlier ones have come when a lock on another name has ended. */
static void print_callbacks(void)
{
	struct dlm_lksb k = { 0 };

	if (dlm_ls_lock_wait(space, LKM_NLMODE, &k, 0, "", 1, 0, NULL, NULL, NULL) < 0 ||
		dlm_ls_unlock_wait(space, k.sb_lkid, 0, &k) < 0)
		err(1, "barrier");
	for (struct lock *l = locks; l < locks + LOCKS; l++) {
		if (l->heard[0] || l->blocks)
			printf("; %d: %s%s", (int)(l - locks), l->heard, l->blocks ? " blocks" : "");
		l->heard[0] = '\0';
		l->blocks = false;
	}
	putchar('\n');
}

static void request(struct lock *l, unsigned flags)
{
	int mode = rand() % 6;

	flags |= rand() % 2 ? LKF_VALBLK : 0;
	flags &= overtaking ? ~0u : ~(unsigned)LKF_NOORDER;
	l->value[0] = (char)(1 + rand() % 100);
	l->k.sb_lvbptr = l->value;
	l->open = !dlm_ls_lock(space, (unsigned)mode, &l->k, flags, name, (unsigned)strlen(name), 0, completed, l, blocks, NULL);
	printf("%d: %d to %d flags %x: errno %d", (int)(l - locks), l->mode, mode, flags, l->open ? 0 : errno);
	if (l->open) {
		l->asked = mode;
		l->flags = flags;
	}
}

/* The value block has been written, and one lock keeps it. */
static void keep_value(void)
{
	static char value[DLM_LVB_LEN] = { 111 };
	static struct dlm_lksb k = { .sb_lvbptr = value };

	if (dlm_ls_lock_wait(space, LKM_EXMODE, &k, 0, name, (unsigned)strlen(name), 0, NULL, NULL, NULL) < 0 ||
		dlm_ls_lock_wait(space, LKM_NLMODE, &k, LKF_CONVERT | LKF_VALBLK, NULL, 0, 0, NULL, NULL, NULL) < 0)
		err(1, "first value");
}

static void unlock(struct lock *l, unsigned flags)
{
	int r = dlm_ls_unlock(space, l->k.sb_lkid, flags, &l->k, NULL);

	printf("%d: unlock flags %x: errno %d", (int)(l - locks), flags, r ? errno : 0);
}

static void call(struct lock *l)
{
	static const unsigned new_flags[] = { 0, 0, 0, LKF_NOQUEUE, LKF_NOQUEUE | LKF_NOQUEUEBAST, LKF_NOORDER, LKF_HEADQUE,
		LKF_EXPEDITE, LKF_ALTPR, LKF_ALTCW };
	static const unsigned convert_flags[] = { 0, 0, 0, LKF_NOQUEUE, LKF_NOQUEUE | LKF_NOQUEUEBAST, LKF_CONVDEADLK,
		LKF_QUECVT, LKF_IVVALBLK };
	static const unsigned open_flags[] = { 0, LKF_CANCEL, LKF_CANCEL, LKF_FORCEUNLOCK };
	bool would_write = l->mode >= LKM_PWMODE && l->flags & LKF_VALBLK;

	if (l->open && l->flags & LKF_CONVDEADLK)
		printf("%d: waits", (int)(l - locks));
	else if (l->open)
		unlock(l, would_write ? LKF_CANCEL : PICK(open_flags));
	else if (l->mode < 0)
		request(l, PICK(new_flags));
	else if (would_write || rand() % 3)
		request(l, LKF_CONVERT | PICK(convert_flags));
	else
		unlock(l, 0);
}

int main(int argc, char **argv)
{
	dlm_lshandle_t keeper;

	if (argc != 4)
		errx(2, "usage: dlm_random FIRST_SEED SEEDS CALLS");
	keeper = dlm_create_lockspace("random", 0600);
	for (int seed = atoi(argv[1]); seed < atoi(argv[1]) + atoi(argv[2]); seed++) {
		space = dlm_open_lockspace("random");
		if (!space)
			err(1, "lock space");
		srand((unsigned)seed);
		snprintf(name, sizeof(name), "r%d", seed);
		printf("seed %d\n", seed);
		overtaking = seed % 4 == 0;
		keep_value();
		for (int i = 0; i < LOCKS; i++)
			locks[i] = (struct lock){ .mode = -1 };
		for (int i = 0; i < atoi(argv[3]); i++) {
			call(&locks[rand() % LOCKS]);
			print_callbacks();
		}
		dlm_close_lockspace(space);
	}
	return dlm_release_lockspace("random", keeper, 1) < 0;
}
