/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_feature.h"

static const uint32_t feature_since[RG_NFEATURES] = {
	[RG_F_ANSWERS] = 8,
	[RG_F_RESTARTS] = 8,
	[RG_F_ONLY_COPY] = 8,
	[RG_F_LOST_ARE_OFF] = 8,
	[RG_F_LEDGER] = 8,
	[RG_F_CAPACITY] = 8,
	[RG_F_CHECK_FENCES] = 8,
	[RG_F_LEADERS_RETURN] = 8,
	[RG_F_LOCAL_INSTANCES] = 8,
};

uint32_t rg_feature_since(enum rg_feature f)
{
	return feature_since[f];
}
