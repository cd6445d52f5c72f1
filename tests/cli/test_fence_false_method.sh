#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# fence_node does not believe a method that has called the running node off. The keys in the record are a stored format.
set -u
status=0
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

mkdir "$tmp/fence"
cat >"$tmp/fence/fence_ilo" <<END
#!/bin/sh
input=\$(cat)
action=\$(echo "\$input" | sed -n 's/^action=//p') port=\$(echo "\$input" | sed -n 's/^port=//p')
printf '%s ' "\${action:-reboot}-\$port" >>"$tmp/ran"
[ "\$action-\$port" != off-foreign ] || echo "Success: Already OFF"
END
chmod 755 "$tmp/fence/fence_ilo"

# expect ATTRIBUTES CODE STEPS [OPTION...]
expect() {
	cat >"$tmp/cluster.conf" <<END
<cluster name="shop" config_version="1">${cman:-}
  <clusternodes><clusternode name="n1" nodeid="1"><fence>
    <method name="a"><device name="bmc" port="foreign" $1/></method><method name="b"><device name="bmc" port="own"/></method>
  </fence></clusternode></clusternodes>
  <fencedevices><fencedevice name="bmc" agent="fence_ilo"/></fencedevices>
</cluster>
END
	want="$2 $3"
	shift 3
	: >"$tmp/ran"
	HAWSER_CONF=$tmp/cluster.conf HAWSER_LIBEXEC_DIR=$tmp HAWSER_RUN_DIR=$tmp/run HAWSER_STATE_DIR=$tmp \
		./fence_node -e 0 "$@" n1 2>"$tmp/err"
	got="$? $(cat "$tmp/ran")"
	if [ "$got" != "$want" ]; then
		echo "FAILED: \"$got\", expected \"$want\""
		cat "$tmp/err"
		status=1
	fi
}

expect '' 0 'off-foreign '
printf 'hawser devices 1\n1d7555011f6375fe on\n' >"$tmp/fenced.devices"
expect 'action="off"' 0 'off-foreign '
printf 'hawser devices 1\n1d7555011f6375fe off\n' >"$tmp/fenced.devices"
expect '' 0 'off-foreign off-own on-own '
expect '' 1 'off-foreign ' -m 1
expect 'method="cycle"' 0 'off-own on-own '
echo damaged >"$tmp/fenced.devices"
expect '' 0 'off-foreign '
grep -q 'is damaged' "$tmp/err" || { echo "FAILED: no warning about the damaged record"; status=1; }

# A pair's node whose fenced has ended without leaving the domain may have lost a split.
cman='<cman two_node="1" expected_votes="1"/>'
expect '' 0 'off-own on-own ' -m 2
mkdir -p "$tmp/run" && : >"$tmp/run/fenced.joined"
expect '' 1 '' -m 2
expect '' 0 'off-own on-own ' -m 2 --force
cman=
expect '' 0 'off-own on-own ' -m 2
exit $status
