# SPDX-License-Identifier: GPL-2.0-or-later
"""The resource types that need a kernel of their own, under rgmanager on two machines: each starts, is recovered after
damage, moves, and leaves nothing behind. The other types are in tests/lab/test_distribution_agents.py."""
import collections
import contextlib
import os
import re

import pytest

from hawservm import vm_light

BY_HAND = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                             reason="by hand: HAWSER_VM_ROUNDS=1 (10 minutes)")
CHECK = '<action name="status" depth="*" interval="5"/>'
VIP = "10.78.0.100"
# The first run of an agent under emulation may take longer than rgmanager allows for its metadata.
WARM = "OCF_ROOT=/usr/lib/ocf /usr/lib/ocf/resource.d/heartbeat/nfsserver meta-data\n"
LVM = """modprobe dm_mod
cat >/etc/lvm/lvm.conf <<END
devices { obtain_device_list_from_udev = 0 }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 %s }
global { %s }
END
"""
VOLUME = "vgcreate -y %s vg /dev/vda; lvcreate -an -Zn -Wn -L 32M -n data vg"
FS = '<fs name="f" device="/dev/vda" mountpoint="/run/data" fstype="ext4" force_unmount="1">%s</fs>'
MKFS = "mkfs.ext4 -qF -b 4096 /dev/vda 32M"
NFS = """modprobe -a nfsd nfs
mountpoint -q /proc/fs/nfsd || mount -t nfsd nfsd /proc/fs/nfsd
pidof rpcbind || rpcbind
"""
STOP_NFS = "exportfs -ua; rpc.nfsd 0; kill $(pidof rpc.mountd rpc.statd) || :"
CLIENT = '<nfsclient name="c" target="10.78.0.0/24" options="rw,no_root_squash">%s</nfsclient>'

# element: %s is the place of the check. both, first: set-up on these nodes. runs: a test for "active here".
Type = collections.namedtuple("Type", "element both first runs damage end", defaults=[":"])
LV = dict(element='<lvm name="l" vg_name="vg" lv_name="data">%s</lvm>', runs="dmsetup info vg-data",
          damage="dmsetup remove --noudevsync vg-data")
