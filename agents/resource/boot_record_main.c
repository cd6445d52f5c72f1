/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-boot-disks start|stop: writes the record of boot_record.h, before ccsd starts and after it has stopped.
 * The start also lists the units of boot_former.h, since ccsd may replace the cluster.conf by which the node has booted.
 * hawser-boot-disks check: fails if a boot without hawser-generator could mount a recorded disk.
 * The packages ask before their removal.
 */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "boot_former.h"
#include "boot_record.h"

/* Without a readable cluster.conf the earlier record stays. ccsd reports the file's faults. */
static int save(bool ccsd_runs)
{
	struct boot_units units;
	int r = boot_units_read(&units) < 0 ? 0 : boot_record_add(&units) ?
									  : boot_record_write(&units, ccsd_runs);

	boot_units_free(&units);
	if (r < 0)
		fprintf(stderr, "hawser: " BOOT_RECORD " cannot be updated (%s), so a boot without hawser.target may mount the "
				"services' disks: take them out of /etc/fstab\n",
			strerror(-r));
	return r < 0;
}

static int list_units(void)
{
	struct boot_units units = { 0 };
	int r = boot_holds_units() && boot_units_read(&units) == 0 ? boot_former_add(&units) : 0;

	boot_units_free(&units);
	if (r < 0)
		fprintf(stderr, "hawser: the units that this boot held back cannot be listed (%s): check that /etc is writable\n",
			strerror(-r));
	return r < 0;
}

static int check(void)
{
	struct boot_units units = { 0 };
	int r = boot_record_add(&units);
	const bool has_disks = units.n_disks;

	if (r < 0)
		fprintf(stderr, "hawser: " BOOT_RECORD " cannot be read (%s): correct or remove it\n", strerror(-r));
	for (const struct boot_disk *d = units.disks; d < units.disks + units.n_disks; d++)
		fprintf(stderr, "hawser: this machine can mount the disk of a service of the cluster %s on %s: %s\n",
			d->cluster, d->folder, d->source);
	if (has_disks)
		fputs("hawser: the package is not removed. Without it, a boot could mount such a disk while another machine uses it.\n"
		      "hawser: take these disks out of /etc/fstab, or remove their mount units. If no other machine uses them any more:\n"
		      "hawser: systemctl disable --now hawser.target; rm " BOOT_RECORD "; systemctl daemon-reload\n",
			stderr);
	boot_units_free(&units);
	return r < 0 || has_disks;
}

int main(int argc, char **argv)
{
	const char *verb = argc == 2 ? argv[1] : "";

	if (!strcmp(verb, "start"))
		return save(true) | list_units();
	if (!strcmp(verb, "stop"))
		return save(false);
	if (!strcmp(verb, "check"))
		return check();
	fputs("hawser-boot-disks: only Hawser's units and packages run this program, with start, stop or check\n", stderr);
	return 2;
}
