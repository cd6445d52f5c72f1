/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Threads of gnbd_serv and gnbd_recvd. They take no signals, which belong to the loop. */
#ifndef GNBD_THREAD_H
#define GNBD_THREAD_H

#include <pthread.h>

/* If ret is NULL, the thread is detached and has a small stack: there may be thousands. 0 or negative errno. */
int gnbd_thread_start(void *(*run)(void *), void *data, pthread_t *ret);

#endif
