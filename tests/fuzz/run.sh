#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# tests/fuzz/run.sh SECONDS NAME...: builds fuzz_NAME with libFuzzer and sanitizers in build/fuzz, and runs each so long.
# Needs clang and a tree after autoreconf. What fails is kept in build/fuzz as NAME-crash-*; add it to the corpus with the fix.
set -eu
[ $# -ge 2 ] || { echo "usage: $0 SECONDS NAME..., for example: $0 300 pulse_heartbeat lvs_reply lvs_convert" >&2; exit 2; }
top=$(cd "$(dirname "$0")/../.." && pwd)
seconds=$1
shift
mkdir -p "$top/build/fuzz"
cd "$top/build/fuzz"
[ -e Makefile ] || ../../configure -q CC=clang --enable-fuzzers --enable-sanitizers=address,undefined
for name; do
	make -s -j2 "fuzz_$name"
	mkdir -p "found/$name"
	UBSAN_OPTIONS=halt_on_error=1 "./fuzz_$name" -max_total_time="$seconds" -timeout=20 -artifact_prefix="$name-" \
		"found/$name" "$top/tests/fuzz/corpus/$name" >"$name.log" 2>&1 || { tail -n 40 "$name.log"; exit 1; }
	echo "PASS $name: $(tail -n 1 "$name.log")"
done
