/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "gnbd_ask.h"

#include <errno.h>

#include "clu_client.h"

#define DEADLINE_MS 60000 /* an export's last clients are waited for */

int gnbd_ask_local(const Hawser__GnbdRequest *q, Hawser__GnbdAnswer **ret, struct clu_buf *why)
{
	ProtobufCMessage *answer = NULL;
	int r = clu_client_once_pb("gnbd_serv", &q->base, DEADLINE_MS, &hawser__gnbd_answer__descriptor, &answer);
	Hawser__GnbdAnswer *a = (Hawser__GnbdAnswer *)answer;

	if (!r && !a)
		r = -EBADMSG;
	if (r < 0 && a && *a->why)
		clu_buf_str(why, a->why);
	else if (r < 0)
		clu_client_explain("gnbd_serv", r, why);
	if (!r && ret)
		*ret = a;
	else if (a)
		hawser__gnbd_answer__free_unpacked(a, NULL);
	return r;
}
