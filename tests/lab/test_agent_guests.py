# SPDX-License-Identifier: GPL-2.0-or-later
"""The agent vm, with libvirt and QEMU."""
import glob
import os
import shutil

import pytest
from hawserlab import Lab, wait_for
from hawserlab.lab_agents import SLOW, Resource, fresh_node, sh

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
LIBVIRT = """getent passwd libvirt-qemu || useradd -r libvirt-qemu; mkdir -p /var/log/libvirt /etc/libvirt
printf '%s\\n' 'user="root"' 'group="root"' 'security_driver="none"' 'stdio_handler="file"' 'namespaces=[]' \\
    'cgroup_controllers=[]' >/etc/libvirt/qemu.conf
echo 'auth_unix_rw="none"' >/etc/libvirt/libvirtd.conf; libvirtd -d"""
GUEST = """<domain type="qemu"><!-- <name>not</name> --><name>%s</name><memory unit="MiB">8</memory>
<os><type arch="x86_64">hvm</type></os><features><tcg><tb-cache unit="MiB">8</tb-cache></tcg></features></domain>"""


@pytest.fixture(name="lab", scope="module")
def one_node():
    with Lab(1) as lab:
        yield lab


@pytest.fixture(name="node")
def rebooted_node(lab):
    return fresh_node(lab)


@pytest.mark.skipif(not all(map(shutil.which, ("libvirtd", "virsh", "qemu-system-x86_64"))),
                    reason="needs the packages libvirt-daemon, libvirt-clients and qemu-system-x86")
def test_guest(node):
    names = ("it's $g, 1", "it's $g, 10")
    a, b = (Resource(node, "vm", name, dict(path="/none:/etc/guests", CRM_meta_timeout="2000")) for name in names)
    for name in names:
        node.write("/etc/guests/%s.xml" % name, GUEST % name.replace("'", "&apos;"))
    a.stop_twice()
    sh(node, LIBVIRT)
    node.run("virsh", "define", "/etc/guests/%s.xml" % names[0], timeout=SLOW, check=True)
    b.do("start")
    of_b = node.pids_of("qemu-system-x86_64")
    a.interrupt_start(lambda: glob.glob(node.path("/run/hawser-resources/*.lock"))[1:] and node.pids_of("virsh"))
    wait_for(lambda: node.run(*a.argv("stop"), timeout=SLOW).code == 0, "a stop within its short timeout", timeout=SLOW)
    assert node.pids_of("qemu-system-x86_64") == of_b and not node.pids_of("virsh")
    a.do("start", OCF_RESKEY_status_program="/bin/test 'a b' != c")
    a.do("monitor", 1, "status_program", OCF_RESKEY_status_program="/bin/test a = b", OCF_CHECK_LEVEL=10)
    sh(node, "rm -r /etc/guests /run/hawser-resources")
    a.do("monitor")
    a.do("stop", 1, "no_kill", OCF_RESKEY_no_kill=1)
    a.stop_twice()
    assert node.pids_of("qemu-system-x86_64") == of_b
    assert sh(node, "virsh list --all --persistent --name") == names[0]
    node.kill("libvirtd")
    b.do("monitor")
    b.do("stop", 1, "start libvirtd")
    a.stop_twice()


@pytest.mark.skipif(not all(map(shutil.which, ("libvirtd", "virsh", "qemu-system-x86_64", "swtpm_setup"))),
                    reason="needs the packages libvirt-daemon, libvirt-clients, qemu-system-x86 and swtpm-tools")
def test_guest_keeps_its_tpm_state(node):
    tpm = '<devices><!-- <tpm> --><tpm model="tpm-tis"><backend\ntype="emulator" version="2.0"/></tpm></devices>'
    node.write("/etc/g.xml", (GUEST % "g").replace("</domain>", tpm + "</domain>"))
    # Keys and certificates take seconds to make, and swtpm starts without them.
    node.write("/run/setup", '#!/bin/sh\n[ "$1" != --print-capabilities ] || exec /run/swtpm_setup "$@"\n', 0o755)
    sh(node, "cp /usr/bin/swtpm_setup /run; mount --bind /run/setup /usr/bin/swtpm_setup")
    sh(node, LIBVIRT.replace("'namespaces=[]'", """'namespaces=[]' 'swtpm_user="root"' 'swtpm_group="root"'"""))
    guest = Resource(node, "vm", "g", dict(xmlfile="/etc/g.xml", CRM_meta_timeout="2000"))
    guest.do("start", says="put that folder on shared storage")
    uuid = sh(node, "virsh domuuid g")
    key = "/var/lib/libvirt/swtpm/%s/tpm2/key" % uuid
    node.write(key, "secret")
    guest.do("stop")
    guest.do("start")
    assert sh(node, "virsh domuuid g") == uuid and node.read(key) == "secret"
    guest.do("stop")
    # As an earlier release starts it. The guest is stopped, or powers itself off.
    sh(node, "sed -i 's,</domain>,<uuid>%s</uuid>&,' /etc/g.xml" % uuid)
    for by_itself in (False, True):
        sh(node, "virsh create /etc/g.xml")
        if by_itself:
            guest.do("monitor")
            sh(node, "virsh destroy g")
            assert not node.read(key)
        guest.do("stop")
        guest.do("start")
        assert node.read(key) == "secret"
        guest.do("stop")
