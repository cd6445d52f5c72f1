/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clu_fence_reason.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "clu_secret.h"

#define MAX_LINE 400
#define MIN_HIDDEN 4

struct line {
	const char *text;
	size_t len;
};

bool fence_found_off(const struct clu_child_end *c)
{
	return c->tail && strstr(c->tail, "Success: Already OFF");
}

bool fence_exited_with(const struct clu_child_end *c, int code)
{
	return c->exit_code == code && !c->timed_out && !c->term_signal && !c->start_error;
}

static const char *find(struct line l, const char *part)
{
	return memmem(l.text, l.len, part, strlen(part));
}

static bool has_any(struct line l, const char *const *parts)
{
	while (*parts && !find(l, *parts))
		parts++;
	return *parts;
}

/* Without blanks around it, and without the "2024-01-01 12:00:00,000 ERROR: " of the distribution's agents. */
static struct line trimmed(struct line l)
{
	const char *end = l.text + l.len, *level = find(l, "ERROR: "), *at = level ? level + strlen("ERROR: ") : l.text;

	while (at < end && isspace((unsigned char)*at))
		at++;
	while (end > at && isspace((unsigned char)end[-1]))
		end--;
	return (struct line){ at, (size_t)(end - at) };
}

/* The last line that says something, and the one before it. Chatter counts only where there is nothing else. */
static void last_lines(const char *output, struct line *before, struct line *last)
{
	static const char *const noise[] = { "Please use '-h' for usage", "Parse error: Ignoring", "is unknown to this agent",
		"DeprecationWarning", "SyntaxWarning", NULL };
	static const char *const chatter[] = { " DEBUG: ", " INFO: ", "[debug]", "Success: ", "Status: ", NULL };
	struct line other = { "", 0 };
	bool after_warning = false;

	for (size_t len; *output; output += len + (output[len] == '\n')) {
		struct line whole = { output, len = strcspn(output, "\n") }, l = trimmed(whole);
		/* Python quotes the source line below a warning. */
		bool skip = !l.len || has_any(whole, noise) || (after_warning && *output == ' ');

		after_warning = find(whole, "Warning: ");
		if (!skip && has_any(whole, chatter)) {
			other = l;
		} else if (!skip) {
			*before = *last;
			*last = l;
		}
	}
	if (!last->len)
		*last = other;
}

/* Readers get what an agent has printed. So it loses the values that their copy of cluster.conf lacks. */
static bool is_hidden_from_readers(const struct fence_step *s, const char *name, const char *value)
{
	static const char *const common[] = { "agent", "action", "option", "ipaddr", "ip", "ipport", "port", "plug", "login",
		"username", "nodename", "delay", "agent_timeout", NULL };

	if (!strcmp(name, "name"))
		return false;
	if (clu_secret_free_form(value))
		return true;
	/* Only a site's own agent has parameters that the schema does not know. Small numbers occur in any text. */
	if (!s->agent || fence_traits_of(NULL, s->agent).kind != FENCE_AGENT_UNKNOWN || strlen(value) < MIN_HIDDEN)
		return false;
	for (const char *const *known = common; *known; known++)
		if (!strcmp(name, *known))
			return false;
	return true;
}

/* The length of the longest secret of s that stands at `at` in l; 0: none. */
static size_t secret_at(const struct fence_step *s, struct line l, size_t at)
{
	const struct clu_node *const elements[] = { s ? s->xml : NULL, s ? s->def : NULL };
	const char *name, *value;
	size_t longest = clu_environment_secret_at(elements[0], l.text, l.len, at);

	for (unsigned e = 0; e < 2; e++) {
		for (unsigned i = 0; elements[e] && clu_node_attr_at(elements[e], i, &name, &value); i++) {
			size_t len = clu_secret_value_at(value, l.text, l.len, at);

			if (!len || !is_hidden_from_readers(s, name, value))
				len = clu_secret_at(name, value, l.text, l.len, at);
			if (len > longest)
				longest = len;
		}
	}
	return longest;
}

static void append_masked(const struct fence_step *s, struct line l, char *ret, size_t size)
{
	size_t len = strlen(ret), at = 0;

	while (at < l.len && len + sizeof(CLU_SECRET_MASK) < size) {
		size_t secret = secret_at(s, l, at), n = secret ? strlen(CLU_SECRET_MASK) : 1;

		memcpy(ret + len, secret ? CLU_SECRET_MASK : l.text + at, n);
		len += n;
		at += secret ? secret : 1;
	}
	/* Not in the middle of a character. */
	for (; at < l.len && len && ((unsigned char)l.text[at] & 0xc0) == 0x80; at--)
		len--;
	ret[len] = '\0';
}

void fence_error_line(const struct fence_step *s, const char *output, char *ret, size_t size)
{
	/* The library of the distribution's agents prints these behind the agent's own, more exact, error. */
	static const char *const general[] = { "Unable to connect/login to fencing device", "Connection timed out",
		"Unable to obtain correct plug status", "Failed to verify", NULL };
	struct line before = { "", 0 }, last = { "", 0 };

	last_lines(output, &before, &last);
	*ret = '\0';
	if (before.len && has_any(last, general)) {
		append_masked(s, before, ret, size / 2);
		append_masked(NULL, (struct line){ ": ", 2 }, ret, size);
	}
	append_masked(s, last, ret, size);
}

void fence_reason(const struct fence_step *s, const struct clu_child_end *c, char *ret, size_t size)
{
	char line[MAX_LINE], how[96];

	fence_error_line(s, c->start_error ? "" : c->tail, line, sizeof(line));
	if (c->start_error)
		snprintf(how, sizeof(how), "could not be started: %s", strerror(-c->start_error));
	else if (c->timed_out)
		snprintf(how, sizeof(how), "no answer within %u s, ended", (c->ran_ms + 500) / 1000);
	else if (c->term_signal)
		snprintf(how, sizeof(how), "ended by signal %d", c->term_signal);
	else
		snprintf(how, sizeof(how), "exit code %d", c->exit_code);
	snprintf(ret, size, "%s%s%s%s%s", how, *line ? ": " : "", line, s && s->if_failed ? ": " : "",
		s && s->if_failed ? s->if_failed : "");
}
