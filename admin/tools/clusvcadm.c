/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusvcadm: enable, disable, move, ... services. Historical options, messages and exit codes. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <jansson.h>
#include <poll.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_client.h"
#include "clu_stdout.h"
#include "clu_usage.h"
#include "clusvcadm_copies.h"
#include "clusvcadm_drain.h"
#include "clusvcadm_dry.h"
#include "clusvcadm_run.h"
#include "clusvcadm_why.h"
#include "cman_call.h"
#include "rg_members.h"
#include "rg_core.h"
#include "rgmanager.pb-c.h"

static const struct verb {
	char letter;
	const char *op, *words;
} verbs[] = {
	{ 'B', "failback", "failing back" },
	{ 'P', "drop_standbys", "dropping the standbys of" },
	{ 'e', "enable", "trying to enable" }, { 'd', "disable", "disabling" }, { 'r', "relocate", "relocate" },
	{ 'M', "migrate", "migrate" }, { 'R', "restart", "trying to restart" }, { 's', "stop", "stopping" },
	{ 'Z', "freeze", "freezing" }, { 'U', "unfreeze", "unfreezing" }, { 'c', "convalesce", "convalescing" },
};

static const struct verb accept_loss = { 'e', "accept_loss", "trying to enable" };

static const struct clu_usage options = {
	.head = "Usage: clusvcadm COMMAND [--dry-run [--json]]\n\nResource Group Control Commands:\n",
	.tail = "\nManual: man 8 clusvcadm\n",
	.column = 29,
	.options = {
		{ 'e', true, "", " GROUP", "enable: start it here, or where -m or -F says" },
		{ 'd', true, "", " GROUP", "disable: stop it and keep it stopped" },
		{ 'r', true, "", " GROUP", "relocate: to the node of -m, or to the best other node" },
		{ 'M', true, "", " GROUP", "migrate a virtual machine live, to the node of -m" },
		{ 'R', true, "", " GROUP", "restart on its owner" },
		{ 's', true, "", " GROUP", "stop until the next event" },
		{ 'Z', true, "", " GROUP", "freeze: leave it alone, whatever happens" },
		{ 'U', true, "", " GROUP", "unfreeze" },
		{ 'c', true, "", " GROUP", "convalesce: start what was switched off as non-critical" },
		{ 'B', false, "failback", " GROUP", "move it to the node that its failover domain prefers" },
		{ 'P', false, "drop-standbys", " GROUP", "on the primary, for agents: record that no standby is in sync" },
		{ 'N', false, "drain", " NODE", "no service starts on NODE, and what runs there moves away" },
		{ 'O', false, "undrain", " NODE", "end that" },
		{ 'W', false, "why", " GROUP", "why it is where it is: the rule for each node, and its last moves" },
		CLU_USAGE_TEXT(0, "\nResource Group Locking (for cluster Shutdown / Debugging):\n"),
		{ 'l', true, "", "", "lock" },
		{ 'u', true, "", "", "unlock" },
		{ 'S', true, "", "", "show the lock state" },
		CLU_USAGE_TEXT(0, "\nOptions:\n"),
		{ 'm', true, "", " NODE", NULL },
		{ 'n', true, "", " NODE", "target member; of a service with instances, the instance of that node" },
		{ 'F', true, "", "", "place by the rules of the failover domain" },
		{ 'X', false, "force", "",
			"with -d: disable a failed service even if its stop fails again; stop it by hand first\n"
			"with -r or -M: move it even to a node where it is expected to fail" },
		{ 'A', false, "accept-loss", "", "with -e and -m: promote the copy on NODE, even if it lacks acknowledged writes" },
		{ 'Y', false, "reason", " TEXT", "with -d or -Z: record why, beside who and when" },
		{ 'w', false, "wait", "", "with --drain: until its services have moved" },
		{ 'D', false, "dry-run", "", "with any command: what it would do and why, with nothing done" },
		{ 'j', false, "json", "", "with --why or --dry-run: as JSON" },
		{ 'q', true, "", "", "no output" },
		{ 'V', true, "", "", NULL },
		{ 'v', true, "version", "", "version" },
		{ 'h', true, "", "", "this text, with exit code 1" },
		{ 'H', false, "help", "", "this text" },
	},
};

