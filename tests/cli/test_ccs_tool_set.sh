#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ccs_tool set, put and remove: a second run changes nothing, and a refusal leaves the file as it was.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"

# leaves CODE PATTERN WORD...: the file stays byte for byte.
leaves() {
	cp "$HAWSER_CONF" "$tmp/before"
	expect "$1" "$2" ./ccs_tool "${@:3}"
	cmp "$tmp/before" "$HAWSER_CONF" || { echo "FAIL: $*: the file was changed"; failed=1; }
}

# once WORD...: the first run changes the file, and the second does not.
once() {
	expect 0 '^Changed\.$' ./ccs_tool "$@"
	leaves 0 '^Unchanged\.$' "$@"
}

lacks() {
	! grep -E -- "$1" "$HAWSER_CONF" || { echo "FAIL: /$1/ is still there"; failed=1; }
}

cat >"$HAWSER_CONF" <<'X'
<?xml version="1.0"?>
<cluster name="alpha" config_version="7">
	<!-- stays -->
	<clusternodes>
		<clusternode name="n1" nodeid="1"><fence><method name="power"><device name="apc" port="1"/></method></fence></clusternode>
	</clusternodes>
	<fencedevices><fencedevice name="apc" agent="fence_apc" ipaddr="10.9.0.1" login="a" passwd="b"/></fencedevices>
</cluster>
X
leaves 0 '^Unchanged\.$' set fencedevice:apc login=a
leaves 0 '^Unchanged\.$' remove service:web ip:10.0.0.5

leaves 0 '^Would change\.$' set --dry-run totem token=5000
once set service:web recovery=relocate
once set service:web fs:data device=/dev/sdb1 'mountpoint=/srv/a&b'
once set service:web fs:data ip:10.0.0.5/24
once set service:web ip:10.0.0.5 monitor_link=0
has "$HAWSER_CONF" 'config_version="11"' '<!-- stays -->' 'mountpoint="/srv/a&amp;b">' '^        <ip address="10.0.0.5/24" monitor_link="0"/>'
once set service:web recovery-
once remove service:web ip:10.0.0.5
lacks 'recovery|<ip'

once set resources script:init file=/bin/true
once set service:web script:init
once set failoverdomain:east failoverdomainnode:n1 priority=1
once set totem token=5000
has "$HAWSER_CONF" '<script ref="init"/>' '<failoverdomainnode name="n1" priority="1"/>' '<totem token="5000"/>'
leaves 1 'nothing was changed' remove resources script:init

method=(clusternode:n1 fence method:power)
once set "${method[@]}" device:apc +port=2
leaves 1 '2 elements <device> fit' remove "${method[@]}" device:apc
once remove "${method[@]}" device:apc +port=1
has "$HAWSER_CONF" '<device name="apc" port="2"/>'
lacks 'port="1"'

echo '<service name="web"><ip address="10.0.0.6"/></service>' >"$tmp/web.xml"
once put "$tmp/web.xml"
lacks '<fs'
echo '<script name="more" file="/bin/true"/>' >"$tmp/more.xml"
once put service:web ip:10.0.0.6 "$tmp/more.xml"
has "$HAWSER_CONF" '^        <script name="more"'
echo '<service name="web">' >"$tmp/web.xml"
leaves 1 'web.xml:1' put "$tmp/web.xml"
leaves 1 'ccs_tool update' put "$HAWSER_CONF"

leaves 1 'write passwd@=FILE' set fencedevice:apc passwd=visible
leaves 1 'holds a secret' set service:web netfs:n options=password=visible
leaves 1 'holds a secret' remove fencedevice +passwd=b
echo 'new"one' >"$tmp/password"
once set fencedevice:apc "passwd@=$tmp/password"
has "$HAWSER_CONF" 'passwd="new&quot;one"'
leaves 0 '^Unchanged\.$' set fencedevice:apc passwd@=- <"$tmp/password"
leaves 1 'is empty' set fencedevice:apc passwd@=- </dev/null
leaves 1 'cannot be read' set fencedevice:apc "passwd@=$tmp/none"

leaves 1 'did you mean recovery' set service:web recovry=restart
leaves 1 'say which <service>' remove service
leaves 1 'names no element' remove service:
leaves 1 '<servce> is no element' remove servce:web
leaves 1 'cannot be removed' remove cluster
leaves 1 'takes no attributes' remove service:web recovery=restart
leaves 1 'what identifies' set service:web name=shop
leaves 1 'the path comes first' set service:web recovery=restart fs:data
leaves 1 'name the element' set recovery=restart
leaves 1 'control character' set service:web $'depend=a\nb'
leaves 1 'not UTF-8' set service:web $'depend=\xff'
leaves 1 'ccs_tool maintenance' set rm maintenance=1
leaves 1 'config_version' set cluster config_version=99
leaves 1 'Usage' set --nonsense service:web
leaves 1 'Usage' remove
leaves 1 'needs a running cluster' set --wait service:web
leaves 1 'Usage' arbiter
leaves 1 'no host name' arbiter ../keys
leaves 1 'leave host= out' arbiter 127.0.0.1 host=127.0.0.2
leaves 1 'algorithm' arbiter 127.0.0.1 algorithm=dice
leaves 0 'Usage' put -h

leaves 0 '^Unchanged\.$' set -o "$tmp/copy" service:web
has "$tmp/copy" '<service name="web">'
once remove service:web
expect 0 '^Configuration validates$' ./ccs_config_validate
exit $failed
