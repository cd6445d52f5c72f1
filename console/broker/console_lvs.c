/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading, checking and replacing a router's lvs.cf. lvsd, fos and pulse judge each draft; nothing here parses one. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_conf.h"
#include "clu_path.h"
#include "clu_resource.h"
#include "clu_running.h"
#include "clu_store.h"
#include "clu_table.h"
#include "console_effect.h"
#include "console_peer.h"
#include "rg_lvs.h"
#include "task_host.h"
#include "task_secret.h"

#define NOT_RUNNING 3 /* exit code of lvsd */

struct router {
	const char *name, *director;
	char file[PATH_MAX];
	bool of_cluster; /* cluster.conf names the file, and each node has its own */
	bool runs; /* on this node, and from that file */
	struct clu_buf text;
	char digest[TASK_SECRET_SIZE]; /* "": there is no file */
};

static const struct clu_node *find_resource(const struct clu_node *parent, const char *name)
{
	for (const struct clu_node *n = clu_node_child(parent, NULL); n; n = clu_node_next(n, NULL)) {
		const char *its = clu_node_attr(n, "name");
		bool matches = clu_res_element_is(clu_node_name(n), CLU_RES_ROUTER) && its && !strcmp(its, name);
		const struct clu_node *found = matches ? n : find_resource(n, name);

		if (found)
			return found;
	}
	return NULL;
}

/* The file from which the router runs on this node, or "". NULL: it does not answer, and so would not take a new file. */
static const char *running_file(const char *name, struct clu_buf *why)
{
	struct clu_buf out = CLU_BUF_INIT;
	int code = CONSOLE_RUN(&out, why, "lvsd", "--status", "--json", "--name", name);

	return code && code != NOT_RUNNING ? NULL : console_string(json_loads(clu_buf_text(&out), 0, NULL), "file");
}

static bool is_name(const char *name)
{
	return console_is_operand(name) && !strchr(name, '/');
}

/* The client names a router, never a path. */
static struct console_answer open_router(const struct console_call *c, struct router *ret)
{
	const char *name = console_string(c->arguments, "router"), *running, *file = NULL;
	const struct clu_node *resource = NULL;
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf;
	int r;

	if (!is_name(name))
		return console_error(400, "\"router\" must be the name of a router, such as lvs.");
	if (!access(clu_path(CLU_PATH_CONF), F_OK)) {
		if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) < 0)
			return console_error(502, "%s", clu_buf_text(&why));
		resource = find_resource(clu_conf_root(conf), name);
	}
	if (resource) {
		rg_lvs_config(resource, &why);
		if (why.len || clu_node_attr(resource, "config"))
			return console_error(409, "The router %s is described in cluster.conf, not in a file.", name);
		file = clu_node_attr(resource, "file");
	}
	running = running_file(name, &why);
	if (!running)
		return console_error(502, "%s", clu_buf_text(&why));
	if (!resource && !*running && strcmp(name, "lvs"))
		return console_error(404, "This node knows no router %s.", name);
	if (!file)
		file = !resource && *running ? running : console_pulse_file();
	*ret = (struct router){ .name = name, .director = clu_node_attr(resource, "director"), .of_cluster = resource != NULL };
	if (!realpath(file, ret->file))
		snprintf(ret->file, sizeof(ret->file), "%s", file);
	ret->runs = !strcmp(running, ret->file);
	r = clu_store_read(ret->file, CONSOLE_MAX_LVS_FILE, &ret->text);
	if (r >= 0 && !task_digest(clu_buf_text(&ret->text), ret->text.len, ret->digest))
		r = -ENOMEM;
	if (r < 0 && r != -ENOENT)
		return console_error(500, "Cannot read %s: %s", ret->file, strerror(-r));
	return (struct console_answer){ 200, NULL };
}

static struct console_answer describe(const struct router *r)
{
	json_t *text = strlen(clu_buf_text(&r->text)) == r->text.len ? json_string(clu_buf_text(&r->text)) : NULL;

	if (!text)
		return console_error(409, "%s is not UTF-8 text. Convert it with iconv(1).", r->file);
	return console_ok(json_pack("{s:o, s:o, s:s, s:o}", "file", clu_json_text(r->file), "text", text, "digest", r->digest,
		"outline", console_lvs_outline(clu_buf_text(&r->text))));
}

struct console_answer console_lvs_get(const struct console_call *c)
{
	struct router r;
	struct console_answer a = open_router(c, &r);

	return a.status == 200 ? describe(&r) : a;
}

struct console_answer console_lvs_element(const struct console_call *c)
{
	struct clu_buf xml = CLU_BUF_INIT, said = CLU_BUF_INIT;
	struct router r;
	struct console_answer a = open_router(c, &r);