static int usage(FILE *f, int code)
{
	clu_usage_write(f, &options);
	return code;
}

static const struct verb *verb_of(int letter)
{
	for (unsigned i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (verbs[i].letter == letter)
			return &verbs[i];
	return NULL;
}

static unsigned common(const char *a, const char *b)
{
	unsigned n = 0;

	while (a[n] && a[n] == b[n])
		n++;
	return n;
}

static bool reach_cluster(const struct cman_info **ret)
{
	struct clu_buf why = CLU_BUF_INIT;
	int r = rg_members_get(ret);

	if (r >= 0)
		return true;
	printf("Could not connect to cluster service\n");
	(void)fflush(stdout);
	cman_call_explain_as("clusvcadm", r, &why);
	fputs(clu_buf_text(&why), stderr);
	clu_buf_free(&why);
	return false;
}

/* The member of that name; failing that, the one that begins most like it. NULL after a message. */
static const struct cman_member *find_member(const struct cman_info *info, const char *name)
{
	const struct cman_member *best = cman_info_find(info, name);
	unsigned most = 0;
	bool twice = false;

	if (best)
		return best;
	printf("'%s' not in membership list\n", name);
	for (unsigned i = 0; i < info->n_members; i++) {
		unsigned n = common(info->members[i].name, name);

		twice = n == most ? twice || n : n > most ? false : twice;
		if (n > most) {
			most = n;
			best = &info->members[i];
		}
	}
	if (!best) {
		printf("No matches for '%s' found\n", name);
		return NULL;
	}
	if (twice) {
		printf("More than one possible match for '%s' found\n", name);
		return NULL;
	}
	printf("Closest match: '%s'\n", best->name);
	return best;
}

static int finish(const Hawser__RgAnswer *a, const struct verb *v, const char *svc, const struct cman_member *target)
{
	bool moved = v->letter == 'e' || v->letter == 'r' || v->letter == 'B';

	printf("%s\n", rg_code_text(a->code));
	if (a->code == RG_ESUCCESS && moved)
		printf("%s%s is now running on %s\n", target && target->nodeid != a->owner ? "Warning: " : "", svc, a->owner_name);
	fflush(stdout);
	if (a->code != RG_ESUCCESS && a->code != RG_ERUN && *a->why)
		fprintf(stderr, "clusvcadm: %s\n", a->why);
	else if (a->code == RG_ESUCCESS && *a->why && (moved || v->letter == 'R'))
		fprintf(stderr, "clusvcadm: warning: %s\n", a->why);
	if (a->code == RG_EABORT && v->letter == 'd')
		fprintf(stderr, "clusvcadm: %s stays failed. Remove the cause and disable it again; or stop its resources by hand, "
			"then add --force\n", svc);
	return a->code == RG_ERUN ? 0 : a->code & 0xff;
}

static struct clusvcadm_opt opt;

static bool is_utf8(const char *text)
{
	json_t *j = json_string(text);

	json_decref(j);
	return j != NULL;
}

/* Root may name another user; nobody else can. */
static const char *operator_name(void)
{
	const struct passwd *pw = getpwuid(getuid());
	const char *name = getuid() ? NULL : getenv("SUDO_USER");

	if (!name)
		name = pw ? pw->pw_name : "";
	return strlen(name) <= 32 && is_utf8(name) ? name : "";
}

#define COPY_START_S 30u /* for the copies of a new service */

/* After a temporary failure it asks again, once a second. */
static int run_retrying(struct clu_client *c, const Hawser__RgRequest *q, unsigned retries, Hawser__RgAnswer **ret)
{
	for (;;) {
		Hawser__RgRequest attempt = *q;
		int r = clusvcadm_run(c, &attempt, CLUSVCADM_TO_THE_END, ret);

		if (r < 0 || (*ret)->code != RG_EAGAIN || !retries--)
			return r;
		hawser__rg_answer__free_unpacked(*ret, NULL);
		*ret = NULL;
		(void)poll(NULL, 0, 1000);
	}
}

static int operate(const struct verb *v, const char *svc, const char *node, const char *reason, bool force)
{
	const struct cman_info *info;
	const struct cman_member *target = NULL;
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	Hawser__RgAnswer *a = NULL;
	struct clu_client *c = NULL;
	uint32_t primary;
	int r;

	if (v->letter == 'M' && !node) {
		printf("Migration requires a target cluster member\n");
		return 1;
	}
	q.verb = (char *)"op";
	q.op = (char *)v->op;
	q.svc = (char *)svc;
	q.by_domain = opt.by_domain;
	q.force = force;
	q.reason = (char *)(reason ? reason : "");
	q.user = (char *)operator_name();
	if (opt.dry) {
		q.node = (char *)(node ? node : "");
		return clusvcadm_dry(&q, opt.json);
	}
	if (!reach_cluster(&info))
		return 1;
	if (v == &accept_loss && !cman_info_find(info, node)) {
		fprintf(stderr, "clusvcadm: '%s' is no member; --accept-loss needs the exact name, as clustat shows it\n", node);
		return 1;
	}
	if (node) {
		target = find_member(info, node);
		if (!target)
			return 1;
		if (v->letter == 'M' && !target->member) {
			printf("'%s' is offline\n", target->name);
			return 1;
		}
	}
	q.target = target ? target->nodeid : 0;
	primary = v == &accept_loss ? 0 : clusvcadm_copies_before(v->letter, svc);
	if (v->letter == 'r' || v->letter == 'M')
		printf("Trying to %s %s%s%s...", v->words, svc, target ? " to " : "", target ? target->name : "");
	else if (target)
		printf("Member %s %s %s...", target->name, v->words, svc);
	else
		printf("Local machine %s %s...", v->words, svc);
	fflush(stdout);
	r = clu_client_connect("rgmanager", CLU_CLIENT_DEADLINE_MS, 0, &c);
	if (r < 0) {
		printf("Could not connect to resource group manager\n");
		clusvcadm_explain(r);
		return 1;
	}
	clusvcadm_refresh(&q);
	r = run_retrying(c, &q, v == &accept_loss ? COPY_START_S : 0, &a);
	if (r < 0)
		clusvcadm_explain(r);
	r = r < 0 ? 1 : finish(a, v, svc, target);
	if (!r)
		clusvcadm_copies_after(v->letter, svc, primary);
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
	clu_client_close(c);
	return r;
}

static int lock_state(void)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	ProtobufCMessage *m = NULL;
	int r;

	q.verb = (char *)"status";
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m);
	if (r < 0) {
		printf("Could not connect to resource group manager\nQuery operation failed\n");
		return 1;
	}
	printf("Resource groups %s\n", ((Hawser__RgAnswer *)m)->status->locked ? "locked" : "unlocked");
	protobuf_c_message_free_unpacked(m, NULL);
	return 0;
}

