/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_agents.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "clu_clock.h"
#include "clu_path.h"
#include "clu_spawn.h"
#include "rg_catalogue.h"

#define DEADLINE_MS 5000
#define END_POLL_NS 200000
#define MAX_BYTES (1u << 20)
#define RETRY_LEAST_MS 10000 /* an agent that failed is asked again after this time, and a hanging one ... */
#define RETRY_TIMES 20 /* ... after so many times what it took: it holds the caller up */
#define OCF_PREFIX "ocf:"
#define OCF_ROOT "/usr/lib/ocf"
#define SHARED_FOLDER "/usr/share/cluster"

extern char **environ;

/* One agent as it was at some time. Older entries stay: trees may still point to them. */
struct entry {
	struct entry *next;
	char *type, *path;
	struct timespec changed;
	struct rg_meta *meta; /* NULL: it could not be read, `why` tells */
	int64_t retry_ms; /* and when to try again */
	char why[640];
};

/* Who has installed one version of a program. */
struct owner {
	struct owner *next;
	struct timespec changed;
	bool known;
	int64_t retry_ms; /* while it is not known */
	char package[128]; /* "": the site */
	char path[];
};

struct rg_agents {
	struct owner *owners;
	void (*report)(const char *type, const struct rg_agent_choice *choice);
	char *prefer;
	struct clu_conf *schema; /* with the catalogue; read when it is first asked for */
	bool schema_read;
	struct entry *entries; /* newest first */
	char why[256];
};

struct rg_agents *rg_agents_new(const char *prefer)
{
	struct rg_agents *a = calloc(1, sizeof(*a));

	if (a && prefer) {
		a->prefer = strdup(prefer);
		if (!a->prefer)
			return rg_agents_free(a);
	}
	return a;
}

struct rg_agents *rg_agents_free(struct rg_agents *a)
{
	if (!a)
		return NULL;
	for (struct entry *e = a->entries, *next; e; e = next) {
		next = e->next;
		rg_meta_free(e->meta);
		free(e->type);
		free(e->path);
		free(e);
	}
	for (struct owner *o = a->owners, *next; o; o = next) {
		next = o->next;
		free(o);
	}
	clu_conf_unref(a->schema);
	free(a->prefer);
	free(a);
	return NULL;
}

static int64_t now_ms(void)
{
	return (int64_t)clu_clock_ms(CLOCK_MONOTONIC);
}

/* Most agents of the package resource-agents find their own parts by OCF_ROOT. NULL when out of memory. */
static char **agent_environ(void)
{
	unsigned n = 0, k = 0;
	char **env;

	while (environ && environ[n])
		n++;
	env = calloc(n + 2, sizeof(*env));
	for (unsigned i = 0; env && i < n; i++)
		if (strncmp(environ[i], "OCF_ROOT=", 9) != 0)
			env[k++] = environ[i];
	if (env)
		env[k] = (char *)"OCF_ROOT=" OCF_ROOT;
	return env;
}

/* The agent in its own process group, reading from `in` and writing to `out`. */
static int spawn_agent(const char *const *argv, int in, int out, pid_t *ret)
{
	char **env = agent_environ();
	int r;

	if (!env)
		return -ENOMEM;
	r = clu_spawn(argv[0], (char *const *)argv, env, (const int[]){ in, out, CLU_SPAWN_NULL },
		POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF, ret);
	free(env);
	return r;
}

/* Everything up to the end of the output. 0, -ETIMEDOUT, -EMSGSIZE, -ENOMEM. */
static int read_all(int fd, int64_t end, struct clu_buf *ret)
{
	for (;;) {
		struct pollfd p = { .fd = fd, .events = POLLIN };
		int64_t left = end - now_ms();
		char piece[4096];
		ssize_t n;

		if (left <= 0 || poll(&p, 1, (int)left) == 0)
			return -ETIMEDOUT;
		n = read(fd, piece, sizeof(piece));
		if (n == 0)
			return ret->error;
		if (n < 0 && errno != EINTR)
			return -errno;
		if (n > 0)
			clu_buf_append(ret, piece, (size_t)n);
		if (ret->len > MAX_BYTES)
			return -EMSGSIZE;
	}
}

