# SPDX-License-Identifier: GPL-2.0-or-later
"""GFS2 on the kernel's lock manager, with fenced behind the distribution's dlm_controld."""
import shutil

import pytest

from hawservm import vm_light

pytestmark = pytest.mark.skipif(not (shutil.which("dlm_controld") and shutil.which("mkfs.gfs2")),
                                reason="needs the packages dlm-controld and gfs2-utils")


def test_journal_is_replayed_when_fenced_has_succeeded(sharing):
    one, two = sharing
    vm_light.form(sharing, vm_light.KERNEL_DLM)
    one.sh("mkfs.gfs2 -q -O -p lock_dlm -t shop:data -j 2 -J 16 /dev/vda", 300)
    for node in sharing:
        node.sh("modprobe gfs2 && mkdir /run/data && mount -t gfs2 -o noatime /dev/vda /run/data", 300)
    two.sh("echo first >/run/data/file; touch /run/switch-is-dead")
    one.sh("echo second >>/run/data/file && sync")
    one.kill()
    write = two.begin("echo third >>/run/data/file && touch /run/written")
    two.sh("until pidof dlm_fence && %s/fence_tool ls | grep -q 'could not fence'; do sleep 0.5; done"
           % vm_light.SBIN, 300)
    two.sh("[ ! -e /run/written ] && rm /run/switch-is-dead")
    assert two.result(write, 300).code == 0
    assert two.sh("cat /run/data/file").out.split() == ["first", "second", "third"]
    assert two.sh("cat /run/fencings").out == "off\n"
    two.sh("umount /run/data && fsck.gfs2 -n /dev/vda", 300)
