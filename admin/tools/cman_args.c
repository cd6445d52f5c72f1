/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_args.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_args.h"
#include "clu_usage.h"
#include "cman_debug.h"

enum long_only { OPT_MAKE_KEY = 256, OPT_PRINT_CONF, OPT_APPLY, OPT_WATCH, OPT_MARGIN, OPT_WAIT_LINK, OPT_UPGRADE };

/* options: those that it uses; NULL: all. */
static const struct { const char *name; enum cman_op op; const char *options; } ops[] = {
	{ "join", CMAN_OP_JOIN, NULL }, { "leave", CMAN_OP_LEAVE, "wt" }, { "kill", CMAN_OP_KILL, "n" },
	{ "expected", CMAN_OP_EXPECTED, "e" }, { "votes", CMAN_OP_VOTES, "vn" }, { "nodes", CMAN_OP_NODES, "afFnj" },
	{ "services", CMAN_OP_SERVICES, "j" }, { "status", CMAN_OP_STATUS, "j" }, { "wait", CMAN_OP_WAIT, "wqt" },
	{ "version", CMAN_OP_VERSION, "rSDj" }, { "debug", CMAN_OP_DEBUG, "d" }, { "keygen", CMAN_OP_KEYGEN, "" },
	{ "reload", CMAN_OP_RELOAD, "D" }, { "check", CMAN_OP_CHECK, "npkmcNve2Pdj" }, { "tune", CMAN_OP_TUNE, "tj" },
};