static int locking(bool lock)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	Hawser__RgAnswer *a = NULL;
	struct clu_client *c = NULL;
	int r;

	q.verb = (char *)"op";
	q.op = (char *)(lock ? "lock" : "unlock");
	if (opt.dry)
		return clusvcadm_dry(&q, opt.json);
	r = clu_client_connect("rgmanager", CLU_CLIENT_DEADLINE_MS, 0, &c);
	if (r < 0)
		printf("Could not connect to resource group manager\n");
	if (r == 0)
		r = clusvcadm_run(c, &q, CLUSVCADM_TO_THE_END, &a);
	if (r == 0 && a->code == RG_ESUCCESS) {
		printf("Resource groups %s\n", lock ? "locked" : "unlocked");
	} else {
		printf("%s operation failed\n", lock ? "Lock" : "Unlock");
		r = -EIO;
	}
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
	clu_client_close(c);
	return r < 0;
}

int main(int argc, char **argv)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&options);
	const struct verb *v = NULL;
	const char *node = NULL, *drained = NULL, *reason = NULL;
	bool why = false, on = false, force = false, accepts = false;
	char svc[128] = "";
	int c, lock = 0;

	clu_stdout_watch("clusvcadm");
	while ((c = clu_getopt(argc, argv, spec.letters, spec.longs, "eMdrncmRsZUWNOBYP", 1)) != -1) {
		switch (c) {
		case 'l':
		case 'u':
		case 'S':
			lock = c;
			break;
		case 'm':
		case 'n':
			node = optarg;
			break;
		case 'Y':
			reason = optarg;
			break;
		case 'X':
			force = true;
			break;
		case 'A':
			accepts = true;
			break;
		case 'j':
			opt.json = true;
			break;
		case 'D':
			opt.dry = true;
			break;
		case 'w':
			opt.wait = true;
			break;
		case 'N':
		case 'O':
			drained = optarg;
			on = c == 'N';
			break;
		case 'F':
			opt.by_domain = true;
			break;
		case 'q':
			if (!freopen("/dev/null", "w", stdout))
				return 1;
			break;
		case 'v':
		case 'V':
			printf("%s\n", PACKAGE_VERSION);
			return 0;
		case 'H':
			return usage(stdout, 0);
		case 'h':	/* COMPAT: 1 */
			return usage(stdout, 1);
		default:
			why = c == 'W';
			v = verb_of(c);
			if (!v && !why)
				return usage(stderr, 1);
			snprintf(svc, sizeof(svc), "%s%.100s", strchr(optarg, ':') ? "" : "service:", optarg);
		}
	}
	if (optind < argc && v)
		fputs("clusvcadm: a command takes one service, and a node is named with -m\n", stderr);
	clu_args_end(argc, argv, optind);
	clu_args_one_of("lSueMdrcRsZUWNOBP");
	clu_args_one_of("mn");
	if (reason && (lock || !v || (v->letter != 'd' && v->letter != 'Z'))) {
		fprintf(stderr, "clusvcadm: --reason goes with -d or -Z only\n");
		return 1;
	}
	if (force && (lock || !v || !strchr("drM", v->letter))) {
		fprintf(stderr, "clusvcadm: --force goes with -d, -r or -M only\n");
		return 1;
	}
	if (accepts && (!v || v->letter != 'e' || !node)) {
		fprintf(stderr, "clusvcadm: --accept-loss goes with -e GROUP -m NODE only\n");
		return 1;
	}
	if (v && v->letter == 'P')
		clu_args_only("--drop-standbys", "Pq");
	if (reason && (strlen(reason) > RG_REASON_MAX || !is_utf8(reason))) {
		fprintf(stderr, "clusvcadm: --reason takes one line of UTF-8, of %d bytes at most; nothing was done\n", RG_REASON_MAX);
		return 1;
	}
	if (lock) {
		clu_args_only("a lock command", lock == 'S' ? "Sq" : opt.dry ? "luqDj" : "luq");
		return lock == 'S' ? lock_state() : locking(lock == 'l');
	}
	if (why) {
		clu_args_only("--why", "Wjq");
		return clusvcadm_why(svc, opt.json);
	}
	if (drained && !v && !node && (!opt.json || opt.dry))
		return clusvcadm_drain(drained, on, &opt);
	if (!v || drained || opt.wait || (opt.json && !opt.dry))
		return usage(stderr, 1);
	if (v->letter == 'B' && node) {
		fprintf(stderr, "clusvcadm: --failback chooses the node itself; -r moves to a node that you name\n");
		return 1;
	}
	if (opt.by_domain && node) {
		fprintf(stderr, "Cannot use '-F' with '-n' or '-m'\n");
		return 1;
	}
	return operate(accepts ? &accept_loss : v, svc, node, reason, force);
}
