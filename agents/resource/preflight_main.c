/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser-preflight: answers rgmanager's questions about this node (clu_preflight.h). It starts and changes nothing. */
#include "config.h"

#include <errno.h>
#include <pwd.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "boot_units.h"
#include "clu_capture.h"
#include "clu_clock.h"
#include "clu_mix.h"
#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"
#include "ip_owner.h"
#include "ip_params.h"
#include "preflight_boot.h"
#include "preflight_devices.h"
#include "preflight_listing.h"
#include "preflight_mounted.h"
#include "preflight_path.h"
#include "preflight_ports.h"
#include "preflight_readers.h"
#include "preflight_restarts.h"
#include "preflight_routers.h"
#include "preflight_syntax.h"
#include "preflight_volumes.h"

#define MAX_QUESTIONS_SIZE (16u << 20)
#define MAX_ARGUMENTS 32
#define RUN_MS 5000 /* then it ends, and rgmanager asks for the rest with a new deadline */
#define NICE 10

/* Of the question that is being answered; NULL behind the last. */
static const char *arguments[MAX_ARGUMENTS + 1];
static char detail[CLU_PREFLIGHT_DETAIL_MAX]; /* of its answer */
static struct hwip *network;

/* One alternative is enough. Else the first one that is there tells what is wrong. */
static enum clu_answer any_of(enum clu_answer (*look)(const char *name, char ret[PATH_MAX]))
{
	enum clu_answer worst = CLU_A_MISSING;
	char path[PATH_MAX];

	for (const char **name = arguments; *name; name++) {
		enum clu_answer answer = look(*name, path);

		if (answer == CLU_A_PRESENT || answer == CLU_A_UNKNOWN)
			return answer;
		worst = worst == CLU_A_MISSING ? answer : worst;
	}
	return worst;
}

static enum clu_answer digest_of(const char *name, uint32_t *ret)
{
	struct clu_buf content = CLU_BUF_INIT;
	char path[PATH_MAX];
	enum clu_answer answer = preflight_file(name, path);
	uint64_t hash = 0;

	if (answer == CLU_A_PRESENT && clu_store_read(path, PREFLIGHT_MAX_FILE, &content) < 0)
		answer = CLU_A_UNKNOWN;
	for (size_t i = 0; i < content.len; i++)
		hash = clu_mix64(hash + 1 + (unsigned char)content.data[i]);
	*ret = (uint32_t)hash;
	clu_buf_free(&content);
	return answer;
}

static enum clu_answer key(const char *name, uint32_t *digest)
{
	static struct listing conf;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/corosync.conf", clu_path(CLU_PATH_RUN));
	return listing_find(listing_of_file(&conf, path), name, " \n") == CLU_A_PRESENT ? digest_of(name, digest) : CLU_A_UNKNOWN;
}

static enum clu_answer device(const char *name)
{
	static struct listing disks;
	char path[PATH_MAX];
	const char *value = preflight_tag_value(name, path);

	if (*name == '/')
		return name[1] == '/' ? CLU_A_UNKNOWN : preflight_file(name, path);
	if (!value)
		return CLU_A_UNKNOWN;
	if (!access(path, F_OK))
		return CLU_A_PRESENT;
	/* udev knows nothing of a file system that another node has made. */
	listing_of_tool(&disks, (const char *[]){ "blkid", "-c", "/dev/null", "-o", "value", NULL }, 2);
	return listing_find(&disks, value, "\n");
}

static enum clu_answer file_system_type(const char *type)
{
	static struct listing loaded, modules;
	char name[PATH_MAX], path[PATH_MAX];
	struct utsname u;

	if (!strcmp(type, "auto") || !strcmp(type, "none") || strpbrk(type, ",./") || uname(&u) < 0)
		return CLU_A_UNKNOWN;
	snprintf(name, sizeof(name), "mount.%s", type);
	if (listing_find(listing_of_file(&loaded, "/proc/filesystems"), type, "\t\n") != CLU_A_MISSING ||
		preflight_program(name, path) == CLU_A_PRESENT)
		return CLU_A_PRESENT;
	snprintf(name, sizeof(name), "fs-%s", type);
	snprintf(path, sizeof(path), "/lib/modules/%s/modules.alias", u.release);
	return listing_find(listing_of_file(&modules, path), name, " \n") == CLU_A_PRESENT ? CLU_A_PRESENT : CLU_A_MISSING;
}

