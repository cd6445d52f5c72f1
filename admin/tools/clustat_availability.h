/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clustat --availability and --resources. */
#ifndef CLUSTAT_AVAILABILITY_H
#define CLUSTAT_AVAILABILITY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "rgmanager.pb-c.h"

void clustat_availability_print(FILE *f, const Hawser__RgAnswer *a, bool json);
void clustat_resources_print(FILE *f, const Hawser__RgAnswer *a, bool json);

#endif
