# SPDX-License-Identifier: GPL-2.0-or-later
"""The parts of bench/peers that need no lab: outage, verdict, known faults, saved results and the command line."""
import contextlib
import os
import pathlib
import subprocess
import sys
import time
from types import SimpleNamespace

import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tests/lab"))

from hawserlife import life_known  # noqa: E402
from hawserpeers import peers_run, peers_services, peers_store, peers_stories, peers_table, peers_watchdog  # noqa: E402
from hawserpeers.peers_site import Answer, Step  # noqa: E402
from hawserpeers.peers_verdict import Result, outage, summary, verdict  # noqa: E402


def record(*runs):
    return peers_store.Record("1.0", "a machine", 1.0, list(runs))


def peers(*argv):
    return subprocess.run([TOP / "bench/peers", *argv], capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize("answers, seconds", [
    ([10 + k / 10 for k in range(100)], 0), ([], 10), ([1, 30], 10), ([10.1, 10.2], 9.8),
    ([19.9, 15.1, 15, 10.1], 9.7)])
def test_the_outage_is_the_sum_of_the_pauses(answers, seconds):
    assert outage(answers, 10, 20) == seconds


@pytest.mark.parametrize("hawser, peer, said", [
    (Result(2), Result(0), "even"),
    (Result(2.1), Result(0), "lost: outage"),
    (Result(30), Result(20), "even"),
    (Result(31), Result(20), "lost: outage"),
    (Result(20), Result(31), "won: outage"),
    (Result(1, nodes_off=1), Result(60), "lost: nodes off"),
    (Result(steps_by_hand=1), Result(nodes_off=2), "lost: steps by hand"),
    (Result(lost_writes=1), Result(60), "lost: lost writes"),
    (Result(mounted_twice=True), Result(60), "lost: disk mounted twice"),
    (Result(needless_restart=True), Result(), "lost: needless restart"),
    (Result(90, unrecovered=True), Result(90), "lost: no recovery"),
    (Result(60), Result(lost_writes=1), "safer: lost writes"),
    (Result(steps_by_hand=1), Result(mounted_twice=True), "safer: disk mounted twice"),
    (Result(60, lost_writes=1), Result(lost_writes=5), "lost: lost writes, outage"),
    (Result(lost_writes=1), Result(lost_writes=5), "lost: lost writes"),
    (Result(unrecovered=True), Result(unrecovered=True), "lost: no recovery"),
    (Result(unrecovered=True), Result(lost_writes=1), "lost: no recovery"),
    (Result(mounted_twice=True), None, "lost: disk mounted twice"),
    (Result(60), None, "not compared"),
    (Result(), Result(lost_writes=5), "won: lost writes")])
def test_verdict(hawser, peer, said):
    assert str(verdict(hawser, peer)) == said


def test_one_bad_run_counts_except_for_its_outage():
    assert summary([Result(1), Result(50, 3), Result(2, mounted_twice=True)]) == Result(2, 3, mounted_twice=True)


class FakeSite:
    """Answers each request while it is not broken. The second remedy repairs it."""
    stores_data = True

    def __init__(self):
        self.answers, self.lost, self.server, self.broken, self.twice = [], set(), "first", False, False
        self.power = [[(0, "power off done")] for _ in range(3)]
        self.nodes = [SimpleNamespace(is_up=lambda: True, bmc=SimpleNamespace(record=log.copy)) for log in self.power]

    def ask(self):
        if not self.broken:
            self.answers.append(Answer(time.time() + 1e-3, time.time(), str(len(self.answers)), self.server))
        return self.answers

    def client(self):
        return contextlib.nullcontext(self.ask)

    def settled(self):
        return not self.broken and self.nodes[0]

    def stored(self, _):
        return {answer.write for answer in self.answers} - self.lost

    def mounted_twice(self):
        return self.twice

    def remedies(self):
        return [Step("useless", list), Step("repair", lambda: setattr(self, "broken", False)), Step("needless", list)]


@pytest.fixture
def measure(monkeypatch):
    monkeypatch.setattr(peers_run, "PATIENCE_S", 0)
    monkeypatch.setattr(peers_run.random, "uniform", lambda *_: 0.01)
    monkeypatch.setattr(peers_run, "REST_S", (3600, 3600))
    return lambda play: peers_run.measure(FakeSite(), play, True, print)._replace(outage_s=0)


@pytest.mark.parametrize("harm, result", [
    ({}, Result()), ({"lost": {"0"}}, Result(lost_writes=1)), ({"twice": True}, Result(mounted_twice=True)),
    ({"server": "second"}, Result(needless_restart=True)), ({"broken": True}, Result(steps_by_hand=2)),
    ({"broken": True, "remedies": list}, Result(unrecovered=True))])
def test_a_run_sees_each_harm(measure, harm, result):
    assert measure(lambda run: vars(run.site).update(harm)) == result


def test_neither_a_crashed_node_nor_an_earlier_fencing_counts_as_switched_off(measure):
    def play(run):
        run.crashed.append(run.active)
        for log in run.site.power[:2]:
            log.append((run.begin + 1, "power off done"))
    assert measure(play) == Result(nodes_off=1)


def test_only_a_writable_mount_of_the_device_counts():
    mounts = "1 0 7:1 / /a ro,relatime - ext4 /dev/loop1 rw\n2 0 7:10 / /b rw,relatime - ext4 /dev/loop10 rw\n"
    assert [peers_services.mounts_for_writing(mounts, os.makedev(7, minor)) for minor in (1, 10)] == [False, True]


def test_the_watchdog_expires_only_while_it_is_armed():
    timer = peers_watchdog.Timer()
    assert not timer.expired(99)
    timer.feed(b"Ctimeout=25\n1", 100)
    timer.feed(b"1", 110)
    assert not timer.expired(134) and timer.expired(136)
    timer.feed(b"1V", 120)
    assert not timer.expired(999)


def test_stories_and_groups_add_up():
    chosen = peers_stories.select(["slow-stop"], ["routers"])
    assert chosen[0].name == "slow-stop" and {story.group for story in chosen[1:]} == {"routers"}


def test_a_side_that_is_saved_again_leaves_the_other(tmp_path):
    path = str(tmp_path / "results")
    peers_store.save(path, {"a": {"hawser": record(Result(1)), "peer": record(Result(2))}})
    peers_store.save(path, {"a": {"hawser": record(Result(3))}})
    assert peers_store.load(path) == {"a": {"hawser": record(Result(3)), "peer": record(Result(2))}}


@pytest.mark.parametrize("text", ["notes", "[]", '{"a": 1}', '{"a": {"peer": {}}}', *(
    peers_store.to_json({"a": {"peer": record(*runs)}}) for runs in ([], [Result("1")], [Result(float("nan"))]))])
def test_another_file_is_not_overwritten(tmp_path, text):
    (tmp_path / "file").write_text(text)
    with pytest.raises(peers_store.StoreError, match="holds no results"):
        peers_store.save(str(tmp_path / "file"), {})
    assert (tmp_path / "file").read_text() == text


@pytest.mark.parametrize("finding, code", [
    ("peers: slow-stop: (outage|nodes off)", 0), ("peers: slow-stop: outage", 1), ("peers: link-blip: ", 1), (".*", 1)])
def test_each_reason_of_a_lost_row_must_be_a_known_fault(tmp_path, finding, code):
    results, known = tmp_path / "results", tmp_path / "known"
    peers_store.save(results, {"slow-stop": {"hawser": record(Result(9, nodes_off=1)), "peer": record(Result())}})
    known.write_text('[one]\nissue = 1\nwhat = "slow"\nfinding = "%s"\nafter = []\n' % finding)
    done = peers("--report", "--results", results, "--known", known, "--story", "slow-stop")
    assert (done.returncode, done.stderr) == (code, "")
    assert "lost: outage, nodes off" in done.stdout
    assert ("NEW FAULT: peers: slow-stop: nodes off" in done.stdout) == bool(code)


def test_a_report_names_missing_results_and_slow_runs(tmp_path):
    peers_store.save(tmp_path / "results", {"slow-stop": {"hawser": record(Result(1), Result(50), Result(2))}})
    done = peers("--report", "--results", tmp_path / "results", "--story", "slow-stop")
    assert done.returncode == 3 and "--story slow-stop" in done.stderr and "not compared" in done.stdout
    assert done.stdout.count("slow run") == 1 and "outage 50.0 s" in done.stdout


@pytest.mark.parametrize("argv, said", [
    ("--story nothing", "no story is named nothing"), ("--count 0", "at least 1"), ("--report", "needs --results"),
    ("--list --side peer", "measure nothing"), ("--report --results /", "not a regular file")])
def test_wrong_usage(argv, said):
    done = peers(*argv.split())
    assert done.returncode == 2 and said in done.stderr


def test_a_known_fault_names_a_story():
    named = {f.finding.split(": ")[1] for f in life_known.load(life_known.DEFAULT) if f.finding.startswith("peers: ")}
    assert named <= {story.name for story in peers_stories.STORIES}


def test_the_manual_has_each_story_and_the_saved_results():
    """UPDATE=1 writes the results anew."""
    page, stories = TOP / "doc/peers.md", peers_stories.STORIES
    records = peers_store.load(TOP / "bench/peers.json")
    rows = peers_table.rows_of(stories, records)
    assert all(row.hawser and row.peer for row in rows)
    mark = "<!-- bench/peers.json -->"
    before, _, after = page.read_text().split(mark)
    conditions = "".join("- %s\n" % line for line in peers_table.conditions(stories, records))
    text = mark.join([before, "\n\n%s\n%s\n" % (peers_table.table(rows), conditions), after])
    if os.environ.get("UPDATE"):
        page.write_text(text)
    assert page.read_text() == text
    assert not [s.name for s in stories if "| %s | %s | %s |" % (s.name, s.group, s.what) not in text]
