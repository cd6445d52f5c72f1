/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tools' requests to an lvsd of an older release. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lvsd_status.h"

/* It knows none of the new requests, and hangs up on one that fills its buffer. */
static void __attribute__((noreturn)) be_old_daemon(int listener)
{
	static const char unknown[] = "{\"error\":\"unknown request\"}";

	for (int fd; (fd = accept(listener, NULL, NULL)) >= 0; close(fd)) {
		char request[64] = "";

		if (read(fd, request, sizeof(request) - 1) > 0 && strchr(request, '\n'))
			(void)send(fd, unknown, strlen(unknown), MSG_NOSIGNAL);
	}
	_exit(1);
}

static void test_long_request_finds_the_daemon_too_old(void **state)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	char dir[] = "/tmp/test_lvsd_ask.XXXXXX";
	int listener = socket(AF_UNIX, SOCK_STREAM, 0), r;
	json_t *answer;
	pid_t pid;

	assert_non_null(mkdtemp(dir));
	assert_int_equal(setenv("HAWSER_RUN_DIR", dir, 1), 0);
	snprintf(at.sun_path, sizeof(at.sun_path), "%s/lvsd-lvs.sock", dir);
	assert_int_equal(bind(listener, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(listener, 4), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (!pid)
		be_old_daemon(listener);
	r = lvsd_ask_json("lvs", json_pack("{s:s, s:s}", "request", "dry-run", "file", "/etc/sysconfig/ha/another-folder/lvs.cf"),
		60000, &answer);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	close(listener);
	unlink(at.sun_path);
	rmdir(dir);
	assert_int_equal(r, -EPROTONOSUPPORT);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_long_request_finds_the_daemon_too_old) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
