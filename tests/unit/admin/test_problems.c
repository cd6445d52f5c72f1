/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of problems: each row changes a sound state, and names all problems that follow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "problems_parts.h"
#include "status_pulse.h"

#define MEMBER(id, up) "{'id':" #id ",'name':'n" #id "','member':" #up ",'votes':1,'config_version':2}"
#define NODE(id, up) "{'name':'n" #id "','online':" #up ",'rgmanager':" #up "}"
#define METHOD(id, rest) "{'node':'n" #id "','method':1,'name':'ipmi','why':'no route','result':" rest "}"
#define PASSES(id) METHOD(id, "'success'")
#define METHODS(of_n3) "'cluster':{'fence_check':{'methods':[" PASSES(1) "," PASSES(2) "," METHOD(3, of_n3) "]}}"
#define LOSS(id, fates) "{'name':'n" #id "','checked':true,'has_fence_method':true,'fates':[" fates "]}"
#define FATE(rest) "'outlook':{'nodes':[" LOSS(1, "{'service':'service:web'," rest "}") "," LOSS(2, "") "," LOSS(3, "") "]}"
#define SERVICE(rest) "'cluster':{'services':[{'name':'service:web','why':'it was so'," rest "}]}"
#define COPY(rest) "'instance':{'node':'n2'},'replica':{'of':'service:web'," rest "}"
#define REPLICA(rest) SERVICE("'state_name':'started'},{'name':'replica:web@2','state_name':'started'," COPY(rest))
#define TWO_OF(what) "[" what(1, true) "," what(2, true) "," what(3, false) "]"
#define N3_AWAY "'members':" TWO_OF(MEMBER) ",'cluster':{'nodes':" TWO_OF(NODE) "}"
#define FENCED(standing, at) "'fence':{'last':[{'name':'n3','how':'agent','standing':" #standing ",'done_us':" #at "000000}]}"
#define VICTIM "'fence':{'victims':[{'name':'n3','why':'the agent failed','remedy':'fence_ack_manual n3'}]}"
#define SERVERS(a, b) "'routers':[{'name':'lvs','virtuals':[{'name':'www','servers':[{'name':'a'," a "},{'name':'b'," b "}]}]}]"
#define UP "'state':'up','weight_now':1"
#define DOWN "'state':'down','weight_now':0"
#define PAIR(pulse) "'quorum':null,'daemons':{'ccsd':'down','pulse':'up'},'pulse':" pulse
#define TIE(winner) "'quorum':{'expected_votes':2},'outlook':{'tie_breaker':true,'tie_winner':" #winner "}"
#define STRAY "'outlook':{'findings':[{'service':'service:web','node':'n2','why':'a','remedy':'b','file':'the unit c'}]}"
#define STEP(verb, argument) "'actions':[{'verb':'" verb "','arguments':['" argument "']}]"
#define WAITS(verb, argument) "'state_name':'stopped','waits_for':'x','remedy':'y'," STEP(verb, argument)
#define FOUND(node, much) "{'service':'service:web','node':'" node "','why':'a','remedy':'umount b','file':'" much " of it'}"
#define BY_HAND(findings)                         \
	"{'outlook':{'findings':[" findings "]}," \
	"'cluster':{'maintenance':'on;','services':[{'name':'service:web','state_name':'started','owner':'n1'}]}}"
#define DISK(rest, n2) "{'disks':{'exports':[{'name':'a','servers':{'n2':true}," rest "}],'servers':{'n2':{" n2 "}}}}"
#define AT_RISK "Quorum would not survive the loss of a node"

static const char *const sound[] = {
	"{'node':'n1','time':9000,'daemons':{'ccsd':'up','cmand':'up','fenced':'up','rgmanager':'up','dlmd':'down'},'fence':{}}",
	"{'quorum':{'quorate':true,'quorum':2,'total_votes':3,'expected_votes':3}}",
	"{'members':[" MEMBER(1, true) "," MEMBER(2, true) "," MEMBER(3, true) "]}",
	"{'cluster':{'nodes':[" NODE(1, true) "," NODE(2, true) "," NODE(3, true) "]}}",
	"{" SERVICE("'state_name':'started'") "}",
	"{" METHODS("'success'") "}",
	"{" FATE("'to':'n2'") "}",
};

