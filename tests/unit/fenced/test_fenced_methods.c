/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_fence_reason.h"

static struct clu_conf *conf(const char *inner, const char *devices)
{
	struct clu_buf xml = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *c = NULL;

	clu_buf_printf(&xml, "<cluster name='t' config_version='1'><clusternodes><clusternode name='n1' nodeid='1'>%s"
			     "</clusternode></clusternodes><fencedevices>%s</fencedevices></cluster>",
		inner, devices);
	assert_int_equal(clu_conf_parse(xml.data, xml.len, "t", &c, &errs), 0);
	clu_buf_free(&xml);
	clu_buf_free(&errs);
	return c;
}

static struct fence_plan *plan(const char *inner, const char *devices, enum fence_plan_kind kind)
{
	struct clu_conf *c = conf(inner, devices);
	struct fence_plan *p = NULL;

	assert_int_equal(fence_plan_build(c, "n1", kind, 60, &p), 0);
	clu_conf_unref(c); /* the plan holds it */
	return p;
}

static const char *input(const struct fence_plan *p, unsigned m, unsigned s)
{
	return p->methods[m].steps[s].input;
}

static void test_order_of_lines(void **state)
{
	struct fence_plan *p = plan("<fence><method name='1'><device name='d' port='3' login='dev'/></method></fence>",
		"<fencedevice name='d' agent='fence_x' login='def' passwd='p &amp; q'/>", FENCE_PLAN_FENCE);

	/* device, nodename, fencedevice: agents let the last line win */
	assert_string_equal(input(p, 0, 0), "port=3\nlogin=dev\nnodename=n1\nagent=fence_x\nlogin=def\npasswd=p & q\n");
	assert_int_equal(p->methods[0].steps[0].input_len, strlen(input(p, 0, 0)));
	assert_string_equal(p->methods[0].steps[0].agent, "fence_x");
	assert_int_equal(p->methods[0].steps[0].deadline_ms, 60000);
	fence_plan_free(p);
	p = plan("<fence><method name='1'><device name='d' nodename='other'/></method></fence>",
		"<fencedevice name='d' agent='a'/>", FENCE_PLAN_FENCE);
	assert_string_equal(input(p, 0, 0), "nodename=other\nagent=a\n");
	fence_plan_free(p);
}

