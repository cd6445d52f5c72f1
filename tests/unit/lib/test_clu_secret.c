/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "clu_secret.h"

static void test_secrets_are_masked(void **state)
{
	static const char *const names[] = { "passwd", "password", "PassWord", "snmp_priv_passwd", "snmp-priv-passwd",
		"community", "hexadecimal_kg", "hexadecimal-kg", "secret_key", "access_key", "apikey", "token",
		"auth_token", "db_password", "test_pass", NULL };

	for (const char *const *n = names; *n; n++) {
		assert_string_equal(clu_secret_shown("fencedevice", *n, "x"), "***");
		assert_true(clu_secret_attr(NULL, *n));
	}
}

static void test_others_are_shown(void **state)
{
	static const char *const names[] = { "passwd_script", "password_file", "token_file", "key", "keyfile",
		"login", "port", "auth", "", "check_passwd_use_empty", "bypass", NULL };

	for (const char *const *n = names; *n; n++)
		assert_string_equal(clu_secret_shown("device", *n, "x"), "x");
	assert_false(clu_secret_attr("totem", "token"));
}

static void test_secrets_inside_a_value_are_masked(void **state)
{
	static const char *const secret[] = { "user=u,password=x", "pass=x", "ro,password2=x", "username=u%x,ro",
		"-u a --password x", "--ssh-passphrase=x", "https://h/?a=1&api_key=x", "qemu://h smb://u:x@h/share",
		NULL };
	static const char *const plain[] = { "noatime,user=u,size=50%", "password_file=/p", "/etc/passwd", "check passwd file",
		"qemu+ssh://root@h:22/system", "--", "=", NULL };

	for (const char *const *v = secret; *v; v++)
		assert_string_equal(clu_secret_shown("netfs", "options", *v), "***");
	for (const char *const *v = plain; *v; v++)
		assert_string_equal(clu_secret_shown("netfs", "options", *v), *v);
}

static size_t secret_at(const char *attr, const char *value, const char *text, size_t at)
{
	return clu_secret_at(attr, value, text, strlen(text), at);
}

static void test_secrets_are_found_in_output(void **state)
{
	assert_int_equal(secret_at("passwd", "sesame", "-psesame", 2), 6);
	assert_int_equal(secret_at("passwd", "sesame", "-psesame", 1), 0);
	assert_int_equal(secret_at("login", "sesame", "sesame", 0), 0);
	assert_int_equal(secret_at("passwd", "on", "is on.", 3), 2);
	assert_int_equal(secret_at("passwd", "on", "only", 0), 0);
	assert_int_equal(secret_at("passwd", "", "x", 0), 0);
	assert_int_equal(secret_at("options", "pass=,password=sesame,password2=sesame2,ro", "sesame2,ro", 0), 7);
	assert_int_equal(secret_at("options", "-v --password 'open sesame' -x", "open sesame'", 0), 11);
	assert_int_equal(secret_at("options", "user=u%sesame,ro", "sesame", 0), 6);
	assert_int_equal(secret_at("uri", "a://u:x@h b://u:sesame@h", "sesame@h", 0), 6);
	assert_int_equal(clu_secret_at("passwd", "sesame", "sesame", 5, 0), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_secrets_are_masked),
		cmocka_unit_test(test_secrets_are_found_in_output),
		cmocka_unit_test(test_others_are_shown),
		cmocka_unit_test(test_secrets_inside_a_value_are_masked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
