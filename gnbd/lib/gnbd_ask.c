/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "gnbd_ask.h"

#include <errno.h>
#include <string.h>

#include "clu_client.h"
#include "gnbd_core.h"

#define DEADLINE_MS 60000 /* an export's last clients are waited for */

int gnbd_ask_local(const Hawser__GnbdRequest *q, Hawser__GnbdAnswer **ret, struct clu_buf *why)
{
	struct clu_buf req = CLU_BUF_INIT, ans = CLU_BUF_INIT;
	Hawser__GnbdAnswer *a = NULL;
	struct clu_client *c = NULL;
	void *room = clu_buf_grow(&req, hawser__gnbd_request__get_packed_size(q));
	int r;

	if (!room)
		return -ENOMEM;
	(void)hawser__gnbd_request__pack(q, room);
	r = clu_client_connect("gnbd_serv", DEADLINE_MS, GNBD_ANSWER_MAX, &c);
	if (!r)
		r = clu_client_call(c, req.data, req.len, DEADLINE_MS, &ans);
	(void)clu_client_close(c);
	clu_buf_free(&req);
	if (ans.len)
		a = hawser__gnbd_answer__unpack(NULL, ans.len, (const uint8_t *)ans.data);
	clu_buf_free(&ans);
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