static void merge(json_t *state, const char *text)
{
	char *copy = strdup(text);
	json_t *change;

	for (char *c = copy; *c; c++)
		*c = *c == '\'' ? '"' : *c;
	change = json_loads(copy, 0, NULL);
	if (!change)
		fail_msg("no JSON: %s", copy);
	json_object_update_recursive(state, change);
	json_decref(change);
	free(copy);
}

static json_t *judge_both(const char *change, const char *second)
{
	json_t *state = json_object(), *result;

	for (size_t i = 0; i < sizeof(sound) / sizeof(sound[0]); i++)
		merge(state, sound[i]);
	merge(state, change);
	merge(state, second);
	result = problems_judge(state);
	json_decref(state);
	return result;
}

static json_t *judge(const char *change)
{
	return judge_both(change, "{}");
}

static void each_state_has_its_problems(void **state)
{
	static const char *const rows[][2] = {
		{ "{}", "" },
		{ "{" REPLICA("'in_sync':true") "}", "" },
		{ "{" REPLICA("'in_sync':false,'why':'lags'") "}", "The standby of web on n2 is out of sync" },
		{ "{" REPLICA("'in_sync':true,'error':'a'") "}", "The agent of web fails on n2" },
		{ "{" REPLICA("'in_sync':true,'warning':'a'") "}", "The copy of web on n2 needs attention" },
		{ "{'daemons':{'fenced':'down'}}", "fenced does not run on n1" },
		{ "{'daemons':{'rgmanager':'silent'}," SERVICE("'state_name':'failed'") "}", "rgmanager does not answer on n1" },
		{ "{'peers':[{'name':'n2','daemons':{'ccsd':'silent'}}]}", "ccsd does not answer on n2" },
		{ "{'exports':{'exports':[{'name':'a','gone':false},{'name':'b','io_error':'full'},{'name':'c','gone':true}]}}",
			"The export b of n1 fails requests|The export c of n1 fails requests" },
		{ "{'imports':[{'name':'a','connected':true},{'name':'b','state':'fenced'}]}", "The import b does not work on n1" },
		{ "{'imports':[{'name':'a','connected':true,'outdated':true}]}", "The import a on n1 does not match cluster.conf" },
		{ "{'console_files':['a','b']}", "The console of n1 runs with former settings or keys" },
		{ "{'qdisk_outdated':true}", "qdiskd on n1 runs with former settings" },
		{ "{'routers':[{'name':'a','file_changed':true}]}", "The router a runs with a former configuration" },
		{ "{'disks':{'clashes':[{'name':'b','other':'a'}]}}", "The iSCSI disks a and b have the same id" },
		{ DISK("'imported':true", "'exports':[{'name':'a','gone':true}]"), "The export a of n2 fails requests" },
		{ DISK("'imported':true", "'error':'refused'"), "n2 does not export a, which other nodes import" },
		{ DISK("'imported':true", "'error':'late','timed_out':true"), "n2 does not answer for its export a" },
		{ DISK("'imported':true", "'exports':[],'complete':false"), "" },
		{ DISK("'users':{'web':true}", "'exports':[]"), "1 service would not survive the loss of n2" },
		{ DISK("'users':{'web':true},'multipath':true", "'exports':[]"), "" },
		{ DISK("'service':'service:web'", "'exports':[]"), "" },
		{ DISK("'service':'service:web'", "'error':'refused'"),
			"n2 could not run web|1 service would not survive the loss of n1" },
		{ "{'quorum':null}", "The quorum is not known on n1" },
		{ "{'quorum':{'quorate':false}," N3_AWAY "," VICTIM "}", "The cluster has no quorum" },
		{ "{'quorum':{'qnetd':'q'}}", "The quorum device gives n1 no votes" },
		{ "{'links':[{'nodeid':2,'link':0,'up':true},{'nodeid':2,'link':1,'up':false}]}",
			"Link 1 from n1 to n2 is down" },
		{ "{'links':[{'nodeid':2,'link':0,'up':false},{'nodeid':2,'link':1,'up':false}]}", "" },
		{ "{'members':[{'name':'n1','member':true,'votes':2,'config_version':1}," MEMBER(2, true) "," MEMBER(3,
			  true) "]}",
			"The nodes run different versions of cluster.conf" },
		{ "{'alerts':{'missing':true,'failing':[{'name':'a','error':'b'}]}}",
			"n1 sends no alerts|Alerts do not reach a" },
		{ "{'fence':{'nodes':[{'name':'n2','watchdog_unarmed':true},{'name':'n3'}]}}", "n2 has no armed watchdog" },
		{ "{'unsent':[2]}", "An edit of cluster.conf on n2 was not sent" },
		{ "{" N3_AWAY "}", "n3 is offline|" AT_RISK },
		{ "{" N3_AWAY ",'quorum':{'device_votes':1}}", "n3 is offline" },
		{ "{" N3_AWAY "," VICTIM "}", "n3 must be fenced|" AT_RISK },
		{ "{" N3_AWAY "," VICTIM ",'outsiders':[{'name':'n3','other_key':true}]}",
			"n3 runs with another key than n1|n3 runs, but is no member|" AT_RISK },
		{ "{" N3_AWAY "," TIE(1) "}", "n3 is offline|" AT_RISK },
		{ "{" N3_AWAY "," FENCED(true, 100) "}", "n3 is offline, and was fenced|" AT_RISK },
		{ "{" FENCED(false, 8000) "}", "n3 was fenced, and is back" },
		{ "{" FENCED(false, 100) "}", "" },
		{ "{" METHODS("'failed'") "}", "Fence method ipmi of n3 fails|Nobody could fence n3" },
		{ "{" METHODS("'failed','passes_elsewhere':true") "}", "Fence method ipmi of n3 fails" },
		{ "{'cluster':{'maintenance':'on; x'},'outlook':{'maintenance_since':8000}}",
			"The cluster is in maintenance mode" },
		{ "{'cluster':{'maintenance':'on; x'},'outlook':{'maintenance_since':100}}",
			"Maintenance mode has been on for over an hour" },
		{ "{" SERVICE("'state_name':'failed','last_owner':'n1'") "}", "web has failed on n1" },
		{ "{" SERVICE("'state_name':'stopped'") "}", "web is stopped" },
		{ "{" SERVICE("'state_name':'stopped','instance':{'spare':true}") "}", "" },
		{ "{" SERVICE("'state_name':'starting'") "}", "" },
		{ "{" SERVICE("'state_name':'recovering','waits_for':'quorum'") "}", "web is waiting" },
		{ "{" SERVICE("'state_name':'disabled'") "}", "" },
		{ "{" SERVICE("'state_name':'disabled'") ",'outlook':{'given_up':['service:web']}}",
			"web was disabled after a failure" },
		{ "{" SERVICE("'state_name':'started','failures_in_a_row':3") "}", "web is unstable" },
		{ "{" SERVICE("'state_name':'started','frozen':true,'partial':true") "}", "web is partial|web is frozen" },
		{ "{'outlook':{'findings':[{'service':'service:web','node':'n2','why':'a','remedy':'b'},"
		  "{'service':'service:web','node':'n2','why':'c','remedy':'b'}]}}",
			"n2 could not run web" },
		{ "{'outlook':{'findings':[{'node':'n2','file':'the cluster key /k','differs_from':'n1'}]}}",
			"n2 has another cluster key than n1" },
		{ BY_HAND(FOUND("n2", "a part")), "web runs on n1, and a part of it also on n2|The cluster is in maintenance mode" },
		{ BY_HAND(FOUND("n1", "nothing") "," FOUND("n2", "a part")),
			"The cluster is in maintenance mode|web does not run on n1|web runs in part on n2" },
		{ "{" STRAY "," SERVICE("'state_name':'started','owner':'n1'") "}", "web runs on n1, and a part of it also on n2" },
		{ "{" STRAY "," SERVICE("'state_name':'started','owner':'n2'") "}", "" },
		{ "{'outlook':{'findings':[{'service':'service:web','node':'n1','file':'its owner','why':'a','remedy':'b'}]}}",
			"web runs on n1, which is unfit for it" },
		{ "{'outlook':{'unanswered':true}}", "A member has not answered the preflight check" },
		{ "{" FATE("'to':null") "}", "1 service would not survive the loss of n1" },
		{ "{" FATE("'to':null,'expected':true") "}", "" },
		{ "{" SERVERS(UP, DOWN) "}", "The real server b of www is down" },
		{ "{" SERVERS("'state':'up','weight_now':0", DOWN) "}", "The virtual server www serves nobody" },
		{ "{'locks':{'spaces':[{'name':'gfs','local':true,'state':'stopped'}]}}", "The lock space gfs grants no locks" },
		{ "{" PAIR("{'state':'standby','partner_state':'active','file_state':'equal'}") "}", "" },
		{ "{" PAIR("{'state':'active','partner_state':'standby','file_state':'differs'}") "}",
			"The two routers have different lvs.cf files" },
		{ "{" PAIR("{'state':'standby','partner_state':'silent'}") "}", "No router is active|The partner is silent" },
		{ "{" PAIR("{'state':'active','partner_state':'standby','partner_health':'unable'}") "}", "The partner cannot serve" },
		{ "{" PAIR("{'state':'active','partner_state':'standby','partner_health':'degraded'}") "}", "The partner is degraded" },
		{ "{'quorum':null,'daemons':{'ccsd':'down','pulse':'down'}}", "pulse does not run" },
		{ "{'daemons':{'pulse':'down'}}", "" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct clu_buf titles = CLU_BUF_INIT;
		json_t *result = judge(rows[i][0]);
		const json_t *f;

		EACH(f, GET(result, "problems")) {
			clu_buf_printf(&titles, "%s%s", titles.len ? "|" : "", text_of(f, "title"));
			if (!*text_of(f, "cause") || !*text_of(f, "remedy"))
				fail_msg("\"%s\" lacks its cause or its remedy", text_of(f, "title"));
		}
		assert_string_equal(clu_buf_text(&titles), rows[i][1]);
		clu_buf_free(&titles);
		json_decref(result);
	}
}

static void a_dangerous_remedy_has_its_warning(void **state)
{
	json_t *result = judge("{" N3_AWAY "," VICTIM "}");

	assert_string_equal(text_of(json_array_get(GET(result, "problems"), 0), "remedy"),
		"fence_ack_manual n3 (only if you know that the machine is off)");
	json_decref(result);
}

static void the_end_of_maintenance_mode_is_not_advised_twice(void **state)
{
	json_t *result = judge("{'cluster':{'maintenance':'x'},'outlook':{'maintenance_ends':true}}");

	assert_non_null(strstr(text_of(json_array_get(GET(result, "problems"), 0), "remedy"), "asked for already"));
	json_decref(result);
}

static void a_remedy_has_all_its_steps(void **state)
{
	static const char *const rows[][2] = {
		{ "{" SERVICE("'state_name':'failed','remedy':'clusvcadm -d service:web'," STEP("disable", "web")) "}",
			"after that, clusvcadm -e web" },
		{ "{" SERVICE("'state_name':'stopped','frozen':true") "}", "clusvcadm -U web; clusvcadm -e web" },
		{ "{'cluster':{'maintenance':'on; x','services':[{'name':'service:web','state_name':'stopped'}]}}",
			"maintenance off; clusvcadm -e web" },
		{ "{'fence':{'victims':[{'name':'n3','state':'fencing','attempts':0}]}}", "wait for the fence agent" },
		{ "{'fence':{'members':[1,2,3],'watchdog_error':'a'}}", "load the driver" },
		{ "{'fence':{'members':[1],'watchdog_error':'a'}}", "start the missing nodes" },
		{ "{'quorum':{'config_state':'restart'}}", "a node that restarts may be unable to join" },
		{ "{" SERVICE("'state_name':'started','owner':'n2','waits_for':'the stop of fs:a'") "}", "log on n2" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json_t *result = judge(rows[i][0]);
		const char *remedy = text_of(json_array_get(GET(result, "problems"), 0), "remedy");

		if (!strstr(remedy, rows[i][1]))
			fail_msg("\"%s\" lacks \"%s\"", remedy, rows[i][1]);
		json_decref(result);
	}
}

static void the_loss_of_n1_is_judged_by_all_three_questions(void **state)
{
	static const char *const rows[][3] = {
		{ "{}", "yes", "quorum holds; it can be fenced; 1 service moves" },
		{ "{" FATE("'to':null") "}", "no", "quorum holds; it can be fenced; no service moves; 1 stays down" },
		{ "{" FATE("'to':null,'expected':true") "," SERVICE("'state_name':'started','instance':{'node':'n1'}") "}", "yes",
			"quorum holds; it can be fenced; no service moves" },
		{ "{" N3_AWAY "}", "no", "the others lose quorum, and every service stops" },
		{ "{'cluster':{'fence_check':null}}", "unknown",
			"quorum holds; its fence methods have not passed a fence_check yet; 1 service moves" },
		{ "{" FATE("'from':'n1','to':'n2'") "," SERVICE("'state_name':'starting'") "}", "unknown",
			"quorum holds; it can be fenced; 1 service moves; a start or an update is under way, and may fail" },
		{ "{'outlook':null}", "unknown", "quorum holds; it can be fenced; where its services go is not known at present" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json_t *result = judge(rows[i][0]);
		const json_t *n1 = json_array_get(GET(result, "survival"), 0);

		assert_string_equal(text_of(n1, "survives"), rows[i][1]);
		assert_string_equal(text_of(n1, "summary"), rows[i][2]);
		json_decref(result);
	}
}

static void a_freeze_is_not_dated_by_the_start(void **state)
{
	json_t *result = judge("{" SERVICE("'state_name':'started','frozen':true,'last_transition':100") "}");
	const json_t *frozen = json_array_get(GET(result, "problems"), 0);

	assert_string_equal(text_of(frozen, "kind"), "service-frozen");
	assert_null(GET(frozen, "since"));
	json_decref(result);
}

static void one_cause_is_one_problem(void **state)
{
	static const char *const rows[][3] = {
		{ "{" N3_AWAY "," VICTIM "}", "{" SERVICE(WAITS("confirm-off", "n3")) "}",
			"fault[node-unfenced service-down quorum-at-risk]" },
		{ "{" N3_AWAY "," FENCED(true, 100) "}",
			"{" SERVICE("'state_name':'started'},{'name':'replica:web@3','state_name':'stopped','waits_for':'x',"
				    "'instance':{'node':'n3'},'replica':{'of':'service:web'}") "}",
			"warning[node-fenced service-down replica-out-of-sync quorum-at-risk]" },
		{ "{" N3_AWAY "}", "{" SERVICE("'state_name':'stopped','owner':'none','last_owner':'n3'") "}",
			"fault[service-down]warning[node-offline quorum-at-risk]" },
		{ "{}", "{" SERVICE(WAITS("disable", "db") "},{'name':'db','state_name':'failed'") "}",
			"fault[service-failed service-down]" },
		{ "{}", "{" SERVICE(WAITS("enable", "db") "},{'name':'db'," WAITS("enable", "service:web")) "}",
			"fault[service-down]fault[service-down]" },
		{ "{'cluster':{'nodes':[" NODE(1, true) "," NODE(2, true) ",{'name':'n3','online':true}]}}",
			"{" SERVICE("'state_name':'started'},{'name':'replica:web@3','state_name':'stopped','waits_for':'x',"
				    "'instance':{'node':'n3'},'replica':{'of':'service:web'}") "}",
			"warning[node-not-ready service-down replica-out-of-sync]" },
		{ "{}", "{" METHODS("'failed'") "}", "warning[fence-method cannot-fence]" },
		{ "{}", "{'quorum':null,'daemons':{'fenced':'down'}}", "fault[daemon-down daemon-down]" },
		{ "{}", "{'pacemaker':true,'daemons':{'fenced':'down'}}", "fault[pacemaker]" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json_t *result = judge_both(rows[i][0], rows[i][1]), *groups = problems_by_cause(GET(result, "problems"));
		struct clu_buf kinds = CLU_BUF_INIT;
		const json_t *group, *f;

		EACH(group, groups) {
			clu_buf_str(&kinds, problems_worst(group));
			EACH(f, group)
				clu_buf_printf(&kinds, "%s%s", f_at ? " " : "[", text_of(f, "kind"));
			clu_buf_str(&kinds, "]");
		}
		assert_string_equal(clu_buf_text(&kinds), rows[i][2]);
		clu_buf_free(&kinds);
		json_decref(groups);
		json_decref(result);
	}
}

static void a_stopped_node_is_told_to_start(void **state)
{
	json_t *result = judge("{'quorum':null,'daemons':{'ccsd':'down'}}");

	assert_int_equal(clu_finding_verb(problems_find(GET(result, "problems"), "title", "The cluster does not run on n1")),
		CLU_DO_JOIN);
	json_decref(result);
}

static void only_a_silent_victim_may_be_confirmed_off(void **state)
{
	for (int runs = 0; runs < 2; runs++) {
		json_t *result = judge_both("{" N3_AWAY "," VICTIM "}", runs ? "{'outsiders':[{'name':'n3'}]}" : "{}");
		const json_t *f = problems_find(GET(result, "problems"), "kind", "node-unfenced");

		assert_int_equal(clu_finding_verb(f), runs ? CLU_DO_EDIT_FENCING : CLU_DO_CONFIRM_OFF);
		assert_string_equal(clu_finding_argument(f), "n3");
		json_decref(result);
	}
}

static void the_dump_of_an_old_pulse_gives_the_same_fields(void **state)
{
	char dump[] = "role: backup\nstate: active\npartner's reach: 1\npartner: standby, unable\nheard on:\n"
		      "lvs.cf: differs from the partner's\n";
	Hawser__PulseStatus s = HAWSER__PULSE_STATUS__INIT;

	status_compat_pulse(dump, &s);
	assert_string_equal(s.state, "active");
	assert_string_equal(s.partner_state, "standby");
	assert_string_equal(s.partner_health, "unable");
	assert_string_equal(s.file_state, "differs");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_state_has_its_problems),
		cmocka_unit_test(the_dump_of_an_old_pulse_gives_the_same_fields),
		cmocka_unit_test(one_cause_is_one_problem),
		cmocka_unit_test(a_stopped_node_is_told_to_start),
		cmocka_unit_test(only_a_silent_victim_may_be_confirmed_off),
		cmocka_unit_test(a_dangerous_remedy_has_its_warning),
		cmocka_unit_test(a_freeze_is_not_dated_by_the_start),
		cmocka_unit_test(the_end_of_maintenance_mode_is_not_advised_twice),
		cmocka_unit_test(a_remedy_has_all_its_steps),
		cmocka_unit_test(the_loss_of_n1_is_judged_by_all_three_questions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
