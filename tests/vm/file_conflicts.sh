#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# file_conflicts.sh CACHE DEB...: print each file that is in one of our DEBs and in a cluster package of this Debian, unless
# we divert it. The folder CACHE keeps the list of their files. Exit code 77: they cannot be downloaded.
set -euo pipefail
export LC_ALL=C
cache=$1
shift
cluster='(pacemaker|fence-agents|resource-agents|corosync).*|sbd|dlm-controld|libdlm-dev|crmsh|pcs'

# files DEB...: lines "PATH PACKAGE", sorted. /lib, /bin and /sbin are links into /usr.
files() {
	local deb
	for deb; do
		dpkg-deb --fsys-tarfile "$deb" | tar -t --quoting-style=escape |
			sed -E '/\/$/d; s/^\.//; s,^/(lib|bin|sbin)/,/usr&,; s/ /%20/g'"; s/\$/ ${deb##*/}/"
	done | sort -k1,1
}

# diverted DEB...: the files that their preinst diverts.
diverted() {
	local deb
	for deb; do
		dpkg-deb --ctrl-tarfile "$deb" | tar -xO | sed -n 's/^\tdiverted="\(.*\)"$/\1/p' | tr ' ' '\n'
	done | sort -u
}

if [ ! -e "$cache/files" ]; then
	mkdir -p "$cache"
	mapfile -t others < <(apt-cache pkgnames | grep -Ex "$cluster")
	[[ " ${others[*]} " = *" crmsh "* ]] || { echo "apt does not know Pacemaker's packages: run apt-get update" >&2; exit 77; }
	(cd "$cache" && apt-get -qq -o APT::Sandbox::User=root download "${others[@]}" >&2) || exit 77
	files "$cache"/*.deb >"$cache/files.new"
	mv "$cache/files.new" "$cache/files"
	rm "$cache"/*.deb
fi
ours=$(files "$@")
join <(echo "$ours") "$cache/files" | join -v1 - <(diverted "$@")
