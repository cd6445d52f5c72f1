# SPDX-License-Identifier: GPL-2.0-or-later
"""The parts of bench/life that need no cluster: stories, edits, the reading of power records and of advice."""
import collections
import copy
import dataclasses
import itertools
import random
import subprocess
import time
from unittest import mock

import pytest
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_lab import TOP
from hawserlife import (life_advice, life_draw, life_edits, life_file, life_known, life_power, life_proof, life_run,
                        life_story, life_world)
from hawserlife.life_admin import STEPS, Admin, Leftover, check_step
from hawserlife.life_judge import Finding, Judge
from hawserlife.life_kernel import Holdings
from hawserlife.life_network import Network
from hawserlife.life_power import FOREVER, Concern, Outage
from hawserlife.life_schema import Schema
from hawserlife.life_story import Shape, Step, Story

SCHEMA = Schema(TOP + "/conf/cluster.rng")
APP, DB = "rm/service[@name='app']", "rm/service[@name='db']"
assert life_run  # it registers all steps


def drawn(seed, count):
    dice = random.Random(seed)
    shape = life_draw.draw_shape(dice)
    if seed % 4 == 3 and not shape.released:
        shape = dataclasses.replace(shape, replicated=1, db="native", outside=0)
    conf = life_file.first_version(shape, range(1, shape.nodes + 1))
    conf.set("config_version", "2")
    return Story(shape, (*life_draw.upgrade_rounds(dice, SCHEMA, shape),
                         *(life_draw.draw_round(dice, SCHEMA, conf) for _ in range(count))))


def test_a_seed_gives_one_story_whose_text_can_be_replayed():
    stories = [drawn(seed, 25) for seed in range(40)]
    assert stories[0] == drawn(0, 25) != stories[1]
    for story in stories:
        assert life_story.parse(str(story), "story", check_step) == story
    assert {step.words[0] for story in stories for steps in story.rounds for step in steps} == set(STEPS) - {"run"}


def test_half_of_the_clusters_are_pairs():
    shapes = [life_draw.draw_shape(random.Random(seed)) for seed in range(1000)]
    kinds = collections.Counter((shape.nodes, shape.quorum, shape.fencing) for shape in shapes)
    assert 450 < kinds.pop((2, "two_node", "bmc")) < 550
    assert set(kinds) == {(2, "qnetd", "bmc"), (3, "majority", "bmc"), (3, "majority", "watchdog"),
                          (5, "majority", "bmc"), (5, "majority", "watchdog"), (2, "qnetd", "watchdog")}


def test_every_spelling_is_drawn_and_read_back():
    shapes = [life_draw.draw_shape(random.Random(seed)) for seed in range(100)]
    for name in ("db", "web", "proxy", "disks", "addresses", "enabled", "override", "fstab"):
        assert {getattr(shape, name) for shape in shapes} >= set(life_story.CHOICES[name]) - {"none"}
    assert {shape.outside for shape in shapes} == {0, 1, 2}
    for shape in shapes:
        conf = life_file.first_version(shape, range(1, shape.nodes + 1))
        for workload in life_file.spellings(shape):
            assert life_file.things_of(life_file.service_of(conf, workload)) == life_file.things_for(workload)
            assert life_file.asks_for(conf, workload)
            assert life_file.may_run(conf, workload, "n%d" % shape.nodes) == (not shape.outside)


@pytest.mark.parametrize("text, error", [
    ("round\n", "story:1: expected one line"),
    ("cluster nodes=40\n", "story:1: nodes must be one of"),
    ("cluster\nround\n  then explode n1\n", "story:3: there is no step 'explode'"),
    ("cluster\nround\n  then stall n1\n", "story:3: stall: missing"),
    ("cluster\nround\n  then disable db mail\n", "story:3: disable: workloads must match"),
    ("cluster\nround\n  then edit set rm log_level\n", "story:3: 'set rm log_level' is no edit"),
    ("cluster outside=1\n", "story:1: outside must leave two nodes"),
    ("cluster nodes=3\n", "story:1: quorum=two_node is for a pair"),
    ("cluster token=-5\n", "story:1: token must be a number"),
    ("cluster\nround\n  +nan crash n1\n", "story:3: expected one line"),
    ("# nothing\n", 'story:1: the line "cluster" is missing')])
