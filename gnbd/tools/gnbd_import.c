/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_import: disks of other machines as devices of this one. Options, words and exit codes as ever. */
#include "config.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "clu_args.h"
#include "clu_stdout.h"
#include "gnbd_say.h"
#include "import_device.h"
#include "import_server.h"

#define DEFAULT_PORT 14567

struct options {
	char action;
	const char *name, *server, *psk_file; /* name: of a node or an import */
	bool override, json;
	uint32_t ready_s;
	struct import_wish wish;
	struct import_server s;
};

static void usage(void)
{
	fputs("Usage: gnbd_import [options]\n"
	      "Without an action the imports are listed.\n\n"
	      "  -i SERVER          import all that the server exports, as /dev/gnbd/NAME\n"
	      "  -l                 list the imports\n"
	      "  -r NAME...         remove imports that nobody uses\n"
	      "  -R                 remove all imports\n"
	      "  -a                 start receivers again that have ended\n"
	      "  -e SERVER          list what the server exports\n"
	      "  -c SERVER          list the nodes that are fenced at the server\n"
	      "  -s NODE            fence NODE at the server given by -t\n"
	      "  -u NODE            allow NODE again at the server given by -t\n"
	      "  -U NAME            print the unique id that the server has for the import NAME\n"
	      "      --health SERVER  list each export of the server, with its faults\n"
	      "      --follow SECONDS  keep the imports as cluster.conf says; for gnbd_import.service\n"
	      "      --psk-file FILE  write this node's name and key for TLS to FILE, for other NBD clients\n\n"
	      "  -t SERVER          the server for -s and -u\n"
	      "  -p PORT            port of the server (14567)\n"
	      "  -n                 without a cluster: the server knows this machine by its address\n"
	      "  -O                 with -r, -R: also what is in use; with -a: remove what cannot be started again\n"
	      "      --export NAME  with -i: only this one\n"
	      "      --connections N  with -i: connections for each device (4)\n"
	      "      --timeout SECONDS  with -i: requests fail after so long without the server\n"
	      "      --json         print lists as JSON\n"
	      "  -k HOST            without effect\n"
	      "  -q                 print errors only\n"
	      "  -v                 print more details\n"
	      "  -h, --help         this text\n"
	      "  -V, --version      version\n",
		stdout);
}

enum { OPT_JSON = 256,
	OPT_PSK,
	OPT_FOLLOW,
	OPT_HEALTH,
	OPT_EXPORT,
	OPT_CONNECTIONS,
	OPT_TIMEOUT };

static const struct option longs[] = {
	{ "json", no_argument, NULL, OPT_JSON },
	{ "psk-file", required_argument, NULL, OPT_PSK },
	{ "follow", required_argument, NULL, OPT_FOLLOW },
	{ "health", required_argument, NULL, OPT_HEALTH },
	{ "export", required_argument, NULL, OPT_EXPORT },
	{ "connections", required_argument, NULL, OPT_CONNECTIONS },
	{ "timeout", required_argument, NULL, OPT_TIMEOUT },
	{ "help", no_argument, NULL, 'h' },
	{ "version", no_argument, NULL, 'V' },
	{ NULL, 0, NULL, 0 },
};

