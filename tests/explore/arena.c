/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "arena.h"

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define UNIT 16u /* blocks are multiples of it; the first unit of a block holds its size */
#define UNITS 16384u
#define CLASSES 256u /* larger blocks are not reused */
#define SCRATCH 8192u /* malloc() of this size is for the list of actions, which is no part of a core's state */

struct unit {
	_Alignas(UNIT) uint16_t size;
	uint16_t next_free;
};

static struct arena {
	uint16_t top, first_free[CLASSES];
	struct unit unit[UNITS];
} arenas[ARENAS];
static struct arena *selected;

void *__real_malloc(size_t size);
void *__real_calloc(size_t n, size_t size);
void *__real_realloc(void *p, size_t size);
void __real_free(void *p);
ProtobufCMessage *__real_protobuf_c_message_unpack(
	const ProtobufCMessageDescriptor *type, ProtobufCAllocator *a, size_t len, const uint8_t *data);
void __real_protobuf_c_message_free_unpacked(ProtobufCMessage *m, ProtobufCAllocator *a);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_realloc(void *p, size_t size);
void __wrap_free(void *p);
ProtobufCMessage *__wrap_protobuf_c_message_unpack(
	const ProtobufCMessageDescriptor *type, ProtobufCAllocator *a, size_t len, const uint8_t *data);
void __wrap_protobuf_c_message_free_unpacked(ProtobufCMessage *m, ProtobufCAllocator *a);

void arena_select(int arena)
{
	selected = arena < 0 ? NULL : &arenas[arena];
}

void *arena_bytes(int arena, size_t *ret_len)
{
	*ret_len = offsetof(struct arena, unit) + (arenas[arena].top + 1u) * UNIT;
	return &arenas[arena];
}

static struct arena *arena_of(const void *p)
{
	uintptr_t offset = (uintptr_t)p - (uintptr_t)arenas;

	return offset < sizeof(arenas) ? &arenas[offset / sizeof(arenas[0])] : NULL;
}

static void *take(struct arena *a, size_t bytes)
{
	size_t size = 1 + (bytes + UNIT - 1) / UNIT, at = size < CLASSES ? a->first_free[size] : 0;

	if (at) {
		a->first_free[size] = a->unit[at].next_free;
	} else {
		at = a->top + 1u; /* unit 0 ends the free lists */
		if (at + size > UNITS)
			abort();
		a->top = (uint16_t)(a->top + size);
	}
	a->unit[at].size = (uint16_t)size;
	return &a->unit[at + 1];
}

void *__wrap_malloc(size_t size)
{
	return selected && size < SCRATCH ? take(selected, size) : __real_malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
	return selected ? memset(take(selected, n * size), 0, n * size) : __real_calloc(n, size);
}

void __wrap_free(void *p)
{
	struct arena *a = arena_of(p);
	struct unit *u = a ? (struct unit *)p - 1 : NULL;

	if (!a) {
		__real_free(p);
	} else if (u->size < CLASSES) {
		memset(p, 0xdb, (u->size - 1u) * UNIT); /* a use after free shows */
		u->next_free = a->first_free[u->size];
		a->first_free[u->size] = (uint16_t)(u - a->unit);
	}
}

void *__wrap_realloc(void *p, size_t size)
{
	struct arena *a = p ? arena_of(p) : selected;
	size_t had = a && p ? (((struct unit *)p)[-1].size - 1u) * UNIT : 0;
	void *more;

	if (!a)
		return __real_realloc(p, size);
	more = take(a, size);
	if (p)
		memcpy(more, p, had < size ? had : size);
	__wrap_free(p);
	return more;
}

/* protobuf-c is a shared library, so --wrap does not reach its own calls of malloc. */
static void *protobuf_alloc(void *ctx, size_t size)
{
	return __wrap_malloc(size);
}

static void protobuf_free(void *ctx, void *p)
{
	__wrap_free(p);
}

static ProtobufCAllocator allocator = { protobuf_alloc, protobuf_free, NULL };

ProtobufCMessage *__wrap_protobuf_c_message_unpack(
	const ProtobufCMessageDescriptor *type, ProtobufCAllocator *a, size_t len, const uint8_t *data)
{
	return __real_protobuf_c_message_unpack(type, &allocator, len, data);
}

void __wrap_protobuf_c_message_free_unpacked(ProtobufCMessage *m, ProtobufCAllocator *a)
{
	__real_protobuf_c_message_free_unpacked(m, &allocator);
}
