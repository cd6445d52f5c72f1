/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What each fence method said of its node while that node ran. "Off" from a method proves something only if the method has
 * said "on" then. The record as text:
 *
 *   hawser devices 1
 *   METHOD on|off      one line for each method; METHOD is its key, in hexadecimal
 */
#ifndef FENCED_EVIDENCE_H
#define FENCED_EVIDENCE_H

#include "clu_buf.h"
#include "clu_fence_plan.h"

#define FDOM_EVIDENCE_FILE "fenced.devices" /* in the folder of durable state */
#define FDOM_EVIDENCE_BYTES 65536
#define FDOM_MAX_EVIDENCE 256 /* fence methods */
/* Why a method that has called its running node off is not run. */
#define FDOM_FALSE_REBOOT "it was off while the node ran, so its reboot would prove nothing; correct the device, and run fence_check"

enum fdom_said {
	FDOM_SAID_NOTHING,
	FDOM_SAID_ON,
	FDOM_SAID_OFF
};

struct fdom_evidence {
	struct {
		uint64_t key;
		bool on;
		uint64_t heard_ms; /* 0: it comes from the file */
	} methods[FDOM_MAX_EVIDENCE];
	unsigned n;
};

/* m: a method of a plan that fences. */
uint64_t fdom_evidence_key(uint32_t nodeid, const struct fence_method *m); /* 0: it switches no power */
enum fdom_said fdom_evidence_find(const struct fdom_evidence *e, uint32_t nodeid, const struct fence_method *m);
/* The method has said "off", and has a "reboot", which does not tell what it found and may start a foreign machine. */
bool fdom_evidence_bars(const struct fdom_evidence *e, uint32_t nodeid, const struct fence_method *m);
uint64_t fdom_evidence_heard_ms(const struct fdom_evidence *e, uint32_t nodeid, const struct fence_method *m); /* or 0 */
/* The method switches power, and each of its power devices can be asked. */
bool fdom_evidence_is_possible(const struct fence_method *m);
/* Why "already off" from the method proves nothing; NULL: it counts. checked: the node ran where methods are checked. */
const char *fdom_evidence_doubt(enum fdom_said said, const struct fence_method *m, bool checked);
/* Returns whether the record has changed. */
bool fdom_evidence_put(struct fdom_evidence *e, uint64_t key, bool on, uint64_t now_ms);
bool fdom_evidence_load(struct fdom_evidence *e, const char *text); /* false: it is damaged, and e is empty */
void fdom_evidence_text(const struct fdom_evidence *e, struct clu_buf *ret);

#endif
