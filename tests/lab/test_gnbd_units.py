# SPDX-License-Identifier: GPL-2.0-or-later
"""Exports and imports of cluster.conf under systemd. The lab has no nbd driver, so a stand-in plays the receiver."""
import os

import pytest
from hawserlab import lab_cluster, lab_conf, lab_systemd, wait_for
from hawserlab.lab_agents import Resource

pytestmark = [pytest.mark.needs("gnbd_serv", "gnbd_import"),
              pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")]
STATE = "/run/hawser/gnbd/"
DATA = '<import name="data" server="n1" timeout="70"/>'
GNBD = ('<gnbd><export name="data" server="n1" device="/var/lib/data.img" cached="1"/>%s'
        '<export name="late" server="n1" device="/var/lib/late.img" cached="1"/></gnbd>' % DATA)
# Writes the state file as gnbd_recvd does, and stays connected for as long as that file is there.
RECEIVER = """#!/bin/sh
state=$(cat)
name=$(echo "$state" | sed -n 's/^name=//p')
uri="nbds://n2@n1:14567/$name?tls-psk-file=/run/own.psk"
{1}/sbin/gnbd_import -q --psk-file /run/own.psk && nbdinfo --size "$uri" >/dev/null || exit
mkdir -p {0} /run/disk-$name
echo "$state" >{0}$name
exec systemd-run -q /usr/bin/python3 /etc/cluster/connect.py $name "$uri"
""".format(STATE, lab_cluster.STAGE)
CONNECT = """import os, sys, time, nbd
h = nbd.NBD()
h.set_uri_allow_local_file(True)
h.connect_uri(sys.argv[2])
while os.path.exists("{0}" + sys.argv[1]):
    time.sleep(0.2)
""".format(STATE)


@pytest.fixture(name="cluster", scope="module")
def booted_pair():
    conf = lab_conf.cluster_conf(2, rm="", cman='<cman two_node="1" expected_votes="1"/>' + GNBD, token=5000,
                                 post_join_delay=600)
    made = lab_cluster.make(2, conf, systemd=True)
    with made.lab:
        for node in made.lab.nodes:
            node.write("/etc/cluster/gnbd_recvd", RECEIVER, 0o755)
            node.write("/etc/cluster/connect.py", CONNECT)
            lab_systemd.drop_in(node, "gnbd_import.service", "lab",
                                "[Service]\nEnvironment=HAWSER_LIBEXEC_DIR=/etc/cluster GNBD_RELEASE_TIMEOUT=300\n")
            lab_systemd.enable(node, "gnbd_import.service", "hawser.target")
        made.lab.nodes[0].write("/var/lib/data.img", "\0" * 65536)
        lab_systemd.enable(made.lab.nodes[0], "gnbd_serv.service", "hawser.target")
        made.start(timeout=180)
        yield made


def sh(node, command):
    return node.run("sh", "-c", command, timeout=180, check=True).out


def imports(node):
    return sh(node, "ls %s 2>/dev/null; :" % STATE).split()


def journal(node):
    return sh(node, "journalctl -o cat -u gnbd_import -u rgmanager")


def wait_said(node, text):
    wait_for(lambda: text in journal(node), lambda: text + "\n" + journal(node), timeout=60, every=1)


def test_imports_come_up_before_services(cluster):
    n1, n2 = cluster.lab.nodes
    assert (imports(n1), imports(n2)) == ([], ["data"])
    assert "timeout=70\n" in sh(n2, "cat %sdata" % STATE)
    said = journal(n2)
    assert said.index("created gnbd device data") < said.index("Starting rgmanager"), said


def test_whole_cluster_stops_and_starts(cluster):
    n1, n2 = cluster.lab.nodes
    wait_for(lambda: "n2" in sh(n1, "gnbd_export -L"), "the import's connection", timeout=60, every=0.5)
    sh(n1, "systemctl --no-block stop hawser.target")
    wait_said(n1, "waiting for the other nodes")
    assert "n2" in sh(n1, "gnbd_export -L")
    sh(n2, "systemctl stop hawser.target")
    assert imports(n2) == []
    sh(n1, "systemctl stop hawser.target")
    assert not n1.pids_of("gnbd_serv")
    sh(n2, "systemctl --no-block start hawser.target")
    sh(n1, "systemctl start hawser.target")
    cluster.wait_members(timeout=180)
    assert imports(n2) == ["data"]
    assert (n1.boots(), n2.boots()) == (1, 1)


def test_server_does_not_outlive_its_fenced(cluster):
    n1, _ = cluster.lab.nodes
    before = n1.pids_of("gnbd_serv")
    sh(n1, "systemctl restart fenced")
    assert n1.pids_of("gnbd_serv") != before
    wait_for(lambda: "data" in n1.run("gnbd_export").out, "the export", timeout=60, every=0.5)
    cluster.wait_members(timeout=180)


def test_second_disk_does_not_replace_the_first(cluster):
    n1, _ = cluster.lab.nodes
    n1.write("/var/lib/more.xml", '<gnbd><export name="more" server="n1" device="/var/lib/more.img"/></gnbd>')
    assert "while nodes import it" in sh(n1, "! ccs_tool put /var/lib/more.xml 2>&1")


def test_edits_are_followed(cluster):
    n1, n2 = cluster.lab.nodes
    others = '<import name="late" server="n1" nodes="n2"/><import name="other" server="n1" nodes="n22"/>'
    new = cluster.conf.replace(DATA, others).replace('config_version="1"', 'config_version="2"')
    n1.write("/var/lib/new.conf", new)
    assert "at once (gnbd_serv" in sh(n1, "ccs_tool diff /var/lib/new.conf; :")
    sh(n1, "ccs_tool update /var/lib/new.conf")
    wait_said(n2, "server n1 does not export late")
    assert "names n22, which is no node" in journal(n2)
    assert imports(n2) == []
    assert "late does not work on n2\n   cause:  it has not been imported from n1" in sh(n2, "clustat --problems; :")
    assert "n1 does not export late" in sh(n1, "clustat --problems; :")
    user = Resource(n2, "fs", "user", {"source": "/run/disk-late", "mountpoint": "/run/user-of-late"})
    n2.run("setsid", "-f", *user.argv("start"), check=True)
    wait_for(lambda: n2.pids_of("flock"), "a start that waits for the import", timeout=60)
    sh(n1, "truncate -s 1M /var/lib/late.img")
    wait_for(lambda: not n2.run(*user.argv("status")).code, "the mount", timeout=60, every=1)
    wait_said(n2, "created gnbd device late")
    assert imports(n2) == ["late"]
    assert journal(n2).count("does not export late") == 1
