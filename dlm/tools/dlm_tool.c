/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlm_tool: lock spaces and their locks, for people and scripts. Historical commands, options and layouts. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_client.h"
#include "clu_path.h"
#include "clu_spin.h"
#include "dlm_gfs2_tool.h"
#include "dlm_grow_tool.h"
#include "dlm_handle.h"
#include "dlm_modes.h"
#include "dlm_show_tool.h"
#include "fenced_ask.h"
#include "libdlm.h"

#define ASK_MS 10000u
#define TURN_MS 1000
#define QUIET_TURNS 2u /* a join takes a second after a node has come */
#define TIMEOUT_S 300u

struct options {
	bool all_nodes, copies, summary, verbose, wide, json, excl, fs;
	mode_t mode;
	unsigned timeout; /* of a join or leave, in seconds; 0: none */
	char *word[3]; /* command, and what stands behind it */
	unsigned n;
};

static void usage(FILE *f)
{
	fputs("Usage: dlm_tool ls|status|why|holders|dump|join|leave|joinleave|lockdump|lockdebug|deadlock_check|fence_ack|plocks"
	      "|grow [options] [name]\n"
	      "\n"
	      "  ls [SPACE]                  lock spaces of this node, and their members\n"
	      "  status                      this node and the others, as the lock manager sees them\n"
	      "  why [SPACE]                 what a lock space or GFS2 waits for, and what ends that\n"
	      "  holders [SPACE] RESOURCE    which process on which node holds it or waits for it\n"
	      "  join SPACE                  have this node join a lock space; it stays when this command ends\n"
	      "  leave SPACE                 have it leave again, and give up its orphan locks\n"
	      "  joinleave SPACE             both\n"
	      "  lockdump SPACE              one line for each lock\n"
	      "  lockdebug SPACE             each resource with its queues\n"
	      "  deadlock_check SPACE        find processes that wait for each other, and cancel requests until none does\n"
	      "  fence_ack NODE              confirm that a failed node is off; NODE is its name or id\n"
	      "  plocks SPACE                posix locks of file systems: dlmd has none\n"
	      "  grow GROUP/VOLUME [SIZE]    extend a logical volume and its GFS2 on all nodes; SIZE as +10G\n"
	      "  dump                        the daemon's state as text\n"
	      "\n"
	      "  -n         also nodes that have left, in ls\n"
	      "  -e 0|1     join: fail if this node is in it already (0)\n"
	      "  -f 0|1     join: for a file system (0)\n"
	      "  -m MODE    join: who may use it, octal, as of a file (0600)\n"
	      "  -t SEC     join, leave: fail after so long a wait; 0: never (300)\n"
	      "  -M         also locks of other nodes that this one masters, in lockdump\n"
	      "  -s         a summary behind lockdebug\n"
	      "  -v, -w     more, and wider lines, in lockdebug\n"
	      "  -i SEC     wait so long before anything is done\n"
	      "  --json     ls, status, holders, lockdump as JSON\n"
	      "  -h, -V     this help; the version\n",
		f);
}

static int complain(int error, const Hawser__DlmAnswer *a)
{
	struct clu_buf b = CLU_BUF_INIT;

	if (a && *a->why)
		clu_buf_str(&b, a->why);
	else
		clu_client_explain("dlmd", error, &b);
	fprintf(stderr, "dlm_tool: %s\n", clu_buf_text(&b));
	clu_buf_free(&b);
	return 1;
}

/* With an error, the answer is NULL or has the reason. */
static Hawser__DlmAnswer *ask_quietly(const char *verb, const char *space, const char *resource, uint32_t cursor, int *ret_error)
{
	Hawser__DlmRequest q = HAWSER__DLM_REQUEST__INIT;
	ProtobufCMessage *m = NULL;

	q.verb = (char *)verb;
	q.space = (char *)(space ? space : "");
	if (resource)
		q.resource = (ProtobufCBinaryData){ strlen(resource), (uint8_t *)resource };
	q.cursor = cursor;
	*ret_error = clu_client_once_pb("dlmd", &q.base, ASK_MS, &hawser__dlm_answer__descriptor, &m);
	return (Hawser__DlmAnswer *)m;
}

