/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clu_ipc_access.h"

#include <grp.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static const struct {
	const char *group;
	enum clu_role effective, listed;
} groups[] = {
	{ CLU_GROUP_ADMIN, CLU_ROLE_ADMIN, CLU_ROLE_VIEWER },
	{ CLU_GROUP_OPERATOR, CLU_ROLE_OPERATOR, CLU_ROLE_OPERATOR },
	{ CLU_GROUP_VIEWER, CLU_ROLE_VIEWER, CLU_ROLE_VIEWER },
};

/* user: NULL when the file of users does not know the uid. */
static enum clu_role role_in(const struct group *g, const struct passwd *user, gid_t gid)
{
	bool listed = user && user->pw_gid == g->gr_gid;

	for (char **m = g->gr_mem; user && *m && !listed; m++)
		listed = !strcmp(*m, user->pw_name);
	for (unsigned i = 0; i < sizeof(groups) / sizeof(groups[0]); i++)
		if (!strcmp(g->gr_name, groups[i].group) && (listed || gid == g->gr_gid))
			return gid == g->gr_gid ? groups[i].effective : groups[i].listed;
	return CLU_ROLE_NONE;
}

enum clu_role clu_ipc_role(const char *passwd_file, const char *group_file, uid_t uid, gid_t gid)
{
	FILE *all_groups = fopen(group_file, "re"), *users = fopen(passwd_file, "re");
	enum clu_role best = CLU_ROLE_NONE;
	char gbuf[65536], pbuf[4096];
	struct passwd pw, *p = NULL;
	struct group gr, *g;

	while (users && !fgetpwent_r(users, &pw, pbuf, sizeof(pbuf), &p) && p->pw_uid != uid)
		p = NULL;
	while (all_groups && !fgetgrent_r(all_groups, &gr, gbuf, sizeof(gbuf), &g)) {
		enum clu_role role = role_in(g, p, gid);

		best = role > best ? role : best;
	}
	if (all_groups)
		fclose(all_groups);
	if (users)
		fclose(users);
	return best;
}
