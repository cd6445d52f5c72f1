/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The folder below CLU_PATH_RUN with a file for each service that may be active here. rgmanager writes it, and others count. */
#ifndef CLU_DEFINITIONS_H
#define CLU_DEFINITIONS_H

#define CLU_DEFINITIONS_DIR "rgmanager.definitions"

#endif
