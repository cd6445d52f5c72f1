/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tools' requests to a busy lvsd. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lvsd_status.h"

static void __attribute__((noreturn)) be_slow_daemon(int listener)
{
	int fd = accept(listener, NULL, NULL);
	char request[64];

	if (read(fd, request, sizeof(request)) > 0 && send(fd, " ", 1, MSG_NOSIGNAL) == 1) {
		(void)poll(NULL, 0, LVSD_CLIENT_MS + 200);
		(void)send(fd, "{}", 2, MSG_NOSIGNAL);
	}
	_exit(1);
}

static int ask(void (*be_daemon)(int listener), json_t *request, unsigned limit_ms)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	char dir[] = "/tmp/test_lvsd_ask.XXXXXX";
	int listener = socket(AF_UNIX, SOCK_STREAM, 0), r;
	json_t *answer = NULL;
	pid_t pid;

	assert_non_null(mkdtemp(dir));
	assert_int_equal(setenv("HAWSER_RUN_DIR", dir, 1), 0);
	snprintf(at.sun_path, sizeof(at.sun_path), "%s/lvsd-lvs.sock", dir);
	assert_int_equal(bind(listener, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(listener, 4), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (!pid)
		be_daemon(listener);
	r = lvsd_ask_json("lvs", request, limit_ms, &answer);
	json_decref(answer);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	close(listener);
	unlink(at.sun_path);
	rmdir(dir);
	return r;
}

static void test_acknowledged_request_gets_more_time(void **state)
{
	assert_int_equal(ask(be_slow_daemon, json_pack("{s:s}", "request", "status"), LVSD_CLIENT_MS), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_acknowledged_request_gets_more_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
