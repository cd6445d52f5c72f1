/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A server outside of the cluster does not count: one on each node may serve a disk that moves. */
#include "config.h"

#include "preflight_readers.h"

#include <ctype.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "clu_path.h"
#include "mount_hidden.h"
#include "mount_programs.h"
#include "mount_readers.h"
#include "preflight_path.h"

struct program {
	char cgroup[MOUNT_KEY_MAX];
	const struct rg_policy *service;
	char family[MOUNT_KEY_MAX];
};

struct search {
	const char *name, *real; /* of the mount point */
	const struct rg_policy *service; /* of the process at hand */
	bool by_settings; /* its files of settings count */
};

static struct clu_buf running; /* a line for each service */
static struct clu_buf programs; /* their struct program */
static struct rg_rm *rm;

int preflight_add_running(const char *service)
{
	clu_buf_printf(&running, "%s\n", service);
	return running.error;
}

static bool add_cgroup(void *program, const char *name)
{
	struct program *p = program;

	snprintf(p->cgroup, sizeof(p->cgroup), "%s", name);
	clu_buf_append(&programs, p, sizeof(*p));
	return false;
}

/* The type of an agent. Of a unit or a script, the first word of its name: "mysql-a" and "mysql@b" are of one family. */
static const char *family_of(const struct rg_resource *r, char ret[MOUNT_KEY_MAX])
{
	const char *name = r->res.type->name;
	int len = 0;

	if (clu_res_is(&r->res, CLU_RES_UNIT) || clu_res_is(&r->res, CLU_RES_SCRIPT))
		name = basename(clu_res_value(&r->res, CLU_RES_SUBJECT) ?: "");
	while (name && isalpha((unsigned char)name[len]))
		len++;
	snprintf(ret, MOUNT_KEY_MAX, "%.*s", len, name ?: "");
	return ret;
}

static bool add_program(void *service, const struct rg_resource *r)
{
	struct program p = { .service = service };

	(void)family_of(r, p.family);
	return mount_each_cgroup_of_resource(r, add_cgroup, &p);
}

/* Most mount points are empty, so cluster.conf is read only on demand. */
static bool load_programs(void)
{
	static bool tried;
	struct clu_buf of_validator = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;

	if (!tried && !clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &of_validator) && !rg_rm_read(conf, &rm, &of_validator))
		for (char *rest = running.data, *name; (name = strsep(&rest, "\n"));)
			(void)rg_each_element(rg_rm_policy(rm, name), add_program, (void *)rg_rm_policy(rm, name));
	tried = true;
	clu_conf_unref(conf);
	clu_buf_free(&of_validator);
	return rm && !programs.error;
}

/* ---- services that cluster.conf relates ---- */

static bool is_named(void *wanted, const char *name)
{
	return !strcmp(wanted, name);
}

static bool has_cgroup(void *name, const struct rg_resource *r)
{
	return mount_each_cgroup_of_resource(r, is_named, name);
}

static bool is_of_family(void *family, const struct rg_resource *r)
{
	char own[MOUNT_KEY_MAX];

	return mount_is_program(NULL, r) && !strcmp(family_of(r, own), family);
}

/* Servers of one family, each with its own disk, often share settings that name the disks of all. */
static bool is_unrelated(const struct program *p, struct search *s)
{
	s->service = p->service;
	s->by_settings = true;
	for (const struct rg_policy *o = rm->policies; o < rm->policies + rm->n_policies; o++) {
		if (!rg_each_element(o, mount_is_on, (void *)s->name))
			continue;
		if (rg_may_share_disk(rm, o, p->service) || rg_each_element(o, has_cgroup, (void *)p->cgroup))
			return false;
		if (p->service->has_storage && rg_each_element(o, is_of_family, (void *)p->family))
			s->by_settings = false;
	}
	return true;
}

/* ---- processes ---- */

static bool is_of_unrelated_service(void *search, const char *cgroup)
{
	const struct program *all = (void *)programs.data;

	for (size_t i = 0; i < programs.len / sizeof(*all); i++)
		if (!strcmp(all[i].cgroup, cgroup) && is_unrelated(&all[i], search))
			return true;
	return false;
}

static bool is_further_reader(struct search *s, pid_t pid, const char *known)
{
	return pid > 0 && mount_each_cgroup_of_process(pid, is_of_unrelated_service, s) &&
	       !clu_preflight_share_name(known, s->service->name) &&
	       (mount_is_served_by(pid, s->real) || mount_is_read_by(pid, s->real, s->by_settings));
}

enum clu_answer preflight_unread_folder(const char *name, const char *real, bool mounted, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	struct search s = { .name = name, .real = real };
	DIR *proc;

	if (!running.len || !mount_hidden_files(real, mounted))
		return CLU_A_PRESENT;
	proc = load_programs() ? opendir("/proc") : NULL;
	if (!proc)
		return CLU_A_UNKNOWN;
	preflight_allow_folder(name, real, mounted);
	*detail = '\0';
	for (const struct dirent *e; (e = readdir(proc));)
		if (is_further_reader(&s, (pid_t)atol(e->d_name), detail))
			clu_preflight_add_names(detail, s.service->name);
	preflight_allow_folder(NULL, NULL, false);
	closedir(proc);
	if (!*detail)
		return CLU_A_PRESENT;
	return mounted ? CLU_A_COVERS : CLU_A_READ;
}