/* -1: go on; else end with this code. */
static int take(struct options *o, int c)
{
	uint32_t n = 0;
	bool ok = true;

	switch (c) {
	case 'c':
	case 'e':
	case 'i':
		o->server = optarg;
		ok = gnbd_action(&o->action, (char)c);
		break;
	case 's':
	case 'u':
	case 'U':
		o->name = optarg;
		ok = gnbd_action(&o->action, (char)c);
		break;
	case 'a':
	case 'l':
	case 'r':
	case 'R':
		ok = gnbd_action(&o->action, (char)c);
		break;
	case OPT_PSK:
		o->psk_file = optarg;
		ok = gnbd_action(&o->action, 'P');
		break;
	case OPT_HEALTH:
		o->server = optarg;
		ok = gnbd_action(&o->action, 'H');
		break;
	case OPT_FOLLOW:
		ok = gnbd_number(optarg, 0, 1000000, &o->ready_s) && gnbd_action(&o->action, 'F');
		break;
	case 't':
		o->server = optarg;
		break;
	case 'p':
		ok = gnbd_number(optarg, 1, 65535, &n);
		o->s.port = (uint16_t)n;
		break;
	case OPT_CONNECTIONS:
		ok = gnbd_number(optarg, 1, 16, &o->wish.connections);
		break;
	case OPT_TIMEOUT:
		ok = gnbd_number(optarg, 1, 1000000, &o->wish.timeout);
		break;
	case OPT_EXPORT:
		o->wish.only = optarg;
		break;
	case OPT_JSON:
		o->json = true;
		break;
	case 'n':
		o->s.standalone = true;
		break;
	case 'O':
		o->override = true;
		break;
	case 'k':
		break;
	default:
		return gnbd_usual_option(c, usage);
	}
	return ok ? -1 : 1;
}

static bool check(const struct options *o, int n_names)
{
	if (gnbd_quiet && gnbd_verbose)
		gnbd_error("flags -q and -v are not compatible");
	else if ((o->action == 's' || o->action == 'u') && !o->server)
		gnbd_error("flag -%c needs -t: the server", o->action);
	else if (o->override && !strchr("arR", o->action ? o->action : 'l'))
		gnbd_error("flag -O can only be used with -r, -R or -a");
	else if ((o->wish.only || o->wish.timeout) && o->action != 'i')
		gnbd_error("flag --%s can only be used with -i", o->wish.only ? "export" : "timeout");
	else if (o->action == 'r' && !n_names)
		gnbd_error("flag -r needs the names of imports");
	else if (o->action != 'r' && n_names)
		gnbd_error("a name was given that nothing is done with; see gnbd_import -h");
	else
		return true;
	return false;
}

/* The server of an import; "/block/nbdN" names the import as well. */
static int print_uid(struct options *o)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];
	unsigned n = gnbd_state_all(all, GNBD_MAX_IMPORTS);
	char block[32];

	for (unsigned i = 0; i < n; i++) {
		snprintf(block, sizeof(block), "/block/nbd%u", all[i].index);
		if (strcmp(all[i].name, o->name) && strcmp(block, o->name))
			continue;
		o->s.host = all[i].server;
		o->s.port = (uint16_t)all[i].port;
		o->s.standalone = all[i].standalone;
		return import_identity(&o->s) ? import_uid(&o->s, all[i].name) : 1;
	}
	gnbd_error("there is no import %s", o->name);
	return 1;
}

static int run(struct options *o)
{
	switch (o->action) {
	case 'i':
		return import_all(&o->s, &o->wish);
	case 'e':
		return import_names(&o->s, o->json);
	case 'H':
		return import_health(&o->s, o->json);
	case 'c':
		return import_fenced(&o->s, o->json);
	case 's':
	case 'u':
		return import_fence(&o->s, o->name, o->action == 's');
	default:
		return import_psk_file(&o->s, o->psk_file);
	}
}

int main(int argc, char **argv)
{
	static struct options o = { .s = { .port = DEFAULT_PORT } };
	int c, code;

	gnbd_program = "gnbd_import";
	clu_stdout_watch(gnbd_program);
	while ((c = clu_getopt(argc, argv, "ac:e:hi:k:lnOp:qRrs:t:U:u:Vv", longs, "ceistUu", 1)) != -1) {
		code = take(&o, c);
		if (code >= 0)
			return code;
	}
	if (!check(&o, argc - optind))
		return 1;
	o.s.host = o.server;
	switch (o.action) {
	case 0:
	case 'l':
		return import_list(o.json);
	case 'r':
		for (code = 0; optind < argc && !code; optind++)
			code = import_remove(argv[optind], o.override);
		return code;
	case 'R':
		return import_remove_all(o.override);
	case 'a':
		return import_revive(o.override);
	case 'U':
		return print_uid(&o);
	case 'F':
		import_follow(&o.s, o.ready_s);
	default:
		return import_identity(&o.s) ? run(&o) : 1;
	}
}
