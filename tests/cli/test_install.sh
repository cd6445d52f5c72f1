#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What ./demo and ./check install, and what that leaves on the machine. apt and dpkg are played by functions and scripts.
TOP=${HAWSER_SRCDIR:-$srcdir}
# shellcheck source=tests/house.sh
. "$TOP/tests/house.sh"
HOUSE_ROOT=$(mktemp -d) || exit 99
export HOUSE_ROOT
trap 'rm -rf "$HOUSE_ROOT"' EXIT
cd "$HOUSE_ROOT" || exit 99
status=0
bad() {
	echo "FAILED: $*"
	status=1
}

servers='^(mariadb|postgresql|apache2|nginx|bind9|samba|slapd|tomcat|nfs-|snmpd)'
house_packages demo | grep -E "$servers" && bad "the demo installs a server"
house_packages demo | grep -qx openipmi || bad "the demo lacks its BMC simulator"
house_packages build | grep -qx corosync && bad "the build installs corosync"
house_packages demo | grep -x python3-libnbd && bad "the demo installs what only the tests of the package build need"
house_packages demo | grep -qx python3 || bad "the demo lacks Python"
house_packages tests | grep -qx python3-libnbd || bad "the tests lack their NBD client"
house_packages tests | grep -qx mariadb-server || bad "the tests lack their database"
house_packages vm | grep -qx qemu-system-x86 || bad "the VM tier lacks QEMU"
for set in build demo tests vm; do
	house_packages $set | grep -vE '^[a-z0-9][a-z0-9+. |-]+$' && bad "set $set has a line that names no package"
done

wants=etc/systemd/system/multi-user.target.wants
mkdir -p bin usr/sbin $wants etc/rc2.d
# Another apt holds the lock for the first calls, and installs a service of its own meanwhile.
cat >bin/apt-get <<'END'
#!/bin/sh
cd "$HOUSE_ROOT" || exit 1
wants=etc/systemd/system/multi-user.target.wants
echo "$*" >>calls
if [ "$(wc -l <calls)" -le "$LOCKED" ]; then
	ln -sf /lib/systemd/system/theirs.service $wants/
	env -u HAWSER_NO_START usr/sbin/policy-rc.d theirs start && touch theirs.started
	echo "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)"
	exit 100
fi
case "$*" in *install*)
	printf 'Selecting previously unselected package corosync.\r\n'
	ln -s /lib/systemd/system/corosync.service $wants/
	touch etc/rc2.d/S01corosync
	! usr/sbin/policy-rc.d corosync start || touch corosync.started
	;;
esac
END
chmod +x bin/apt-get
PATH=$PWD/bin:$PATH
id() { echo 0; }
dpkg-query() { [ "$*" != "-L corosync" ] || printf '%s\n' /lib/systemd/system/corosync.service /etc/init.d/corosync; }
update-rc.d() { [ "$*" = "corosync disable" ] && rm etc/rc2.d/S01corosync; }

LOCKED=2 house_install demo >out 2>&1 || bad "the installation failed behind another apt: $(cat out)"
[ "$(grep -c 'waiting for another apt: .*process 7' out)" = 1 ] || bad "the wait is not reported once: $(cat out)"
grep -q 'install .*corosync' calls || bad "nothing was installed"
[ ! -e corosync.started ] || bad "corosync was started"
[ ! -L $wants/corosync.service ] && [ ! -e etc/rc2.d/S01corosync ] || bad "corosync starts at boot"
[ -L $wants/theirs.service ] && [ -e theirs.started ] || bad "the other apt's service was held back"
[ ! -e usr/sbin/policy-rc.d ] || bad "policy-rc.d stays"

LOCKED=1000 HOUSE_APT_WAIT=0 house_install demo >out 2>&1 && bad "a lock that is never free counts as success"
grep -q 'Could not get lock' out || bad "the lock is not named: $(cat out)"
exit $status