static void test_a_dangerous_flag_that_is_off_is_left_out(void **state)
{
	static const char *const cases[][3] = {
		{ "missing_as_off='0'", "", "nodename=n1\nagent=a\n" },
		{ "missing-as-off='No '", "notls='&quot;off&quot;' insecure='FALSE'", "nodename=n1\nagent=a\n" },
		{ "missing_as_off='1'", "missing_as_off='0'", "nodename=n1\nagent=a\n" },
		{ "missing_as_off='0'", "missing_as_off='1'", "missing_as_off=0\nnodename=n1\nagent=a\nmissing_as_off=1\n" },
		{ "ssl_insecure='1'", "ssl-insecure='0'", "nodename=n1\nagent=a\nssl_secure=1\n" },
		{ "lanplus='0'", "ssl='0' ssl_insecure='on'", "lanplus=0\nnodename=n1\nagent=a\nssl=0\nssl_insecure=on\n" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char dev[200], def[200];
		struct fence_plan *p;

		snprintf(dev, sizeof(dev), "<fence><method name='1'><device name='d' %s/></method></fence>", cases[i][0]);
		snprintf(def, sizeof(def), "<fencedevice name='d' agent='a' %s/>", cases[i][1]);
		p = plan(dev, def, FENCE_PLAN_FENCE);
		assert_string_equal(input(p, 0, 0), cases[i][2]);
		fence_plan_free(p);
	}
}

static void test_deadline_attribute(void **state)
{
	struct fence_plan *p = plan("<fence><method name='1'><device name='d' agent_timeout='5'/><device name='e'/>"
				    "<device name='f' agent_timeout='soon'/></method></fence>",
		"<fencedevice name='d' agent='a'/>"
		"<fencedevice name='e' agent='a' agent_timeout='9'/><fencedevice name='f' agent='a'/>",
		FENCE_PLAN_FENCE);

	assert_int_equal(p->methods[0].steps[0].deadline_ms, 5000);
	assert_int_equal(p->methods[0].steps[1].deadline_ms, 9000);
	assert_int_equal(p->methods[0].steps[2].deadline_ms, 60000);
	assert_null(strstr(input(p, 0, 0), "agent_timeout")); /* ours, not the agent's */
	fence_plan_free(p);
}

/* An agent that waits because it was told to does not hang. */
static void test_deadline_counts_behind_waits(void **state)
{
	static const struct {
		const char *dev, *def;
		uint32_t limit_s;
	} cases[] = {
		{ "delay='60'", "", 120 },
		{ "", "delay='90'", 150 },
		{ "delay='5'", "delay='7.5'", 67 }, /* the fencedevice's line is the last: it wins */
		{ "delay='60' agent_timeout='20'", "", 80 },
		{ "delay='soon'", "", 60 },
		{ "delay='-3'", "", 60 },
		{ "delay='1e9'", "", 60 },
		{ "power_timeout='10'", "", 60 }, /* 40 s in all */
		{ "power_timeout='60'", "power_wait='5'", 205 },
		{ "power_timeout='60' retry_on='3'", "delay='60'", 370 },
		{ "login_timeout='90' shell_timeout='10'", "", 110 },
		{ "delay='86400' power_timeout='86400' retry_on='86400'", "", 172800 },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char dev[300], def[300];
		struct fence_plan *p;

		snprintf(dev, sizeof(dev), "<fence><method name='1'><device name='d' %s/></method></fence>", cases[i].dev);
		snprintf(def, sizeof(def), "<fencedevice name='d' agent='a' %s/>", cases[i].def);
		p = plan(dev, def, FENCE_PLAN_FENCE);
		assert_int_equal(p->methods[0].steps[0].deadline_ms / 1000, cases[i].limit_s);
		fence_plan_free(p);
	}
}

static void test_off_on_only_for_power(void **state)
{
	const char *two = "<fence><method name='1'><device name='a'/><device name='b'/></method></fence>";
	struct fence_plan *p = plan(two, "<fencedevice name='a' agent='fence_apc'/>"
					 "<fencedevice name='b' agent='/usr/sbin/fence_wti'/>",
		FENCE_PLAN_FENCE);

	assert_int_equal(p->methods[0].n_steps, 4);
	assert_false(p->methods[0].steps[1].restore);
	assert_true(p->methods[0].steps[2].restore);
	assert_non_null(strstr(input(p, 0, 3), "action=on\n"));
	fence_plan_free(p);
}

/* The steps of each method as "DEVICE:ACTION"; "+" marks a restore, "?" a condition, "!" a method with a flaw. */
static void assert_steps(const struct fence_plan *p, const char *expected)
{
	struct clu_buf b = CLU_BUF_INIT;

	for (const struct fence_method *m = p->methods; m < p->methods + p->n_methods; m++) {
		clu_buf_str(&b, *m->flaw ? "!" : "");
		for (const struct fence_step *s = m->steps; !*m->flaw && s < m->steps + m->n_steps; s++)
			clu_buf_printf(&b, "%s%s%s:%s", b.len ? " " : "", s->restore ? "+" : s->cuts ? ""
												     : "?",
				s->device,
				s->action ? s->action : "-");
	}
	assert_string_equal(clu_buf_text(&b), expected);
	clu_buf_free(&b);
}

#define DEVICES                                                                                                          \
	"<fencedevice name='a' agent='fence_apc_snmp' ipaddr='a' community='hush-hush'/>"                                \
	"<fencedevice name='b' agent='fence_wti' ipaddr='b'/><fencedevice name='bmc' agent='fence_redfish' passwd='p'/>" \
	"<fencedevice name='san' agent='fence_brocade'/><fencedevice name='scsi' agent='fence_scsi'/>"                   \
	"<fencedevice name='ping' agent='fence_heuristics_ping'/><fencedevice name='dump' agent='fence_kdump'/>"         \
	"<fencedevice name='cloud' agent='fence_azure_arm'/><fencedevice name='vpc' agent='fence_aws_vpc_net'/>"         \
	"<fencedevice name='site' agent='/opt/own'/><fencedevice name='vm' agent='fence_xvm'/>"
#define A(more) "<device name='a' port='1' " more "/>"
#define B(more) "<device name='b' port='1' " more "/>"
#define D(name, more) "<device name='" name "' " more "/>"

static struct fence_plan *method(const char *devices, enum fence_plan_kind kind)
{
	char inner[1024];

	snprintf(inner, sizeof(inner), "<fence><method name='m'>%s</method></fence>", devices);
	return plan(inner, DEVICES, kind);
}

static void test_every_way_to_write_a_method(void **state)
{
	static const char *const cases[][2] = {
		{ A("") B(""), "a:off b:off +a:on +b:on" },
		{ A("action='reboot'") B("action='Reboot'"), "a:off b:off +a:on +b:on" },
		{ A("option='off'") B("option='off'") A("option='on'") B("option='on'"), "a:off b:off +a:on +b:on" },
		{ A("action='off'") A("action='on'") B("action='off'") B("action='on'"), "a:off b:off +a:on +b:on" },
		{ A("action='off'") B("action='reboot'") A("action='on'"), "a:off b:off +b:on +a:on" },
		{ A("method='cycle'") B(""), "a:off b:off +a:on +b:on" },
		{ A("option='off'") B(""), "a:off b:off +b:on" },
		{ D("ping", "") A("") B(""), "?ping:reboot a:off b:off +a:on +b:on" },
		{ A("") B("") D("ping", ""), "?ping:reboot a:off b:off +a:on +b:on" },
		{ A("") D("san", "port='1'") B(""), "a:off san:off b:off +a:on +b:on" },
		{ A("action='on'") A("action='off'") A("action='status'"), "a:off" },
		{ D("site", "port='1' action='reboot'") D("site", "port='2' action='reboot'"),
			"site:off site:off +site:on +site:on" },
		{ D("site", ""), "site:-" },
		{ D("vm", ""), "vm:reboot" },
		{ D("cloud", "port='1'"), "cloud:off +cloud:on" },
		{ D("cloud", "port='1' network-fencing='1'"), "cloud:off" },
		{ D("cloud", "port='1' network_fencing='true' action='reboot'"), "cloud:off" },
		{ D("cloud", "port='1' network-fencing='0'"), "cloud:off +cloud:on" },
		{ D("cloud", "port='1' network-fencing='1' action='off'") D("cloud", "port='1' network-fencing='1' action='on'"), "!" },
		{ D("site", "fabric='1'") D("bmc", ""), "site:off bmc:off +bmc:on" },
		{ D("vpc", "port='1'"), "vpc:off" },
		{ D("dump", ""), "dump:off" },
		{ D("scsi", ""), "?scsi:monitor scsi:off" },
		{ D("san", "action='disable'") D("bmc", "") D("san", "action='enable'"),
			"san:disable bmc:off +bmc:on +san:enable" },
		{ D("bmc", "action='status'"), "!" },
		{ D("bmc", "action=' &quot;Monitor&quot;'"), "!" },
		{ D("site", "option='on'"), "!" },
		{ D("ping", "action='off'"), "!" },
		{ D("scsi", "action='reboot'"), "!" },
		{ D("san", "action='off'") D("san", "action='on'"), "!" },
		{ A("") B("action='status'"), "!" },
		{ A("action='off'") B("action='on'"), "!" },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct fence_plan *p = method(cases[i][0], FENCE_PLAN_RECOVER);

		assert_steps(p, cases[i][1]);
		assert_int_equal(p->methods[0].error, *cases[i][1] == '!' ? FE_READ_METHOD : FE_NONE);
		fence_plan_free(p);
	}
}

/* The agent's own default would open the path again. */
static void test_a_fabric_by_parameter_is_told_off(void **state)
{
	struct fence_plan *p = method(D("site", "fabric='1' action='reboot'") D("cloud", "network-fencing='0'"),
		FENCE_PLAN_FENCE);

	assert_string_equal(input(p, 0, 0), "nodename=n1\nagent=/opt/own\naction=off\n");
	assert_int_equal(p->methods[0].steps[0].cuts, FENCE_CUTS_FABRIC);
	assert_null(strstr(input(p, 0, 1), "network"));
	fence_plan_free(p);
}

static void test_agents_get_the_environment(void **state)
{
	struct fence_plan *p = plan("<fence><method name='1'><device name='d'/></method></fence>",
		"<fencedevice name='d' agent='a'/></fencedevices><environment><variable name='PATH' value='/x'/>"
		"<variable name='https_proxy' value='http://me:hush@p'/></environment><fencedevices>",
		FENCE_PLAN_STATUS);
	char line[100];

	fence_error_line(&p->methods[0].steps[0], "no answer from me:hush@p", line, sizeof(line));
	assert_string_equal(line, "no answer from me:***@p");
	assert_string_equal(p->methods[0].steps[0].env[0], "https_proxy=http://me:hush@p");
	assert_null(p->methods[0].steps[0].env[1]);
	fence_plan_free(p);
}

static void test_old_spellings(void **state)
{
	static const char *const cases[][3] = {
		{ "blade='3' option='off'", "agent='fence_bladecenter' hostname='h'",
			"port=3\nnodename=n1\nagent=fence_bladecenter\nipaddr=h\naction=off\n" },
		{ "fm='3' port='4' help='1'", "agent='fence_apc' udpport='9'", "port=4\nnodename=n1\nagent=fence_apc\nipport=9\n" },
		{ "blade='3' option='off'", "agent='own'", "blade=3\nport=3\noption=off\nnodename=n1\nagent=own\naction=off\n" },
		{ "option='multipath'", "agent='fence_gnbd'", "option=multipath\nnodename=n1\nagent=fence_gnbd\n" },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char dev[200], def[200];
		struct fence_plan *p;

		snprintf(dev, sizeof(dev), "<fence><method name='1'><device name='d' %s/></method></fence>", cases[i][0]);
		snprintf(def, sizeof(def), "<fencedevice name='d' %s/>", cases[i][1]);
		p = plan(dev, def, FENCE_PLAN_FENCE);
		assert_string_equal(input(p, 0, 0), cases[i][2]);
		fence_plan_free(p);
	}
}

#define AND_N2(device) "</clusternode><clusternode name='n2' nodeid='2'><fence><method name='m'>" device "</method></fence>"

static void test_a_port_for_all_nodes_switches_none(void **state)
{
	struct fence_plan *p = plan("<fence><method name='m'>" D("d", "port='1'") "</method></fence>" AND_N2(D("d", "port='2'")),
		"<fencedevice name='d' agent='fence_apc' plug='2'/>", FENCE_PLAN_FENCE);

	assert_non_null(strstr(p->methods[0].flaw, "port=\"2\" of the <fencedevice>"));
	fence_plan_free(p);
}

static void test_a_site_agent_keeps_its_own_parameters(void **state)
{
	const char *nodes = "<fence><method name='m'>" D("d", "hostname='n1' version='2c' help='1'") "</method></fence>" AND_N2(
		D("d", "hostname='n2'"));
	struct fence_plan *p = plan(nodes, "<fencedevice name='d' agent='own' ipaddr='manager'/>", FENCE_PLAN_FENCE);

	assert_string_equal(p->methods[0].flaw, "");
	assert_string_equal(input(p, 0, 0), "hostname=n1\nversion=2c\nnodename=n1\nagent=own\nipaddr=manager\n");
	fence_plan_free(p);
	p = plan(nodes, "<fencedevice name='d' agent='own' hostname='n2'/>", FENCE_PLAN_FENCE);
	assert_int_equal(p->methods[0].error, FE_READ_METHOD);
	fence_plan_free(p);
	p = plan(nodes, "<fencedevice name='d' agent='fence_ilo' ipaddr='manager'/>", FENCE_PLAN_FENCE);
	assert_int_equal(p->methods[0].error, FE_READ_METHOD);
	fence_plan_free(p);
}

static void test_reservation_is_checked_with_the_own_key(void **state)
{
	const struct fence_plan_options o = { .kind = FENCE_PLAN_RECOVER, .timeout_s = 60, .self = "n2" };
	const char *nodes = "<fence><method name='m'>" D("scsi", "key='1'") "</method></fence>" AND_N2(D("scsi", "key='2'"));
	struct clu_conf *c = conf(nodes, DEVICES);
	struct fence_plan *p;

	assert_int_equal(fence_plan_make(c, "n1", &o, &p), 0);
	assert_string_equal(input(p, 0, 0), "key=2\nnodename=n2\nagent=fence_scsi\naction=status\n");
	assert_string_equal(input(p, 0, 1), "key=1\nnodename=n1\nagent=fence_scsi\n");
	fence_plan_free(p);
	clu_conf_unref(c);
}

static void test_unfencing(void **state)
{
	static const char *const cases[][2] = {
		{ "", "?scsi:on ?san:on ?san:on" },
		{ "<unfence>" D("san", "port='1'") "</unfence>", "?san:on ?scsi:on" },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char inner[600];
		struct fence_plan *p;

		snprintf(inner, sizeof(inner), "<fence><method name='1'>%s</method><method name='2'>%s</method></fence>%s",
			D("scsi", "action='off'") A(""), D("scsi", "") D("san", "port='1'") D("san", "port='2'"), cases[i][0]);
		p = plan(inner, DEVICES, FENCE_PLAN_UNFENCE);
		assert_steps(p, cases[i][1]);
		fence_plan_free(p);
	}
}

static void test_deadline_of_kdump(void **state)
{
	struct fence_plan *p = method(D("dump", "") D("dump", "timeout='120'"), FENCE_PLAN_RECOVER);

	assert_int_equal(p->methods[0].steps[0].deadline_ms, 70000);
	assert_int_equal(p->methods[0].steps[1].deadline_ms, 130000);
	fence_plan_free(p);
}

static void test_metadata_of_a_site_agent(void **state)
{
	static struct fence_catalog catalog;
	const struct fence_plan_options o = { .kind = FENCE_PLAN_RECOVER, .timeout_s = 60, .catalog = &catalog };
	struct clu_conf *c = conf("<fence><method name='m'>" D("site", "port='1'") D("site", "port='2'") "</method></fence>",
		DEVICES);
	static const char *const cases[][2] = {
		{ "<actions><action name='on' automatic='0'/><action name='off'/><action name='reboot'/>"
		  "<action name='status'/></actions>",
			"site:off site:off +site:on +site:on" },
		{ "<actions><action name=\"on\" automatic=\"1\"/><action name=\"off\"/></actions>", "site:off site:off" },
		{ "<parameter name='action'><content type='string' default='off'/></parameter><actions><action name='on'/>"
		  "<action name='off'/><action name='reboot'/><action name='status'/></actions>",
			"site:- site:-" },
		{ "<parameter name='action'><content/></parameter><parameter name='ssl'><content default='off'/></parameter>"
		  "<actions><action name='on'/><action name='off'/><action name='reboot'/><action name='status'/></actions>",
			"site:off site:off +site:on +site:on" },
	};

	assert_false(fence_catalog_learn(&catalog, "/opt/own", "usage: own"));
	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct fence_plan *p;

		assert_true(fence_catalog_learn(&catalog, "/opt/own", cases[i][0]));
		assert_int_equal(fence_plan_make(c, "n1", &o, &p), 0);
		assert_steps(p, cases[i][1]);
		fence_plan_free(p);
	}
	clu_conf_unref(c);
}

