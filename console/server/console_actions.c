/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Verbs that change something. Each is one command, which the user sees and could have typed. */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_conf.h"
#include "clu_path.h"
#include "cman_info.h"
#include "console_verbs.h"
#include "clu_table.h"

#define MAX_WORDS 10

enum preview {
	SHOW_COMMAND, /* the tool has no dry run */
	DRY_RUN,
	LVM_TEST, /* the last word is GROUP or GROUP/VOLUME */
};

static struct console_answer judge_leave(const struct console_call *c)
{
	const struct cman_info *info;
	const struct cman_member *own = cman_info_get(&info) < 0 ? NULL : cman_info_own(info);

	if (!own)
		return console_error(409, "corosync does not answer on this node. Nothing was done.");
	if (strcmp(own->name, console_string(c->arguments, "node")) != 0)
		return console_error(409, "This console can take only %s out of the cluster. Use the other node's console.", own->name);
	return (struct console_answer){ 200, NULL };
}

static struct console_answer judge_join(const struct console_call *c)
{
	if (access(clu_path(CLU_PATH_CONF), F_OK))
		return console_error(409, "This node has no cluster.conf. Set up a cluster, or add the node to one.");
	return (struct console_answer){ 200, NULL };
}

/* The word "$key" is that argument. "?key" is too, but where it is missing, the option before it is left out as well. */
static const struct action {
	const char *name;
	enum console_role role;
	enum preview preview;
	const char *words[MAX_WORDS];
	bool confirms; /* "confirm" must repeat "node" */
	struct console_answer (*judge)(const struct console_call *c); /* before the preview and the command; 200 admits */
} actions[] = {
#define OPERATE(name, preview, ...)                                           \
	{                                                                     \
		name, CONSOLE_OPERATOR, preview, { __VA_ARGS__ }, false, NULL \
	}
	OPERATE("enable", DRY_RUN, "clusvcadm", "-e", "$service", "-m", "?node"),
	OPERATE("relocate", DRY_RUN, "clusvcadm", "-r", "$service", "-m", "?node"),
	OPERATE("migrate", DRY_RUN, "clusvcadm", "-M", "$service", "-m", "$node"),
	OPERATE("disable", DRY_RUN, "clusvcadm", "-d", "$service", "--reason", "?reason"),
	OPERATE("freeze", DRY_RUN, "clusvcadm", "-Z", "$service", "--reason", "?reason"),
	OPERATE("restart", DRY_RUN, "clusvcadm", "-R", "$service"),
	OPERATE("stop", DRY_RUN, "clusvcadm", "-s", "$service"),
	OPERATE("unfreeze", DRY_RUN, "clusvcadm", "-U", "$service"),
	OPERATE("convalesce", DRY_RUN, "clusvcadm", "-c", "$service"),
	OPERATE("drain", DRY_RUN, "clusvcadm", "--drain", "$node"),
	OPERATE("undrain", DRY_RUN, "clusvcadm", "--undrain", "$node"),
	OPERATE("server-drain", SHOW_COMMAND, "lvsadm", "drain", "$server", "--name", "?router"),
	OPERATE("server-enable", SHOW_COMMAND, "lvsadm", "enable", "$server", "--name", "?router"),
	OPERATE("server-disable", SHOW_COMMAND, "lvsadm", "disable", "$server", "--name", "?router"),
	OPERATE("server-weight", SHOW_COMMAND, "lvsadm", "weight", "$server", "$weight", "--name", "?router"),
	OPERATE("fence-check", SHOW_COMMAND, "fence_check", "--json"),
	{ "fence", CONSOLE_ADMIN, SHOW_COMMAND, { "fence_node", "$node" }, true, NULL },
	{ "confirm-off", CONSOLE_ADMIN, SHOW_COMMAND, { "fence_ack_manual", "-O", "$node" }, true, NULL },
	{ "maintenance-on", CONSOLE_ADMIN, SHOW_COMMAND, { "ccs_tool", "maintenance", "on" }, false, NULL },
	{ "maintenance-off", CONSOLE_ADMIN, SHOW_COMMAND, { "ccs_tool", "maintenance", "off" }, false, NULL },
	{ "leave", CONSOLE_ADMIN, SHOW_COMMAND, { CONSOLE_SYSTEMCTL, "stop", "hawser.target" }, true, judge_leave },
	/* A start ends only with quorum. */
	{ "join", CONSOLE_ADMIN, SHOW_COMMAND, { CONSOLE_SYSTEMCTL, "start", "--no-block", "hawser.target" }, false, judge_join },
	{ "pulse-restart", CONSOLE_ADMIN, SHOW_COMMAND, { CONSOLE_SYSTEMCTL, "restart", "pulse.service" }, false,
		console_pulse_judge_restart },
	{ "volume-create", CONSOLE_ADMIN, LVM_TEST, { CONSOLE_LVM, "lvcreate", "--yes", "-n", "$name", "-L", "$size", "$group" },
		false, NULL },
	{ "volume-grow", CONSOLE_ADMIN, LVM_TEST, { CONSOLE_LVM, "lvextend", "-L", "$size", "$volume" }, false, NULL },
};

