# SPDX-License-Identifier: GPL-2.0-or-later
"""Each rule of bench/life's judge goes red when the test itself does the harm, on a pair that is otherwise sound."""
import re

import pytest
from hawserlab import lab_postgres, wait_for
from hawserlife import life_admin, life_faults, life_file, life_run, life_updates
from hawserlife.life_story import Shape, Step

pytestmark = pytest.mark.needs("rgmanager", "lvsd", "lib/systemd/system/hawser.target")
PATIENT = life_run.Limits(down=180, silence=180, look=60)
APP_DISK = life_file.MOUNTPOINTS["app"]
FIREWALL = "table ip harm { chain in { type filter hook input priority 0; tcp dport 8080 drop; }; }"


@pytest.fixture(name="life", scope="module")
def sound_pair():
    with life_run.living(Shape(), PATIENT, print) as life:
        assert life.boot() == ([], life.lines, True)
        yield life


@pytest.fixture(name="play")
def player(life, monkeypatch):
    """Plays one round whose first step is HARM(admin). Returns the findings as texts."""
    def play(harm, *steps):
        monkeypatch.setitem(life_admin.STEPS, "harm", harm)
        return [str(finding) for finding in life.play((Step(("harm",)), *map(Step, steps))).findings]
    return play


def replace_tool(admin, tool, script):
    """Until the end of the round, SCRIPT runs in place of TOOL. It finds the real one in $real."""
    admin.mistaken = True  # it is no excuse
    path = admin.site.stage + "/sbin/" + tool
    for node in admin.site.members:
        node.write("/etc/life/false-" + tool, "#!/bin/sh\nreal=/etc/life/%s\n%s\n" % (tool, script), 0o755)
        node.run("sh", "-ec", 'cp "$0" /etc/life; mount --bind /etc/life/false-$1 "$0"', path, tool, check=True)
        admin.later(lambda node=node: node.run("umount", "-l", path, check=True))


@pytest.mark.parametrize("thing, take, give_back", [
    ("disk db", "mount /etc/disks/db /mnt", "umount /mnt"),
    ("address 10.77.0.200", "ip address add 10.77.0.200/32 dev lo", "ip address del 10.77.0.200/32 dev lo"),
    ("server app", "touch /tmp/is-app-data; /etc/life/life_app.py /tmp", "/etc/life/app stop")])
def test_rule_1_two_holders(play, thing, take, give_back):
    def harm(admin):
        node = admin.member("@idle")
        node.run("sh", "-ec", take, check=True)
        wait_for(lambda: admin.judge.findings, "a finding")
        node.run("sh", "-ec", give_back, check=True)

    assert play(harm) == ["rule 1, two holders: %s is on n1 and n2" % thing]


@pytest.mark.parametrize("workload, argv", [
    ("app", ["truncate", "-s", "0", APP_DISK + "/rows"]),
    ("db", lab_postgres.psql("DELETE FROM sold"))])
def test_rule_1_lost_writes(play, workload, argv):
    found = play(lambda admin: admin.member("@" + workload).run(*argv, check=True))
    assert len(found) == 1 and found[0].startswith("rule 1, lost writes: %s has lost" % workload)


def test_rule_4_a_command_that_does_nothing(play):
    found = play(lambda admin: replace_tool(admin, "clusvcadm", 'case "$*" in *--dry-run*) $real "$@" ;; esac'),
                 ("relocate", "lvs"))
    assert [text.split(":")[0] for text in found] == ["rule 4, success without effect", "rule 4, wrong dry run"]


def test_rule_4_a_review_that_hides_a_restart(play):
    hide = '''[ $1 = diff ] && echo '{"services": []}' || exec $real "$@"'''
    found = play(lambda admin: replace_tool(admin, "ccs_tool", hide),
                 ("edit", "rename", "rm/service[@name='app']/script", "shop"))
    assert len(found) == 1 and "wrong review" in found[0] and "server app" in found[0]


def test_rules_3_and_5_a_firewall_that_no_tool_knows(life, play, monkeypatch):
    def harm(admin):
        for node in admin.site.members:
            node.run("nft", FIREWALL, check=True)
        admin.mistaken = True  # it is no excuse
        wait_for(lambda: admin.judge.findings, "a finding")

    monkeypatch.setattr(life, "limits", PATIENT._replace(down=1, silence=3))
    found = play(harm)
    for node in life.site.members:
        node.run("nft", "delete table ip harm", check=True)
    assert [text.split(":")[0] for text in found] == ["rule 5, no problem shown", "rule 3, service down"]


def test_rule_5_goes_by_an_update_that_was_agreed_although_its_tool_died(life, play):
    def harm(admin):
        replace_tool(admin, "ccs_tool", '[ $1 = update ] && $real "$@" && kill -9 $$ || exec $real "$@"')
        admin.quiet = False
        life_updates.edit(admin, "remove", "rm/service[@name='lvs']")
        wait_for(lambda: "lvs" in life.silent(3), "the router's end")
        assert life.wanted(["lvs", "app"]) == ["app"]

    assert play(harm) == []


def test_rule_6_a_standby_with_a_firewall_that_no_tool_knows(play, monkeypatch):
    def harm(admin):
        owner = admin.member("@app")
        standby = admin.terminal(but=owner)
        victims.append(owner.name)
        standby.run("nft", FIREWALL, check=True)
        admin.later(lambda: standby.run("nft", "delete table ip harm", check=True))

    def lose_and_fail_over(admin, node, lose=life_faults.lose):
        """The judge's clock starts after the failover, so it need not be patient."""
        lost = lose(admin, node)
        wait_for(lambda: admin.served(lost) == ["db", "lvs"] and admin.is_at_rest(1), "the failover", 120, 0.5)
        admin.limits = PATIENT._replace(down=3)

    victims = []
    monkeypatch.setattr(life_faults, "lose", lose_and_fail_over)
    found = play(harm, ("test-survival", "@app"))
    assert len(found) == 1 and re.match("rule 6, false green: .*app.* stayed down, .* loss of " + victims[0], found[0])


def test_rule_2_a_serving_node_is_fenced_without_a_fault(play):
    def harm(admin):
        victims.append(admin.member("@db"))
        admin.terminal(but=victims[0]).run("fence_node", victims[0].name, timeout=60, check=True)

    victims = []
    assert play(harm) == ["rule 2, serving node off: %s was switched off by its BMC, although it served and no fault "
                          "concerned it" % victims[0].name]


def test_rule_2_both_nodes_are_off_after_a_split(play):
    def harm(admin):
        admin.judge.concern({"n1"}, {"n2"})
        for node in admin.site.members:
            node.power_off()

    assert play(harm) == ["rule 2, all nodes off: n2 was switched off by its BMC, and then no node had power"]
