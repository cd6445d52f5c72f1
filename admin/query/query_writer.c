/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "clu_programs.h"
#include "mount_hidden.h"
#include "mount_programs.h"
#include "mount_readers.h"
#include "mount_table.h"
#include "query.h"

struct search {
	const json_t *arguments;
	char folder[PATH_MAX];
	bool has_files;
	bool writers_only;
	json_t *restarted;
};

static bool is_listed(void *cgroups, const char *name)
{
	return task_has(cgroups, name);
}

static bool is_of_any(void *programs, const char *name)
{
	FOR_EACH(cgroups, programs)
		if (task_has(cgroups, name))
			return true;
	return false;
}

static bool belongs_to(pid_t pid, json_t *programs)
{
	return json_array_size(programs) && mount_each_cgroup_of_process(pid, is_of_any, programs);
}

static bool has_processes(const json_t *cgroups)
{
	return mount_each_cgroup_in_use(is_listed, (void *)cgroups);
}

/* A resource that never had a process in its cgroup may have found its server running. That may be any process. */
static bool is_known(const json_t *cgroups)
{
	FOR_EACH(name, cgroups)
		if (json_is_string(name) && clu_programs_has_record(json_string_value(name)))
			return true;
	return has_processes(cgroups);
}

/* Those of `except` whose server may have been restarted by hand: that leaves the resource's cgroup empty. */
static json_t *find_restarted(const json_t *arguments)
{
	json_t *list;

	FOR_EACH(cgroups, json_object_get(arguments, "others"))
		if (!is_known(cgroups))
			return NULL;
	list = json_array();
	FOR_EACH(cgroups, json_object_get(arguments, "except"))
		if (!has_processes(cgroups))
			json_array_append(list, (json_t *)cgroups);
	return list;
}

static bool any_has_run(const json_t *programs, pid_t pid)
{
	FOR_EACH(cgroups, programs)
		FOR_EACH(name, cgroups)
			if (json_is_string(name) && clu_programs_match(json_string_value(name), pid))
				return true;
	return false;
}

/* A process that was started by hand belongs to a restarted resource that has run its program, if no other one has. */
static bool is_excepted(const struct search *s, pid_t pid)
{
	return belongs_to(pid, json_object_get(s->arguments, "except")) ||
	       (any_has_run(s->restarted, pid) && !any_has_run(json_object_get(s->arguments, "others"), pid) &&
		       mount_is_started_by_hand(pid));
}

static bool counts(void *search, pid_t pid, bool writes)
{
	struct search *s = search;
	bool is_program;

	s->has_files = true;
	if (s->writers_only && !writes)
		return false;
	is_program = belongs_to(pid, json_object_get(s->arguments, "programs"));
	if (!is_program && task_flag(s->arguments, "only"))
		return false;
	return (writes || mount_is_served_by(pid, s->folder) || (is_program && mount_is_read_by(pid, s->folder, true))) &&
	       !is_excepted(s, pid);
}

static bool any_leads_to(const json_t *paths, const char *folder)
{
	char real[PATH_MAX];

	FOR_EACH(path, paths)
		if (json_is_string(path) && realpath(json_string_value(path), real) && !strcmp(real, folder))
			return true;
	return false;
}

json_t *query_writer(const json_t *arguments)
{
	const char *folder = task_string(arguments, "folder");
	struct mount_table mounts = { 0 };
	struct search s = { arguments, .writers_only = true, .restarted = find_restarted(arguments) };
	bool examined;
	int r = mount_table_read("/proc/self/mountinfo", &mounts);

	examined = r == 0 && realpath(folder, s.folder) &&
		   (mount_table_top(&mounts, s.folder) != NULL) == task_flag(arguments, "mounted") &&
		   !any_leads_to(json_object_get(arguments, "unless"), s.folder);
	if (examined)
		r = mount_hidden_user(s.folder, counts, &s);
	if (examined && r == 0) {
		s.writers_only = false;
		r = mount_hidden_user(s.folder, counts, &s);
	}
	json_decref(s.restarted);
	mount_table_free(&mounts);
	if (r < 0)
		return task_error(502, "%s could not be examined: %s", folder, strerror(-r));
	return json_pack("{s:i, s:b, s:b, s:b}", "pid", r, "examined", examined, "writes", r && s.writers_only, "files",
		s.has_files);
}
