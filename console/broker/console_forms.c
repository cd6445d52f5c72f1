/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the forms of cluster.conf are built from: the schema, and the metadata of the agents on this node. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "clu_fence_traits.h"
#include "clu_metadata.h"
#include "clu_path.h"
#include "clu_secret.h"
#include "clu_table.h"
#include "console_verbs.h"
#include "rg_agents.h"

#define MAX_NAME 128
#define MAX_HELP 400

/* Appends the attributes below `pattern` whose values the console masks. element: NULL where several share the pattern. */
static void list_secrets(const struct clu_node *pattern, const char *element, json_t *ret)
{
	const char *kind = clu_node_name(pattern), *name = clu_node_attr(pattern, "name");

	if (name && !strcmp(kind, "attribute") && clu_secret_attr(element, name))
		json_array_append_new(ret, json_string(name));
	for (const struct clu_node *c = clu_node_child(pattern, NULL); c; c = clu_node_next(c, NULL))
		list_secrets(c, strcmp(kind, "element") ? element : name, ret);
}

static void add_type(void *list, const char *type)
{
	json_array_append_new(list, clu_json_text(type));
}

struct console_answer console_schema(const struct console_call *c)
{
	json_t *secrets = json_object(), *types = json_array();
	struct rg_agents *agents = rg_agents_new(NULL);
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *schema;
	char path[PATH_MAX];
	const char *text;
	size_t len;

	if (!agents)
		return console_ok(NULL);
	snprintf(path, sizeof(path), "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	if (clu_conf_load(path, &schema, &errs) < 0)
		return console_error(500, "Cannot read %s: %s", path, clu_buf_text(&errs));
	for (const struct clu_node *d = clu_node_child(clu_conf_root(schema), "define"); d; d = clu_node_next(d, "define")) {
		json_t *names = json_array();

		list_secrets(d, NULL, names);
		if (json_array_size(names))
			json_object_set_new(secrets, clu_node_attr(d, "name"), names);
	}
	rg_agents_types(agents, add_type, types);
	text = clu_conf_bytes(schema, &len);
	return console_ok(json_pack("{s:s%, s:o, s:o}", "rng", text, len, "secrets", secrets, "resource_types", types));
}

static json_t *text_of(const char *text)
{
	char cut[MAX_HELP];

	snprintf(cut, sizeof(cut), "%s", text ? text : "");
	return clu_json_text(cut);
}

static json_t *parameter_json(const struct rg_meta_param *p)
{
	const char *def = p->def ? p->def : p->about.def;
	json_t *choices = json_array();

	for (unsigned i = 0; i < p->about.n_choices; i++)
		json_array_append_new(choices, text_of(p->about.choices[i]));
	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:b, s:b, s:b, s:b}", "name", text_of(p->name), "help", text_of(p->about.help),
		"default", text_of(def), "obsoletes", text_of(p->about.obsoletes), "choices", choices,
		"required", p->primary || (p->required && !(p->def && *p->def)), "boolean", p->about.boolean,
		"deprecated", p->about.deprecated, "secret", clu_secret_attr(NULL, p->name));
}

static struct console_answer parameters_of(const struct rg_meta *m)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < m->n_params; i++)
		json_array_append_new(list, parameter_json(&m->params[i]));
	return console_ok(json_pack("{s:o}", "parameters", list));
}

/* No path, and no hidden file: OCF agents keep their libraries in those. */
static bool is_agent_name(const char *name)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:";

	return console_is_operand(name) && strlen(name) <= MAX_NAME && !name[strspn(name, letters)] && *name != '.' &&
	       !strstr(name, ":.");
}

/* The folders of the cluster.conf in force, never those of a draft. A node that is not set up has none. */
static const char *fence_agent_folders(void)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf;

	if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &errs) < 0)
		return NULL;
	return clu_node_attr(clu_node_child(clu_conf_root(conf), "fence_daemon"), "agent_path");
}

static struct console_answer fence_agent(const char *name)
{
	struct clu_buf xml = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	char path[PATH_MAX];
	const char *argv[] = { path, "-o", "metadata", NULL };
	struct rg_meta *meta;
	int r;

	if (!clu_is_fence_agent_name(name))
		return console_error(400, "Only a fence agent whose name begins with " CLU_FENCE_PREFIX " is asked for its parameters.");
	if (fence_traits_of(NULL, name).kind == FENCE_AGENT_WATCHDOG)
		return console_error(404, "%s is a part of fenced and has no metadata: see fence_watchdog(8).", name);
	if (clu_path_agent("fence", name, fence_agent_folders(), path, sizeof(path)) < 0)
		return console_error(404, "This node has no fence agent \"%s\". Correct the name, or install the agent.", name);
	if (!clu_program_has_metadata(path))
		return console_error(404, "%s contains no metadata. It is not asked for them, because it might fence instead.", path);
	r = rg_agents_run(argv, FENCE_METADATA_INPUT, &xml);
	if (r < 0)
		return console_error(502, "\"%s -o metadata\" failed: %s. Try that command on this node.", path, rg_agents_failure(r));
	if (rg_meta_parse(clu_buf_text(&xml), xml.len, path, &meta, &errs) < 0)
		return console_error(502, "The agent's metadata cannot be read: %.*s", (int)strcspn(clu_buf_text(&errs), "\n"),
			clu_buf_text(&errs));
	return parameters_of(meta);
}

static struct console_answer resource_agent(const char *type)
{
	struct rg_agents *agents = rg_agents_new(NULL);
	const struct rg_meta *meta;
	const char *why;

	if (!agents)
		return console_ok(NULL);
	meta = rg_agents_registry(agents).lookup(agents, type, &why);
	return meta ? parameters_of(meta) : console_error(404, "This node %s.", why);
}

struct console_answer console_agent(const struct console_call *c)
{
	const char *fence = console_string(c->arguments, "fence"), *resource = console_string(c->arguments, "resource");

	if (!*fence == !*resource)
		return console_error(400, "Give either \"fence\" or \"resource\", with the name of an agent.");
	if (!is_agent_name(*fence ? fence : resource))
		return console_error(400, "Only an agent that is named without a path is asked for its parameters.");
	return *fence ? fence_agent(fence) : resource_agent(resource);
}
