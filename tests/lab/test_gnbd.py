# SPDX-License-Identifier: GPL-2.0-or-later
"""gnbd_serv in a cluster: a node is known by its key, and cut off when it is fenced; no write of it lands then."""
import hashlib
import os
import re
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_net import PUBLIC, address

pytestmark = pytest.mark.needs("gnbd_serv", "gnbd_export", "gnbd_import", "libexec/hawser/fence/fence_gnbd")
SERVER = address(PUBLIC, 1)
DISK = "/var/lib/disk.img"
URI = "nbds://%s@" + SERVER + ":14567/disk?tls-psk-file=/etc/cluster/own.psk"
# Keeps 32 writes in flight for as long as the server takes them; every one has a content of its own.
WRITER = """
import sys, nbd
h = nbd.NBD()
h.set_uri_allow_local_file(True)
h.connect_uri(sys.argv[1])
n = 0
print("connected", flush=True)
try:
    while True:
        while h.aio_in_flight() < 32:
            n += 1
            data = nbd.Buffer.from_bytearray(bytearray(n.to_bytes(8, "big") * 512))
            h.aio_pwrite(data, n % 1024 * 4096, completion=lambda error: 1)
        h.poll(-1)
except nbd.Error as error:
    print("ended", error, flush=True)
"""
# Takes the server's lock file as the ring of a write at a slow disk has it, and kills the server.
LAST_WRITE = """
import contextlib, ctypes, os, signal
pid = int(open("/run/hawser/gnbd_serv.pid").read())
fds = "/proc/%d/fd/" % pid
found = []
for n in os.listdir(fds):
    with contextlib.suppress(FileNotFoundError):
        if os.readlink(fds + n).endswith("gnbd_serv.writes"):
            found.append(int(n))
fd, = found
assert ctypes.CDLL(None).syscall(438, os.pidfd_open(pid), fd, 0) >= 0  # pidfd_getfd
os.kill(pid, signal.SIGKILL)
if not os.fork():
    os.closerange(0, 3)
    signal.pause()
"""


@pytest.fixture(name="cluster", scope="module")
def gnbd_cluster():
    gnbd = '<fencedevice name="gnbd" agent="fence_gnbd" servers="%s"/>' % SERVER
    declared = '<gnbd><export name="declared" server="n1" device="/var/lib/declared.img" cached="1"/></gnbd>'
    conf = lab_conf.cluster_conf(3, rm="", cman=declared, token=600, methods={2: ["gnbd"]}, devices={"gnbd": gnbd})
    made = lab_cluster.make(3, conf)
    with made.lab:
        made.start()
        n1 = made.lab.nodes[0]
        n1.run("truncate", "-s", "4M", DISK, check=True)
        n1.run("gnbd_serv", check=True)
        n1.run("gnbd_export", "-e", "disk", "-d", DISK, "-c", check=True)
        for node in made.lab.nodes:
            node.run("gnbd_import", "--psk-file", "/etc/cluster/own.psk", check=True)
        yield made


def content(node):
    with open(node.path(DISK), "rb") as f:
        return hashlib.sha256(f.read()).hexdigest()


def size(node, name):
    return node.run("nbdinfo", "--size", URI % name)


def start_writer(node):
    node.write("/etc/cluster/writer.py", WRITER)
    node.run("sh", "-c", "python3 /etc/cluster/writer.py '%s' >/var/log/cluster/writer.log 2>&1 &" % (URI % node.name))
    wait_for(lambda: "connected" in node.log("writer.log"), lambda: "the writer: " + node.log("writer.log"), timeout=20)


