/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "import_server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_store.h"
#include "clu_table.h"
#include "gnbd_say.h"

bool import_identity(struct import_server *s)
{
	struct clu_buf why = CLU_BUF_INIT;
	int r = 0;

	if (s->standalone)
		gnbd_self_standalone(&s->self);
	else
		r = gnbd_self(&s->self, &why);
	if (r < 0)
		gnbd_error("cannot get node name : %s; if you are not planning to use a cluster manager, use -n",
			clu_buf_text(&why));
	clu_buf_free(&why);
	return r == 0;
}

/* One question. IMPORT_EXIT_SERVER: the server said no. */
static int ask(struct import_server *s, const Hawser__GnbdRequest *q, unsigned deadline_ms, Hawser__GnbdAnswer **ret,
	struct clu_buf *why)
{
	struct gnbd_remote r;
	bool answered = false;
	const unsigned connect_ms = deadline_ms < IMPORT_DEADLINE_MS ? deadline_ms : IMPORT_DEADLINE_MS;
	int e = gnbd_remote_open(&r, s->host, s->port, &s->self.id, connect_ms, why);

	s->timed_out = e == -ETIMEDOUT;
	if (e < 0)
		return 1;
	r.until_ms = nbd_now_ms() + deadline_ms;
	e = gnbd_remote_ask(&r, q, ret, &answered, why);
	s->timed_out = e == -ETIMEDOUT;
	gnbd_remote_close(&r);
	return e < 0 ? IMPORT_EXIT_SERVER : 0;
}

/* The names that any NBD server tells, in the form of a gnbd_serv's answer. */
static Hawser__GnbdAnswer *plain_list(struct import_server *s, struct clu_buf *why)
{
	struct clu_buf names = CLU_BUF_INIT, packed = CLU_BUF_INIT;
	Hawser__GnbdAnswer a = HAWSER__GNBD_ANSWER__INIT, *ret = NULL;
	Hawser__GnbdExport *exports = NULL, **pointers = NULL;
	struct gnbd_remote r;
	size_t n = 0;
	void *room;
	int e = gnbd_remote_open(&r, s->host, s->port, &s->self.id, IMPORT_DEADLINE_MS, why);

	if (e < 0)
		return NULL;
	e = gnbd_remote_list(&r, &names, why);
	gnbd_remote_close(&r);
	for (size_t i = 0; i < names.len; i++)
		n += !names.data[i];
	exports = calloc(n + 1, sizeof(*exports));
	pointers = calloc(n + 1, sizeof(*pointers));
	for (char *at = names.data; !e && exports && pointers && a.n_exports < n; at += strlen(at) + 1) {
		hawser__gnbd_export__init(&exports[a.n_exports]);
		exports[a.n_exports].name = at;
		exports[a.n_exports].cached = true;
		pointers[a.n_exports] = &exports[a.n_exports];
		a.n_exports++;
	}
	a.exports = pointers;
	a.server = (char *)s->host;
	a.standalone = true;
	room = e ? NULL : clu_buf_grow(&packed, hawser__gnbd_answer__get_packed_size(&a));
	if (room) {
		(void)hawser__gnbd_answer__pack(&a, room);
		ret = hawser__gnbd_answer__unpack(NULL, packed.len, (const uint8_t *)packed.data);
	}
	clu_buf_free(&packed);
	clu_buf_free(&names);
	free(exports);
	free(pointers);
	return ret;
}

Hawser__GnbdAnswer *import_ask_list(struct import_server *s)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	struct clu_buf why = CLU_BUF_INIT;
	Hawser__GnbdAnswer *a = NULL;
	int code;

	q.verb = (char *)"list";
	code = ask(s, &q, IMPORT_DEADLINE_MS, &a, &why);
	if (code == IMPORT_EXIT_SERVER) {
		clu_buf_free(&why);
		a = plain_list(s, &why);
	}
	if (!a)
		gnbd_error("%s", clu_buf_text(&why));
	clu_buf_free(&why);
	return a;
}

/* Ends a list, and frees the answer and the rows. */
static int end_list(Hawser__GnbdAnswer *a, json_t *rows, bool json)
{
	const int code = !a;

	if (a && json)
		clu_json_print(stdout, rows);
	else if (a)
		printf("\n");
	json_decref(rows);
	hawser__gnbd_answer__free_unpacked(a, NULL);
	return code;
}

