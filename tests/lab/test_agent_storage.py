# SPDX-License-Identifier: GPL-2.0-or-later
"""The agents of volumes, arrays and exports, on storage_fakes.sh. Of lvm the metadata is real, and of nfsclient the
table of exports. These types meet their real drivers in tests/vm/test_catalogue.py."""
import collections
import contextlib
import os

import pytest
from hawserlab import Lab, lab_disk
from hawserlab.lab_agents import AGENTS, NAMES, NOT_RUNNING, OCF, SLOW, Resource, cases, fresh_node, is_mounted, sh

# {n} is 1 for a and 10 for b. `active` succeeds while the node has the resource. `gone` removes its configuration.
Storage = collections.namedtuple("Storage", "needs params active gone")
STORAGE = {
    "lvm": Storage("/sbin/lvm", dict(vg_name="vg", lv_name="data{n}"),
                   "[ -e active/data{n} ] || lvs --noheadings -o lv_tags vg/data{n} | grep n1",
                   "sed -i /volume_list/d /etc/lvm/lvm.conf"),
    "drbd": Storage("/bin/sh", dict(resource="r{n}"), "[ -e active/r{n} ]", "rm /etc/storage.conf"),
    "mdraid": Storage(OCF + "mdraid", dict(md_dev="/dev/shm/md{n}", mdadm_conf="/etc/storage.conf", wait_for_udev="0"),
                      "[ -e active/md{n} ]", "rm /etc/storage.conf"),
    "iscsi": Storage(OCF + "iscsi", dict(portal="127.0.0.1:3260", target="iqn.2026-01.test:disk{n}", udev="no"),
                     "[ -e active/iqn.2026-01.test:disk{n} ]", ":"),
    "nfsclient": Storage("/usr/sbin/exportfs", dict(clientspec="10.77.0.0/24", directory="/run/export{n}"),
                         "exportfs -s | grep '^/run/export{n} '", "rm -r /run/export1"),
}
FAKED = ("grep lvm dmsetup drbdadm drbdsetup blkid mdadm iscsiadm exportfs rpc.nfsd rpcbind rpc.mountd pidof rpc.statd "
         "sm-notify modprobe")


@pytest.fixture(name="lab", scope="module")
def one_node():
    with Lab(1) as lab:
        yield lab


@pytest.fixture(name="node")
def rebooted_node(lab):
    return fresh_node(lab)


def install_fakes(node):
    with open(os.path.dirname(__file__) + "/storage_fakes.sh", encoding="ascii") as file:
        node.write("/var/fake/program", file.read(), 0o755)
    node.write("/etc/iscsi/iscsid.conf", "iscsid.startup = /bin/true\n")
    node.write("/etc/storage.conf", "ARRAY /dev/shm/md1 UUID=1\nARRAY /dev/shm/md10 UUID=2\n")
    sh(node, """cd /var/fake; rm -rf active hang hung ignore threads; mkdir active /run/export1 /run/export10
        truncate -s 8K md1 md10; mkdir -p /run/resource-agents; mount -t tmpfs fakes /usr/local/sbin
        for name in %s; do ln -s /var/fake/program /usr/local/sbin/$name; done""" % FAKED)


@pytest.mark.parametrize("kind", cases(STORAGE, ["drbd", "nfsclient"]))
def test_storage(node, tmp_path, kind):
    storage = STORAGE[kind]
    if not os.path.exists(storage.needs):
        pytest.skip("needs " + storage.needs)
    install_fakes(node)
    a, b = (Resource(node, kind, NAMES[who], {key: value.format(n=n) for key, value in storage.params.items()})
            for who, n in (("a", 1), ("b", 10)))

    def active():
        return [n for n in (1, 10) if node.run("sh", "-c", "cd /var/fake; " + storage.active.format(n=n)).code == 0]

    with lab_disk.volume_group(node, tmp_path) if kind == "lvm" else contextlib.nullcontext():
        a.stop_twice()
        b.do("start")
        a.do("monitor", NOT_RUNNING)
        a.do("start")
        a.do("start")
        a.do("monitor")
        assert active() == [1, 10]

        # These types have no pid files, and keep other records below /run.
        sh(node, "rm -rf /run/hawser-resources /run/resource-agents/*")
        a.stop_twice()
        assert active() == [10]

        node.write("/var/fake/hang", "")
        a.interrupt_start(lambda: os.path.exists(node.path("/var/fake/hung")))
        sh(node, "rm /var/fake/hang /var/fake/hung")
        a.stop_twice()
        assert active() == [10]

        a.do("start")
        sh(node, storage.gone)
        a.stop_twice()
        assert active() == [10]

        # The program reports a stop that has not happened.
        node.write("/var/fake/ignore", "")
        b.do("stop", 1)
        sh(node, "rm /var/fake/ignore; [ ! -e /var/fake/active/md10 ] || ln -s /var/fake/md10 /dev/shm/md10")
        b.stop_twice()
        assert active() == []


