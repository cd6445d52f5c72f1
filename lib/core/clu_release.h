/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A running cluster mixes only with the release before this one. Each daemon's proto_min is that release's version. */
#ifndef CLU_RELEASE_H
#define CLU_RELEASE_H

#define CLU_PREVIOUS_RELEASE "1.0.0"
#define CLU_ADVICE_PREVIOUS_RELEASE \
	"install hawser " CLU_PREVIOUS_RELEASE " on all nodes first, or stop the whole cluster for the upgrade"

#endif