def test_node_that_joins_late_is_not_fenced():
    made = lab_cluster.make(3, lab_conf.cluster_conf(3, rm="", post_join_delay=600))
    with made.lab:
        n1, n2, n3 = made.lab.nodes
        n1.boot()
        n2.boot()
        wait_for(lambda: made.fence_ls(n1).get("victim count") == "1", made.report, timeout=60)
        n1.run("sh", "-c", "truncate -s 4M $0 && gnbd_serv && gnbd_export -e disk -d $0 -c", DISK, check=True)
        wait_for(lambda: re.search("storage 1 cut_seq=[1-9]", made.said(n1, "fence_tool", "dump")), "n3 to be cut off")
        n3.boot()
        n3.run("gnbd_import", "--psk-file", "/etc/cluster/own.psk", check=True)
        wait_for(lambda: size(n3, "n3").code == 0, "n3 to be let in", timeout=60)
        assert "n3" not in n1.run("sh", "-c", "cat /var/lib/hawser/gnbd_serv.fenced*").out, "its imports would fail"


def test_who_is_let_in(cluster):
    n1, n2, _ = cluster.lab.nodes
    assert size(n2, "n2").out.strip() == "4194304", size(n2, "n2")
    assert size(n2, "n3").code != 0           # another node's name with one's own key
    assert n2.run("nbdinfo", "--size", "nbd://%s:14567/disk" % SERVER).code != 0
    assert "n2" in n1.log("gnbd_serv.log")


def test_export_of_cluster_conf(cluster):
    """A disk that comes later is exported then."""
    n1, n2, _ = cluster.lab.nodes
    assert n2.run("gnbd_import", "-e", SERVER).out == "disk\n\n"
    n1.run("truncate", "-s", "1M", "/var/lib/declared.img", check=True)
    wait_for(lambda: "declared" in n2.run("gnbd_import", "-e", SERVER).out, lambda: n1.log("gnbd_serv.log")[-1500:],
             timeout=30)


def test_an_export_in_use_follows_cluster_conf_or_is_a_problem(cluster):
    n1, n2, n3 = cluster.lab.nodes

    def put(attributes="", device="declared.img", more=""):
        n1.write("/var/lib/new.xml", '<gnbd><export name="declared" server="n1" device="/var/lib/%s" cached="1" %s/>%s'
                 "</gnbd>" % (device, attributes, more))
        return n1.run("ccs_tool", "put", "/var/lib/new.xml", timeout=60)

    def uri(node):
        return (URI % node.name).replace("/disk?", "/declared?")

    def expect(outdated, can_write):
        wait_for(lambda: ("export-outdated" in n1.run("clustat", "--problems", "--json").out) == outdated
                 and ("export-outdated" in n3.run("clustat", "--problems", "--json").out) == outdated
                 and [n for n in (n2, n3) if n.run("nbdinfo", "--can", "write", uri(n)).code == 0] == can_write,
                 lambda: n1.run("gnbd_export").out)
    n1.run("truncate", "-s", "1M", "/var/lib/declared.img", "/var/lib/other.img", check=True)
    expect(False, [n2, n3])
    holder = WRITER.partition("n = 0")[0] + "import signal; signal.pause()"
    pid = n2.run("sh", "-c", 'python3 -c "$0" "$1" >/dev/null 2>&1 & echo $!', holder, uri(n2)).out.strip()
    wait_for(lambda: '"export": "declared"' in n1.run("gnbd_export", "--json").out, "the client")
    for attributes, outdated, can_write in (('allow="%s"' % n2.address(), False, [n2]), ('readonly="1"', True, []),
                                            ('allow="%s"' % n3.address(), True, [n3])):
        assert put(attributes).code == 0
        expect(outdated, can_write)
    imported = '<import name="declared" server="n1"/>'
    assert put(more=imported).code == 0
    refused = put(device="other.img", more=imported)
    assert refused.code and "would get another device" in refused.err
    assert put().code == 0 and put(device="other.img").code == 0
    expect(True, [n2, n3])
    n2.run("kill", pid, check=True)
    expect(False, [n2, n3])
    assert "other.img" in n1.run("gnbd_export").out