static enum clu_answer drbd_resource(const char *name)
{
	static struct listing resources;

	return listing_find(listing_of_tool(&resources, (const char *[]){ "drbdadm", "sh-resources", NULL }, 0), name, " \n");
}

static const char *ip_parameter(const char *name)
{
	for (const char **a = arguments; *a; a++)
		if (!strncmp(*a, name, strlen(name)) && (*a)[strlen(name)] == '=')
			return *a + strlen(name) + 1;
	return NULL;
}

static bool read_address(struct ip_params *ret)
{
	return ip_params_read(ip_parameter, ret, NULL, 0) >= 0 && (network || hwip_open(&network, NULL, 0) >= 0);
}

/* A real server behind a router holds the address on its loopback device. */
static enum clu_answer idle_address(void)
{
	struct hwip_link link;
	struct ip_params p;
	unsigned prefix;
	int r;

	if (!read_address(&p))
		return CLU_A_UNKNOWN;
	if (ip_parameter("with") && preflight_router_has(ip_parameter("address"), ip_parameter("with"), detail))
		return CLU_A_SHARED;
	r = hwip_find(network, &p.address, &link, &prefix, NULL, 0);
	if (r == -EADDRNOTAVAIL || r == -EADDRINUSE || (r == 0 && !strcmp(link.name, "lo")))
		return CLU_A_PRESENT;
	if (r == 0)
		r = ip_belongs_to_node(network, &p.address, NULL, 0);
	if (r < 0)
		return CLU_A_UNKNOWN;
	snprintf(detail, sizeof(detail), "ip address del %.*s/%u dev %s", (int)strcspn(ip_parameter("address"), "/"),
		ip_parameter("address"), prefix, link.name);
	return r ? CLU_A_PRESENT : CLU_A_ACTIVE;
}

/* Given a device and a netmask, the agent brings it up, and may set up a network that the node lacks. Else it needs a route. */
static enum clu_answer ocf_link(const struct ip_params *p)
{
	const struct hwip_choice choice = { .need_carrier = true };
	struct hwip_link link;
	unsigned prefix;
	int r = hwip_find(network, &p->address, &link, NULL, NULL, 0);

	if (r >= 0 && !link.up)
		return CLU_A_DEAD_LINK;
	if (p->only) {
		if (hwip_link_get(network, p->only, 0, &link, NULL, 0) < 0)
			return CLU_A_UNKNOWN;
		if (!link.up)
			return ip_parameter("has_netmask") ? CLU_A_UNKNOWN : CLU_A_LINK_DOWN;
		return link.running ? CLU_A_PRESENT : CLU_A_DEAD_LINK;
	}
	r = hwip_choose(network, &p->address, &choice, &link, &prefix, NULL, 0);
	if (r == -ENOLINK || r == -ENETDOWN)
		return r == -ENOLINK ? CLU_A_DEAD_LINK : CLU_A_LINK_DOWN;
	return r < 0 ? CLU_A_UNKNOWN : CLU_A_PRESENT;
}

/* By the function with which the agent "ip" chooses the interface. */
static enum clu_answer address(void)
{
	struct hwip_choice choice;
	struct hwip_link link;
	struct ip_params p;
	unsigned prefix;
	int r;

	if (!read_address(&p))
		return CLU_A_UNKNOWN;
	if (ip_parameter("link_only"))
		return ocf_link(&p);
	r = ip_belongs_to_node(network, &p.address, NULL, 0);
	if (r != 0)
		return r < 0 ? CLU_A_UNKNOWN : CLU_A_OWN_ADDRESS;
	choice = (struct hwip_choice){ .only = p.only, .need_carrier = p.monitor_link };
	r = hwip_choose(network, &p.address, &choice, &link, &prefix, NULL, 0);
	if (r == -ENOLINK || r == -ENETDOWN)
		return r == -ENOLINK ? CLU_A_NO_CARRIER : CLU_A_LINK_DOWN;
	if (r == -ENODEV && hwip_find(network, &p.address, NULL, NULL, NULL, 0) == -EADDRNOTAVAIL)
		return CLU_A_MISSING;
	return r < 0 ? CLU_A_UNKNOWN : CLU_A_PRESENT;
}

