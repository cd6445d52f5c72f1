/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What tells one disk from another, so that an import never continues on the wrong one. */
#ifndef SERV_IDENTITY_H
#define SERV_IDENTITY_H

#include "gnbd_core.h"
#include "serv_disk.h"

/*
 * Fills disk_id, volume, attachment and boot. A value that the system does not offer stays "".
 * 0, or negative errno: volume stays "" since btrfs has refused to tell it.
 */
int serv_identity(const struct serv_disk *d, struct gnbd_disk_facts *ret);
/* After that: fills lineage and mirror. */
void serv_identity_mirror(const struct serv_disk *d, const struct gnbd_spec *spec, struct gnbd_disk_facts *ret);

/* A digest of the text, as GNBD_ID_MAX hexadecimal digits. */
void serv_identity_digest(const char *text, char ret[GNBD_ID_MAX + 1]);
/* Never 0, and far from overflow. */
uint64_t serv_identity_random(void);
/* The path of a record about the disk in STATE; makes its folder. name stands in for a disk without an id. */
void serv_identity_record(const struct gnbd_disk_facts *facts, const char *name, const char *suffix, char ret[PATH_MAX]);

#endif
