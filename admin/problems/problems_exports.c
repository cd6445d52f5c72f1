/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems of exported disks and their imports, and what the loss of a server would take along. */
#include "problems_parts.h"

/* A server keeps its paths from other nodes. */
static const char *path_of(const json_t *export)
{
	return GET(export, "path") ? text_of(export, "path") : "its disk";
}

static void failing_exports(struct problems *p, const char *node, const json_t *exports)
{
	const json_t *e;

	EACH(e, exports) {
		json_t *f;

		if (!is_set(e, "gone") && !GET(e, "io_error"))
			continue;
		f = problem_add(p, PROBLEM_FAULT, "export-errors", ABOUT("node", node, "export", text_of(e, "name")),
			"The export %s of %s fails requests", text_of(e, "name"), node);
		if (is_set(e, "gone"))
			problem_cause(f, "%s is gone, or was truncated", path_of(e));
		else
			problem_cause(f, "%s has reported within the last hour: %s", path_of(e), text_of(e, "io_error"));
		problem_remedy(f, "run dmesg and gnbd_export on %s, and check the disk and its data", node);
	}
}

static void outdated_exports(struct problems *p, const char *node, const json_t *exports)
{
	const json_t *e;

	EACH(e, exports) {
		const char *name = text_of(e, "name");
		json_t *f;

		if (!is_set(e, "outdated"))
			continue;
		f = problem_add(p, PROBLEM_FAULT, "export-outdated", ABOUT("node", node, "export", name),
			"The export %s of %s does not match cluster.conf", name, node);
		if (is_set(e, "declared")) {
			problem_cause(f, "clients still use %s by the former <export>, and may lose it when they reconnect",
				path_of(e));
			problem_remedy(f, "undo the change, or unmount and remove the imports that gnbd_export -L lists on %s", node);
		} else {
			problem_cause(f, "%s was exported by hand, with other settings", path_of(e));
			problem_remedy(f, "correct the <export>, or remove its imports and run gnbd_export -r %s on %s", name, node);
		}
	}
}

/* exports NULL: its gnbd_serv has not answered. */
static json_t *missing_export(struct problems *p, const char *node, const char *name, const json_t *exports)
{
	json_t *f = problem_add(p, PROBLEM_FAULT, "export-missing", ABOUT("node", node, "export", name),
		"%s does not export %s, which other nodes import", node, name);

	problem_cause(f, exports ? "gnbd_serv has not opened its disk" : "gnbd_serv does not run, or does not answer");
	problem_remedy(f, exports ? "read /var/log/cluster/gnbd_serv.log on %s" : "systemctl start gnbd_serv on %s", node);
	clu_finding_action(f, CLU_DO_READ_LOG, node);
	return f;
}

static void failing_imports(struct problems *p, const char *node, const json_t *imports)
{
	const json_t *i;

	EACH(i, imports) {
		json_t *f;

		if (is_set(i, "connected") || text_is(i, "state", "local"))
			continue;
		f = problem_add(p, PROBLEM_FAULT, "import-down", ABOUT("node", node, "export", text_of(i, "name")),
			"The import %s does not work on %s", text_of(i, "name"), node);
		if (text_is(i, "state", "missing")) {
			problem_cause(f, "it has not been imported from %s", text_of(i, "server"));
			problem_remedy(f, "run systemctl status gnbd_import on %s, and gnbd_export on the server", node);
		} else if (text_is(i, "state", "normal")) {
			problem_cause(f, "its receiver has ended");
			problem_remedy(f, "run gnbd_import -a on %s", node);
		} else if (text_is(i, "state", "fenced") || text_is(i, "state", "failed")) {
			problem_cause(f, "it is in the state %s, in which every request fails", text_of(i, "state"));
			problem_remedy(f, "unmount it on %s, and import it again", node);
		} else {
			problem_cause(f, "it has lost its server %s", text_of(i, "server"));
			problem_remedy(f, "see that gnbd_export lists it there, and that no firewall blocks its port");
		}
	}
}

static void outdated_import(struct problems *p, const char *node, const json_t *import)
{
	json_t *f = problem_add(p, PROBLEM_FAULT, "import-outdated", ABOUT("node", node, "export", text_of(import, "name")),
		"The import %s on %s does not match cluster.conf", text_of(import, "name"), node);

	problem_cause(f, "it still comes from %s, though its <import> was changed or removed", text_of(import, "server"));
	problem_remedy(f, "undo the change, or end its use on %s", node);
}

void problems_of_exports(struct problems *p, const char *node, const json_t *view)
{
	const json_t *exports = GET(GET(view, "exports"), "exports"), *i;

	failing_exports(p, node, exports);
	outdated_exports(p, node, exports);
	EACH(i, GET(view, "imports")) {
		if (text_is(i, "state", "local") && !problems_find(exports, "name", text_of(i, "name")))
			(void)missing_export(p, node, text_of(i, "name"), exports);
		if (is_set(i, "outdated"))
			outdated_import(p, node, i);
	}
	failing_imports(p, node, GET(view, "imports"));
}

/* ---- the whole cluster, by status_disks() ---- */

static const json_t *disks(const struct problems *p, const char *part)
{
	return GET(GET(p->state, "disks"), part);
}