/* CLU_Q_SAME_FILE reports a missing file. */
static enum clu_answer router_file(const char *name, const char *director)
{
	const char *argv[] = { HAWSER_SBIN_DIR "/lvsd", "--test-start", "-c", name, "--director", director, NULL };
	struct clu_buf ignored = CLU_BUF_INIT;
	char path[PATH_MAX];
	int code;

	if (preflight_file(name, path) != CLU_A_PRESENT)
		return CLU_A_UNKNOWN;
	code = clu_capture(argv, PREFLIGHT_DEADLINE_S, &ignored, NULL);
	clu_buf_free(&ignored);
	if (code == EXIT_FAILURE)
		return CLU_A_ROUTER_REFUSES;
	return code ? CLU_A_UNKNOWN : CLU_A_PRESENT;
}

static enum clu_answer user(const char *name)
{
	errno = 0;
	if (getpwnam(name))
		return CLU_A_PRESENT;
	return !errno || errno == ENOENT ? CLU_A_MISSING : CLU_A_UNKNOWN;
}

static enum clu_answer unit_file(const char *name)
{
	static const char *const folders[] = { "/run/systemd/transient", "/run/systemd/generator.early", "/etc/systemd/system",
		"/etc/systemd/system.attached", "/run/systemd/system", "/run/systemd/generator", "/usr/local/lib/systemd/system",
		"/usr/lib/systemd/system", "/lib/systemd/system", "/run/systemd/generator.late" };

	for (unsigned i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
		char path[PATH_MAX], found[PATH_MAX];
		enum clu_answer answer;

		snprintf(path, sizeof(path), "%s/%s", folders[i], name);
		answer = preflight_file(path, found);
		if (answer != CLU_A_MISSING)
			return answer == CLU_A_PRESENT && !strcmp(found, "/dev/null") ? CLU_A_MASKED : answer;
	}
	return CLU_A_MISSING;
}

static enum clu_answer unit(const char *written)
{
	char name[BOOT_NAME_MAX], template[2 * BOOT_NAME_MAX];
	enum clu_answer answer;

	/* The other kinds of units need no file. */
	if (!boot_unit_name(written, name) || !listing_has_word(".service .socket .target .timer .path", strrchr(name, '.'), " "))
		return CLU_A_UNKNOWN;
	answer = unit_file(name);
	if (answer != CLU_A_MISSING || !strchr(name, '@'))
		return answer;
	snprintf(template, sizeof(template), "%.*s@%s", (int)strcspn(name, "@"), name, strrchr(name, '.'));
	return unit_file(template);
}

/* systemd keeps this link while a unit with processes is active. */
static enum clu_answer idle_unit(const char *written)
{
	char name[BOOT_NAME_MAX], path[PATH_MAX];
	struct stat st;

	if (!boot_unit_name(written, name))
		return CLU_A_UNKNOWN;
	snprintf(path, sizeof(path), "/run/systemd/units/invocation:%s", name);
	if (lstat(path, &st) < 0)
		return strcmp(strrchr(name, '.'), ".service") ? CLU_A_UNKNOWN : CLU_A_PRESENT;
	if (snprintf(detail, sizeof(detail), "systemctl stop %s", name) >= (int)sizeof(detail))
		*detail = '\0';
	return CLU_A_ACTIVE;
}

/* An upgrade of its package starts an enabled unit, although no boot does. */
static enum clu_answer rival_unit(const char *written)
{
	enum clu_answer answer = idle_unit(written);

	snprintf(detail, sizeof(detail), "%s", answer == CLU_A_ACTIVE ? written : "");
	return answer == CLU_A_ACTIVE ? CLU_A_AT_BOOT : answer;
}

/* As at the end of maintenance mode, only a check that succeeds counts as active. */
static enum clu_answer idle_by_agent(void)
{
	char **argv = clu_preflight_unquote((char *)arguments[0]), **own = environ;
	char **env = arguments[1] ? clu_preflight_unquote((char *)arguments[1]) : NULL;
	int code = -ENOMEM;

	if (argv && env) {
		environ = env;
		code = clu_capture((const char *const *)argv, PREFLIGHT_DEADLINE_S, NULL, NULL);
		environ = own;
	}
	free(argv);
	free(env);
	if (code < 0)
		return CLU_A_UNKNOWN;
	return code ? CLU_A_PRESENT : CLU_A_ACTIVE;
}