@pytest.mark.skipif(not os.path.exists("/sbin/lvm"), reason="needs the package lvm2")
def test_the_preflight_sees_a_group_as_lvm_does(node, tmp_path):
    def answer(question="vg\tsl"):
        program = AGENTS + "../../hawser-preflight"
        return node.run(program, text="g\t%s\n" % question, timeout=SLOW, check=True).out.strip()

    def show(*disks):
        node.write("/etc/lvm/lvm.conf", lab_disk.LVM_CONF % "".join('"a|^%s$|",' % disk for disk in disks))

    with lab_disk.volume_group(node, tmp_path) as (first, second):
        sh(node, "rm -r /etc/lvm/backup")
        assert answer() == "+" and answer("other\tsl") == "m"
        assert answer("other\tl") == "?"
        sh(node, "sed -i 's/^devices {/& scan_lvs = 1/' /etc/lvm/lvm.conf")
        assert answer("other\tsl") == "?"
        for style in ("compact_output = 1", "prefixes = 1", 'output_format = "json"'):
            show(first, second)
            sh(node, "echo 'report { %s }' >>/etc/lvm/lvm.conf" % style)
            assert answer() == "+"
        for wrong in ("", 'volume_list = ["root", "vg"]'):
            sh(node, "sed -i 's/^volume_list.*/%s/' /etc/lvm/lvm.conf" % wrong)
            assert answer() == "V" and answer("vg\ts") == "+"
            show(first, second)
        sh(node, """sed -i 's,^volume_list.*,volume_list = ["vg/data1"],' /etc/lvm/lvm.conf""")
        assert answer("vg\tsl\tdata1") == "V" and answer("vg\tsl\tdata10") == "+"
        assert answer() == "V"
        show(first)
        assert answer() == "I"
        show(first, second)
        sh(node, "lvremove -y vg/data10")
        show(first)
        assert answer() == "+"


@pytest.mark.skipif(not os.path.exists("/sbin/lvm"), reason="needs the package lvm2")
def test_a_disk_that_the_devices_file_of_lvm_hides_is_named(node, tmp_path):
    def answer(group="vg"):
        program = AGENTS + "../../hawser-preflight"
        return node.run(program, text="g\t%s\n" % group, timeout=SLOW, check=True).out.split()

    a = Resource(node, "lvm", "l", dict(vg_name="vg"))
    with lab_disk.volume_group(node, tmp_path) as disks:
        sh(node, "sed -i 's/^devices {/& use_devicesfile = 1/' /etc/lvm/lvm.conf; rm -r /etc/lvm/backup; "
           "mkdir -p /etc/lvm/devices; touch /etc/lvm/devices/system.devices")
        try:
            a.do("validate-all", 5, "lvmdevices --adddev")
            assert answer("other") == ["?"]
            # The search opens no device that a service may have to stop.
            for name, disk in zip(("drbd7", "md7"), disks):
                sh(node, "cp -a %s /dev/%s" % (disk, name))
            assert answer() == ["?"]
            sh(node, "rm /dev/drbd7 /dev/md7")
            # At first the whole group is hidden, and then a disk as after vgextend on another node.
            named = []
            for _ in disks:
                verdict, disk = answer()
                assert verdict == "f"
                sh(node, "lvm lvmdevices --adddev " + disk)
                named.append(disk)
            assert sorted(named) == sorted(disks) and answer() == ["+"]
            a.do("validate-all")

            # The listed name is gone, as that of an import whose server is away. Another disk shows its data.
            devices = "/etc/lvm/devices/system.devices"
            sh(node, "sed -i 's/^devices {/& search_for_devnames = \"all\"/' /etc/lvm/lvm.conf; "
               "sed -i '$s,.* PVID=,IDTYPE=devname IDNAME=/dev/gone DEVNAME=/dev/gone PVID=,' " + devices)
            assert answer() == ["?"] and sh(node, "grep -c /dev/loop " + devices) == "1"
        finally:
            sh(node, "rm -r /etc/lvm/devices")


