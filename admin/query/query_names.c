/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether this machine knows the nodes by addresses under which they can reach each other. */
#include "config.h"

#include <string.h>

#include "cman_name.h"
#include "cman_plan.h"
#include "query.h"
#include "task_host.h"

#define HOSTS "/etc/hosts"

/* Debian's installer writes "127.0.1.1 HOST". */
static const char *loopback_fault(const char *name, const char *address, bool is_own)
{
	const char *fault = task_format("\"%s\" stands for the loopback address %s, which no other node can reach.", name,
		address);
	unsigned line = cman_name_hosts_line(task_file_text(HOSTS), name, address);
	char own[CMAN_ADDR_LEN];

	if (line && is_own && !strcmp(address, "127.0.1.1") && cman_name_local(NULL, own, sizeof(own)) == 0)
		return task_format("%s\nPut its address in the cluster's network into " HOSTS ":%u, for example:\n"
				   "  sed -i '%us/%s/%s/' " HOSTS,
			fault, line, line, address, own);
	return task_format("%s\nIn " HOSTS "%s, give the name only its address in the cluster's network.", fault,
		line ? task_format(":%u", line) : "");
}

static const char *resolve(const char *name, bool is_own, json_t *addresses)
{
	char address[CMAN_ADDR_LEN];

	if (cman_name_resolve(NULL, name, address, sizeof(address)) < 0)
		return task_format("\"%s\" has no address. Add it on every node:\n  echo 'ADDRESS %s' >>" HOSTS, name, name);
	if (task_begins(address, "127.") || !strcmp(address, "::1"))
		return loopback_fault(name, address, is_own);
	if (cman_name_is_local(address) != is_own)
		return task_format("\"%s\" stands for %s, which is %s address of this machine. Correct " HOSTS ".", name, address,
			is_own ? "no" : "an");
	task_set(addresses, name, address);
	return NULL;
}

json_t *query_names(const json_t *arguments)
{
	json_t *addresses = json_object(), *faults = json_array();

	FOR_EACH(item, json_object_get(arguments, "names")) {
		const char *name = json_string_value(item) ?: "";
		const char *fault = resolve(name, !strcmp(name, task_string(arguments, "on")), addresses);

		if (fault)
			task_push(faults, fault);
	}
	return json_array_size(faults) ? task_error(409, "%s", task_join(faults, "\n"))
				       : json_pack("{s:o}", "addresses", addresses);
}
