/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "dlmd_local.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "clu_spin.h"
#include "dlm_ring.h"
#include "dlmd_outbox.h"

#define MAX_CLIENTS 4096u
#define CLIENT_FDS 3u
#define OTHER_FDS 256u /* links, corosync, logs, the admin socket */
#define REFUSAL_LOG_NS 10000000000ull
#define BATCH 64u
#define LOOKS_PER_YIELD 16u
#define TURN_NS 1000000u /* of one program; then others have theirs */
#define ROUNDS_PER_CLOCK 8u

struct program {
	struct program *next;
	struct dlmd_local *l;
	uint64_t id;
	int socket;
	uint32_t pid, uid, gid;
	bool calls, opens; /* a call is unanswered; its answer brings the rings */
	struct dlm_shm *shm; /* NULL before */
	int wake_us, wake_it; /* our ends of two socket pairs. A shared descriptor could be made to block */
	struct dlmd_outbox outbox;
	uint64_t poll_until_ns; /* its ring is polled for the next request */
	unsigned looks;
	bool called_back; /* since the core got its last requests */
	bool deferred, throttled; /* as in shm */
	bool throttle_logged;
	bool overflowed; /* it gets no more callbacks, and the loop is about to end it */
	bool ended;
};

struct dlmd_local {
	struct clu_shell *s;
	qb_loop_t *loop;
	int socket;
	char path[sizeof(((struct sockaddr_un *)0)->sun_path)];
	struct program *programs;
	struct program *last;
	unsigned n_programs, max_programs;
	uint64_t refusal_logged_ns;
	uint64_t next_id;
};

static void wake(int fd)
{
	uint64_t one = 1;

	(void)!send(fd, &one, sizeof(one), MSG_DONTWAIT | MSG_NOSIGNAL);
}

static bool take_wake_up(int fd)
{
	uint64_t count;

	return recv(fd, &count, sizeof(count), MSG_DONTWAIT) >= 0;
}

static void tell(struct program *p, enum dlm_said what, const void *data, size_t len)
{
	struct clu_device d = { .what = what, .id = p->id, .data = data, .len = len };

	clu_shell_device_said(p->l->s, &d);
}

/* ---- the end of one ---- */

static void end(struct program *p)
{
	struct program **at = &p->l->programs;

	if (p->ended)
		return;
	p->ended = true;
	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	p->l->n_programs--;
	if (p->l->last == p)
		p->l->last = NULL;
	(void)qb_loop_poll_del(p->l->loop, p->socket);
	if (p->shm) {
		(void)qb_loop_poll_del(p->l->loop, p->wake_us);
		(void)qb_loop_poll_del(p->l->loop, p->wake_it);
		close(p->wake_us);
		close(p->wake_it);
		munmap(p->shm, sizeof(*p->shm));
	}
	tell(p, DLM_SAID_GONE, NULL, 0);
	close(p->socket); /* behind that: whoever waits for this knows that its locks are given up */
	dlmd_outbox_free(&p->outbox);
	free(p);
}

/* ---- unread callbacks ---- */

/* Not by end(): the caller may be serving this program. */
static void cut_off(struct program *p)
{
	clu_log(CLU_WARNING,
		"process %u of user %u goes on with requests and leaves %zu callbacks unread: its handle is closed, and its "
		"locks are lost; make the program call dlm_dispatch()",
		p->pid, p->uid, dlmd_outbox_backlog(&p->outbox));
	p->overflowed = true;
	dlmd_outbox_free(&p->outbox);
	p->outbox = (struct dlmd_outbox){ 0 };
	(void)shutdown(p->socket, SHUT_RDWR);
}

static void limit_backlog(struct program *p)
{
	size_t own = dlmd_outbox_backlog(&p->outbox), of_user = 0;
	struct program *longest = p;
	enum dlmd_load load;

	for (struct program *o = p->l->programs; o && own && p->uid; o = o->next) {
		size_t n = o->uid == p->uid ? dlmd_outbox_backlog(&o->outbox) : 0;

		of_user += n;
		if (n > dlmd_outbox_backlog(&longest->outbox))
			longest = o;
	}
	load = dlmd_outbox_load(!p->uid, own, of_user);
	if (load == DLMD_LOAD_OVERFLOWS)
		cut_off(longest);
	if (p->throttled == (load != DLMD_LOAD_FINE))
		return;
	p->throttled = !p->throttled;
	atomic_store(&p->shm->throttled, p->throttled);
	if (load != DLMD_LOAD_THROTTLED || p->throttle_logged)
		return;
	p->throttle_logged = true;
	clu_log(CLU_WARNING,
		"process %u gets ENOLCK for new locks: user %u has %zu unread callbacks; make its programs call dlm_dispatch()",
		p->pid, p->uid, of_user);
}

