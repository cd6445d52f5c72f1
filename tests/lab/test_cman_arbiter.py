# SPDX-License-Identifier: GPL-2.0-or-later
"""The life of a pair's arbiter: set-up with certificates, a move, its loss, and the last node. Only membership runs."""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest
from hawserlab import lab_ccsd, lab_cluster, lab_conf, wait_for
from hawserlab.lab_qnetd import ADDRESS, start_qnetd

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "ccs_tool")
SECOND = "10.77.2.102"
# The lab has no sshd, so this hands the host, the command and the input to serve_ssh().
ABSENT = '<clusternode name="10.77.0.{0}" nodeid="{0}"><altname name="10.77.1.{0}"/></clusternode>'
SSH = """#!/bin/bash
cd /var/ssh && cat >in && echo "${@: -1}" >command && echo -n "${@: -2:1}" >next && mv next host
until [ -s code ]; do sleep 0.1; done
code=$(<code); rm code; cat out; cat err >&2; exit $code
"""


def serve_ssh(lab):
    """n2 also lends its disk to the arbiter."""
    n1, n2 = lab.nodes
    box = pathlib.Path(n1.path("/var/ssh"))
    if not (box / "host").exists():
        return
    host = (box / "host").read_text()
    (box / "host").unlink()
    command = "exit 255" if host in lab.unreachable else (box / "command").read_text()
    done = subprocess.run(n2.command(["sh", "-c", command]), input=(box / "in").read_bytes(),
                          capture_output=True, timeout=120, check=False)
    if host in (ADDRESS, SECOND) and host not in lab.arbiters and not done.returncode:
        database = shutil.copytree(n2.path("/etc/corosync/qnetd/nssdb"), "%s/%s" % (lab.folder, host))
        lab.arbiters[host] = start_qnetd(lab, host, database)
    (box / "out").write_bytes(done.stdout)
    (box / "err").write_bytes(done.stderr)
    (box / "code").write_text(str(done.returncode))


def set_up(lab, host):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        job = pool.submit(lab.nodes[0].run, "sh", "-c", "PATH=/var/ssh:$PATH ccs_tool arbiter " + host, timeout=240)
        wait_for(lambda: serve_ssh(lab) or job.done(), "ccs_tool arbiter", timeout=250)
    return job.result()


def wait_status(node, **wanted):
    def status():
        return json.loads(node.run("cman_tool", "status", "--json").out or "{}")
    wait_for(lambda: wanted.items() <= status().items(), lambda: "%s; now %s" % (wanted, status()), timeout=60,
             every=0.5)


@pytest.fixture(name="lab", scope="module")
def pair():
    with lab_ccsd.make(2) as lab:
        conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm="", token=5000)
        lab_cluster.Cluster(lab, conf)
        lab.arbiters, lab.unreachable = {}, set()
        lab.boot()
        lab.nodes[0].write("/var/ssh/ssh", SSH, 0o755)
        lab.nodes[1].run("sh", "-c", "rm -rf /etc/corosync/qnetd && mkdir -p /etc/corosync/qnetd", check=True)
        wait_status(lab.nodes[0], nodes=2, config_state="applied")
        done = set_up(lab, ADDRESS)
        assert done.code == 0 and "votes for every member" in done.out, done
        yield lab


def test_a_second_run_changes_nothing_and_a_backup_has_the_certificate(lab):
    n1, key = lab.nodes[0], "etc/cluster/keys/qnetd/%s/key4.db" % ADDRESS
    before = os.stat(n1.path("/" + key))
    done = set_up(lab, ADDRESS)
    assert done.code == 0 and done.out.endswith("Unchanged.\n"), done
    assert os.stat(n1.path("/" + key)).st_mtime_ns == before.st_mtime_ns and not before.st_mode & 0o77
    assert key in n1.run("sh", "-c", "ccs_tool backup /tmp/backup && tar -tf /tmp/backup", check=True).out


def test_all_members_move_to_another_arbiter(lab):
    done = set_up(lab, SECOND)
    assert done.code == 0, done
    for node in lab.nodes:
        assert SECOND in node.run("corosync-qdevice-tool", "-s", check=True).out
    members = json.loads(lab.nodes[1].run("cman_tool", "nodes", "--json", check=True).out)
    assert [(m["qnetd_votes"], m["settings"]["arbiter"].split(",")[0]) for m in members] == [(1, SECOND)] * 2


def test_an_update_ends_when_its_arbiter_votes(lab):
    for host in ADDRESS, SECOND:
        conf = lab_conf.raise_version(lab.nodes[0].read(lab_conf.CLUSTER_CONF))
        lab.nodes[0].write("/tmp/next.conf", re.sub('(?<=<qdevice host=")[^"]*', host, conf))
        done = lab.nodes[0].run("ccs_tool", "update", "/tmp/next.conf", timeout=120)
        members = json.loads(lab.nodes[1].run("cman_tool", "nodes", "--json", check=True).out)
        assert done.code == 0 and "arbiter" not in done.err and [m["qnetd_votes"] for m in members] == [1, 1], done


def test_only_an_absent_node_may_miss_the_certificate(lab):
    n1, n2 = lab.nodes
    host = re.search('<qdevice host="([^"]*)', n1.read(lab_conf.CLUSTER_CONF))[1]
    lab.unreachable = {"n2"}
    done = set_up(lab, host)
    assert done.code == 1 and "root needs ssh" in done.err, done
    n2.run("cman_tool", "leave", "-w", timeout=60, check=True)
    wait_status(n1, nodes=1, quorate=True)
    done = set_up(lab, host)
    assert done.code == 0 and "n2 is absent" in done.err, done
    lab.unreachable = set()
    n2.run("cman_tool", "join", "-w", timeout=60, check=True)
    for node in lab.nodes:
        wait_status(node, nodes=2, total_votes=3, config_state="applied")


def test_the_last_node_goes_on_without_the_arbiter(lab):
    n1, n2 = lab.nodes
    for arbiter in lab.arbiters.values():
        arbiter.kill()
    wait_status(n1, total_votes=2)
    done = n1.run("sh", "-c",
                  "sed 's/config_version=\"/&9/; s|</clusternodes>|%s&|' /etc/cluster/cluster.conf >/tmp/new; "
                  "ccs_tool update /tmp/new" % "".join(ABSENT.format(k) for k in (3, 4)), timeout=60)
    assert done.code and "the quorum device does not vote" in done.err, done
    assert "every service stops" in n1.run(lab_cluster.STAGE + "/libexec/hawser/hawser-unit-stop", "target",
                                           timeout=60).err
    assert "the other members lose quorum" in n2.run("cman_tool", "leave", "-w", timeout=60, check=True).err
    wait_status(n1, quorate=False)
    n1.run("cman_tool", "expected", "-e", "1", timeout=40, check=True)
    wait_status(n1, quorate=True, total_votes=2)
    assert 'node "n2" is absent' in n1.run("ccs_tool", "set", "qdevice", "port=5999", timeout=60).err
    n1.run("sh", "-c", "stdbuf -oL corosync-quorumtool -m >/var/quorum &", check=True)
    wait_for(lambda: "Quorate:" in n1.run("cat", "/var/quorum").out, "the monitor of quorum")
    n2.run("cman_tool", "join", "-w", timeout=60, check=True)
    for node in lab.nodes:
        wait_status(node, nodes=2, quorate=True, total_votes=2, expected_votes=3, config_state="applied")
    assert set(re.findall(r"Quorate: +(\w+)", n1.read("/var/quorum"))) == {"Yes"}
