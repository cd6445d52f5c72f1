#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# rg_test on small configurations, tests/golden/rg-test. NAME.conf alone: its resources, trees and the order in which the first
# service starts and stops. With NAME.new.conf: what the change stops and starts. NAME.expect is all that is said, without the
# lists of a change. Runs in the build folder; "UPDATE=1 srcdir=.. TEST" rewrites what is expected.
set -u
src=$(cd "${srcdir:-.}" && pwd)
rg_test=$PWD/rg_test
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
export HAWSER_DATA_DIR=$src/conf HAWSER_LIBEXEC_DIR=$tmp/libexec HAWSER_RUN_DIR=$tmp
mkdir -p "$tmp/libexec" "$tmp/agents/heartbeat"
cp -r "$src/agents/resource" "$tmp/libexec/resource"
cp "$PWD/agents/resource/ip" "$tmp/libexec/resource/"
install "$PWD/agents/resource/hawser/lvm" "$tmp/libexec/resource/hawser/"
failed=0

# The distribution's agents, with a few actions alone: those of a test machine may be of any version.
cat >"$tmp/agents/heartbeat/nginx" <<'END'
#!/bin/sh
cat <<XML
<resource-agent name="${0##*/}"><parameters><parameter name="configfile" unique="1"/></parameters><actions><action name="start"/>
<action name="stop"/><action name="migrate_to"/><action name="monitor" interval="20s"/></actions></resource-agent>
XML
END
chmod +x "$tmp/agents/heartbeat/nginx"
grep -o 'h:agent="ocf:heartbeat:[^"]*' "$src/conf/cluster.rng" | sed 's/.*://' | sort -u | while read -r name; do
	[ "$name" = nginx ] || ln "$tmp/agents/heartbeat/nginx" "$tmp/agents/heartbeat/$name"
done

# An agent that a site has written: what it calls unique keeps no resource from running.
cat >"$tmp/agents/counter.sh" <<'END'
#!/bin/sh
cat <<XML
<resource-agent name="counter"><parameters><parameter name="name" unique="1" primary="1"/><parameter name="port" unique="1"/></parameters>
<actions><action name="start"/><action name="stop"/><action name="status" interval="20s"/></actions></resource-agent>
XML
END
chmod +x "$tmp/agents/counter.sh"

run() {
	"$rg_test" "$tmp/agents" "$@" 2>&1 | grep -v -e '^Loading resource rule from ' -e '^Using ' -e '^Running in ' -e '^Loaded '
}

# compare NAME: what is in $tmp/out with NAME.expect.
compare() {
	[ -z "${UPDATE:-}" ] || cp "$tmp/out" "$1.expect"
	diff -u "$1.expect" "$tmp/out" || { echo "FAILED: $1"; failed=1; }
}

cd "$src/tests/golden/rg-test" || exit 1
for conf in *.conf; do
	name=${conf%.conf}
	case $conf in *.new.conf) continue ;; esac
	if [ -e "$name.new.conf" ]; then
		run delta "$conf" "$name.new.conf" | sed '/^=== Old Resource List/,/^=== Old Resource Tree/d'
	else
		run test "$conf"
		[ "$(grep -c '<[a-z].* name=' "$conf")" -lt 9 ] || {
			run noop "$conf" start service a | grep '^\['
			run noop "$conf" stop service a | grep '^\['
		}
	fi >"$tmp/out"
	compare "$name"
done
# Made of the schema, the distribution's agent, and what stands between them.
run rules nfsclient vm >"$tmp/out"
compare rules
exit $failed
