/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* FNV-1a. It tells texts apart, and does not resist an attacker. Values are stored and sent, so they must never change. */
#ifndef CLU_HASH_H
#define CLU_HASH_H

#include <stddef.h>
#include <stdint.h>

#define CLU_FNV32_BASIS UINT32_C(0x811c9dc5)
#define CLU_FNV64_BASIS UINT64_C(0xcbf29ce484222325)

/* hash: the basis, or the result for the preceding bytes. */
static inline uint32_t clu_fnv32(uint32_t hash, const void *data, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const uint8_t *)data)[i]) * UINT32_C(0x01000193);
	return hash;
}

static inline uint64_t clu_fnv64(uint64_t hash, const void *data, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const uint8_t *)data)[i]) * UINT64_C(0x100000001b3);
	return hash;
}

#endif
