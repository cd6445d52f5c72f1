# SPDX-License-Identifier: GPL-2.0-or-later
"""A PostgreSQL pair that the last release has set up is upgraded node by node, while a client writes."""
import os
import signal
import time

import pytest
from hawserlab import lab_cluster, lab_postgres, lab_release, wait_for
from hawserlab.lab_agents import sh
from hawserlab.lab_postgres import DATA, SLOW

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")


def test_each_node_hands_over_and_returns_with_the_new_release():
    old, new = lab_release.stage_of(lab_release.RELEASES[-1]), os.path.realpath(lab_cluster.STAGE)
    cluster = lab_postgres.make(token=5000, stage=lab_release.INSTALLED, show=[old, new])
    with cluster.lab as lab:
        for node in lab.nodes:
            lab_release.install(node, old)
        lab_postgres.start(cluster)
        with lab_postgres.Writer(lab) as writer:
            for node in lab.nodes:
                node.kill("rgmanager", signal.SIGTERM)
                wait_for(lambda: not node.pids_of("rgmanager"), "rgmanager to end", SLOW, 0.5)
                sh(node, "fence_tool leave -w 30; cman_tool leave -w -t 30")
                node.power_off()
                writer.first_after(time.time())
                lab_release.install(node, new)
                lab.boot(node)
                primary = lab_postgres.wait_redundant(cluster)
                assert primary is not node and writer.verify(primary)
                assert not sh(node, "grep primary_conninfo %s/postgresql.auto.conf || :" % DATA)