int import_names(struct import_server *s, bool json)
{
	Hawser__GnbdAnswer *a = import_ask_list(s);
	json_t *all = json_array();

	for (size_t i = 0; a && i < a->n_exports; i++) {
		const Hawser__GnbdExport *e = a->exports[i];

		if (json)
			(void)json_array_append_new(all, json_pack("{s:s,s:I,s:b,s:b,s:i,s:s}", "name", e->name, "sectors",
								 (json_int_t)e->sectors, "readonly", e->readonly, "cached",
								 e->cached, "timeout", (int)e->timeout, "uid", e->uid));
		else
			printf("%s\n", e->name);
	}
	return end_list(a, all, json);
}

static const char *health_text(const Hawser__GnbdExport *e)
{
	if (e->gone)
		return "its disk is gone or was truncated";
	if (e->io_error)
		return strerror((int)e->io_error);
	if (e->outdated)
		return "it does not match cluster.conf";
	return e->invalid ? "it is being opened or removed" : "ok";
}

static void print_health_json(const Hawser__GnbdAnswer *a, const char *error, bool timed_out)
{
	json_t *exports = a ? json_array() : NULL, *all;

	for (size_t i = 0; a && i < a->n_exports; i++) {
		const Hawser__GnbdExport *e = a->exports[i];

		(void)json_array_append_new(exports,
			json_pack("{s:s,s:b,s:b,s:b,s:b,s:s*}", "name", e->name, "declared", e->declared, "invalid", e->invalid,
				"gone", e->gone, "outdated", e->outdated, "io_error",
				e->io_error ? strerror((int)e->io_error) : NULL));
	}
	if (a)
		all = json_pack("{s:o,s:b}", "exports", exports, "complete", a->complete);
	else
		all = json_pack("{s:o,s:b}", "error", clu_json_text(error), "timed_out", timed_out);
	clu_json_print(stdout, all);
	json_decref(all);
}

int import_health(struct import_server *s, bool json)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	struct clu_buf why = CLU_BUF_INIT;
	Hawser__GnbdAnswer *a = NULL;
	int code;

	q.verb = (char *)"list";
	q.override = true;
	code = ask(s, &q, IMPORT_HEALTH_MS, &a, &why);
	if (json)
		print_health_json(a, clu_buf_text(&why), s->timed_out);
	else if (code)
		gnbd_error("%s", clu_buf_text(&why));
	for (size_t i = 0; a && !json && i < a->n_exports; i++)
		printf("%s: %s\n", a->exports[i]->name, health_text(a->exports[i]));
	hawser__gnbd_answer__free_unpacked(a, NULL);
	clu_buf_free(&why);
	return code;
}

int import_fenced(struct import_server *s, bool json)
{
	Hawser__GnbdAnswer *a = import_ask_list(s);
	json_t *all = json_array();

	for (size_t i = 0; a && i < a->n_fenced; i++) {
		const Hawser__GnbdFenced *f = a->fenced[i];

		if (json)
			(void)json_array_append_new(all, json_pack("{s:s,s:b,s:b}", "node", f->node, "victim", f->victim,
								 "certain", f->cut));
		else
			printf("%s\n", f->node);
	}
	return end_list(a, all, json);
}

int import_fence(struct import_server *s, const char *node, bool fence)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	struct clu_buf why = CLU_BUF_INIT;
	int code;

	q.verb = (char *)(fence ? "fence" : "unfence");
	q.node = (char *)(strcmp(node, "localhost") ? node : s->self.name);
	code = ask(s, &q, IMPORT_FENCE_MS, NULL, &why);
	if (code)
		gnbd_error("cannot %s %s: %s", q.verb, q.node, clu_buf_text(&why));
	else
		gnbd_detail("%s %sd", q.node, q.verb);
	clu_buf_free(&why);
	return code;
}

int import_uid(struct import_server *s, const char *name)
{
	Hawser__GnbdAnswer *a = import_ask_list(s);
	int code = 1;

	if (!a)
		return 1;
	for (size_t i = 0; i < a->n_exports; i++) {
		if (strcmp(a->exports[i]->name, name) || !*a->exports[i]->uid)
			continue;
		printf("%s\n", a->exports[i]->uid);
		code = 0;
	}
	if (code)
		gnbd_error("server %s has no unique id for %s", s->host, name);
	hawser__gnbd_answer__free_unpacked(a, NULL);
	return code;
}

int import_psk_file(struct import_server *s, const char *path)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	clu_buf_printf(&text, "%s:", s->self.name);
	for (unsigned i = 0; i < GNBD_KEY_BYTES; i++)
		clu_buf_printf(&text, "%02x", s->self.key[i]);
	clu_buf_str(&text, "\n");
	r = clu_store_write(path, text.data, text.len, 0600);
	if (r < 0)
		gnbd_error("cannot write the key to %s: %s", path, strerror(-r));
	else
		gnbd_print("the key of %s is in %s", s->self.name, path);
	explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	return r < 0 ? 1 : 0;
}
