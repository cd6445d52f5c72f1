/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alert_message.h"

#include <errno.h>
#include <stdlib.h>

#include "admin_json.h"
#include "problems.h"

/* curl reads what a remote server sends, so it runs as nobody. */
#define CURL "/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--no-new-privs", "curl", "-q", "-gfsS"
#define MAX_SUBJECT 200
#define MAIL_COLUMNS 72

static const char *or_else(const char *value, const char *fallback)
{
	return value ? value : fallback;
}

static bool is_mail(const struct clu_node *to)
{
	return !strcmp(clu_node_name(to), "mail");
}

const char *alert_recipient_name(const struct clu_node *to)
{
	return or_else(clu_node_attr(to, "name"), clu_node_name(to));
}

static int rank_of(const char *severity)
{
	static const char *const words[] = { "", "notice", "warning", "fault" };
	int rank = sizeof(words) / sizeof(words[0]) - 1;

	while (rank && strcmp(words[rank], severity) != 0)
		rank--;
	return rank;
}

int alert_rank(const json_t *finding)
{
	return rank_of(text_of(finding, "severity"));
}

bool alert_is_wanted(const struct clu_node *to, const json_t *finding)
{
	/* Whatever its severity: only a delivery shows that the recipient works again. */
	return text_is(GET(finding, "about"), "recipient", alert_recipient_name(to)) ||
	       alert_rank(finding) >= rank_of(or_else(clu_node_attr(to, "severity"), "warning"));
}

int alert_dump(const json_t *json, struct clu_buf *ret)
{
	char *text = json_dumps(json, JSON_COMPACT | JSON_ENSURE_ASCII);

	if (!text)
		return -ENOMEM;
	clu_buf_str(ret, text);
	free(text);
	return ret->error;
}

static void write_subject(const struct alert *a, struct clu_buf *ret)
{
	bool has_new = json_array_size(a->new);
	json_t *groups = problems_by_cause(has_new ? a->new : a->cleared), *group, *worst = NULL;

	EACH(group, groups)
		if (!worst || rank_of(problems_worst(group)) > rank_of(problems_worst(worst)))
			worst = group;
	clu_buf_printf(ret, "[%s] %s: %s", a->cluster, has_new ? problems_worst(worst) : "cleared",
		text_of(json_array_get(worst, 0), "title"));
	if (json_array_size(groups) > 1)
		clu_buf_printf(ret, " (and %zu more)", json_array_size(groups) - 1);
	json_decref(groups);
}

static void write_body(const struct alert *a, struct clu_buf *ret)
{
	const json_t *f;

	problems_print(a->new, ret);
	EACH(f, a->cleared)
		clu_buf_printf(ret, " no longer listed: %s\n", text_of(f, "title"));
	clu_buf_printf(ret, "\nSent by %s of the cluster %s. clustat --problems shows the present list.\n", a->sender,
		a->cluster);
}

/* One line of ASCII, whatever the value holds. */
static void write_header(const char *name, const char *value, struct clu_buf *ret)
{
	clu_buf_printf(ret, "%s: ", name);
	for (size_t i = 0; value[i] && i < MAX_SUBJECT; i++)
		clu_buf_append(ret, value[i] >= ' ' && value[i] <= '~' ? &value[i] : "?", 1);
	clu_buf_str(ret, "\n");
}

/* RFC 2045: an agent's error may be longer than a line of SMTP, and need not be ASCII. */
static void write_quoted_printable(const char *text, struct clu_buf *ret)
{
	size_t line = ret->len;

	for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
		if (*c == '\n' || ret->len - line >= MAIL_COLUMNS) {
			clu_buf_str(ret, *c == '\n' ? "\n" : "=\n");
			line = ret->len;
		}
		if (*c >= ' ' && *c <= '~' && *c != '=' && (*c != '.' || ret->len > line))
			clu_buf_append(ret, c, 1);
		else if (*c != '\n')
			clu_buf_printf(ret, "=%02X", *c);
	}
}

static void make_mail(const struct clu_node *mail, const struct alert *a, const char *subject, const char *body,
	struct alert_command *ret)
{
	const char *to = or_else(clu_node_attr(mail, "to"), "root"), *from = or_else(clu_node_attr(mail, "from"), to);
	const char *server = clu_node_attr(mail, "server");
	char date[40] = "";
	struct tm tm;

	if (server)
		*ret = (struct alert_command){ .argv = { CURL, "--proto", "=smtp,smtps", "--proto-default", "smtp", "--crlf",
						       "--url", server, "--mail-from", from, "--mail-rcpt", to, "-T", "-" } };
	else
		*ret = (struct alert_command){ .argv = { "/usr/bin/env", "/usr/sbin/sendmail", "-i", "-f", from, "--", to } };
	if (gmtime_r(&a->time, &tm))
		strftime(date, sizeof(date), "%a, %d %b %Y %T +0000", &tm);
	write_header("Date", date, &ret->input);
	write_header("From", from, &ret->input);
	write_header("To", to, &ret->input);
	write_header("Subject", subject, &ret->input);
	clu_buf_str(&ret->input, "Auto-Submitted: auto-generated\nMIME-Version: 1.0\nContent-Type: text/plain; charset=utf-8\n"
				 "Content-Transfer-Encoding: quoted-printable\n\n");
	write_quoted_printable(body, &ret->input);
}

/* A line of curl's configuration. */
static void write_option(const char *name, const char *prefix, const char *value, struct clu_buf *ret)
{
	clu_buf_printf(ret, "%s = \"%s", name, prefix);
	for (const unsigned char *c = (const unsigned char *)value; *c; c++)
		clu_buf_printf(ret, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c < ' ' ? ' ' : *c);
	clu_buf_str(ret, "\"\n");
}

/* Chat services show "text". */
static int make_webhook(const struct clu_node *hook, const struct alert *a, const char *subject, const char *body,
	struct alert_command *ret)
{
	json_t *request = json_pack("{s:s, s:s, s:I, s:s, s:s++, s:O, s:O}", "cluster", a->cluster, "node", a->sender,
		"time", (json_int_t)a->time, "title", subject, "text", subject, "\n", body, "new", a->new, "cleared", a->cleared);
	const char *token = clu_node_attr(hook, "token");
	struct clu_buf data = CLU_BUF_INIT;
	int r = alert_dump(request, &data);

	/* With no redirection allowed, one counts as a failure. */
	*ret = (struct alert_command){ .argv = { CURL, "--proto", "=http,https", "-L", "--max-redirs", "0", "-o", "/dev/null",
					       "-H", "Content-Type: application/json", "-K", "-" } };
	write_option("url", "", or_else(clu_node_attr(hook, "url"), ""), &ret->input);
	if (token)
		write_option("header", "Authorization: Bearer ", token, &ret->input);
	write_option("data-raw", "", clu_buf_text(&data), &ret->input);
	clu_buf_free(&data);
	json_decref(request);
	return r;
}

int alert_command(const struct clu_node *to, const struct alert *alert, struct alert_command *ret)
{
	struct clu_buf subject = CLU_BUF_INIT, body = CLU_BUF_INIT;
	int r = 0;

	write_subject(alert, &subject);
	write_body(alert, &body);
	if (is_mail(to))
		make_mail(to, alert, clu_buf_text(&subject), clu_buf_text(&body), ret);
	else
		r = make_webhook(to, alert, clu_buf_text(&subject), clu_buf_text(&body), ret);
	r = r || subject.error || body.error ? -ENOMEM : ret->input.error;
	clu_buf_free(&subject);
	clu_buf_free(&body);
	return r;
}