/* NULL: the reason was printed. quiet: not if no dlmd runs. */
static Hawser__DlmAnswer *ask(const char *verb, const char *space, const char *resource, uint32_t cursor, bool quiet)
{
	int r;
	Hawser__DlmAnswer *a = ask_quietly(verb, space, resource, cursor, &r);

	if (r == 0)
		return a;
	if (!quiet || r == -ETIMEDOUT || r == -EACCES || r == -EPERM)
		(void)complain(r, a);
	if (a)
		hawser__dlm_answer__free_unpacked(a, NULL);
	return NULL;
}

static void done(Hawser__DlmAnswer *a)
{
	hawser__dlm_answer__free_unpacked(a, NULL);
}

/* ---- commands ---- */

static int cmd_ls(const struct options *o)
{
	/* Scripts look at the exit code only: without a daemon there is nothing to list. */
	Hawser__DlmAnswer *a = ask("info", NULL, NULL, 0, !o->json);

	if (!a)
		return 1;
	if (o->json)
		dlm_print_info_json(stdout, a, o->word[1]);
	else
		dlm_print_ls(stdout, a, o->word[1], o->all_nodes);
	done(a);
	return 0;
}

static int cmd_status(const struct options *o)
{
	Hawser__DlmAnswer *a = ask("info", NULL, NULL, 0, true);

	if (!a) {
		fputs("cannot connect to dlmd\n", stdout);
		return 0;
	}
	if (o->json)
		dlm_print_info_json(stdout, a, NULL);
	else
		dlm_print_status(stdout, a);
	done(a);
	return 0;
}

static bool explain_gfs2(const char *space)
{
	struct dlm_gfs2_facts facts = { .sysfs = "/sys", .run = clu_path(CLU_PATH_RUN) };
	Hawser__FencedNews *news = NULL;
	bool found;

	if (access("/sys/fs/gfs2", F_OK) < 0)
		return false;
	if (fenced_ask("info", NULL, 0, ASK_MS, &news, NULL) == 0)
		facts.fenced = news;
	found = dlm_gfs2_why(stdout, &facts, space);
	if (news)
		hawser__fenced_news__free_unpacked(news, NULL);
	return found;
}

static int cmd_why(const struct options *o)
{
	bool found = explain_gfs2(o->word[1]);
	Hawser__DlmAnswer *a = ask("info", NULL, NULL, 0, false);

	if (!a)
		return 1;
	found |= dlm_print_why(stdout, a, o->word[1]);
	done(a);
	if (found)
		return 0;
	if (o->word[1])
		fprintf(stderr, "dlm_tool: this node is not in the lock space %s: dlm_tool ls lists those it is in\n",
			o->word[1]);
	else
		puts("this node is in no lock space");
	if (!access("/sys/kernel/dlm", F_OK))
		fputs("dlm_tool: that covers dlmd and GFS2; /sys/kernel/dlm lists all lock spaces of the kernel\n", stderr);
	return o->word[1] != NULL;
}

static int holders_in(
	const char *space, const char *resource, const Hawser__DlmAnswer *nodes, bool named, bool json, bool *found)
{
	Hawser__DlmAnswer *a = ask("holders", space, resource, 0, false);
	size_t n = 0;

	if (!a)
		return 1;
	for (size_t i = 0; a->report && i < a->report->n_resources; i++)
		n += a->report->resources[i]->n_locks;
	if (a->report && (named || n)) {
		if (json && *found)
			fputs(",\n", stdout);
		if (!json && !named)
			printf("%s%s:\n", *found ? "\n" : "", space);
		dlm_print_holders(stdout, nodes, space, a->report, json);
	}
	*found = *found || n;
	done(a);
	return 0;
}

static int cmd_holders(const struct options *o)
{
	const char *space = o->n > 2 ? o->word[1] : NULL, *resource = o->n > 2 ? o->word[2] : o->word[1];
	Hawser__DlmAnswer *a = ask("info", NULL, NULL, 0, false);
	bool found = false;
	int r = 0;

	if (!a)
		return 1;
	if (o->json)
		fputs("[\n", stdout);
	if (space)
		r = holders_in(space, resource, a, true, o->json, &found);
	for (size_t i = 0; !space && i < a->n_spaces; i++)
		r |= holders_in(a->spaces[i]->name, resource, a, false, o->json, &found);
	if (o->json)
		fputs("]\n", stdout);
	if (!space && !found && !r && !o->json)
		puts("nobody holds it or waits for it");
	done(a);
	return r;
}

