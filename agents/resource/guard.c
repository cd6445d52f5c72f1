/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-guard take|drop|check SERVICE: the guard lock of a service, for the agent "service". The lock is persistent, so it
 * needs no process: dlmd keeps it as an orphan until it is dropped, or until this node is fenced.
 */
#include "config.h"

#include <sys/types.h>

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "libdlm.h"

#define SPACE "rgmanager"
#define WAIT_CS 1000 /* the former owner's drop, or the recovery after its fencing, may still be under way */
#define ANSWER_MS 30000

static struct dlm_lksb lksb;

static void completed(void *arg)
{
}

/* 0 or an errno, as all below. */
static int request(dlm_lshandle_t space, const char *name, uint32_t flags)
{
	struct pollfd p = { .fd = dlm_ls_get_fd(space), .events = POLLIN };
	uint64_t timeout = WAIT_CS;

	if (dlm_ls_lockx(space, LKM_EXMODE, &lksb, flags, name, (unsigned)strlen(name), 0, completed, NULL, NULL, NULL,
		    &timeout) < 0)
		return errno;
	while (lksb.sb_status == EINPROG) {
		if (poll(&p, 1, ANSWER_MS) == 0)
			return ETIMEDOUT;
		if (dlm_dispatch(p.fd) < 0)
			return errno;
	}
	return lksb.sb_status;
}

static int take(const char *name)
{
	dlm_lshandle_t space = dlm_open_lockspace(SPACE);
	int error;

	if (!space && errno == ENOENT)
		space = dlm_create_lockspace(SPACE, 0600);
	if (!space)
		return errno;
	error = request(space, name, LKF_ORPHAN | LKF_PERSISTENT);
	if (error == ENOENT)
		error = request(space, name, LKF_PERSISTENT | LKF_TIMEOUT);
	dlm_close_lockspace(space);
	return error;
}

/* Adopted without LKF_PERSISTENT, the lock ends with the handle. An unlock would wait for quorum, and a stop must not. */
static int drop(const char *name)
{
	dlm_lshandle_t space = dlm_open_lockspace(SPACE);
	int error = space ? request(space, name, LKF_ORPHAN) : errno;

	if (space)
		dlm_close_lockspace(space);
	return error == ENOENT || error == EUNATCH ? 0 : error;
}

/* Only a missing dlmd counts. */
static int check(void)
{
	dlm_lshandle_t space = dlm_open_lockspace(SPACE);

	if (space)
		dlm_close_lockspace(space);
	return !space && errno == EUNATCH ? EUNATCH : 0;
}

int main(int argc, char **argv)
{
	const char *verb = argc == 3 ? argv[1] : "";
	int taking = !strcmp(verb, "take"), error;

	if (taking) {
		error = take(argv[2]);
	} else if (!strcmp(verb, "drop")) {
		error = drop(argv[2]);
	} else if (!strcmp(verb, "check")) {
		error = check();
	} else {
		fputs("usage: hawser-guard take|drop|check SERVICE\n", stderr);
		return 2;
	}
	if (error == EUNATCH)
		fputs("the guard lock needs dlmd, which does not run on this node: systemctl start dlmd\n", stderr);
	else if (error == ETIMEDOUT && taking)
		fprintf(stderr, "the guard lock is not free; see who has it: dlm_tool holders " SPACE " %s\n", argv[2]);
	else if (error)
		fprintf(stderr, "cannot %s the guard lock: %s; see dlm_tool why\n", argv[1], strerror(error));
	return error != 0;
}