static enum clu_answer answer_to(enum clu_question question, uint32_t *digest)
{
	switch (question) {
	case CLU_Q_PROGRAM:
		return any_of(preflight_program);
	case CLU_Q_FILE:
		return any_of(preflight_file);
	case CLU_Q_SAME_FILE:
		return digest_of(arguments[0], digest);
	case CLU_Q_KEY:
		return key(arguments[0], digest);
	case CLU_Q_DEVICE:
		return device(arguments[0]);
	case CLU_Q_VACANT:
		return preflight_vacant_folder(arguments[0], detail);
	case CLU_Q_UNOCCUPIED:
		return preflight_unoccupied_folder(arguments[0], arguments[1] ?: CLU_PREFLIGHT_NONE, detail);
	case CLU_Q_FSTYPE:
		return file_system_type(arguments[0]);
	case CLU_Q_VOLUME_GROUP:
		return preflight_volume_group(arguments, detail);
	case CLU_Q_DRBD:
		return drbd_resource(arguments[0]);
	case CLU_Q_ADDRESS:
		return address();
	case CLU_Q_ROUTER_FILE:
		return router_file(arguments[0], arguments[1]);
	case CLU_Q_ROUTER_ADDRESSES:
		return preflight_router_takes(arguments[0], detail) ? CLU_A_SHARED : CLU_A_PRESENT;
	case CLU_Q_USER:
		return user(arguments[0]);
	case CLU_Q_UNIT:
		return unit(arguments[0]);
	case CLU_Q_DAEMON:
		snprintf(detail, sizeof(detail), "%s", arguments[0]);
		return clu_running(arguments[0]) ? CLU_A_PRESENT : CLU_A_NOT_RUNNING;
	case CLU_Q_PORTS:
		return preflight_ports(arguments, digest, detail);
	case CLU_Q_SYNTAX:
		return preflight_syntax(arguments, detail);
	case CLU_Q_REACHABLE:
		return preflight_reachable(arguments[0]);
	case CLU_Q_ROOM:
		return preflight_room(arguments[0]);
	case CLU_Q_SOLE_MOUNT:
		return preflight_sole_mount(arguments[0], detail);
	case CLU_Q_BOOT_UNIT:
		return preflight_boot_unit(arguments[0], detail);
	case CLU_Q_RIVAL_UNIT:
		return rival_unit(arguments[0]);
	case CLU_Q_BOOT_GUEST:
		return preflight_boot_guest(arguments[0], detail);
	case CLU_Q_BOOT_MOUNT:
		return preflight_boot_mount(arguments[0], detail);
	case CLU_Q_FORMER_UNITS:
		return preflight_former_units(arguments[0], detail);
	case CLU_Q_FORMER_DISKS:
		return preflight_former_disks(arguments[0], detail);
	case CLU_Q_IDLE_UNIT:
		return idle_unit(arguments[0]);
	case CLU_Q_IDLE_DEVICE:
		return preflight_idle_device(arguments, digest, detail);
	case CLU_Q_IDLE_VOLUME:
		return preflight_idle_volume(arguments, detail);
	case CLU_Q_IDLE_BY_AGENT:
		return idle_by_agent();
	case CLU_Q_IDLE_ADDRESS:
		return idle_address();
	case CLU_Q_MOUNTPOINT:
	case CLU_Q_FLOATING:
	case CLU_Q_RUNNING:
	case CLU_Q_ROUTER:
	case CLU_Q_EARLIER_ADDRESS:
	case CLU_Q_EARLIER_WRITER:
		break;
	}
	return CLU_A_UNKNOWN;
}

/* Many resources ask the same, as for their agent. */
struct question {
	const char *line;
	char answer[12 + CLU_PREFLIGHT_DETAIL_MAX];
};

static int by_line(const void *a, const void *b)
{
	const struct question *x = a, *y = b;

	return strcmp(x->line, y->line);
}