static void test_the_real_error_line(void **state)
{
	static const char *const cases[][2] = {
		{ "x.py:1: DeprecationWarning: 'pipes'\n  import pipes\n2020-01-01 1:00:00,1 ERROR: Returned 1: Timeout: No Response "
		  "\n\n"
		  "2020-01-01 1:00:00,2 ERROR: Please use '-h' for usage\n",
			"Returned 1: Timeout: No Response" },
		{ "1 ERROR: certificate verify failed\n1 ERROR: Unable to connect/login to fencing device",
			"certificate verify failed: Unable to connect/login to fencing device" },
		{ "1 ERROR: Cannot run command snmpget -c 'hush-hush'\nStatus: OFF", "Cannot run command snmpget -c '***'" },
		{ "Status: OFF", "Status: OFF" },
		{ "", "" },
	};
	struct fence_plan *p = method(A("") D("bmc", ""), FENCE_PLAN_FENCE);
	char line[200];

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		fence_error_line(&p->methods[0].steps[0], cases[i][0], line, sizeof(line));
		assert_string_equal(line, cases[i][1]);
	}
	fence_error_line(&p->methods[0].steps[1], "password p refused", line, sizeof(line));
	assert_string_equal(line, "password *** refused");
	fence_plan_free(p);
}

/* Who recovers services waits for "off", not for a machine that boots. */
static void test_a_bmc_is_asked_twice(void **state)
{
	const struct {
		const char *device, *agent;
		enum fence_plan_kind kind;
		unsigned steps;
	} cases[] = {
		{ "", "agent='fence_ipmilan'", FENCE_PLAN_RECOVER, 2 },
		{ "", "agent='fence_ipmilan' method='onoff'", FENCE_PLAN_RECOVER, 2 },
		{ "", "agent='fence_ipmilan' method='cycle'", FENCE_PLAN_RECOVER, 1 },
		{ "", "agent='fence_ipmilan' action='reboot'", FENCE_PLAN_RECOVER, 2 },
		{ "action='off'", "agent='fence_ipmilan'", FENCE_PLAN_RECOVER, 1 },
		{ "", "agent='fence_redfish'", FENCE_PLAN_RECOVER, 2 },
		{ "", "agent='fence_brocade'", FENCE_PLAN_RECOVER, 1 },
		{ "", "agent='fence_ipmilan'", FENCE_PLAN_FENCE, 1 },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char fence[160], def[160];
		struct fence_plan *p;

		snprintf(fence, sizeof(fence), "<fence><method name='1'><device name='a' %s/></method></fence>", cases[i].device);
		snprintf(def, sizeof(def), "<fencedevice name='a' %s/>", cases[i].agent);
		p = plan(fence, def, cases[i].kind);
		assert_int_equal(p->methods[0].n_steps, cases[i].steps);
		assert_int_equal(p->methods[0].steps[cases[i].steps - 1].restore, cases[i].steps == 2);
		fence_plan_free(p);
	}
}

