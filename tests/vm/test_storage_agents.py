# SPDX-License-Identifier: GPL-2.0-or-later
"""The agents lvm and fs on a kernel of their own, without a cluster. A script answers in place of cman_tool."""
import os

import pytest

from hawservm import vm_light

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")), reason="by hand: HAWSER_VM_ROUNDS=1")
CMAN_TOOL = """#!/bin/sh
[ $1 = status ] && echo '"node_name": "n1", "quorate": true' || printf 'M n1 \\nM n2 \\nX n3 \\n'
"""
SHELL = """set -ex; export OCF_RESKEY_name=x OCF_RESKEY_CRM_meta_timeout=4000 OCF_CHECK_LEVEL=10
agents=%s/libexec/hawser/resource/hawser
lvm_agent() { OCF_RESKEY_vg_name=vg OCF_RESKEY_lv_name=$2 $agents/lvm $1; }
fs_agent() { OCF_RESKEY_mountpoint=/run/data OCF_RESKEY_device=$2 $agents/fs $1; }
refused() { text=$1; shift; if "$@" 2>/run/said; then false; else grep "^<err>.*$text" /run/said; fi; }
active() { [ "$(dmsetup info -c --noheadings -o name | sort | xargs)" = "$1" ]; }
tags() { [ "$(lvs --foreign --noheadings -o vg_tags,lv_tags vg/data | xargs)" = "$1" ]; }
configure() {
    echo "devices { obtain_device_list_from_udev = 0 } global { $2 }
    activation { udev_sync = 0 udev_rules = 0 monitoring = 0 $1 }" >/etc/lvm/lvm.conf
}
""" % vm_light.STAGE


@pytest.fixture(name="sh", scope="module")
def one_machine(boot, tmp_path_factory):
    disks = [tmp_path_factory.mktemp("storage") / "disk" for _ in range(3)]
    for disk in disks:
        disk.touch()
        os.truncate(disk, 100 << 20)
    machine = boot(6, disks=list(map(str, disks)), load=["ext4"])
    machine.write("/run/cman_tool", CMAN_TOOL, 0o755)

    def sh(script):
        done = machine.sh(SHELL + script, 400, check=False)
        assert done.code == 0, done.err[-1500:]

    sh("""modprobe dm_mod; mkdir -p /run/lock; mount --bind /run/cman_tool %s/cman_tool; configure 'volume_list = []'
        vgcreate -y vg /dev/vda; for lv in data data2; do lvcreate -an -Zn -Wn -L 16M -n $lv vg; done"""
       % vm_light.SBIN)
    yield sh
    machine.kill()


def test_lvm_has_one_owner_and_spares_its_neighbour(sh):
    sh("""vgchange --addtag pacemaker vg; lvchange -ay --config 'activation{volume_list=["vg"]}' vg/data2
        lvm_agent monitor data2; refused 'not active' lvm_agent monitor data
        lvchange --addtag n2 vg/data; refused 'belongs to n2' lvm_agent start data
        lvchange --deltag n2 --addtag n3 vg/data; lvm_agent start data; tags n1
        lvm_agent stop data; lvm_agent stop data; active vg-data2
        lvm_agent stop data2; tags ''""")


def test_lvm_takes_the_system_id_over(sh):
    sh("""configure '' 'system_id_source = "uname"'; hostname n1
        vgchange -y --systemid n3 --addtag n3 vg || vgchange -y --systemid n3 vg
        lvm_agent start; active 'vg-data vg-data2'; tags n1
        lvm_agent stop; active 'No devices found'; tags ''""")


def test_fs_stop_fails_while_the_kernel_has_the_file_system(sh):
    # A loop device holds a file without a process.
    sh("""modprobe loop; lvm_agent start data; mkfs.ext4 -q /dev/vg/data
        fs_agent start /dev/vg/data; fs_agent monitor /dev/mapper/vg-data
        truncate -s 1M /run/data/image; losetup /dev/loop1 /run/data/image; umount -l /run/data
        refused 'still in use' fs_agent stop /dev/vg/data
        refused 'cannot be deactivated' lvm_agent stop data
        losetup -d /dev/loop1; fs_agent stop /dev/vg/data; lvm_agent stop data""")


def test_fs_stops_while_an_nfs4_client_has_a_file_open(sh):
    sh("""modprobe -a nfsd nfs nfsv4; mount -t nfsd nfsd /proc/fs/nfsd; echo 10 >/proc/fs/nfsd/nfsv4gracetime
        echo 10 >/proc/sys/fs/nfs/nlm_grace_period; export OCF_RESKEY_CRM_meta_timeout=20000
        lvm_agent start data; mkfs.ext4 -qF /dev/vg/data; fs_agent start /dev/vg/data; $agents/nfsexport start
        mkdir /run/far /run/other; exportfs -o rw,no_root_squash,fsid=0 10.78.0.6:/run/data
        mount -o vers=4.2 10.78.0.6:/ /run/far; touch /run/far/log; setsid -f sleep 900 3>>/run/far/log >/dev/null 2>&1
        until grep -q 'type: open' /proc/fs/nfsd/clients/*/states; do sleep 1; done
        refused 'still exported' fs_agent stop /dev/vg/data
        exportfs -u 10.78.0.6:/run/data; exportfs -o fsid=9 10.78.0.6:/run/other
        OCF_RESKEY_force_unmount=1 fs_agent stop /dev/vg/data; lvm_agent stop data
        $agents/nfsexport monitor; exportfs -s | grep /run/other""")


def test_lvm_restores_a_stale_leg_only_beside_the_current_one(sh):
    sh("""modprobe dm_raid; modprobe raid1; configure ''
        vgcreate -y two /dev/vdb /dev/vdc; lvcreate -y --type raid1 -m1 -L 8M -n mirror two
        lvcreate -y -L 4M -n plain two /dev/vdc
        in_sync() { until dmsetup status two-mirror | grep -E ' AA ([0-9]+)/\\1 '; do sleep 1; done; }
        in_sync; vgchange -an two
        agent() { OCF_RESKEY_vg_name=two OCF_RESKEY_lv_name=${2:-mirror} $agents/lvm $1; }
        hide() { configure 'volume_list = []'
            sed -i "s,^devices {,& global_filter = [\\"r|$1|\\"]," /etc/lvm/lvm.conf; }
        is_current() { [ "$(dd if=/dev/mapper/two-mirror bs=4k count=1 iflag=direct | head -1)" = current ]; }
        write_without_vdb() {
            hide vdb; agent start; echo current | dd of=/dev/mapper/two-mirror bs=4k conv=sync oflag=direct; hide none
        }
        write_without_vdb; agent stop
        hide vdc; refused 'are missing' agent start
        hide none; agent start; is_current; in_sync; agent stop
        write_without_vdb; agent start plain; in_sync; is_current; agent stop plain; agent stop""")
