/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_serv's threads. They take no signals, which belong to the loop. */
#ifndef SERV_THREAD_H
#define SERV_THREAD_H

#include <pthread.h>

/* If ret is NULL, the thread is detached and has a small stack: there may be thousands. 0 or negative errno. */
int serv_thread_start(void *(*run)(void *), void *data, pthread_t *ret);

#endif