	if (a.status != 200)
		return a;
	if (!*r.digest)
		clu_buf_str(&xml, "<lvs/>");
	else if (CONSOLE_RUN(&xml, &said, "lvs_convert", "--name", r.name, "--", r.file))
		return console_error(409, "%s", clu_buf_text(&said));
	return console_ok(json_pack("{s:o, s:s, s:o, s:o}", "file", clu_json_text(r.file), "digest", r.digest, "xml",
		clu_json_text(clu_buf_text(&xml)), "warning", clu_json_text(clu_buf_text(&said))));
}

/* {valid, findings, effect}. The effect is null unless the router runs on this node. */
static struct console_answer judge(const struct router *r, const char *text, bool is_inline)
{
	struct clu_buf unused = CLU_BUF_INIT, effect = CLU_BUF_INIT, said = CLU_BUF_INIT, findings = CLU_BUF_INIT;
	const char *form = is_inline ? "--inline" : NULL, *director = r->director ? r->director : "auto";
	bool fos = !is_inline && console_wants_fos(text);
	char draft[PATH_MAX];
	int code = console_draft_open(text, draft);

	if (code < 0)
		return console_error(500, "Cannot keep the draft: %s", strerror(-code));
	if (!is_inline && *r->digest && fos != console_wants_fos(clu_buf_text(&r->text)) && (r->runs || clu_running("pulse")))
		return console_ok(json_pack("{s:b, s:s, s:n}", "valid", false, "findings",
			"A running router cannot change its kind of service. Stop pulse on both machines first.\n", "effect"));
	if (fos)
		code = CONSOLE_RUN(&unused, &said, "fos", "-t", "-c", draft);
	else if (r->runs)
		code = CONSOLE_RUN(&effect, &said, "lvsd", "--dry-run", "--name", r->name, "-c", draft, form);
	else
		code = CONSOLE_RUN(&unused, &said, "lvsd", "-t", "--director", director, "-c", draft, form);
	if (!code && !is_inline && clu_running("pulse"))
		code = CONSOLE_RUN(&unused, &said, "pulse", "-t", "-c", draft);
	console_draft_rename(clu_buf_text(&said), draft, is_inline ? "<lvs>" : "lvs.cf", &findings);
	return console_ok(json_pack("{s:b, s:o, s:o?}", "valid", !code, "findings", clu_json_text(clu_buf_text(&findings)),
		"effect", effect.len ? clu_json_text(effect.data) : NULL));
}

/* ccsd checks the form of the elements; only lvsd knows whether they make a router. */
static struct console_answer judge_elements(const char *name, const char *xml)
{
	struct clu_buf text = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct router r = { .name = name };
	const struct clu_node *resource;
	const char *running;
	struct clu_conf *conf;

	if (clu_conf_parse(xml, strlen(xml), "cluster.conf", &conf, &text) < 0)
		return console_error(400, "%s", clu_buf_text(&text));
	resource = is_name(name) ? find_resource(clu_conf_root(conf), name) : NULL;
	if (!resource)
		return console_error(400, "The draft has no <lvs> of this name.");
	clu_buf_free(&text);
	rg_lvs_config(resource, &text);
	r.director = clu_node_attr(resource, "director");
	running = running_file(name, &why);
	r.runs = running && *running;
	return judge(&r, clu_buf_text(&text), true);
}

struct console_answer console_lvs_check(const struct console_call *c)
{
	const char *text = console_string(c->arguments, "text");
	struct console_answer a;
	struct router r;

	if (json_object_get(c->arguments, "xml"))
		return judge_elements(console_string(c->arguments, "router"), console_string(c->arguments, "xml"));
	a = open_router(c, &r);
	if (a.status == 200 && (a = judge(&r, text, false)).status == 200)
		json_object_set_new(a.body, "outline", console_lvs_outline(text));
	return a;
}

/* With the owner and the mode of the router's file. */
static int write_like(const struct router *r, const char *suffix, const char *text, size_t len)
{
	struct stat st = { .st_mode = 0644 };
	char path[PATH_MAX + 8];
	int code;

	if (stat(r->file, &st) && errno != ENOENT)
		return -errno;
	snprintf(path, sizeof(path), "%s%s", r->file, suffix);
	code = task_write_file(path, text, len, st.st_mode & 0777);
	return code >= 0 && chown(path, st.st_uid, st.st_gid) ? -errno : code;
}

/* lvsd reports a refusal until its next reload. That is safe only if the file holds what runs. */
static void clear_refusal(const struct router *r)
{
	struct clu_buf effect = CLU_BUF_INIT, unused = CLU_BUF_INIT;

	if (!CONSOLE_RUN(&effect, &unused, "lvsd", "--dry-run", "--name", r->name, "-c", r->file) &&
		!strcmp(clu_buf_text(&effect), "no change\n"))
		CONSOLE_RUN(&unused, &unused, "lvsd", "--reload", "--name", r->name);
}

