/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps of the assistant that sets up a cluster or adds a node. The key and cluster.conf go from broker to broker
 * (console_peer.h), never through a browser. A node takes them only while it has never been in a cluster.
 */
#include "config.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_conf.h"
#include "clu_key.h"
#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"
#include "clu_table.h"
#include "console_peer.h"

/* In the run directory until the start. It lists the digests of the files that the assistant wrote, and so may replace. */
#define MARK "console-setup"
#define MAX_MARK 65536

static const char *place(enum clu_path folder, const char *name)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", clu_path(folder), name);
	return path;
}

static bool exists(const char *path)
{
	return !access(path, F_OK) || errno != ENOENT;
}

static bool digest_of(const char *path, char ret[CONSOLE_DIGEST_SIZE])
{
	struct clu_buf text = CLU_BUF_INIT;

	return clu_store_read(path, CONSOLE_MAX_DOCUMENT, &text) >= 0 && console_digest(clu_buf_text(&text), text.len, ret);
}

/* False for a file of somebody else, and for one that was edited since the assistant wrote it. */
static bool may_replace(const char *path)
{
	struct clu_buf written = CLU_BUF_INIT;
	char digest[CONSOLE_DIGEST_SIZE];

	return !exists(path) || (digest_of(path, digest) && clu_store_read(place(CLU_PATH_RUN, MARK), MAX_MARK, &written) >= 0 &&
					strstr(clu_buf_text(&written), digest));
}

static bool holds(const char *path, const gnutls_datum_t *data)
{
	char is[CONSOLE_DIGEST_SIZE], wanted[CONSOLE_DIGEST_SIZE];

	return digest_of(path, is) && console_digest(data->data, data->size, wanted) && !strcmp(is, wanted);
}

const char *console_setup_obstacle(void)
{
	if (clu_running("ccsd") || clu_running("cmand"))
		return "This node is in a cluster.";
	if (exists(place(CLU_PATH_STATE, "ccsd.record")) || exists(place(CLU_PATH_STATE, "history")))
		return "This node has been in a cluster. To use it anew, remove the files that ccsd(8) lists.";
	if (!may_replace(clu_path(CLU_PATH_CONF)))
		return "This node has a cluster.conf that was written or edited by hand, or before a reboot. "
		       "Start hawser.target, or remove that file.";
	return NULL;
}

struct console_answer console_setup_get(const struct console_call *c)
{
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	return console_ok(json_pack("{s:o, s:s?}", "node", clu_json_text(host), "obstacle", console_setup_obstacle()));
}

static struct console_answer failure(const char *what, const char *path, int r)
{
	return console_error(500, "Cannot %s %s: %s", what, path, strerror(-r));
}

static struct console_answer validate(const struct console_call *c)
{
	char draft[PATH_MAX];
	int r = console_draft_open(console_string(c->arguments, "xml"), draft);

	if (r < 0)
		return failure("keep", "the draft", r);
	return console_run_json((const char *[]){ "ccs_config_validate", "--json", "-f", draft, NULL });
}

/* ccs_tool knows what else must change with the number of nodes. */
static struct console_answer add_node(const struct console_call *c)
{
	const char *name = console_string(c->arguments, "node"), *id = console_string(c->arguments, "nodeid");
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT, why = CLU_BUF_INIT;
	char draft[PATH_MAX];
	int r = console_draft_open(console_string(c->arguments, "xml"), draft);

	if (r < 0)
		return failure("keep", "the draft", r);
	if (!console_is_operand(name) || !console_is_operand(id))
		return console_error(400, "\"node\" and \"nodeid\" must be text that does not begin with \"-\".");
	if (!CONSOLE_RUN(&out, &err, "ccs_tool", "addnode", "-C", "-c", draft, "-o", "-", "-n", id, name))
		return console_ok(json_pack("{s:s}", "xml", clu_buf_text(&out)));
	console_draft_rename(clu_buf_text(&err), draft, "cluster.conf", &why);
	return console_error(400, "%s", clu_buf_text(&why));
}