static void test_faults(void **state)
{
	struct fence_plan *p = plan("<fence><method name='1'/><method name='2'><device name='gone'/><device name='n'/>"
				    "<device name='l' x='a&#10;action=on'/></method></fence>",
		"<fencedevice name='n'/><fencedevice name='l' agent='a'/>", FENCE_PLAN_FENCE);

	assert_int_equal(p->methods[0].error, FE_NO_DEVICE);
	assert_int_equal(p->methods[1].steps[0].error, FE_READ_DEVICE);
	assert_int_equal(p->methods[1].steps[1].error, FE_READ_AGENT);
	/* a line break would smuggle in a line of its own */
	assert_int_equal(p->methods[1].steps[2].error, FE_READ_ARGS);
	fence_plan_free(p);
}

static void test_bounds(void **state)
{
	struct clu_buf b = CLU_BUF_INIT;
	struct fence_plan *p = NULL;
	struct clu_conf *c;

	clu_buf_str(&b, "<fence>");
	for (unsigned i = 0; i <= FENCE_MAX_METHODS; i++)
		clu_buf_printf(&b, "<method name='%u'/>", i);
	clu_buf_str(&b, "</fence>");
	c = conf(b.data, "");
	assert_int_equal(fence_plan_build(c, "n1", FENCE_PLAN_FENCE, 60, &p), -E2BIG);
	assert_int_equal(fence_plan_build(c, "n2", FENCE_PLAN_FENCE, 60, &p), -ENOENT);
	assert_int_equal(fence_method_count(c, "n1"), FENCE_MAX_METHODS + 1);
	assert_int_equal(fence_method_count(c, "n2"), 0);
	clu_conf_unref(c);
	clu_buf_free(&b);
	clu_buf_str(&b, "<fence><method name='1'>");
	for (unsigned i = 0; i <= FENCE_MAX_DEVICES; i++)
		clu_buf_printf(&b, "<device name='d%u'/>", i);
	clu_buf_str(&b, "</method></fence>");
	c = conf(b.data, "");
	assert_int_equal(fence_plan_build(c, "n1", FENCE_PLAN_FENCE, 60, &p), -E2BIG);
	clu_conf_unref(c);
	clu_buf_free(&b);
}

