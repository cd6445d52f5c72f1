/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvs_convert: an lvs.cf, a keepalived.conf or an ldirectord.cf as an <lvs> element, or as an lvs.cf. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "clu_args.h"
#include "clu_stdout.h"
#include "lvs_convert.h"
#include "lvs_parse.h"
#include "lvsd.h"

#define ELEMENT_MAX (120u * 1024) /* its text reaches the agent in one environment variable, which holds 128 KiB */

static const char help[] =
	"usage: lvs_convert [OPTION]... FILE\n"
	"Prints an lvs.cf, a keepalived.conf or an ldirectord.cf as an <lvs> element for cluster.conf.\n"
	"\n"
	"      --to=FORM        xml (default) or lvs.cf\n"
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
	r = glob(clu_buf_text(&path), GLOB_BRACE | GLOB_MARK, NULL, &found) == GLOB_NOSPACE ? -ENOMEM : 0;
	for (size_t i = 0; r >= 0 && i < found.gl_pathc; i++) {
		const char *file = found.gl_pathv[i];
		struct clu_buf text = CLU_BUF_INIT;

		if (file[strlen(file) - 1] != '/' && (r = lvs_conf_read_file(file, &text, errs)) >= 0) {
			read(ctx, file, clu_buf_text(&text));
			n++;
		}
		clu_buf_free(&text);
	}
	globfree(&found);
	clu_buf_free(&path);
	return r < 0 ? r : n;
}

static int load(const char *file, const char *device, struct lvs_conf **ret, struct clu_buf *errs, struct clu_buf *warns)
{
	const struct lvs_convert_opts opts = { device, include };
	struct clu_buf text = CLU_BUF_INIT;
	int r = lvs_conf_read_file(file, &text, errs);

	if (r >= 0)
		r = lvs_convert_read(file, &text, &opts, ret, errs, warns);
	clu_buf_free(&text);
	return r;
}

static int convert(const char *file, bool xml, const char *name, const char *device)
{
	struct clu_buf out = CLU_BUF_INIT, errs = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	int r = load(file, device, &conf, &errs, &warns);

	if (r >= 0 && xml && (r = lvs_to_xml(conf, name, &out)) == -EINVAL)
		clu_buf_printf(&errs, "%s: a name or command holds a double quote; remove it, or keep the file\n", file);
	else if (r == -EILSEQ)
		clu_buf_printf(&errs, "%s: a name or text is not UTF-8, or holds a control character; correct it, or keep the file\n", file);
	else if (r >= 0 && !xml)
		lvs_conf_dump(conf, &out);
	if (xml && out.len > ELEMENT_MAX) {
		clu_buf_printf(&errs, "%s: the element is longer than 120 KiB, its limit; keep the file, or split it\n", file);
		r = -E2BIG;
	}
	fprintf(stderr, "%s%s%s", clu_buf_text(&warns), clu_buf_text(&errs), r == -ENOMEM ? "lvs_convert: out of memory\n" : "");
	if (r >= 0)
		fputs(clu_buf_text(&out), stdout);
	lvs_conf_free(conf);
	clu_buf_free(&out);
	clu_buf_free(&errs);
	clu_buf_free(&warns);
	return r < 0 ? LVSD_FAILED : LVSD_OK;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "to", required_argument, NULL, 't' },
		{ "name", required_argument, NULL, 'n' },
		{ "device", required_argument, NULL, 'd' },
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' },
		{ NULL, 0, NULL, 0 },
	};
	const char *to = "xml", *name = LVSD_DEFAULT_NAME, *device = "eth0";
	int c;

	clu_stdout_watch("lvs_convert");
	while ((c = clu_getopt(argc, argv, "hV", options, "tnd", LVSD_USAGE)) != -1 && c != '?') {
		if (c == 'h' || c == 'V') {
			fputs(c == 'h' ? help : "lvs_convert (hawser) " PACKAGE_VERSION "\n", stdout);
			return LVSD_OK;
		}
		to = c == 't' ? optarg : to;
		name = c == 'n' ? optarg : name;
		device = c == 'd' ? optarg : device;
	}
	if (c == '?' || optind + 1 != argc || (strcmp(to, "xml") && strcmp(to, "lvs.cf"))) {
		fputs("lvs_convert: takes one file, and --to is xml or lvs.cf; see \"lvs_convert --help\"\n", stderr);
		return LVSD_USAGE;
	}
	return convert(argv[optind], !strcmp(to, "xml"), name, device);
}
