#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Which program serves a resource type: Hawser's, a site's or a package's; and scripts that lack their shell library.
# Runs in the build folder.
# shellcheck disable=SC2016
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
shared=$(realpath "$tmp")/usr/share/cluster
export HAWSER_LIBEXEC_DIR=$tmp/libexec DPKG_ADMINDIR=$tmp/dpkg
mkdir -p "$shared" "$tmp/libexec" "$tmp/dpkg/info"
cp -r "$src/agents/resource" "$tmp/libexec/"
ours=$tmp/libexec/resource
rg_test=("$PWD/rg_test" "$shared")

# agent FILE [HEAD [MIDDLE]]: an agent whose start fails. HEAD comes first, and MIDDLE behind the action meta-data.
agent() {
	cat >"$shared/$1" <<EOF
#!${shell:-/bin/bash}
${2:-}
if [ "\$1" = meta-data ]; then
	echo '<resource-agent name="${1%.sh}"><parameters><parameter name="name" primary="1"/></parameters>'
	echo '<actions><action name="start"/><action name="stop"/><action name="status"/></actions></resource-agent>'
	exit 0
fi
${3:-}
ocf_log err "no disk" 2>&1
true
exit \$OCF_ERR_GENERIC
EOF
	chmod +x "$shared/$1"
}

# package NAME MAINTAINER FILE: dpkg's records of a package that has installed the file.
package() {
	printf 'Package: %s\nStatus: install ok installed\nMaintainer: %s\nArchitecture: all\nVersion: 1\nDescription: x\n\n' \
		"$1" "$2" >>"$tmp/dpkg/status"
	(cd / && md5sum "${shared#/}/$3") >"$tmp/dpkg/info/$1.md5sums"
}

# drbd-utils, with and without dpkg.
agent drbd.sh '#  Copyright LINBIT, 2008'
expect 0 "^drbd +hawser +$ours/hawser/drbd" "${rg_test[@]}" agents drbd
# A package database that hangs does not make the file the site's.
mkfifo "$tmp/dpkg/info/drbd-utils.md5sums"
expect 1 'the package database did not answer' "${rg_test[@]}" agents drbd
rm "$tmp/dpkg/info/drbd-utils.md5sums"
package drbd-utils 'LINBIT <support@example.org>' drbd.sh
expect 0 "$shared/drbd.sh is ignored, because the package drbd-utils" "${rg_test[@]}" agents drbd
expect 0 '^Agent: drbd$' "${rg_test[@]}" rules drbd
expect 0 '"ignored_package": "drbd-utils"' "${rg_test[@]}" agents --json drbd
agent drbd
expect 0 "^drbd +site +$shared/drbd\$" "${rg_test[@]}" agents drbd
rm "$shared/drbd"
echo '# edited' >>"$shared/drbd.sh"
expect 0 "^drbd +site +$shared/drbd.sh" "${rg_test[@]}" agents drbd

# Any other package of the distribution, and a site's own package.
agent fs.sh
expect 0 "^fs +site +$shared/fs.sh" "${rg_test[@]}" agents fs
if command -v dpkg-query >/dev/null; then
	package site-agents 'Operations <ops@example.org>' fs.sh
	expect 0 "^fs +site +$shared/fs.sh" "${rg_test[@]}" agents fs
	agent apache
	package web-agents 'A Team <team@lists.debian.org>' apache
	expect 0 "^apache +hawser " "${rg_test[@]}" agents
	agent apache.sh
	expect 0 "^apache +site +$shared/apache.sh" "${rg_test[@]}" agents apache
	echo '# edited' >>"$shared/apache"
	expect 0 "^apache +site +$shared/apache\$" "${rg_test[@]}" agents apache
	# A package may add a type.
	agent queue.sh
	package queue 'A Team <team@lists.debian.org>' queue.sh
	expect 0 "^queue .* $shared/queue.sh" "${rg_test[@]}" agents queue
fi
expect 1 'has no resource agent "nothing"' "${rg_test[@]}" agents nothing
expect 1 'unknown option --jsno' "${rg_test[@]}" agents --jsno
# A folder may have the name of the command.
mkdir "$tmp/agents" && cp "$shared/fs.sh" "$tmp/agents/"
expect 0 '^fs +hawser' env -C "$tmp" "${rg_test[0]}" agents fs
expect 0 '^Agent: fs.sh' env -C "$tmp" "${rg_test[0]}" agents rules fs

# An agent is refused without its library, however it sources it.
cat >"$HAWSER_CONF" <<EOF
<cluster name="c" config_version="1"><clusternodes><clusternode name="n1" nodeid="1"/></clusternodes>
<rm><service name="s"><old name="o"/></service></rm></cluster>
EOF
remedy="Run: ln -sf $ours/ocf-shellfuncs $shared/ocf-shellfuncs"
echo '. "${0%/*}/ocf-shellfuncs"' >"$shared/common"
for line in '. $(dirname $0)/ocf-shellfuncs' 'source `dirname $0`/ocf-shellfuncs || exit 1' '. "${0%/*}/common"' \
	'here=${0%/*}; . $here/ocf-shellfuncs' '. "$(dirname "$0")/ocf-shellfuncs" 2>/dev/null'; do
	agent old.sh "$line"
	expect 1 "$remedy" "${rg_test[@]}" agents old
done
shell=/bin/sh agent old.sh '. "${0%/*}/common"'
expect 1 "$remedy" "${rg_test[@]}" agents old
agent old.sh '' '. $(dirname $0)/ocf-shellfuncs'
expect 1 "$remedy" "${rg_test[@]}" rules old
# Actions get another OCF_ROOT than the one with which an OCF agent finds its library.
agent old.sh '. $OCF_ROOT/lib/heartbeat/ocf-shellfuncs'
expect 1 'sources /usr/share/cluster/lib/heartbeat/ocf-shellfuncs, which is missing' "${rg_test[@]}" agents old
# Hawser's agent does not step in for a refused one, whose attributes may mean something else.
agent fs.sh '. $(dirname $0)/utils/fs-lib.sh'
expect 1 "sources $shared/utils/fs-lib.sh, which is missing" "${rg_test[@]}" agents fs
# An optional library, and a file that is no library.
for line in '[ ! -e ${0%/*}/ocf-shellfuncs ] || . ${0%/*}/ocf-shellfuncs' '. /srv/shared/settings' \
	'. ${0%/*}/ocf-shellfuncs 2>/dev/null || . /dev/null' '# . $(dirname $0)/ocf-shellfuncs'; do
	agent old.sh "$line"
	expect 0 '^old +site' "${rg_test[@]}" agents old
done

# With the remedy, a failure is one.
ln -sf "$ours/ocf-shellfuncs" "$shared/ocf-shellfuncs"
mkdir "$tmp/bin"
printf '#!/bin/sh\necho "$*" >%s/logged\n' "$tmp" >"$tmp/bin/clulog"
chmod +x "$tmp/bin/clulog"
for shell in /bin/bash /bin/sh; do
	rm -f "$tmp/logged"
	agent old.sh "PATH=$tmp/bin:/usr/bin:/bin; "'. $(dirname $0)/ocf-shellfuncs'
	expect 255 'no disk' "${rg_test[@]}" test "$HAWSER_CONF" start service s
	has "$tmp/logged" '^-m old -s 3 -- no disk$'
done

# The packages of this machine.
unset DPKG_ADMINDIR
if dpkg-query -S /usr/share/cluster/drbd.sh >/dev/null 2>&1; then
	expect 0 "^drbd +hawser " ./rg_test agents drbd
fi
exit $failed
