# SPDX-License-Identifier: GPL-2.0-or-later
"""The sample types/container.conf on a pair under systemd. Its image is made here, of busybox."""
import os
import re
import shutil
import time

import pytest
from hawserlab import lab_cluster, lab_conf, lab_disk, wait_for
from hawserlab.lab_agents import sh
from hawserlab.lab_lab import TOP

pytestmark = [pytest.mark.needs("rgmanager", "lib/systemd/system/hawser.target"),
              pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1"),
              pytest.mark.skipif(not all(map(shutil.which, ("podman", "crun", "busybox"))),
                                 reason="needs the packages podman, crun and busybox-static")]
# The node's disk is an overlay, which cannot carry podman's overlay. A lab may not raise its limits.
SETTINGS = {"storage.conf": '[storage]\ndriver="vfs"\ngraphroot="/var/lib/containers"\nrunroot="/run/containers"\n',
            "containers.conf": '[containers]\ndefault_ulimits=["nofile=1024:1024", "nproc=4096:4096"]\n'}
SERVER = "#!/bin/sh\ntrap exit TERM\nbusybox httpd -f -h /usr/share/nginx/html &\nwait\n"
IMAGE = """cd /var/image; mkdir -p bin; cp $(command -v busybox) bin; ln -s busybox bin/sh; ln -s busybox bin/true
tar c . | podman import -q --change CMD=/server - localhost/web:1"""
URL = "http://10.77.0.10/index.html"


@pytest.fixture(name="cluster")
def the_sample_runs(tmp_path):
    label = "t%d-data" % os.getpid()
    conf = lab_conf.sample(TOP, "samples/types/container.conf").replace("192.0.2.20", "10.77.2.10")
    conf = conf.replace("192.0.2.", "10.77.0.").replace("LABEL=data", "LABEL=" + label)
    conf = conf.replace("bmc-password", "bmc-pw-n1").replace('<service ', '<service autostart="0" ')
    conf = re.sub('image="[^"]*"', 'image="localhost/web:1"', conf).replace("/srv/", "/run/srv/")
    (tmp_path / "disk/html").mkdir(parents=True)
    (tmp_path / "disk/html/index.html").write_text("shop")
    cluster = lab_cluster.make(2, conf, clients=1, systemd=True)
    with lab_disk.disk(str(tmp_path / "disk"), label), cluster.lab:
        for node in cluster.lab.nodes:
            node.write("/var/image/server", SERVER, 0o755)
            for name, text in SETTINGS.items():
                node.write("/etc/containers/" + name, text)
        cluster.start()
        for node in cluster.lab.nodes:
            sh(node, IMAGE)
        sh(cluster.lab.nodes[0], "clusvcadm -e web -m n1")
        yield cluster


def is_served_by(cluster, node):
    cluster.wait_service("service:web", owner=node.name, node=node, timeout=120)
    asker = cluster.lab.clients[0].watch(URL, interval=0.2)
    asker.first_good_after(time.time())
    assert [n.name for n in cluster.lab.nodes if n.is_up() and n.pids_of("conmon")] == [node.name]


def test_container_is_recovered_moves_and_outlives_its_node(cluster):
    one, two = cluster.lab.nodes
    is_served_by(cluster, one)
    assert "/hawser-resources/" in sh(one, "cat /proc/$(pgrep -f 'busybox http[d]')/cgroup")
    sh(one, "podman kill web")
    is_served_by(cluster, two)
    sh(two, "clusvcadm -r web")
    is_served_by(cluster, one)
    one.crash()
    is_served_by(cluster, two)
    # The node that has crashed still has a record of the container.
    wait_for(one.is_up, "the boot")
    cluster.wait_members(timeout=120)
    sh(two, "clusvcadm -r web")
    is_served_by(cluster, one)
