/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Registration of a quorum device with corosync.
 *
 * A registration announces the device before its node. Early in a synchronisation, a new member has not announced itself
 * yet, and the others' corosync aborts on that message (doc/corosync.md 2). So nothing is registered during a synchronisation.
 * A device that is registered already is exempt: corosync sends nothing for it, and the synchronisation may wait for its poll.
 */
#ifndef CMAN_REGISTER_H
#define CMAN_REGISTER_H

#include <corosync/votequorum.h>

/*
 * As votequorum_qdevice_register(), but CS_ERR_TRY_AGAIN during a synchronisation. It blocks while a ring forms.
 * Do not abandon the call: corosync answers on the connection even if that has been closed.
 */
cs_error_t cman_register_device(votequorum_handle_t votes, const char *name);

#endif
