/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of the state that are not the output of one tool. Each runs in a job (console_job.h). */
#ifndef CONSOLE_PARTS_H
#define CONSOLE_PARTS_H

#include "console_job.h"

struct console_answer console_read_daemons(void);
struct console_answer console_read_links(void);
struct console_answer console_read_routers(void);
struct console_answer console_read_cluster(void);
/* {"configured": whether cluster.conf has a quorum disk} */
struct console_answer console_read_qdisk(void);

#endif
