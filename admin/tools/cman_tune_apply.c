/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <libxml/parser.h>
#include <libxml/tree.h>

#include "clu_path.h"
#include "clu_store.h"
#include "cman_doc.h"
#include "cman_spread.h"
#include "cman_tune.h"

static void set(xmlNode *n, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, value);
	(void)xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)text);
}

/* Checked already: it came from ccsd. */
static int make_document(const struct clu_conf *conf, const struct cman_tune_advice *a, struct clu_buf *ret)
{
	size_t len;
	const char *bytes = clu_conf_bytes(conf, &len);
	xmlDoc *doc = xmlReadMemory(bytes, (int)len, "cluster.conf", NULL, XML_PARSE_NONET);
	xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL, *totem = NULL;
	xmlChar *text = NULL;
	int size = 0;

	for (xmlNode *n = root ? root->children : NULL; n && !totem; n = n->next)
		if (n->type == XML_ELEMENT_NODE && !strcmp((const char *)n->name, "totem"))
			totem = n;
	if (root && !totem)
		totem = xmlNewChild(root, NULL, (const xmlChar *)"totem", NULL);
	if (totem) {
		set(root, "config_version", clu_conf_version(conf) + 1);
		set(totem, "token", a->token_ms);
		set(totem, "consensus", a->consensus_ms);
		xmlDocDumpMemory(doc, &text, &size);
	}
	if (text)
		clu_buf_append(ret, text, (size_t)size);
	xmlFree(text);
	xmlFreeDoc(doc);
	return ret->len ? ret->error : -ENOMEM;
}

int cman_tune_apply(const struct clu_conf *conf, const struct cman_tune_advice *a)
{
	struct clu_buf text = CLU_BUF_INIT, said = CLU_BUF_INIT;
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/cluster.conf.tuned", clu_path(CLU_PATH_RUN));
	r = make_document(conf, a, &text);
	/* It may hold passwords of fence devices. */
	if (!r)
		r = clu_store_write(path, text.data, text.len, 0600);
	if (r < 0)
		fprintf(stderr, "cman_tool: %s cannot be written: %s\n", path, strerror(-r));
	else if ((r = cman_spread_file(path, &said)) < 0)
		fprintf(stderr, "cman_tool: cluster.conf stays as it was; ccs_tool update says:\n%s", clu_buf_text(&said));
	(void)unlink(path);
	clu_buf_free(&text);
	if (!r)
		r = cman_spread_confirm(clu_conf_version(conf) + 1, clu_buf_text(&said));
	clu_buf_free(&said);
	if (!r)
		printf("Version %" PRIu64 " of cluster.conf has token %u and consensus %u, and corosync runs with them on all "
		       "nodes\n",
			clu_conf_version(conf) + 1, a->token_ms, a->consensus_ms);
	return r ? 1 : 0;
}
