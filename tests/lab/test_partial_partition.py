# SPDX-License-Identifier: GPL-2.0-or-later
"""Two nodes that do not hear each other while a third one hears both: corosync alone may never finish a membership."""
import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "cmand", "fenced", "rgmanager")


def test_one_of_the_two_is_cut_off():
    conf = lab_conf.cluster_conf(rm=lab_conf.script_service("a", "/etc/cluster/witness-a"))
    cluster = lab_cluster.make(3, conf, scripts=["a"], boot_delay=1)
    with cluster.lab as lab:
        n1, n2, n3 = lab.nodes
        cluster.start()
        cluster.wait_service("service:a", owner="n1")
        boots = {n: n.boots() for n in (n1, n2)}
        lab.switch.drop([("n1", "n2"), ("n2", "n1")])
        # Which of the two corosync leaves out is chance.
        out = wait_for(lambda: next((n for n in boots if not n.is_up() or n.boots() > boots[n]), None),
                       "one of the two is fenced", timeout=120)
        other = n2 if out is n1 else n1
        wait_for(lambda: any(n.run("ls", "/run/witness-a").code == 0 for n in (other, n3)),
                 "the service on one of the others", timeout=120)
        # Corosync may also finish a membership by itself. Else the one that was left out ended it, and said why.
        # The node may lose its power between cmand's line and that of corosync.
        if "was shut down by sysadmin" in out.log("corosync.log"):
            assert "it does not hear %s, which others hear" % other.name in out.log("cmand.log")
        assert "leaving -> staying" not in out.log("cmand.log")
