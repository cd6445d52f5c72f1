#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Whole clusters in virtual time, each history from a seed; the same seed must give the same history.
set -u
hasim=$HAWSER_BUILDDIR/hasim
bad=0
seeds=${SIM_SEEDS:-5000}
with_edits=$((seeds / 20 + 1))
if "$hasim" explore --jobs 2 --seeds "1..$((seeds - seeds / 20))"; then
	echo "PASS explore"
else
	echo "FAIL explore: look at one with: hasim seed N --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --gnbd --seeds 1..100; then
	echo "PASS explore with gnbd_serv"
else
	echo "FAIL explore with gnbd_serv: look at one with: hasim seed N --gnbd --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --rules --seeds 1..100; then
	echo "PASS explore with all placement rules"
else
	echo "FAIL explore with all placement rules: look at one with: hasim seed N --rules --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --edits --seeds "1..$with_edits"; then
	echo "PASS explore with edits"
else
	echo "FAIL explore with edits: look at one with: hasim seed N --edits --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --quiet-edits --nodes 3 --seeds 1..6 | grep -A2 '^rehearsals: [0-9][0-9][0-9]' | grep '^0 seeds failed'; then
	echo "PASS edits do what their rehearsal said"
else
	echo "FAIL edits do what their rehearsal said: run hasim explore --quiet-edits --nodes 3 --seeds 1..6"
	bad=1
fi
if "$hasim" explore --jobs 2 --edits --by-hand --nodes 3 --seeds 1..60; then
	echo "PASS explore with work by hand"
else
	echo "FAIL explore with work by hand: look at one with: hasim seed N --edits --by-hand --nodes 3 --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --pair --seeds 1..300; then
	echo "PASS explore of pairs"
else
	echo "FAIL explore of pairs: look at one with: hasim seed N --pair --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --early --seeds 1..60 && "$hasim" explore --jobs 2 --early --pair --seeds 1..60; then
	echo "PASS explore with early rings"
else
	echo "FAIL explore with early rings: look at one with: hasim seed N --early [--pair] --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --unseen --seeds 1..150; then
	echo "PASS explore with unseen losses"
else
	echo "FAIL explore with unseen losses: look at one with: hasim seed N --unseen --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --rooms --seeds 1..60; then
	echo "PASS explore of two rooms"
else
	echo "FAIL explore of two rooms: look at one with: hasim seed N --rooms --trace"
	bad=1
fi
if "$hasim" explore --jobs 2 --replication --seeds 1..150; then
	echo "PASS explore with a replicated service"
else
	echo "FAIL explore with a replicated service: look at one with: hasim seed N --replication --trace"
	bad=1
fi
one=$("$hasim" seed 7 --trace | cksum)
two=$("$hasim" seed 7 --trace | cksum)
if [ "$one" = "$two" ]; then
	echo "PASS replay"
else
	echo "FAIL replay: the same seed gave two histories"
	bad=1
fi
exit $bad
