#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# pulse keeps its promises, and each planted bug breaks the one that guards against it.
status=0
./hasim_pair 1 1000 || status=1
while read -r bug promise; do
	found=$(env "BUG_$bug=1" ./hasim_pair_bugs 1 5000)
	echo "$bug: $found"
	case $found in
	"seed "*": $promise: "*) ;;
	*) echo "FAIL: $bug must break the promise \"$promise\""; status=1 ;;
	esac
done <<END
NO_CLAIM exclusive
OLD_CONSENT exclusive
FAILED_STOP_IGNORED exclusive
BOTH_STAY converges
NO_DEAD_TIMER takeover
ISOLATED_STAYS served
CLAIM_IGNORED served
NO_YIELD served
STALE_CHECKS served
HASTY_YIELD steady
OLD_SEQUENCE replay
OLD_INCARNATION replay
OWN_HEARTBEAT replay
END
exit $status
