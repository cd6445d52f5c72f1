/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Registration of a quorum device with corosync.
 *
 * A device is registered only in a working ring that has delivered this node's earlier messages. At other moments a registration
 * can abort corosync or lose the device's name (doc/corosync.md 2).
 * A device that is registered already is exempt: corosync sends nothing for it, and a synchronisation may wait for its poll.
 */
#ifndef CMAN_REGISTER_H
#define CMAN_REGISTER_H

#include <corosync/votequorum.h>

/* As votequorum_qdevice_register(), but CS_ERR_TRY_AGAIN while a ring forms. It waits up to a second for the ring. */
cs_error_t cman_register_device(votequorum_handle_t votes, const char *name);

#endif
