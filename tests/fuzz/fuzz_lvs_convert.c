/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvs_convert: a keepalived.conf, an ldirectord.cf or an lvs.cf to an <lvs> element. The element must be well-formed XML. */
#include <libxml/parser.h>
#include <stdint.h>
#include <stdlib.h>

#include "fos_conf.h"
#include "lvs_convert.h"
#include "lvs_foreign.h"
#include "lvs_parse.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Every pattern matches one file, which includes itself. */
static int include(const char *including, const char *pattern, void (*read)(void *ctx, const char *file, const char *text),
	void *ctx, struct clu_buf *errs)
{
	read(ctx, "included", *pattern == '*' ? "include *\n" : "weight 2\n");
	return 1;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct lvs_convert_opts opts = { .device = "eth0", .include = include };
	struct clu_buf text = CLU_BUF_INIT, element = CLU_BUF_INIT, said = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	unsigned line;

	clu_buf_append(&text, data, size);
	(void)lvs_foreign(clu_buf_text(&text), text.len, &line);
	if (!lvs_convert_read("f", &text, &opts, &conf, &said, &said) && !lvs_to_xml(conf, "lvs", &element)) {
		xmlDoc *doc = xmlReadMemory(element.data, (int)element.len, "f", NULL, XML_PARSE_NONET);

		if (!doc)
			abort();
		xmlFreeDoc(doc);
	}
	conf = lvs_conf_free(conf);
	if (!lvs_conf_parse("f", clu_buf_text(&text), text.len, false, &conf, &said, &said))
		(void)fos_conf_select("f", conf, &said);
	lvs_conf_free(conf);
	clu_buf_free(&text);
	clu_buf_free(&element);
	clu_buf_free(&said);
	return 0;
}
