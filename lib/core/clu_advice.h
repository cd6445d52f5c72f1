/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Remedies that several programs give. */
#ifndef CLU_ADVICE_H
#define CLU_ADVICE_H

/* cman.service cannot start while a corosync runs that was started by hand. */
#define CLU_ADVICE_JOIN "\"systemctl start hawser.target\" (without systemd: \"cman_tool join\")"

#endif
