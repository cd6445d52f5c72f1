/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command line of cman_tool report, the other nodes, and the archive. */
#include "config.h"

#include "cman_report.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_path.h"
#include "cman_call.h"
#include "cman_info.h"

#define NODE_SECONDS 400
#define TAR_SECONDS 300
#define MAX_PART (256u << 20)
#define OPEN_FOLDERS 8
#define DAY_S 86400
#define TOP "hawser-report"

enum { EXIT_FAILED = 1,
	EXIT_INCOMPLETE = 3 };

static const char usage[] =
	"Usage: cman_tool report [--since TIME] [--until TIME] [--local] [--logs] [FILE]\n"
	"Writes configuration, state, history and logs of all nodes, without secrets, to a gzipped tar archive.\n"
	"It reaches the other nodes with ssh.\n\n"
	"      --since TIME   30m, 2h or 7d ago, 2026-12-30, \"2026-12-30 14:05\", or @SECONDS (default: a day before --until)\n"
	"      --until TIME   (default: now)\n"
	"      --local        only this node\n"
	"      --logs         only the logs\n"
	"      --part         print this node's part as JSON, as the other nodes do\n"
	"  -h, --help         this text\n\n"
	"Exit: 0 complete, 1 no report, 3 a node is missing in it\n";

/* False: the deadline has passed, or the output is too long. */
static bool collect(struct pollfd fds[2], struct clu_buf *to[2], uint64_t until_ms, size_t max)
{
	while (fds[0].fd >= 0 || fds[1].fd >= 0) {
		uint64_t now_ms = cman_now_ms();

		if (now_ms >= until_ms || to[0]->len > max || to[1]->len > max || poll(fds, 2, (int)(until_ms - now_ms)) <= 0)
			return false;
		for (unsigned i = 0; i < 2; i++) {
			char block[65536];
			ssize_t n = fds[i].revents ? read(fds[i].fd, block, sizeof(block)) : 0;

			if (n > 0)
				clu_buf_append(to[i], block, (size_t)n);
			else if (fds[i].revents)
				fds[i].fd = -1;
		}
	}
	return true;
}

int cman_report_run(const char *const *argv, unsigned seconds, size_t max, struct clu_buf *out, struct clu_buf *err)
{
	struct clu_buf *to[] = { out, err ? err : out };
	int ends[4] = { -1, -1, -1, -1 }, status = 0;
	pid_t pid = pipe2(ends, O_CLOEXEC) || pipe2(ends + 2, O_CLOEXEC) ? -1 : fork();
	bool whole;

	if (!pid) {
		alarm(seconds);
		if (dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), 0) == 0 && dup2(ends[1], 1) == 1 &&
			dup2(ends[err ? 3 : 1], 2) == 2)
			execvp(argv[0], (char *const *)argv);
		perror(argv[0]);
		_exit(127);
	}
	if (pid < 0)
		clu_buf_printf(to[1], "%s cannot be started: %s\n", argv[0], strerror(errno));
	close(ends[1]);
	close(ends[3]);
	whole = pid > 0 && collect((struct pollfd[]){ { ends[0], POLLIN, 0 }, { ends[2], POLLIN, 0 } }, to,
				   cman_now_ms() + seconds * 1000ull, max);
	close(ends[0]);
	close(ends[2]);
	if (pid < 0)
		return -1;
	if (!whole)
		kill(pid, SIGKILL);
	if (waitpid(pid, &status, 0) == pid && whole && WIFEXITED(status))
		return WEXITSTATUS(status);
	/* The last line may end within a secret, which would not be recognised. */
	while (out->len && out->data[out->len - 1] != '\n')
		out->data[--out->len] = 0;
	clu_buf_printf(to[1], "%s was ended: it took more than %u s, printed too much, or crashed\n", argv[0], seconds);
	return -1;
}

static bool read_time(const char *text, time_t now, time_t *ret)
{
	static const char *const formats[] = { "%F %T", "%F %R", "%FT%T", "%FT%R", "%F" };
	static const char units[] = "smhd";
	static const int seconds[] = { 1, 60, 3600, DAY_S };
	const char *digits = text + (*text == '@');
	size_t n = strspn(digits, "0123456789");
	const char *unit = digits[n] && !digits[n + 1] ? strchr(units, digits[n]) : NULL;

	if (n && n < 12 && (*text == '@' ? !digits[n] : unit != NULL)) {
		long long number = strtoll(digits, NULL, 10), t = unit ? now - number * seconds[unit - units] : number;

		*ret = t < 0 ? 0 : (time_t)t;
		return true;
	}
	for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
		struct tm tm = { .tm_isdst = -1 };
		const char *end = strptime(text, formats[i], &tm);

		if (end && !*end && (*ret = mktime(&tm)) >= 0)
			return true;
	}
	fprintf(stderr, "cman_tool: \"%s\" is no time: write 30m, 2h, 7d, 2026-12-30 or \"2026-12-30 14:05\"\n", text);
	return false;
}

