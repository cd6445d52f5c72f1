#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# cman_tool report: the lines of the span, from every node that answers, and no planted secret. A script stands in for ssh.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
export LC_ALL=C
mkdir "$tmp/bin" "$tmp/n2" "$tmp/out"
PATH=$tmp/bin:$PWD:$PATH
self=$(uname -n)

cat >"$tmp/bin/ssh" <<X
#!/bin/bash
[ "\${*: -2:1}" = other2 ] || { echo "ssh: no route to host" >&2; exit 255; }
echo "Welcome"
HAWSER_LOG_DIR=$tmp/n2 exec sh -c "\${*: -1}"
X
printf '#!/bin/sh\necho "kernel: Command line: ro rd.iscsi.password=planted-kernel"\n' >"$tmp/bin/journalctl"
chmod +x "$tmp"/bin/*
cat >"$HAWSER_CONF" <<X
<cluster name="alpha" config_version="7">
  <!-- planted-comment -->
  <totem token="3000"/>
  <clusternodes>
    <clusternode name="$self" nodeid="1"/><clusternode name="other2" nodeid="2"/><clusternode name="other3" nodeid="3"/>
  </clusternodes>
  <fencedevices><fencedevice name="apc" agent="fence_site" ipaddr="10.9.0.1" passwd="planted-1" door="planted-unknown"/></fencedevices>
  <rm><service name="s"><netfs name="n" options="rw,password=planted-option" host="h" export="/e" mountpoint="/m"/></service></rm>
</cluster>
X

# line AGO TEXT
line() {
	echo "$(date -d "$1 ago" '+%b %d %T.000') [7]  notice $2"
}
{
	line '3 hours' 'too early'
	echo '  its second line'
	line '90 minutes' 'agent said planted-1, planted-unknown and planted-option'
	echo '  goes on with https://me:planted-url@host/'
	line '10 minutes' 'too late'
} >"$tmp/fenced.log"
line '100 minutes' 'rotated planted-1' | gzip >"$tmp/fenced.log.2.gz"
line '80 minutes' 'from the second node planted-1' >"$tmp/n2/rgmanager.log"
printf '{"time":%s,"action":"%s"}\n' $(($(date +%s) - 5000)) audited 1000 'too early' >"$tmp/console-audit.log"

expect 3 'other3 is missing: ssh: no route to host' cman_tool report --since 2h --until 1h "$tmp/out/r.tgz"
[ "$(stat -c %a "$tmp"/out/*)" = 600 ] || { echo "FAIL: not one file of mode 0600"; failed=1; }
tar -xzf "$tmp/out/r.tgz" -C "$tmp/out"
r=$tmp/out/hawser-report
has "$r/$self/logs/fenced.log" 'agent said \*\*\*, \*\*\* and \*\*\*$' 'goes on with https://me:\*\*\*@host/'
has "$r/$self/logs/fenced.log.2" 'rotated \*\*\*'
has "$r/$self/logs/console-audit.log" audited
has "$r/$self/logs/journal.txt" 'Command line'
has "$r/$self/cluster.conf" 'ipaddr="10.9.0.1" passwd="\*\*\*"' 'totem token="3000"'
has "$r/$self/state/kernel.txt" Linux
has "$r/other2/logs/rgmanager.log" 'from the second node'
has "$r/other3/missing.txt" 'did not send'
! grep -rE 'planted|too early|second line|too late' "$r" || { echo "FAIL: these lines do not belong in the report"; failed=1; }

expect 3 'other3 is missing' cman_tool report --logs "$tmp/out/logs.tgz"
tar -tzf "$tmp/out/logs.tgz" >"$tmp/names"
has "$tmp/names" other2/logs/rgmanager.log
! grep -E '/state/|\.conf' "$tmp/names" || { echo "FAIL: --logs collects more than logs"; failed=1; }

expect 1 'exists' cman_tool report --local "$tmp/out/r.tgz"
expect 1 'is no time' cman_tool report --since yesterday
expect 1 'later than' cman_tool report --since 1h --until '2001-02-03 04:05'
expect 1 'cannot be written' cman_tool report "$tmp/none/r.tgz"
expect 1 'too many' cman_tool report a b
echo '<cluster passwd="planted-broken' >"$HAWSER_CONF"
expect 0 '^Wrote' cman_tool report --local "$tmp/out/local.tgz"
tar -xzOf "$tmp/out/local.tgz" >"$tmp/all"
has "$tmp/all" 'cluster.conf is left out'
! grep planted-broken "$tmp/all" || failed=1
exit $failed