static int cmd_locks(const struct options *o)
{
	struct dlm_debug d = { .verbose = o->verbose, .wide = o->wide, .summary = o->summary };
	bool dump = !strcmp(o->word[0], "lockdump"), first = true;
	uint32_t cursor = 0;

	if (o->json)
		fputs("[", stdout);
	do {
		Hawser__DlmAnswer *a = ask("locks", o->word[1], NULL, cursor, false);

		if (!a)
			return 1;
		d.self = a->nodeid;
		cursor = a->cursor;
		if (a->report && o->json)
			dlm_print_locks_json(stdout, a->report, &first);
		else if (a->report && dump)
			dlm_print_lockdump(stdout, a->report, d.self, o->copies);
		else if (a->report)
			dlm_print_debug(stdout, a->report, &d);
		if (a->report && a->report->more)
			fprintf(stderr, "dlm_tool: a resource has more locks than can be shown\n");
		done(a);
	} while (cursor);
	if (o->json)
		fputs("\n]\n", stdout);
	if (!dump && o->summary)
		dlm_print_summary(stdout, &d);
	return 0;
}

static int cmd_deadlock(const struct options *o)
{
	Hawser__DlmAnswer *a = ask("deadlock", o->word[1], NULL, 0, false);

	if (!a)
		return 1;
	if (a->cancelled)
		printf("%u requests were cancelled: their programs get EDEADLK\n", a->cancelled);
	else
		puts("nobody waits in a circle");
	done(a);
	return 0;
}

static int cmd_dump(const struct options *o)
{
	struct clu_buf b = CLU_BUF_INIT;
	int r = clu_client_dump("dlmd", ASK_MS, &b);

	(void)o;
	if (r == 0)
		fputs(clu_buf_text(&b), stdout);
	clu_buf_free(&b);
	return r < 0 ? complain(r, NULL) : 0;
}

/* What follows "error N" in the historical messages. */
static const char *reason(int error)
{
	switch (error) {
	case EUNATCH:
		return "dlmd does not run on this node: systemctl start dlmd";
	case EPERM:
	case EACCES:
		return "only root may do that";
	case EIO:
		return "dlmd cannot write to its run directory; its log says why";
	case ESHUTDOWN:
		return "dlmd is ending; start it again when it has";
	case EEXIST:
		return "this node is in the lock space already";
	case ENOENT:
		return "this node is not in the lock space: dlm_tool ls lists those it is in";
	case EINVAL:
		return "a name has 1 to 64 bytes, and no slash";
	case ENOSPC:
		return "there are too many lock spaces, or another one has the same id";
	case EBUSY:
		return "running programs use it; end them first. dlm_tool lockdump names those with locks";
	case ETIMEDOUT:
		return "no answer in time; dlmd may still carry it out: check with dlm_tool ls";
	default:
		return strerror(error);
	}
}

/* Prints what the lock space waits for if `print` is set. false: dlmd hangs. */
static bool explain_wait(const char *space, bool print)
{
	int error;
	Hawser__DlmAnswer *a = ask_quietly("info", NULL, NULL, 0, &error);

	if (error == -ETIMEDOUT)
		(void)complain(error, NULL);
	else if (!error && print)
		(void)dlm_print_why(stderr, a, space);
	if (a)
		done(a);
	return error != -ETIMEDOUT;
}

static int await_answer(const struct options *o, int s)
{
	uint64_t end_ms = o->timeout ? clu_spin_now() / 1000000 + o->timeout * 1000ull : UINT64_MAX;
	int fds[DLM_NFDS] = { -1, -1, -1 };
	struct dlm_answer a;

	for (unsigned turn = 0; dlm_link_await(s, TURN_MS, &a, fds) < 0; turn++) {
		bool late = clu_spin_now() / 1000000 >= end_ms;

		if (errno != ETIMEDOUT)
			return errno;
		if (!explain_wait(o->word[1], turn == QUIET_TURNS || late) || late)
			return ETIMEDOUT;
	}
	for (unsigned i = 0; i < DLM_NFDS; i++)
		if (fds[i] >= 0)
			close(fds[i]);
	return 0;
}

