/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvs_convert: a keepalived.conf or an lvs.cf to an <lvs> element. The element must be well-formed XML. */
#include <libxml/parser.h>
#include <stdint.h>
#include <stdlib.h>

#include "fos_conf.h"
#include "lvs_convert.h"
#include "lvs_foreign.h"
#include "lvs_parse.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void convert(const struct clu_buf *text)
{
	struct clu_buf element = CLU_BUF_INIT, said = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;

	if (!lvs_conf_parse("f", clu_buf_text(text), text->len, false, &conf, &said, &said) &&
		!lvs_conf_check("f", conf, &said, &said) && !lvs_to_xml(conf, "lvs", &element)) {
		xmlDoc *doc = xmlReadMemory(element.data, (int)element.len, "f", NULL, XML_PARSE_NONET);

		if (!doc)
			abort();
		xmlFreeDoc(doc);
	}
	if (conf)
		(void)fos_conf_select("f", conf, &said);
	lvs_conf_free(conf);
	clu_buf_free(&element);
	clu_buf_free(&said);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct clu_buf text = CLU_BUF_INIT, converted = CLU_BUF_INIT, said = CLU_BUF_INIT;
	unsigned line;

	clu_buf_append(&text, data, size);
	(void)lvs_foreign(clu_buf_text(&text), text.len, &line);
	convert(&text);
	if (!lvs_from_keepalived("f", clu_buf_text(&text), "eth0", &converted, &said, &said))
		convert(&converted);
	clu_buf_free(&text);
	clu_buf_free(&converted);
	clu_buf_free(&said);
	return 0;
}