/* An agent may close its output and go on. 0 once it has ended, still to be reaped, or -ETIMEDOUT. */
static int await_end(pid_t pid, int64_t end)
{
	siginfo_t info = { .si_pid = 0 };

	while (waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && !info.si_pid) {
		if (now_ms() >= end)
			return -ETIMEDOUT;
		(void)nanosleep(&(struct timespec){ .tv_nsec = END_POLL_NS }, NULL);
	}
	return 0;
}

/* A descriptor from which the text is read, or a negative errno. */
static int open_input(const char *text)
{
	int fds[2], r;

	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	r = write(fds[1], text, strlen(text)) < 0 ? -errno : fds[0];
	close(fds[1]);
	if (r < 0)
		close(fds[0]);
	return r;
}

int rg_agents_run(const char *const *argv, const char *input, struct clu_buf *ret)
{
	int64_t end = now_ms() + DEADLINE_MS;
	int fds[2], status, in, r;
	pid_t pid = 0;

	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	in = open_input(input);
	r = in < 0 ? in : spawn_agent(argv, in, fds[1], &pid);
	if (in >= 0)
		close(in);
	close(fds[1]);
	if (r == 0) {
		r = read_all(fds[0], end, ret);
		if (r == 0)
			r = await_end(pid, end);
		if (r < 0)
			kill(-pid, SIGKILL);
		while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
			;
		if (r == 0 && !(WIFEXITED(status) && WEXITSTATUS(status) == 0))
			r = -EIO;
	}
	close(fds[0]);
	return r;
}

const char *rg_agents_failure(int error)
{
	return error == -EIO ? "exit code is not 0" : strerror(-error);
}

static int call_by_way_of(const char *setup, struct rg_meta *m)
{
	struct clu_buf path = CLU_BUF_INIT;

	clu_buf_printf(&path, "%s/resource-setup/%s", clu_path(CLU_PATH_LIBEXEC), setup);
	m->setup = path.data;
	return path.error;
}

/* The agent as what the catalogue makes of it, called by way of the type's own program where it has one. */
static int apply_catalogue(const struct clu_node *type, struct rg_meta *m)
{
	const char *setup = clu_node_attr(type, "setup");
	int r = rg_catalogue_apply(type, m);

	return r < 0 || !setup ? r : call_by_way_of(setup, m);
}

/* type: "ocf:PROVIDER:TYPE". */
static int apply_ocf_element(const char *type, struct rg_meta *m)
{
	const struct clu_res_type *known = clu_res_type(CLU_RES_OCF, strrchr(type, ':') + 1);
	int r = rg_meta_as_element(m);

	if (r == 0 && known->traits & CLU_RES_LOGICAL_UNIT)
		return call_by_way_of("lun", m);
	if (r == 0 && known->kind == CLU_RES_ADDRESS)
		return call_by_way_of("address", m);
	return r < 0 || !known->attrs[CLU_RES_MOUNTPOINT] ? r : call_by_way_of("mount", m);
}

/* For the agents that Hawser ships or lists in its catalogue. A site's agent of the same name speaks for itself. */
static enum rg_processes processes_of(const char *type)
{
	if (clu_res_element_has(type, CLU_RES_OWN_PROCESSES))
		return RG_PROCESSES_SERVER;
	return clu_res_element_has(type, CLU_RES_ANY_PROCESSES) ? RG_PROCESSES_UNKNOWN : RG_PROCESSES_SHARED;
}

static bool is_shipped(const char *path)
{
	const char *libexec = clu_path(CLU_PATH_LIBEXEC);

	return !strncmp(path, libexec, strlen(libexec)) && path[strlen(libexec)] == '/';
}

