#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# gnbd_serv when its disks fail, and with clients that have no key or take too much.
OWN_NET=1
# shellcheck disable=SC1091
. "${srcdir:-.}/tests/cli/expect.sh"
ip link set lo up || exit 77
unshare -m /usr/bin/python3 -B "$src/tests/cli/test_gnbd_data.py" "$tmp"
