#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Completion offers what each tool's --help names, and knows every tool that is installed for people.
set -u
export PATH=$HAWSER_BUILDDIR:$PATH
# shellcheck disable=SC1091
. "$HAWSER_SRCDIR/conf/completion/hawser"
status=0

offers() { # TOOL WORDS-BEFORE CURRENT EXPECTED...
	local tool=$1 before=$2 cur=$3 want
	shift 3
	# shellcheck disable=SC2206
	COMP_WORDS=($tool $before "$cur")
	COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
	COMPREPLY=()
	_hawser
	for want in "$@"; do
		printf '%s\n' "${COMPREPLY[@]}" | grep -qxF -- "$want" ||
			{ echo "FAILED: $tool $before $cur: $want is not offered (but: ${COMPREPLY[*]})"; status=1; }
	done
}

offers cman_tool "" "" join leave status nodes wait kill expected version
offers cman_tool join -- --wait --timeout --make-key
offers ccs_tool "" "" update lsnode addnode addnodeids create upgrade edit diff history rollback effective backup restore
offers ccs_tool update - -L --lax --dry-run --force --wait
offers ccs_tool create - --nodes --fence --persistent --configfile
offers ccs_tool query - -n --help
offers ccs_tool upgrade - --help
[ "${#COMPREPLY[@]}" = 2 ] || { echo "FAILED: ccs_tool upgrade has only its help (but: ${COMPREPLY[*]})"; status=1; }
offers ccs_tool diff - --json
offers ccs_tool history - --json
offers ccs_tool "addnode -n 3" - --no_ccs --wait
offers ccs_test "" "" connect get get_list disconnect
offers ccs_config_validate "" - --file --json --lax --running --verbose -R -t
offers fence_tool "" "" ls join leave dump
offers dlm_tool "" "" ls status why holders join leave lockdump lockdebug deadlock_check
offers dlm_tool ls - -n --json
offers clustat "" - -i -x -l --json
offers clusvcadm "" - -e -d -r -s -R -F -Z -U
offers rg_test "" "" agents rules test noop delta simulate
offers rg_test "simulate x.conf" -- --crash --partition --fail-stop --boot-time --json
offers rg_test "simulate $HAWSER_SRCDIR/conf/cluster.conf.sample --crash" "" n1 n2 n3
offers rg_test "simulate $HAWSER_SRCDIR/conf/cluster.conf.sample --disable" "" lvs
offers cmannotifyd "" - -f --script-debug --realtime
offers lvsd "" --st --status --stop
offers mkqdisk "" - -L -c -l -f --json
offers mkqdisk "-c" "$HAWSER_SRCDIR/conf/cl" "$HAWSER_SRCDIR/conf/cluster.rng"
offers qdiskd "" - -f -Q --no-watchdog
offers gnbd_serv "" - -n -p --psk-file
offers gnbd_export "" - -e -d --allow --json --properties
offers gnbd_import "" - -i -r --psk-file
# The script finds its libraries only when it is installed.
hawser-postgres() {
	sed "s|@agentdir@|$HAWSER_SRCDIR/agents/resource|" "$HAWSER_SRCDIR/agents/resource/hawser-postgres.in" | sh -s -- "$@"
}
offers hawser-postgres "--cluster 15/main" "" primary standby adopt release
for tool in hawser-postgres dlm_tool qdiskd mkqdisk cman_tool ccs_tool ccs_config_validate ccs_test fence_tool fence_node fence_check fence_ack_manual clustat clusvcadm lvsd rg_test \
	cmannotifyd cman_notify gnbd_serv gnbd_export gnbd_import gnbd_monitor; do
	complete -p "$tool" >/dev/null || { echo "FAILED: no completion for $tool"; status=1; }
done
exit $status