/* Under systemd, su opens a session. Our own servers start without one. */
static bool may_open_session(const struct rg_meta *m)
{
	return m->processes != RG_PROCESSES_SHARED && !(m->processes == RG_PROCESSES_SERVER && is_shipped(m->path)) &&
	       access("/run/systemd/system", F_OK) == 0;
}

/* hawser-sessions follows the processes of a start. */
static void follow_processes(struct rg_meta *m)
{
	struct clu_buf path = CLU_BUF_INIT;

	if (m->setup || !(may_open_session(m) || clu_res_start_polls(m->path)))
		return;
	clu_buf_printf(&path, "%s/hawser-sessions", clu_path(CLU_PATH_LIBEXEC));
	if (!path.error && access(path.data, X_OK) == 0)
		m->setup = path.data;
	else
		clu_buf_free(&path);
}

/* Asks agent_inspect.sh. ret gets the first line of its answer, or "". 0 or a negative errno. */
static int inspect(const char *question, const char *path, const char *ocf_root, char *ret, size_t size)
{
	struct clu_buf out = CLU_BUF_INIT;
	char script[PATH_MAX];
	int r = 0;

	snprintf(script, sizeof(script), "%s/resource/agent_inspect.sh", clu_path(CLU_PATH_LIBEXEC));
	/* rg_test also runs from a build tree, where nothing is installed. */
	if (access(script, F_OK) == 0)
		r = rg_agents_run((const char *[]){ "/bin/sh", script, question, path, ocf_root, NULL }, "", &out);
	snprintf(ret, size, "%.*s", r < 0 ? 0 : (int)strcspn(clu_buf_text(&out), "\n"), clu_buf_text(&out));
	clu_buf_free(&out);
	return r;
}

/* Refuses a script that lacks its shell library: it would report failures as success. */
static void check_library(struct entry *e)
{
	char missing[160], own[PATH_MAX];
	int r = inspect("library", e->path, e->meta && e->meta->ocf ? OCF_ROOT : SHARED_FOLDER, missing, sizeof(missing));
	const char *name = strrchr(missing, '/');

	snprintf(own, sizeof(own), "%s/resource/ocf-shellfuncs", clu_path(CLU_PATH_LIBEXEC));
	if (r < 0 && !*e->why)
		snprintf(e->why, sizeof(e->why), "cannot use its resource agent %.140s: the check of its shell libraries failed: %s",
			e->path, rg_agents_failure(r));
	else if (name && !strcmp(name, "/ocf-shellfuncs") && !strstr(missing, "/heartbeat/"))
		/* Short, because a service's reason keeps only RG_WHY_MAX bytes. */
		snprintf(e->why, sizeof(e->why), "its agent lacks a library. Run: ln -sf %.140s %s", own, missing);
	else if (name)
		snprintf(e->why, sizeof(e->why), "cannot use its resource agent %.140s: it sources %s, which is missing. Install that file, or correct the agent",
			e->path, missing);
}

static int64_t retry_time(int64_t begun_ms)
{
	int64_t pause = (now_ms() - begun_ms) * RETRY_TIMES;

	return now_ms() + (pause > RETRY_LEAST_MS ? pause : RETRY_LEAST_MS);
}

