/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-boot-disks save: writes the record of boot_record.h from cluster.conf, before ccsd starts and after it has stopped.
 * hawser-boot-disks check: fails if a boot without hawser-generator could mount a recorded disk. The packages ask before their removal.
 */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "boot_record.h"

/* Without a readable cluster.conf the earlier record stays. ccsd reports the file's faults. */
static int save(void)
{
	struct boot_units units;
	int r = boot_units_read(&units) < 0 ? 0 : boot_record_write(&units);

	boot_units_free(&units);
	if (r < 0)
		fprintf(stderr, "hawser: " BOOT_RECORD " cannot be written (%s), so a boot without hawser.target may mount the "
				"services' disks: take them out of /etc/fstab\n",
			strerror(-r));
	return r < 0;
}

static int check(void)
{
	struct boot_units units;
	int r = boot_record_read(&units);
	const bool has_disks = units.n_disks;

	if (r < 0)
		fprintf(stderr, "hawser: " BOOT_RECORD " cannot be read (%s): correct or remove it\n", strerror(-r));
	for (size_t i = 0; i < units.n_disks; i++)
		fprintf(stderr, "hawser: this machine can mount %s by %s, which is the disk of a cluster's service\n",
			units.disks[i].folder, units.disks[i].source);
	if (has_disks)
		fputs("hawser: the package stays, since only it keeps a boot from a second mount, which destroys data. Take these disks "
		      "out of /etc/fstab, or remove their mount units. If no other machine uses them: rm " BOOT_RECORD "\n",
			stderr);
	boot_units_free(&units);
	return r < 0 || has_disks;
}

int main(int argc, char **argv)
{
	if (argc == 2 && !strcmp(argv[1], "save"))
		return save();
	if (argc == 2 && !strcmp(argv[1], "check"))
		return check();
	fputs("hawser-boot-disks: only Hawser's units and packages run this program, with save or check\n", stderr);
	return 2;
}
