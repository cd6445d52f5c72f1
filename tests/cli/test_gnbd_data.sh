#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# gnbd_serv when its disks fail, and with clients that have no key or take too much.
OWN_NET=1
# In a user namespace, root could not mount the file system that some tests freeze.
if [ -z "${IN_OWN_NET:-}" ] && unshare -n true 2>/dev/null; then
	REAL_ROOT=1 IN_OWN_NET=1 exec unshare -n "$0" "$@"
fi
# shellcheck disable=SC1091
. "${srcdir:-.}/tests/cli/expect.sh"
ip link set lo up || exit 77
for part in data identity restart access; do
	HAWSER_LIBEXEC_DIR=$PWD unshare -m /usr/bin/python3 -B "$src/tests/cli/test_gnbd_$part.py" "$tmp" || exit
done