static void read_entry(const struct rg_agents *a, struct entry *e, const struct rg_agent_choice *choice)
{
	const struct clu_node *of = choice->entry;
	struct clu_buf xml = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	int64_t begun = now_ms();
	int r = rg_agents_run((const char *[]){ e->path, "meta-data", NULL }, "", &xml);

	*e->why = '\0';
	if (r < 0)
		snprintf(e->why, sizeof(e->why), "cannot use its resource agent: \"%.140s meta-data\" failed: %s", e->path,
			rg_agents_failure(r));
	else if (rg_meta_parse(xml.data ? xml.data : "", xml.len, e->path, &e->meta, &errs) < 0)
		snprintf(e->why, sizeof(e->why), "cannot use its resource agent: %.*s", (int)strcspn(clu_buf_text(&errs), "\n"),
			clu_buf_text(&errs));
	/* What lies below resource.d speaks plain OCF, whatever actions it lists: many list both `status` and `monitor`. */
	else if (!strncmp(e->type, OCF_PREFIX, strlen(OCF_PREFIX)))
		r = apply_ocf_element(e->type, e->meta);
	else if (of)
		r = apply_catalogue(of, e->meta);
	else if (strcmp(e->meta->type, e->type) != 0)
		snprintf(e->why, sizeof(e->why), "cannot use its resource agent %.140s: it says that it is of another type (%.40s)",
			e->path, e->meta->type);
	else if (a->schema)
		rg_catalogue_single(a->schema, e->meta);
	if (r == -ENOMEM)
		snprintf(e->why, sizeof(e->why), "cannot use its resource agent: out of memory");
	if (choice->origin == RG_AGENT_SITE && r != -ETIMEDOUT)
		check_library(e);
	if (*e->why)
		e->meta = rg_meta_free(e->meta);
	else if (a->report)
		a->report(e->type, choice);
	if (e->meta && e->meta->processes == RG_PROCESSES_UNKNOWN && !strchr(e->type, ':') && (of || is_shipped(e->path)))
		e->meta->processes = processes_of(e->type);
	if (e->meta) {
		e->meta->of_site = choice->origin == RG_AGENT_SITE;
		follow_processes(e->meta);
	}
	e->retry_ms = retry_time(begun);
	clu_buf_free(&xml);
	clu_buf_free(&errs);
}

/* The package fence-agents puts its watchdog checks into the shared folder. They ignore the action, and may reset the node. */
static bool is_watchdog_check(const char *path)
{
	return !fnmatch("*/fence_scsi_check*", path, 0) || !fnmatch("*/fence_mpath_check*", path, 0);
}

/* -EPERM: the program at `path` must not be run. */
static int find(struct rg_agents *a, const char *type, char *path, unsigned size)
{
	char with_suffix[256];
	int r = clu_path_agent("resource", type, a->prefer, path, size);

	if (r == -ENOENT) {
		snprintf(with_suffix, sizeof(with_suffix), "%.200s.sh", type);
		r = clu_path_agent("resource", with_suffix, a->prefer, path, size);
	}
	return r == 0 && is_watchdog_check(path) ? -EPERM : r;
}

static void read_schema(struct rg_agents *a)
{
	struct clu_buf path = CLU_BUF_INIT, errs = CLU_BUF_INIT;

	if (!a->schema_read) {
		clu_buf_printf(&path, "%s/cluster.rng", clu_path(CLU_PATH_DATA));
		if (clu_conf_load(clu_buf_text(&path), &a->schema, &errs) < 0)
			a->schema = NULL; /* without it, types are served by agents of their own alone */
		a->schema_read = true;
	}
	clu_buf_free(&path);
	clu_buf_free(&errs);
}

static void say_missing(struct rg_agents *a, const char *type, const struct clu_node *of)
{
	const char *agent = of ? clu_node_attr(of, "agent") : type;
	size_t n = strlen(OCF_PREFIX RG_OCF_PROVIDER ":");

	snprintf(a->why, sizeof(a->why), "has no resource agent \"%.60s\"%s%.60s%s%s", type, of ? ": that is " : "",
		of ? agent : "", of ? " here" : "", strncmp(agent, OCF_PREFIX RG_OCF_PROVIDER ":", n) ? "" : " (package resource-agents)");
}