def test_a_wrong_story_is_refused_with_its_line(text, error):
    with pytest.raises(life_story.StoryError, match=error):
        life_story.parse(text, "story", check_step)


def test_shrinking_keeps_only_what_the_failure_needs():
    def repeats(story):
        return [step for steps in story.rounds for step in steps if step in (cause, trigger)] == [cause, trigger]

    cause, trigger, noise = Step(("drain", "n2")), Step(("crash", "n1")), Step(("inspect", "n1"))
    story = Story(Shape(), ((noise,), (noise, cause), (noise,), (noise,), (trigger, noise)))
    assert life_story.shrink(story, repeats, lambda: True).rounds == ((cause,), (trigger,))
    assert life_story.shrink(story, repeats, lambda: False) == story
    assert life_story.shrink(story, lambda _: False, lambda: True) is None


def test_edits_reach_every_part_of_the_file_and_some_are_mistakes():
    shape, dice, seen, right = Shape(nodes=3, quorum="majority"), random.Random(1), set(), []
    wanted = {(verb, tag) for verb in ("add", "remove", "rename", "set")
              for tag in ("service", "fs", "script", "failoverdomain", "clusternode", "fencedevice")}
    while len(right) < 400 or wanted - seen and len(right) < 4000:
        editor = life_edits.Editor(SCHEMA, dice, life_file.first_version(shape, (1, 2, 3)))
        verb, path, *rest = editor.draw()
        seen.add((verb, life_file.parse(rest[0]).tag if verb == "add" else path.split("/")[-1].split("[")[0]))
        right.append(life_file.is_right(editor.conf, shape, (1, 2, 3)))
    assert not wanted - seen
    assert seen >= {("move", "fs"), ("move", "ip"), ("move", "script")}
    assert 0.2 < sum(right) / len(right) < 0.6


def test_a_new_attribute_of_the_schema_is_drawn(tmp_path):
    with open(TOP + "/conf/cluster.rng", encoding="utf-8") as f:
        (tmp_path / "rng").write_text(f.read().replace('<attribute name="force_fsck">', '<attribute name="novel">'))
    conf = life_file.first_version(Shape(), (1, 2))
    editor = life_edits.Editor(Schema(str(tmp_path / "rng")), random.Random(1), conf)
    assert editor.possible(("rm", "service", "fs"))["novel"] == ["0", "1"]


@pytest.mark.parametrize("right, edit", [
    (True, ("rename", APP, "shop")),
    (True, ("rename", "fencedevices/fencedevice[@name='bmc-n1']", "old")),
    (True, ("set", APP + "/fs", "options", "noatime")),
    (True, ("move", "rm/service[@name='lvs']/lvs", DB)),
    (True, ("move", APP + "/script", APP + "/fs")),
    (True, ("add", DB, "<script name='t' file='%s'/>" % life_file.TOOL_SCRIPT)),
    (False, ("add", DB, "<script name='t' file='%s'/>" % life_file.LOCAL_SCRIPT)),
    (False, ("move", APP + "/fs", DB)),
    (True, ("move", DB + "/postgres-8", DB + "/fs")),
    (True, ("move", DB + "/ip", DB + "/postgres-8")),
    (True, ("move", DB + "/postgres-8", DB + "/ip")),
    (False, ("move", APP + "/fs", APP + "/script")),
    (False, ("set", APP + "/fs", "device", "/etc/disks/ap")),
    (False, ("set", "fencedevices/fencedevice[@name='bmc-n1']", "passwd", "typo")),
    (False, ("remove", "clusternodes/clusternode[@name='n2']/fence")),
    (False, ("set", DB, "exclusive", "1"))])
