#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# hawser-prefetch reads regular files of the system disks, and nothing else.
# shellcheck disable=SC1091
. "${srcdir:-.}/tests/cli/expect.sh"

prefetch=${srcdir:-.}/rgmanager/daemon/hawser-prefetch
mkfifo "$tmp/pipe"
expect 0 '^2 files' "$prefetch" <<<$'file /etc/passwd\nfile /bin/sh\nfile /etc/passwd'
expect 0 '^2 files' "$prefetch" <<<'programs no-such-program /usr/bin/sl?ep'
for other in /dev/zero /proc/version /etc /missing "$tmp/pipe" '/etc/pass*'; do
	expect 0 '^0 files' "$prefetch" <<<"file $other"
done
exit $failed
