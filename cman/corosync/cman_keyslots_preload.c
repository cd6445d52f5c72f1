/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into corosync, between it and the two functions of libknet that change keys.
 *
 * knet holds two keys: it sends with one and accepts both. A safe change has three steps (load, switch, drop), and each must be
 * complete on all nodes before the next begins. corosync takes all three without waiting for the other nodes (doc/corosync.md).
 * While this library is armed, it lets corosync load the key, and leaves the other two steps to cmand (cmand_keys.h).
 *
 * It links nothing of Hawser, and touches no packet.
 */
#include "config.h"

#include <dlfcn.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "clu_hash.h"
#include "cman_keyslots.h"

#define STACK_BYTES (256 * 1024) /* corosync locks all its memory */

/* The ABI of libknet.so.1: knet_handle_crypto_set_config(3). */
struct knet_crypto {
	char model[16], cipher[16], hash[16];
	unsigned char key[4096];
	unsigned key_len;
};

int knet_handle_crypto_set_config(void *knet, struct knet_crypto *crypto, uint8_t slot);
int knet_handle_crypto_use_config(void *knet, uint8_t slot);

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_once_t once = PTHREAD_ONCE_INIT;

/* Slots are 1 and 2; 0 is cleartext. corosync's own slot numbers are ignored: they assume that each change was completed. */
static struct {
	void *knet;
	uint64_t fingerprint[3]; /* by slot; 0: empty */
	uint8_t newest, sending;
	bool armed;
	bool deferred; /* the newest key was loaded while armed */
	int socket;
} slots;

static int real_set(struct knet_crypto *crypto, uint8_t slot)
{
	int (*set)(void *, struct knet_crypto *, uint8_t) = dlsym(RTLD_NEXT, "knet_handle_crypto_set_config");

	errno = ENOSYS;
	return set ? set(slots.knet, crypto, slot) : -1;
}

static int real_use(uint8_t slot)
{
	int (*use)(void *, uint8_t) = dlsym(RTLD_NEXT, "knet_handle_crypto_use_config");

	errno = ENOSYS;
	return use ? use(slots.knet, slot) : -1;
}

/* FNV-1a. It tells keys apart, and is seen by root on the members only. */
static uint64_t hash(uint64_t h, const void *data, size_t len)
{
	return clu_fnv64(h, data, len);
}

/* Never 0. The model is left out, since nodes with different crypto libraries understand each other. */
static uint64_t fingerprint(const struct knet_crypto *c)
{
	uint64_t h = hash(0xcbf29ce484222325u, c->key, c->key_len < sizeof(c->key) ? c->key_len : sizeof(c->key));

	h = hash(h, c->cipher, strnlen(c->cipher, sizeof(c->cipher)));
	return hash(h, c->hash, strnlen(c->hash, sizeof(c->hash))) | 1;
}

static int load(struct knet_crypto *crypto)
{
	uint8_t spare = slots.sending == 1 ? 2 : 1;
	int r = real_set(crypto, spare);

	if (r == 0) {
		slots.fingerprint[spare] = fingerprint(crypto);
		slots.newest = spare;
		slots.deferred = slots.armed;
	}
	return r;
}

static int switch_to(uint8_t slot)
{
	int r = slot == slots.sending ? 0 : real_use(slot);

	if (r == 0)
		slots.newest = slots.sending = slot;
	return r;
}

static int drop_unused(void)
{
	static struct knet_crypto none = { .model = "none", .cipher = "none", .hash = "none" };

	for (uint8_t slot = 1; slot <= 2; slot++) {
		int r = slot == slots.sending || !slots.fingerprint[slot] ? 0 : real_set(&none, slot);

		if (r < 0)
			return r;
		if (slot != slots.sending)
			slots.fingerprint[slot] = 0;
	}
	return 0;
}

