# SPDX-License-Identifier: GPL-2.0-or-later
"""Under systemd, su opens a login session. A server that an agent starts through su still belongs to its resource."""
import os

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_agents import sh

pytestmark = [pytest.mark.needs("rgmanager", "lib/systemd/system/hawser.target"),
              pytest.mark.skipif(not os.path.exists("/usr/share/pam-configs/systemd"),
                                 reason="needs the package libpam-systemd")]

# Serves as a script and as an OCF agent. Its stop ends nothing, and records whether the server has lasted until then.
PROGRAM = """#!/bin/sh
name=${0##*/}-srv
case $1 in
meta-data) echo '<resource-agent name="detached"><parameters/><actions><action name="start"/><action name="stop"/>
<action name="monitor" interval="1h"/></actions></resource-agent>' ;;
start) cp /bin/sleep /run/$name; %s ;;
stop) [ ! -e /run/slow ] || sleep 1; echo $(pgrep -cx $name) $(ls /dev/shm/of-app) >/var/at-stop ;;
*) pgrep -x $name || exit 7 ;;
esac
"""
DETACHED = 'su - app -c "touch /dev/shm/of-app; setsid -f /run/$name 1000" >/dev/null 2>&1'
BACKGROUND = 'su app -c "exec /run/$name 1000" >/dev/null 2>&1 & :'
SCRIPT = '<script name="%s" file="/etc/%s" __kill_leftovers="1"><action name="status" interval="1h"/></script>'
RESOURCES = {"script": SCRIPT % ("script", "script"), "job": SCRIPT % ("job", "job"),
             "ocf": '<ocf name="ocf" provider="site" type="ocf" __kill_leftovers="1"/>'}


@pytest.fixture(name="node", scope="module")
def one_node():
    rm = "".join('<service name="%s" autostart="0">%s</service>' % pair for pair in RESOURCES.items())
    cluster = lab_cluster.make(1, lab_conf.cluster_conf(1, token=10000), systemd=True)
    with cluster.lab:
        node = cluster.lab.nodes[0]
        node.write("/etc/script", PROGRAM % DETACHED, 0o755)
        node.write("/etc/job", PROGRAM % BACKGROUND, 0o755)
        node.write("/etc/ocf/site/ocf", PROGRAM % DETACHED, 0o755)
        node.write("/etc/new.conf", lab_conf.cluster_conf(1, rm=rm, token=10000, version=2))
        cluster.start()
        sh(node, "mount --bind /etc/ocf /usr/lib/ocf/resource.d; useradd -u 4711 -d / app; "
           "systemctl start dbus systemd-logind; ccs_tool update /etc/new.conf")
        cluster.wait_service("service:ocf", state="disabled")
        yield node


def server(node, name):
    return wait_for(lambda: node.run("pgrep", "-x", name + "-srv").out.strip(), "the server")


def sessions(node):
    return sh(node, "loginctl list-sessions --no-legend")


@pytest.mark.parametrize("name", RESOURCES)
def test_server_is_in_its_cgroup_is_watched_and_is_stopped(node, name):
    sh(node, "clusvcadm -e " + name)
    first = server(node, name)
    assert "/hawser-resources/" in sh(node, "grep ^0:: /proc/%s/cgroup" % first)
    assert sessions(node)
    # The next regular check is an hour away.
    sh(node, "kill -9 " + first)
    wait_for(lambda: server(node, name) != first, "a restart")
    sh(node, "clusvcadm -d " + name)
    assert not node.pids_of(name + "-srv")
    wait_for(lambda: not sessions(node), "the end of the sessions")


def test_server_and_its_shared_memory_last_until_its_stop_at_a_shutdown(node):
    sh(node, "clusvcadm -e script; touch /run/slow; rm /var/at-stop -f")
    server(node, "script")
    scope = "session-%s.scope" % sessions(node).split()[0]
    # One transaction for both, as at a shutdown.
    node.write("/etc/systemd/system/down.target",
               "[Unit]\nConflicts={0}\nAfter={0}\n".format(scope + " rgmanager.service user@4711.service"))
    sh(node, "systemctl start down.target")
    assert node.read("/var/at-stop") == "1 /dev/shm/of-app\n"
    assert not node.pids_of("script-srv") and not node.pids_of("hawser-sessions")