@pytest.mark.skipif(not os.path.exists("/sbin/lvm"), reason="needs the package lvm2")
def test_lvm_tags_in_real_metadata(node, tmp_path):
    install_fakes(node)
    node.write("/run/cman_tool", """#!/bin/sh
[ $1 = status ] && echo '"node_name": "n1", "quorate": true' || printf 'M n1\\nM n2\\nX n3\\n'""", 0o755)
    sh(node, "mount --bind /run/cman_tool $(sed -n 's/^cman_tool=//p' %slvm)" % AGENTS)
    a = Resource(node, "lvm", "l", dict(vg_name="vg", lv_name="data1"))

    def tags():
        return sh(node, "lvs --noheadings --separator '|' -o vg_tags,lv_tags vg").split()

    with lab_disk.volume_group(node, tmp_path) as (first, second):
        a.do("validate-all")
        a.do("validate-all", OCF_RESKEY_lv_name="")
        a.do("validate-all", 5, "does not exist", OCF_RESKEY_lv_name="data2")
        a.do("validate-all", 5, "does not exist", OCF_RESKEY_vg_name="gv", OCF_RESKEY_lv_name="")
        a.do("start", 6, "no shared volume group", OCF_RESKEY_activation_mode="shared")
        sh(node, "lvchange --addtag n2 vg/data10")
        a.do("start", 1, "belongs to n2")
        sh(node, "lvchange --deltag n2 --addtag n3 vg/data10; vgchange --addtag n3 --addtag backup vg; "
           "sed -i 's/activation = 0/& system_id_source = \"uname\"/' /etc/lvm/lvm.conf; vgchange -y --systemid n3 vg")
        a.do("start", says="taken over from n3")
        assert tags() == ["backup|n1", "backup|"]
        a.do("stop")
        sh(node, "vgchange -y --systemid '' vg; vgchange --addtag n3 vg")
        node.write("/etc/lvm/lvm.conf", lab_disk.LVM_CONF % ('"a|^%s$|",' % first))
        a.do("start", says="disks of vg are missing")
        assert tags() == ["backup|n1", "backup|"]
        a.do("stop")
        assert tags() == ["backup|", "backup|"]

        # That start has marked the second disk as missing. A node that has it must still get its volume.
        node.write("/etc/lvm/lvm.conf", lab_disk.LVM_CONF % ('"a|^%s$|", "a|^%s$|",' % (first, second)))
        a.do("start", says=second + " was marked as missing", OCF_RESKEY_lv_name="data10")
        assert "p" not in sh(node, "vgs --noheadings -o attr vg")
        a.do("stop", OCF_RESKEY_lv_name="data10")


def test_deep_check_of_lvm_reads_no_missing_leg(node):
    legs = ["my--vg-data_rimage_0-missing_0_0", "my--vg-data_rimage_0", "my--vg-data_rmeta_0"]
    node.write("/var/fake/dmsetup", "#!/bin/sh\nprintf '%%s\\n' my--vg-data my--vg-a--b %s\n" % " ".join(legs), 0o755)
    sh(node, """mount -t tmpfs fakes /usr/local/sbin; cd /usr/local/sbin; cp /var/fake/dmsetup .; ln -s /bin/true lvm
        printf '#!/bin/sh\\n[ "$3" = /proc/misc ] || exec /bin/grep "$@"\\n' >grep
        printf '#!/bin/sh\\n[ -e "/run/${1##*/}" ]\\n' >dd; chmod +x grep dd
        touch /run/my--vg-data /run/my--vg-a--b""")
    group = Resource(node, "lvm", "l", dict(vg_name="my-vg"))
    group.do("monitor", OCF_CHECK_LEVEL=10)
    sh(node, "rm /run/my--vg-a--b")
    group.do("monitor", 1, "my--vg-a--b cannot be read", OCF_CHECK_LEVEL=10)


