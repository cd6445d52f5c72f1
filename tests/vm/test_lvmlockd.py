# SPDX-License-Identifier: GPL-2.0-or-later
"""LVM's lock daemon, as the distribution builds it, on our lock manager: a volume group that two machines share."""
import os
import shutil

import pytest

from hawservm import vm_light

LVM = """global { use_lvmlockd = 1
  use_lvmpolld = 0 }
devices { obtain_device_list_from_udev = 0
  use_devicesfile = 0
  filter = [ "a|^/dev/vda$|", "r|.*|" ]
  multipath_component_detection = 0
  md_component_detection = 0 }
activation { udev_sync = 0
  udev_rules = 0
  monitoring = 0 }
"""
START = """
mkdir -p /run/lvm /run/lock
modprobe dm_mod && dlmd -N || exit 1
# As conf/systemd/lvmlockd-hawser.conf.in has it.
mkdir -p /sys/kernel/config; modprobe configfs
export LD_LIBRARY_PATH=%s/lib/hawser
unshare -m sh -c 'mount --bind /run/hawser/config /sys/kernel/config && lvmlockd -g dlm' || exit 2
n=0; until lvmlockctl -i >/dev/null; do n=$((n + 1)); [ $n -lt 200 ] || exit 3; sleep 0.2; done
""" % vm_light.STAGE


@pytest.mark.skipif(not shutil.which("lvmlockd"), reason="lvmlockd is not installed: package lvm2-lockd")
@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_exclusive_volume_moves_when_its_node_is_fenced(sharing):
    one, two = sharing
    for node in sharing:
        node.write("/etc/lvm/lvm.conf", LVM)
    vm_light.form(sharing, START)
    one.sh("vgcreate --shared vg /dev/vda && lvcreate -an -Zn -Wn -L 32M -n data vg", 400)
    assert one.sh("vgs --noheadings -o locktype,lockargs vg").out.split() == ["dlm", "1.0.0:shop"]
    two.sh("vgchange --lock-start vg", 400)
    one.sh("lvchange -aey vg/data", 300)
    refused = two.sh("lvchange -aey vg/data", 300, check=False)
    assert refused.code == 5 and "locked by other host" in refused.err, \
        two.sh("lvmlockctl -d | tail -n 40; tail /var/log/cluster/*.log").out
    one.kill()
    two.sh("until lvchange -aey vg/data 2>/dev/null; do sleep 0.5; done; [ -e /dev/mapper/vg-data ]", 400)
    domain = two.sh(vm_light.SBIN + "/fence_tool ls -n").out
    assert "nodeid 4 member 0 victim 0 last fence master 5 how agent" in domain
