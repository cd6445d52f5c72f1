/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a resource is, in each of its spellings. The start order is tested in tests/cli/test_resource_model.sh. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "clu_resource.h"
#include "clu_udev.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* The first two elements of the text. */
static struct clu_conf *read_two(const char *xml, struct clu_res ret[2])
{
	struct clu_buf errs = CLU_BUF_INIT;
	const struct clu_node *first, *defaults;
	struct clu_conf *conf;
	char text[512];

	snprintf(text, sizeof(text), "<rm>%s<end/></rm>", xml);
	assert_int_equal(clu_conf_parse(text, strlen(text), "test", &conf, &errs), 0);
	first = clu_node_child(clu_conf_root(conf), NULL);
	defaults = clu_node_child(clu_conf_root(conf), "resource-defaults");
	ret[0] = clu_res_of(first, defaults);
	ret[1] = clu_res_of(clu_node_next(first, NULL), defaults);
	return conf;
}

static void identities(void **state)
{
	static const struct {
		const char *xml, *identity;
		bool exclusive;
	} rows[] = {
		{ "<fs device='/dev//./sdb1'/>", "fs:/dev/sdb1", true },
		{ "<fs device='/dev/my-vg/lv'/>", "fs:/dev/mapper/my--vg-lv", true },
		{ "<fs device='/dev/md/data'/>", "fs:/dev/md/data", true },
		{ "<fs device='/dev/disk/by-uuid/12-ab'/>", "fs:UUID=12-ab", true },
		{ "<fs device='tmpfs'/>", "", false },
		{ "<ocf type='Filesystem' device='-U 12-ab' fstype='xfs'/>", "fs:UUID=12-ab", true },
		{ "<ocf type='Filesystem' device='/dev/a' fstype='gfs2'/>", "fs:/dev/a", false },
		{ "<ocf type='Filesystem' device='filer:/a' fstype='lustre'/>", "", false },
		{ "<ocf type='Filesystem' device='/srv/a' options='ro,bind'/>", "", false },
		{ "<clusterfs device='/dev/a'/>", "fs:/dev/a", false },
		{ "<clusterfs device='/dev/a'/><resource-defaults><clusterfs fstype='ext4'/></resource-defaults>", "fs:/dev/a", true },
		{ "<ip address='10.0.0.1/24'/>", "ip:10.0.0.1", true },
		{ "<ocf type='IPv6addr' ipv6addr='FD00:0::1'/>", "ip:fd00::1", true },
		{ "<ocf type='IPaddr2' ip='10.0.0.1' nic='lo'/>", "ip:10.0.0.1", false },
		{ "<ocf type='LVM' volgrpname='vg'/>", "lvm:vg", true },
		{ "<lvm vg_name='vg' lv_name='lv' activation_mode='shared'/>", "lvm:vg/lv", false },
		{ "<ocf type='VirtualDomain' config='/etc/libvirt/qemu/mail.xml'/>", "vm:mail", true },
		{ "<ocf type='pgsql' pgdata='/srv/db/'/>", "postgresql:/srv/db", false },
		{ "<postgres-8 config_file='/srv/db/postgresql.conf'/>", "postgresql:/srv/db", false },
		{ "<systemd unit='web.service'/>", "systemd:web", false },
		{ "<ocf type='Dummy' name='d'/>", "ocf:d", false },
		{ "<shop name='a' type='Filesystem'/>", "shop:a", false },
	};

	(void)state;
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct clu_res res[2];
		struct clu_conf *conf = read_two(rows[i].xml, res);
		char identity[CLU_RES_IDENTITY_MAX];

		assert_string_equal(clu_res_identity(res, identity) ? identity : "", rows[i].identity);
		if (clu_res_is_exclusive(res) != rows[i].exclusive)
			fail_msg("%s", rows[i].xml);
		clu_conf_unref(conf);
	}
}

