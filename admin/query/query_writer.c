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
	json_t *emptied; /* those of `except` that have no process */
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

static json_t *without_processes(const json_t *programs)
{
	json_t *list = json_array();

	FOR_EACH(cgroups, programs)
		if (!mount_each_cgroup_in_use(is_listed, (void *)cgroups))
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

/* A server that was restarted by hand has left its resource's cgroup empty. It is that resource's if no other one has run it. */
static bool is_excepted(const struct search *s, pid_t pid)
{
	return belongs_to(pid, json_object_get(s->arguments, "except")) ||
	       (any_has_run(s->emptied, pid) && !any_has_run(json_object_get(s->arguments, "others"), pid) &&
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
	struct search s = { arguments, .writers_only = true, .emptied = without_processes(json_object_get(arguments, "except")) };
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
	json_decref(s.emptied);
	mount_table_free(&mounts);
	if (r < 0)
		return task_error(502, "%s could not be examined: %s", folder, strerror(-r));
	return json_pack("{s:i, s:b, s:b, s:b}", "pid", r, "examined", examined, "writes", r && s.writers_only, "files",
		s.has_files);
}
