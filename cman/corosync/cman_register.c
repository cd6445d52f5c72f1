/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "cman_register.h"

#include <corosync/cpg.h>

cs_error_t cman_register_device(votequorum_handle_t votes, const char *name)
{
	static const struct cpg_name no_group;
	struct votequorum_info info = { 0 };
	cpg_handle_t probe;
	cs_error_t e = votequorum_getinfo(votes, 0, &info);

	if (e != CS_OK)
		return e;
	if (info.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED)
		return votequorum_qdevice_register(votes, name);
	e = cpg_initialize(&probe, NULL);
	if (e != CS_OK)
		return e;
	/* This changes nothing. It gets TRY_AGAIN during a synchronisation, and NOT_EXIST otherwise. */
	e = cpg_leave(probe, &no_group);
	if (e == CS_ERR_NOT_EXIST)
		e = votequorum_qdevice_register(votes, name);
	(void)cpg_finalize(probe);
	return e;
}
