/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Background jobs. The state file LANE has "PID BORN NAME", and LANE.log has the job's output. */
#include "config.h"

#include "pga.h"

#include <fcntl.h>

#define KILL_MS 20000

static bool find(const struct pga *a, const char *lane, const char *name, struct pga_process *ret)
{
	PGA_BUF(file);
	const char *record = pga_read(TEXT("%s/%s", a->state, lane), &file);
	bool runs;

	/* /proc may hide root's processes from the user. */
	pga_act_as_root(a, true);
	runs = pga_process_recorded(record, ret);
	pga_act_as_root(a, false);
	return runs && (!name || pga_ends_with(record, TEXT(" %s\n", name)));
}

bool pga_job_runs(const struct pga *a, const char *lane, const char *name)
{
	struct pga_process job;

	return find(a, lane, name, &job);
}

/* The job leaves the agent's process group only when it is recorded, so no kill of the agent loses track of it. */
static void become_job(struct pga *a, const char *lane, const char *name)
{
	struct pga_process self;

	if (!pga_process_read(getpid(), &self) || !pga_set_flag(a, lane, TEXT("%d %" PRIu64 " %s\n", self.pid, self.born, name)))
		return;
	pga_act_as_root(a, true);
	if (freopen("/dev/null", "r", stdin) && freopen("/dev/null", "w", stdout) &&
		freopen(TEXT("%s/%s.log", a->state, lane), "w", stderr) && setsid() >= 0)
		execl(a->program, a->program, TEXT("%.*s", (int)strcspn(name, ":"), name), (char *)NULL);
}

bool pga_job_begin(struct pga *a, const char *lane, const char *name)
{
	int report[2], error = 0;
	pid_t pid;

	fflush(stdout);
	if (pipe2(report, O_CLOEXEC) < 0)
		return pga_fail(a, "the job %s cannot begin: %s", name, strerror(errno));
	pid = fork();
	if (pid == 0) {
		become_job(a, lane, name);
		error = errno ? errno : EIO;
		_exit(write(report[1], &error, sizeof(error)) < 0 ? 126 : 127);
	}
	close(report[1]);
	if (pid < 0 || read(report[0], &error, sizeof(error)) < 0)
		error = errno;
	close(report[0]);
	return !error || pga_fail(a, "the job %s cannot begin: %s", name, strerror(error));
}

bool pga_job_ends(const struct pga *a, const char *lane, unsigned within_ms)
{
	struct pga_process job;
	bool ended = !find(a, lane, NULL, &job);

	pga_act_as_root(a, true);
	ended = ended || pga_process_ends(&job, within_ms);
	pga_act_as_root(a, false);
	return ended;
}

static bool group_ends(pid_t group)
{
	PGA_LISTING(proc, "/proc");
	struct pga_process member;

	for (int i = 0; i < proc.n; i++) {
		pid_t pid = atoi(proc.entry[i]->d_name);

		if (pid && getpgid(pid) == group && pga_process_read(pid, &member) && !pga_process_ends(&member, KILL_MS))
			return false;
	}
	return true;
}

bool pga_job_kill(struct pga *a, const char *lane)
{
	struct pga_process job;
	bool ended;

	if (!find(a, lane, NULL, &job))
		return true;
	pga_act_as_root(a, true);
	kill(-job.pid, SIGKILL);
	ended = group_ends(job.pid);
	pga_act_as_root(a, false);
	return ended || pga_fail(a, "SIGKILL does not end the process group %d: look at dmesg for blocked I/O", job.pid);
}
