/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What programs see of libdlm on one node. Each scene prints one line, which is the same with dlmd and with the kernel's lock
 * manager: dlm_api.expect. A scene runs in a process and on a resource of its own.
 */
#define _REENTRANT
#include <sys/types.h>

#include <err.h>
#include <errno.h>
#include <libdlm.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SPACE "api"
#define SCENE_SECONDS 60
#define UNTIL(condition)     \
	while (!(condition)) \
	usleep(1000)

struct lock {
	struct dlm_lksb k;
	atomic_int completions, blocking;
	char value[DLM_LVB_LEN];
};

static const char *name;
static dlm_lshandle_t space;
static struct lock first, second;

static void completed(void *lock)
{
	((struct lock *)lock)->completions++;
}

static void blocks(void *lock)
{
	((struct lock *)lock)->blocking++;
}

static dlm_lshandle_t open_handle(void)
{
	dlm_lshandle_t h = dlm_open_lockspace(SPACE);

	if (!h)
		err(1, "open");
	return h;
}

static void post(dlm_lshandle_t h, struct lock *l, unsigned mode, unsigned flags)
{
	l->k.sb_lvbptr = l->value;
	l->completions = 0;
	if (dlm_ls_lock(h, mode, &l->k, flags, name, (unsigned)strlen(name), 0, completed, l, blocks, NULL) < 0)
		err(1, "lock");
}

/* For a handle without a thread. */
static int await(dlm_lshandle_t h, struct lock *l)
{
	struct pollfd p = { .fd = dlm_ls_get_fd(h), .events = POLLIN };

	while (!l->completions)
		if (poll(&p, 1, -1) < 0 || dlm_dispatch(p.fd) < 0)
			err(1, "dispatch");
	return l->k.sb_status;
}

static int take(dlm_lshandle_t h, struct lock *l, unsigned mode, unsigned flags)
{
	post(h, l, mode, flags);
	return await(h, l);
}

static const char *state_of_resource(void)
{
	dlm_lshandle_t h = open_handle();
	struct lock probe = { 0 };
	int status = take(h, &probe, LKM_EXMODE, LKF_NOQUEUE);

	dlm_close_lockspace(h);
	return status ? "held" : "free";
}

static void in_child(void (*fn)(void))
{
	pid_t pid = fork();

	if (!pid) {
		fn();
		fflush(stdout);
		_exit(0);
	}
	if (pid < 0 || waitpid(pid, NULL, 0) < 0)
		err(1, "child");
}

static void close_handle(void)
{
	dlm_close_lockspace(space);
}

static void the_last_close_frees(void)
{
	take(space, &first, LKM_EXMODE, 0);
	in_child(close_handle);
	printf("%s after a child's close", state_of_resource());
	close_handle();
	printf(", %s after the parent's", state_of_resource());
}

static void await_first(void)
{
	printf("the child gets status %d", await(space, &first));
}

static void a_child_dispatches(void)
{
	post(space, &first, LKM_EXMODE, 0);
	in_child(await_first);
	printf(", the parent's unlock returns %d", dlm_ls_unlock(space, first.k.sb_lkid, 0, &first.k, NULL));
	printf(" and ends with %x", (unsigned)await(space, &first));
}

/* Each acts when the main thread's request stands behind `first`. */
static void *unlock_first(void *arg)
{
	UNTIL(first.blocking);
	dlm_ls_unlock(space, first.k.sb_lkid, 0, &first.k, NULL);
	return arg;
}

static void *cancel_second(void *arg)
{
	UNTIL(first.blocking);
	dlm_ls_unlock(space, second.k.sb_lkid, LKF_CANCEL, &second.k, NULL);
	return arg;
}

static void wait_beside(void *(*helper)(void *))
{
	pthread_t thread;

	take(space, &second, LKM_NLMODE, 0);
	take(space, &first, LKM_EXMODE, 0);
	dlm_ls_pthread_init(space);
	pthread_create(&thread, NULL, helper, NULL);
	post(space, &second, LKM_EXMODE, LKF_CONVERT | LKF_WAIT);
	printf("status %x, %d callbacks", (unsigned)second.k.sb_status, second.completions);
	pthread_join(thread, NULL);
}

static void the_wait_flag(void)
{
	wait_beside(unlock_first);
}

static void a_wait_is_cancelled(void)
{
	wait_beside(cancel_second);
}

static void *count_under_lock(void *counter)
{
	for (int i = 0, id; i < 100; i++) {
		int before;

		if (lock_resource(name, LKM_EXMODE, 0, &id) < 0)
			err(1, "lock_resource");
		before = *(volatile int *)counter;
		sched_yield();
		*(volatile int *)counter = before + 1;
		if (unlock_resource(id) < 0)
			err(1, "unlock_resource");
	}
	return NULL;
}

