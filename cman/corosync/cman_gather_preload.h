/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A forced gather that takes effect only in the state that its caller has read (doc/corosync.md 16):
 *
 * 1. Read CMAN_GATHER_MARK_KEY. It exists only where the library is loaded and corosync has CMAN_GATHER_KEY.
 * 2. Read corosync's state.
 * 3. Set CMAN_GATHER_GUARDED_KEY to "yes". That sets CMAN_GATHER_KEY, unless the state may have changed since step 1.
 * 4. Delete CMAN_GATHER_GUARDED_KEY. It exists only if step 3 was refused.
 *
 * A running corosync keeps its library through an upgrade of the package, so later releases must keep this protocol.
 */
#ifndef CMAN_GATHER_PRELOAD_H
#define CMAN_GATHER_PRELOAD_H

#define CMAN_GATHER_KEY "runtime.force_gather"
#define CMAN_GATHER_MARK_KEY "hawser.gather_mark"
#define CMAN_GATHER_GUARDED_KEY "hawser.force_gather"
#define CMAN_GATHER_MARK_MS 100 /* an older mark is void */

#endif