/* ---- rings ---- */

/* Everything that waits in the ring; false: what stands there cannot be. */
static bool drain(struct program *p, bool *ret_any)
{
	struct dlm_ring_side *s = &p->shm->req;
	struct dlm_request batch[BATCH];
	uint32_t n = dlm_ring_filled(s), head = atomic_load_explicit(&s->head, memory_order_relaxed);

	*ret_any = n > 0;
	if (n > DLM_RING_REQUESTS)
		return false;
	while (n) {
		uint32_t k = n < BATCH ? n : BATCH;
		bool was_deferred = p->deferred;

		/* Copied first: the program can still write there. */
		for (uint32_t i = 0; i < k; i++)
			batch[i] = p->shm->request[(head + i) % DLM_RING_REQUESTS];
		head += k;
		n -= k;
		atomic_store_explicit(&s->head, head, memory_order_release);
		p->called_back = false;
		tell(p, DLM_SAID_REQUESTS, batch, k * sizeof(batch[0]));
		p->deferred = !p->called_back;
		if (p->deferred != was_deferred)
			atomic_store_explicit(&p->shm->deferred, p->deferred, memory_order_relaxed);
	}
	return true;
}

static void push_late(struct program *p)
{
	if (!dlmd_outbox_backlog(&p->outbox) && !p->throttled)
		return;
	if (dlmd_outbox_flush(&p->outbox, p->shm))
		wake(p->wake_it);
	limit_backlog(p);
}

void dlmd_local_callbacks(struct dlmd_local *l, uint64_t client, const void *data, size_t len)
{
	struct program *p = l->last;

	if (!p || p->id != client)
		for (p = l->programs; p && p->id != client; p = p->next)
			;
	if (!p || !p->shm || p->overflowed)
		return;
	l->last = p;
	p->called_back = true;
	if (dlmd_outbox_add(&p->outbox, p->shm, data, len))
		wake(p->wake_it);
	if (p->outbox.backlog.error)
		clu_log(CLU_CRIT, "callbacks for process %u were lost: out of memory; free memory on this node", p->pid);
}

static bool turn_is_over(unsigned rounds, uint64_t began_ns)
{
	return rounds % ROUNDS_PER_CLOCK == 0 && clu_spin_now() - began_ns >= TURN_NS;
}

/* As long as the descriptor is not read the loop comes back here at once, and serves the links and other programs in between. */
static int on_ring(int32_t fd, int32_t revents, void *data)
{
	struct program *p = data;
	uint64_t began = clu_spin_now(), now;
	unsigned rounds = 0;
	bool any;

	if (p->overflowed) {
		end(p);
		return 0;
	}
	do {
		if (!drain(p, &any)) {
			clu_log(CLU_WARNING, "process %u has written nonsense where its requests should be: its handle is closed",
				p->pid);
			end(p);
			return 0;
		}
		push_late(p);
		rounds += any;
	} while (any && !p->deferred && !turn_is_over(rounds, began) && dlm_ring_soon(&p->shm->req));
	now = clu_spin_now();
	if (rounds)
		p->poll_until_ns = now + DLM_POLL_NS;
	/* A program with deferred requests sleeps, and needs no processor. */
	if (p->deferred && now < p->poll_until_ns && ++p->looks % LOOKS_PER_YIELD)
		return 0;
	if (clu_spin(p->poll_until_ns) || dlm_ring_sleep(&p->shm->req))
		return 0;
	(void)take_wake_up(fd); /* only the one that brought us here: a later one is for a later request */
	push_late(p); /* that may have been its call for more */
	return 0;
}

/* A libdlm from before the socket pairs wakes its own thread by a write to the descriptor that it polls. */
static int on_echo(int32_t fd, int32_t revents, void *data)
{
	if (take_wake_up(fd))
		wake(fd);
	return 0;
}

/* ---- calls ---- */

/* Our end, or -1. Datagram sockets raise no SIGPIPE in the program, and its close() is no event here. */
static int make_pair(struct program *p, qb_loop_poll_dispatch_fn fn, int *ret_other)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0)
		return -1;
	*ret_other = ends[1];
	if (qb_loop_poll_add(p->l->loop, QB_LOOP_HIGH, ends[0], POLLIN, p, fn) == 0)
		return ends[0];
	close(ends[0]);
	return -1;
}

