/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A PAM module for the console's tests: it asks for the code 246810, and then maps the user to "viewer". */
#include <security/pam_ext.h>
#include <security/pam_modules.h>
#include <stdlib.h>
#include <string.h>

int pam_sm_authenticate(pam_handle_t *pam, int flags, int argc, const char **argv)
{
	char *code = NULL;
	int r = pam_prompt(pam, PAM_PROMPT_ECHO_OFF, &code, "Code: ");

	if (r == PAM_SUCCESS)
		r = code && !strcmp(code, "246810") ? pam_set_item(pam, PAM_USER, "viewer") : PAM_AUTH_ERR;
	free(code);
	return r;
}
