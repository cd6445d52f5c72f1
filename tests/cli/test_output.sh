#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# A command whose output cannot be written fails and says so: what a script has saved would be taken for the whole.
set -u
status=0
src=${HAWSER_SRCDIR:-$srcdir}
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
HAWSER_RUN_DIR=$tmp HAWSER_STATE_DIR=$tmp HAWSER_LOG_DIR=$tmp HAWSER_DATA_DIR=$src/conf
export HAWSER_RUN_DIR HAWSER_STATE_DIR HAWSER_LOG_DIR HAWSER_DATA_DIR
if ! [ -w /dev/full ]; then
	echo "skipped: no /dev/full"
	exit 77
fi

full() {
	"$@" >/dev/full 2>"$tmp/err" </dev/null
	code=$?
	if [ $code -eq 0 ] || ! grep -q 'could not be written' "$tmp/err"; then
		echo "FAILED: $* with a full disk: exit status $code"
		cat "$tmp/err"
		status=1
	fi
}

for tool in ccs_tool ccs_config_validate ccs_config_dump ccs_test cman_tool fence_tool fence_node fence_check fence_ack_manual clustat \
	clusvcadm rg_test lvsd mkqdisk gnbd_export gnbd_import gnbd_monitor agents/fence/fence_ipmilan agents/resource/ip \
	clulog clufindhostname dlm_fence; do
	full "./$tool" --help
done
conf=$src/conf/cluster.conf.sample
full ./ccs_config_validate "$conf"
full ./ccs_config_validate --json "$conf"
full ./ccs_tool lsnode -c "$conf"
full ./ccs_tool lsfence -c "$conf"
full ./ccs_tool lsservice -c "$conf"
full ./ccs_tool diff "$conf" "$src/tests/golden/ccs/good-r5-gui-two-node.conf"
full ./lvsd -t -c "$src/conf/lvs.cf.sample"
full ./rg_test noop "$conf" start service web
full agents/resource/ip meta-data

# An agent's metadata that is cut off would be taken for that of an agent without parameters.
for agent in "$src/agents/resource/script" "$src/agents/resource/service" agents/lvs/lvs; do
	sh "$agent" meta-data >/dev/full 2>/dev/null && { echo "FAILED: $agent meta-data with a full disk"; status=1; }
done
exit $status
