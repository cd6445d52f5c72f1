/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccsd_key.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "clu_key.h"

static void path_in(const struct ccsd_doc *doc, char ret[PATH_MAX])
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;

	/* Most files name no key, and a large one takes long to parse. */
	if (memmem(doc->data, doc->len, "keyfile", strlen("keyfile")))
		(void)clu_conf_parse(doc->data, doc->len, "cluster.conf", &conf, &errs);
	clu_key_path(conf, ret, PATH_MAX);
	clu_conf_unref(conf);
	clu_buf_free(&errs);
}

/* As "cman_tool join" will ask for it at this node's next start. */
static const char *flaw_of(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0)
		return strerror(errno);
	if (!S_ISREG(st.st_mode))
		return "it is no regular file";
	return st.st_mode & 077 ? "others than its owner may read it; it needs mode 600" : NULL;
}

int ccsd_key_look(const struct ccsd_doc *old, const struct ccsd_doc *new, uint64_t *ret_mark, struct clu_buf *findings)
{
	static const char purpose[] = "hawser: which key ccsd has found";
	uint8_t derived[CLU_KEY_DERIVED_BYTES];
	char was[PATH_MAX], is[PATH_MAX];
	const char *flaw;
	int r;

	*ret_mark = 0;
	path_in(old, was);
	path_in(new, is);
	if (!strcmp(was, is))
		return 0;
	flaw = flaw_of(is);
	if (flaw) {
		clu_buf_printf(findings, "the key %s: %s\n", is, flaw);
		return -EINVAL;
	}
	r = clu_key_derive(is, purpose, sizeof(purpose), derived, findings);
	if (r == 0)
		memcpy(ret_mark, derived, sizeof(*ret_mark));
	return r;
}
