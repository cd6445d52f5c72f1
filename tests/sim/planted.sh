#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# No planted bug is in what is shipped. In the release tier, each is found within 2,000 histories, by the promise it breaks.
set -u
bad=0
# The search takes minutes and tests the simulator, not the product. cases.sh replays the recorded histories in every check.
if [ -n "${HAWSER_VM_ROUNDS:-}" ]; then
	"$HAWSER_BUILDDIR/hasim_bugs" prove --within "${WITHIN:-2000}" --jobs 2 || bad=1
fi
if strings -a "$HAWSER_BUILDDIR/hasim_bugs" | grep -q clu_planted; then
	echo "PASS planted bugs can be told from a program's symbols"
else
	echo "FAIL hasim_bugs does not show the symbol that is looked for below"
	bad=1
fi
found=$(find "$HAWSER_BUILDDIR" -maxdepth 2 -type f \( -perm -u+x -o -name '*.so*' -o -name '*.a' \) ! -name hasim_bugs ! -name dlm_explore \
	-exec sh -c 'strings -a "$1" | grep -q "clu_planted\|CLU_BUG_"' sh {} \; -print)
if [ -z "$found" ]; then
	echo "PASS no other program or library holds planted bugs"
else
	echo "FAIL planted bugs are in: $found"
	bad=1
fi
exit $bad
