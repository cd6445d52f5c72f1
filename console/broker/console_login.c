/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passwords and roles: PAM, and the groups of the account. */
#include "config.h"

#include <grp.h>
#include <pwd.h>
#include <security/pam_appl.h>
#include <shadow.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "clu_table.h"
#include "console_gate.h"
#include "console_verbs.h"

#define MAX_GROUPS 4096
#define MAX_QUESTIONS 16
#define MAX_MESSAGES 2048 /* bytes */
#define DAY_S 86400

/* "usermod -L" puts "!" before the hash. An account without a hash, which logs in by other means, is not locked. */
static bool is_locked(const char *user)
{
	const struct spwd *sp = getspnam(user);

	return sp && ((sp->sp_pwdp && sp->sp_pwdp[0] == '!' && strchr(sp->sp_pwdp, '$')) ||
			     (sp->sp_expire > 0 && time(NULL) / DAY_S >= sp->sp_expire));
}

enum console_role console_role_of(const char *user)
{
	static gid_t groups[MAX_GROUPS];
	const struct passwd *pw = getpwnam(user);
	int n = MAX_GROUPS;

	if (!pw || getgrouplist(user, pw->pw_gid, groups, &n) < 0 || is_locked(user))
		return CONSOLE_NOBODY;
	for (enum console_role role = CONSOLE_ADMIN; role > CONSOLE_NOBODY; role--) {
		const struct group *g = getgrnam(console_role_group(role));

		for (int i = 0; g && i < n; i++)
			if (groups[i] == g->gr_gid)
				return role;
	}
	return CONSOLE_NOBODY;
}

struct conversation {
	const char *password;
	bool interactive; /* the client can answer questions; else each hidden prompt gets the password */
	bool password_used;
	unsigned questions;
	struct clu_buf messages; /* of PAM, since the last question */
};

/* NULL: there is no answer. */
static char *answer_prompt(struct conversation *c, const char *prompt, bool hidden)
{
	json_t *reply;
	char *answer;

	if (hidden && (!c->password_used || !c->interactive)) {
		c->password_used = true;
		return strdup(c->password);
	}
	if (!c->interactive || ++c->questions > MAX_QUESTIONS)
		return NULL;
	reply = console_job_ask(json_pack("{s:o, s:b, s:o}", "prompt", clu_json_text(prompt), "hidden", hidden, "message",
		clu_json_text(clu_buf_text(&c->messages))));
	clu_buf_free(&c->messages);
	answer = reply ? strdup(console_string(reply, "answer")) : NULL;
	json_decref(reply);
	return answer;
}

static int converse(int n, const struct pam_message **messages, struct pam_response **ret, void *ctx)
{
	struct pam_response *responses = calloc((size_t)n, sizeof(*responses));
	struct conversation *c = ctx;

	if (!responses)
		return PAM_BUF_ERR;
	for (int i = 0; i < n; i++) {
		const char *text = messages[i]->msg ? messages[i]->msg : "";
		int style = messages[i]->msg_style;

		if (style != PAM_PROMPT_ECHO_OFF && style != PAM_PROMPT_ECHO_ON) {
			if (c->messages.len < MAX_MESSAGES)
				clu_buf_printf(&c->messages, "%s%.*s", c->messages.len ? " " : "", MAX_MESSAGES, text);
			continue;
		}
		responses[i].resp = answer_prompt(c, text, style == PAM_PROMPT_ECHO_OFF);
		if (!responses[i].resp) {
			while (i--)
				free(responses[i].resp);
			free(responses);
			return PAM_CONV_ERR;
		}
	}
	*ret = responses;
	return PAM_SUCCESS;
}

/* A module may map the name that was typed to another account. "": none that a session can hold. */
static void read_user(const pam_handle_t *pam, char ret[CONSOLE_USER_SIZE])
{
	const void *name = NULL;

	if (pam_get_item(pam, PAM_USER, &name) != PAM_SUCCESS || !name ||
		snprintf(ret, CONSOLE_USER_SIZE, "%s", (const char *)name) >= CONSOLE_USER_SIZE)
		*ret = 0;
}

struct console_answer console_login(const struct console_call *c)
{
	struct conversation talk = { .password = console_string(c->arguments, "password"),
		.interactive = c->verb == CONSOLE_LOGIN && json_is_true(json_object_get(c->arguments, "interactive")) };
	const struct pam_conv conversation = { converse, &talk };
	struct console_call named = *c;
	char user[CONSOLE_USER_SIZE] = "";
	enum console_role role;
	pam_handle_t *pam = NULL;
	int r = pam_start("hawser-console", c->user, &conversation, &pam);
	bool expired = false;

	if (r == PAM_SUCCESS)
		r = pam_set_item(pam, PAM_RHOST, c->address);
	if (r == PAM_SUCCESS)
		r = pam_authenticate(pam, PAM_DISALLOW_NULL_AUTHTOK);
	if (r == PAM_SUCCESS) {
		r = pam_acct_mgmt(pam, PAM_DISALLOW_NULL_AUTHTOK);
		read_user(pam, user);
		expired = r == PAM_NEW_AUTHTOK_REQD && console_role_of(user);
	}
	talk.password_used = true;
	if (expired && talk.interactive)
		r = pam_chauthtok(pam, PAM_CHANGE_EXPIRED_AUTHTOK);
	role = r == PAM_SUCCESS ? console_role_of(user) : CONSOLE_NOBODY;
	named.user = *user ? user : c->user;
	/* A name that is no account may be a password in the wrong field. */
	if (!getpwnam(named.user))
		named.user = "(unknown)";
	if (c->verb == CONSOLE_LOGIN || !role)
		console_audit(&named, "login", "", role ? "ok" : r == PAM_SUCCESS ? "locked, or in no group of the console"
										  : pam_strerror(pam, r));
	pam_end(pam, r);
	if (role)
		return console_ok(json_pack("{s:s, s:i}", "user", user, "role", (int)role));
	if (expired)
		return console_error(401, "Your password has expired, and was not changed. Log in on the page to change it. %s",
			clu_buf_text(&talk.messages));
	return console_error(401, "The login failed. It needs the password of a valid account in one of the groups "
				  "hawser-viewer, hawser-operator and haclient.");
}