/* A join or a leave: 0 or an errno. Not through libdlm, which waits for quorum and fencing silently and without a limit. */
static int call(const struct options *o, struct dlm_call q)
{
	int s, error;

	q.len = (uint32_t)strnlen(o->word[1], sizeof(q.name) + 1);
	if (!q.len || q.len > sizeof(q.name))
		return EINVAL;
	memcpy(q.name, o->word[1], q.len);
	s = dlm_link_connect();
	if (s < 0)
		return errno;
	error = dlm_link_send(s, &q) < 0 ? errno : await_answer(o, s);
	close(s);
	return error;
}

static int join(const struct options *o)
{
	uint32_t flags = (o->excl ? DLM_NEW_EXCL : 0) | (o->fs ? DLM_NEW_FS : 0);
	int error;

	printf("Joining lockspace \"%s\" permission %o %s%s\n", o->word[1], (unsigned)o->mode,
		o->excl ? "flags NEWEXCL " : "", o->fs ? "FS " : "");
	fflush(stdout);
	error = call(o, (struct dlm_call){ .op = DLM_CALL_NEW, .flags = flags, .mode = (int32_t)o->mode });
	if (error) {
		fprintf(stderr, "dlm_new_lockspace %s error %d: %s\n", o->word[1], error, reason(error));
		return 255;
	}
	puts("done");
	return 0;
}

/* 1 or 0; -1: dlmd does not say. */
static int is_member(const char *space)
{
	Hawser__DlmAnswer *a = ask("info", NULL, NULL, 0, true);
	int member = 0;

	if (!a)
		return -1;
	for (size_t i = 0; i < a->n_spaces; i++)
		member |= a->spaces[i]->local && !strcmp(a->spaces[i]->name, space);
	done(a);
	return member;
}

/* all: for every user that dlmd has counted, which libdlm has no call for. */
static int release(const struct options *o, bool all)
{
	const char *space = o->word[1];
	dlm_lshandle_t ls;
	int error;

	printf("Leaving lockspace \"%s\"\n", space);
	fflush(stdout);
	ls = dlm_open_lockspace(space);
	if (!ls) {
		fprintf(stderr, "dlm_open_lockspace %s error %p %d: %s\n", space, ls, errno,
			errno == ETIMEDOUT ? "dlmd does not answer; look at its log" : reason(errno));
		return 255;
	}
	(void)dlm_close_lockspace(ls);
	error = call(o, (struct dlm_call){ .op = DLM_CALL_RELEASE, .flags = DLM_RELEASE_FORCE | (all ? DLM_RELEASE_ALL : 0) });
	if (error) {
		fprintf(stderr, "dlm_release_lockspace %s error %d: %s\n", space, error, reason(error));
		return 255;
	}
	/* A dlmd that was told to end may be gone by now. */
	if (is_member(space) > 0) {
		fprintf(stderr, "dlm_tool: this node stays in the lock space %s: another program has joined it too\n", space);
		if (all)
			return 255;
	}
	puts("done");
	return 0;
}

static int leave(const struct options *o)
{
	return release(o, true);
}

static int joinleave(const struct options *o)
{
	int r = join(o);

	return r ? r : release(o, false);
}

static int cmd_plocks(const struct options *o)
{
	(void)o;
	fputs("dlm_tool: dlmd has no posix locks: those of GFS2 and OCFS2 are with the kernel's lock manager (dlm_controld)\n",
		stderr);
	return 0;
}

/* fence_ack_manual takes a name. Only a victim can be acknowledged, and one whose name is this very number goes first. */
static char *victim_name(const Hawser__FencedNews *news, char *word)
{
	char *name = word, id[16];

	for (size_t i = 0; news && i < news->n_victims; i++) {
		if (!strcmp(news->victims[i]->name, word))
			return news->victims[i]->name;
		snprintf(id, sizeof(id), "%u", news->victims[i]->nodeid);
		if (!strcmp(id, word))
			name = news->victims[i]->name;
	}
	return name;
}

/* fenced decides who is fenced, so its own tool says so. */
static int cmd_fence_ack(const struct options *o)
{
	char *argv[] = { (char *)HAWSER_SBIN_DIR "/fence_ack_manual", NULL, NULL };
	Hawser__FencedNews *news = NULL;

	/* If fenced does not answer, fence_ack_manual says so. */
	(void)fenced_ask("info", NULL, 0, ASK_MS, &news, NULL);
	argv[1] = victim_name(news, o->word[1]);
	if (argv[1] == o->word[1] && news && !argv[1][strspn(argv[1], "0123456789")]) {
		fprintf(stderr, "dlm_tool: node %s does not wait to be fenced: fence_tool ls lists those that do\n", argv[1]);
	} else {
		(void)execv(argv[0], argv);
		fprintf(stderr, "dlm_tool: %s cannot be run: %s\n", argv[0], strerror(errno));
	}
	if (news)
		hawser__fenced_news__free_unpacked(news, NULL);
	return 1;
}

