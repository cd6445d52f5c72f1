#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# tests/fuzz/lvs.sh [SECONDS [NAME...]]: runs heartbeats, check replies and the converter under libFuzzer and sanitizers,
# side by side, each for 300 s. It needs clang and the config.h of a build (HAWSER_BUILD, default build/), and compiles only
# what the targets use. An input that fails is kept; add it to tests/fuzz/corpus with the fix.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
build=${HAWSER_BUILD:-$top/build}
lvs=$top/agents/lvs
seconds=${1:-300}
names=("${@:2}")
[ $# -gt 1 ] || names=(pulse_heartbeat lvs_reply lvs_convert)
work=$(mktemp -d) || exit 1

fuzz() {
	local sources=("$top/tests/fuzz/fuzz_$1.c" "$top/lib/core/clu_buf.c" "$lvs/core/lvs_addr.c") libs=(-lm)

	case $1 in
	pulse_heartbeat)
		sources+=("$lvs"/core/pulse_*.c "$lvs/config/lvs_key.c" "$top/lib/core/clu_out.c" "$top/lib/base/clu_store.c")
		libs+=(-lgnutls -lprotobuf-c)
		;;
	lvs_reply) sources+=("$lvs/checks/lvs_reply.c") ;;
	lvs_convert)
		sources+=("$lvs"/config/{fos_conf,lvs_conf*,lvs_foreign,lvs_keepalived,lvs_lex,lvs_text,lvs_xml}.c "$lvs/core/lvs_conf_value.c")
		libs+=(-lxml2)
		;;
	esac
	clang -std=gnu11 -O1 -g -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all -D_GNU_SOURCE -I"$build" \
		-I"$top"/lib/{core,base} -I"$lvs"/{core,config,checks} -I/usr/include/libxml2 -o "$work/$1" "${sources[@]}" "${libs[@]}" &&
		mkdir "$work/$1.corpus" &&
		"$work/$1" -max_total_time="$seconds" -artifact_prefix="$work/$1-" "$work/$1.corpus" "$top/tests/fuzz/corpus/$1"
}

for name in "${names[@]}"; do
	if fuzz "$name" >"$work/$name.log" 2>&1; then
		echo "PASS $name: $(tail -n 1 "$work/$name.log")"
	else
		tail -n 40 "$work/$name.log"
		echo "FAIL $name: see $work"
		touch "$work/failed"
	fi &
done
wait
[ ! -e "$work/failed" ] && rm -r "$work"
