/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "nanny_options.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_parse.h"
#include "lvs_weight.h"
#include "lvsd.h"

static const char help[] =
	"usage: nanny --lvs|--fos -h SERVER [OPTION]...\n"
	"Checks one server. --lvs: keeps its entry in IPVS with ipvsadm. --fos: ends when it fails.\n"
	"lvsd needs no nanny; it is for scripts that keep a table of their own.\n"
	"\n"
	"  -h, --server=ADDRESS       the server\n"
	"  -p, --port=N               port of the virtual service, default 80\n"
	"  -r, --rport=N              port of the server, default the same\n"
	"  -V, --virtaddress=ADDRESS  address of the virtual service\n"
	"  -f, --fwmark=N             its firewall mark, in place of address and port\n"
	"  -u, --udp                  a UDP service\n"
	"  -t, --interval=SECONDS     between checks, and limit of connect and read; default 10\n"
	"  -a, --reentrytime=SECONDS  of good checks before a failed server returns, default 180;\n"
	"                             with --fos: time for the first answer, default the interval\n"
	"  -s, --send_string=TEXT     text to send\n"
	"  -x, --expect_string=TEXT   text to expect\n"
	"      --regex                it is an extended regular expression\n"
	"  -e, --send_program=COMMAND check by a program; %h is the server, %p its port\n"
	"  -w, --weight=N             default 1\n"
	"  -M, --method=m|g|i         NAT (default), direct routing or tunnel\n"
	"  -q, --quiesce_server       a failed server gets weight 0 and stays in the table\n"
	"  -U, --loadcmd=TOOL         rup, ruptime, rsh, ssh or another program that prints the load\n"
	"  -S, --scale=N              an idle server gets up to N times its weight, default 10\n"
	"  -I, --ipvsadm=PATH         default /sbin/ipvsadm\n"
	"  -T, --suppress             change nothing in IPVS\n"
	"      --norun                the same, and log the commands\n"
	"      --test-start           check the options and end\n"
	"  -n, --nodaemon             stay in the foreground and log to stderr\n"
	"  -c, --nofork               stay in the foreground, log as a daemon does\n"
	"  -v, --verbose              log every check\n"
	"      --help, --version\n"
	"\n"
	"Exit code: 0 ended by a signal, or --fos: the server was lost; 1 failure; 2 wrong usage. See nanny(8).\n";

enum { OPT_LVS = 256,
	OPT_FOS,
	OPT_REGEX,
	OPT_NORUN,
	OPT_TEST,
	OPT_HELP,
	OPT_VERSION,
	N_OPTS };

static const struct option options[] = {
	{ "server", required_argument, NULL, 'h' },
	{ "port", required_argument, NULL, 'p' },
	{ "rport", required_argument, NULL, 'r' },
	{ "virtaddress", required_argument, NULL, 'V' },
	{ "fwmark", required_argument, NULL, 'f' },
	{ "udp", no_argument, NULL, 'u' },
	{ "interval", required_argument, NULL, 't' },
	{ "reentrytime", required_argument, NULL, 'a' },
	{ "send_string", required_argument, NULL, 's' },
	{ "expect_string", required_argument, NULL, 'x' },
	{ "regex", no_argument, NULL, OPT_REGEX },
	{ "send_program", required_argument, NULL, 'e' },
	{ "weight", required_argument, NULL, 'w' },
	{ "method", required_argument, NULL, 'M' },
	{ "quiesce_server", no_argument, NULL, 'q' },
	{ "loadcmd", required_argument, NULL, 'U' },
	{ "scale", required_argument, NULL, 'S' },
	{ "ipvsadm", required_argument, NULL, 'I' },
	{ "suppress", no_argument, NULL, 'T' },
	{ "norun", no_argument, NULL, OPT_NORUN },
	{ "test-start", no_argument, NULL, OPT_TEST },
	{ "nodaemon", no_argument, NULL, 'n' },
	{ "nofork", no_argument, NULL, 'c' },
	{ "verbose", no_argument, NULL, 'v' },
	{ "lvs", no_argument, NULL, OPT_LVS },
	{ "fos", no_argument, NULL, OPT_FOS },
	{ "help", no_argument, NULL, OPT_HELP },
	{ "version", no_argument, NULL, OPT_VERSION },
	{ NULL, 0, NULL, 0 },
};

/* The argument of each option, "" for a flag, NULL if it is not given. */
struct given {
	const char *text[N_OPTS];
	bool bad;
};

static void __attribute__((format(printf, 2, 3))) refuse(struct given *g, const char *fmt, ...)
{
	va_list ap;

	g->bad = true;
	fputs("nanny: ", stderr);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fputc('\n', stderr);
}

static unsigned number(struct given *g, int option, unsigned otherwise, unsigned min, unsigned max)
{
	const char *text = g->text[option];
	long long n;
	char *end;

	if (!text)
		return otherwise;
	n = strtoll(text, &end, 0);
	if (!*text || *end || n < min || n > max)
		refuse(g, "-%c \"%.80s\": write a number from %u to %u", option, text, min, max);
	return (unsigned)n;
}

static struct lvs_addr address(struct given *g, int option)
{
	struct lvs_addr a = { .family = AF_UNSPEC };

