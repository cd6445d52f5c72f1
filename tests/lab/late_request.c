/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For LD_PRELOAD: a daemon that has connected to corosync makes /run/connected. Its first request waits for /run/request. */
#include <corosync/cpg.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

cs_error_t cpg_local_get(cpg_handle_t handle, unsigned int *local_nodeid)
{
	cs_error_t (*real)(cpg_handle_t, unsigned int *) = dlsym(RTLD_NEXT, "cpg_local_get");

	close(creat("/run/connected", 0644));
	while (access("/run/request", F_OK) != 0)
		(void)poll(NULL, 0, 20);
	return real(handle, local_nodeid);
}
