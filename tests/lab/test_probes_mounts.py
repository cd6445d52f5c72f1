# SPDX-License-Identifier: GPL-2.0-or-later
"""A standby has a mount of its own on a service's mount point, or below it."""
import os

import pytest
from hawserlab import lab_disk
from hawserlab.lab_agents import is_mounted, sh
from test_probes import DISK, booted_pair, problems  # noqa: F401
from test_probes_owner import run_on_first

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
OCF_DISK = '<ocf name="data" type="Filesystem" device="/var/disk" directory="/var/my-data" fstype="ext4"/>'


@pytest.mark.parametrize("disk", [DISK, OCF_DISK], ids=["fs", "ocf"])
@pytest.mark.parametrize("place", ["/var/my-data", "/var/my-data/usb"], ids=["on", "below"])
def test_another_disk_is_reported_and_neither_used_nor_hidden(cluster, tmp_path, disk, place):
    n1, n2 = run_on_first(cluster, disk)
    sh(n1, "echo shared >/var/my-data/rows")
    (tmp_path / "own").mkdir()
    with lab_disk.disk(str(tmp_path / "own")) as own:
        sh(n2, "cp -a {0} /var/own; mkdir -p {1}; mount /var/own {1}; echo own >{1}/kept".format(own, place))
        said = problems(n1)
        assert "would not survive the loss of n1" in said and "in the way of the mount point /var/my-data" in said
        done = n1.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90)
        assert done.code and "it is mounted on " + place in " ".join(done.err.split()), done
        assert n1.run("clusvcadm", "-r", "s", "-m", "n2", "--force", timeout=90).code
        cluster.wait_service("service:s", owner="n1")
        assert is_mounted(n2, place) and n2.read(place + "/kept") == "own\n"
        sh(n2, "umount " + place)
    sh(n1, "clusvcadm -r s -m n2")
    assert n2.read("/var/my-data/rows") == "shared\n"
    assert "No problems" in problems(n1)
