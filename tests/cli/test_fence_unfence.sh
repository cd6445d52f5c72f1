#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# fenced.service starts after exit codes 0 and 2 of "fence_node -U". A switch that is down stops it only from <unfence>.
set -u
status=0
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

mkdir "$tmp/fence"
for agent in fence_brocade fence_scsi; do
	printf '#!/bin/sh\necho "no answer"\nexit 1\n' >"$tmp/fence/$agent"
	chmod 755 "$tmp/fence/$agent"
done
cat >"$tmp/cluster.conf" <<'END'
<cluster name="shop" config_version="1">
  <clusternodes>
    <clusternode name="n1" nodeid="1"><fence><method name="a"><device name="san" port="1"/></method></fence></clusternode>
    <clusternode name="n2" nodeid="2"><fence><method name="a"><device name="san" port="2"/></method></fence>
      <unfence><device name="san" port="2" action="on"/></unfence></clusternode>
    <clusternode name="n3" nodeid="3"><fence><method name="a"><device name="scsi" key="3"/></method>
      <method name="b"><device name="san" port="3"/></method></fence></clusternode>
  </clusternodes>
  <fencedevices>
    <fencedevice name="san" agent="fence_brocade"/>
    <fencedevice name="scsi" agent="fence_scsi"/>
  </fencedevices>
</cluster>
END

expect() {
	HAWSER_CONF=$tmp/cluster.conf HAWSER_LIBEXEC_DIR=$tmp HAWSER_RUN_DIR=$tmp/run ./fence_node -U --force "$1" 2>"$tmp/err"
	code=$?
	if [ "$code" != "$2" ] || ! grep -q 'no answer' "$tmp/err" || ! grep -qx "unfence $1 failed" "$tmp/err"; then
		echo "FAILED: $1: exit code $code, expected $2"
		cat "$tmp/err"
		status=1
	fi
}

expect n1 2
expect n2 1
expect n3 1
exit $status
