/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_text.h"

#include <errno.h>
#include <iconv.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* What a character that no lvs.cf needs stands for. */
struct stand_in {
	uint32_t from, to; /* code points */
	const char *name;
	char plain; /* '\0' = nothing */
};

static const struct stand_in stand_ins[] = {
	{ 0x01, 0x08, "control character", '\0' },
	{ 0x0b, 0x0c, "page break", ' ' },
	{ 0x0e, 0x1a, "control character", '\0' },
	{ 0x1b, 0x1b, "colour code of a terminal", '\0' },
	{ 0x1c, 0x1f, "control character", '\0' },
	{ 0x7f, 0x7f, "control character", '\0' },
	{ 0x00a0, 0x00a0, "no-break space", ' ' },
	{ 0x2000, 0x200a, "typographic space", ' ' },
	{ 0x202f, 0x202f, "narrow no-break space", ' ' },
	{ 0x3000, 0x3000, "ideographic space", ' ' },
	{ 0x00ad, 0x00ad, "soft hyphen", '\0' },
	{ 0x200b, 0x200f, "invisible character", '\0' },
	{ 0x2060, 0x2060, "invisible character", '\0' },
	{ 0xfeff, 0xfeff, "byte-order mark", '\0' },
	{ 0x201c, 0x201f, "typographic quote", '"' },
	{ 0x2018, 0x201b, "typographic quote", '\'' },
	{ 0xff1d, 0xff1d, "fullwidth equals sign", '=' },
};

#define N_STAND_INS (sizeof(stand_ins) / sizeof(stand_ins[0]))

/* "UTF-16LE", "UTF-16BE", "UTF-32LE" (by byte-order mark, or by zeros beside ASCII), or NULL. */
static const char *wide_encoding(const unsigned char *t, size_t len)
{
	if (len >= 4 && t[0] == 0xff && t[1] == 0xfe && !t[2] && !t[3])
		return "UTF-32LE";
	if (len >= 2 && ((t[0] == 0xff && t[1] == 0xfe) || (t[0] && !t[1])))
		return "UTF-16LE";
	if (len >= 2 && ((t[0] == 0xfe && t[1] == 0xff) || (!t[0] && t[1])))
		return "UTF-16BE";
	return NULL;
}

static int convert(const char *encoding, const char *text, size_t len, struct clu_buf *ret)
{
	iconv_t cd = iconv_open("UTF-8", encoding);
	size_t room = len * 3 + 4; /* two bytes become at most three */
	char *in = (char *)text, *out = cd == (iconv_t)-1 ? NULL : clu_buf_grow(ret, room);
	int r = out ? 0 : cd == (iconv_t)-1 ? -errno
					    : -ENOMEM;

	if (!r && iconv(cd, &in, &len, &out, &room) == (size_t)-1)
		r = -errno;
	if (out) {
		ret->len -= room;
		*out = '\0';
	}
	if (cd != (iconv_t)-1)
		iconv_close(cd);
	return r;
}

/* One character of UTF-8 at t; its length, 1 for a byte that begins none. */
static size_t decode(const unsigned char *t, size_t len, uint32_t *ret)
{
	size_t n = *t >= 0xf0 && *t < 0xf8 ? 4 : *t >= 0xe0 ? 3
					 : *t >= 0xc2       ? 2
							    : 1;

	*ret = n == 1 ? *t : *t & (0x7fu >> n);
	if (*t >= 0xf8 || n > len)
		n = 1;
	for (size_t i = 1; i < n; i++) {
		if ((t[i] & 0xc0) != 0x80) {
			*ret = *t; /* Latin-1 and its kin: the byte is the character */
			return 1;
		}
		*ret = *ret << 6 | (t[i] & 0x3f);
	}
	if (n == 1)
		*ret = *t;
	return n;
}

static const struct stand_in *find(uint32_t c)
{
	if (c >= ' ' && c < 0x7f)
		return NULL;
	for (unsigned i = 0; i < N_STAND_INS; i++) {
		if (c >= stand_ins[i].from && c <= stand_ins[i].to)
			return &stand_ins[i];
	}
	return NULL;
}