static void a_volume_overlaps_only_its_group(void **state)
{
	(void)state;
	assert_true(clu_res_identities_overlap("lvm:vg", "lvm:vg/a"));
	assert_true(clu_res_identities_overlap("lvm:vg/a", "lvm:vg"));
	assert_false(clu_res_identities_overlap("lvm:vg/a", "lvm:vg/b"));
	assert_false(clu_res_identities_overlap("lvm:vg", "lvm:vg2/a"));
	assert_false(clu_res_identities_overlap("script:/a", "script:/a/b"));
	assert_int_equal(clu_res_stem_hash("lvm:vg/a"), clu_res_stem_hash("lvm:vg"));
	assert_int_not_equal(clu_res_stem_hash("lvm:vg"), clu_res_stem_hash("lvm:vg2"));
}

static bool holds(bool (*relation)(const struct clu_res *, const struct clu_res *), const char *xml)
{
	struct clu_res res[2];
	struct clu_conf *conf = read_two(xml, res);
	bool result = relation(&res[0], &res[1]);

	clu_conf_unref(conf);
	return result;
}

static void relations(void **state)
{
	(void)state;
	assert_true(holds(clu_res_conflict, "<clusterfs device='/dev/a'/><fs device='/dev/a'/>"));
	assert_true(holds(clu_res_conflict, "<fs device='/dev/a' options='ro'/><fs device='/dev/a' options='ro,rw'/>"));
	assert_false(holds(clu_res_conflict, "<fs device='/dev/a' options='ro'/><fs device='/dev/a' options='nodev,ro'/>"));
	assert_true(holds(clu_res_stands_on, "<bind-mount source='/srv/a/b'/><fs mountpoint='/srv/a/'/>"));
	assert_false(holds(clu_res_stands_on, "<bind-mount source='/srv/ab'/><fs mountpoint='/srv/a'/>"));
	assert_true(holds(clu_res_stands_on, "<ocf type='crypt' encrypted_dev='/dev/vg/lv'/><lvm vg_name='vg'/>"));
	assert_false(holds(clu_res_stands_on, "<fs device='/dev/vg-2/lv'/><lvm vg_name='vg'/>"));
}

static void truth_values_are_spelt_like_the_default(void **state)
{
	(void)state;
	assert_string_equal(clu_res_agent_spelling("Yes", "false", true), "true");
	assert_string_equal(clu_res_agent_spelling("OFF", "1", true), "0");
	assert_string_equal(clu_res_agent_spelling("Y", NULL, true), "yes");
	assert_string_equal(clu_res_agent_spelling("False", "yes", false), "no");
	assert_string_equal(clu_res_agent_spelling("safe", "true", true), "safe");
	assert_string_equal(clu_res_agent_spelling("On", NULL, false), "On");
	assert_string_equal(clu_res_agent_spelling("1", "off", false), "1");
	assert_string_equal(clu_res_agent_spelling("True", "False", true), "True");
}

static void a_tag_becomes_the_link_of_udev(void **state)
{
	static const char *const links[][2] = { { "LABEL=/data", "/dev/disk/by-label/\\x2fdata" },
		{ "LABEL=\"my data\"", "/dev/disk/by-label/my\\x20data" }, { "-U 0A-1b", "/dev/disk/by-uuid/0A-1b" },
		{ "PARTLABEL=d\u00e9j\u00e0", "/dev/disk/by-partlabel/d\u00e9j\u00e0" }, { "/dev/sdb", "/dev/sdb" } };
	char path[PATH_MAX], slashes[PATH_MAX] = "LABEL=";

	(void)state;
	for (size_t i = 0; i < sizeof(links) / sizeof(links[0]); i++) {
		assert_int_equal(!clu_udev_link(links[i][0], path), *links[i][0] == '/');
		assert_string_equal(path, links[i][1]);
	}
	memset(slashes + strlen(slashes), '/', PATH_MAX / 2);
	assert_ptr_equal(clu_udev_link(slashes, path), slashes + strlen("LABEL="));
	assert_in_range(strlen(path), PATH_MAX - 5, PATH_MAX - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(identities),
		cmocka_unit_test(a_volume_overlaps_only_its_group),
		cmocka_unit_test(relations),
		cmocka_unit_test(a_tag_becomes_the_link_of_udev),
		cmocka_unit_test(truth_values_are_spelt_like_the_default),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