def test_a_floating_export_needs_a_server_on_its_standby_and_keeps_its_device(cluster):
    n1, n2, _ = cluster.lab.nodes
    export = re.search("<export [^>]*>", n1.run("cat", "/etc/cluster/cluster.conf").out)[0]
    imported = '<gnbd>%s<import name="floating" server="disks.test"/></gnbd>' % export
    service = '<service name="disk" autostart="0"><gnbd_export name="floating" device="%s"/></service>'

    def put(text, check=True):
        n1.write("/var/lib/new.xml", text)
        return n1.run("ccs_tool", "put", "/var/lib/new.xml", check=check).err
    for node in cluster.lab.nodes:
        node.run("truncate", "-s", "1M", "/var/lib/floating.img", check=True)
    put(service % "/var/lib/floating.img")
    n1.run("clusvcadm", "-e", "disk", "-m", "n1", check=True)
    assert "floating: ok" in n2.run("gnbd_import", "--health", "n1", check=True).out
    assert "disk stays down: gnbd_serv does not answer" in n1.run("clustat", "--survival").out
    assert "may come to serve this file" in put(imported, check=False)
    n1.run("clusvcadm", "-d", "disk", check=True)
    put(service % "/dev/drbd0")
    put(imported)
    assert "first remove its <import>" in put(service % "/dev/drbd1", check=False)
    put("<gnbd>%s</gnbd>" % export)
    n1.run("ccs_tool", "remove", "service:disk", check=True)


def test_fenced_in_the_middle_of_writes(cluster):
    """A client that hangs with writes under way, is fenced, and comes to itself. HAWSER_GNBD_FENCINGS: how often."""
    n1, n2, n3 = cluster.lab.nodes
    for number in range(int(os.environ.get("HAWSER_GNBD_FENCINGS", "3"))):
        start_writer(n2)
        before = content(n1)
        wait_for(lambda before=before: content(n1) != before, "writes", timeout=10, every=0.001)
        assert n2.kill("python3", signal.SIGSTOP) == 1
        n3.run("gnbd_import", "-s", "n2", "-t", SERVER, check=True)
        fenced = content(n1)
        n2.kill("python3", signal.SIGCONT)
        wait_for(lambda: "ended" in n2.log("writer.log"), "the writer's end", timeout=20, every=0.01)
        assert content(n1) == fenced, "round %d: a write of a fenced node has landed" % number
        assert size(n2, "n2").code != 0
        n3.run("gnbd_import", "-u", "n2", "-t", SERVER, check=True)


def test_fence_outlives_the_server(cluster):
    n1, n2, n3 = cluster.lab.nodes
    n3.run("gnbd_import", "-s", "n2", "-t", SERVER, check=True)
    for flag, node in (("-s", "n3"), ("-u", "n2")):
        assert "is fenced itself" in n2.run("gnbd_import", flag, node, "-t", SERVER).err
    n1.run("gnbd_serv", "-K", check=True)
    n1.run("flock", "/run/hawser/gnbd_serv.pid", "sh", "-c",
           "cd /var/lib/hawser; cp gnbd_serv.fenced whole; truncate -s 5 gnbd_serv.fenced", check=True)
    assert "gnbd_serv.fenced:1: " in n1.run("gnbd_serv").err
    n1.run("flock", "/run/hawser/gnbd_serv.pid", "mv", "/var/lib/hawser/whole", "/var/lib/hawser/gnbd_serv.fenced",
           check=True)
    n1.run("gnbd_serv", check=True)
    n1.run("gnbd_export", "-e", "disk", "-d", DISK, "-c", check=True)
    wait_for(lambda: size(n3, "n3").code == 0, "n3 to be let in", timeout=20)
    assert size(n2, "n2").code != 0
    n3.run("gnbd_import", "-u", "n2", "-t", SERVER, check=True)


