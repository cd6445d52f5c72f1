/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlm_tool why, on a copy of what sysfs has for GFS2 on a logical volume on an import. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "dlm_gfs2_tool.h"

static char sysfs[] = "/tmp/test_dlm_gfs2.XXXXXX";
static Hawser__FencedNews news = { .quorate = true };
static const struct dlm_gfs2_facts facts = { sysfs, &news, sysfs };

static int sh(const char *script)
{
	char command[1024];

	snprintf(command, sizeof(command), "set -e; cd %s; fs=fs/gfs2/shop:www; %s", sysfs, script);
	return system(command);
}

static int set_up(void **state)
{
	return !mkdtemp(sysfs) ||
	       sh("mkdir -p $fs/lock_module dev/block dm-0/slaves dm-0/dm nbd3/nbd3p1 kernel/debug/gfs2/shop:www;"
		  "echo 253:0 >$fs/id; ln -s ../../dm-0 dev/block/253:0; ln -s ../../nbd3/nbd3p1 dm-0/slaves;"
		  "echo 1 >nbd3/nbd3p1/partition");
}

static int tear_down(void **state)
{
	return sh("rm -r \"$PWD\"");
}

static bool says_after(const char *script, const char *words)
{
	char text[4096] = "";
	FILE *f = fmemopen(text, sizeof(text), "w");

	assert_int_equal(sh(script), 0);
	assert_true(dlm_gfs2_why(f, &facts, "www"));
	fclose(f);
	return strstr(text, words);
}

static void state_of_the_file_system(void **state)
{
	static Hawser__FencedVictim victim = { .name = (char *)"n2" }, *victims = &victim;

	assert_false(dlm_gfs2_why(stdout, &facts, "ww"));
	assert_true(says_after(":", "waits for no recovery"));
	assert_true(says_after("echo 1 >$fs/freeze", "fsfreeze -u"));
	assert_true(says_after("echo 1 >$fs/lock_module/block", "replay of a journal"));
	news = (Hawser__FencedNews){ .n_victims = 1, .victims = &victims };
	assert_true(says_after(":", "for quorum") && says_after(":", "until n2 is fenced"));
	assert_true(says_after("echo 1 >$fs/withdraw", "has withdrawn"));
}

static void devices_below_it(void **state)
{
	assert_false(says_after("mkdir gnbd; printf '%s\\n' server=n1 index=3 state=normal >gnbd/data", "import"));
	assert_true(says_after("sed -i s/normal/reconnecting/ gnbd/data",
		"import data from n1 is in the state \"reconnecting\": see that the server runs"));
	assert_true(says_after("echo '  1  2' >nbd3/inflight", "3 requests are at its disk nbd3"));
	assert_true(says_after("echo 1 >dm-0/dm/suspended", "dm-0 is suspended"));
}

static void processes_that_wait(void **state)
{
	assert_true(says_after("printf '%s\\n' 'G:  s:SH n:2/1f f:lq t:EX' ' H: s:SH f:H e:0 p:7 [cat] gfs2_open'"
			       " ' H: s:EX f:W e:0 p:8 [dd] gfs2_write' >kernel/debug/gfs2/shop:www/glocks",
		"process 8 (dd) waits for the lock of inode 31"));
	assert_false(says_after(":", "process 7"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(state_of_the_file_system),
		cmocka_unit_test(devices_below_it),
		cmocka_unit_test(processes_that_wait),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