/* What belongs to an escape character: "[32m" and the like. */
static size_t escape_len(const unsigned char *t, size_t len)
{
	size_t n = 1;

	if (len < 2 || t[1] != '[')
		return 1;
	for (n = 2; n < len && n < 16 && t[n] && strchr("0123456789;", t[n]); n++)
		;
	return n < len && t[n] >= '@' && t[n] <= '~' ? n + 1 : n;
}

/* Where in a line: what is a comment, or text between plain quotes, keeps its typographic quotes. */
struct place {
	unsigned line;
	bool begun; /* a character that is no blank was seen */
	bool comment;
	char quote; /* '\0' = outside */
	bool typographic; /* opened by such a quote, so such a one closes it */
};

static void look_at(struct place *p, char c, char last)
{
	if (c == '\n') {
		*p = (struct place){ .line = p->line + 1 };
	} else if (c != ' ' && c != '\t' && c != '\r') {
		p->comment |= !p->begun && c == '#';
		if (p->quote ? c == p->quote && last != '\\' : (c == '"' || c == '\'') && strchr(" \t=", last))
			p->quote = p->quote ? '\0' : c;
		p->begun = true;
	}
}

static const char *read_as(char plain)
{
	if (!plain)
		return "left out";
	return plain == ' ' ? "read as a blank" : "read as the plain character";
}

static void clean(const char *file, const unsigned char *t, size_t len, struct clu_buf *ret, struct clu_buf *warns)
{
	struct place p = { .line = 1 };
	bool told[N_STAND_INS] = { false }, told_cr = false, was_open;
	char last = ' ';
	uint32_t c;

	for (size_t i = 0, n; i < len; i += n) {
		const struct stand_in *s;
		char plain = (char)t[i];

		n = decode(t + i, len - i, &c);
		s = p.comment ? NULL : find(c);
		n = c == 0x1b ? escape_len(t + i, len - i) : n;
		if (s && s->plain && p.quote && !p.typographic && strchr("\"'=", s->plain))
			s = NULL;
		/* CR CR LF: converted twice. */
		if (c == '\r' && i + 2 < len && t[i + 1] == '\r' && t[i + 2] == '\n')
			continue;
		if (c == '\r' && (i + 1 == len || t[i + 1] != '\n')) {
			if (!told_cr)
				clu_buf_printf(warns, "%s:%u: warning: line ends with CR alone; read as LF\n", file, p.line);
			told_cr = true;
			plain = '\n';
		}
		if (s) {
			if (!told[s - stand_ins])
				clu_buf_printf(warns, "%s:%u: warning: %s (U+%04X); %s, here and below\n", file,
					p.line, s->name, c, read_as(s->plain));
			told[s - stand_ins] = true;
			plain = s->plain;
			if (!plain)
				continue;
		}
		if (s || n == 1)
			clu_buf_append(ret, &plain, 1);
		else
			clu_buf_append(ret, t + i, n);
		was_open = p.quote != '\0';
		look_at(&p, plain, last);
		if (!was_open)
			p.typographic = s != NULL && p.quote != '\0';
		last = plain;
	}
}

int lvs_text_plain(const char *file, const char *text, size_t len, struct clu_buf *ret, struct clu_buf *errs,
	struct clu_buf *warns)
{
	const char *encoding = wide_encoding((const unsigned char *)text, len);
	struct clu_buf utf8 = CLU_BUF_INIT;
	const char *from = text;
	int r = 0;

	if (encoding) {
		r = convert(encoding, text, len, &utf8);
		from = clu_buf_text(&utf8);
		len = utf8.len;
	}
	/* Of no interest to anybody. */
	if (len >= 3 && !memcmp(from, "\xef\xbb\xbf", 3)) {
		from += 3;
		len -= 3;
	}
	if (r == -ENOMEM) {
		clu_buf_free(&utf8);
		return r;
	}
	if (r < 0 || memchr(from, '\0', len)) {
		clu_buf_printf(errs, "%s:1: invalid argument: holds %s; this is no lvs.cf, or it is damaged: save it as UTF-8\n",
			file, r < 0 ? "bytes that are no text" : "a zero byte");
		r = -EINVAL;
	} else {
		clean(file, (const unsigned char *)from, len, ret, warns);
	}
	clu_buf_free(&utf8);
	return r < 0 ? r : ret->error;
}