static void lock_resource_has_a_thread(void)
{
	pthread_t threads[3];
	int counter = 0;

	count_under_lock(&counter);
	if (dlm_lock(LKM_NLMODE, &first.k, 0, "other", 5, 0, completed, &first, NULL, NULL) < 0)
		err(1, "dlm_lock");
	UNTIL(first.completions);
	for (int i = 0; i < 3; i++)
		pthread_create(&threads[i], NULL, count_under_lock, &counter);
	for (int i = 0; i < 3; i++)
		pthread_join(threads[i], NULL);
	printf("counted to %d", counter);
}

static void an_alternative_mode_after_a_wait(void)
{
	take(space, &first, LKM_EXMODE, 0);
	post(space, &second, LKM_PWMODE, LKF_ALTCW);
	take(space, &first, LKM_CWMODE, LKF_CONVERT);
	printf("status %d", await(space, &second));
	printf(", flags %d", second.k.sb_flags);
}

static void unread_blocking_callbacks_fold(void)
{
	dlm_lshandle_t other = open_handle();
	struct lock marker = { 0 };

	take(space, &first, LKM_CWMODE, 0);
	for (int round = 0; round < 2; round++) {
		for (int i = 0; i < 50; i++)
			take(other, &second, LKM_PRMODE, LKF_NOQUEUE | LKF_NOQUEUEBAST);
		take(space, &marker, LKM_NLMODE, 0);
		printf("%s%s", round ? ", and again " : "", !first.blocking ? "none" : first.blocking < 5 ? "few"
													  : "many");
		first.blocking = 0;
	}
}

static void a_waiting_lock_is_unlocked(void)
{
	take(space, &first, LKM_EXMODE, 0);
	post(space, &second, LKM_EXMODE, 0);
	if (dlm_ls_unlock(space, second.k.sb_lkid, 0, &second.k, NULL) < 0)
		err(1, "unlock");
	printf("status %x", (unsigned)await(space, &second));
}

static void a_purge_of_the_own_locks(void)
{
	dlm_lshandle_t other = open_handle();
	struct lock kept = { 0 };

	take(other, &kept, LKM_NLMODE, 0);
	take(space, &first, LKM_EXMODE, 0);
	first.completions = 0;
	dlm_ls_purge(space, 0, getpid());
	printf("%s", dlm_ls_unlock(space, first.k.sb_lkid, 0, &first.k, NULL) < 0 && errno == ENOENT ? "gone" : "still there");
	printf(", a new lock gets %d", take(space, &second, LKM_EXMODE, LKF_NOQUEUE));
	printf(", %d callbacks", first.completions);
	printf(", another handle's converts with %d", take(other, &kept, LKM_NLMODE, LKF_CONVERT));
}

static void leave_an_orphan(void)
{
	dlm_lshandle_t h = open_handle();

	take(h, &first, LKM_EXMODE, LKF_PERSISTENT);
	dlm_close_lockspace(h);
}

static void an_adopted_lock(void)
{
	in_child(leave_an_orphan);
	post(space, &first, LKM_EXMODE, LKF_ORPHAN);
	printf("%s", state_of_resource());
	if (dlm_ls_unlock(space, first.k.sb_lkid, 0, &first.k, NULL) < 0)
		err(1, "unlock");
	await(space, &first);
	printf(", then %s", state_of_resource());
}

static void write_and_die(void)
{
	dlm_lshandle_t h = open_handle();

	take(h, &second, LKM_PWMODE, LKF_VALBLK);
	strcpy(second.value, "last");
	take(h, &second, LKM_PWMODE, LKF_VALBLK | LKF_CONVERT);
}

static void the_value_of_a_dead_writer(void)
{
	take(space, &first, LKM_NLMODE, LKF_VALBLK);
	in_child(write_and_die);
	take(space, &first, LKM_EXMODE, LKF_VALBLK | LKF_CONVERT);
	printf("'%s' with flags %d", first.value, first.k.sb_flags);
}

static void (*scene)(void);

static void play(void)
{
	alarm(SCENE_SECONDS);
	space = open_handle();
	scene();
}

int main(void)
{
#define SCENE(fn)       \
	{               \
#fn, fn \
	}
	static const struct {
		const char *name;
		void (*fn)(void);
	} scenes[] = {
		SCENE(the_last_close_frees),
		SCENE(a_child_dispatches),
		SCENE(the_wait_flag),
		SCENE(a_wait_is_cancelled),
		SCENE(lock_resource_has_a_thread),
		SCENE(an_alternative_mode_after_a_wait),
		SCENE(unread_blocking_callbacks_fold),
		SCENE(a_waiting_lock_is_unlocked),
		SCENE(a_purge_of_the_own_locks),
		SCENE(an_adopted_lock),
		SCENE(the_value_of_a_dead_writer),
	};
	dlm_lshandle_t keeper = dlm_create_lockspace(SPACE, 0600);

	if (!keeper)
		err(1, "create");
	setvbuf(stdout, NULL, _IONBF, 0);
	for (size_t i = 0; i < sizeof(scenes) / sizeof(scenes[0]); i++) {
		name = scenes[i].name;
		scene = scenes[i].fn;
		printf("%s: ", name);
		in_child(play);
		putchar('\n');
	}
	return dlm_release_lockspace(SPACE, keeper, 1) < 0;
}