static bool lacks_server(const struct problems *p, const char *node)
{
	if (!strcmp(node, p->node))
		return text_is(GET(p->state, "daemons"), "gnbd_serv", "down");
	return GET(GET(disks(p, "servers"), node), "error");
}

/* It may be too busy for the question, and still serve. */
static json_t *silent_server(struct problems *p, const char *node, const char *name)
{
	json_t *f = problem_add(p, PROBLEM_FAULT, "export-missing", ABOUT("node", node, "export", name),
		"%s does not answer for its export %s", node, name);

	problem_remedy(f, "check the network and the load of %s, and read /var/log/cluster/gnbd_serv.log there", node);
	clu_finding_action(f, CLU_DO_READ_LOG, node);
	return f;
}

static void other_server(struct problems *p, const char *node, const json_t *answer)
{
	const json_t *exports = GET(answer, "exports"), *disk;

	failing_exports(p, node, exports);
	outdated_exports(p, node, exports);
	EACH(disk, !exports || is_set(answer, "complete") ? disks(p, "exports") : NULL) {
		const char *name = text_of(disk, "name");
		json_t *f;

		if (!is_set(disk, "imported") || !GET(GET(disk, "servers"), node) || problems_find(exports, "name", name))
			continue;
		f = is_set(answer, "timed_out") ? silent_server(p, node, name) : missing_export(p, node, name, exports);
		if (!exports)
			problem_cause(f, "%s", text_of(answer, "error"));
	}
}

static void standby_without_server(struct problems *p, const char *node)
{
	const json_t *disk;

	EACH(disk, disks(p, "exports")) {
		const char *name = text_of(disk, "service");
		const json_t *service = problems_find(p->services, "name", name);
		json_t *f;

		if (!service || text_is(service, "state_name", "disabled") || !GET(GET(disk, "servers"), node))
			continue;
		f = problem_add(p, PROBLEM_WARNING, "cannot-run", ABOUT("service", name, "node", node), "%s could not run %s",
			node, name);
		problem_cause(f, "gnbd_serv does not run there, or does not answer");
		problem_remedy(f, "on %s: systemctl enable --now gnbd_serv", node);
	}
}

void problems_of_disks(struct problems *p)
{
	const json_t *member, *clash;

	EACH(member, GET(p->state, "members")) {
		const char *node = text_of(member, "name");

		/* A peer's console has reported more. */
		if (GET(disks(p, "servers"), node) && !GET(problems_find(GET(p->state, "peers"), "name", node), "daemons"))
			other_server(p, node, GET(disks(p, "servers"), node));
		if (lacks_server(p, node))
			standby_without_server(p, node);
	}
	EACH(clash, disks(p, "clashes")) {
		json_t *f = problem_add(p, PROBLEM_FAULT, "same-disk-id", ABOUT("export", text_of(clash, "name")),
			"The iSCSI disks %s and %s have the same id", text_of(clash, "other"), text_of(clash, "name"));

		problem_cause(f, "a client's multipath would take them for one disk, and mix their data");
		problem_remedy(f, "log the clients of one out, and give it an %s of its own, in hexadecimal digits",
			text_of(clash, "attribute"));
	}
}

/* ---- survival ---- */

/* Takes the reference to why. */
static void stays_down(json_t *fates, const json_t *service, json_t *why)
{
	json_t *fate = (json_t *)problems_find(fates, "service", text_of(service, "name"));

	if (!fate)
		json_array_append_new(fates, json_pack("{s:O, s:O?, s:n, s:O, s:b}", "service", GET(service, "name"), "from",
						     GET(service, "owner"), "to", "why", why, "expected", false));
	else if (*text_of(fate, "to"))
		json_object_update_new(fate, json_pack("{s:n, s:O, s:b}", "to", "why", why, "expected", false));
	json_decref(why);
}

static bool is_lost_with(const struct problems *p, const json_t *disk, const char *node, json_t *fates)
{
	const json_t *fate = problems_find(fates, "service", text_of(disk, "service"));

	if (!GET(disk, "service"))
		return GET(GET(disk, "servers"), node) && !is_set(disk, "multipath");
	if (fate && lacks_server(p, text_of(fate, "to")))
		stays_down(fates, problems_find(p->services, "name", text_of(disk, "service")),
			json_sprintf("gnbd_serv does not answer on %s", text_of(fate, "to")));
	return fate && !*text_of(fate, "to");
}

static bool uses(const json_t *service, const json_t *disk)
{
	const char *name = problems_short_name(text_of(service, "name")), *at = strrchr(name, '@');

	return json_object_getn(GET(disk, "users"), name, at && GET(service, "instance") ? (size_t)(at - name) : strlen(name));
}

const char *problems_lose_disks(const struct problems *p, const char *node, json_t *fates)
{
	const json_t *disk, *service;
	const char *unknown = NULL;

	EACH(disk, fates ? disks(p, "exports") : NULL) {
		if (!is_lost_with(p, disk, node, fates))
			continue;
		if (!json_object_size(GET(disk, "users")) && is_set(disk, "imported"))
			unknown = text_of(disk, "name");
		EACH(service, p->services)
			if (text_is(service, "state_name", "started") && uses(service, disk))
				stays_down(fates, service,
					json_sprintf("it needs the disk %s of %s", text_of(disk, "name"), node));
	}
	return unknown;
}