static void test_unfence_and_status(void **state)
{
	const char *inner = "<fence><method name='1'><device name='d' action='off'/></method></fence>"
			    "<unfence><device name='d' action='on'/></unfence>";
	struct fence_plan *p = plan(inner, "<fencedevice name='d' agent='a'/>", FENCE_PLAN_UNFENCE);

	assert_int_equal(p->n_methods, 1);
	assert_string_equal(input(p, 0, 0), "action=on\nnodename=n1\nagent=a\n");
	fence_plan_free(p);
	p = plan(inner, "<fencedevice name='d' agent='a'/>", FENCE_PLAN_STATUS);
	assert_string_equal(input(p, 0, 0), "nodename=n1\nagent=a\naction=status\n");
	fence_plan_free(p);
	p = plan("<fence/>", "", FENCE_PLAN_UNFENCE);
	assert_int_equal(p->n_methods, 0);
	fence_plan_free(p);
}

static void test_rps10_has_no_status(void **state)
{
	assert_true(fence_traits_of(NULL, "fence_rps10").flags & FENCE_NO_STATUS);
	assert_false(fence_traits_of(NULL, "fence_baytech").flags & FENCE_NO_STATUS);
}

static void test_texts(void **state)
{
	assert_string_equal(fence_error_text(FE_AGENT_SUCCESS), "success");
	assert_string_equal(fence_error_text(FE_NUM_METHOD), "error method number");
	assert_int_equal(FE_STATUS_ERROR, 14);
	for (int i = 0; i < FE_NERRORS; i++)
		assert_non_null(fence_error_text((enum fence_error)i));
}

