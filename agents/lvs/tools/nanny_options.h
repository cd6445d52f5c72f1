/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command line of Piranha's nanny. */
#ifndef NANNY_OPTIONS_H
#define NANNY_OPTIONS_H

#include "lvs_conf.h"

#define NANNY_GO_ON (-1)

struct nanny_options {
	struct lvs_addr server, vip;
	unsigned port, real_port, fwmark, weight, scale;
	struct lvs_check_spec check, load; /* load.program: "" = none */
	const char *ipvsadm;
	char method; /* m, g or i, as ipvsadm's option */
	bool fos, quiesce, suppress, norun, verbose, nodaemon, nofork, test_start;
};

/* NANNY_GO_ON, or the exit code after help, version or an error was printed. */
int nanny_options_read(int argc, char **argv, struct nanny_options *ret);

#endif