def test_which_edits_are_mistakes(right, edit):
    conf = life_file.first_version(Shape(), (1, 2))
    before = copy.deepcopy(conf)
    assert life_edits.apply(conf, edit) and life_file.text_of(conf) != life_file.text_of(before)
    assert life_file.is_right(conf, Shape(), (1, 2)) == right


@pytest.mark.parametrize("asked, edit", [
    (True, ("set", APP + "/fs", "fstype", "ext44")), (True, ("set", APP, "exclusive", "1")),
    (False, ("remove", APP)), (False, ("move", APP + "/ip", DB)), (False, ("move", APP + "/fs", APP + "/script"))])
def test_which_mistakes_still_ask_for_a_workload(asked, edit):
    conf = life_file.first_version(Shape(), (1, 2))
    assert life_edits.apply(conf, edit) and life_file.asks_for(conf, "app") == asked


@pytest.mark.parametrize("restarts, edit", [
    (True, ("set", "clusternodes/clusternode", "nodeid", "6")),
    (True, ("rename", "clusternodes/clusternode/altname", "n6-priv")),
    (False, ("remove", "clusternodes/clusternode/altname")), (False, ("remove", "clusternodes/clusternode")),
    (False, ("set", "clusternodes/clusternode", "votes", "2"))])
def test_a_restart_of_all_nodes_is_a_remedy_only_where_corosync_cannot_reload(restarts, edit):
    life = mock.Mock()
    life.admin.files = [life_file.first_version(Shape(), (1, 2)) for _ in range(2)]
    life.admin.awake.return_value, life.admin.shown.return_value = ["n1"], life_advice.RESTART_ALL
    assert life_edits.apply(life.admin.files[1], edit)
    with mock.patch.object(life_run, "life_tasks"):
        assert life_run.Life.restart_cluster(life) == restarts


@pytest.mark.needs("ccs_config_validate")
@pytest.mark.parametrize("shape", [Shape(), Shape(quorum="qnetd", nested=1, spread=1, links=1),
                                   Shape(nodes=5, quorum="majority", fencing="watchdog")])