@pytest.mark.skipif(not os.path.exists("/sbin/drbdadm"), reason="needs the package drbd-utils")
def test_drbd_refuses_an_unknown_resource(node):
    node.write("/etc/drbd.conf", "global { usage-count no; }\n" + "".join(
        "resource r%d { device minor %d; disk /dev/none%d; meta-disk internal;\n"
        "on n1 { address 10.77.0.1:778%d; } on n2 { address 10.77.0.2:778%d; } }\n" % ((n,) * 5) for n in (1, 2)))
    for name, code in (("r1", 0), ("r2", 0), ("r", 6)):
        Resource(node, "drbd", "d", dict(resource=name)).do("validate-all", code)


def test_nfsclient_refuses_a_path_with_a_blank(node):
    sh(node, "mkdir '/run/a b'")
    client = Resource(node, "nfsclient", "c", dict(clientspec="10.77.0.0/24", directory="/run/a b"))
    client.do("start", 6, "has a blank")


def test_iscsi_stop_fails_while_the_kernel_has_the_session(node):
    install_fakes(node)
    a = Resource(node, "iscsi", "i", {key: value.format(n=1) for key, value in STORAGE["iscsi"].params.items()})
    a.do("start")
    sh(node, "rm /etc/iscsi/iscsid.conf")
    a.do("stop", 1, "start iscsid")


def test_nfsexport_leaves_the_server_to_its_neighbour(node):
    install_fakes(node)
    a, b = (Resource(node, "nfsexport", NAMES[who], {}) for who in "ab")
    for resource in (a, b):
        resource.env["HAWSER_NFSD_THREADS"] = "/var/fake/threads"
    sh(node, "cd /var/fake; echo 0 >threads; : >hang")
    a.interrupt_start(lambda: os.path.exists(node.path("/var/fake/hung")))
    sh(node, "rm /var/fake/hang /var/fake/hung")
    a.do("stop")
    a.do("monitor", NOT_RUNNING)
    for resource, action in ((a, "start"), (b, "start"), (a, "stop"), (a, "stop"), (b, "monitor")):
        resource.do(action)


def test_settings_that_keep_the_locks_of_nfs_clients(node):
    node.write("/run/agent", '#!/bin/sh\necho "$OCF_RESKEY_nfs_server_scope$OCF_RESKEY_unlock_on_stop"\n', 0o755)
    server = Resource(node, "nfsserver", "s", dict(path="/run"), "fd00:: 10.77.0.9")
    client = Resource(node, "nfsclient", "c", dict(clientspec="10.77.0.0/24", directory="/run"))
    server.command[-1] = client.command[-1] = "/run/agent"
    node.run("hostname", server.do("monitor").strip(), check=True)
    assert [client.do(action).split() for action in ("stop", "recover")] == [[], ["0", "0"]]
    sh(node, "mkdir -p /run/state/sm.ha /var/lib/nfs; mount --bind /run/state /var/lib/nfs")
    assert client.do("stop").split() == ["0"]


def test_nfsserver(node):
    """A node has one NFS server, so a second resource only gets a warning."""
    install_fakes(node)
    sh(node, """mount -t tmpfs fakes /proc/fs; mkdir /proc/fs/nfsd; ln -s /var/fake/threads /proc/fs/nfsd
        ln -sf /var/fake/program /etc/init.d/nfs-kernel-server; mkdir -p /var/lib/nfs; : >/var/fake/hang""")
    a, b = (Resource(node, "nfsserver", NAMES[who], dict(path="/run/export%d" % n)) for who, n in (("a", 1), ("b", 10)))
    a.interrupt_start(lambda: os.path.exists(node.path("/var/fake/hung")))
    sh(node, "rm /var/fake/hang /var/fake/hung")
    a.stop_twice()
    assert not is_mounted(node, "/var/lib/nfs")
    assert "<warning>" not in node.run(*a.argv("start"), timeout=SLOW, check=True).err
    a.do("monitor")
    b.do("start", says="lose their locks")
    sh(node, "rm -r /run/export1/.clumanager/nfs/*")
    a.stop_twice()
    assert not is_mounted(node, "/var/lib/nfs") and node.read("/var/fake/threads") == "0\n"
