# SPDX-License-Identifier: GPL-2.0-or-later
"""The agent of fs, clusterfs, netfs and bind-mount, on real mounts."""
import os
import shlex

import pytest
from hawserlab import Lab, lab_disk, wait_for
from hawserlab.lab_agents import NAMES, NOT_RUNNING, SLOW, Resource, cases, fresh_node, is_mounted, sh

QUICK = dict(OCF_RESKEY_CRM_meta_timeout=1000)
# {device} is a block device, and the name of b's begins like a's. A tmpfs stands in for a file server's export.
MOUNTS = {
    "fs": dict(device="{device}"),
    "fs-by-label": dict(device="LABEL={label}", fstype="ext4", force_fsck="1"),
    "clusterfs": dict(device="{device}", fstype="ext4"),
    "netfs": dict(host="server", export="/{who}", fstype="tmpfs", options="size=1m"),
    "bind-mount": dict(source="/var/sources/{who}"),
}


@pytest.fixture(name="lab", scope="module")
def one_node():
    with Lab(1) as lab:
        yield lab


@pytest.fixture(name="node")
def rebooted_node(lab):
    return fresh_node(lab)


@pytest.fixture(name="disks", scope="module")
def two_disks(tmp_path_factory):
    labels = {who: "hawser%d%s" % (os.getpid(), who) for who in "ab"}
    with lab_disk.disk(str(tmp_path_factory.mktemp("a")), labels["a"]) as one, \
            lab_disk.disk(str(tmp_path_factory.mktemp("b")), labels["b"]) as two:
        yield {"a": (one, labels["a"]), "b": (two, labels["b"])}


def make_mount(node, disks, kind, who, **more):
    """(the resource, its mount point as a word of the shell)"""
    device = "/run/disk 1" + "0" * (who == "b")
    sh(node, "mkdir -p /var/sources/%s; cp -a %s '%s'" % (who, disks[who][0], device))
    folder = "/run/it's \"$m\"" + "2" * (who == "b")
    params = {key: value.format(device=device, who=who, label=disks[who][1]) for key, value in MOUNTS[kind].items()}
    return Resource(node, "fs", NAMES[who], dict(params, mountpoint=folder + "/", **more)), shlex.quote(folder)


@pytest.mark.parametrize("kind", cases(MOUNTS, ["fs", "bind-mount"]))
def test_mount(node, disks, kind):
    (a, at_a), (b, at_b) = (make_mount(node, disks, kind, who, force_unmount="1") for who in "ab")
    a.stop_twice()
    b.do("start")
    sh(node, "cd %s; tail -f /dev/null >open & cd /var/sources/a; tail -f /dev/null &" % at_b)

    # Another file system on the mount point is neither started nor stopped.
    sh(node, "mkdir {0}; mount -t tmpfs other {0}".format(at_a))
    a.do("start", 1, "other (tmpfs) is mounted on")
    a.stop_twice()
    sh(node, "umount " + at_a)

    a.do("start")
    a.do("start")
    a.do("monitor", OCF_CHECK_LEVEL=20)
    a.do("stop", OCF_RESKEY_RGMANAGER_meta_refcnt=1)
    sh(node, "mount -o remount,bind,ro " + at_a)
    a.do("monitor", 1, "cannot be written", OCF_CHECK_LEVEL=20)
    a.do("monitor", OCF_CHECK_LEVEL=20, OCF_RESKEY_quick_status=1)
    a.do("monitor", OCF_CHECK_LEVEL=20, OCF_RESKEY_options="noatime,ro")

    # A mount that replaces it is not taken for it.
    sh(node, "umount {0}; mount -t tmpfs other {0}".format(at_a))
    a.do("monitor", NOT_RUNNING)
    sh(node, "umount " + at_a)
    a.do("start")

    # A mount of an earlier release has no record.
    sh(node, "rm /run/hawser-resources/*.mount")
    a.do("monitor")

    # Only its own users are ended, also when the device's name is gone.
    sh(node, "cd %s; mkfifo /run/never; cat /run/never &" % at_a)
    a.do("stop", 1, "(cat) uses it", OCF_RESKEY_force_unmount=0, **QUICK)
    sh(node, "mv '/run/disk 1' /run/away")
    a.stop_twice()
    assert not is_mounted(node, at_a) and not node.pids_of("cat")
    sh(node, "mv /run/away '/run/disk 1'")

    a.interrupt_start(lambda: node.pids_of("mount") or node.pids_of("fsck"))
    a.stop_twice()
    assert not is_mounted(node, at_a)

    assert is_mounted(node, at_b) and len(node.pids_of("tail")) == 2
    b.stop_twice()


