/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lines in the answer to the request "applied" that hawser-rehearse looks for. */
#ifndef RG_APPLIED_H
#define RG_APPLIED_H

#define RG_APPLIED_FORMER "%s runs on %s by its former definition: " /* service, node; the reason follows */
#define RG_APPLIED_MORE "more such services are not named here"

#endif
