# SPDX-License-Identifier: GPL-2.0-or-later
"""A node has a mount of its own on a service's mount point, or below it."""
import os

import pytest
from hawserlab import lab_cluster, lab_disk
from hawserlab.lab_agents import is_mounted, sh
from test_probes import DISK, SLEEPER, UNITS, booted_pair, is_active, problems, put  # noqa: F401
from test_probes_owner import run_on_first

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
OCF_DISK = '<ocf name="data" type="Filesystem" device="/var/disk" directory="/var/my-data" fstype="ext4"/>'
either_spelling = pytest.mark.parametrize("disk", [DISK, OCF_DISK], ids=["fs", "ocf"])


@pytest.fixture(name="own")
def second_disk(tmp_path):
    (tmp_path / "own").mkdir()
    with lab_disk.disk(str(tmp_path / "own"), "own%d" % os.getpid()) as device:
        yield device


def use_by_hand(node, device, place):
    sh(node, "cp -a {0} /var/own; mkdir -p {1}; mount /var/own {1}; "
       "systemd-run -u user -p StandardOutput=append:{1}/rows sleep 900".format(device, place))


@either_spelling
@pytest.mark.parametrize("place", ["/var/my-data", "/var/my-data/.usb"], ids=["on", "below"])
def test_another_disk_is_reported_and_neither_used_nor_hidden(own, cluster, disk, place):
    n1, n2 = run_on_first(cluster, disk)
    sh(n1, "echo shared >/var/my-data/rows")
    use_by_hand(n2, own, place)
    said = problems(n1)
    assert "would not survive the loss of n1" in said and "another file system is mounted on " + place in said
    done = n1.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90)
    assert done.code and "it would fail on n2" in done.err, done
    assert n1.run("clusvcadm", "-r", "s", "-m", "n2", "--force", timeout=90).code
    cluster.wait_service("service:s", owner="n1")
    assert is_mounted(n2, place) and is_active(n2, "user")
    sh(n2, "systemctl stop user; umount " + place)
    sh(n1, "clusvcadm -r s -m n2")
    assert n2.read("/var/my-data/rows") == "shared\n"
    assert "No problems" in problems(n1)


def test_the_first_stop_of_a_filesystem_leaves_another_disk_alone(own, cluster):
    n1, n2 = run_on_first(cluster, OCF_DISK)
    use_by_hand(n2, own, "/var/my-data")
    sh(n1, "ccs_tool maintenance on")
    assert "in part" not in problems(n1)
    sh(n1, "ccs_tool maintenance off --wait")
    n2.run("systemctl", "restart", "rgmanager", timeout=120, check=True)
    assert n1.run("clusvcadm", "-r", "s", "-m", "n2", "--force", timeout=90).code
    assert is_mounted(n2, "/var/my-data") and is_active(n2, "user")


def test_a_filesystem_is_unmounted_when_its_name_has_passed_to_another_device(own, cluster):
    n1, _ = run_on_first(cluster, OCF_DISK)
    sh(n1, "rm /var/disk; cp -a %s /var/disk; clusvcadm -d s" % own)
    assert not is_mounted(n1, "/var/my-data")


@pytest.mark.parametrize("fstype", ["ext4", "btrfs"])
def test_a_filesystem_on_a_loop_device_is_the_resources_own(cluster, fstype):
    sh(cluster.lab.nodes[0], "wipefs -qa /var/disk; mkfs.%s -q /var/disk" % fstype)
    n1, _ = run_on_first(cluster, OCF_DISK.replace("ext4", fstype).replace("/>", ' options="loop"/>'))
    assert "No problems" in problems(n1)
    # An earlier release has left no record.
    sh(n1, "rm /run/hawser-resources/*.ocf-mount; clusvcadm -d s")
    assert not is_mounted(n1, "/var/my-data")


def test_a_bind_filesystem_is_unmounted_after_its_source_was_renamed(cluster):
    n1, _ = run_on_first(cluster, DISK)
    sh(n1, "mkdir /var/my-data/www /var/view")
    view = ('<ocf name="view" type="Filesystem" device="/var/my-data/www" directory="/var/view" fstype="none" '
            'options="bind"/>')
    assert put(n1, DISK + view).code == 0 and is_mounted(n1, "/var/view")
    sh(n1, "mv /var/my-data/www /var/my-data/old; clusvcadm -d s")
    assert not is_mounted(n1, "/var/view")


def test_another_disk_stays_where_the_services_device_is_absent(own, cluster):
    n1, n2 = run_on_first(cluster, OCF_DISK)
    use_by_hand(n2, own, "/var/my-data")
    sh(n2, "rm /var/disk")
    assert n1.run("clusvcadm", "-r", "s", "-m", "n2", "--force", timeout=90).code
    assert is_mounted(n2, "/var/my-data") and is_active(n2, "user")


@pytest.mark.parametrize("device", ["/var/disk", "/dev/absent"])
@pytest.mark.parametrize("mount", ["-t btrfs /var/own", "-t ramfs none"], ids=["btrfs", "ramfs"])
def test_a_mount_without_a_device_number_is_another_disk(own, cluster, mount, device):
    n1, n2 = cluster.lab.nodes
    sh(n1, "[ -e {0} ] || cp -a /var/disk {0}".format(device))
    run_on_first(cluster, OCF_DISK.replace("/var/disk", device))
    sh(n2, "cp -a %s /var/own; mkfs.btrfs -qf /var/own; mount %s /var/my-data" % (own, mount))
    assert "another file system is mounted on /var/my-data" in problems(n1)
    assert n1.run("clusvcadm", "-r", "s", "-m", "n2", "--force", timeout=90).code
    cluster.wait_service("service:s", owner="n1")
    assert is_mounted(n2, "/var/my-data")


