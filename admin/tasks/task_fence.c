/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "task_fence.h"

#include <string.h>

#include "clu_fence_traits.h"
#include "clu_secret.h"

const char *task_fence_options(const char *text, json_t *parameters)
{
	FOR_EACH(item, task_split(text, " ")) {
		const char *word = json_string_value(item), *key = task_before(word, "=");

		if (!task_matches(word, "^[^=]+=."))
			return "Write each parameter as KEY=VALUE.";
		if (clu_secret_attr(NULL, key))
			return task_format("%s is a secret, and others could read it here.", key);
		task_set(parameters, key, word + strlen(key) + 1);
	}
	return NULL;
}

static const xmlNode *definition_of(const xmlNode *use)
{
	return task_named(use, "/cluster/fencedevices/fencedevice", task_attr(use, "name"));
}

const xmlNode *task_fence_watchdog(const xmlNode *method)
{
	const xmlNode *device = definition_of(task_first(method, "device"));

	return fence_traits_of(NULL, task_attr(device, "agent")).kind == FENCE_AGENT_WATCHDOG ? device : NULL;
}

static const char *parameter_of(const xmlNode *use, const char *path)
{
	const char *own = task_join(task_values(use, path), "");

	return *own ? own : task_join(task_values(definition_of(use), path), "");
}

/* What a <device> switches; "" if its agent goes by the node's name. */
static const char *target_of(const xmlNode *use)
{
	const char *host = parameter_of(use, "@ipaddr | @ip"), *port = parameter_of(use, "@port | @plug");

	if (!*port && (!*host || fence_traits_of(NULL, task_attr(definition_of(use), "agent")).flags & FENCE_BY_NAME))
		return "";
	return task_format("%s %s %s %s", host, parameter_of(use, "@ipport"), port, parameter_of(use, "@systems_uri | @target"));
}

static const char *find_rival(const xmlNode *root, const char *node, const xmlNode *use)
{
	const char *target = target_of(use), *agent = task_attr(definition_of(use), "agent");

	for (xmlNode **other = task_all(root, TASK_NODES "/fence/method/device"); *other; other++) {
		const char *rival = task_attr(task_first(*other, "../../.."), "name");

		if (*other == use || strcmp(target_of(*other), target))
			continue;
		if (!strcmp(rival, node) && !strcmp(task_attr(definition_of(*other), "agent"), agent))
			return task_format("%s has this device already, as %s.", node, task_attr(*other, "name"));
		if (strcmp(rival, node) && *target)
			return task_format("%s has this address and outlet, so fencing %s would switch %s off. Correct one of them.",
				rival, node, rival);
	}
	return NULL;
}

/* A device with outlets may serve further nodes, so it is named after its address. */
static xmlNode *add_device(xmlNode *root, const char *kind, const char *node, const json_t *parameters)
{
	const char *agent = task_string(parameters, "agent"), *host = task_string(parameters, "ipaddr");
	const char *stem = task_format("%s-%s", kind, *host && *task_string(parameters, "port") ? host : node);

	return task_add(task_section(root, "fencedevices"), "fencedevice", "name",
		task_unique(stem, task_values(root, "fencedevices/*/@name")), "agent", agent, "lanplus",
		strcmp(agent, TASK_FENCE_DEFAULT) ? "" : "1");
}

const char *task_fence_add(xmlNode *root, const char *node, json_t *parameters)
{
	const char *agent = task_string(parameters, "agent"), *kind = strcmp(agent, TASK_FENCE_WATCHDOG) ? "power" : "watchdog";
	xmlNode *fence = task_section(task_named(root, TASK_NODES, node), "fence");
	xmlNode *device = *agent ? add_device(root, kind, node, parameters) : NULL;
	xmlNode *method = task_add(fence, "method", "name", task_unique(kind, task_values(fence, "method/@name")));
	const char *name = device ? task_attr(device, "name") : task_string(parameters, "device");
	xmlNode *use = task_add(method, "device", "name", name);
	const char *key;
	json_t *value;

	if (!definition_of(use))
		return task_format("There is no fence device \"%s\". \"ccs_tool lsfence\" lists them.", task_attr(use, "name"));
	json_object_foreach(parameters, key, value) {
		if (!task_matches(key, "^[A-Za-z_][A-Za-z0-9_-]*$") || !strcmp(key, "name"))
			return task_format("\"%s\" cannot be a parameter of a fence agent.", key);
		if (!task_is_line(task_string(parameters, key)))
			return task_format("%s must be one line of UTF-8 text.", key);
		if (device || strcmp(key, "device"))
			task_set_attr(device && !task_matches(key, "^(port|plug)$") ? device : use, key,
				json_string_value(value));
	}
	return find_rival(root, node, use);
}
