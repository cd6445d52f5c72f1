/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_conf_explain.h"

#include <ctype.h>
#include <string.h>

#include <libxml/xmlerror.h>

#define MAX_LOOKED_AT 4096 /* bytes from the beginning */

/* A line of the file that tells whose it is: its first word, and what follows that behind blanks. */
static const struct {
	const char *word, *then, *whose, *instead;
} others[] = {
	{ "cluster:", "", "OCFS2's file of the same name", "move it to /etc/ocfs2/cluster.conf, where o2cb reads it" },
	{ "node:", "", "OCFS2's file of the same name", "move it to /etc/ocfs2/cluster.conf, where o2cb reads it" },
	{ "heartbeat:", "", "OCFS2's file of the same name", "move it to /etc/ocfs2/cluster.conf, where o2cb reads it" },
	{ "totem", "{", "a corosync.conf", "write a cluster.conf; corosync.conf is made from it" },
	{ "nodelist", "{", "a corosync.conf", "write a cluster.conf; corosync.conf is made from it" },
	{ "global_defs", "{", "a keepalived.conf", "write a cluster.conf" },
	{ "vrrp_instance", "", "a keepalived.conf", "write a cluster.conf" },
	{ "serial_no", "=", "an lvs.cf", "name it lvs.cf, and check it with lvsd -t" },
	{ "cluster", "{", "a file of GFS 6.0", "turn its archive into a cluster.conf with \"ccs_tool upgrade\"" },
};

static bool is_line(const char *p, const char *end, const char *word, const char *then)
{
	size_t len = strlen(word);

	if ((size_t)(end - p) < len || memcmp(p, word, len) != 0)
		return false;
	for (p += len; p < end && (*p == ' ' || *p == '\t'); p++)
		;
	return (size_t)(end - p) >= strlen(then) && !memcmp(p, then, strlen(then));
}

/* libxml2 takes a zero byte for the end of the file. Behind the document that does no harm. */
static bool has_zero_inside(const char *data, size_t len, const char *name, struct clu_buf *errs)
{
	static const char last[] = "</cluster>";
	const char *zero = memchr(data, 0, len), *close = zero ? memmem(data, len, last, strlen(last)) : NULL, *begin = data;
	unsigned line = 1;

	if (!close || close < zero)
		return false;
	for (const char *nl; (nl = strchr(begin, '\n')); line++)
		begin = nl + 1;
	clu_buf_printf(errs, "%s:%u:%td: not well-formed XML: a zero byte stands here; remove it, or copy the file from another node\n",
		name, line, zero - begin + 1);
	return true;
}

bool clu_conf_is_other(const void *data, size_t len, const char *name, struct clu_buf *errs)
{
	const char *p = data, *end = p + (len < MAX_LOOKED_AT ? len : MAX_LOOKED_AT);

	if (has_zero_inside(data, len, name, errs))
		return true;
	if (len >= 3 && !memcmp(p, "\xef\xbb\xbf", 3))
		p += 3;
	while (p < end && isspace((unsigned char)*p))
		p++;
	/* UTF-16 has a mark or a NUL in front of or behind its first character. */
	if (p == end || *p == '<' || !*p || (unsigned char)*p >= 0xfe)
		return false;
	for (const char *line = p; line < end;) {
		for (unsigned i = 0; i < sizeof(others) / sizeof(others[0]); i++)
			if (is_line(line, end, others[i].word, others[i].then)) {
				clu_buf_printf(errs, "%s:1:1: this is %s, and no configuration of Hawser, which begins with <cluster>: %s\n",
					name, others[i].whose, others[i].instead);
				return true;
			}
		line = memchr(line, '\n', (size_t)(end - line));
		for (line = line ? line : end; line < end && isspace((unsigned char)*line); line++)
			;
	}
	clu_buf_printf(errs, "%s:1:1: text stands before the first element: a configuration begins with <?xml ...?> or <cluster>; "
			     "remove what stands before it, or name the right file\n",
		name);
	return true;
}

const char *clu_conf_remedy(int code, const char *text)
{
	/* Its code is that of any missing name. */
	if (strstr(text, "EntityRef"))
		code = XML_ERR_ENTITYREF_NO_NAME;
	/* libxml2 has one code for a control character and for bytes that are no character. */
	if (code == XML_ERR_INVALID_CHAR && strstr(text, "UTF-8"))
		code = XML_ERR_INVALID_ENCODING;
	switch (code) {
	case XML_ERR_ENTITYREF_NO_NAME:
	case XML_ERR_ENTITYREF_SEMICOL_MISSING:
	case XML_ERR_UNDECLARED_ENTITY:
	case XML_WAR_UNDECLARED_ENTITY:
	case XML_ERR_INVALID_CHARREF:
	case XML_ERR_INVALID_DEC_CHARREF:
	case XML_ERR_INVALID_HEX_CHARREF:
		return "the character & has a meaning of its own in XML; write &amp; in its place, in a password as well";
	case XML_ERR_LT_IN_ATTRIBUTE:
		return "a < stands in a value: write &lt; in its place, or close the value before it with its quote";
	case XML_ERR_ATTRIBUTE_NOT_STARTED:
		return "a value has no quote in front: write name=\"value\", with the straight quotes of the keyboard";
	case XML_ERR_ATTRIBUTE_NOT_FINISHED:
		return "a value has no quote behind it; close it with the one that it begins with";
	case XML_ERR_SPACE_REQUIRED:
		return "a blank is missing between two attributes, or a value has a quote in it; write &quot; for a quote in a value";
	case XML_ERR_HYPHEN_IN_COMMENT:
		return "-- stands inside of a comment, where XML does not allow it; write one hyphen";
	case XML_ERR_RESERVED_XML_NAME:
		return "<?xml ...?> must be the first of the file; remove the blanks, lines or text before it";
	case XML_ERR_INVALID_CHAR:
		return "a control character stands here, which XML does not allow; remove it";
	case XML_ERR_INVALID_ENCODING:
	case XML_ERR_UNKNOWN_ENCODING:
	case XML_ERR_UNSUPPORTED_ENCODING:
		return "the file is not in the encoding that it claims, or in UTF-8 when it claims none; save it as UTF-8, or write the "
		       "right one in its first line, such as <?xml version=\"1.0\" encoding=\"ISO-8859-1\"?>";
	case XML_ERR_DOCUMENT_END:
		return "something stands behind the end of the first element; a configuration has one <cluster>, and all else in it";
	default:
		return NULL;
	}
}
