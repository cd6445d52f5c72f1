#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# The lock manager's core in every order of events, within small bounds. doc/locks.md has the large ones.
set -u
bad=0
while read -r settings; do
	echo "dlm_explore $settings"
	# shellcheck disable=SC2086
	"$HAWSER_BUILDDIR/dlm_explore" $settings </dev/null || bad=1
done <<END
calls=4 api=1 start=1 tosses=1
calls=4 api=0 start=1 names=2
calls=3 api=2 start=2 nodes=2
calls=2 api=1 nodes=2 releases=1
calls=2 api=1 nodes=2 breaks=1 inquorate=1
calls=1 api=2 start=2 locks=1 crashes=1
calls=1 api=1 start=3
walks=20000 calls=14 api=1 names=2 locks=3 tosses=8
walks=20000 calls=16 api=3 start=2 locks=1 breaks=1 crashes=1
walks=20000 calls=24 api=3 nodes=4 tosses=8 breaks=2 crashes=2 releases=1 exits=1 inquorate=1 seed=40000
walks=10000 calls=16 api=2 tosses=4 breaks=1 crashes=1
walks=100000 calls=16 api=3 tosses=4 breaks=2 crashes=1 exits=1 inquorate=1 planted=1
END
exit $bad
