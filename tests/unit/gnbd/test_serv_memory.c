/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>

#include <cmocka.h>

#include "serv_memory.h"

#define KIB ((size_t)1024)
#define PAGE (4 * KIB)

static atomic_bool cut;

static bool is_mapped(uint8_t *page)
{
	return msync(page, PAGE, MS_ASYNC) == 0;
}

static void test_large_requests_share_a_huge_page(void **state)
{
	uint8_t *first = serv_memory_get(512 * KIB, true, &cut), *second = serv_memory_get(512 * KIB, false, &cut);

	assert_non_null(first);
	assert_int_equal((uintptr_t)first % (2048 * KIB), 0);
	assert_ptr_equal(second, first + 512 * KIB);
	serv_memory_put(first, 512 * KIB);
	assert_false(is_mapped(first));
	assert_true(is_mapped(second + 512 * KIB));
	serv_memory_put(second, 512 * KIB);
	assert_false(is_mapped(second + 512 * KIB));
}

static void test_each_request_keeps_its_data(void **state)
{
	static const size_t sizes[] = { PAGE, 128 * KIB, 1028 * KIB, 1024 * KIB, 2048 * KIB, 132 * KIB, 5000 * KIB };
	enum { N = 3 * sizeof(sizes) / sizeof(*sizes) };
	uint8_t *parts[N];

	for (unsigned i = 0; i < N; i++) {
		parts[i] = serv_memory_get(sizes[i / 3], false, &cut);
		assert_non_null(parts[i]);
		memset(parts[i], (int)i, sizes[i / 3]);
	}
	for (unsigned start = 0; start < 2; start++) {
		for (unsigned i = start; i < N; i += 2) {
			for (size_t at = 0; at < sizes[i / 3]; at += PAGE)
				assert_int_equal(parts[i][at], i);
			serv_memory_put(parts[i], sizes[i / 3]);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_large_requests_share_a_huge_page),
		cmocka_unit_test(test_each_request_keeps_its_data),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
