/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The messages of the group. */
#ifndef RG_MESSAGE_H
#define RG_MESSAGE_H

#include "rg_cluster.h"
#include "rgmanager.pb-c.h"

enum rg_msg_kind {
	RG_M_CONF, /* a committed cluster.conf */
	RG_M_READY, /* the sender has stopped everything once and takes part */
	RG_M_QUORUM, /* quorate or not, for the view with this number */
	RG_M_FENCED, /* what fenced says about a node */
	RG_M_OP, /* an admin request */
	RG_M_RESULT, /* an operation of the owner has ended (code: enum rg_outcome) */
	RG_M_LEAVING, /* the sender shuts down */
	RG_M_GO, /* do not wait longer for members that are not ready */
	RG_M_INITED, /* the sender has stopped a newly configured service once, or could not (failed) */
	RG_M_LEFT, /* what the sender's disk says that others have left running (rg_ledger_file.c) */
	RG_M_KEPT, /* what this node leaves running stands on the sender's disk */
	RG_M_LACKS, /* services that the sender cannot run for want of an agent (rg_lack.c) */
	RG_M_ALIVE, /* the sender's loop goes round (rg_alive.c) */
	RG_M_LOOKED, /* the sender's answer for its unchecked entry in the ledger (code: enum rg_saw) */
	RG_M_FAILBACK, /* by the owner's clock the failback window of a service is open (rg_failback.c) */
	RG_M_PROBE, /* the sender's verdict of a probe; code: enum rg_probe_code (rg_probe_run.c) */
	RG_M_RETRY, /* what kept the sender from starting the service has changed (rg_retry.c) */
	RG_M_V7_SURVEY, /* RG_M_LOOKED for all services at once (rg_v7_survey.c) */
	RG_M_ELAPSED, /* by the sender's clock the pause of a service is over, or its run is stable (rg_pause.c) */
	RG_M_CLAIMS, /* what the sender may have active by an earlier cluster.conf (rg_claims_report.c) */
	RG_M_APPLIED, /* has each service taken its new definition? The question, or the sender's answer (rg_applied.c) */
	RG_M_PREFLIGHT, /* what the sender lacks for its services; it changes no replicated state (rg_preflight.h) */
	RG_M_SYNC, /* the sender's record or copy of a replicated service (code: enum rg_sync_code) */
	RG_M_ANSWERS, /* what the sender has found for each service (code: enum rg_answers_code) */
	RG_NMSGS
};

enum rg_answers_code {
	RG_ANSWERS_ON, /* the sender makes preflight checks from now on */
	RG_ANSWERS_OFF, /* number: 1 if the sender shuts down */
	RG_ANSWERS_CHECKED, /* all obstacles that a check has found; it began with `version`, and after the round `number` */
	RG_ANSWERS_TRACKED, /* all obstacles of the kind RG_TRACKED */
};

enum rg_probe_code { RG_P_FAILS = 1,
	RG_P_WAVERS = 2,
};

enum rg_saw { RG_SAW_NOTHING,
	RG_SAW_ALL,
	RG_SAW_UNCLEAR };

enum rg_outcome {
	RG_O_STARTED,
	RG_O_START_FAILED,
	RG_O_STOPPED,
	RG_O_STOP_FAILED,
	RG_O_CHECK_FAILED,
	RG_O_PARTIAL,
	RG_O_WHOLE,
	RG_O_CONF_RESTART,
	RG_O_MIGRATED,
	RG_O_MIGRATE_FAILED,
	RG_O_RUN_REFUSED,
	RG_O_REFUSED, /* a resource refuses the new definition; without a reason: not any more */
	RG_O_DEFERRED, /* number: the new value of rg_svc.deferred */
	RG_O_RESTARTING, /* number: the new value of rg_svc.restarting */
	RG_NOUTCOMES
};

#endif
