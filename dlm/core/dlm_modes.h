/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Lock modes, the flags of a lock call, and the tables over them. The numbers are those of libdlm.h. */
#ifndef DLM_MODES_H
#define DLM_MODES_H

#include <stdbool.h>
#include <stdint.h>

enum dlm_mode {
	DLM_IV = -1, /* none */
	DLM_NL, /* null */
	DLM_CR, /* concurrent read */
	DLM_CW, /* concurrent write */
	DLM_PR, /* protected read */
	DLM_PW, /* protected write */
	DLM_EX, /* exclusive */
	DLM_NMODES
};

#define DLM_F_NOQUEUE 0x00000001u
#define DLM_F_CANCEL 0x00000002u
#define DLM_F_CONVERT 0x00000004u
#define DLM_F_VALBLK 0x00000008u
#define DLM_F_QUECVT 0x00000010u
#define DLM_F_IVVALBLK 0x00000020u
#define DLM_F_CONVDEADLK 0x00000040u
#define DLM_F_PERSISTENT 0x00000080u
#define DLM_F_NODLCKWT 0x00000100u
#define DLM_F_NODLCKBLK 0x00000200u
#define DLM_F_EXPEDITE 0x00000400u
#define DLM_F_NOQUEUEBAST 0x00000800u
#define DLM_F_HEADQUE 0x00001000u
#define DLM_F_NOORDER 0x00002000u
#define DLM_F_ORPHAN 0x00004000u
#define DLM_F_ALTPR 0x00008000u
#define DLM_F_ALTCW 0x00010000u
#define DLM_F_FORCEUNLOCK 0x00020000u
#define DLM_F_TIMEOUT 0x00040000u
#define DLM_F_ALL 0x0007ffffu

/* What comes back beside a status. */
#define DLM_S_DEMOTED 0x01u /* the granted mode was lowered to NL before the conversion was done */
#define DLM_S_VALNOTVALID 0x02u /* the value block's content is not valid */
#define DLM_S_ALTMODE 0x04u /* granted in the alternative mode */

/* Statuses that are no errno. */
#define DLM_ECANCEL 0x10001
#define DLM_EUNLOCK 0x10002

#define DLM_LVB_LEN 32
#define DLM_NAME_MAX 64 /* of a resource, and of a lock space */

/* May one lock be granted `asked` while another one holds `held`? IV agrees with everything. */
bool dlm_compatible(int held, int asked);

/* PR <-> CW: neither up nor down. */
static inline bool dlm_is_middle(int from, int to)
{
	return (from == DLM_PR && to == DLM_CW) || (from == DLM_CW && to == DLM_PR);
}

/* Every lock that allows `to` beside it allows `from` too, so it is granted without asking. */
static inline bool dlm_is_down(int from, int to)
{
	return to < from && !dlm_is_middle(from, to);
}

/* The mode that ALTPR or ALTCW accepts in place of `asked`; IV: none. */
static inline int dlm_alternative(uint32_t flags, int asked)
{
	if (flags & DLM_F_ALTPR && asked != DLM_PR)
		return DLM_PR;
	return flags & DLM_F_ALTCW && asked != DLM_CW ? DLM_CW : DLM_IV;
}

/* What becomes of the value block when a lock goes from one mode to another. */
enum dlm_lvb_move {
	DLM_LVB_NONE,
	DLM_LVB_READ,
	DLM_LVB_WRITE
};
enum dlm_lvb_move dlm_lvb_move(int from, int to);

/*
 * Whether a lock call makes sense by itself. 0 or -EINVAL. from: the granted mode of the lock that is converted, IV when
 * it is not known here.
 */
int dlm_check_lock_flags(uint32_t flags, int mode, int from);
int dlm_check_unlock_flags(uint32_t flags);

/* "NL", "CR", ..., "IV", and "??" for a number that is none. */
const char *dlm_mode_name(int mode);

#endif
