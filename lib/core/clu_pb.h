/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Builds a packed protobuf message piece by piece. Fields may come in any order, and a repeated field grows with each
 * occurrence. So a list needs no array: each element is appended while its text is still valid.
 */
#ifndef CLU_PB_H
#define CLU_PB_H

#include <protobuf-c/protobuf-c.h>
#include <string.h>

#include "clu_buf.h"

/* CLU_PB_FIELD(rg_snapshot, services) */
#define CLU_PB_FIELD(type, name) protobuf_c_message_descriptor_get_field_by_name(&hawser__##type##__descriptor, #name)

/* Appends all fields of m. */
static inline void clu_pb_pack(struct clu_buf *b, const ProtobufCMessage *m)
{
	void *room = clu_buf_grow(b, protobuf_c_message_get_packed_size(m));

	if (room)
		protobuf_c_message_pack(m, room);
}

static inline void clu_pb_varint(struct clu_buf *b, uint64_t value)
{
	uint8_t bytes[10];
	size_t n = 0;

	for (; value >= 0x80; value >>= 7)
		bytes[n++] = (uint8_t)(value | 0x80);
	bytes[n++] = (uint8_t)value;
	clu_buf_append(b, bytes, n);
}

static inline void clu_pb_head(struct clu_buf *b, const ProtobufCFieldDescriptor *field, size_t len)
{
	clu_pb_varint(b, field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
	clu_pb_varint(b, len);
}

/* Appends a field whose type is a message: item, with the packed fields of `more`. Frees `more`, which may be NULL. */
static inline void clu_pb_add(struct clu_buf *b, const ProtobufCFieldDescriptor *field, const ProtobufCMessage *item,
	struct clu_buf *more)
{
	clu_pb_head(b, field, protobuf_c_message_get_packed_size(item) + (more ? more->len : 0));
	clu_pb_pack(b, item);
	if (!more)
		return;
	clu_buf_append(b, more->data, more->len);
	b->error = b->error ? b->error : more->error;
	clu_buf_free(more);
}

static inline void clu_pb_add_text(struct clu_buf *b, const ProtobufCFieldDescriptor *field, const char *text)
{
	clu_pb_head(b, field, strlen(text));
	clu_buf_str(b, text);
}

#endif
