#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The agent lookup tells a distribution's RPM package from a site's. rpm works on a database of the test's own.
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
command -v rpmbuild >/dev/null || { echo "rpmbuild is missing: install the package rpm"; exit 77; }
shared=$(realpath "$tmp")/cluster
mkdir "$shared" "$tmp/dpkg"
export HOME=$tmp DPKG_ADMINDIR=$tmp/dpkg
printf '%s\n' "%_dbpath $tmp/db" "%_tmppath $tmp" '%__os_install_post %{nil}' >"$tmp/.rpmmacros"

# package NAME VENDOR FILE: records a package that has installed the file.
package() {
	cat >"$tmp/spec" <<END
Name: $1
${2:+Vendor: $2}
Version: 1
Release: 1
Summary: x
License: x
BuildArch: noarch
AutoReqProv: no
%description
%install
install -D $3 %{buildroot}$3
%files
$3
END
	rpmbuild --quiet -bb "$tmp/spec" && rpm -i --justdb --nodeps "$tmp/rpmbuild/RPMS/noarch/$1-1-1.noarch.rpm" || exit 99
}

owner() {
	echo "[$(sh "$src/agents/resource/agent_inspect.sh" package "$shared/$1")]"
}

for name in fs.sh lvm.sh site.sh plain.sh loose.sh; do
	echo "$name" >"$shared/$name"
done
package rpm 'Example Linux' "$shared/lvm.sh"
package resource-agents 'Example Linux' "$shared/fs.sh"
package site 'Example Site' "$shared/site.sh"
package plain '' "$shared/plain.sh"

expect 0 '^\[resource-agents\]$' owner fs.sh
for name in site.sh plain.sh loose.sh; do
	expect 0 '^\[\]$' owner $name
done
echo edited >>"$shared/fs.sh"
expect 0 '^\[\]$' owner fs.sh
exit $failed
