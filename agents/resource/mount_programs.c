/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_programs.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "clu_store.h"

#define MAX_CGROUPS (64u << 10)

const char *mount_resource_key(const struct rg_resource *r, char ret[MOUNT_KEY_MAX])
{
	snprintf(ret, MOUNT_KEY_MAX, "%s:%s", clu_node_name(r->res.def), clu_node_attr(r->res.def, "name") ?: "");
	return ret;
}

/* An agent that the table does not list may run anything. */
bool mount_is_program(void *unused, const struct rg_resource *r)
{
	if (!*r->identity)
		return false;
	return clu_res_is(&r->res, CLU_RES_SERVER) || clu_res_is(&r->res, CLU_RES_SCRIPT) || clu_res_is(&r->res, CLU_RES_UNIT) ||
	       clu_res_is(&r->res, CLU_RES_GUEST) || clu_res_has(&r->res, CLU_RES_OPAQUE);
}

bool mount_is_on(void *folder, const struct rg_resource *r)
{
	const char *own = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);

	return own && !strcmp(own, folder);
}

static const char *unit_name(const char *stem, const char *ends, char ret[MOUNT_KEY_MAX])
{
	snprintf(ret, MOUNT_KEY_MAX, "%.*s.service", (int)strcspn(stem, ends), stem);
	return ret;
}

/* The cgroup of a resource is named by its key (rg_contain.c). That of a unit is systemd's, which also runs init scripts. */
bool mount_each_cgroup_of_resource(const struct rg_resource *r, mount_cgroup_fn *fn, void *ctx)
{
	const bool is_init_script = clu_res_is(&r->res, CLU_RES_SCRIPT) && strstr(r->identity, "/init.d/");
	char name[MOUNT_KEY_MAX];

	if (!mount_is_program(NULL, r))
		return false;
	if (clu_res_is(&r->res, CLU_RES_UNIT))
		return fn(ctx, unit_name(strchr(r->identity, ':') + 1, "", name));
	return fn(ctx, mount_resource_key(r, name)) ||
	       (is_init_script && fn(ctx, unit_name(strrchr(r->identity, '/') + 1, "", name)));
}

/* A unit such as postgresql.service stands for its instances. */
bool mount_each_cgroup_of_process(pid_t pid, mount_cgroup_fn *fn, void *ctx)
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[64], unit[MOUNT_KEY_MAX], *rest;
	bool found = false;

	snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
	rest = clu_store_read(path, MAX_CGROUPS, &text) < 0 ? NULL : text.data;
	for (const char *part; !found && (part = strsep(&rest, "/\n"));)
		found = *part && (fn(ctx, part) || (strchr(part, '@') && fn(ctx, unit_name(part, "@", unit))));
	clu_buf_free(&text);
	return found;
}

bool mount_each_cgroup_in_use(mount_cgroup_fn *fn, void *ctx)
{
	DIR *proc = opendir("/proc");
	bool found = false;

	for (const struct dirent *e; proc && !found && (e = readdir(proc));)
		found = atol(e->d_name) > 0 && mount_each_cgroup_of_process((pid_t)atol(e->d_name), fn, ctx);
	if (proc)
		closedir(proc);
	return found;
}

static bool is_managed(void *unused, const char *name)
{
	return !fnmatch("*.service", name, 0) || !strcmp(name, "hawser-resources");
}

bool mount_is_started_by_hand(pid_t pid)
{
	struct stat of_process, of_init;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/ns/mnt", (int)pid);
	return !stat(path, &of_process) && !stat("/proc/1/ns/mnt", &of_init) && of_process.st_ino == of_init.st_ino &&
	       !mount_each_cgroup_of_process(pid, is_managed, NULL);
}
