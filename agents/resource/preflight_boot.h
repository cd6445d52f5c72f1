/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node would start at its next boot, in spite of hawser-generator. */
#ifndef PREFLIGHT_BOOT_H
#define PREFLIGHT_BOOT_H

#include "clu_preflight.h"

void preflight_boot_expect(const char *unit); /* so that one call of systemctl asks for all */

/* With CLU_A_AT_BOOT, detail names the enabled unit that is the cause, if there is one. */
enum clu_answer preflight_boot_unit(const char *unit, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
enum clu_answer preflight_boot_mount(const char *device, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
enum clu_answer preflight_boot_guest(const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

/* Each first brings its list up to date: see boot_former.h and boot_record.h. */
enum clu_answer preflight_former_units(const char *version, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
enum clu_answer preflight_former_disks(const char *version, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
