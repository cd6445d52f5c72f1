/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The units that systemd must not start at boot, because they belong to a service that this node may run. */
#ifndef BOOT_UNITS_H
#define BOOT_UNITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BOOT_NAME_MAX 272
#define BOOT_EARLY "/run/systemd/generator.early"
#define BOOT_MARK "hawser-generator.ran" /* in that folder, if Hawser is enabled */
#define BOOT_GUARD "50-hawser-guard.conf" /* a drop-in there */

struct boot_unit {
	char name[BOOT_NAME_MAX];
	char guard[BOOT_NAME_MAX]; /* the unit may start only while a service's disk is mounted on this folder; "": always */
};

/* A service's disk that this machine's own configuration can mount. */
struct boot_disk {
	char source[BOOT_NAME_MAX]; /* the first field of its line in fstab, or the file of its mount unit */
	char folder[BOOT_NAME_MAX]; /* where that mounts it */
	char cluster[BOOT_NAME_MAX];
	bool is_former; /* it was found without a service, and not mounted: only the operator ends its hold */
};

struct boot_units {
	struct boot_unit *list;
	size_t n;
	struct boot_disk *disks;
	size_t n_disks, n_configured; /* the first ones come from cluster.conf */
	char cluster[BOOT_NAME_MAX]; /* of cluster.conf */
	uint64_t version;
	char in_fstab[BOOT_NAME_MAX]; /* the first mount point for which fstab has a service's disk; "": none */
	int error;
};

extern const char *const boot_targets[]; /* that every boot reaches; ends with NULL. A site's own target may be a resource */

bool boot_holds_units(void); /* Hawser was enabled at the generator's last run */
int boot_units_read(struct boot_units *ret); /* from cluster.conf. 0 or a negative errno; the caller frees them anyway */
int boot_units_read_all(struct boot_units *ret); /* also those of services that this node may not run */
void boot_units_free(struct boot_units *units);
void boot_units_add(struct boot_units *units, const char name[BOOT_NAME_MAX], const char *guard);
/* Adds the mounts of a disk that was found earlier: any on its folder, and any of its source. */
void boot_units_add_disk(struct boot_units *units, const struct boot_disk *disk);
bool boot_units_has(const struct boot_units *units, const char *name);
bool boot_units_guard(const struct boot_units *units, const char *name);

/* With its suffix, and not an alias. false: the text names no unit. */
bool boot_unit_name(const char *written, char ret[BOOT_NAME_MAX]);
bool boot_mount_unit(const char *folder, const char *suffix, char ret[BOOT_NAME_MAX]);
/* NAME.service for NAME@INSTANCE.service: Debian's packages start their instances by it. false: it is no instance. */
bool boot_umbrella(const char *unit, char ret[BOOT_NAME_MAX]);
/* kind: "wants" or "requires". Links that generators make count only with `generated`. */
bool boot_has_link(const char *parent, const char *kind, const char *unit, bool generated);

#endif