static void test_power_that_two_nodes_name_is_not_switched(void **state)
{
	static const struct {
		bool shared;
		const char *agent, *a, *b;
	} rows[] = {
		{ true, "ipmilan", "ipaddr='bmc1' passwd='x'", "ip='BMC1' ipport='623' passwd='y'" },
		{ false, "ipmilan", "ipaddr='host' ipport='6231'", "ipaddr='host' ipport='6232'" },
		{ true, "apc", "ipaddr='pdu' port='1'", "ipaddr='pdu' plug='1'" },
		{ false, "apc", "ipaddr='pdu' port='1'", "ipaddr='pdu' port='2'" },
		{ false, "gce", "port='db' zone='a'", "port='db' zone='b'" },
		{ false, "of_the_site", "ipaddr='host'", "ipaddr='host'" },
	};
	const struct fence_plan_options o = { .kind = FENCE_PLAN_RECOVER };

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char nodes[500], devices[200];
		struct fence_plan *p;
		struct clu_conf *c;

		snprintf(nodes, sizeof(nodes),
			"<fence><method name='1'><device name='d' %s/></method><method name='2'><device name='own'/></method></fence>"
			"</clusternode><clusternode name='n2' nodeid='2'><fence><method name='1'><device name='d' %s/></method></fence>",
			rows[i].a, rows[i].b);
		snprintf(devices, sizeof(devices),
			"<fencedevice name='d' agent='fence_%s'/><fencedevice name='own' agent='fence_ilo' ip='ilo'/>", rows[i].agent);
		c = conf(nodes, devices);
		assert_int_equal(fence_plan_make(c, "n1", &o, &p), 0);
		assert_int_equal(p->methods[0].error, rows[i].shared ? FE_READ_METHOD : FE_NONE);
		assert_int_equal(p->methods[1].error, FE_NONE);
		fence_plan_free(p);
		clu_conf_unref(c);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_power_that_two_nodes_name_is_not_switched),
		cmocka_unit_test(test_order_of_lines),
		cmocka_unit_test(test_a_dangerous_flag_that_is_off_is_left_out),
		cmocka_unit_test(test_deadline_attribute),
		cmocka_unit_test(test_deadline_counts_behind_waits),
		cmocka_unit_test(test_off_on_only_for_power),
		cmocka_unit_test(test_a_bmc_is_asked_twice),
		cmocka_unit_test(test_every_way_to_write_a_method),
		cmocka_unit_test(test_a_fabric_by_parameter_is_told_off),
		cmocka_unit_test(test_agents_get_the_environment),
		cmocka_unit_test(test_old_spellings),
		cmocka_unit_test(test_a_port_for_all_nodes_switches_none),
		cmocka_unit_test(test_a_site_agent_keeps_its_own_parameters),
		cmocka_unit_test(test_reservation_is_checked_with_the_own_key),
		cmocka_unit_test(test_unfencing),
		cmocka_unit_test(test_deadline_of_kdump),
		cmocka_unit_test(test_metadata_of_a_site_agent),
		cmocka_unit_test(test_the_real_error_line),
		cmocka_unit_test(test_faults),
		cmocka_unit_test(test_bounds),
		cmocka_unit_test(test_unfence_and_status),
		cmocka_unit_test(test_rps10_has_no_status),
		cmocka_unit_test(test_texts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