TYPES = {
    "fs": Type(FS, ":", MKFS, "grep '/run/data ext4 rw' /proc/mounts", "mount -o remount,ro /run/data"),
    "bind-mount": Type('<bind-mount name="b" source="/usr/share" mountpoint="/run/data">%s</bind-mount>', ":", ":",
                       "[ -d /run/data/doc ]", "umount /run/data"),
    "lvm-tag": Type(both=LVM % ('volume_list = [ "@$(hostname)" ]', ""), first=VOLUME % "", **LV),
    "lvm-system-id": Type(both=LVM % ("", 'system_id_source = "uname"'), first=VOLUME % "", **LV),
    "lvm-shared": Type(
        both=LVM % ("", "use_lvmlockd = 1 use_lvmpolld = 0") + """mkdir -p /run/lvm; modprobe configfs; dlmd -N
        LD_LIBRARY_PATH=%s/lib/hawser unshare -m sh -c 'mount --bind /run/hawser/config /sys/kernel/config &&
            lvmlockd -g dlm'
        until lvmlockctl -i; do sleep 0.3; done""" % vm_light.STAGE,
        first=VOLUME % "--shared", end="vgchange --lock-stop; kill $(pidof lvmlockd)", **LV),
    "mdraid": Type(
        '<mdraid name="r" md_dev="/dev/md7" mdadm_conf="/run/mdadm.conf" wait_for_udev="0">%s</mdraid>',
        "modprobe raid1; echo 'ARRAY /dev/md7 UUID=%s' >/run/mdadm.conf" % ("7" * 32),
        "mdadm -C /dev/md7 -R -l 1 -n 2 -u %s /dev/vda missing; mdadm --stop /dev/md7" % ("7" * 32),
        "grep 'md7 : active' /proc/mdstat", "mdadm --stop /dev/md7"),
    "drbd": Type(
        '<drbd name="d" resource="r">%s</drbd>',
        """modprobe -a loop drbd; truncate -s 16M /run/drbd.img; losetup /dev/loop1 /run/drbd.img
        echo 'global { usage-count no; } resource r { device minor 1; disk /dev/loop1; meta-disk internal;
            net { ping-timeout 100; } floating 10.78.0.6:7789; floating 10.78.0.7:7789; }' >/etc/drbd.conf
        drbdadm create-md --force r; drbdadm up r
        until grep -q cs:Connected /proc/drbd; do sleep 0.3; done""",
        "drbdadm new-current-uuid --clear-bitmap r", "grep ro:Primary /proc/drbd", "drbdadm secondary r",
        "drbdadm down r"),
    "iscsi": Type(
        '<iscsi name="i" portal="10.78.0.6:3260" target="iqn.2026-01.test:disk" udev="no">%s</iscsi>',
        """modprobe -a crc32c_generic iscsi_tcp sd_mod
        echo InitiatorName=iqn.2026-01.test:$(hostname) >/etc/iscsi/initiatorname.iscsi; iscsid""",
        """tgtd; until tgtadm -m target -o new -t 1 -T iqn.2026-01.test:disk; do sleep 0.3; done
        tgtadm -m logicalunit -o new -t 1 -l 1 -b /dev/vda; tgtadm -m target -o bind -t 1 -I ALL""",
        "ls /sys/block/sd?", "iscsiadm -m node -u", "kill -9 $(pidof tgtd iscsid)"),
    "clusterfs": Type(
        '<clusterfs name="g" device="/dev/vda" mountpoint="/run/data" force_unmount="1">%s</clusterfs>',
        vm_light.KERNEL_DLM + "modprobe gfs2", "mkfs.gfs2 -q -O -p lock_dlm -t shop:data -j 2 -J 8 /dev/vda",
        "grep '/run/data gfs2' /proc/mounts", "umount /run/data"),
    "netfs": Type(
        '<netfs name="n" host="10.78.0.6" export="/run/far" mountpoint="/run/data" options="vers=3,nolock">%s</netfs>',
        NFS, "mkdir /run/far; rpc.nfsd 2; rpc.mountd; exportfs -o fsid=9 10.78.0.0/24:/run/far",
        "grep '/run/data nfs' /proc/mounts", "umount /run/data", STOP_NFS),
    "nfsexport": Type(FS % ('<nfsexport name="e">%s</nfsexport>' % CLIENT), NFS, MKFS, "exportfs | grep /run/data",
                      "exportfs -ua", STOP_NFS),
    "nfsexport-mountd": Type(FS % '<nfsexport name="e">%s</nfsexport>', NFS, MKFS,
                             "pidof rpc.mountd && mountpoint /run/data", "kill -9 $(pidof rpc.mountd)", STOP_NFS),
    # Without systemd, Debian starts no server while /etc/exports is empty.
    "nfsserver": Type(FS % '<nfsserver name="s">%s</nfsserver>', NFS + "echo '/run 127.0.0.1(fsid=8)' >/etc/exports",
                      MKFS, "pidof rpc.statd && grep -v '^0' /proc/fs/nfsd/threads", "kill -9 $(pidof rpc.statd)",
                      "grep -x 0 /proc/fs/nfsd/threads"),
    "vm": Type(
        '<vm name="s" autostart="0" xmlfile="/run/guest.xml" migration_uri="qemu+tcp://%%s/system">%s'
        '<action name="stop" timeout="10"/></vm>',
        """mkdir -p /etc/libvirt /var/log/libvirt; cd /etc/libvirt
        useradd -r libvirt-qemu || :
        printf '%s\\n' 'user="root"' 'group="root"' 'security_driver="none"' 'stdio_handler="file"' 'namespaces=[]' \\
            'cgroup_controllers=[]' >qemu.conf
        printf '%s\\n' listen_tls=0 listen_tcp=1 'auth_tcp="none"' 'auth_unix_rw="none"' keepalive_interval=-1 \\
            host_uuid=\\"$(cat /proc/sys/kernel/random/uuid)\\" >libvirtd.conf
        echo '<domain type="qemu">
            <name>s</name>
            <memory unit="MiB">8</memory><os><type arch="x86_64">hvm</type></os>
            <features><tcg><tb-cache unit="MiB">8</tb-cache></tcg></features></domain>' >/run/guest.xml
        libvirtd -d --listen; virsh capabilities >/dev/null""", ":",
        "pgrep -f 'name guest=s,'", "kill -9 $(cat /run/libvirt/qemu/s.pid)", "kill $(pidof libvirtd)"),
    # A light machine has no systemd as its pid 1: a user's manager answers in the same place.
    "systemd": Type(
        '<systemd name="u" unit="nap">%s</systemd>',
        """mkdir -p /run/systemd/system; cd /run/systemd/system
        mountpoint -q /sys/fs/cgroup || mount -t cgroup2 none /sys/fs/cgroup
        echo '[Unit]' | tee default.target >basic.target
        printf '[Service]\\nExecStart=/bin/sleep 98765\\nRestart=always\\n' >nap.service
        XDG_RUNTIME_DIR=/run SYSTEMD_UNIT_PATH=$PWD setsid /lib/systemd/systemd --user >/run/systemd.log 2>&1 &
        until systemctl is-active default.target; do sleep 0.3; done""", ":",
        "pgrep -f 'sleep 98765'", "kill -9 $(pgrep -f 'sleep 98765')", "kill -9 $(pidof systemd); rm -r /run/systemd"),
}