static int cmd_grow(const struct options *o)
{
	return dlm_grow(o->word[1], o->word[2]);
}

static const struct {
	const char *name;
	int (*run)(const struct options *o);
	bool needs_name;
	int max_words; /* behind the command */
	const char *missing;
} commands[] = {
	{ "ls", cmd_ls, false, 1, NULL },
	{ "status", cmd_status, false, 0, NULL },
	{ "why", cmd_why, false, 1, NULL },
	{ "holders", cmd_holders, true, 2, "name of a resource required" },
	{ "join", join, true, 1, NULL },
	{ "leave", leave, true, 1, NULL },
	{ "joinleave", joinleave, true, 1, NULL },
	{ "lockdump", cmd_locks, true, 1, NULL },
	{ "lockdebug", cmd_locks, true, 1, NULL },
	{ "deadlock_check", cmd_deadlock, true, 1, NULL },
	{ "fence_ack", cmd_fence_ack, true, 1, "name or id of a node required" },
	{ "plocks", cmd_plocks, true, 1, NULL },
	{ "grow", cmd_grow, true, 2, "GROUP/VOLUME required" },
	{ "dump", cmd_dump, false, 0, NULL },
};

static bool number(const char *text, int base, unsigned long max, const char *needs, unsigned *ret)
{
	char *end;
	unsigned long value = strtoul(text, &end, base);

	if (end == text || *end || value > max) {
		fprintf(stderr, "dlm_tool: %s, not \"%s\"\n", needs, text);
		return false;
	}
	*ret = (unsigned)value;
	return true;
}

static int parse(int argc, char **argv, struct options *o)
{
	static const struct option longs[] = { { "json", no_argument, NULL, 'j' }, { "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' }, { NULL, 0, NULL, 0 } };
	unsigned value;
	int c;

	while ((c = getopt_long(argc, argv, "-ne:f:m:t:Msvwi:hV", longs, NULL)) != -1) {
		switch (c) {
		case 1:
			if (o->n == 3) {
				fprintf(stderr, "dlm_tool: too much: %s\n", optarg);
				return 1;
			}
			o->word[o->n++] = optarg;
			break;
		case 'n':
			o->all_nodes = true;
			break;
		case 'e':
			o->excl = atoi(optarg) != 0;
			break;
		case 'f':
			o->fs = atoi(optarg) != 0;
			break;
		case 'm':
			if (!number(optarg, 8, 07777, "-m needs an octal mode such as 0660", &value))
				return 1;
			o->mode = value & 0777;
			break;
		case 't':
			if (!number(optarg, 10, INT_MAX, "-t needs a number of seconds", &o->timeout))
				return 1;
			break;
		case 'M':
			o->copies = true;
			break;
		case 's':
			o->summary = true;
			break;
		case 'v':
			o->verbose = true;
			break;
		case 'w':
			o->wide = true;
			break;
		case 'i':
			(void)poll(NULL, 0, atoi(optarg) * 1000);
			break;
		case 'j':
			o->json = true;
			break;
		case 'h':
			usage(stdout);
			exit(0);
		case 'V':
			printf("dlm_tool %s\n", VERSION);
			exit(0);
		default:
			return 1;
		}
	}
	clu_args_end(argc, argv, optind);
	return 0;
}

int main(int argc, char **argv)
{
	struct options o = { .mode = 0600, .timeout = TIMEOUT_S };

	if (parse(argc, argv, &o))
		return 1;
	if (!o.n) {
		usage(stderr);
		return 1;
	}
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		if (strcmp(commands[i].name, o.word[0]) != 0)
			continue;
		if (commands[i].needs_name && o.n < 2) {
			fprintf(stderr, "%s\n", commands[i].missing ? commands[i].missing : "lockspace name required");
			return 1;
		}
		clu_args_end((int)o.n, o.word, 1 + commands[i].max_words);
		return commands[i].run(&o);
	}
	fprintf(stderr, "dlm_tool: unknown command %s; dlm_tool -h lists them\n", o.word[0]);
	return 1;
}
