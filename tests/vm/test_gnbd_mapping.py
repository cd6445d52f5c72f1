# SPDX-License-Identifier: GPL-2.0-or-later
"""One disk of several servers, as doc/gnbd.md shows it: mirrored, growing, moved while it is in use."""
import os

import pytest

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
STAGE = os.environ.get("HAWSER_STAGE", TOP + "/build/stage")
BEGIN = """
PATH=%s/sbin:$PATH
cd /run
fail() { echo "FAILED: $*"; gnbd_import; cat /proc/mdstat; dmesg | tail -n 20; exit 1; }
until_true() { n=0; until eval "$1"; do n=$((n + 1)); [ $n -lt 600 ] || fail "in vain: $1"; sleep 0.1; done; }
""" % STAGE
SERVE = """
mkdir -p /var/log/cluster
truncate -s 24M /run/%(name)s.img
gnbd_serv -n || fail "server"
gnbd_export -q -e %(name)s -d /run/%(name)s.img -c --allow 10.78.0.0/24 --allow 127.0.0.1 || fail "export"
"""


@pytest.fixture(name="ends")
def the_end_of_all(pair):
    yield
    for machine in pair:
        machine.sh(BEGIN + """mdadm -q --stop /dev/md0; vgchange -an vg
gnbd_import -q -R -O; gnbd_serv -q -K; rm -f *.img""", check=False, timeout=200)


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_mirror_over_two_servers(pair, ends):
    """One server dies under verified writes, comes back, is filled anew, and then serves alone."""
    one, two = pair
    two.sh(BEGIN + SERVE % {"name": "b"})
    one.sh(BEGIN + SERVE % {"name": "a"} + """
modprobe nbd nbds_max=4; modprobe raid1
gnbd_import -q -n -i 127.0.0.1 --timeout 4 && gnbd_import -q -n -i %s --timeout 4 || fail "import"
mdadm -q --create /dev/md0 --run --assume-clean --level=1 --raid-devices=2 /dev/gnbd/a /dev/gnbd/b || fail "mirror"
fio --name=v --filename=/dev/md0 --direct=1 --rw=randwrite --bs=4k --size=8m --loops=4 --verify=crc32c \\
    --verify_fatal=1 --ioengine=psync --output=fio.out && echo well >fio.end || echo bad >fio.end &
until_true '[ "$(awk "/ md0 /{print \\$8}" /proc/diskstats)" -gt 200 ]'
""" % two.address, timeout=300)
    two.sh("kill -9 $(cat /run/hawser/gnbd_serv.pid)")
    one.sh(BEGIN + """
until_true '[ -s fio.end ]'
[ "$(cat fio.end)" = well ] || fail "writes: $(cat fio.out)"
until_true 'grep -q "U_" /proc/mdstat'
""", timeout=300)
    two.sh(BEGIN + "gnbd_serv -n && gnbd_export -q -e b -d /run/b.img -c --allow 10.78.0.0/24 || fail server")
    one.sh(BEGIN + """
until_true 'grep -q state=normal /run/hawser/gnbd/b'
mdadm -q /dev/md0 --remove /dev/gnbd/b; mdadm -q /dev/md0 --add /dev/gnbd/b || fail "the second disk again"
until_true 'grep -q "UU" /proc/mdstat'
sum=$(sha256sum </dev/md0)
gnbd_serv -q -K
echo 3 >/proc/sys/vm/drop_caches
[ "$(sha256sum </dev/md0)" = "$sum" ] || fail "the second server alone has other data"
""", timeout=400)


def test_grows_and_moves(pair, ends):
    """A volume of LVM gets a second disk, grows onto it, and leaves the first one, with its data in use."""
    one, _ = pair
    one.sh(BEGIN + SERVE % {"name": "a"} + """
truncate -s 48M b.img && gnbd_export -q -e b -d /run/b.img -c || fail "second export"
modprobe nbd nbds_max=4; modprobe dm_mod; modprobe dm_mirror
mkdir -p /etc/lvm
cat >/etc/lvm/lvm.conf <<X
devices { obtain_device_list_from_udev = 0
  use_devicesfile = 0
  filter = [ "a|^/dev/nbd|", "r|.*|" ]
  multipath_component_detection = 0
  md_component_detection = 0 }
activation { udev_sync = 0
  udev_rules = 0
  monitoring = 0 }
global { use_lvmpolld = 0 }
X
gnbd_import -q -n -i 127.0.0.1 || fail "import"
pvcreate -q /dev/gnbd/a && vgcreate -q -s 1m vg /dev/gnbd/a && lvcreate -q -Zn -Wn -L 16m -n data vg || fail "volume"
head -c 16M /dev/urandom >data && dd if=data of=/dev/vg/data bs=1M oflag=direct 2>/dev/null || fail "write"
pvcreate -q /dev/gnbd/b && vgextend -q vg /dev/gnbd/b && lvextend -q -L 36m vg/data || fail "growth"
pvmove -q /dev/gnbd/a /dev/gnbd/b >/dev/null || fail "move"
vgreduce -q vg /dev/gnbd/a && gnbd_import -q -r a || fail "the first disk is still in use"
echo 3 >/proc/sys/vm/drop_caches
cmp -n 16777216 data /dev/vg/data || fail "data"
[ "$(blockdev --getsize64 /dev/vg/data)" = 37748736 ] || fail "size"
""", timeout=500)
