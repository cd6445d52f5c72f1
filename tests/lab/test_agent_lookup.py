# SPDX-License-Identifier: GPL-2.0-or-later
"""rgmanager logs which agent serves a type, and takes over no resource whose agent would report failures as success."""
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

pytestmark = pytest.mark.needs("rgmanager")

SITE = "/etc/share/cluster"
AGENT = """#!/bin/bash
%s
case $1 in
meta-data) echo '<resource-agent name="%s"><parameters><parameter name="name" primary="1"/></parameters>
    <actions><action name="start"/><action name="stop"/><action name="status" interval="10"/></actions>
    </resource-agent>' ;;
stop) [ ! -e /run/stuck ] || exit $OCF_ERR_GENERIC ;;
esac
"""
SERVICES = ('<service name="q" autostart="0"><queue name="q"/></service>'
            '<service name="d" autostart="0"><drbd name="d" resource="r"/></service>')


def restart(node):
    node.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not node.pids_of("rgmanager"), "rgmanager to end")
    return node.run("rgmanager", "-a", SITE, timeout=60)


def test_running_resource_whose_agent_lacks_its_library():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(3, rm=SERVICES))
    with cluster.lab as lab:
        n1, n2, _ = lab.nodes
        n1.write(SITE + "/queue.sh", AGENT % ("", "queue"), 0o755)
        n1.write(SITE + "/drbd.sh", AGENT % ("# Copyright LINBIT", "drbd"), 0o755)
        cluster.start()
        assert restart(n1).code == 0
        cluster.wait_members()
        for words in ("-e q -m n1", "-Z q"):
            n2.run("clusvcadm", *words.split(), timeout=60, check=True)
        log = n1.read("/var/log/cluster/rgmanager.log")
        assert "<queue> is served by the site's agent %s/queue.sh" % SITE in log
        assert "hawser/drbd; %s/drbd.sh is ignored, because the package drbd-utils" % SITE in log

        # As after an upgrade from a release that accepted this agent.
        n1.write(SITE + "/queue.sh", AGENT % (". $(dirname $0)/ocf-shellfuncs", "queue"), 0o755)
        refused = restart(n1)
        assert refused.code and "Run: " in refused.err, refused
        n1.run("sh", "-c", refused.err.split("Run: ")[1].split(". ")[0], check=True)
        assert restart(n1).code == 0
        cluster.wait_members()
        n2.run("clusvcadm", "-U", "q", timeout=60, check=True)
        n1.write("/run/stuck", "")
        assert n2.run("clusvcadm", "-s", "q", timeout=60).code
