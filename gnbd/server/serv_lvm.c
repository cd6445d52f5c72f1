/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A label in one of the first four sectors lists the metadata areas. Each has a header, then a ring buffer of text. */
#include "config.h"

#include "serv_lvm.h"

#include <endian.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#define SECTOR 512u
#define BLOCK 4096u
#define LABEL_SECTORS 4u
#define LABEL_AREAS 72u /* where its two lists of (offset, size) begin: data areas, then metadata areas; each ends with 0 */
#define TEXT_SECTORS 16u /* the group's own settings come first */

/* The descriptor may have O_DIRECT. */
static bool read_sector(int fd, uint64_t offset, char *ret)
{
	char block[BLOCK] __attribute__((aligned(BLOCK)));

	if (offset % SECTOR || pread(fd, block, BLOCK, (off_t)(offset - offset % BLOCK)) != BLOCK)
		return false;
	memcpy(ret, block + offset % BLOCK, SECTOR);
	return true;
}

static uint64_t number(const char *at)
{
	uint64_t n;

	memcpy(&n, at, sizeof(n));
	return le64toh(n);
}

/* The offset of the first one; 0: there is none. */
static uint64_t metadata_area(int fd)
{
	char label[SECTOR];

	for (uint64_t i = 0; i < LABEL_SECTORS && read_sector(fd, i * SECTOR, label); i++) {
		if (memcmp(label, "LABELONE", 8) || memcmp(label + 24, "LVM2 001", 8))
			continue;
		for (unsigned at = LABEL_AREAS; at + 24 <= SECTOR; at += 16)
			if (!number(label + at))
				return number(label + at + 16);
	}
	return 0;
}

bool serv_lvm_shared(int fd)
{
	const uint64_t area = metadata_area(fd);
	char header[SECTOR], text[TEXT_SECTORS * SECTOR + 1] = "";
	uint64_t area_size, at, length;

	if (!area || !read_sector(fd, area, header) || memcmp(header + 4, " LVM2 x[5A%r0N*>", 16))
		return false;
	area_size = number(header + 32);
	at = number(header + 40);
	length = number(header + 48);
	for (size_t done = 0; done < length && done < sizeof(text) - 1; done += SECTOR) {
		if (!read_sector(fd, area + at, text + done))
			return false;
		at = at + SECTOR < area_size ? at + SECTOR : SECTOR;
	}
	if (length < sizeof(text))
		text[length] = '\0';
	return strstr(text, "\nlock_type = \"dlm\"\n") || strstr(text, "\nlock_type = \"sanlock\"\n");
}
