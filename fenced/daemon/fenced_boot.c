/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_boot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static void read_line(const char *path, char *ret, int size)
{
	FILE *f = fopen(path, "re");

	if (!f || !fgets(ret, size, f))
		*ret = '\0';
	if (f)
		fclose(f);
}

/* Containers share the kernel's boot id, so the start time of process 1 is added. Without both, every start counts as a boot. */
uint64_t fenced_boot(void)
{
	char id[64], stat[1024];
	unsigned long long started;
	const char *fields;

	read_line("/proc/sys/kernel/random/boot_id", id, sizeof(id));
	read_line("/proc/1/stat", stat, sizeof(stat));
	fields = strrchr(stat, ')');
	for (int i = 2; fields && i < 22; i++)
		fields = strchr(fields + 1, ' ');
	if (!*id || !fields)
		return (uint64_t)time(NULL);
	started = strtoull(fields, NULL, 10);
	return (strtoull(id, NULL, 16) << 32 ^ started) | UINT64_C(1) << 63;
}
