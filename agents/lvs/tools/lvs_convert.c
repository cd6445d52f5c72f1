/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvs_convert: an lvs.cf, a keepalived.conf or an ldirectord.cf as a part of cluster.conf, or as an lvs.cf. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <glob.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "clu_args.h"
#include "clu_stdout.h"
#include "lvs_parse.h"
#include "lvs_site.h"
#include "lvs_text.h"
#include "lvsd.h"

#define SCRIPT_USER "keepalived_script" /* keepalived's default, where that user exists */

static const char help[] =
	"usage: lvs_convert [OPTION]... FILE...\n"
	"Prints an lvs.cf, a keepalived.conf or an ldirectord.cf as an <lvs> element for cluster.conf.\n"
	"From the keepalived.conf of all routers it prints a whole pair (lvs.cf) or the services of a cluster (rm).\n"
	"\n"
	"      --to=FORM        xml (default), lvs.cf or rm\n"
	"      --routers=A,B    address or node name of each file's router, default its unicast_src_ip\n"
	"      --name=NAME      name of the resource, default " LVSD_DEFAULT_NAME "\n"
	"      --device=DEVICE  for addresses whose device the file does not name, default eth0\n"
	"  -h, --help           this text\n"
	"  -V, --version        version\n"
	"\n"
	"Exit code: 0 success, 1 the file cannot be converted, 2 wrong usage. See lvs_convert(8).\n";

static int include(const char *including, const char *pattern, void (*read)(void *ctx, const char *file, const char *text),
	void *ctx, struct clu_buf *errs)
{
	const char *slash = strrchr(including, '/');
	struct clu_buf path = CLU_BUF_INIT;
	glob_t found = { .gl_pathc = 0 };
	int n = 0, r;

	clu_buf_printf(&path, "%.*s%s", slash && *pattern != '/' ? (int)(slash + 1 - including) : 0, including, pattern);
	r = glob(clu_buf_text(&path), GLOB_BRACE, NULL, &found) == GLOB_NOSPACE ? -ENOMEM : 0;
	for (size_t i = 0; r >= 0 && i < found.gl_pathc; i++) {
		const char *file = found.gl_pathv[i];
		struct clu_buf text = CLU_BUF_INIT, plain = CLU_BUF_INIT, cleaned = CLU_BUF_INIT;
		struct stat st;

		if (stat(file, &st) == 0 && !S_ISREG(st.st_mode))
			continue;
		r = lvs_conf_read_file(file, &text, errs);
		if (r >= 0 && (r = lvs_text_plain(file, clu_buf_text(&text), text.len, &plain, errs, &cleaned)) >= 0) {
			read(ctx, file, clu_buf_text(&plain));
			n++;
		}
		clu_buf_free(&text);
		clu_buf_free(&plain);
		clu_buf_free(&cleaned);
	}
	globfree(&found);
	clu_buf_free(&path);
	return r < 0 ? r : n;
}

static int convert(struct lvs_site *site, const char *to)
{
	int r = 0;

	for (unsigned i = 0; r >= 0 && i < site->n; i++)
		r = lvs_conf_read_file(site->routers[i].file, &site->routers[i].text, &site->errs);
	if (r >= 0 && !strcmp(to, "rm"))
		r = lvs_site_cluster(site);
	else if (r >= 0)
		r = site->n == 2 ? lvs_site_pair(site) : lvs_site_single(site, !strcmp(to, "xml"));
	r = r < 0 ? r : site->out.error;
	fprintf(stderr, "%s%s%s", clu_buf_text(&site->warns), clu_buf_text(&site->errs), r == -ENOMEM ? "lvs_convert: out of memory\n" : "");
	if (r >= 0)
		fputs(clu_buf_text(&site->out), stdout);
	for (unsigned i = 0; i < site->n; i++)
		clu_buf_free(&site->routers[i].text);
	clu_buf_free(&site->out);
	clu_buf_free(&site->errs);
	clu_buf_free(&site->warns);
	return r < 0 ? LVSD_FAILED : LVSD_OK;
}

/* 0: there is no such form. */
static int max_files(const char *to)
{
	if (!strcmp(to, "rm"))
		return LVS_MAX_ROUTERS;
	return !strcmp(to, "lvs.cf") ? 2 : !strcmp(to, "xml");
}

/* False: the list does not have one name for each file. */
static bool name_routers(struct lvs_site *site, char *list)
{
	unsigned n = 0;

	while (list && n < site->n)
		site->routers[n++].host = strsep(&list, ",");
	return !list && n == site->n;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "to", required_argument, NULL, 't' },
		{ "routers", required_argument, NULL, 'r' },
		{ "name", required_argument, NULL, 'n' },
		{ "device", required_argument, NULL, 'd' },
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' },
		{ NULL, 0, NULL, 0 },
	};
	struct lvs_site site = { .opts = { .device = "eth0", .include = include }, .name = LVSD_DEFAULT_NAME };
	const char *to = "xml";
	char *routers = NULL;
	int c;

	clu_stdout_watch("lvs_convert");
	while ((c = clu_getopt(argc, argv, "hV", options, "tndr", LVSD_USAGE)) != -1 && c != '?') {
		if (c == 'h' || c == 'V') {
			fputs(c == 'h' ? help : "lvs_convert (hawser) " PACKAGE_VERSION "\n", stdout);
			return LVSD_OK;
		}
		to = c == 't' ? optarg : to;
		routers = c == 'r' ? optarg : routers;
		site.name = c == 'n' ? optarg : site.name;
		site.opts.device = c == 'd' ? optarg : site.opts.device;
	}
	if (c == '?' || optind == argc || argc - optind > max_files(to)) {
		fputs("lvs_convert: takes one file with --to=xml, up to two with --to=lvs.cf, and up to 32 with --to=rm;"
		      " see \"lvs_convert --help\"\n",
			stderr);
		return LVSD_USAGE;
	}
	while (optind < argc)
		site.routers[site.n++].file = argv[optind++];
	if (routers && !name_routers(&site, routers)) {
		fputs("lvs_convert: --routers takes one name for each file, with commas between them\n", stderr);
		return LVSD_USAGE;
	}
	site.opts.for_pulse = !strcmp(to, "lvs.cf");
	site.opts.script_user = getpwnam(SCRIPT_USER) ? SCRIPT_USER : NULL;
	return convert(&site, to);
}