	if (g->text[option] && lvs_addr_parse(g->text[option], &a) < 0)
		refuse(g, "-%c \"%.80s\": write an IPv4 or IPv6 address", option, g->text[option]);
	return a;
}

/* Returns the length. */
static unsigned copy_text(struct given *g, int option, void *ret)
{
	const char *text = g->text[option] ? g->text[option] : "";

	if (strlen(text) >= LVS_TEXT_MAX) {
		refuse(g, "-%c: at most %d characters are possible", option, LVS_TEXT_MAX - 1);
		return 0;
	}
	memcpy(ret, text, strlen(text) + 1);
	return (unsigned)strlen(text);
}

static void read_check(struct given *g, unsigned port, struct lvs_check_spec *c)
{
	regex_t re;

	c->udp = g->text['u'] != NULL;
	if (port == 80 && !c->udp && !g->text['s'] && !g->text['x'] && !g->text['e']) {
		g->text['s'] = "GET / HTTP/1.0\r\n\r\n";
		g->text['x'] = "HTTP";
	}
	c->timeout_s = number(g, 't', 10, 1, 86400);
	c->reentry_s = number(g, 'a', g->text[OPT_FOS] ? c->timeout_s : 180, 0, 86400 * 31);
	c->has_send = g->text['s'] != NULL;
	c->has_expect = g->text['x'] != NULL;
	c->send_len = lvs_conf_unescape(c->send, copy_text(g, 's', c->send));
	c->expect_len = lvs_conf_unescape(c->expect, copy_text(g, 'x', c->expect));
	c->expect[c->expect_len] = '\0';
	c->use_regex = g->text[OPT_REGEX] != NULL;
	if ((copy_text(g, 'e', c->program) || c->udp || c->use_regex) && !c->has_expect)
		refuse(g, "--send_program, --udp and --regex need the text to expect; add -x TEXT");
	if (c->use_regex && regcomp(&re, (const char *)c->expect, REG_EXTENDED | REG_NOSUB))
		refuse(g, "-x \"%.80s\" is no extended regular expression; correct it, or leave out --regex", c->expect);
	else if (c->use_regex)
		regfree(&re);
}

static void read_load(struct given *g, unsigned timeout_s, struct lvs_check_spec *load)
{
	char tool[LVS_TEXT_MAX] = "";

	*load = (struct lvs_check_spec){ .kind = LVS_CHECK_LOAD, .timeout_s = timeout_s };
	if (copy_text(g, 'U', tool) && strcmp(tool, "none"))
		snprintf(load->program, sizeof(load->program), "%.240s %%h%s", tool,
			!strcmp(tool, "rsh") || !strcmp(tool, "ssh") ? " uptime" : "");
}

static void read_values(struct given *g, struct nanny_options *o)
{
	const char *method = g->text['M'] ? g->text['M'] : "m";

	*o = (struct nanny_options){
		.ipvsadm = g->text['I'] ? g->text['I'] : "/sbin/ipvsadm",
		.method = *method == 't' ? 'i' : *method, /* COMPAT: Piranha's manual has t for tunnel */
		.fos = g->text[OPT_FOS],
		.quiesce = g->text['q'],
		.suppress = g->text['T'],
		.norun = g->text[OPT_NORUN],
		.verbose = g->text['v'],
		.nodaemon = g->text['n'],
		.nofork = g->text['c'],
		.test_start = g->text[OPT_TEST],
	};
	o->server = address(g, 'h');
	o->vip = address(g, 'V');
	o->port = number(g, 'p', 80, 0, 65535);
	o->real_port = number(g, 'r', o->port, 1, 65535);
	o->fwmark = number(g, 'f', 0, 0, UINT_MAX);
	o->weight = number(g, 'w', 1, 0, LVS_WEIGHT_MAX);
	o->scale = number(g, 'S', LVS_LOAD_SCALE, 1, LVS_WEIGHT_MAX);
	read_check(g, o->port, &o->check);
	read_load(g, o->check.timeout_s, &o->load);
	if (strlen(method) != 1 || !strchr("mgit", *method))
		refuse(g, "-M \"%.80s\": write m, g or i", method);
	if (!g->text[OPT_LVS] == !o->fos)
		refuse(g, "unknown service type: give either --lvs or --fos");
	if (!g->text['h'])
		refuse(g, "the server is missing; add -h ADDRESS");
	if (g->text[OPT_LVS] && !o->suppress && !g->text['V'] && !o->fwmark)
		refuse(g, "the virtual service is missing; add -V ADDRESS or -f MARK");
}

int nanny_options_read(int argc, char **argv, struct nanny_options *ret)
{
	struct given g = { .bad = false };
	int c;

	while ((c = getopt_long(argc, argv, "h:p:r:V:f:ut:a:s:x:e:w:M:qU:S:I:Tncv", options, NULL)) != -1)
		g.text[c] = optarg ? optarg : "";
	if (g.text['?'] || optind < argc) {
		refuse(&g, "takes only the options that \"nanny --help\" lists");
	} else if (g.text[OPT_HELP] || g.text[OPT_VERSION]) {
		fputs(g.text[OPT_HELP] ? help : "nanny (hawser) " PACKAGE_VERSION "\n", stdout);
		return LVSD_OK;
	} else {
		read_values(&g, ret);
	}
	return g.bad ? LVSD_USAGE : NANNY_GO_ON;
}