def test_the_first_file_is_valid(shape, tmp_path):
    (tmp_path / "conf").write_text(life_file.text_of(life_file.first_version(shape, range(1, shape.nodes + 1))))
    done = subprocess.run([STAGE + "/sbin/ccs_config_validate", str(tmp_path / "conf")], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_node_that_is_off_already_is_not_switched_off():
    record = [(1, "button pressed"), (2, "machine starts"), (5, "current lost"), (7, "power off done"),
              (9, "machine starts"), (20, "watchdog expired"), (21, "reset done")]
    assert life_power.outages("n1", record) == [Outage("n1", 1, 2, ""), Outage("n1", 5, 9, ""),
                                                Outage("n1", 20, FOREVER, life_power.BY_WATCHDOG)]


def test_the_sides_that_may_lose_a_split():
    pair, three = {"n1": 1, "n2": 1}, {"n1": 1, "n2": 1, "n3": 1}
    assert life_power.losing_sides(pair, [], set()) == [set()]
    assert life_power.losing_sides(pair, [("n1", "n2")], set()) == [{"n1"}, {"n2"}]
    assert life_power.losing_sides(pair, [("n1", "n2")], {"n2"}) == [{"n2"}]
    assert life_power.losing_sides(three, [("n1", "n2")], {"n2"}) == [{"n1"}, {"n2"}]
    assert life_power.losing_sides(three, [("n1", "n3"), ("n2", "n3")], set()) == [{"n3"}]
    assert life_power.losing_sides({**three, "n3": 5}, [("n1", "n3"), ("n2", "n3")], set()) == [{"n1", "n2"}]


def test_a_split_excuses_one_side_only():
    first, second, again = Outage("n2", 10, 15, "off"), Outage("n1", 12, 17, "off"), Outage("n2", 30, 35, "off")
    split = [Concern(5, [{"n1"}, {"n2"}])]
    assert life_power.is_excused(first, [first, second], split) and life_power.is_excused(again, [first, again], split)
    assert not life_power.is_excused(second, [first, second], split)
    assert not life_power.is_excused(first, [first], [Concern(11, [{"n2"}])])
    assert life_power.all_were_off(second, [first, second], ["n1", "n2"])
    assert not life_power.all_were_off(again, [second, again], ["n1", "n2"])
    assert not life_power.all_were_off(first, [first, second], iter(["n1", "n2", "n3"]))


@pytest.mark.parametrize("line, when, counts", [("current lost", 9, True), ("current lost", 11, False),
                                                ("power off done", 11, True)])
def test_a_power_cut_after_the_command_to_a_bmc_is_not_its_result(line, when, counts):
    fenced, = life_power.outages("n2", [(10, "power off requested"), (12, "power off done")])
    assert life_power.all_were_off(fenced, [fenced, *life_power.outages("n1", [(when, line)])], ["n1", "n2"]) == counts


@pytest.mark.parametrize("cut_off, held, findings", [
    (["n1", "n2", "n3"], {}, ["healthy node off"]), (["n1", "n2", "n3"], {"disk db": 0}, []), (["n3"], {}, [])])
def test_a_split_without_quorum_excuses_no_fencing_of_an_empty_node(cut_off, held, findings):
    votes, nodes = {"n1": 1, "n2": 1, "n3": 1}, [mock.Mock(cgroup="/none") for _ in range(3)]
    site = mock.Mock(members=nodes, qnetd=None, votes=lambda: votes, conf=life_file.parse("<cluster/>"))
    site.lab.nodes, site.lab.node, site.network = nodes, dict(zip(votes, nodes)).get, Network(site.lab, 1)
    for name, node in zip(votes, nodes):
        node.name, node.bmc.record.return_value = name, [(time.time() + 999, "power off done")] * (name == "n3")
    judge = Judge(site, print)
    site.network.fail(itertools.product(cut_off, site.network.rings), [])
    judge.splits.append(Concern(0, life_power.losing_sides(votes, site.network.broken(votes), set())))
    judge.note_quorum(dict.fromkeys(votes, Holdings(held, {"corosync": 1, "fenced": 2}, set(), set())))
    judge.check_power()
    assert [finding.kind for finding in judge.findings] == findings


def test_half_of_the_votes_need_a_tie_breaker():
    pair, split = {"n1": 1, "n2": 1}, [("n1", "n2")]
    assert life_power.quorate(pair, set(pair), [], set()) == set(pair)
    assert life_power.quorate(pair, set(pair), split, set()) == set()
    assert life_power.quorate(pair, set(pair), split, {"n2"}) == {"n2"}


def test_a_restart_after_a_blip_and_a_recovery_that_needs_a_person_are_findings():
    admin = mock.Mock(faults=[], overlapped=False, limits=life_run.Limits(down=-1), served=lambda _: ["db"])
    admin.site = mock.Mock(workloads=["db", "app"], watchdog_wait=0, conf=life_file.first_version(Shape(), (1, 2)))
    admin.hindered = set()
    admin.judge.changed_since.return_value = {"server db", "address 10.77.0.200", "disk app"}
    admin.judge.held_at.return_value = {"server db", "address 10.77.0.200"}
    life_world.expect_no_restart(admin, 0, "a blip")
    life_proof.expect_recovery(admin, "a blip")
    assert [call.args for call in admin.judge.report.call_args_list] == [
        (2, "needless restart", "the cluster stopped server db after a blip"),
        (3, "needs a person", "app did not return unaided after this: a blip")]


@pytest.mark.parametrize("is_sound, is_last", itertools.product([False, True], repeat=2))
def test_a_single_fault_in_a_sound_cluster_must_pass_unaided(is_sound, is_last):
    life = mock.Mock(admin=mock.Mock(counts=collections.Counter(), is_sound=lambda: is_sound))
    with mock.patch.object(life_proof, "expect_recovery") as expected:
        life_run.Life.run_step(life, Step(("crash", "n1")), is_last)
    assert expected.called == (is_sound and is_last)


@pytest.mark.parametrize("just_started, waits_for, rests", [(True, "n2", False), (True, "", True), (False, "n2", True)])
def test_a_service_that_waits_for_a_starting_node_is_not_at_rest(just_started, waits_for, rests):
    admin = mock.Mock(last_start=time.time() + 3600 if just_started else 0, running=lambda: [mock.Mock()])
    admin.judge.still_for.return_value = 3
    admin.ask_json.return_value = {"services": [{"state_name": "stopped", "waits_for": waits_for}]}
    assert Admin.is_at_rest(admin, 2) == rests


def test_a_problem_of_another_service_explains_no_outage():
    texts = ["service:web is disabled", "replica:db@1 is failed", "n2 is away"]
    assert [life_advice.may_explain(text, "db", ["db", "web"]) for text in texts] == [False, True, True]


def test_one_thing_on_two_nodes_hides_no_other():
    judge = Judge(mock.Mock(), print)
    for thing in ("disk spare", "disk db", "disk spare"):
        judge.report(1, "two holders", thing)
    assert [finding.text for finding in judge.findings] == ["disk spare", "disk db"]


def test_forgotten_work_is_remembered_by_its_node_and_its_name():
    node = mock.Mock()
    node.name = "n2"
    left = Leftover(node, "nginx is started", "nginx", print)
    assert left.is_named_in("n2 could not run service:web: nginx has its port")
    assert not left.is_named_in("n1 could not run service:web: nginx has its port")
    assert not left.is_named_in("n2 is drained")


def test_advice_is_read_as_a_person_would():
    text = ("service:db failed; clusvcadm -d service:db, then clusvcadm -e db. It is drained (clusvcadm --undrain ends "
            'that). Run "fence_ack_manual n2" once n2 is off, or fence_node NODE. ccs_tool maintenance off ends it; '
            "ccs_tool update, with the corrected file")
    assert life_advice.commands_in(text, ["n2", "db", "service:db"]) == [
        ("clusvcadm", "-d", "service:db"), ("clusvcadm", "-e", "db"), ("fence_ack_manual", "n2"),
        ("ccs_tool", "maintenance", "off")]


def test_advice_that_comes_back_needs_a_new_walk_to_the_machine():
    advice, command = life_advice.Advice(mock.Mock(awake=lambda _: [])), ("fence_ack_manual", "n2")
    advice.first_shown[command] = 0
    assert advice.is_due(command)
    assert not advice.follow() and not advice.is_due(command)


def test_a_remedy_that_failed_during_the_faults_is_tried_after_them():
    life, command = mock.Mock(limits=life_run.Limits(), unsound=lambda _: None), ("clusvcadm", "-e", "db")
    life.site.watchdog_wait = 0
    life.advice = life_advice.Advice(life.admin)
    life.advice.typed[command] = [0, 0]
    assert not life.advice.is_due(command)
    assert life_run.Life.settle(life) and life.advice.is_due(command)


def test_the_shapes_can_be_narrowed_to_pairs():
    shapes = [life_draw.draw_shape(random.Random(seed), ("two_node", "qnetd")) for seed in range(100)]
    assert {(shape.nodes, shape.quorum) for shape in shapes} == {(2, "two_node"), (2, "qnetd")}


def test_a_known_fault_needs_its_finding_and_its_story():
    fault = life_known.KnownFault("name", 1, "what", "rule 2, serving node off", ["nodes=2", "stands still"])
    finding = Finding(2, "serving node off", "n1")
    assert fault.explains(finding, "cluster nodes=2\nn2 stands still")
    assert not fault.explains(finding, "cluster nodes=3\nn2 stands still")
    assert not fault.explains(Finding(1, "two holders", "disk"), "cluster nodes=2\nn2 stands still")


def test_no_known_fault_hides_a_whole_rule():
    for fault in life_known.load(life_known.DEFAULT):
        is_narrow = fault.finding.startswith("peers: ") or fault.finding.startswith("rule ") and fault.after
        assert fault.what and is_narrow, fault.name
