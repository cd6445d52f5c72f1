/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the agent's environment, and runs one action. */
#include "config.h"

#include "pga.h"

#include <grp.h>
#include <pwd.h>

#define RGMANAGER "OCF_RESKEY_RGMANAGER_"
#define DAY_S 86400

static const struct action {
	const char *name;
	bool (*run)(struct pga *a);
} actions[] = {
	{ "start", pga_start },
	{ "stop", pga_stop },
	{ "status", pga_status },
	{ "monitor", pga_status },
	{ "position", pga_position },
	{ "promote", pga_promote },
	{ "checkpoint", pga_checkpoint },
	{ "demote", pga_demote },
	{ "follow", pga_follow },
	{ "sync", pga_sync },
	{ "restart", pga_restart },
	{ "repair", pga_repair },
	{ "archive", pga_archive },
	{ "set-aside", pga_set_aside },
};

static const char *variable(const char *name, const char *otherwise)
{
	const char *value = getenv(name);

	return value && *value ? value : otherwise;
}

static uint64_t number(const char *name)
{
	return strtoull(variable(name, "0"), NULL, 10);
}

static unsigned seconds(uint64_t given, uint64_t otherwise)
{
	uint64_t s = given ? given : otherwise;

	return s < DAY_S ? (unsigned)s : DAY_S;
}

static bool read_policy(struct pga *a)
{
	const char *mode = variable(RGMANAGER "replication", "");
	struct pga_policy *p = &a->policy;
	struct pga_names nodes;

	p->mode = strcmp(mode, "strict") ? PGA_SYNC : PGA_STRICT;
	if (!strcmp(mode, "async"))
		p->mode = PGA_ASYNC;
	p->max_lag = number(RGMANAGER "max_lag");
	if (!pga_names_parse(a->primary, &nodes) || !pga_names_parse(variable(RGMANAGER "nodes", ""), &nodes))
		return false;
	for (unsigned i = 0; i < nodes.n; i++)
		if (strcmp(nodes.name[i], a->node) != 0)
			memcpy(p->peers.name[p->peers.n++], nodes.name[i], PGA_NAME_MAX);
	return pga_names_parse(variable(RGMANAGER "standbys", ""), &p->standbys);
}

static void read_environment(struct pga *a)
{
	unsigned deadline_s = seconds(number("OCF_RESKEY_CRM_meta_timeout") / 1000, 60);

	a->instance = variable("OCF_RESOURCE_INSTANCE", NULL);
	a->script = variable("HAWSER_PG_SCRIPT", "");
	a->config = variable("HAWSER_PG_CONFIG", "");
	a->data = variable("HAWSER_PG_DATA", "");
	a->bin = variable("HAWSER_PG_BIN", "");
	a->passfile = variable("HAWSER_PG_PASSFILE", "");
	a->log = variable("HAWSER_PG_LOG", "");
	a->run = variable("HAWSER_PG_RUN", "");
	a->user = variable("OCF_RESKEY_postmaster_user", "postgres");
	a->node = variable(RGMANAGER "node", "");
	a->primary = variable(RGMANAGER "primary", "");
	a->as_primary = !strcmp(variable(RGMANAGER "role", ""), "primary");
	a->required = number(RGMANAGER "required_offset");
	a->timeout_s = seconds(number(RGMANAGER "meta_timeout"), deadline_s);
	a->shutdown_s = seconds(number("OCF_RESKEY_shutdown_wait"), deadline_s > 40 ? deadline_s - 20 : deadline_s / 2);
	a->names_are_valid = read_policy(a);
	pga_format(a->state, "%s+replica", a->run);
	pga_format(a->conf, "%s/conf", a->state);
}

static bool become_user(struct pga *a)
{
	const struct passwd *entry = getpwnam(a->user);

	if (!entry)
		return pga_fail_as(a, PGA_ERR_INSTALLED, TEXT("the user %s does not exist on this node: create it", a->user));
	a->uid = entry->pw_uid;
	a->gid = entry->pw_gid;
	if (setenv("HOME", entry->pw_dir, 1) < 0 || setenv("USER", a->user, 1) < 0 || setenv("LOGNAME", a->user, 1) < 0 ||
		initgroups(a->user, a->gid) < 0 || chdir("/") < 0)
		return pga_fail(a, "the agent cannot act as %s: %s; run it as root", a->user, strerror(errno));
	pga_act_as_root(a, false);
	return true;
}

static bool dispatch(struct pga *a, int argc, char **argv)
{
	if (argc == 3 && !strcmp(argv[1], "bound-lag"))
		return pga_bound_lag(a, argv[2]);
	for (size_t i = 0; argc == 2 && *a->data && i < PGA_COUNT(actions); i++)
		if (!strcmp(argv[1], actions[i].name))
			return become_user(a) && actions[i].run(a);
	return pga_fail_as(a, PGA_ERR_ARGS, "this program is a part of the resource agent postgres: see hawser-resource-agents(7)");
}

int main(int argc, char **argv)
{
	struct pga a = { .program = argv[0], .code = PGA_ERR_GENERIC };

	umask(022);
	signal(SIGCHLD, SIG_DFL);
	read_environment(&a);
	if (dispatch(&a, argc, argv))
		return fflush(stdout) ? PGA_ERR_GENERIC : 0;
	fflush(stdout);
	fprintf(stderr, "%s: %s\n", a.instance ? TEXT("<err> %s", a.instance) : "hawser-postgres", a.why);
	return (int)a.code;
}
