/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_import --follow: keeps this node's imports as cluster.conf says. Once they match, ccsd or SIGCONT wakes it. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_client.h"
#include "clu_export.h"
#include "clu_import.h"
#include "clu_notify.h"
#include "clu_path.h"
#include "cman_doc.h"
#include "gnbd_say.h"
#include "import_device.h"
#include "recv_core.h"

#define RETRY_MS 2000u
#define IDLE_MS 3600000u
#define LOCK_START_S 180u

struct round {
	bool added, missing;
	bool holds_start; /* something is left to do that does not need this node's rgmanager */
};

static const char *attr(const struct clu_node *n, const char *name)
{
	return clu_node_attr(n, name) ? clu_node_attr(n, name) : "";
}

static void check_nodes(const struct clu_conf *conf, const struct clu_node *n)
{
	char node[256];
	int len;

	for (const char *at = attr(n, "nodes"); sscanf(at, "%255s%n", node, &len) == 1; at += len)
		if (!clu_conf_node_id(conf, node))
			gnbd_error("cluster.conf:%d: <import> names %s, which is no node; correct the name", clu_node_line(n), node);
}

/* An import in use takes a new timeout at once: its own, or else its export's. False: try again. */
static bool update_timeout(const struct gnbd_state *s, const struct clu_node *import)
{
	int timeout = atoi(attr(import, "timeout"));
	char request[32];

	for (const struct clu_node *n = clu_node_child(clu_node_parent(import), "export"); n; n = clu_node_next(n, "export"))
		if (!timeout && !s->cached && !strcmp(attr(n, "name"), s->name) && !strcmp(attr(n, "server"), s->server))
			timeout = atoi(attr(n, "timeout"));
	snprintf(request, sizeof(request), RECV_TIMEOUT "%d", timeout);
	return !timeout || (uint32_t)timeout == s->timeout || !gnbd_state_ask(s, request);
}

/* An import that has failed for good is not replaced, since its file system may need a check. True: all is done. */
static bool apply(const struct clu_conf *conf, struct import_server *s, struct round *round)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];
	const unsigned n_all = gnbd_state_all(all, GNBD_MAX_IMPORTS);
	bool done = true, wanted[GNBD_MAX_IMPORTS] = { false };

	for (const struct clu_node *n = clu_node_path(clu_conf_root(conf), "gnbd/import"); n; n = clu_node_next(n, "import")) {
		struct import_wish w = { .only = attr(n, "name"), .timeout = (uint32_t)atoi(attr(n, "timeout")) };
		const struct clu_export e = clu_export_find(clu_conf_root(conf), w.only, attr(n, "server"));
		unsigned i = 0;

		check_nodes(conf, n);
		if (!clu_import_is_for(n, s->self.name))
			continue;
		w.connections = (unsigned)atoi(attr(n, "connections"));
		s->host = attr(n, "server");
		snprintf(w.declared, sizeof(w.declared), "%u %s", w.connections, s->host);
		while (i < n_all && strcmp(all[i].name, w.only))
			i++;
		if (i == n_all && !import_all(s, &w)) {
			round->added = true;
		} else if (i == n_all) {
			round->missing = true;
			done &= clu_export_may_run_on(&e, s->self.name);
		} else if (!wanted[i] && (wanted[i] = !strcmp(all[i].declared, w.declared))) {
			done &= update_timeout(&all[i], n);
		}
	}
	for (unsigned i = 0; i < n_all; i++) {
		if (wanted[i] || !*all[i].declared)
			continue;
		(void)import_remove(all[i].name, false);
		done = false; /* the next round repeats this, or imports it with its new settings */
	}
	round->holds_start = !done;
	return done && !round->missing;
}