static bool is_file_name(const char *name)
{
	return *name && *name != '.' && *name != '/' && !strstr(name, "/.");
}

static int write_text(const char *folder, const char *node, const char *name, const char *text)
{
	char path[PATH_MAX], copy[PATH_MAX];
	FILE *f;
	int r;

	if (!is_file_name(node) || !is_file_name(name) ||
		(size_t)snprintf(path, sizeof(path), "%s/" TOP "/%s/%s", folder, node, name) >= sizeof(path))
		return -EINVAL;
	memcpy(copy, path, sizeof(copy));
	r = clu_path_mkdirs(dirname(copy), 1);
	if (r < 0)
		return r;
	f = fopen(path, "we");
	if (!f)
		return -errno;
	r = fputs(text, f) < 0 ? -errno : 0;
	return fclose(f) && !r ? -errno : r;
}

/* Takes the reference. False after it has printed why. */
static bool write_part(const char *folder, const char *node, json_t *part)
{
	const char *name;
	json_t *text;
	int r = 0;

	json_object_foreach(part, name, text) {
		if (!r)
			r = json_is_string(text) ? write_text(folder, node, name, json_string_value(text)) : -EINVAL;
	}
	if (r < 0)
		fprintf(stderr, "cman_tool: the part of %s cannot be written to %s: %s\n", node, folder, strerror(-r));
	json_decref(part);
	return !r;
}

/* Each node masks its own part. False: the node is missing, and its folder says why. */
static bool add_other_node(const char *folder, const char *node, struct cman_span span)
{
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	char command[128];
	const char *argv[] = { "ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "--", node, command, NULL };
	json_t *part = NULL;
	bool added;

	snprintf(command, sizeof(command), "cman_tool report --part --since @%lld --until @%lld%s", (long long)span.since,
		(long long)span.until, span.logs_only ? " --logs" : "");
	/* A login script may print something first. */
	if (!cman_report_run(argv, NODE_SECONDS, MAX_PART, &out, &err) && strstr(clu_buf_text(&out), "{\""))
		part = json_loads(strstr(out.data, "{\""), JSON_DISABLE_EOF_CHECK, NULL);
	added = part && write_part(folder, node, part);
	if (!added) {
		const char *why = err.len ? err.data : "its answer cannot be used\n";

		fprintf(stderr, "cman_tool: %s is missing: %.*s; run \"cman_tool report --local\" there\n", node,
			(int)strcspn(why, "\r\n"), why);
		write_part(folder, node, json_pack("{s:s}", "missing.txt", "This node did not send its part.\n"));
	}
	clu_buf_free(&out);
	clu_buf_free(&err);
	return added;
}

/* As corosync knows it; else the node with the name of this host; else that name. */
static void own_name(const struct clu_conf_node *nodes, unsigned n, char ret[HOST_NAME_MAX + 256])
{
	const struct cman_info *info;
	uint32_t id = cman_info_get_brief(false, &info) == 0 && info->n_members ? info->members[0].nodeid : 0;
	char host[HOST_NAME_MAX + 1] = "localhost";
	const char *name = host;
	size_t len;

	gethostname(host, sizeof(host) - 1);
	len = strcspn(host, ".");
	for (unsigned i = 0; i < n; i++)
		if (id ? nodes[i].nodeid == id : strcspn(nodes[i].name, ".") == len && !strncmp(nodes[i].name, host, len))
			name = nodes[i].name;
	snprintf(ret, HOST_NAME_MAX + 256, "%s", name);
}

static int add_nodes(const char *folder, struct cman_span span, bool local)
{
	struct clu_conf_node nodes[CMAN_MAX_NODES];
	struct clu_buf errs = CLU_BUF_INIT;
	json_t *own = cman_report_node(span);
	char self[HOST_NAME_MAX + 256];
	struct clu_conf *conf = NULL;
	unsigned n = 0;
	int code = 0;

	if (!own)
		return EXIT_FAILED;
	if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &errs) == 0) {
		n = clu_conf_nodes(conf, nodes, CMAN_MAX_NODES);
	} else if (!local) {
		fprintf(stderr, "cman_tool: the other nodes are missing, since their names are not known: %s", clu_buf_text(&errs));
		code = EXIT_INCOMPLETE;
	}
	own_name(nodes, n, self);
	if (!write_part(folder, self, own))
		code = EXIT_FAILED;
	for (unsigned i = 0; i < n && !local && code != EXIT_FAILED; i++)
		if (strcmp(nodes[i].name, self) && !add_other_node(folder, nodes[i].name, span))
			code = EXIT_INCOMPLETE;
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return code;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	if (remove(path))
		fprintf(stderr, "cman_tool: %s cannot be removed: %s\n", path, strerror(errno));
	return 0;
}

