/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser-unit-start idle_corosync | pid_file | result | peer SECONDS | clients UNIT... | dlm | lvmlockd | lock_spaces */
#include "config.h"

#include "unit_steps.h"

int main(int argc, char **argv)
{
	unsigned seconds;

	unit_host_init();
	if (argc == 2 && !strcmp(argv[1], "idle_corosync"))
		return !unit_stop_idle_corosync();
	if (argc == 2 && !strcmp(argv[1], "pid_file"))
		return !unit_restore_pid_file();
	if (argc == 2 && !strcmp(argv[1], "result"))
		return !unit_have_all_started();
	if (argc == 3 && !strcmp(argv[1], "peer"))
		return unit_seconds(argv[2], &seconds) ? !unit_await_peer(seconds) : 2;
	if (argc >= 3 && !strcmp(argv[1], "clients"))
		return !unit_start_clients((const char *const *)argv + 2);
	if (argc == 2 && !strcmp(argv[1], "dlm"))
		return !unit_admit_dlm();
	if (argc == 2 && !strcmp(argv[1], "lvmlockd"))
		return !unit_prepare_lvmlockd();
	if (argc == 2 && !strcmp(argv[1], "lock_spaces"))
		return !unit_start_lock_spaces();
	fputs("hawser-unit-start: only systemd's units run this program; use: systemctl start hawser.target\n", stderr);
	return 2;
}
