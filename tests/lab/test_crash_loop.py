# SPDX-License-Identifier: GPL-2.0-or-later
"""A server that ends right after a successful start does not keep its service on that node."""
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clusvcadm")

# With /etc/typo the server is gone before its start returns. No regular check is due during a test.
START = 'cp /bin/sleep /run/$name; [ -e /etc/typo ] || { setsid /run/$name 1000 & until pgrep -x $name; do :; done; }'
ACTIONS = "case $1 in\nstart) %s ;;\nstop) pkill -x $name; : ;;\nstatus) pgrep -x $name || exit 7 ;;\n" % START
SCRIPT = "#!/bin/sh\nname=scripted\n%sesac\n" % ACTIONS
AGENT = """#!/bin/sh
name=$OCF_RESKEY_name
%smeta-data) echo '<resource-agent name="box"><parameters><parameter name="name" primary="1"/>
<parameter name="pidfile"/></parameters><actions><action name="start"/><action name="stop"/>
<action name="status" interval="1h"/></actions></resource-agent>' ;;
esac
""" % ACTIONS
RM = """<service name="boxed" autostart="0"><box name="boxed"/></service>
<service name="scripted" autostart="0">
<script name="scripted" file="/etc/scripted.sh"><action name="status" depth="*" interval="1h"/></script></service>
<service name="remote" autostart="0">
<script name="remote" file="/etc/init.d/remote"><action name="status" depth="*" interval="1"/></script></service>"""
REMOTE = "#!/bin/sh\necho $1 >>/run/calls\ncase $1 in\nstart) : >/run/up ;;\nstatus) [ -e /run/up ] ;;\nesac\n"


@pytest.fixture(name="cluster", scope="module")
def pair():
    cluster = lab_cluster.make(2, lab_conf.cluster_conf(2, rm=RM, token=10000))
    with cluster.lab as lab:
        for node in lab.nodes:
            node.write("/etc/agents/box", AGENT, 0o755)
            node.write("/etc/scripted.sh", SCRIPT, 0o755)
            node.write("/etc/init.d/remote", REMOTE, 0o755)
            boot = node.read("/etc/rc.local").replace("rgmanager rgmanager", "rgmanager rgmanager -a /etc/agents")
            node.write("/etc/rc.local", boot, 0o755)
        cluster.start()
        yield cluster


def expect_move(cluster, name):
    first, second = cluster.lab.nodes
    wait_for(lambda: second.pids_of(name), "the server on the other node")
    assert "%s has failed 5 times in a row" % name in first.log("rgmanager.log")


def test_a_server_that_cannot_be_restarted_moves(cluster):
    node = cluster.lab.nodes[0]
    node.run("rm", "-f", "/etc/typo", check=True)
    node.run("clusvcadm", "-e", "scripted", "-m", node.name, timeout=30, check=True)
    node.write("/etc/typo", "")
    node.kill("scripted", signal.SIGKILL)
    expect_move(cluster, "scripted")


def test_a_first_start_that_leaves_no_process_is_checked_at_once(cluster):
    node = cluster.lab.nodes[0]
    node.write("/etc/typo", "")
    node.run("clusvcadm", "-e", "boxed", "-m", node.name, timeout=30)
    expect_move(cluster, "boxed")


def test_a_script_that_never_had_a_process_gets_its_interval_to_become_ready(cluster):
    node = cluster.lab.nodes[0]
    node.run("clusvcadm", "-e", "remote", "-m", node.name, timeout=30, check=True)
    node.run("rm", "/run/up", check=True)
    wait_for(lambda: node.read("/run/calls").count("start\nstatus\n") == 2, "a check after the restart")
    assert "script:remote: ended" not in node.log("rgmanager.log")
