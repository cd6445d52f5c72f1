/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CMAN_CHECK_INSTALL_H
#define CMAN_CHECK_INSTALL_H

/* `before`, and the command that installs packages on this machine. The text is valid until the next call. */
const char *cman_install_remedy(const char *before, const char *packages);

#endif
