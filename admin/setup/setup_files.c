/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster.conf and the keys on their way to a new node. They never pass a browser. */
#include "config.h"

#include <errno.h>
#include <glob.h>
#include <gnutls/gnutls.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_key.h"
#include "clu_path.h"
#include "clu_store.h"
#include "setup.h"
#include "task_host.h"
#include "task_secret.h"

#define WRITE "write the key and cluster.conf"
#define MAX_KEYS 64 /* further files in the folder of the keys: of a fence agent, of an arbiter */
#define MAX_KEY_BYTES (256u << 10)

struct file {
	const char *path;
	gnutls_datum_t content;
};

/* It exists until the start, and lists the digests of the files that the set-up wrote. */
static const char *mark(void)
{
	return task_format("%s/console-setup", clu_path(CLU_PATH_RUN));
}

static json_t *failure(const char *what, const char *path, int r)
{
	return task_error(500, "Cannot %s %s: %s", what, path, strerror(-r));
}

static bool digest_of(const char *path, char ret[TASK_SECRET_SIZE])
{
	struct clu_buf text = CLU_BUF_INIT;

	return clu_store_read(path, CLU_CONF_MAX_BYTES, &text) >= 0 && task_digest(clu_buf_text(&text), text.len, ret);
}

bool setup_may_replace(const char *path)
{
	char digest[TASK_SECRET_SIZE];

	return (access(path, F_OK) && errno == ENOENT) || (digest_of(path, digest) && strstr(task_file_text(mark()), digest));
}

json_t *setup_forget_files(void)
{
	return unlink(mark()) ? failure("remove", mark(), -errno) : json_object();
}

static int remember(const char *digest)
{
	const char *known = task_file_text(mark()), *all = task_format("%s%s\n", known, digest);

	return strstr(known, digest) ? 0 : clu_store_write(mark(), all, strlen(all), 0600);
}

/* The mark comes first, so that a second try can follow a failure at any point. */
static int write_marked(const struct file *f, mode_t mode)
{
	char digest[TASK_SECRET_SIZE];
	int r = task_digest(f->content.data, f->content.size, digest) ? remember(digest) : -ENOMEM;

	return r < 0 ? r : task_write_file(f->path, f->content.data, f->content.size, mode);
}

static bool is_there(const struct file *f)
{
	char is[TASK_SECRET_SIZE], wanted[TASK_SECRET_SIZE];

	return digest_of(f->path, is) && task_digest(f->content.data, f->content.size, wanted) && !strcmp(is, wanted);
}

/* files[0] is cluster.conf. It comes last, so that a node never has it without its keys. */
static json_t *install(const struct file *files, unsigned n)
{
	int r = 0;

	for (unsigned i = 1; i < n; i++)
		if (!setup_may_replace(files[i].path) && !is_there(&files[i]))
			return task_error(409, "%s holds another key. Nothing was written. Move that file away, and try again.",
				files[i].path);
	task_audit("setup", WRITE, "started");
	while (r == 0 && n--)
		r = write_marked(&files[n], n ? 0600 : 0640);
	task_audit("setup", WRITE, r < 0 ? "failed" : "ok");
	return r < 0 ? failure("write", files[n].path, r) : json_object();
}

/* NULL: the document is damaged. */
static const char *key_path(const void *data, size_t len)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf;
	char path[PATH_MAX];

	if (clu_conf_parse(data, len, "cluster.conf", &conf, &why) < 0)
		return NULL;
	clu_key_path(conf, path, sizeof(path));
	return task_format("%s", path);
}

json_t *setup_create(const json_t *request)
{
	const char *xml = task_string(request, "xml"), *key = key_path(xml, strlen(xml));
	json_t *verdict = setup_validate(xml);

	if (task_failure(verdict))
		return verdict;
	if (!key || !task_flag(verdict, "valid"))
		return task_error(400, "The configuration has errors. Nothing was written.");
	if (access(key, F_OK)) {
		struct task_output said = TASK_RUN("cman_tool", "keygen", key);
		char digest[TASK_SECRET_SIZE];

		if (said.code || !digest_of(key, digest) || remember(digest) < 0)
			return task_error(500, "Cannot make the key %s. %s", key, said.err);
	}
	return install(&(struct file){ clu_path(CLU_PATH_CONF), { (uint8_t *)xml, (unsigned)strlen(xml) } }, 1);
}

static bool decode(const json_t *string, const char *path, struct file *ret)
{
	const gnutls_datum_t text = { (uint8_t *)json_string_value(string), (unsigned)json_string_length(string) };

	ret->path = path;
	return path && text.size && gnutls_base64_decode2(&text, &ret->content) >= 0;
}

json_t *setup_receive(const json_t *parcel)
{
	struct file files[2 + MAX_KEYS];
	json_t *more = json_object_get(parcel, "keys"), *content;
	bool whole = json_object_size(more) <= MAX_KEYS &&
		     decode(json_object_get(parcel, "conf"), clu_path(CLU_PATH_CONF), files) &&
		     decode(json_object_get(parcel, "key"), key_path(files->content.data, files->content.size), &files[1]) &&
		     files[1].content.size >= CLU_KEY_MIN && files[1].content.size <= CLU_KEY_MAX;
	const char *name;
	unsigned n = 2;

	json_object_foreach(more, name, content)
		whole = whole && !task_matches(name, "(^|/)\\.") &&
			decode(content, task_format("%s/%s", clu_path(CLU_PATH_KEYS), name), &files[n++]);
	return whole ? install(files, n) : task_error(400, "The configuration or the key is damaged. Nothing was written.");
}

static json_t *encode(const void *data, size_t len)
{
	gnutls_datum_t text;

	if (gnutls_base64_encode2(&(gnutls_datum_t){ (uint8_t *)data, (unsigned)len }, &text) < 0)
		return NULL;
	return json_stringn((const char *)text.data, text.size);
}

static int enclose(json_t *object, const char *name, const char *path)
{
	struct clu_buf content = CLU_BUF_INIT;
	int r = clu_store_read(path, MAX_KEY_BYTES, &content);

	return r == 0 && json_object_set_new(object, name, encode(content.data, content.len)) ? -EINVAL : r;
}

json_t *setup_parcel(const void *conf, size_t len)
{
	const char *folder = clu_path(CLU_PATH_KEYS), *key = key_path(conf, len);
	json_t *more = json_object(),
	       *parcel = json_pack("{s:s, s:o, s:O}", "step", "receive", "conf", encode(conf, len), "keys", more);
	int r = key ? enclose(parcel, "key", key) : -EBADMSG;
	glob_t found = { 0 };
	struct stat st;

	if (r < 0)
		return failure("read", key ?: "cluster.conf", r);
	(void)glob(task_format("%s/{*,qnetd/*/*}", folder), GLOB_BRACE, NULL, &found);
	for (char **path = found.gl_pathv; path && *path; path++)
		if (strcmp(*path, key) && !stat(*path, &st) && S_ISREG(st.st_mode) && st.st_size &&
			(r = enclose(more, *path + strlen(folder) + 1, *path)) < 0)
			return failure("read", *path, r);
	if (json_object_size(more) > MAX_KEYS)
		return task_error(409, "%s has more than %u files. Move the unused ones away.", folder, MAX_KEYS);
	return parcel;
}