/* The next start would fail on a file that the running router refuses. older: the former content of FILE.old, or NULL. */
static struct console_answer take_back(const struct router *r, const struct clu_buf *older, const char *refusal)
{
	int code = write_like(r, "", clu_buf_text(&r->text), r->text.len);

	if (code < 0)
		return console_error(502, "%sThe former file is not back: %s. It has the ending .old.", refusal, strerror(-code));
	clear_refusal(r);
	if (older && (code = write_like(r, ".old", clu_buf_text(older), older->len)) < 0)
		return console_error(502, "%sThe former file is back, but its predecessor %s.old is not: %s.", refusal, r->file,
			strerror(-code));
	return console_error(502, "%sThe router has not taken the change over. The former file is back.", refusal);
}

static struct console_answer replace(const struct router *r, const json_t *arguments)
{
	const char *text = console_string(arguments, "text");
	struct console_finding found = { .arguments = arguments };
	struct clu_buf said = CLU_BUF_INIT, older = CLU_BUF_INIT;
	char digest[TASK_SECRET_SIZE], old_path[PATH_MAX + 8];
	bool differs = *r->digest && strcmp(text, clu_buf_text(&r->text)) != 0; /* a second try keeps the former file */
	bool has_older, tells_pulse = !r->runs && clu_running("pulse"), reloaded = r->runs;
	bool reloads_fos = tells_pulse && console_fos_serves();
	int code;

	snprintf(old_path, sizeof(old_path), "%s.old", r->file);
	has_older = clu_store_read(old_path, CONSOLE_MAX_LVS_FILE, &older) >= 0;
	code = differs ? write_like(r, ".old", clu_buf_text(&r->text), r->text.len) : 0;
	if (code < 0 || (code = write_like(r, "", text, strlen(text))) < 0)
		return console_error(500, "Cannot write %s: %s", r->file, strerror(-code));
	if (r->runs && CONSOLE_RUN(&said, &said, "lvsd", "--reload", "--name", r->name))
		return take_back(r, has_older ? &older : NULL, clu_buf_text(&said));
	if (tells_pulse && (code = console_pulse_reload()) < 0)
		return console_error(502, "%s is written, but pulse cannot be told: %s. Reload it.", r->file, strerror(-code));
	if (reloads_fos)
		reloaded = console_effect_await(&console_fos_reloaded, &found);
	if (r->of_cluster && !r->runs)
		clu_buf_str(&found.effect, "The router does not run on this node, and only this node's file has changed.\n");
	return console_ok(json_pack("{s:o, s:b, s:s?, s:o}", "file", clu_json_text(r->file), "reloaded", reloaded, "digest",
		task_digest(text, strlen(text), digest) ? digest : NULL, "warning",
		clu_json_text(clu_buf_text(&found.effect))));
}

/* Also for the file that a peer sends. That replaces whatever is here, since the aim is that both are equal. */
struct console_answer console_lvs_apply(const struct console_call *c)
{
	const char *text = console_string(c->arguments, "text");
	struct console_answer a;
	struct router r;
	int code = task_lock_files();

	if (code < 0)
		return console_error(500, "Cannot lock %s: %s", clu_path(CLU_PATH_RUN), strerror(-code));
	if ((a = open_router(c, &r)).status != 200)
		return a;
	if (!*text)
		return console_error(400, "\"text\" is empty. Nothing was written.");
	if (c->verb != CONSOLE_PEER_LVS && strcmp(console_string(c->arguments, "digest"), r.digest))
		return console_error(409, "%s was changed while you edited it. Nothing was written.", r.file);
	if ((a = judge(&r, text, false)).status != 200)
		return a;
	if (!json_is_true(json_object_get(a.body, "valid")))
		return console_error(400, "%sNothing was written.", console_string(a.body, "findings"));
	console_audit(c, "configure-lvs", r.file, "started");
	a = replace(&r, c->arguments);
	console_audit(c, "configure-lvs", r.file, a.status == 200 ? "ok" : "failed");
	return a;
}

struct console_answer console_lvs_copy(const struct console_call *c)
{
	struct clu_buf what = CLU_BUF_INIT;
	struct router r;
	struct console_answer a = open_router(c, &r);

	if (a.status != 200 || (a = describe(&r)).status != 200)
		return a;
	a = console_peer_call(c, CONSOLE_PEER_LVS, json_pack("{s:s, s:s}", "router", r.name, "text", clu_buf_text(&r.text)));
	clu_buf_printf(&what, "send %s to %s", r.file, console_string(c->arguments, "node"));
	console_audit(c, "configure-lvs", clu_buf_text(&what), a.status == 200 ? "ok" : "failed");
	return a;
}
