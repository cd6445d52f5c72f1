/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For LD_PRELOAD: once connected to corosync, a daemon makes /run/connected, awaits /run/request, and makes /run/released. */
#include <corosync/cpg.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

cs_error_t cpg_model_initialize(cpg_handle_t *handle, cpg_model_t model, cpg_model_data_t *data, void *context)
{
	__typeof__(cpg_model_initialize) *real = dlsym(RTLD_NEXT, "cpg_model_initialize");
	const cs_error_t e = real(handle, model, data, context);

	close(creat("/run/connected", 0644));
	while (access("/run/request", F_OK) != 0)
		(void)poll(NULL, 0, 20);
	close(creat("/run/released", 0644));
	return e;
}
