# SPDX-License-Identifier: GPL-2.0-or-later
"""Resource types that need a kernel's own parts: RAID, file systems, NFS exports."""
import os
import shutil

import pytest

pytestmark = pytest.mark.skipif(not (shutil.which("exportfs") and shutil.which("mdadm")),
                                reason="needs the packages nfs-kernel-server and mdadm")
RG = os.environ.get("HAWSER_STAGE", os.path.abspath("build/stage")) + "/sbin/rg_test"
CONF = """<cluster name="a" config_version="1"><clusternodes><clusternode name="n1" nodeid="1"/></clusternodes><rm>
<service name="a">
  <mdraid name="r" md_dev="/dev/md7" mdadm_conf="/run/mdadm.conf" wait_for_udev="0">
    <fs name="f" mountpoint="/run/shop" device="/dev/md7" fstype="ext4" force_unmount="1">
      <nfsexport name="e"><nfsclient name="c" target="127.0.0.1" options="rw,no_root_squash"/></nfsexport>
    </fs>
  </mdraid>
</service></rm></cluster>"""

MAKE = """
set -e
for m in loop raid1 ext4 nfsd nfs; do modprobe $m; done
mkdir -p /run/shop /run/mnt
for i in 1 2; do
    truncate -s 64M /run/disk$i
    losetup /dev/loop$i /run/disk$i
done
mdadm --create /dev/md7 --run --metadata=1.2 --level=1 --raid-devices=2 /dev/loop1 /dev/loop2
echo 'DEVICE /dev/loop*' >/run/mdadm.conf
mdadm --detail --brief /dev/md7 | sed 's,^ARRAY [^ ]*,ARRAY /dev/md7,' >>/run/mdadm.conf
mkfs.ext4 -q /dev/md7
mdadm --stop /dev/md7
"""


CLEAN = """
umount /run/mnt /run/shop 2>/dev/null
rpc.nfsd 0
kill $(pidof rpc.mountd rpcbind)
mdadm --stop /dev/md7 2>/dev/null
losetup -d /dev/loop1 /dev/loop2
rm -f /run/disk? /run/mdadm.conf /run/c.conf
"""


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_storage_comes_up_in_order_is_exported_and_goes(machine):
    machine.sh(MAKE)
    machine.write("/run/c.conf", CONF)
    try:
        for operation in ("start", "status"):
            print(machine.sh("%s test /run/c.conf %s service a 2>&1" % (RG, operation)).out)
        machine.sh("mount -t nfs -o vers=3,nolock 127.0.0.1:/run/shop /run/mnt && [ -d /run/mnt/lost+found ] && "
                   "umount /run/mnt")
        print(machine.sh(RG + " test /run/c.conf stop service a 2>&1").out)
        left = machine.sh("grep md7 /proc/mdstat; grep /run/shop /proc/mounts; exportfs").out
        assert not left, left
    finally:
        machine.sh(CLEAN, check=False)
