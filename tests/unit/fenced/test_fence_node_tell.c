/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What fence_node says of the fence domain, over canned answers of fenced. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "fence_node_tell.h"
#include "fenced_ask.h"

static int connects, confirms; /* 0 or negative errno */
static uint32_t connect_ms, confirm_ms;

int clu_client_connect(const char *daemon, uint32_t deadline_ms, size_t max_msg, struct clu_client **ret)
{
	connect_ms = deadline_ms;
	return connects;
}

struct clu_client *clu_client_close(struct clu_client *c)
{
	return NULL;
}

void clu_client_explain(const char *daemon, int error, struct clu_buf *ret)
{
	clu_buf_printf(ret, "%s: %s", daemon, strerror(-error));
}

int fenced_ask_request(struct clu_client *c, const Hawser__FencedRequest *q, uint32_t deadline_ms,
	Hawser__FencedNews **ret, struct clu_buf *errs)
{
	assert_string_equal(q->verb, "external");
	assert_string_equal(q->node, "n2");
	assert_int_equal(q->at_ms, 7);
	assert_string_equal(q->power, "bmc2");
	confirm_ms = deadline_ms;
	if (confirms)
		clu_client_explain("fenced", confirms, errs);
	return confirms;
}

int clu_client_post(struct clu_client *c, const void *req, size_t len, uint64_t *ret_tag)
{
	return -EPIPE;
}

int clu_client_subscribe(struct clu_client *c, uint32_t deadline_ms)
{
	return 0;
}

int clu_client_next(struct clu_client *c, uint32_t deadline_ms, struct clu_buf *ret)
{
	return -ETIMEDOUT;
}

uint64_t fenced_ask_now_ms(void)
{
	return 0;
}

int fenced_ask_on(struct clu_client *c, const char *verb, const char *node, uint32_t nodeid, uint32_t deadline_ms,
	Hawser__FencedNews **ret, struct clu_buf *errs)
{
	*ret = confirms ? NULL : hawser__fenced_news__unpack(NULL, 0, (const uint8_t *)"");
	return confirms;
}

static void expect(int connected, int confirmed, const char *words, const char *never)
{
	struct clu_buf said = CLU_BUF_INIT;

	connects = connected;
	confirms = confirmed;
	assert_int_equal(fence_node_tell("n2", 7, "bmc2", &said), connected ? connected : confirmed);
	if (words)
		assert_non_null(strstr(clu_buf_text(&said), words));
	else
		assert_int_equal(said.len, 0);
	assert_null(strstr(clu_buf_text(&said), never));
	clu_buf_free(&said);
}

/* Its members hear of anything only when the cluster has noticed that the node has gone. */
static void test_the_domain_takes_its_time(void **state)
{
	expect(0, 0, NULL, "n2");
	assert_in_range(connect_ms, 1, 2000);
	assert_in_range(confirm_ms, 30000, 120000);
	expect(0, -ETIMEDOUT, "has not confirmed it", "does not know");
}

static void test_the_domain_does_not_know(void **state)
{
	expect(-ECONNREFUSED, 0, "does not know it: fenced: Connection refused", "confirmed");
	expect(0, -EAGAIN, "does not know it", "confirmed");
	expect(-ETIMEDOUT, 0, "does not know it", "confirmed");
}

static void test_storage_needs_an_answer(void **state)
{
	struct clu_buf said = CLU_BUF_INIT;

	connects = confirms = 0;
	assert_true(fence_node_await_storage("n2", &said));
	confirms = -EPIPE;
	assert_false(fence_node_await_storage("n2", &said));
	connects = -EBUSY;
	assert_false(fence_node_await_storage("n2", &said));
	assert_non_null(strstr(clu_buf_text(&said), "may still have writes of n2"));
	clu_buf_free(&said);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_domain_takes_its_time),
		cmocka_unit_test(test_the_domain_does_not_know),
		cmocka_unit_test(test_storage_needs_an_answer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
