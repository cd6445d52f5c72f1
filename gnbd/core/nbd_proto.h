/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Numbers of the NBD protocol (fixed newstyle handshake, simple and structured replies). All on the wire are big-endian. */
#ifndef NBD_PROTO_H
#define NBD_PROTO_H

#include <stdint.h>

#define NBD_MAGIC 0x4e42444d41474943ull /* "NBDMAGIC" */
#define NBD_OPT_MAGIC 0x49484156454f5054ull /* "IHAVEOPT" */
#define NBD_REP_MAGIC 0x0003e889045565a9ull
#define NBD_REQUEST_MAGIC 0x25609513u
#define NBD_SIMPLE_MAGIC 0x67446698u
#define NBD_CHUNK_MAGIC 0x668e33efu

#define NBD_NAME_MAX 4096u
#define NBD_REQUEST_BYTES 28u
#define NBD_SIMPLE_BYTES 16u
#define NBD_CHUNK_BYTES 20u
#define NBD_OPTION_BYTES 16u
#define NBD_REPLY_BYTES 20u /* header of an answer to an option */
#define NBD_MAX_PAYLOAD (32u * 1024 * 1024)

enum { NBD_FLAG_FIXED_NEWSTYLE = 1,
	NBD_FLAG_NO_ZEROES = 2 };

enum nbd_option {
	NBD_OPT_EXPORT_NAME = 1,
	NBD_OPT_ABORT = 2,
	NBD_OPT_LIST = 3,
	NBD_OPT_STARTTLS = 5,
	NBD_OPT_INFO = 6,
	NBD_OPT_GO = 7,
	NBD_OPT_STRUCTURED_REPLY = 8,
	NBD_OPT_LIST_META_CONTEXT = 9,
	NBD_OPT_SET_META_CONTEXT = 10,
	/* Ours: a GnbdRequest, answered by REP_CONTROL with a GnbdAnswer. Other servers answer ERR_UNSUP. */
	NBD_OPT_CONTROL = 0x474e4244,
};

enum nbd_reply_type {
	NBD_REP_ACK = 1,
	NBD_REP_SERVER = 2,
	NBD_REP_INFO = 3,
	NBD_REP_META_CONTEXT = 4,
	NBD_REP_CONTROL = 0x474e4244,
};

#define NBD_REP_ERROR 0x80000000u
#define NBD_REP_ERR_UNSUP 0x80000001u
#define NBD_REP_ERR_POLICY 0x80000002u
#define NBD_REP_ERR_INVALID 0x80000003u
#define NBD_REP_ERR_TLS_REQD 0x80000005u
#define NBD_REP_ERR_UNKNOWN 0x80000006u
#define NBD_REP_ERR_SHUTDOWN 0x80000007u
#define NBD_REP_ERR_BLOCK_SIZE_REQD 0x80000008u
#define NBD_REP_ERR_TOO_BIG 0x80000009u

enum { NBD_INFO_EXPORT,
	NBD_INFO_NAME,
	NBD_INFO_DESCRIPTION,
	NBD_INFO_BLOCK_SIZE };

/* Transmission flags. */
enum {
	NBD_HAS_FLAGS = 1 << 0,
	NBD_READ_ONLY = 1 << 1,
	NBD_SEND_FLUSH = 1 << 2,
	NBD_SEND_FUA = 1 << 3,
	NBD_ROTATIONAL = 1 << 4,
	NBD_SEND_TRIM = 1 << 5,
	NBD_SEND_WRITE_ZEROES = 1 << 6,
	NBD_SEND_DF = 1 << 7,
	NBD_CAN_MULTI_CONN = 1 << 8,
	NBD_SEND_CACHE = 1 << 10,
	NBD_SEND_FAST_ZERO = 1 << 11,
};

enum nbd_command {
	NBD_READ,
	NBD_WRITE,
	NBD_DISC,
	NBD_FLUSH,
	NBD_TRIM,
	NBD_CACHE,
	NBD_WRITE_ZEROES,
	NBD_BLOCK_STATUS,
	NBD_NCOMMANDS
};

/* Command flags. */
enum { NBD_FUA = 1,
	NBD_NO_HOLE = 2,
	NBD_DF = 4,
	NBD_REQ_ONE = 8,
	NBD_FAST_ZERO = 16 };

enum { NBD_CHUNK_DONE = 1 };
enum {
	NBD_CHUNK_NONE = 0,
	NBD_CHUNK_DATA = 1,
	NBD_CHUNK_STATUS = 5,
	NBD_CHUNK_ERROR = 0x8001,
};

/* base:allocation */
enum { NBD_STATE_HOLE = 1,
	NBD_STATE_ZERO = 2 };
#define NBD_BASE_ALLOCATION "base:allocation"
#define NBD_BASE_ALLOCATION_ID 1u

/* The only error numbers that exist on the wire. */
enum {
	NBD_EPERM = 1,
	NBD_EIO = 5,
	NBD_ENOMEM = 12,
	NBD_EINVAL = 22,
	NBD_ENOSPC = 28,
	NBD_EOVERFLOW = 75,
	NBD_ENOTSUP = 95,
	NBD_ESHUTDOWN = 108
};

/*
 * Ours, for an import that has logged in with a version: a simple reply with this cookie answers no request. It announces
 * that the export is being removed. The import flushes its writes, and ends its connections.
 */
#define NBD_COOKIE_REMOVAL UINT64_MAX

#endif