/* fds: the program's descriptors, to be closed by the caller in any case. */
static bool make_rings(struct program *p, int fds[DLM_NFDS])
{
	int fd = fds[DLM_FD_MEMORY] = memfd_create("hawser-dlm", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	void *m = MAP_FAILED;

	/* Nobody may take away the ground under our feet. */
	if (fd >= 0 && ftruncate(fd, sizeof(*p->shm)) == 0 &&
		fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) == 0)
		m = mmap(NULL, sizeof(*p->shm), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (m == MAP_FAILED)
		return false;
	p->wake_us = make_pair(p, on_ring, &fds[DLM_FD_REQUESTS]);
	p->wake_it = p->wake_us < 0 ? -1 : make_pair(p, on_echo, &fds[DLM_FD_CALLBACKS]);
	if (p->wake_it >= 0) {
		p->shm = m;
		return true;
	}
	if (p->wake_us >= 0) {
		(void)qb_loop_poll_del(p->l->loop, p->wake_us);
		close(p->wake_us);
	}
	munmap(m, sizeof(*p->shm));
	return false;
}

static void send_answer(struct program *p, const void *data, size_t len, const int *fds)
{
	struct iovec iov = { (void *)data, len };
	union {
		struct cmsghdr align;
		char bytes[CMSG_SPACE(DLM_NFDS * sizeof(int))];
	} control = { 0 };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };

	if (fds) {
		m.msg_control = control.bytes;
		m.msg_controllen = sizeof(control.bytes);
		CMSG_FIRSTHDR(&m)->cmsg_level = SOL_SOCKET;
		CMSG_FIRSTHDR(&m)->cmsg_type = SCM_RIGHTS;
		CMSG_FIRSTHDR(&m)->cmsg_len = CMSG_LEN(DLM_NFDS * sizeof(int));
		memcpy(CMSG_DATA(CMSG_FIRSTHDR(&m)), fds, DLM_NFDS * sizeof(int));
	}
	/* Who does not read it has gone, and its end is noticed elsewhere. */
	(void)!sendmsg(p->socket, &m, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void dlmd_local_answer(struct dlmd_local *l, uint64_t client, const void *data, size_t len)
{
	struct program *p = l->programs;
	struct dlm_answer a;
	int fds[DLM_NFDS] = { -1, -1, -1 };

	while (p && p->id != client)
		p = p->next;
	if (!p || len != sizeof(a))
		return;
	memcpy(&a, data, sizeof(a));
	p->calls = false;
	if (!p->opens || a.error) {
		p->opens = false;
		send_answer(p, &a, sizeof(a), NULL);
		return;
	}
	p->opens = false;
	if (make_rings(p, fds)) {
		send_answer(p, &a, sizeof(a), fds);
	} else {
		a.error = ENOMEM;
		send_answer(p, &a, sizeof(a), NULL);
		shutdown(p->socket, SHUT_RDWR); /* its end gives back what it had opened */
	}
	for (unsigned i = 0; i < DLM_NFDS; i++)
		if (fds[i] >= 0)
			close(fds[i]);
}

static int on_call(int32_t fd, int32_t revents, void *data)
{
	struct program *p = data;
	struct dlm_call q;
	ssize_t n = recv(fd, &q, sizeof(q), MSG_DONTWAIT | MSG_TRUNC);
	bool any;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	/* What it asked for before this stands in the ring, also when this is its end. */
	if (p->shm && !drain(p, &any))
		n = 0;
	if (n != (ssize_t)sizeof(q) || p->calls || p->overflowed) {
		end(p);
		return 0;
	}
	if (p->shm)
		limit_backlog(p);
	p->calls = true;
	p->opens = !p->shm && (q.op == DLM_CALL_NEW || q.op == DLM_CALL_OPEN);
	q.caller_pid = p->pid;
	q.uid = p->uid;
	q.gid = p->gid;
	tell(p, DLM_SAID_CALL, &q, sizeof(q));
	return 0;
}

/* One user gets a quarter of the connections. The last quarter is kept for root. */
static bool has_room(const struct dlmd_local *l, uint32_t uid)
{
	unsigned own = 0, unprivileged = 0;

	if (l->n_programs >= l->max_programs)
		return false;
	for (const struct program *p = l->programs; p && uid; p = p->next) {
		own += p->uid == uid;
		unprivileged += p->uid != 0;
	}
	return own < l->max_programs / 4 && unprivileged < l->max_programs / 4 * 3;
}

static void refuse(struct dlmd_local *l, int s, const struct ucred *cred)
{
	struct dlm_answer a = { .error = EMFILE };
	uint64_t now = clu_spin_now();

	(void)!send(s, &a, sizeof(a), MSG_NOSIGNAL | MSG_DONTWAIT);
	close(s);
	if (l->refusal_logged_ns && now - l->refusal_logged_ns < REFUSAL_LOG_NS)
		return;
	l->refusal_logged_ns = now;
	clu_log(CLU_WARNING,
		"process %d of user %u is refused: too many connections (%u of %u are open, and a user other than root gets %u); "
		"close handles that are not needed",
		(int)cred->pid, (unsigned)cred->uid, l->n_programs, l->max_programs, l->max_programs / 4);
}

static int on_connection(int32_t fd, int32_t revents, void *data)
{
	struct dlmd_local *l = data;
	int s = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct ucred cred = { .uid = (uid_t)-1 };
	socklen_t len = sizeof(cred);
	struct program *p;

	if (s < 0)
		return 0;
	if (getsockopt(s, SOL_SOCKET, SO_PEERCRED, &cred, &len) < 0 || !has_room(l, cred.uid)) {
		refuse(l, s, &cred);
		return 0;
	}
	p = calloc(1, sizeof(*p));
	if (!p || qb_loop_poll_add(l->loop, QB_LOOP_MED, s, POLLIN, p, on_call) < 0) {
		free(p);
		close(s);
		return 0;
	}
	p->l = l;
	p->id = ++l->next_id;
	p->socket = s;
	p->pid = (uint32_t)cred.pid;
	p->uid = cred.uid;
	p->gid = cred.gid;
	p->next = l->programs;
	l->programs = p;
	l->n_programs++;
	return 0;
}

/* ---- life ---- */

/* Raises the limit of descriptors as far as needed and allowed. Programs never take those that the daemon needs itself. */
static unsigned max_programs(void)
{
	const rlim_t wanted = MAX_CLIENTS * CLIENT_FDS + OTHER_FDS;
	struct rlimit limit = { 0, 0 };

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < wanted) {
		limit.rlim_cur = limit.rlim_max < wanted ? limit.rlim_max : wanted;
		if (setrlimit(RLIMIT_NOFILE, &limit) < 0)
			(void)getrlimit(RLIMIT_NOFILE, &limit);
	}
	if (limit.rlim_cur >= wanted)
		return MAX_CLIENTS;
	return (unsigned)(limit.rlim_cur > 2 * OTHER_FDS ? limit.rlim_cur - OTHER_FDS : OTHER_FDS) / CLIENT_FDS;
}

struct dlmd_local *dlmd_local_new(struct clu_shell *s, void *loop, const char **why)
{
	struct dlmd_local *l = calloc(1, sizeof(*l));
	struct sockaddr_un a = { .sun_family = AF_UNIX };

	if (!l)
		return NULL;
	l->s = s;
	l->loop = loop;
	l->max_programs = max_programs();
	l->socket = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (snprintf(l->path, sizeof(l->path), "%s/" DLM_SOCKET, clu_path(CLU_PATH_RUN)) >= (int)sizeof(l->path)) {
		*why = "the run directory has too long a name for a socket";
	} else {
		memcpy(a.sun_path, l->path, sizeof(a.sun_path));
		(void)unlink(l->path); /* of an earlier instance: the shell lets only one run */
		if (l->socket >= 0 && bind(l->socket, (struct sockaddr *)&a, sizeof(a)) == 0 && chmod(l->path, 0666) == 0 &&
			listen(l->socket, 64) == 0 &&
			qb_loop_poll_add(l->loop, QB_LOOP_MED, l->socket, POLLIN, l, on_connection) == 0)
			return l;
		*why = "the socket for programs cannot be opened in the run directory";
	}
	close(l->socket);
	free(l);
	return NULL;
}

void dlmd_local_free(struct dlmd_local *l)
{
	if (!l)
		return;
	(void)qb_loop_poll_del(l->loop, l->socket);
	close(l->socket);
	(void)unlink(l->path);
	while (l->programs)
		end(l->programs);
	free(l);
}