def test_a_btrfs_is_the_resources_own_on_any_of_its_devices(own, cluster):
    n1, _ = cluster.lab.nodes
    sh(n1, "cp -a %s /var/own; mkfs.btrfs -qf /var/own /var/disk" % own)
    run_on_first(cluster, OCF_DISK.replace("ext4", "btrfs"))
    assert "disk" not in sh(n1, "findmnt -no SOURCE /var/my-data")
    sh(n1, "rm /run/hawser-resources/*.ocf-mount; clusvcadm -d s")
    assert not is_mounted(n1, "/var/my-data")


@either_spelling
def test_a_btrfs_is_unmounted_after_its_device_was_replaced(own, cluster, disk):
    n1, _ = cluster.lab.nodes
    sh(n1, "cp -a %s /var/own; mkfs.btrfs -qf /var/disk" % own)
    run_on_first(cluster, disk.replace("ext4", "btrfs"))
    sh(n1, "btrfs replace start -Bf 1 /var/own /var/my-data; clusvcadm -d s")
    assert not is_mounted(n1, "/var/my-data")


@either_spelling
def test_a_btrfs_that_was_mounted_in_place_of_the_resources_own_stays(own, cluster, disk):
    n1, _ = cluster.lab.nodes
    sh(n1, "cp -a %s /var/own; mkfs.btrfs -qf /var/disk; mkfs.btrfs -qf /var/own" % own)
    run_on_first(cluster, disk.replace("ext4", "btrfs"))
    sh(n1, "clusvcadm -Z s; umount /var/my-data; mount /var/own /var/my-data; clusvcadm -U s; clusvcadm -d s")
    assert is_mounted(n1, "/var/my-data")


def test_another_btrfs_under_the_recorded_name_is_foreign(own, cluster):
    n1, _ = cluster.lab.nodes
    mount = "mkfs.btrfs -qf /var/own; mount /var/own /var/my-data"
    ask = [lab_cluster.STAGE + "/libexec/hawser/hawser-mounts", "foreign", "/var/disk", "/var/my-data", "/run/record"]
    sh(n1, "cp -a %s /var/own; %s" % (own, mount))
    n1.run(ask[0], "record", *ask[2:], check=True)
    assert n1.run(*ask).code == 0
    first = n1.read("/run/record").partition("\n")[0]
    sh(n1, "umount /var/my-data; " + mount)
    # The kernel mostly gives the same anonymous number again.
    number = sh(n1, "findmnt -rno MAJ:MIN /var/my-data").strip()
    n1.write("/run/record", n1.read("/run/record").replace(first, number))
    assert n1.run(*ask).code == 3


@pytest.mark.parametrize("source", ["/var/image", "/var/folder"])
def test_a_disk_is_not_the_mount_of_an_image_or_a_folder(own, cluster, source):
    n1, _ = cluster.lab.nodes
    sh(n1, "mkdir /var/folder; mkfs.ext4 -q /var/image 8M; cp -a %s /var/own; mount /var/own /var/my-data" % own)
    ask = [lab_cluster.STAGE + "/libexec/hawser/hawser-mounts", "foreign", source, "/var/my-data", "/run/record"]
    assert n1.run(*ask).code == 3
    sh(n1, "umount /var/my-data; mount %s %s /var/my-data" % ("--bind" if "folder" in source else "", source))
    assert n1.run(*ask).code == 0


def test_a_mount_in_doubt_is_not_recorded_as_the_resources_own(cluster):
    _, n2 = run_on_first(cluster, OCF_DISK)
    sh(n2, "mkdir /var/folder; mount --bind /var/folder /var/my-data; mv /var/disk /var/away")
    sh(n2, lab_cluster.STAGE + "/libexec/hawser/hawser-mounts foreign /var/disk /var/my-data /run/record")
    assert n2.run("test", "-e", "/run/record").code


def test_a_filesystem_is_found_by_its_label(own, cluster):
    n1, _ = run_on_first(cluster, OCF_DISK.replace("/var/disk", "LABEL=own%d" % os.getpid()))
    assert sh(n1, "findmnt -no SOURCE /var/my-data").strip() == own


@either_spelling
def test_an_update_onto_another_disk_is_refused_and_one_onto_the_services_own_is_not(own, cluster, disk):
    n1, n2 = run_on_first(cluster, disk.replace("my-data", "my-data/in"))
    use_by_hand(n1, own, "/var/other")
    done = put(n1, disk.replace("my-data", "other"))
    said = " ".join((done.out + done.err).split())
    assert done.code and "another file system is mounted on /var/other" in said and "in place of" in said, said
    assert is_mounted(n1, "/var/my-data/in")
    sh(n1, "systemctl stop user; umount /var/other")
    sh(n2, "cp -a %s /var/own" % own)
    for resource in disk, disk.replace("/var/disk", "/var/own"):
        done = put(n1, resource)
        assert done.code == 0 and "another file system" not in " ".join(done.out.split()), done
        assert is_mounted(n1, "/var/my-data")


def test_a_unit_before_the_mount_changes_nothing(own, cluster):
    for node in cluster.lab.nodes:
        node.write(UNITS + "first.service", SLEEPER)
        sh(node, "systemctl daemon-reload")
    n1, n2 = run_on_first(cluster, '<systemd name="first" unit="first">%s</systemd>' % DISK)
    use_by_hand(n2, own, "/var/my-data")
    done = n1.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90)
    assert done.code and "another file system is mounted" in " ".join(done.err.split()), done
