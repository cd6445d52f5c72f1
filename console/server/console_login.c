/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passwords and roles: PAM, and the groups of the account. */
#include "config.h"

#include <grp.h>
#include <pwd.h>
#include <security/pam_appl.h>
#include <shadow.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "console_gate.h"
#include "console_verbs.h"

#define MAX_GROUPS 4096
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

static int converse(int n, const struct pam_message **messages, struct pam_response **ret, void *password)
{
	*ret = calloc((size_t)n, sizeof(**ret));
	if (!*ret)
		return PAM_BUF_ERR;
	for (int i = 0; i < n; i++)
		if (messages[i]->msg_style == PAM_PROMPT_ECHO_OFF)
			(*ret)[i].resp = strdup(password);
	return PAM_SUCCESS;
}

struct console_answer console_login(const struct console_call *c)
{
	struct pam_conv conversation = { converse, (void *)console_string(c->arguments, "password") };
	struct console_call named = *c;
	enum console_role role;
	pam_handle_t *pam = NULL;
	int r = pam_start("hawser-console", c->user, &conversation, &pam);

	if (r == PAM_SUCCESS)
		r = pam_set_item(pam, PAM_RHOST, c->address);
	if (r == PAM_SUCCESS)
		r = pam_authenticate(pam, PAM_DISALLOW_NULL_AUTHTOK);
	if (r == PAM_SUCCESS)
		r = pam_acct_mgmt(pam, PAM_DISALLOW_NULL_AUTHTOK);
	role = r == PAM_SUCCESS ? console_role_of(c->user) : CONSOLE_NOBODY;
	/* A name that is no account may be a password in the wrong field. */
	named.user = getpwnam(c->user) ? c->user : "(unknown)";
	if (c->verb == CONSOLE_LOGIN || !role)
		console_audit(&named, "login", "", role ? "ok" : r == PAM_SUCCESS ? "locked, or in no group of the console"
										  : pam_strerror(pam, r));
	pam_end(pam, r);
	if (role)
		return console_ok(json_integer(role));
	return console_error(401, "The login failed. It needs the password of a valid account in one of the groups "
				  "hawser-viewer, hawser-operator and haclient.");
}