static bool same_time(struct timespec a, struct timespec b)
{
	return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

/* 1 if a package has installed the program that was found, and it is noted as ignored; 0 if not; or a negative errno. */
static int ignore_packaged(struct rg_agents *a, struct rg_agent_choice *c)
{
	struct owner *o = a->owners;
	int64_t begun = now_ms();
	struct stat st;

	if (stat(c->path, &st) < 0)
		return -ENOENT;
	while (o && (strcmp(o->path, c->path) != 0 || !same_time(o->changed, st.st_mtim)))
		o = o->next;
	if (!o) {
		o = calloc(1, sizeof(*o) + strlen(c->path) + 1);
		if (!o)
			return -ENOMEM;
		memcpy(o->path, c->path, strlen(c->path));
		o->changed = st.st_mtim;
		o->next = a->owners;
		a->owners = o;
	}
	if (!o->known && begun >= o->retry_ms) {
		o->known = inspect("package", o->path, NULL, o->package, sizeof(o->package)) == 0;
		o->retry_ms = retry_time(begun);
	}
	/* Either guess could run the wrong agent. */
	if (!o->known)
		return -EAGAIN;
	if (!*o->package)
		return 0;
	c->ignored = o->path;
	c->package = o->package;
	return 1;
}

/* The site's agent for a type of the catalogue: TYPE or TYPE.sh, whichever no package has installed. */
static int find_replacement(struct rg_agents *a, const char *type, struct rg_agent_choice *c)
{
	char with_suffix[256];
	int r = 1;

	snprintf(with_suffix, sizeof(with_suffix), "%.200s.sh", type);
	for (unsigned i = 0; i < 2 && r == 1; i++) {
		r = find(a, i ? with_suffix : type, c->path, sizeof(c->path));
		if (r == 0)
			r = ignore_packaged(a, c);
	}
	return r == 1 ? -ENOENT : r;
}

int rg_agents_choose(struct rg_agents *a, const char *type, struct rg_agent_choice *ret)
{
	const struct clu_node *of = NULL;
	bool ocf = strchr(type, ':') != NULL;
	int r;

	*ret = (struct rg_agent_choice){ .entry = NULL };
	if (!ocf) {
		read_schema(a);
		of = a->schema ? rg_catalogue_find(a->schema, type) : NULL;
	}
	r = of ? find_replacement(a, type, ret) : find(a, type, ret->path, sizeof(ret->path));
	if (r == -ENOENT && of) {
		ret->entry = of;
		r = find(a, clu_node_attr(of, "agent"), ret->path, sizeof(ret->path));
	}
	if (r < 0)
		*ret->path = '\0';
	else if (is_shipped(ret->path))
		ret->origin = RG_AGENT_HAWSER;
	else
		ret->origin = ocf || ret->entry ? RG_AGENT_OCF : RG_AGENT_SITE;
	return r;
}

void rg_agents_report_to(struct rg_agents *a, void (*report)(const char *type, const struct rg_agent_choice *choice))
{
	a->report = report;
}

static const struct rg_meta *lookup(void *ctx, const char *type, const char **why)
{
	struct rg_agents *a = ctx;
	struct rg_agent_choice choice;
	int r = rg_agents_choose(a, type, &choice);
	const char *path = choice.path;
	struct entry *e;
	struct stat st;

	if (r == -ENOMEM) {
		*why = "out of memory";
		return NULL;
	}
	if (r == -EAGAIN) {
		snprintf(a->why, sizeof(a->why), "cannot choose its resource agent \"%.60s\": the package database did not answer; "
						 "it is asked again within two minutes",
			type);
		*why = a->why;
		return NULL;
	}
	if (r == -EPERM) {
		snprintf(a->why, sizeof(a->why), "has no resource agent \"%.60s\". The program of that name is not run: it counts as a "
						 "watchdog check of fence-agents, which may reset the node. If it is your agent, rename it",
			type);
		*why = a->why;
		return NULL;
	}
	if (r < 0 || stat(path, &st) < 0) {
		say_missing(a, type, choice.entry);
		*why = a->why;
		return NULL;
	}
	for (e = a->entries; e; e = e->next)
		if (!strcmp(e->type, type) && !strcmp(e->path, path) && same_time(e->changed, st.st_mtim))
			break;
	if (!e) {
		e = calloc(1, sizeof(*e));
		if (e) {
			e->type = strdup(type);
			e->path = strdup(path);
		}
		if (!e || !e->type || !e->path) {
			if (e) {
				free(e->type);
				free(e->path);
			}
			free(e);
			*why = "out of memory";
			return NULL;
		}
		e->changed = st.st_mtim;
		read_entry(a, e, &choice);
		e->next = a->entries;
		a->entries = e;
	}
	if (!e->meta && now_ms() >= e->retry_ms)
		read_entry(a, e, &choice);
	*why = e->why;
	return e->meta;
}

struct rg_registry rg_agents_registry(struct rg_agents *a)
{
	return (struct rg_registry){ lookup, a };
}

/* ---- all types ---- */

#define MAX_TYPES 512

struct types {
	char *names[MAX_TYPES];
	unsigned n;
};

static void add_type(struct types *t, const char *name, size_t len)
{
	for (unsigned i = 0; i < t->n; i++)
		if (strlen(t->names[i]) == len && !strncmp(t->names[i], name, len))
			return;
	if (t->n < MAX_TYPES && len && *name != '.') {
		t->names[t->n] = strndup(name, len);
		t->n += t->names[t->n] != NULL;
	}
}

static void add_folder(struct types *t, const char *path)
{
	DIR *d = opendir(path);
	struct stat st;

	for (const struct dirent *e = d ? readdir(d) : NULL; e; e = readdir(d)) {
		size_t len = strlen(e->d_name);

		if (len > 1 && e->d_name[len - 1] != '~' && !fstatat(dirfd(d), e->d_name, &st, 0) && S_ISREG(st.st_mode) &&
			(st.st_mode & 0111))
			add_type(t, e->d_name, len > 3 && !strcmp(e->d_name + len - 3, ".sh") ? len - 3 : len);
	}
	if (d)
		closedir(d);
}

/* Types of the catalogue count when the agent that serves them is there. */
static void add_catalogue(struct types *t, struct rg_agents *a)
{
	char path[PATH_MAX];

	read_schema(a);
	if (!a->schema)
		return;
	for (const struct clu_node *d = clu_node_child(clu_conf_root(a->schema), "define"); d; d = clu_node_next(d, "define")) {
		const struct clu_node *e = clu_node_child(d, "element");
		const char *name = clu_node_attr(e, "name"), *agent = clu_node_attr(e, "agent");

		if (name && agent && find(a, agent, path, sizeof(path)) == 0)
			add_type(t, name, strlen(name));
	}
}

static int by_name(const void *a, const void *b)
{
	return strcasecmp(*(char *const *)a, *(char *const *)b);
}

void rg_agents_types(struct rg_agents *a, void (*each)(void *ctx, const char *type), void *ctx)
{
	struct types t = { .n = 0 };
	struct clu_buf own = CLU_BUF_INIT;
	char *prefer = a->prefer ? strdup(a->prefer) : NULL, *rest = NULL;

	for (char *dir = prefer ? strtok_r(prefer, ":", &rest) : NULL; dir; dir = strtok_r(NULL, ":", &rest))
		add_folder(&t, dir);
	clu_buf_printf(&own, "%s/resource", clu_path(CLU_PATH_LIBEXEC));
	add_folder(&t, clu_buf_text(&own));
	add_folder(&t, SHARED_FOLDER);
	add_catalogue(&t, a);
	qsort(t.names, t.n, sizeof(t.names[0]), by_name);
	for (unsigned i = 0; i < t.n; i++) {
		char path[PATH_MAX];

		if (find(a, t.names[i], path, sizeof(path)) != -EPERM)
			each(ctx, t.names[i]);
		free(t.names[i]);
	}
	clu_buf_free(&own);
	free(prefer);
}
