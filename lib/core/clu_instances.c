/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_instances.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_core.h"
#include "clu_resource.h"

#define MAX_DEPTH 32

/* 0 for anything but decimal digits. */
static uint32_t read_number(const char *text)
{
	size_t len = strlen(text);
	uint64_t n = len <= 10 && strspn(text, "0123456789") == len ? strtoull(text, NULL, 10) : 0;

	return n <= UINT32_MAX ? (uint32_t)n : 0;
}

unsigned clu_instances_wanted(const struct clu_node *service)
{
	const char *v = clu_node_attr(service, "instances");
	uint32_t n = !v ? 0 : !strcmp(v, "all") ? CLU_MAX_NODES
						: read_number(v);

	return n <= CLU_MAX_NODES ? n : 0;
}

static bool needs_one_node(const struct clu_node *def, bool allow_local)
{
	const struct clu_res res = clu_res_of(def, NULL);

	return clu_res_forbids_instances(&res) && !(allow_local && clu_res_is_node_local(&res));
}

static const struct clu_node *find_obstacle(const struct clu_node *resources, const struct clu_node *parent, bool allow_local,
	unsigned depth)
{
	const struct clu_node *found = NULL;

	for (const struct clu_node *x = clu_node_child(parent, NULL); x && !found && depth < MAX_DEPTH;
		x = clu_node_next(x, NULL))
		if (needs_one_node(clu_res_definition(resources, x), allow_local))
			found = x;
		else
			found = find_obstacle(resources, x, allow_local, depth + 1);
	return found;
}

const struct clu_node *clu_instances_obstacle(const struct clu_node *service, bool allow_local)
{
	return find_obstacle(clu_node_child(clu_node_parent(service), "resources"), service, allow_local, 0);
}

bool clu_instance_name(const char *service, uint32_t nodeid, char *ret, size_t size)
{
	return (size_t)snprintf(ret, size, "%s@%" PRIu32, service, nodeid) < size;
}

uint32_t clu_instance_node(const char *name)
{
	const char *at = strrchr(name, '@');

	return at ? read_number(at + 1) : 0;
}

static size_t service_length(const char *name)
{
	return clu_instance_node(name) ? (size_t)(strrchr(name, '@') - name) : strlen(name);
}

bool clu_instances_akin(const char *a, const char *b)
{
	size_t len = service_length(a);

	return !strncmp(a, b, len) && service_length(b) == len;
}
