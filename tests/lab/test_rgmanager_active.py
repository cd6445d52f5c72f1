# SPDX-License-Identifier: GPL-2.0-or-later
"""A restarted rgmanager can stop what its predecessor left, or it does not start."""
import os
import signal

import pytest

from hawserlab import lab_cluster, lab_conf, wait_for

pytestmark = pytest.mark.needs("rgmanager")

SITE = "/etc/cluster/site"
DEFINITIONS = "/run/hawser/rgmanager.definitions"
SCRIPT = "/etc/cluster/witness-w"
AGENT = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="TYPE" version="1"><parameters><parameter name="name" primary="1"/></parameters>
    <actions><action name="start"/><action name="stop"/><action name="status" interval="10"/><action name="migrate"/>
    </actions></resource-agent>' ;;
start) touch /run/TYPE.runs ;;
stop) rm -f /run/TYPE.runs ;;
migrate) [ ! -e /run/fail ] && rm /run/TYPE.runs ;;
status) [ -e /run/TYPE.runs ] || exit 7 ;;
esac
"""
SERVICES = ('<service name="q" autostart="0"><queue name="a/b"/></service><vm name="g" autostart="0"/>'
            f'<service name="w" autostart="0"><script name="w" file="{SCRIPT}"/></service>'
            '<service name="other" autostart="0"><script name="w" file="/etc/cluster/witness-other"/></service>')


def install(node, kind):
    node.write(f"{SITE}/{kind}", AGENT.replace("TYPE", kind), 0o755)


def start(node):
    return node.run("rgmanager", "-a", SITE, timeout=30)


def end(node):
    node.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not node.pids_of("rgmanager"), "rgmanager to end")


def records(node):
    return sorted(name for name in os.listdir(node.path(DEFINITIONS)) if not name.startswith("."))


def adm(node, words):
    return node.run("clusvcadm", *words.split(), timeout=60).code


@pytest.fixture(scope="module", name="c")
def cluster_fixture():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(3, rm=SERVICES), scripts=["w", "other"])
    with cluster.lab as lab:
        for node in lab.nodes:
            install(node, "queue")
            install(node, "vm")
        cluster.start()
        for node in lab.nodes:
            end(node)
            assert start(node).code == 0
            cluster.wait_members()
        yield cluster


def test_a_missing_agent_of_an_active_resource_refuses_the_start(c):
    n1, n2, _ = c.lab.nodes
    assert (adm(n2, "-e q -m n1"), adm(n2, "-Z q")) == (0, 0)
    assert records(n1) == ["service:q"]
    end(n1)
    n1.run("rm", SITE + "/queue", check=True)
    refused = start(n1)
    assert refused.code and 'has no resource agent "queue"' in refused.err and f"{DEFINITIONS}/service:q" in refused.err
    install(n1, "queue")
    assert start(n1).code == 0
    c.wait_members()
    assert (adm(n2, "-U q"), adm(n2, "-d q")) == (0, 0)
    assert not records(n1) and not os.path.exists(n1.path("/run/queue.runs"))


def test_the_agent_of_a_stopped_resource_may_be_removed(c):
    n1, n2, _ = c.lab.nodes
    assert adm(n2, "-e q -m n1") == 0
    end(n1)
    n1.run("rm", SITE + "/queue", check=True)
    assert start(n1).code == 0
    c.wait_members()
    assert adm(n2, "-d q") == 0 and not records(n1)


def test_a_start_waits_for_the_lock_of_a_daemon_that_is_ending(c):
    n1 = c.lab.nodes[0]
    end(n1)
    # The lock is held until the new daemon has opened the file.
    ending = ('flock /run/hawser/rgmanager.pid sh -c "touch /run/held; '
              'while [ -e /proc/$$ ] && ! ls -l /proc/$$/fd | grep -q rgmanager.pid; do sleep 0.01; done" &')
    got = n1.run("sh", "-c", f"{ending} until [ -e /run/held ]; do sleep 0.01; done; exec rgmanager -a {SITE}",
                 timeout=30)
    assert got.code == 0, got.err
    c.wait_members()


def test_a_script_that_went_missing_does_not_count_as_stopped(c):
    n1, n2, _ = c.lab.nodes
    assert (adm(n2, "-e w -m n1"), adm(n2, "-Z w")) == (0, 0)
    end(n1)
    n1.run("mv", SCRIPT, SCRIPT + ".away", check=True)
    assert start(n1).code == 0
    c.wait_service("service:w", state="failed")
    end(n1)
    assert start(n1).code == 0
    c.wait_members()
    assert records(n1) == ["service:w"]
    assert "has left it active" in n1.run("cat", "/var/log/cluster/rgmanager.log").out
    assert (adm(n2, "-U w"), adm(n2, "-d w"), adm(n2, "-d w --force")) == (0, 254, 237)
    assert not records(n1)


def test_a_start_without_its_script_leaves_no_record(c):
    _, n2, n3 = c.lab.nodes
    n3.run("rm", SCRIPT, check=True)
    assert (adm(n2, "-e other -m n3"), adm(n2, "-e w -m n3")) == (0, 0)
    assert records(n3) == ["service:other"]
    assert (adm(n2, "-d w"), adm(n2, "-d other")) == (0, 0)


def test_a_full_run_folder_takes_a_record(c):
    _, n2, n3 = c.lab.nodes
    n2.run("mount", "-n", "-o", "remount,size=8m", "/run", check=True)
    try:
        assert "No space" in n2.run("dd", "if=/dev/zero", "of=/run/fill", "bs=4k", "count=4096").err
        assert adm(n3, "-e q -m n2") == 0 and records(n2) == ["service:q"]
    finally:
        n2.run("rm", "/run/fill", check=True)
    assert adm(n3, "-d q") == 0


def test_the_record_of_a_guest_moves_with_it(c):
    n1, n2, n3 = c.lab.nodes
    assert adm(n3, "-e vm:g -m n1") == 0
    n1.write("/run/fail", "")
    assert adm(n2, "-M vm:g -m n2") and "vm:g" not in records(n2)
    n1.run("rm", "/run/fail", check=True)
    assert records(n1) == ["vm:g"]
    n2.write("/run/vm.runs", "")
    assert adm(n3, "-M vm:g -m n2") == 0
    wait_for(lambda: "vm:g" in records(n2) and not records(n1), "the record to move")
    assert adm(n3, "-d vm:g") == 0


def update(node, version, services):
    node.write("/etc/cluster/new.conf", lab_conf.cluster_conf(3, version=version, rm=services))
    node.run("ccs_tool", "update", "--lax", "/etc/cluster/new.conf", timeout=60, check=True)


def test_a_resource_that_left_the_file_is_stopped_by_the_next_daemon(c):
    _, n2, n3 = c.lab.nodes
    assert (adm(n3, "-e q -m n2"), adm(n3, "-Z q")) == (0, 0)
    assert os.stat(n2.path(DEFINITIONS + "/service:q")).st_mode & 0o777 == 0o600
    end(n2)
    update(n3, 2, SERVICES.replace('<queue name="a/b"/>', ""))
    assert start(n2).code == 0
    c.wait_members()
    assert os.path.exists(n2.path("/run/queue.runs"))
    assert adm(n3, "-U q") == 0
    wait_for(lambda: not os.path.exists(n2.path("/run/queue.runs")), "the removed resource to stop")
    assert adm(n3, "-d q") == 0 and not os.path.exists(n2.path(DEFINITIONS + "/service:q"))
    update(n3, 3, SERVICES)


def test_a_renamed_service_is_not_restarted(c):
    _, n2, n3 = c.lab.nodes
    assert adm(n3, "-e q -m n2") == 0
    n2.write("/run/queue.runs", "first start")
    update(n3, 4, SERVICES.replace('name="q"', 'name="a/queue"'))
    wait_for(lambda: not os.path.exists(n2.path(DEFINITIONS + "/service:q")), "the record to follow the name")
    assert adm(n3, "-Z a/queue") == 0
    end(n2)
    assert start(n2).code == 0
    c.wait_members()
    update(n3, 5, SERVICES)
    wait_for(lambda: adm(n3, "-U q") == 0, "the old name")
    c.wait_service("service:q", owner="n2")
    assert n2.run("cat", "/run/queue.runs").out == "first start"
    assert adm(n3, "-d q") == 0 and not records(n2)


def take_over_without_the_agent(c, node):
    """As from an earlier release, which keeps no records."""
    assert (adm(node, "-e q -m " + node.name), adm(node, "-Z q")) == (0, 0)
    end(node)
    node.run("rm", "-r", DEFINITIONS, SITE + "/queue", check=True)
    assert start(node).code == 0
    c.wait_members()


def test_a_takeover_without_the_agent_refuses_the_next_start(c):
    _, n2, n3 = c.lab.nodes
    take_over_without_the_agent(c, n3)
    end(n3)
    refused = start(n3)
    assert refused.code and f"{DEFINITIONS}/service:q" in refused.err
    install(n3, "queue")
    assert start(n3).code == 0
    c.wait_members()
    assert (adm(n2, "-U q"), adm(n2, "-d q")) == (0, 0) and not os.path.exists(n3.path("/run/queue.runs"))


def test_a_takeover_without_the_agent_outlives_a_rename(c):
    n1, n2, n3 = c.lab.nodes
    take_over_without_the_agent(c, n3)
    renamed = SERVICES.replace('name="q" autostart="0"', 'name="r"')
    n1.write("/etc/cluster/new.conf", lab_conf.cluster_conf(3, version=6, rm=renamed))
    n1.run("ccs_tool", "update", "--lax", "/etc/cluster/new.conf", timeout=60, check=True)
    wait_for(lambda: adm(n2, "-U r") == 0, "the new name")
    assert adm(n2, "-r r") != 0
    c.wait_service("service:r", state="failed")
    assert [node for node in c.lab.nodes if os.path.exists(node.path("/run/queue.runs"))] == [n3]
    install(n3, "queue")
    assert adm(n2, "-d r") == 0 and not os.path.exists(n3.path("/run/queue.runs"))
    assert not records(n3)


def test_the_records_of_release_0_2_0_are_replaced(c):
    _, n2, n3 = c.lab.nodes
    assert (adm(n3, "-e r -m n2"), adm(n3, "-Z r")) == (0, 0)
    end(n2)
    n2.run("sh", "-c", f"cd /run/hawser; rm {DEFINITIONS}/*; mkdir rgmanager.active; ln -s queue rgmanager.active/a",
           check=True)
    assert start(n2).code == 0
    c.wait_members()
    assert records(n2) == ["service:r"] and not os.path.exists(n2.path("/run/hawser/rgmanager.active"))
