# SPDX-License-Identifier: GPL-2.0-or-later
"""The sample of fence_scsi against the kernel's iSCSI target. Two sessions of one machine stand for n1 and n2."""
import os
import re

import pytest
from hawservm import vm_light

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="minutes: set HAWSER_VM_ROUNDS")

TARGET = r"""set -e
modprobe -a configfs target_core_file iscsi_target_mod iscsi_tcp sd_mod
mountpoint -q /sys/kernel/config || mount -t configfs configfs /sys/kernel/config
mkdir -p /var/target/pr /etc/target/pr
ip link set lo up
iqn=iqn.2026-01.invalid.hawser
store=/sys/kernel/config/target/core/fileio_0/shared group=/sys/kernel/config/target/iscsi/$iqn:array/tpgt_1
mkdir -p $store $group/lun/lun_0 $group/np/127.0.0.1:3260
echo fd_dev_name=/dev/shm/shared,fd_dev_size=4194304 >$store/control
echo 1 >$store/enable
ln -s $store $group/lun/lun_0/shared
echo 0 | tee $group/attrib/authentication >$group/attrib/demo_mode_write_protect
echo 1 | tee $group/attrib/generate_node_acls $group/attrib/cache_dynamic_acls >$group/enable
rm -rf /etc/iscsi/nodes
echo InitiatorName=$iqn:host >/etc/iscsi/initiatorname.iscsi
iscsid </dev/null >/dev/null 2>&1
for pair in n1:sda n2:sdb; do
    node=${pair%:*}
    iscsiadm -m iface -I $node -o new
    iscsiadm -m iface -I $node -o update -n iface.initiatorname -v $iqn:$node
    iscsiadm -m node -T $iqn:array -p 127.0.0.1 -I $node -o new
    until iscsiadm -m node -T $iqn:array -I $node -l; do sleep 1; done
    until [ -b /dev/${pair#*:} ]; do sleep 0.3; done
done
"""


def test_the_victims_write_fails(boot):
    machine = boot(7, memory=512)
    machine.sh(TARGET, timeout=300)
    with open(TOP + "/conf/samples/fencing/scsi.conf", encoding="ascii") as f:
        # Without <unfence>: the agent's metadata ask for it. Under emulation sg_persist is slow.
        sample = re.sub(r"<unfence>.*</unfence>", "", f.read()).replace('aptpl="1"', 'aptpl="1" power_timeout="90"')

    def fence_node(disk, arguments):
        machine.write("/run/cluster.conf", re.sub(r"/dev/disk/[^\"]*", disk, sample))
        return machine.sh("HAWSER_CONF=/run/cluster.conf %s/fence_node -e 0 -v %s" % (vm_light.SBIN, arguments),
                          check=False, timeout=400)

    def writes(disk):
        write = "sg_turs %s; dd if=/dev/zero of=%s bs=4k count=1 oflag=direct" % (disk, disk)
        return machine.sh(write, check=False).code == 0

    unreserved = fence_node("/dev/sda", "n2")
    assert unreserved.code == 1 and "may not be reserved" in unreserved.err and writes("/dev/sdb")
    # n1 comes last: the agent keeps the key of the node that it runs on in a file.
    assert fence_node("/dev/sdb", "-U n2").code == 0
    assert fence_node("/dev/sda", "-U n1").code == 0
    assert writes("/dev/sdb")
    assert fence_node("/dev/sda", "n2").code == 0
    assert not writes("/dev/sdb") and writes("/dev/sda")
    machine.kill()