static bool pack(const char *folder, const char *file)
{
	struct clu_buf said = CLU_BUF_INIT;
	int code;

	(void)unsetenv("TAR_OPTIONS");
	code = cman_report_run((const char *[]){ "tar", "--force-local", "-czf", file, "-C", folder, TOP, NULL }, TAR_SECONDS,
		CMAN_REPORT_MAX_TEXT, &said, NULL);
	if (code)
		fprintf(stderr, "%scman_tool: tar has failed, so there is no report\n", clu_buf_text(&said));
	clu_buf_free(&said);
	return !code;
}

/* The work is done beside the archive, where its user has chosen to spend the space. */
static int write_archive(const char *file, struct cman_span span, bool local)
{
	char folder[PATH_MAX], packed[PATH_MAX + 16];
	struct stat st;
	int code;

	if (!lstat(file, &st)) {
		fprintf(stderr, "cman_tool: %s exists; remove it, or name another file\n", file);
		return EXIT_FAILED;
	}
	snprintf(folder, sizeof(folder), "%s.XXXXXX", file);
	if (!mkdtemp(folder)) {
		fprintf(stderr, "cman_tool: %s cannot be written: %s; name another file\n", file, strerror(errno));
		return EXIT_FAILED;
	}
	snprintf(packed, sizeof(packed), "%s/archive", folder);
	code = add_nodes(folder, span, local);
	if (code != EXIT_FAILED && !pack(folder, packed))
		code = EXIT_FAILED;
	if (code != EXIT_FAILED && rename(packed, file)) {
		fprintf(stderr, "cman_tool: %s cannot be written: %s; name another file\n", file, strerror(errno));
		code = EXIT_FAILED;
	}
	(void)nftw(folder, remove_entry, OPEN_FOLDERS, FTW_DEPTH | FTW_PHYS);
	if (code != EXIT_FAILED)
		printf("Wrote %s. Secrets are masked; names and addresses are not.\n", file);
	return code;
}

static int print_part(struct cman_span span)
{
	json_t *part = cman_report_node(span);
	bool printed = part && !json_dumpf(part, stdout, JSON_COMPACT);

	json_decref(part);
	return printed ? 0 : EXIT_FAILED;
}

int cman_report(int argc, char **argv)
{
	static const struct option longs[] = {
		{ "since", required_argument, NULL, 's' },
		{ "until", required_argument, NULL, 'u' },
		{ "local", no_argument, NULL, 'l' },
		{ "logs", no_argument, NULL, 'L' },
		{ "part", no_argument, NULL, 'p' },
		{ "help", no_argument, NULL, 'h' },
		{ NULL, 0, NULL, 0 },
	};
	time_t now = time(NULL);
	struct cman_span span = { -1, -1, false };
	bool local = false, part = false;
	char file[64];
	struct tm tm;
	int c;

	while ((c = clu_getopt(argc, argv, "h", longs, "su", EXIT_FAILED)) != -1) {
		if (c == 'h' || c == '?') {
			fputs(usage, c == 'h' ? stdout : stderr);
			return c != 'h';
		}
		if ((c == 's' || c == 'u') && !read_time(optarg, now, c == 's' ? &span.since : &span.until))
			return EXIT_FAILED;
		local |= c == 'l';
		span.logs_only |= c == 'L';
		part |= c == 'p';
	}
	clu_args_end(argc, argv, optind + !part);
	span.until = span.until < 0 ? now : span.until;
	span.since = span.since < 0 ? span.until - DAY_S : span.since;
	if (span.since > span.until) {
		fputs("cman_tool: --since is later than --until: correct one of them\n", stderr);
		return EXIT_FAILED;
	}
	if (part)
		return print_part(span);
	umask(077);
	strftime(file, sizeof(file), TOP "-%Y%m%d-%H%M%S.tar.gz", localtime_r(&now, &tm));
	return write_archive(optind < argc ? argv[optind] : file, span, local);
}