def sh(node, script):
    done = node.sh(vm_light.SHELL + script, 200, check=False)
    assert done.code == 0, "%s\n%s\n%s" % (script, done, node.sh("tail -n 12 /var/log/cluster/rgmanager.log").out)
    return done.out


@pytest.fixture(name="nodes", scope="module")
def two_nodes_with_one_disk(boot, tmp_path_factory):
    disk = tmp_path_factory.mktemp("catalogue") / "disk"
    disk.touch()
    os.truncate(disk, 200 << 20)
    nodes = [boot(number, disks=[str(disk)], memory=1536, load=["ext4"]) for number in (6, 7)]
    vm_light.form(nodes, WARM + "mkdir -p /run/data /run/lock && rgmanager -w")
    yield nodes
    for node in nodes:
        node.kill()


def on_both(nodes, script):
    vm_light.each(nodes, vm_light.SHELL + script)


def configure(node, services):
    conf = re.sub("<rm>.*</rm>", "<rm>%s</rm>" % services, sh(node, "cat /etc/cluster/cluster.conf"))
    node.write("/run/new.conf", re.sub(r'(?<=config_version=")\d+', lambda m: str(int(m[0]) + 1), conf))
    sh(node, "ccs_tool update /run/new.conf")


@contextlib.contextmanager
def running(nodes, kind, service):
    """The service runs on the first node."""
    one, name = nodes[0], "vm:s" if service.startswith("<vm") else "service:s"
    sh(one, "dd if=/dev/zero of=/dev/vda bs=1M count=2 oflag=direct")
    on_both(nodes, kind.both)
    sh(one, kind.first)
    configure(one, service)
    try:
        sh(one, "until clusvcadm -e %s --dry-run; do sleep 1; done; clusvcadm -e %s" % (name, name))
        yield name
    finally:
        left = [node for node in nodes if node.is_on()]
        sh(left[0], "clusvcadm -d " + name)
        configure(left[0], "")
        on_both(left, kind.end)


@BY_HAND
@pytest.mark.parametrize("kind", [pytest.param(kind, id=name) for name, kind in TYPES.items()])
def test_type_is_recovered_moves_and_leaves_nothing(nodes, kind):
    one, two = nodes
    guest = kind.element.startswith("<vm")
    service = kind.element % CHECK
    with running(nodes, kind, service if guest else '<service name="s" autostart="0">%s</service>' % service) as name:
        sh(one, kind.runs)
        sh(one, "until %s; do sleep 1; done" % kind.damage)
        sh(one, "until sleep 1; %s && clustat | grep ':s .*started'; do :; done" % kind.runs)
        sh(one, "clusvcadm %s %s -m %s" % ("-M" if guest else "-r", name, two.address))
        sh(two, kind.runs)
        assert one.sh(kind.runs, check=False).code
    assert two.sh(kind.runs, check=False).code


@BY_HAND
def test_nfs_lock_outlives_the_crash_of_its_server(nodes, boot):
    one, two = nodes
    client = boot(8)
    vm_light.each([*nodes, client], "printf '%s n8\\n%s files\\n' >>/etc/hosts" % (client.address, VIP))
    server = TYPES["nfsexport"]._replace(both=NFS + """chown -R root /var/lib/nfs
        echo 40 >/proc/sys/fs/nfs/nlm_grace_period
        nfsconf --set nfsd vers4 n; nfsconf --set statd ha-callout %s/libexec/hawser/clunfslock
        rpc.statd""" % vm_light.STAGE)
    service = '<service name="s" autostart="0" nfslock="1">%s<ip address="%s" sleeptime="0"/></service>'
    locked = "until grep POSIX.*:$(stat -c %i /run/data/file)' ' /proc/locks | grep -v ' 00:'; do sleep 1; done"
    try:
        with running(nodes, server, service % (server.element % "", VIP)):
            client.sh(NFS + "rpc.statd; mount -o vers=3 %s:/run/data /mnt && touch /mnt/file" % VIP)
            client.begin("flock /mnt/file sh -c 'touch /run/held; sleep 3600'")
            client.sh("until [ -e /run/held ]; do sleep 1; done", 300)
            sh(one, locked)
            one.kill()
            sh(two, "until [ -e /run/data/file ]; do sleep 1; done; " + locked)
    finally:
        client.kill()