/* The options behind a text belong to its operation. An option may be listed for several. */
static const struct clu_usage usage = {
	.head = "Usage: cman_tool [options] "
		"join|leave|kill|expected|votes|nodes|services|status|wait|version|debug|reload|check|tune|keygen|report\n\n",
	.tail = "",
	.column = 26,
	.options = {
		CLU_USAGE_TEXT(CMAN_OP_JOIN, "join        start corosync with what cluster.conf says and become a member\n"),
		{ 'w', true, "wait", "", "wait until this node is a member" },
		{ 'q', true, "wait-quorate", "", "wait until the cluster is quorate" },
		{ 't', true, "timeout", " SECONDS", "limit of the wait (exit code 2 when it passes)" },
		{ 'n', true, "name", " NAME", "which clusternode this machine is (default: found out)" },
		{ 'N', true, "nodeid", " ID", "node id, in place of the configured one" },
		{ 'c', true, "cluster", " NAME", "cluster name, in place of the configured one" },
		{ 'v', true, "votes", " N", "votes of this node" },
		{ 'e', true, "expected", " N", "expected votes" },
		{ '2', true, "", "", "two-node mode (needs -e 1)" },
		{ 'm', true, "multicast", " ADDR", "multicast address (transport udp)" },
		{ 'p', true, "port", " PORT", "UDP port" },
		{ 'k', true, "keyfile", " FILE", "key file" },
		{ 'C', true, "", " MODULE",
			"where cluster.conf comes from: xmlconfig (ccsd's if it runs, else the file; the\n"
			"default), ccsconfig (ccsd must run)" },
		{ 'X', true, "", "", "without cluster.conf: built-in values, a cluster of this node alone" },
		{ 'P', true, "", "", "no real-time priority for corosync" },
		{ 'D', true, "", "[fail|warn|none]", "what an invalid cluster.conf does (default fail; bare -D: none)" },
		{ 'd', true, "", "[MASK]", "debug messages of corosync" },
		{ 'A', true, "", "", NULL },
		{ 'z', true, "", "", NULL },
		{ 'o', true, "", " NAME", "taken, and without meaning" },
		{ OPT_WAIT_LINK, false, "wait-link", "", "before that, wait without limit for this node's address and link (default: 30 s)" },
		{ OPT_MAKE_KEY, false, "make-key", "", "make a missing key also where this node is quorate alone" },
		{ OPT_PRINT_CONF, false, "print-conf", "", "only print the corosync.conf that would be used" },
		CLU_USAGE_TEXT(CMAN_OP_LEAVE, "leave       end corosync on this node, in order\n"),
		{ 'w', true, "wait", "", "wait until it has ended; -t limits that" },
		CLU_USAGE_TEXT(CMAN_OP_LEAVE, "  remove                  the others lower their expected votes\n"),
		CLU_USAGE_TEXT(CMAN_OP_LEAVE, "  force                   also while fenced or rgmanager is active\n"),
		CLU_USAGE_TEXT(CMAN_OP_STATUS, "status      state of the cluster as this node sees it\n"),
		CLU_USAGE_TEXT(CMAN_OP_NODES, "nodes       all nodes\n"),
		{ 'a', true, "addresses", "", "with addresses" },
		{ 'f', true, "fenced", "", "with their last fencing" },
		{ 'F', true, "format", " LIST", "only these fields: id,name,type,addr,votes,exp,state" },
		{ 'n', true, "name", " NAME", "only this node (may be repeated)" },
		CLU_USAGE_TEXT(CMAN_OP_SERVICES, "services    groups of daemons that this node takes part in\n"),
		CLU_USAGE_TEXT(CMAN_OP_WAIT, "wait        wait until this node is a member; -q: until quorate; -t SECONDS\n"),
		CLU_USAGE_TEXT(CMAN_OP_KILL, "kill        -n NAME...: order nodes out of the cluster\n"),
		CLU_USAGE_TEXT(CMAN_OP_EXPECTED, "expected    -e N: set the expected votes of the whole cluster\n"),
		CLU_USAGE_TEXT(CMAN_OP_VOTES, "votes       -v N [-n NAME]: set the votes of a node\n"),
		CLU_USAGE_TEXT(CMAN_OP_VERSION, "version     version of this interface and of the configuration\n"),
		{ 'r', true, "", "[N]", "spread this node's cluster.conf (of version N) and have all nodes take it over" },
		{ 'S', true, "", "", "with -r: it is spread already" },
		CLU_USAGE_TEXT(CMAN_OP_DEBUG,
			"debug       -d[MASK]: debug messages of corosync on this node (4 membership, 8 daemon, 16 all; 0 off)\n"),
		CLU_USAGE_TEXT(CMAN_OP_RELOAD,
			"reload      have the running corosync take over the configuration in force, on all nodes\n"),
		CLU_USAGE_TEXT(CMAN_OP_CHECK,
			"check       look for what would keep this node from joining; -n, -p, -k, -m as with join\n"),
		{ OPT_UPGRADE, false, "upgrade", "", "say what changes when this node restarts with this release" },
		CLU_USAGE_TEXT(CMAN_OP_TUNE, "tune        watch the running cluster, and say how short its token could be\n"),
		{ 't', true, "timeout", " SECONDS", "how long (60)" },
		{ OPT_MARGIN, false, "margin", " N", "the token is N times as long as the worst that was seen (3)" },
		{ OPT_APPLY, false, "apply", "", "write token and consensus to cluster.conf; corosync takes them over as it runs" },
		{ OPT_WATCH, false, "watch", "", "go on, and warn when the token in force was nearly too short" },
		CLU_USAGE_TEXT(CMAN_OP_KEYGEN, "keygen      [FILE]: make the key of the cluster\n"),
		CLU_USAGE_TEXT(CMAN_OP_REPORT,
			"report      [--since TIME] [--until TIME] [--local] [FILE]: collect the state and logs of all nodes, without secrets\n"),
		CLU_USAGE_TEXT(CMAN_OP_NONE, "\n"),
		{ 'j', true, "json", "", "status, nodes, services, version, check, tune: as JSON" },
		{ 'h', true, "help", "", "this text, or the part of the operation before it" },
		{ 'V', true, "version", "", "version of the program" },
	},
};

static void print_usage(enum cman_op op)
{
	struct clu_usage part = usage;
	int of = CMAN_OP_NONE;

	for (struct clu_usage_option *o = part.options; o->name; o++) {
		of = clu_usage_is_text(o) ? o->key : of;
		if (op != CMAN_OP_NONE && of != CMAN_OP_NONE && of != (int)op)
			o->help = "";
	}
	clu_usage_print(&part);
}

static int __attribute__((format(printf, 1, 2))) fail(const char *fmt, ...)
{
	va_list ap;

	fprintf(stderr, "cman_tool: ");
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fprintf(stderr, "\n");
	return -EINVAL;
}

static int number(const char *text, int64_t min, int64_t max, const char *what, int64_t *ret)
{
	char *end;
	long long v;

	errno = 0;
	v = strtoll(text, &end, 10);
	if (errno || end == text || *end || v < min || v > max) {
		fprintf(stderr, "cman_tool: %s \"%s\": must be a number from %lld to %lld; correct it\n", what, text,
			(long long)min, (long long)max);
		return -EINVAL;
	}
	*ret = v;
	return 0;
}

static int add_name(struct cman_args *a, const char *name)
{
	if (strlen(name) > CMAN_NODE_NAME_MAX)
		return fail("node name \"%.60s...\" is too long", name);
	if (a->n_names == CMAN_MAX_NAMES)
		return fail("too many node names");
	a->names[a->n_names++] = name;
	return 0;
}