/* Fills argv. NULL, or the key of an argument that is missing or unfit. */
static const char *expand(const struct action *a, const json_t *arguments, const char **argv, unsigned *n)
{
	for (const char *const *word = a->words; *word; word++) {
		const json_t *given;
		const char *value;

		if (**word != '$' && **word != '?') {
			argv[(*n)++] = *word;
			continue;
		}
		given = json_object_get(arguments, *word + 1);
		value = console_string(arguments, *word + 1);
		if (**word == '?' && (!given || json_is_null(given) || (json_is_string(given) && !*value)))
			argv[--*n] = NULL;
		else if (console_is_operand(value))
			argv[(*n)++] = value;
		else
			return *word + 1;
	}
	return NULL;
}

/* For people, who may paste it into a shell. */
static void quote(const char *const *argv, struct clu_buf *ret)
{
	for (; *argv; argv++) {
		bool plain = !(*argv)[strspn(*argv, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_+:./")];

		clu_buf_printf(ret, "%s%s", ret->len ? " " : "", plain ? "" : "'");
		for (const char *p = *argv; *p; p++)
			clu_buf_append(ret, *p == '\'' ? "'\\''" : p, *p == '\'' ? 4 : 1);
		clu_buf_str(ret, plain ? "" : "'");
	}
}

/* then: a command that follows if the first succeeds, or NULL. */
static struct console_answer carry_out(const struct console_call *c, const struct action *a, const char **argv, unsigned n,
	const char *const *then, bool dry)
{
	struct clu_buf command = CLU_BUF_INIT, out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	json_t *result;
	int code = 0;

	quote(argv, &command);
	if (then) {
		clu_buf_str(&command, " &&");
		quote(then, &command);
	}
	if (dry && a->preview == DRY_RUN) {
		argv[n++] = "--dry-run";
		argv[n] = "--json";
	} else if (dry && a->preview == LVM_TEST) {
		argv[n] = "--test";
	}
	/* The tools record this name as the operator's. */
	setenv("SUDO_USER", c->user, 1);
	if (!dry)
		console_audit(c, a->name, clu_buf_text(&command), "started");
	if (!dry || a->preview != SHOW_COMMAND)
		code = console_run(argv, &out, &err);
	if (!dry && !code && then)
		code = console_run(then, &out, &err);
	if (!dry)
		console_audit(c, a->name, clu_buf_text(&command), code ? "failed" : "ok");
	result = json_loads(clu_buf_text(&out), 0, NULL);
	if (result)
		clu_buf_free(&out);
	clu_buf_str(&out, clu_buf_text(&err));
	return console_ok(json_pack("{s:s, s:b, s:i, s:o, s:o?}", "command", clu_buf_text(&command), "ok", !code, "exit",
		code, "output",
		clu_json_text(clu_buf_text(&out)), "result", result));
}

/* By the parameters of the agents lvm, LVM-activate and LVM. */
static bool names_group(const struct clu_node *n, const char *group)
{
	static const char *const keys[] = { "vg_name", "vgname", "volgrpname" };

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		if (clu_node_attr(n, keys[i]) && !strcmp(clu_node_attr(n, keys[i]), group))
			return true;
	for (n = clu_node_child(n, NULL); n; n = clu_node_next(n, NULL))
		if (names_group(n, group))
			return true;
	return false;
}

static bool is_active_here(const json_t *volumes, const char *group)
{
	const json_t *v;

	for (size_t i = 0; (v = json_array_get(volumes, i)); i++) {
		const char *bits = console_string(v, "lv_attr");

		if (!strcmp(console_string(v, "vg_name"), group) && strlen(bits) > 4 && bits[4] == 'a')
			return true;
	}
	return false;
}

struct group {
	const char *name;
	bool shared, of_service;
};

/* Nothing locks the metadata of a group that is not shared. So only the node that has a service's group may change it. */
static struct console_answer judge_group(const struct console_call *c, const char *operand, struct group *ret)
{
	const char *group = strndup(operand, strcspn(operand, "/"));
	const json_t *storage = console_storage(c).body, *errors = json_object_get(storage, "errors"), *row;
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf;

	if (!group || !storage || json_object_size(errors))
		return console_error(502, "LVM does not list its volumes. Nothing was done. %s%s", console_string(errors, "vgs"),
			console_string(errors, "lvs"));
	for (size_t i = 0; (row = json_array_get(json_object_get(storage, "groups"), i)); i++)
		if (!strcmp(console_string(row, "vg_name"), group))
			break;
	if (!row)
		return console_error(409, "This node has no volume group \"%s\". Write GROUP or GROUP/VOLUME.", group);
	*ret = (struct group){ .name = group, .shared = *console_string(row, "vg_shared") };
	if (access(clu_path(CLU_PATH_CONF), F_OK))
		return (struct console_answer){ 200, NULL };
	if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) < 0)
		return console_error(502, "%s", clu_buf_text(&why));
	ret->of_service = names_group(clu_conf_root(conf), group);
	if (ret->of_service && !ret->shared && !is_active_here(json_object_get(storage, "volumes"), group))
		return console_error(409, "%s belongs to a service and is not active on this node. Nothing was done. "
					  "Use the console of the node that runs the service.",
			group);
	return (struct console_answer){ 200, NULL };
}