/* The mark comes first, so that a second try can follow a failure at any point. */
static struct console_answer write_marked(const char *path, const gnutls_datum_t *data, mode_t mode)
{
	const char *mark = place(CLU_PATH_RUN, MARK);
	struct clu_buf written = CLU_BUF_INIT;
	char digest[CONSOLE_DIGEST_SIZE];
	int r = clu_store_read(mark, MAX_MARK, &written);

	if (r < 0 && r != -ENOENT)
		return failure("read", mark, r);
	if (!console_digest(data->data, data->size, digest))
		return failure("write", mark, -ENOMEM);
	if (!strstr(clu_buf_text(&written), digest))
		clu_buf_printf(&written, "%s\n", digest);
	if ((r = clu_store_write(mark, written.data, written.len, 0600)) < 0)
		return failure("write", mark, r);
	r = console_write_file(path, data->data, data->size, mode);
	return r < 0 ? failure("write", path, r) : console_ok(json_object());
}

/* key: NULL has one made, unless there is one. cluster.conf comes last, so that a node never has it without its key. */
static struct console_answer install(const struct console_call *c, const gnutls_datum_t *text, const gnutls_datum_t *key)
{
	struct clu_buf out = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct console_answer a;
	char key_file[PATH_MAX];
	struct clu_conf *conf;

	if (clu_conf_parse(text->data, text->size, "cluster.conf", &conf, &why) < 0)
		return console_error(400, "%s", clu_buf_text(&why));
	clu_key_path(conf, key_file, sizeof(key_file));
	if (key && !may_replace(key_file) && !holds(key_file, key))
		return console_error(409, "%s holds another key. Nothing was written. Move that file away, and try again.",
			key_file);
	console_audit(c, "setup", "write the key and cluster.conf", "started");
	if (!key && !exists(key_file) && CONSOLE_RUN(&out, &why, "cman_tool", "keygen", key_file))
		return console_error(500, "%s", clu_buf_text(&why));
	if (!key || (a = write_marked(key_file, key, 0600)).status == 200)
		a = write_marked(clu_path(CLU_PATH_CONF), text, 0640);
	console_audit(c, "setup", "write the key and cluster.conf", a.status == 200 ? "ok" : "failed");
	return a;
}

static struct console_answer create(const struct console_call *c)
{
	const char *xml = console_string(c->arguments, "xml");
	struct console_answer a = validate(c);

	if (a.status != 200)
		return a;
	if (!json_is_true(json_object_get(a.body, "valid")))
		return console_error(400, "The configuration has errors. Nothing was written.");
	return install(c, &(gnutls_datum_t){ (uint8_t *)xml, (unsigned)strlen(xml) }, NULL);
}

static bool decode(const struct console_call *c, const char *name, gnutls_datum_t *ret)
{
	const char *text = console_string(c->arguments, name);

	return *text && gnutls_base64_decode2(&(gnutls_datum_t){ (uint8_t *)text, (unsigned)strlen(text) }, ret) >= 0;
}

static json_t *encode(const void *data, size_t len)
{
	gnutls_datum_t text;

	if (gnutls_base64_encode2(&(gnutls_datum_t){ (uint8_t *)data, (unsigned)len }, &text) < 0)
		return NULL;
	return json_stringn((const char *)text.data, text.size);
}

static struct console_answer receive(const struct console_call *c)
{
	gnutls_datum_t text, key;

	if (!decode(c, "conf", &text) || !decode(c, "key", &key) || key.size < CLU_KEY_MIN || key.size > CLU_KEY_MAX)
		return console_error(400, "The configuration or the key is damaged. Nothing was written.");
	return install(c, &text, &key);
}

/* Only a node of this node's cluster.conf gets the key. */
static struct console_answer send_files(const struct console_call *c)
{
	const char *node = console_string(c->arguments, "node");
	struct clu_buf key = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct console_answer a;
	char key_file[PATH_MAX];
	struct clu_conf *conf;
	const void *text;
	size_t len;
	int r;

