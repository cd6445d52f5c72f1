# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster is upgraded from the last release node by node, with a fault at each stage, and from each one at once.

It runs with HAWSER_VM_ROUNDS set. HAWSER_RELEASES names a folder with COMMIT/build/stage of each release (default:
build/releases); what is missing there is built from git. SEED chooses the faults.
"""
import os
import random
import signal
from xml.etree import ElementTree

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for
from hawserlab.lab_release import INSTALLED, RELEASES, install, is_in_history, stage_of

pytestmark = [pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clusvcadm"),
              pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="long: set HAWSER_VM_ROUNDS"),
              pytest.mark.skipif(not is_in_history("885a946"), reason="the git history lacks the releases")]

# Per release: a resource whose agent is on no node, if that release ran the rest of such a service.
WITHOUT_AGENT = {"885a946": '<oradg name="x"/>'}
RUNNING = ("a", "b", "c")


@pytest.fixture(name="cluster", params=RELEASES[-1:])
def released_cluster(request):
    old, new = stage_of(request.param), os.path.realpath(lab_cluster.STAGE)
    rm = "".join(lab_conf.script_service(name, "/etc/cluster/witness-" + name, interval=5)
                 for name in RUNNING + ("off",))
    rm = rm.replace("</service>", WITHOUT_AGENT.get(request.param, "") + "</service>", 1)
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(3, rm=rm, token=3000), scripts=RUNNING + ("off",),
                               stage=INSTALLED, show=[old, new], boot_delay=2)
    with cluster.lab:
        for node in cluster.lab.nodes:
            install(node, old)
        cluster.start()
        yield cluster


def owners(cluster):
    """Service -> node, once all members agree and the witnesses confirm it."""
    def agreed():
        views = [cluster.status(node) for node in cluster.lab.nodes]
        seen = [view and {name: (s.state, s.owner) for name, s in view.services.items()} for view in views]
        real = {name: lab_witness.current(cluster.lab, name) for name in RUNNING}
        if not seen[0] or any(other != seen[0] for other in seen):
            return None
        if all(len(on) == 1 and seen[0]["service:" + name] == ("started", on[0]) for name, on in real.items()):
            return {name: on[0] for name, on in real.items()}
        return None

    cluster.wait_members(timeout=120)
    found = wait_for(agreed, lambda: "all services to run; now:\n" + cluster.report(), every=0.3)
    for name in RUNNING:
        lab_witness.check_never_twice(cluster.lab, name)
    return found


def spares_other_nodes(cluster, node, action):
    """Runs ACTION on NODE. Services on the other nodes are not stopped, and nobody else is fenced."""
    def elsewhere():
        return ({name: lab_witness.runs(cluster.lab, name) for name, on in before.items() if on != node.name},
                [other.boots() for other in cluster.lab.nodes if other is not node])

    before = owners(cluster)
    untouched = elsewhere()
    action(cluster, node)
    owners(cluster)
    assert elsewhere() == untouched, "%s of %s" % (action.__name__, node.name)


def upgrade(cluster, node, stage=lab_cluster.STAGE):
    lab_cluster.leave(node)
    node.power_off()
    install(node, os.path.realpath(stage))
    cluster.lab.boot(node)


def until_fenced(node, fault):
    boots = node.boots()
    fault()
    wait_for(lambda: node.boots() > boots, node.name + " to be fenced", timeout=60)


def crash(cluster, node):
    until_fenced(node, node.crash)


def hang(cluster, node):
    until_fenced(node, node.pause)


def split(cluster, node):
    until_fenced(node, lambda: cluster.lab.partition([node], [n for n in cluster.lab.nodes if n is not node]))
    cluster.lab.heal()


def spread(cluster, dice):
    """One service on each node, asked for on any node."""
    for name, node in zip(RUNNING, dice.sample(cluster.lab.nodes, 3)):
        if owners(cluster)[name] != node.name:
            dice.choice(cluster.lab.nodes).run("clusvcadm", "-r", name, "-m", node.name, timeout=30)


def test_node_by_node_under_faults(cluster):
    dice = random.Random(int(os.environ.get("SEED", "1")))
    nodes = dice.sample(cluster.lab.nodes, 3)
    faults = dice.sample([crash, hang, split], 3)
    cluster.wait_service("service:off")
    nodes[0].run("clusvcadm", "-d", "off", timeout=30, check=True)
    stopped = lab_witness.runs(cluster.lab, "off")
    for done, node in enumerate(nodes, 1):
        spread(cluster, dice)
        spares_other_nodes(cluster, node, upgrade)
        # While versions are mixed, an upgraded node fails and then one of the release.
        for victim in [dice.choice(nodes[:done]), dice.choice(nodes[done:])] if nodes[done:] else []:
            spread(cluster, dice)
            spares_other_nodes(cluster, victim, faults[0])
            faults.append(faults.pop(0))
    said = nodes[0].run("clusvcadm", "-d", "off", "--reason", "all nodes are new", timeout=30, check=True)
    assert not said.err, "the newest rules are in force"
    assert lab_witness.runs(cluster.lab, "off") == stopped


@pytest.mark.parametrize("cluster", RELEASES[:-1], indirect=True)
def test_a_node_does_not_join_members_that_are_too_old(cluster):
    def try_the_new_release(cluster, node):
        lab_cluster.leave(node)
        said = node.run(os.path.realpath(lab_cluster.STAGE) + "/sbin/cman_tool", "join", timeout=60)
        assert said.code == 1 and "install hawser 1.0.0 on all nodes first" in said.err
        assert not node.pids_of("corosync")
        node.power_off()
        cluster.lab.boot(node)

    spares_other_nodes(cluster, cluster.lab.nodes[0], try_the_new_release)


@pytest.mark.parametrize("cluster", RELEASES, indirect=True)
def test_a_stopped_cluster_keeps_its_stored_data(cluster):
    nodes = cluster.lab.nodes
    owners(cluster)
    first = nodes[0].read(lab_conf.CLUSTER_CONF)
    second = lab_conf.raise_version(first).replace("<fence_daemon ", '<fence_daemon agent_timeout="77" ')
    nodes[0].write("/tmp/next.conf", second)
    lax = ["--lax"] if "--lax" in nodes[0].run("ccs_tool", "help").out else []
    nodes[0].run("ccs_tool", "update", *lax, "/tmp/next.conf", timeout=60, check=True)
    lab_cluster.leave(*nodes)
    for node in nodes:
        node.power_off()
        install(node, lab_cluster.STAGE)
    cluster.start()
    owners(cluster)
    assert all(node.read(lab_conf.CLUSTER_CONF) == second for node in nodes)
    nodes[0].run("ccs_tool", "rollback", "-y", "1", timeout=60, check=True)
    assert "agent_timeout" not in nodes[0].read(lab_conf.CLUSTER_CONF)


def test_the_new_rgmanager_takes_over_the_claims_of_a_running_service(cluster):
    n1, n2, n3 = cluster.lab.nodes
    for node in (n2, n3):
        upgrade(cluster, node)
        owners(cluster)
    conf = n2.read(lab_conf.CLUSTER_CONF).replace('config_version="1"', 'config_version="2"')
    for old, new in (("</service>", '<track name="t" link="lo"/></service>'),
                     ("<service ", '<service __on_failure="fence" '), ("<service ", '<service demand="cpu=0" '),
                     ("<rm", '<environment><variable name="a" value="b"/></environment><rm')):
        n2.write("/tmp/new.conf", conf.replace(old, new, 1))
        assert "while n1 runs release 1.0.0" in n2.run("ccs_tool", "update", "--lax", "/tmp/new.conf", timeout=60).err
    for words in ("-r b -m n1", "-r c -m n2"):
        n2.run("clusvcadm", *words.split(), timeout=30)
    assert (owners(cluster)["b"], owners(cluster)["c"]) == ("n1", "n2")
    n2.run("clusvcadm", "-Z", "b", timeout=30, check=True)
    runs = lab_witness.runs(cluster.lab, "b")
    end_rgmanagers(n1)
    install(n1, lab_cluster.STAGE)
    n1.run("rgmanager", timeout=30, check=True)
    owners(cluster)

    conf = ElementTree.fromstring(n2.read("/etc/cluster/cluster.conf"))
    source, target = (conf.find("rm/service[@name='%s']" % name) for name in "bc")
    target.append(source.find("script"))
    source.remove(source.find("script"))
    conf.set("config_version", "2")
    n2.write("/etc/cluster/next.conf", ElementTree.tostring(conf, encoding="unicode"))
    n2.run("ccs_tool", "update", "--lax", "/etc/cluster/next.conf", timeout=60, check=True)
    wait_for(lambda: "witness-b to be stopped on n1" in n2.run("clusvcadm", "--why", "c").out, cluster.report)
    assert lab_witness.runs(cluster.lab, "b") == runs
    n2.run("clusvcadm", "-U", "b", timeout=30, check=True)
    wait_for(lambda: lab_witness.current(cluster.lab, "b") == ["n2"], cluster.report)
    lab_witness.check_never_twice(cluster.lab, "b")


def test_the_tools_tell_what_an_old_member_does(cluster):
    def forecast(node):
        return node.run("ccs_tool", "set", "service:a", "ip:10.77.0.201", "sleeptime=1", "--dry-run", timeout=60,
                        check=True).out

    n1, n2, n3 = cluster.lab.nodes
    upgrade(cluster, n2)
    owners(cluster)
    n2.run("ccs_tool", "set", "service:a", "ip:10.77.0.201", "sleeptime=0", "--wait", timeout=60, check=True)
    n2.run("clusvcadm", "-r", "a", "-m", "n1", timeout=30)
    assert owners(cluster)["a"] == "n1"
    install(n3, lab_cluster.STAGE)
    for node in (n2, n3):
        said = forecast(node)
        assert "If n1 still runs release 1.0.0, each changed resource of service:a" in said
        assert "Nothing has to" not in said
    assert "stays disabled" not in " ".join(n3.run("cman_tool", "check", "--upgrade", timeout=120).out.split())
    for node in (n1, n3):
        upgrade(cluster, node)
        owners(cluster)
    said = forecast(n2)
    assert "Nothing has to be started again." in said and "1.0.0" not in said


def end_rgmanagers(*nodes):
    for node in nodes:
        node.kill("rgmanager", signal.SIGTERM)
        wait_for(lambda node=node: not node.pids_of("rgmanager"), "rgmanager to end")


def test_the_ledger_follows_a_node_back_and_forth(cluster):
    n1, n2, n3 = cluster.lab.nodes
    old = os.readlink(n2.path(INSTALLED))

    def alone_with(stage):
        end_rgmanagers(n2)
        install(n2, stage)
        n2.run("rgmanager", timeout=30, check=True)
        wait_for(lambda: lab_witness.current(cluster.lab, "a") == ["n2"], cluster.report)

    owners(cluster)
    n2.run("clusvcadm", "-r", "b", "-m", "n1", timeout=30)
    assert owners(cluster)["b"] == "n1"
    n2.run("clusvcadm", "-Z", "b", timeout=30, check=True)
    end_rgmanagers(n1, n3)
    for stage in (lab_cluster.STAGE, old):
        alone_with(stage)
        assert "rgmanager to be started on n1" in n2.run("clusvcadm", "--why", "b").out
    assert os.path.exists(n2.path("/var/lib/hawser/rgmanager.ledger"))

    # The earlier release ends the entry, and leaves the ledger as it was.
    n1.run("rgmanager", timeout=30, check=True)
    wait_for(lambda: n2.run("clusvcadm", "-U", "b", timeout=30).code == 0, cluster.report)
    end_rgmanagers(n1)
    alone_with(lab_cluster.STAGE)
    wait_for(lambda: lab_witness.current(cluster.lab, "b") == ["n2"], cluster.report)
    lab_witness.check_never_twice(cluster.lab, "b")


def test_a_cluster_goes_back_to_the_last_release(cluster):
    nodes = cluster.lab.nodes
    for stage in (lab_cluster.STAGE, os.readlink(nodes[0].path(INSTALLED))):
        for node in nodes:
            spares_other_nodes(cluster, node, lambda *both, stage=stage: upgrade(*both, stage))
        name = "made%d" % nodes[0].boots()
        nodes[0].run("ccs_tool", "addfence", name, "fence_manual", timeout=60, check=True)
        assert all(name in node.read(lab_conf.CLUSTER_CONF) for node in nodes)
    spares_other_nodes(cluster, cluster.lab.node(owners(cluster)["a"]), crash)
