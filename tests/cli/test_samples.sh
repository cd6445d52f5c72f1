#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The samples in conf/samples are valid as they stand, and each one's services go on whichever machine fails. Runs in the build
# folder.
set -u
src=$(cd "${srcdir:-.}" && pwd)
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
export HAWSER_DATA_DIR=$src/conf HAWSER_LIBEXEC_DIR=$tmp HAWSER_RUN_DIR=$tmp
failed=0
# The lookup of agents asks this script whether a package has installed one, as drbd-utils does.
mkdir "$tmp/resource" && cp "$src/agents/resource/agent_inspect.sh" "$tmp/resource/" || exit 99

for conf in "$src"/conf/samples/*.conf "$src"/conf/samples/types/*.conf; do
	sample=${conf##*/}
	./ccs_config_validate -f "$conf" >"$tmp/out" 2>&1 || { echo "FAILED: $sample:"; cat "$tmp/out"; failed=1; }
	while read -r node; do
		./rg_test "$src/agents/resource" simulate "$conf" --crash "$node" >"$tmp/out" 2>&1 ||
			{ echo "FAILED: $sample when $node crashes:"; cat "$tmp/out"; failed=1; }
	done < <(sed -n 's/.*<clusternode name="\([^"]*\)".*/\1/p' "$conf")
done
# Those of fence devices have no services; tests/lab/test_fence_devices.py runs them.
for conf in "$src"/conf/samples/fencing/*.conf; do
	if ! ./ccs_config_validate -f "$conf" >"$tmp/out" 2>&1 || grep warning "$tmp/out" | grep -qv 'not installed'; then
		echo "FAILED: $conf:"
		cat "$tmp/out"
		failed=1
	fi
done
exit $failed
