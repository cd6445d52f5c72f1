# SPDX-License-Identifier: GPL-2.0-or-later
# Answers questions of the agent lookup (rg_agents.c) about an agent that Hawser does not ship. The answer is one line on
# standard output, or none. Not executable, so that nobody takes it for an agent.
#
#   sh agent_inspect.sh package AGENT            the package of the distribution that has installed it
#   sh agent_inspect.sh library AGENT OCF_ROOT   a shell library of the Red Hat Cluster Suite that it sources in vain
# shellcheck shell=sh

PATH=$PATH:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL=C
agent=$2
folder=$(cd "${agent%/*}" && pwd -P) || exit

# Whether the dpkg checksum file $1 lists the agent with its present content. An edited file is the site's.
is_unchanged()
{
	sum=$(md5sum <"$agent") && grep -qxF "${sum%% *}  ${file#/}" "$1"
}

# The distribution is the vendor of rpm itself.
rpm_package()
{
	vendor=$(rpm -q --qf '%{VENDOR}' rpm) && [ "$vendor" != '(none)' ] && [ "$(rpm -qf --qf '%{VENDOR}' "$file")" = "$vendor" ] ||
		return 0
	rpm -Vf --nodeps --noscripts "$file" | sed -n 's,^..5[^/]*,,p' | grep -qxF "$file" || rpm -qf --qf '%{NAME}\n' "$file"
}

package()
{
	info=${DPKG_ADMINDIR:-/var/lib/dpkg}/info
	file=$folder/${agent##*/}
	# drbd-utils installs this file however it was packaged or built, so it is recognised without dpkg too.
	if [ "${file%/share/cluster/drbd.sh}" != "$file" ] && grep -q '^#.*Copyright LINBIT' "$agent"; then
		sums=$info/drbd-utils.md5sums
		if ! grep -qsF "  ${file#/}" "$sums" || is_unchanged "$sums"; then
			echo drbd-utils
		fi
		return
	fi
	if [ ! -s "${info%/*}/status" ] && command -v rpm >/dev/null; then
		rpm_package
		return
	fi
	grep -rlsF --include='*.md5sums' "  ${file#/}" "$info" | while read -r sums; do
		name=$(basename "$sums" .md5sums)
		is_unchanged "$sums" || continue
		# A site may ship its own agents in a package of its own.
		case $(dpkg-query -W -f '${Maintainer}' "$name") in
		*[@.]debian.org'>'* | *[@.]debian.net'>'* | *[@.]ubuntu.com'>'*) echo "${name%:*}" ;;
		esac
	done
}

# bash goes on when a sourced file is missing. The exit codes are then undefined, and "exit $OCF_ERR_GENERIC" exits with 0.
library()
{
	names='\.?ocf-shellfuncs|svclib_nfslock|utils/(config-utils|fs-lib|member_util|messages|ra-skelet)\.sh'
	grep -qIE '(^|[[:space:];&|])(\.|source)[[:space:]]' "$agent" || return 0
	# An unconditional line may stand behind the action meta-data, or discard its error message.
	for name in $(sed -nE "/\|\|[[:space:]]*(\.|source|true|:)([[:space:]]|\$)/d
		s,^(\.|source)[[:space:]][^#]*\\\$\{?0[^#]*/($names)([\"[:space:];].*)?\$,\2,p" "$agent"); do
		[ -r "$folder/$name" ] || { echo "$folder/$name" && return; }
	done
	# The shell reports every other way to name the file.
	OCF_ROOT=$1 "$agent" meta-data 2>&1 >/dev/null |
		sed -nE "s,^.*: (cannot open )?([^:]*/($names)): (No such file|not found|Permission denied).*,\2,p"
}

case $1 in
package) package ;;
library) library "$3" ;;
*) exit 2 ;;
esac