	if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) < 0)
		return console_error(409, "%s", clu_buf_text(&why));
	if (!clu_conf_node_id(conf, node))
		return console_error(409, "cluster.conf has no node \"%s\". Add it first. Nothing was sent.", node);
	clu_key_path(conf, key_file, sizeof(key_file));
	r = clu_store_read(key_file, CLU_KEY_MAX, &key);
	if (r < 0)
		return failure("read", key_file, r);
	text = clu_conf_bytes(conf, &len);
	clu_buf_printf(&why, "send the key and cluster.conf to %s", node);
	console_audit(c, "setup", clu_buf_text(&why), "started");
	a = console_peer_call(c, CONSOLE_PEER_JOIN,
		json_pack("{s:s, s:o, s:o}", "step", "receive", "conf", encode(text, len), "key", encode(key.data, key.len)));
	console_audit(c, "setup", clu_buf_text(&why), a.status == 200 ? "ok" : "failed");
	return a;
}

static struct console_answer check(const struct console_call *c)
{
	return console_run_json((const char *[]){ "cman_tool", "check", "--json", NULL });
}

/* It does not wait: a node's start ends only with quorum, and so with the start of the others. */
static struct console_answer start(const struct console_call *c)
{
	struct clu_buf said = CLU_BUF_INIT;
	int code;

	if (!exists(clu_path(CLU_PATH_CONF)))
		return console_error(409, "This node has no cluster.conf yet.");
	code = CONSOLE_RUN(&said, &said, CONSOLE_SYSTEMCTL, "enable", "--now", "--no-block", "hawser.target");
	console_audit(c, "setup", "systemctl enable --now --no-block hawser.target", code ? "failed" : "ok");
	if (code)
		return console_error(502, "hawser.target does not start: %s", clu_buf_text(&said));
	if (unlink(place(CLU_PATH_RUN, MARK)))
		return failure("remove", place(CLU_PATH_RUN, MARK), -errno);
	return console_ok(json_object());
}

static const struct step {
	const char *name;
	struct console_answer (*take)(const struct console_call *c);
	bool by_user, by_peer; /* a step that both may ask for is passed on if the user gives a code */
	bool needs_empty_node;
} steps[] = {
	{ "validate", validate, .by_user = true },
	{ "addnode", add_node, .by_user = true },
	{ "send", send_files, .by_user = true },
	{ "create", create, .by_user = true, .needs_empty_node = true },
	{ "receive", receive, .by_peer = true, .needs_empty_node = true },
	{ "probe", console_setup_get, .by_user = true, .by_peer = true, .needs_empty_node = true },
	{ "check", check, .by_user = true, .by_peer = true, .needs_empty_node = true },
	{ "start", start, .by_user = true, .by_peer = true, .needs_empty_node = true },
};

struct console_answer console_setup(const struct console_call *c)
{
	const struct step *s = steps, *end = steps + sizeof(steps) / sizeof(steps[0]);
	bool from_peer = c->verb == CONSOLE_PEER_JOIN;
	const char *obstacle;
	int r;

	while (s < end && strcmp(s->name, console_string(c->arguments, "step")))
		s++;
	if (s == end || !(from_peer ? s->by_peer : s->by_user))
		return console_error(400, "There is no such step. hawser-console(8) lists the steps.");
	if (!from_peer && s->by_peer && json_object_get(c->arguments, "code"))
		return console_peer_call(c, CONSOLE_PEER_JOIN, json_pack("{s:s}", "step", s->name));
	if (!s->needs_empty_node)
		return s->take(c);
	r = console_lock_files();
	if (r < 0)
		return failure("lock", clu_path(CLU_PATH_RUN), r);
	obstacle = console_setup_obstacle();
	return obstacle ? console_error(409, "%s", obstacle) : s->take(c);
}