/* Prints its errors unless the last round had the same. */
static bool run_round(struct import_server *s, struct round *round)
{
	static struct clu_buf last;
	struct clu_buf errors = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool done;

	gnbd_errors = &errors;
	done = !cman_doc_get(&conf, CMAN_VALIDATE_FAIL, &errors) && import_identity(s) && apply(conf, s, round);
	gnbd_errors = NULL;
	if (strcmp(clu_buf_text(&errors), clu_buf_text(&last)))
		fputs(clu_buf_text(&errors), stderr);
	clu_buf_free(&last);
	last = errors;
	clu_conf_unref(conf);
	return done;
}

/* This file is locked while an import is still to come. Agents that miss their disk wait for it (await_imports). */
static int open_pending(void)
{
	char path[PATH_MAX];
	int fd;

	(void)clu_path_mkdirs(clu_path(CLU_PATH_RUN), false);
	snprintf(path, sizeof(path), "%s/gnbd_import.pending", clu_path(CLU_PATH_RUN));
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		gnbd_error("%s cannot be made, so services do not wait for imports: %s", path, strerror(errno));
	return fd;
}

/* An older process ignores SIGCONT, where another signal would end it. */
static int open_wakeup(void)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	sigaddset(&set, SIGCONT);
	fd = sigprocmask(SIG_BLOCK, &set, NULL) < 0 ? -1 : signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (fd < 0)
		gnbd_error("signals cannot be received, so the imports are checked every %u s: %s", RETRY_MS / 1000, strerror(errno));
	return fd;
}

/* False: ccsd has gone. */
static bool await_news(struct clu_client *ccsd, int wakeup, uint32_t ms)
{
	struct pollfd fds[] = { { .fd = wakeup, .events = POLLIN }, { .fd = ccsd ? clu_client_fd(ccsd) : -1, .events = POLLIN } };
	struct clu_buf news = CLU_BUF_INIT;
	struct signalfd_siginfo info;
	int r = ccsd ? clu_client_next(ccsd, 0, &news) : -ETIMEDOUT;

	if (r == -ETIMEDOUT && poll(fds, 2, (int)(wakeup < 0 ? RETRY_MS : ms)) > 0) {
		if (fds[0].revents && read(wakeup, &info, sizeof(info)) < 0)
			gnbd_error("a signal cannot be read: %s", strerror(errno));
		if (fds[1].revents)
			r = clu_client_next(ccsd, 0, &news);
	}
	clu_buf_free(&news);
	return !r || r == -ETIMEDOUT;
}

void import_follow(struct import_server *s, uint32_t ready_s)
{
	static const char *const lock_start[] = { HAWSER_LIBEXEC_DIR "/hawser-unit-start", "lock_spaces", NULL };
	const uint64_t ready_ms = nbd_now_ms() + ready_s * UINT64_C(1000);
	const int pending = open_pending(), wakeup = open_wakeup();
	struct clu_client *ccsd = NULL;

	setlinebuf(stdout);
	for (bool ready = false;;) {
		struct round round = { .holds_start = true };
		bool done;

		if (!ccsd && (clu_client_connect("ccsd", RETRY_MS, 0, &ccsd) || clu_client_subscribe(ccsd, RETRY_MS)))
			ccsd = clu_client_close(ccsd);
		(void)flock(pending, LOCK_EX);
		done = ccsd && run_round(s, &round);
		/* lvmlocks.service has started without the volume groups on a late disk. */
		if (ready && round.added && clu_capture(lock_start, LOCK_START_S, NULL, NULL))
			gnbd_error("the shared volume groups are not started: systemctl restart lvmlocks");
		if (!round.missing)
			(void)flock(pending, LOCK_UN);
		if (!ready && (!round.holds_start || nbd_now_ms() >= ready_ms)) {
			if (round.holds_start)
				gnbd_error("the start goes on without %s, which is tried again", ccsd ? "an import" : "ccsd");
			ready = !clu_notify("READY=1");
		}
		if (!await_news(ccsd, wakeup, done && ready ? IDLE_MS : RETRY_MS))
			ccsd = clu_client_close(ccsd);
	}
}