static int set_option(struct cman_args *a, int letter, const char *arg)
{
	switch (letter) {
	case 'm':
		a->join.over.multicast = arg;
		return 0;
	case 'v':
		return number(arg, 0, 255, "votes", &a->join.over.votes);
	case 'e':
		return number(arg, 1, 65535, "expected votes", &a->join.over.expected);
	case '2':
		a->join.over.two_node = true;
		return 0;
	case 'p':
		return number(arg, 1, 65535, "port", &a->join.over.port);
	case 'n':
		return add_name(a, arg);
	case 'c':
		if (strlen(arg) > CMAN_CLUSTER_NAME_MAX)
			return fail("cluster name \"%s\" is longer than %d bytes: shorten it", arg, CMAN_CLUSTER_NAME_MAX);
		a->join.over.cluster_name = arg;
		return 0;
	case 'N':
		return number(arg, 0, 4096, "node id", &a->join.over.nodeid);
	case 'k':
		a->join.over.keyfile = arg;
		return 0;
	case 'w':
		a->wait = true;
		return 0;
	case 'q':
		a->quorate = true;
		return 0;
	case 't':
		return number(arg, 0, INT_MAX / 1000, "timeout", &a->timeout_s);
	case 'P':
		a->join.over.no_realtime = true;
		return 0;
	case 'a':
		a->addresses = true;
		return 0;
	case 'f':
		a->fenced = true;
		return 0;
	case 'F':
		a->format = arg;
		return 0;
	case 'r':
		a->reload = true;
		return arg ? number(arg, 1, INT64_MAX, "version", &a->reload_version) : 0;
	case 'S':
		a->no_sync = true;
		return 0;
	case 'D':
		a->no_check = true;
		/* COMPAT: without the option: fail; bare: none; else its first letter decides, of old files in capitals. */
		a->join.validate = !arg || *arg == 'n' || *arg == 'N' ? CMAN_VALIDATE_NONE :
				   *arg == 'w' || *arg == 'W'	      ? CMAN_VALIDATE_WARN :
									CMAN_VALIDATE_FAIL;
		return 0;
	case 'j':
		a->json = true;
		return 0;
	case OPT_MAKE_KEY:
		a->join.make_key = true;
		return 0;
	case OPT_UPGRADE:
		a->upgrade = true;
		return 0;
	case OPT_WAIT_LINK:
		a->join.wait_link = true;
		return 0;
	case OPT_PRINT_CONF:
		a->join.check_only = true;
		return 0;
	case OPT_APPLY:
		a->tune.apply = true;
		return 0;
	case OPT_WATCH:
		a->tune.watch = true;
		return 0;
	case OPT_MARGIN:
		return number(arg, 1, 100, "margin", &a->margin);
	case 'A':	/* COMPAT: no openais services: there are none */
	case 'z':	/* COMPAT: no debug on stderr: there is none */
		return 0;
	case 'o':
		fprintf(stderr, "cman_tool: option -o has had no meaning for long: left out\n");
		return 0;
	case 'd':
		a->join.over.debug = true;
		a->debug_mask = CMAN_DEBUG_ALL;
		return arg ? number(arg, 0, 255, "debug mask", &a->debug_mask) : 0;
	case 'C':
		if (!strcmp(arg, "ccsconfig"))
			a->join.source = CMAN_FROM_CCSD;
		else if (strcmp(arg, "xmlconfig"))
			return fail("option -C: no configuration loader \"%s\": write xmlconfig or ccsconfig, or leave it out", arg);
		return 0;
	case 'X':
		a->join.bare = true;
		return 0;
	default:
		fprintf(stderr, "cman_tool: Please use '-h' for usage.\n");
		return -EINVAL;
	}
}

static int set_word(struct cman_args *a, const char *word)
{
	if (!strcmp(word, "remove")) {
		a->remove = true;
		return 0;
	}
	if (!strcmp(word, "force")) {
		a->force = true;
		return 0;
	}
	for (unsigned i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
		if (strcmp(ops[i].name, word))
			continue;
		if (a->op != CMAN_OP_NONE)
			return fail("can't specify two operations");
		a->op = ops[i].op;
		return 0;
	}
	if (a->op == CMAN_OP_KEYGEN && !a->file) {
		a->file = word;
		return 0;
	}
	if (a->op == CMAN_OP_KILL)
		return add_name(a, word);
	if (!strcmp(word, "report"))
		return fail("report must be the first word; see cman_tool report -h");
	return fail("unknown option %s", word);
}