static void answer_line(struct question *q)
{
	char *copy = strdup(q->line), *rest = NULL;
	enum clu_answer answer = CLU_A_UNKNOWN;
	uint32_t digest = 0;
	unsigned n = 0;

	memset(arguments, 0, sizeof(arguments));
	*detail = '\0';
	if (copy && strtok_r(copy, "\t", &rest))
		while (n < MAX_ARGUMENTS && (arguments[n] = strtok_r(NULL, "\t", &rest)))
			n++;
	if (n)
		answer = answer_to((enum clu_question)q->line[0], &digest);
	if (answer == CLU_A_PORT_TAKEN || (answer == CLU_A_ACTIVE && digest) ||
		(answer == CLU_A_PRESENT && (*q->line == CLU_Q_SAME_FILE || *q->line == CLU_Q_KEY)))
		snprintf(q->answer, sizeof(q->answer), "%c%08x\n", answer, digest);
	else
		snprintf(q->answer, sizeof(q->answer), "%c\n", answer);
	if (*detail && answer != CLU_A_PRESENT && answer != CLU_A_UNKNOWN)
		snprintf(strchr(q->answer, '\0'), sizeof(detail) + 2, "\t%s\n", detail);
	free(copy);
}

static void keep(void *question)
{
}

/* Each answer is written at once: after a timeout rgmanager sees which question hung. */
static int answer_all(struct question *all, size_t n)
{
	uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + RUN_MS;
	void *answered = NULL;
	size_t written = 0;
	int r = 0;

	for (size_t i = 0; !r && i < n; i++)
		if (all[i].line[0] == CLU_Q_MOUNTPOINT && all[i].line[1])
			r = preflight_add_mountpoint(all[i].line + 2);
	for (size_t i = 0; !r && i < n; i++)
		if (all[i].line[0] == CLU_Q_MOUNTPOINT && all[i].line[1])
			r = preflight_resolve_mountpoint(all[i].line + 2);
		else if (all[i].line[0] == CLU_Q_FLOATING && all[i].line[1])
			r = preflight_add_floating(all[i].line + 2);
		else if (all[i].line[0] == CLU_Q_RUNNING && all[i].line[1])
			r = preflight_add_running(all[i].line + 2);
		else if (all[i].line[0] == CLU_Q_ROUTER && all[i].line[1])
			r = preflight_add_router(all[i].line + 2);
		else if (all[i].line[0] == CLU_Q_EARLIER_ADDRESS && all[i].line[1])
			r = preflight_add_earlier_address(all[i].line + 2);
		else if (all[i].line[0] == CLU_Q_EARLIER_WRITER && all[i].line[1])
			r = preflight_add_writer(all[i].line + 2);
		else if (all[i].line[0] == CLU_Q_BOOT_UNIT && all[i].line[1])
			preflight_boot_expect(all[i].line + 2);
	for (struct question *q = all; !r && q < all + n && written < CLU_PREFLIGHT_OUTPUT_MAX; q++) {
		bool is_context = !clu_preflight_gets_answer((enum clu_question)q->line[0]);
		struct question **first = is_context ? NULL : tsearch(q, &answered, by_line);

		if (!first) {
			r = is_context ? 0 : -ENOMEM;
			continue;
		}
		if (*first == q)
			answer_line(q);
		written += strlen((*first)->answer);
		r = write(STDOUT_FILENO, (*first)->answer, strlen((*first)->answer)) < 0 ? -errno : 0;
		if (clu_clock_ms(CLOCK_MONOTONIC) > until_ms)
			break;
	}
	tdestroy(answered, keep);
	return r;
}

int main(int argc, char **argv)
{
	struct clu_buf input = CLU_BUF_INIT;
	struct question *all;
	char block[16384], *rest = NULL;
	size_t n = 0, lines = 1, len;
	int r = -ENOMEM;

	if (argc > 2 || (argc == 2 && strcmp(argv[1], CLU_PREFLIGHT_URGENT) != 0)) {
		fputs("hawser-preflight takes no arguments: rgmanager runs it; see clustat --survival\n", stderr);
		return 2;
	}
	if (argc == 1)
		(void)setpriority(PRIO_PROCESS, 0, NICE);
	while (input.len < MAX_QUESTIONS_SIZE && (len = fread(block, 1, sizeof(block), stdin)) > 0)
		clu_buf_append(&input, block, len);
	for (size_t i = 0; i < input.len; i++)
		lines += input.data[i] == '\n';
	all = calloc(lines, sizeof(*all));
	for (char *line = all && input.len ? strtok_r(input.data, "\n", &rest) : NULL; line; line = strtok_r(NULL, "\n", &rest))
		all[n++].line = line;
	if (all && !input.error)
		r = answer_all(all, n);
	if (r < 0)
		fprintf(stderr, "hawser-preflight: %s\n", strerror(-r));
	hwip_close(network);
	free(all);
	clu_buf_free(&input);
	return r < 0;
}