def is_unused(device):
    try:
        os.close(os.open(device, os.O_RDONLY | os.O_EXCL))
    except OSError:
        return False
    return True


def test_write_protected_device_starts_only_with_the_option_ro(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a")
    # The kernel releases the mounts of the node's last boot in the background.
    wait_for(lambda: is_unused(disks["a"][0]), "the disk to be released")
    sh(node, "blockdev --setro '/run/disk 1'")
    try:
        a.do("start", 1, "read-only")
        a.do("start", 1, "read-only")
        a.stop_twice()
        a.do("start", OCF_RESKEY_options="ro")
        a.stop_twice()
    finally:
        sh(node, "blockdev --setrw '/run/disk 1'")
    assert not is_mounted(node, at_a)


def test_quotas_are_turned_on_or_reported_as_off(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", options="usrquota,grpquota")
    done = node.run(*a.argv("start"), timeout=SLOW)
    assert done.code == 0, done
    # A kernel without CONFIG_QFMT_V2 cannot turn them on.
    for kind in ("user", "group"):
        state = sh(node, "test -s {0}/aquota.{1}; quotaon -p --{1} {0} || :".format(at_a, kind))
        assert state.endswith("is off" if kind + " quotas on" in done.err else "is on"), (state, done)
    a.stop_twice()


def test_stop_fails_while_the_device_is_in_use_anywhere(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    a.do("start")
    sh(node, "mkdir /run/look; mount --bind %s /run/look" % at_a)
    a.do("stop", 1, "is mounted on /run/look", OCF_RESKEY_force_unmount=0, **QUICK)
    a.do("start", 1, "is mounted on /run/look")
    sh(node, "cd /run/look; tail -f /dev/null & cd /; umount -l /run/look")
    a.do("stop", 1, "after a lazy unmount", **QUICK)
    node.kill("tail")
    a.do("start")
    sh(node, "unshare -m tail -f /dev/null &")
    wait_for(lambda: node.pids_of("tail"), "a second mount namespace")
    a.env["OCF_RESKEY_force_unmount"] = "0"
    # With self_fence, the node flushes its caches and reboots.
    sh(node, "mount -t tmpfs fakes /usr/local/sbin; cd /usr/local/sbin; for p in sync reboot; do "
       "printf '#!/bin/sh\\necho %s >>/run/called\\n' $p >$p; chmod +x $p; done")
    a.do("stop", 1, "in the mount namespace of process", OCF_RESKEY_self_fence=1, **QUICK)
    assert node.read("/run/called") == "sync\nreboot\n"
    assert "this node resets itself" in node.read("/var/log/cluster/rgmanager.log")
    # Not so for a mount that the cluster has not made since the boot.
    sh(node, "rm -r /run/called /run/hawser-resources")
    a.do("stop", 1, "in the mount namespace of process", OCF_RESKEY_self_fence=1, **QUICK)
    assert not node.read("/run/called")
    node.kill("tail")
    a.stop_twice()


def test_force_unmount_reaches_copies_in_other_mount_namespaces(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    a.do("start")
    containers = {
        "idle": "unshare -m",
        # Elsewhere, with a mount inside it.
        "moved": """unshare -m sh -c 'mkdir -p /run/view "$0/in"; mount --move "$0" /run/view
                 mount -t tmpfs in /run/view/in; exec "$@"' """ + at_a,
        "working": """unshare -m sh -c 'mount --move "$0" /run/view; cd /run/view; exec "$@"' """ + at_a,
        # The kernel locks the mounts that a user namespace inherits.
        "locked": "unshare -Urm",
    }
    for name, enter in containers.items():
        sh(node, "cd /; ln -s /bin/sleep /run/{0}; setsid -f {1} /run/{0} 1000 >/dev/null 2>&1".format(name, enter))
        wait_for(lambda name=name: node.pids_of(name), name)
    a.do("stop", says="is unmounted in the mount namespace of process")
    assert [name for name in containers if node.pids_of(name)] == ["idle", "moved"]
    assert not sh(node, "grep -l ' ext4 /run/disk\\| /run/view' /proc/[0-9]*/mountinfo || :")
    # A device that the cluster has not mounted is left to its container.
    sh(node, "cd /; unshare -m sh -c \"mount '/run/disk 1' /run/view; setsid -f sleep 1000\" >/dev/null 2>&1")
    a.do("stop", 1, "in the mount namespace of process", **QUICK)


def test_force_unmount_reaches_a_second_mount_by_hand(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    a.do("start")
    sh(node, "mkdir -p /run/backup /run/look")
    sh(node, "mount --bind -o ro {0} /run/backup; mount --bind {0} /run/look".format(at_a))
    # A chroot, with a shared copy of a tree of the machine.
    sh(node, "mkdir -p /run/tree /run/look/tree; mount -t tmpfs --make-shared tree /run/tree; mkdir /run/tree/pts")
    sh(node, "mount -t tmpfs pts /run/tree/pts; mount --make-private /run/look; mount --rbind /run/tree /run/look/tree")
    sh(node, "ln -s /bin/sleep /run/reader; cd /run/backup; setsid -f /run/reader 1000 >/dev/null 2>&1")
    wait_for(lambda: node.pids_of("reader"), "the backup")
    a.do("stop", says="the second mount on /run/look is unmounted")
    assert not node.pids_of("reader") and not is_mounted(node, "/run/backup")
    sh(node, "umount /run/tree/pts /run/tree")
    # A device that the cluster has not mounted is left alone.
    sh(node, "mount '/run/disk 1' /run/look")
    a.do("stop", 1, "is mounted on /run/look", **QUICK)
    sh(node, "umount /run/look")


def shared_tree(node):
    """Under systemd all mounts are shared. /run/top/dev stands for /dev."""
    sh(node, "mkdir /run/top; mount -t tmpfs --make-shared top /run/top")
    sh(node, "cd /run/top; mkdir dev; mount -t tmpfs dev dev; mkdir dev/shm; mount -t tmpfs shm dev/shm")
    sh(node, "touch /run/top/dev/shm/ring")


def start_idle(node, propagation):
    sh(node, "cd /; ln -s /bin/sleep /run/idle")
    sh(node, "cd /; setsid -f unshare -m --propagation %s /run/idle 1000 >/dev/null 2>&1" % propagation)
    wait_for(lambda: node.pids_of("idle"), "the sandboxed process")


RBIND, SELF_BIND = "mount --rbind /run/top/dev root/dev", "mount --bind root root"


@pytest.mark.parametrize("propagation", ["slave", "unchanged"])
@pytest.mark.parametrize("mounts", [[RBIND], [SELF_BIND, RBIND], [RBIND, SELF_BIND], [RBIND, RBIND]],
                         ids=["plain", "bound-before", "bound-after", "twice"])
def test_force_unmount_of_a_chroot_leaves_the_machines_own_mounts(node, disks, mounts, propagation):
    shared_tree(node)
    start_idle(node, propagation)
    disk = Resource(node, "fs", "a", dict(device=disks["a"][0], mountpoint="/run/top/data", force_unmount="1"))
    disk.do("start")
    sh(node, "cd /run/top/data; mkdir -p root/dev; " + "; ".join(mounts))
    disk.stop_twice()
    assert not sh(node, "grep -l ' /run/top/data' /proc/[0-9]*/mountinfo || :")
    sh(node, "ls /run/top/dev/shm/ring /proc/$(pidof idle)/root/run/top/dev/shm/ring")


def test_force_unmount_of_nested_mounts_reaches_sandboxes_by_propagation(node):
    shared_tree(node)
    start_idle(node, "slave")
    export = Resource(node, "fs", "a", dict(MOUNTS["netfs"], mountpoint="/run/top/data", force_unmount="1"))
    export.do("start")
    sh(node, "cd /run/top/data; mkdir a; mount -t tmpfs a a; mkdir a/b; mount -t tmpfs b a/b")
    export.stop_twice()
    assert not sh(node, "grep -l ' /run/top/data' /proc/[0-9]*/mountinfo || :")


def test_two_resources_share_a_device_only_if_rgmanager_says_so(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a")
    twin = Resource(node, "fs", "twin", dict(device="/run/disk 1", mountpoint="/run/twin"))
    shared = dict(QUICK, OCF_RESKEY_RGMANAGER_meta_shared_device=1)
    a.do("start")
    twin.do("start", 1, "unmount it there")
    twin.do("start", **shared)
    a.do("stop", **shared)
    assert not is_mounted(node, at_a) and is_mounted(node, "/run/twin")
    sh(node, "mkdir -p /run/look; mount --bind /run/twin /run/look")
    twin.do("stop", 1, "is mounted on /run/look", **shared)
    sh(node, "umount /run/look")
    twin.stop_twice()


def test_mount_is_stopped_when_its_name_has_passed_to_another_device(node, disks):
    """A snapshot takes a UUID over, or a disk returns under a new number."""
    a, at_a = make_mount(node, disks, "fs", "a")
    a.do("start")
    sh(node, "rm '/run/disk 1'; cp -a %s '/run/disk 1'" % disks["b"][0])
    a.do("monitor")
    a.do("start", 1, "in place of")
    a.stop_twice()
    assert not is_mounted(node, at_a)


def test_force_unmount_ends_a_process_that_has_only_a_socket_there(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    a.do("start")
    listen = ("import os, socket, sys; s = socket.socket(socket.AF_UNIX); s.bind(sys.argv[1]); "
              "s.set_inheritable(True); os.fork() or os.execlp(sys.argv[2], sys.argv[2], '1000')")
    sh(node, "cd /; ln -s /bin/sleep /run/inside; ln -s /bin/sleep /run/beside; rm -f {0}/socket; "
       "/usr/bin/python3 -c {1} {0}/socket /run/inside; /usr/bin/python3 -c {1} {0}.socket /run/beside"
       .format(at_a, shlex.quote(listen)))
    wait_for(lambda: node.pids_of("inside") and node.pids_of("beside"), "both processes")
    a.do("stop", 1, "(inside) uses it", OCF_RESKEY_force_unmount=0, **QUICK)
    a.stop_twice()
    assert not node.pids_of("inside") and node.pids_of("beside")


def test_mount_of_another_resource_inside_is_left_alone(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    inner = Resource(node, "fs", "inner", dict(source="/usr", mountpoint=shlex.split(at_a)[0] + "/in"))
    a.do("start")
    inner.do("start")
    a.do("stop", 1, "another resource is mounted", **QUICK)
    inner.do("monitor")
    inner.do("stop")
    sh(node, "mount -t tmpfs scratch %s/in" % at_a)
    a.stop_twice()


def test_stop_of_a_bind_mount_does_not_propagate_to_another_resource(node, disks):
    # Under systemd all mounts are shared.
    sh(node, "mkdir /run/top; mount -t tmpfs top /run/top; mount --make-shared /run/top")
    view = Resource(node, "fs", "view", dict(source="/run/top", mountpoint="/run/view", force_unmount="1"))
    other = Resource(node, "fs", "other", dict(device=disks["a"][0], mountpoint="/run/top/data"))
    view.do("start")
    other.do("start")
    view.do("stop", 1, "another resource is mounted on /run/top/data", **QUICK)
    other.do("monitor")
    other.stop_twice()
    view.stop_twice()


def test_mount_does_not_hide_the_data_of_a_running_process(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a")
    sh(node, "mkfifo /run/never; mkdir -p {0}/db {0}2; cd {0}; touch log; "
       "tail -f log >../near & tail -f log >{0}2/near &".format(at_a))
    for server in ("cat /run/never >>db/rows & echo $!", "cd db; cat /run/never >/dev/null & echo $! | tee server.pid"):
        pid = sh(node, "cd %s; %s" % (at_a, server))
        wait_for(lambda: node.pids_of("cat"), "the server")
        a.do("start", 1, "process %s (cat) keeps data in" % pid)
        assert not is_mounted(node, at_a)
        a.stop_twice()
        sh(node, "kill " + pid)
        wait_for(lambda: not node.pids_of("cat"), "its end")
    # Readers in the folder are no obstacle.
    a.do("start")
    a.stop_twice()
    assert len(node.pids_of("tail")) == 2


def test_a_mount_by_hand_is_found_on_any_folder(node, disks):
    a, _ = make_mount(node, disks, "fs", "a")
    device = "LABEL=" + disks["a"][1]
    a.do("unmounted")
    sh(node, "mkdir /run/restore; mount '%s' /run/restore" % disks["a"][0])
    a.do("unmounted", 1, "is mounted on /run/restore")
    a.do("unmounted", OCF_RESKEY_device=device + "-other")
    sh(node, "umount /run/restore")
    a.do("unmounted")


def test_validation_refuses_a_disk_that_is_mounted_by_hand(node, disks):
    # The stat of RHEL 9 prints "?" for %H and %L.
    sh(node, "mount -t tmpfs old /usr/local/bin")
    node.write("/var/stat", '#!/bin/bash\nexec /usr/bin/stat "${@//%[HL]/?}"\n', 0o755)
    sh(node, "ln -s /var/stat /usr/local/bin")
    disk = Resource(node, "fs", "a", dict(device=disks["a"][0], mountpoint="/run/old"))
    sh(node, "mount %s /mnt" % disks["a"][0])
    disk.do("validate-all", 5, "umount /mnt")
    sh(node, "umount /mnt")
    disk.do("start")
    disk.do("validate-all", OCF_RESKEY_mountpoint="/run/new")
    disk.do("stop")


def test_validation_refuses_what_cannot_be_mounted(node, disks):
    for kind in MOUNTS:
        make_mount(node, disks, kind, "a")[0].do("validate-all")
    a, _ = make_mount(node, disks, "fs", "a")
    for typo in ("/run/disk 2", "dev/disk1", "LABEL=no-such", "LABLE=" + disks["a"][1]):
        a.do("validate-all", 5, "does not exist", OCF_RESKEY_device=typo)
        a.do("stop", OCF_RESKEY_device=typo)
    a.do("validate-all", 5, "cannot mount the type ext44", OCF_RESKEY_fstype="ext44")
    a.do("validate-all", 6, "ext4 has no mount option noatiem", OCF_RESKEY_options="nodev,noatiem")
    a.do("validate-all", 6, "errors, or not with this value", OCF_RESKEY_options="errors=remount_ro")
    a.do("validate-all", OCF_RESKEY_options="defaults,rw,noatime,nofail,x-a.b,data=ordered,acl,user_xattr,usrquota")
    a.do("validate-all", OCF_RESKEY_device="scratch", OCF_RESKEY_fstype="tmpfs")
    make_mount(node, disks, "bind-mount", "a")[0].do("validate-all", 5, OCF_RESKEY_source="/var/sources/c")


def test_validation_refuses_a_disk_without_a_file_system(node, tmp_path):
    with lab_disk.disk(str(tmp_path)) as device:
        sh(node, "wipefs -a " + device)
        Resource(node, "fs", "f", dict(device=device, mountpoint="/run/f")).do("validate-all", 6, "has no file system")


def test_faults_that_the_agent_filesystem_once_had(node, disks):
    """From the changelog of resource-agents."""
    device, label = disks["a"]
    sh(node, "mkdir -p /run/real /run/real2; ln -s real /run/link; cp /bin/sleep /run/real2/neighbour")
    sh(node, "/run/real2/neighbour 600 >/dev/null 2>&1 &")
    # A blank after -L, a link as the mount point, a mount inside, and a user that has only mapped a file.
    disk = Resource(node, "fs", "a", dict(device="-L " + label, mountpoint="/run/link", force_unmount="True"))
    disk.do("start")
    disk.do("monitor")
    sh(node, "mkdir /run/real/bind; mount --bind /etc /run/real/bind; cp /bin/sleep /run/real/mapped")
    sh(node, "/run/real/mapped 600 >/dev/null 2>&1 &")
    wait_for(lambda: node.pids_of("mapped"), "the user of the disk")
    sh(node, "rm /run/real/mapped")
    disk.stop_twice()
    assert not node.pids_of("mapped") and node.pids_of("neighbour")

    # The device node vanishes under the mount.
    sh(node, "cp -a %s /run/vanishing" % device)
    disk = Resource(node, "fs", "a", dict(device="/run/vanishing", mountpoint="/run/not/yet"))
    disk.do("validate-all")
    disk.do("start")
    sh(node, "rmdir /run/not/yet/bind; rm /run/vanishing")
    disk.stop_twice()
    assert not is_mounted(node, "/run/not/yet")

    # The users of a bind mount's source are not its own.
    bound = Resource(node, "fs", "b", dict(source="/run/real2", mountpoint="/run/bound", force_unmount="1"))
    bound.do("start")
    sh(node, "cd /run/bound; sleep 600 >/dev/null 2>&1 &")
    bound.stop_twice()
    assert node.pids_of("neighbour")
