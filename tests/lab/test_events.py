# SPDX-License-Identifier: GPL-2.0-or-later
"""Programs on events in a real cluster: the example that starts a service where its replica runs."""
import os

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clustat", "clusvcadm")
EXAMPLE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../conf/events/follow-service")


def test_the_first_service_starts_where_the_second_runs():
    # Nothing may be moving at the crash: there is no domain to fail back in, and the second service starts by hand.
    services = (lab_conf.script_service("lead", "/etc/cluster/witness-lead", recovery="manual") +
                lab_conf.script_service("copy", "/etc/cluster/witness-copy").replace('autostart="1"', 'autostart="0"')
                ).replace(' domain="routers"', "")
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=services), scripts=["lead", "copy"], boot_delay=1)
    with open(EXAMPLE, encoding="utf-8") as f:
        program = f.read().replace("service:enqueue", "service:lead").replace("service:replica", "service:copy")
    for node in cluster.lab.nodes:
        node.write("/etc/cluster/rgmanager-events.d/follow-service", program, 0o755)
    with cluster.lab:
        cluster.start()

        def apart():
            return [lab_witness.current(cluster.lab, name) for name in ("lead", "copy")]

        def settled(not_on):
            first, second = apart()
            return first and second and first not in (second, [not_on])
        lead = cluster.wait_service("service:lead").owner
        copy = min({"n1", "n2", "n3"} - {lead})
        cluster.lab.node(copy).run("clusvcadm", "-e", "copy", "-m", copy, check=True)
        cluster.lab.node(lead).crash()
        wait_for(lambda: settled(lead), "both to run apart again")
        last = [run.node for run in lab_witness.runs(cluster.lab, "lead")][-2:]
        assert last == [lead, copy], "it was started elsewhere first"
        assert apart()[1] == [({"n1", "n2", "n3"} - {lead, copy}).pop()]
