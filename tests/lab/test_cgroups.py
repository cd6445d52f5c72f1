# SPDX-License-Identifier: GPL-2.0-or-later
"""A resource's processes live in a cgroup, which proves its stop and reports its death."""
import os
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, lab_state, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clusvcadm")

# The server is a copy of sleep with the resource's name. Its stop ends nothing, and exits with stop_code.
SERVER = """#!/bin/sh
name=$OCF_RESKEY_name
case $1 in
meta-data) echo '<resource-agent name="box"><parameters><parameter name="name" primary="1"/>
<parameter name="stop_code"/><parameter name="ignores"/><parameter name="pidfile"/></parameters>
<actions><action name="start"/><action name="stop" timeout="5"/><action name="status" interval="1h"/></actions>
<special tag="rgmanager"><attributes server="1"/></special></resource-agent>' ;;
start) cp /bin/sleep "/run/$name"; [ -z "$OCF_RESKEY_ignores" ] || trap '' "$OCF_RESKEY_ignores"
    setsid "/run/$name" 1000 & until pgrep -x "$name"; do :; done ;;
stop) ! pgrep -x "$name" || exit "${OCF_RESKEY_stop_code:-0}" ;;
status) pgrep -x "$name" || exit 7 ;;
esac
"""
SCRIPT = """#!/bin/sh
name=$(basename "$0" .sh)
case $1 in
start) cp /bin/sleep "/run/$name"; setsid "/run/$name" 1000 & until pgrep -x "$name"; do :; done ;;
status) pgrep -x "$name" ;;
esac
"""
RARELY = '<action name="status" depth="*" interval="1h"/>'
RESOURCES = {
    "lying": '<box name="lying"/>',
    "failing": '<box name="failing" stop_code="1"/>',
    "deaf": '<box name="deaf" ignores="TERM" __enforce_timeouts="1"/>',
    "outside": '<box name="outside" stop_code="1"/>',
    "adopted": '<box name="adopted" stop_code="1" pidfile="/run/adopted.pid"/>',
    "lenient": '<script name="lenient" file="/etc/lenient.sh">%s</script>' % RARELY,
    "strict": '<script name="strict" file="/etc/strict.sh" __kill_leftovers="1">%s</script>' % RARELY,
    "broken": '<script name="broken" file="/etc/broken"/>',
}


@pytest.fixture(name="cluster", scope="module")
def one_node():
    rm = "".join('<service name="%s" autostart="0">%s</service>' % pair for pair in RESOURCES.items())
    cluster = lab_cluster.make(1, lab_conf.cluster_conf(1, rm=rm, token=10000))
    with cluster.lab:
        node = cluster.lab.nodes[0]
        node.write("/etc/agents/box", SERVER, 0o755)
        node.write("/etc/lenient.sh", SCRIPT, 0o755)
        node.write("/etc/strict.sh", SCRIPT, 0o755)
        node.write("/etc/broken", '#!/bin/sh\n[ "$1" = stop ] || { echo no licence; exit 3; }\n', 0o755)
        boot = node.read("/etc/rc.local").replace("rgmanager rgmanager", "rgmanager rgmanager -a /etc/agents")
        node.write("/etc/rc.local", boot, 0o755)
        cluster.start()
        yield cluster


def admin(cluster, *words):
    return cluster.lab.nodes[0].run("clusvcadm", *words, timeout=30, check=True)


def replace_from_outside(node, name):
    """An operator restarts the server by hand: the new process is not in the resource's cgroup."""
    old = node.pids_of(name)
    node.run("sh", "-c", "/run/%s 1000 & echo $! >/run/%s.pid" % (name, name), check=True)
    wait_for(lambda: len(node.pids_of(name)) == 2, "the second server")
    os.kill(old[0], signal.SIGKILL)


@pytest.mark.parametrize("name", ["lying", "failing", "deaf", "strict"])
def test_nothing_is_left_after_a_stop(cluster, name):
    node = cluster.lab.nodes[0]
    admin(cluster, "-e", name)
    assert "/hawser-resources/" in lab_state.read_file("/proc/%d/cgroup" % node.pids_of(name)[0])
    admin(cluster, "-d", name)
    assert not node.pids_of(name)
    assert ("box:%s: processes are left 5 s after SIGTERM" % name in node.log("rgmanager.log")) == (name == "deaf")


def test_a_script_keeps_what_it_leaves_and_is_warned_of(cluster):
    node = cluster.lab.nodes[0]
    admin(cluster, "-e", "lenient")
    admin(cluster, "-d", "lenient")
    wait_for(lambda: "script:lenient: its stop has left processes running" in node.log("rgmanager.log"), "the warning")
    assert node.pids_of("lenient")


def test_the_death_of_a_script_is_noticed_before_its_next_check(cluster):
    node = cluster.lab.nodes[0]
    admin(cluster, "-e", "strict")
    for _ in range(2):
        old = node.pids_of("strict")
        node.kill("strict")
        wait_for(lambda: set(node.pids_of("strict")) - set(old), "its restart")
        cluster.wait_service("service:strict")


def test_a_server_outside_of_its_cgroup_is_adopted_by_its_pid_file(cluster):
    node = cluster.lab.nodes[0]
    admin(cluster, "-e", "adopted")
    replace_from_outside(node, "adopted")
    wait_for(lambda: "was adopted into" in node.log("rgmanager.log"), "the adoption")
    admin(cluster, "-d", "adopted")
    assert not node.pids_of("adopted")


def test_an_empty_cgroup_proves_nothing_of_a_server_that_runs_elsewhere(cluster):
    node = cluster.lab.nodes[0]
    admin(cluster, "-e", "outside")
    replace_from_outside(node, "outside")
    wait_for(lambda: "box:outside: it runs outside" in node.log("rgmanager.log"), "the warning")
    assert node.run("clusvcadm", "-d", "outside", timeout=30).code
    cluster.wait_service("service:outside", state="failed")


def test_a_failed_start_quotes_the_script(cluster):
    node = cluster.lab.nodes[0]
    assert '"no licence"' in node.run("clusvcadm", "-e", "broken", timeout=30).err
    why = admin(cluster, "--why", "broken").out
    assert 'n1  its last start there failed: start of script:broken returned 1: "no licence"' in why


def test_the_problem_has_the_whole_error(cluster):
    node, lines = cluster.lab.nodes[0], ["bad word in " + "/folder" * 30, "the test has failed"]
    node.write("/etc/broken", '#!/bin/sh\n[ "$1" = stop ] || { echo %s; echo %s; exit 3; }\n' % tuple(lines), 0o755)
    assert node.run("clusvcadm", "-e", "broken", timeout=30).code
    assert " / ".join(lines) in node.run("clustat", "--problems", timeout=30).out
