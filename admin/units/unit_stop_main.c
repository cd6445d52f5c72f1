/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-unit-stop guard NAME | end NAME | target | leftovers
 * "end" is the ExecStop of NAME.service, for a stop that has no guard, or has bypassed it.
 */
#include "config.h"

#include "unit_steps.h"

int main(int argc, char **argv)
{
	const struct unit_daemon *d = argc == 3 ? unit_daemon(argv[2]) : NULL;

	unit_host_init();
	if (d && d->upholder && !strcmp(argv[1], "guard"))
		return !unit_guard(d);
	if (d && !strcmp(argv[1], "end"))
		return !d->end();
	if (argc == 2 && !strcmp(argv[1], "target"))
		return !unit_guard_target();
	if (argc == 2 && !strcmp(argv[1], "leftovers"))
		return !unit_end_leftovers();
	fputs("hawser-unit-stop: only Hawser's units run this program; use: systemctl stop hawser.target\n", stderr);
	return 2;
}
