/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_remedy.h"

#include <string.h>

static const struct {
	const char *name, *command;
} verbs[CLU_NVERBS] = {
	[CLU_DO_NOTHING] = { "", "" },
	[CLU_DO_ENABLE] = { "enable", "clusvcadm -e $1" },
	[CLU_DO_DISABLE] = { "disable", "clusvcadm -d $1" },
	[CLU_DO_UNFREEZE] = { "unfreeze", "clusvcadm -U $1" },
	[CLU_DO_CONVALESCE] = { "convalesce", "clusvcadm -c $1" },
	[CLU_DO_RELOCATE] = { "relocate", "clusvcadm -r $1 -m $2" },
	[CLU_DO_PROMOTE] = { "promote", "clusvcadm -e $1 -m NODE --accept-loss" },
	[CLU_DO_UNDRAIN] = { "undrain", "clusvcadm --undrain $1" },
	[CLU_DO_UNLOCK] = { "unlock", "clusvcadm -u" },
	[CLU_DO_END_MAINTENANCE] = { "maintenance-off", "ccs_tool maintenance off" },
	[CLU_DO_CHECK_FENCING] = { "fence-check", "fence_check" },
	[CLU_DO_FENCE] = { "fence", "fence_node $1" },
	[CLU_DO_CONFIRM_OFF] = { "confirm-off", "fence_ack_manual $1" },
	[CLU_DO_JOIN] = { "join", "systemctl start hawser.target" },
	[CLU_DO_EDIT_CONFIG] = { "edit-config", "ccs_tool update" },
	[CLU_DO_ROLL_BACK] = { "roll-back", "ccs_tool rollback" },
	[CLU_DO_ADD_FENCING] = { "add-fencing", "" },
	[CLU_DO_EDIT_FENCING] = { "edit-fencing", "" },
	[CLU_DO_EDIT_ROUTER] = { "edit-router", "" },
	[CLU_DO_COPY_ROUTER_FILE] = { "copy-router-file", "" },
	[CLU_DO_INSTALL] = { "install", "" },
	[CLU_DO_CHECK_NODE] = { "check-node", "cman_tool check" },
	[CLU_DO_READ_LOG] = { "read-log", "" },
	[CLU_DO_READ_FENCE_HISTORY] = { "read-fence-history", "fence_tool history" },
};

const char *clu_verb_name(enum clu_verb verb)
{
	return verbs[verb].name;
}

enum clu_verb clu_verb_by_name(const char *name)
{
	for (enum clu_verb verb = 0; verb < CLU_NVERBS; verb++)
		if (!strcmp(verbs[verb].name, name))
			return verb;
	return CLU_DO_NOTHING;
}

void clu_remedy_add_step(struct clu_remedy *r, enum clu_verb verb, const char *first, const char *second)
{
	if (!r->verb)
		*r = (struct clu_remedy){ r->text, verb, { first, second } };
	for (const char *c = verbs[verb].command; *c; c++) {
		if (*c == '$')
			clu_buf_str(&r->text, *++c == '1' ? first : second);
		else
			clu_buf_append(&r->text, c, 1);
	}
}
