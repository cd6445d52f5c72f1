/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * What fence_node writes to its standard output for libfence: a record for each device, then one with the result.
 * The two are in separate packages, so the layout is fixed. A variable asks for the records: an earlier fence_node would
 * refuse an option, and fence nobody.
 */
#ifndef FENCE_RECORD_H
#define FENCE_RECORD_H

#include <stdint.h>

#define FENCE_RECORDS_VARIABLE "HAWSER_FENCE_RECORDS"

enum fence_record_kind {
	FENCE_RECORD_DEVICE = 1,
	FENCE_RECORD_RESULT,
};

struct fence_record {
	int32_t kind;
	int32_t code; /* of a device: FE_...; of the result: the exit code */
	int32_t all_off; /* of the result of a status */
	int32_t method, device; /* from 0 */
	char agent[256], args[4096]; /* without secrets */
};

#endif