static struct console_answer change_volume(const struct console_call *c, struct action a, const char **argv, unsigned n, bool dry)
{
	struct clu_buf config = CLU_BUF_INIT, volume = CLU_BUF_INIT;
	struct group group = { 0 };
	struct console_answer verdict = judge_group(c, argv[n - 1], &group);

	if (verdict.status != 200)
		return verdict;
	/* LVM refuses --test in a shared group. */
	if (group.shared)
		a.preview = SHOW_COMMAND;
	if (!group.of_service || strcmp(a.name, "volume-create") != 0)
		return carry_out(c, &a, argv, n, NULL, dry);
	/* LVM wipes only a volume that it may activate. Left active here, it would keep its service from other nodes. */
	clu_buf_printf(&config, "activation{volume_list=[\"%s\"]}", group.name);
	clu_buf_printf(&volume, "%s/%s", group.name, console_string(c->arguments, "name"));
	argv[n++] = "--config";
	argv[n++] = clu_buf_text(&config);
	return carry_out(c, &a, argv, n, (const char *[]){ CONSOLE_LVM, "lvchange", "-an", clu_buf_text(&volume), NULL }, dry);
}

struct console_answer console_action(const struct console_call *c)
{
	const struct action *a = actions, *end = actions + sizeof(actions) / sizeof(actions[0]);
	const json_t *dry = json_object_get(c->arguments, "dry_run");
	const char *argv[MAX_WORDS + 2] = { NULL }, *unfit;
	struct console_answer verdict;
	unsigned n = 0;

	while (a < end && strcmp(a->name, console_string(c->arguments, "action")))
		a++;
	if (a == end)
		return console_error(400, "There is no such action. hawser-console(8) lists the actions.");
	if (c->role < a->role) {
		console_audit(c, a->name, "", "refused");
		return console_error(403, "This needs an account in the group %s.", console_role_group(a->role));
	}
	if (dry && !json_is_boolean(dry))
		return console_error(400, "\"dry_run\" must be true or false.");
	unfit = expand(a, c->arguments, argv, &n);
	if (unfit)
		return console_error(400, "\"%s\" must be one line of text that does not begin with \"-\".", unfit);
	/* Without -F the service would start on the node that happens to serve the page. */
	if (!strcmp(a->name, "enable") && !*console_string(c->arguments, "node"))
		argv[n++] = "-F";
	if (a->confirms && !json_is_true(dry) &&
		strcmp(console_string(c->arguments, "confirm"), console_string(c->arguments, "node")))
		return console_error(400, "Type the name of the node to confirm. Nothing was done.");
	if (a->judge && (verdict = a->judge(c)).status != 200)
		return verdict;
	if (a->preview == LVM_TEST)
		return change_volume(c, *a, argv, n, json_is_true(dry));
	return carry_out(c, a, argv, n, NULL, json_is_true(dry));
}