def test_victim_is_cut_off(cluster):
    n1, n2, n3 = cluster.lab.nodes
    start_writer(n2)
    before = content(n1)
    wait_for(lambda: content(n1) != before, "the first writes", timeout=10)
    n2.pause()
    assert "ended" not in n2.log("writer.log")
    wait_for(lambda: "fdom.fenced obj=n2" in n3.log("fenced.log") or "fdom.fenced obj=n2" in n1.log("fenced.log"),
             lambda: "n2 to be fenced\n" + cluster.report(), timeout=40, every=0.02)
    fenced = content(n1)
    n2.resume()
    wait_for(lambda: "ended" in n2.log("writer.log"), "the writer's end", timeout=20)
    assert content(n1) == fenced
    refused = size(n2, "n2")
    assert refused.code != 0 and "policy" in refused.err, refused
    assert n3.run("gnbd_import", "-c", SERVER).out == "n2\n\n"
    # Newly started, and a member again: it is let in.
    n2.crash()
    n2.boot()
    cluster.wait_members()
    wait_for(lambda: size(n2, "n2").code == 0, lambda: "n2 to be let in: %s" % (size(n2, "n2"),), timeout=20)
    assert n3.run("gnbd_import", "-c", SERVER).out == "\n"


def test_power_fencing_waits_for_the_server(cluster):
    """The victim's last writes wait in the socket of a server that hangs: power alone does not stop those."""
    n1, n2, n3 = cluster.lab.nodes
    start_writer(n3)
    assert n1.kill("gnbd_serv", signal.SIGSTOP) == 1
    boots = n3.boots()
    n3.crash()
    wait_for(lambda: n3.boots() > boots, lambda: "a power cycle of n3\n" + cluster.report(n2), timeout=60)
    assert "gnbd_serv on n1 may still have writes" in n2.run("fence_tool", "ls").out
    n1.kill("gnbd_serv", signal.SIGCONT)
    wait_for(lambda: cluster.fence_ls(n2).get("victim count") == "0", lambda: cluster.report(n2), timeout=30)
    assert re.search("obj=n3 .*new=certain", n1.log("gnbd_serv.log"))


def test_fence_node_and_a_return_wait_for_the_server(cluster):
    n1, n2, n3 = cluster.lab.nodes
    cluster.wait_members()
    wait_for(lambda: size(n3, "n3").code == 0, "n3 to be let in", timeout=20)
    assert n1.kill("gnbd_serv", signal.SIGSTOP) == 1
    n2.run("sh", "-c", "(fence_node n3; echo $? >/run/result) >/dev/null 2>&1 &", check=True)
    wait_for(lambda: re.search("node 3 present=1.*\nvictim 3 .*gone=1", cluster.said(n2, "fence_tool", "dump")),
             lambda: "n3 to be back as a victim\n" + cluster.report(n2), timeout=60)
    assert "fence_node has fenced it, but gnbd_serv on n1 may still have writes" in n2.run("fence_tool", "ls").out
    assert n3.run("fence_tool", "join", "-w", "1").code == 3
    assert n2.run("cat", "/run/result").out != "0\n"
    n1.kill("gnbd_serv", signal.SIGCONT)
    wait_for(lambda: n2.run("cat", "/run/result").out == "0\n", "the success of fence_node", timeout=60)
    cluster.wait_members()


def test_power_fencing_waits_for_the_last_write_of_a_dead_server(cluster):
    n1, n2, n3 = cluster.lab.nodes
    cluster.wait_members()
    wait_for(lambda: size(n3, "n3").code == 0, "n3 to be let in", timeout=20)
    n1.run("python3", "-c", LAST_WRITE, check=True)
    boots = n3.boots()
    n3.crash()
    wait_for(lambda: n3.boots() > boots, lambda: "a power cycle of n3\n" + cluster.report(n2), timeout=60)
    assert "gnbd_serv on n1 may still have writes" in n2.run("fence_tool", "ls").out
    assert n1.kill("python3", signal.SIGKILL) == 1
    wait_for(lambda: cluster.fence_ls(n2).get("victim count") == "0", lambda: cluster.report(n2), timeout=30)