static int check_args(const struct cman_args *a)
{
	if (a->op == CMAN_OP_NONE)
		return fail("no operation specified");
	if (a->timeout_s >= 0 && !a->wait && !a->quorate && a->op != CMAN_OP_WAIT && a->op != CMAN_OP_TUNE)
		return fail("timeout is only appropriate with wait");
	if ((a->remove || a->force) && a->op != CMAN_OP_LEAVE)
		return fail("remove and force are only appropriate with leave");
	if (a->op == CMAN_OP_JOIN && a->join.over.two_node && a->join.over.expected != 1)
		return fail("expected_votes must be 1 if two_node is set (-2 needs -e 1)");
	if (a->op == CMAN_OP_KILL && !a->n_names)
		return fail("no node to kill: name it with -n");
	if (a->op == CMAN_OP_EXPECTED && a->join.over.expected < 0)
		return fail("no number of expected votes: give it with -e");
	if (a->op == CMAN_OP_VOTES && a->join.over.votes < 1)
		return fail("no number of votes, or 0: give it with -v");
	if (a->op == CMAN_OP_VOTES && a->n_names > 1)
		return fail("votes can be set for one node at a time");
	if (a->op == CMAN_OP_DEBUG && a->debug_mask < 0)
		return fail("no debug mask: give it with -d, as in -d255; -d0 switches the messages off");
	if (a->op != CMAN_OP_JOIN && (a->join.bare || a->join.source != CMAN_FROM_ANYWHERE))
		return fail("-X and -C are only appropriate with join");
	if ((a->reload || a->no_sync) && a->op != CMAN_OP_VERSION)
		return fail("-r and -S are only appropriate with version");
	if (a->json && a->op != CMAN_OP_STATUS && a->op != CMAN_OP_NODES && a->op != CMAN_OP_SERVICES &&
	    a->op != CMAN_OP_VERSION && a->op != CMAN_OP_CHECK && a->op != CMAN_OP_TUNE)
		return fail("--json is only appropriate with status, nodes, services, version, check and tune");
	if ((a->tune.apply || a->tune.watch || a->margin) && a->op != CMAN_OP_TUNE)
		return fail("--apply, --watch and --margin are only appropriate with tune");
	if (a->upgrade && a->op != CMAN_OP_CHECK)
		return fail("--upgrade is only appropriate with check");
	if (a->json && a->tune.watch)
		return fail("--watch prints lines for people: leave --json out");
	if (a->op != CMAN_OP_JOIN && (a->join.make_key || a->join.check_only || a->join.wait_link))
		return fail("--make-key, --print-conf and --wait-link are only appropriate with join");
	if (a->n_names > 1 && (a->op == CMAN_OP_JOIN || a->op == CMAN_OP_CHECK))
		return fail("-n is given twice: this machine is one node");
	for (unsigned i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
		if (ops[i].op != a->op || !ops[i].options)
			continue;
		if (a->n_names && !strchr(ops[i].options, 'n'))
			return fail("-n %s does not go with %s, which acts on this node; nothing was done", a->names[0], ops[i].name);
		clu_args_only(ops[i].name, ops[i].options);
	}
	return 0;
}

/* The operation of a command line that asks for help: the words before -h. */
static enum cman_op op_of(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		for (unsigned k = 0; k < sizeof(ops) / sizeof(ops[0]); k++)
			if (!strcmp(ops[k].name, argv[i]))
				return ops[k].op;
	return CMAN_OP_NONE;
}

int cman_args_read(int argc, char **argv, struct cman_args *ret)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&usage);
	int letter;

	*ret = (struct cman_args){ .timeout_s = -1, .debug_mask = -1, .reload_version = -1,
				   .join = { .over = CMAN_NO_OVERRIDES, .validate = CMAN_VALIDATE_FAIL } };
	while ((letter = clu_getopt(argc, argv, spec.letters, spec.longs, "evk", 1)) != -1) {
		if (letter == 'h') {
			print_usage(op_of(argc, argv));
			return 1;
		}
		if (letter == 'V') {
			printf("cman_tool %s (built %s %s)\nPart of Hawser. Licence: GPL version 2 or later.\n",
			       VERSION, __DATE__, __TIME__);
			return 1;
		}
		if (set_option(ret, letter, optarg) < 0)
			return -EINVAL;
	}
	for (; optind < argc; optind++)
		if (set_word(ret, argv[optind]) < 0)
			return -EINVAL;
	return check_args(ret);
}