/* 0, or negative with errno set. */
static int carry_out(const char *command)
{
	if (!strcmp(command, CMAN_KEYSLOTS_SWITCH))
		return switch_to(slots.newest);
	if (!strcmp(command, CMAN_KEYSLOTS_DROP))
		return switch_to(slots.newest) < 0 ? -1 : drop_unused();
	if (!strcmp(command, CMAN_KEYSLOTS_ARM) || !strcmp(command, CMAN_KEYSLOTS_DISARM)) {
		slots.armed = !strcmp(command, CMAN_KEYSLOTS_ARM);
		return 0;
	}
	errno = EINVAL;
	return -1;
}

static void answer(const char *command, char ret[CMAN_KEYSLOTS_LINE])
{
	pthread_mutex_lock(&lock);
	if (carry_out(command) < 0)
		snprintf(ret, CMAN_KEYSLOTS_LINE, "error %.100s", strerror(errno));
	else
		snprintf(ret, CMAN_KEYSLOTS_LINE, CMAN_KEYSLOTS_OK "%" PRIx64 " %" PRIx64 " %d %d",
			slots.fingerprint[slots.newest], slots.fingerprint[slots.sending],
			slots.deferred && slots.fingerprint[1] && slots.fingerprint[2], slots.armed);
	pthread_mutex_unlock(&lock);
}

static void *serve(void *unused)
{
	for (;;) {
		char command[CMAN_KEYSLOTS_LINE], line[CMAN_KEYSLOTS_LINE];
		struct sockaddr_un from;
		socklen_t len = sizeof(from);
		ssize_t n = recvfrom(slots.socket, command, sizeof(command) - 1, 0, (struct sockaddr *)&from, &len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			break;
		command[n] = '\0';
		answer(command, line);
		/* The client has a deadline, and reports a lost answer. */
		(void)sendto(slots.socket, line, strlen(line), MSG_DONTWAIT, (struct sockaddr *)&from, len);
	}
	close(slots.socket);
	return NULL;
}

static int listen_at(const char *path)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };

	if ((size_t)snprintf(addr.sun_path, sizeof(addr.sun_path), "%s", path) >= sizeof(addr.sun_path))
		return ENAMETOOLONG;
	(void)unlink(path);
	/* bind() gives the file the mode of the socket. */
	return fchmod(slots.socket, 0600) < 0 || bind(slots.socket, (struct sockaddr *)&addr, sizeof(addr)) < 0 ? errno : 0;
}

/* The thread takes none of corosync's signals. */
static int start_thread(void)
{
	pthread_attr_t attr;
	pthread_t thread;
	sigset_t all, before;
	int error = pthread_attr_init(&attr);

	if (error)
		return error;
	(void)pthread_attr_setstacksize(&attr, STACK_BYTES);
	(void)pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&thread, &attr, serve, NULL);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attr);
	return error;
}

/* Without a server nobody arms the library, and cmand reports that it is not loaded. */
static void start_server(void)
{
	const char *path = getenv(CMAN_KEYSLOTS_ENV);
	int error;

	if (!path)
		return;
	slots.socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	error = slots.socket < 0 ? errno : listen_at(path);
	if (!error)
		error = start_thread();
	if (!error)
		return;
	fprintf(stderr, "%s cannot be served: %s; a key change will not wait for slow nodes\n", path, strerror(error));
	if (slots.socket >= 0)
		close(slots.socket);
}

static bool is_none(const struct knet_crypto *c)
{
	return !strcmp(c->model, "none") || (!strcmp(c->cipher, "none") && !strcmp(c->hash, "none"));
}

int knet_handle_crypto_set_config(void *knet, struct knet_crypto *crypto, uint8_t slot)
{
	int r = 0;

	pthread_mutex_lock(&lock);
	slots.knet = knet;
	if (!is_none(crypto))
		r = load(crypto);
	else if (!slots.deferred)
		r = drop_unused();
	pthread_mutex_unlock(&lock);
	return r;
}

int knet_handle_crypto_use_config(void *knet, uint8_t slot)
{
	int r = 0;

	pthread_mutex_lock(&lock);
	slots.knet = knet;
	if (!slot || !slots.deferred)
		r = switch_to(slot ? slots.newest : 0);
	pthread_mutex_unlock(&lock);
	if (r == 0)
		pthread_once(&once, start_server);
	return r;
}
