/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs that run in a job (console_job.h). They may block, and the end of the job frees what they allocate. */
#ifndef CONSOLE_VERBS_H
#define CONSOLE_VERBS_H

#include <limits.h>

#include "console_job.h"
#include "console_routes.h"

struct console_call {
	enum console_verb verb;
	const char *user, *address;
	enum console_role role;
	const json_t *arguments;
};

/* console_login.c. The body of a login that succeeds has "user", as PAM names it, and "role" as a number. */
struct console_answer console_login(const struct console_call *c);
/* CONSOLE_NOBODY also for an account that is locked or has expired. */
enum console_role console_role_of(const char *user);

/* console_audit.c */
void console_audit(const struct console_call *c, const char *action, const char *command, const char *status);
struct console_answer console_audit_list(const struct console_call *c);

/* console_views.c */
struct console_answer console_view(const struct console_call *c);
struct console_answer console_storage(const struct console_call *c);
bool console_daemon_hangs(const char *daemon);
/* Whether a tool can take the text as an operand, and not as an option. */
bool console_is_operand(const char *text);

/* console_forms.c */
struct console_answer console_schema(const struct console_call *c);
struct console_answer console_agent(const struct console_call *c);

/* console_tasks.c. A task is a function of admin/, whose changes go into the audit log. */
struct console_answer console_run_task(const struct console_call *c, json_t *(*task)(const json_t *arguments));
struct console_answer console_from_task(json_t *result);
struct console_answer console_assistants(const struct console_call *c);
struct console_answer console_assistant(const struct console_call *c);
struct console_answer console_assistant_query(const struct console_call *c);
struct console_answer console_inventory(const struct console_call *c);
struct console_answer console_fence_test(const struct console_call *c);
struct console_answer console_postgres_prepare(const struct console_call *c);

/* console_events.c */
struct console_answer console_events(const struct console_call *c);
/* Adds the daemons' latest events to the file. Only the recorder calls it. */
struct console_answer console_events_keep(void);

/* console_logs.c */
struct console_answer console_logs(const struct console_call *c);

/* console_report.c */
struct console_answer console_report_begin(const struct console_call *c);
struct console_answer console_report_read(const struct console_call *c);

/* console_recorder.c. The broker itself calls the step, about once a second. */
void console_recorder_step(uint64_t now_ms);
struct console_answer console_recorded(const struct console_call *c);

/* console_actions.c */
struct console_answer console_action(const struct console_call *c);

/* console_config.c */
struct console_answer console_config_get(const struct console_call *c);
/* Appends the draft in "xml" with its secrets in place of their placeholders. */
struct console_answer console_config_draft(const struct console_call *c, struct clu_buf *ret);
struct console_answer console_config_history(const struct console_call *c);
struct console_answer console_config_check(const struct console_call *c);
struct console_answer console_config_apply(const struct console_call *c);

/* console_setup.c */
struct console_answer console_setup_get(const struct console_call *c);
struct console_answer console_setup(const struct console_call *c);

/* console_peer.c. The broker adds the code to the answer. */
struct console_answer console_consent(const struct console_call *c);

/* console_lvs.c */
struct console_answer console_lvs_get(const struct console_call *c);
struct console_answer console_lvs_element(const struct console_call *c);
struct console_answer console_lvs_check(const struct console_call *c);
struct console_answer console_lvs_apply(const struct console_call *c);
struct console_answer console_lvs_copy(const struct console_call *c);

/* console_outline.c. The outline is JSON's null if the braces do not match, or the parser gives up. */
json_t *console_lvs_outline(const char *lvs_cf);
bool console_wants_fos(const char *lvs_cf);

/* console_pulse.c */
#define CONSOLE_MAX_LVS_FILE (1u << 20)
/* The status of pulse, for the state; with service = fos also "fos -t --json", in "failover_services". */
struct console_answer console_pulse(void);
/* The file that the running pulse was given with an absolute path, else the default one. */
const char *console_pulse_file(void);
/* 0 or a negative errno. pulse gives no verdict. */
int console_pulse_reload(void);
/* 200 if systemd runs pulse, and pulse would start again. */
struct console_answer console_pulse_judge_restart(const struct console_call *c);
/* Whether failover services are started on this machine. */
bool console_fos_serves(void);

/* console_draft.c. The functions that return int give 0 or a negative errno. */
/* A path under which root reads the text until the job ends. It is never on a disk. */
int console_draft_open(const char *text, char ret[PATH_MAX]);
/* Appends what a tool said, with `name` in the place of the draft's path. */
void console_draft_rename(const char *said, const char *path, const char *name, struct clu_buf *ret);
struct console_answer console_write_json(const char *path, const json_t *content); /* for root alone */

#define CONSOLE_RUN(out, err, ...) console_run((const char *[]){ __VA_ARGS__, NULL }, out, err)
#define CONSOLE_LVM "/sbin/lvm"
#define CONSOLE_SYSTEMCTL "/bin/systemctl"

#endif
