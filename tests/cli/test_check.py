# SPDX-License-Identifier: GPL-2.0-or-later
"""What the last line of ./check counts."""
import argparse
import os
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import check_all  # noqa: E402
from check_all import RELEASE_TIER, Selection, Tally, count_log, short, tracked  # noqa: E402
from check_journal import Journal, digest  # noqa: E402
from check_systems import SYSTEMS, belongs  # noqa: E402

LONG = "by hand: %s=1" % RELEASE_TIER


def counts(tally):
    return tally.passed, len(tally.failed), len(tally.skipped)


def test_a_check_of_style_counts_once(capsys):
    tally = Tally()
    tally.add_tool("clean", [("a.c", None), ("b.c", None)])
    tally.add_tool("unclean", [("a.c", "first"), ("b.c", None), ("c.c", "second")])
    tally.add_tool("unused", [])
    assert counts(tally) == (1, 1, 0)
    assert capsys.readouterr().out == "FAILED unclean: \na.c: first\nc.c: second\n"
    assert tally.failed == ["unclean: a.c: first"]


def test_a_missing_package_fails_only_a_strict_run(monkeypatch):
    monkeypatch.delenv(RELEASE_TIER, raising=False)
    for strict, expected in ((False, (0, 0, 2)), (True, (0, 1, 1))):
        tally = Tally(strict)
        tally.skip("lvm", "lvm2 is not installed")
        tally.skip("boots", LONG)
        assert counts(tally) == expected


def test_the_release_tier_skips_nothing(monkeypatch):
    monkeypatch.setenv(RELEASE_TIER, "1")
    tally = Tally(strict=True)
    tally.skip("boots", LONG)
    assert counts(tally) == (0, 1, 0)


def test_a_skipped_unit_test_is_counted(tmp_path):
    log = tmp_path / "test.log"
    log.write_text("[       OK ] a\n[  SKIPPED ] b\n[  SKIPPED ] 1 test(s), listed below:\n[  SKIPPED ] b\n")
    tally = Tally()
    count_log(tally, "unit", "PASS", log)
    assert counts(tally) == (1, 0, 1)


def test_a_resumed_run_repeats_all_that_has_not_passed_on_these_files(tmp_path):
    top = tmp_path / "tree"
    subprocess.run(["git", "init", "-q", top], check=True)
    (top / "a.c").write_text("one")

    def check(resume, options=""):
        tally, ran = Tally(journal=Journal(str(tmp_path / "passed"), digest(str(top), options), resume)), []
        tally.part("good", lambda own: (ran.append("good"), own.add("a"), own.add("b")))
        tally.part("bad", lambda own: (ran.append("bad"), own.add("c", "wrong")))
        tally.part("skipped", lambda own: (ran.append("skipped"), own.skip("d", "no package")))
        assert counts(tally) == (2, 1, 1)
        return ran
    assert "good" in check(False)
    assert "good" in check(True, "--only x")
    assert check(True) == ["bad", "skipped"]
    assert "good" in check(False)
    (top / "a.c").write_text("two")
    assert "good" in check(True)


def test_runs_of_some_parts_add_up_to_the_whole(tmp_path):
    def check(parts):
        return Tally(journal=Journal(str(tmp_path), "key", True), parts=parts)

    def run(tally):
        ran = []
        for name in "lab: a", "bench/b", "bench/c":
            tally.part(name, lambda own, name=name: (ran.append(name), own.add("one"), own.add("two")))
        return ran, tally.passed
    lab, bench, whole = check("lab: "), check("bench/b"), check(None)
    assert run(lab) == (["lab: a"], 2)
    assert run(bench) == (["bench/b"], 2)
    assert run(whole) == (["bench/c"], 6)


def test_a_second_run_cannot_build_meanwhile(tmp_path, monkeypatch):
    monkeypatch.setattr(check_all, "BUILD", str(tmp_path))
    monkeypatch.setattr(check_all, "build_alone",
                        lambda tally: subprocess.run(["flock", "-n", tmp_path / "build.lock", "true"]).returncode)
    assert check_all.build(Tally()) == 1


def selection(**options):
    args = {"only": None, "system": None, "quick": False, "no_lab": False, "release": False, **options}
    return Selection(argparse.Namespace(**args),
                     ["test_recv_core", "test_rg_core", "tests/cli/test_gnbd.sh", "tests/sim/explore.sh"])


def test_every_check_runs_each_test_once_and_the_unit_tests_under_the_sanitizers():
    chosen = selection()
    assert chosen.asan == ["test_recv_core", "test_rg_core"]
    assert (chosen.unit, chosen.simulations, chosen.bench) == (["tests/cli/test_gnbd.sh"], ["tests/sim/explore.sh"], [])


def test_only_takes_alternatives_in_every_tier(tmp_path, monkeypatch):
    assert selection(only="recv|gnbd").unit == ["test_recv_core", "tests/cli/test_gnbd.sh"]
    path = tmp_path / "test_three.py"
    path.write_text("def test_recv(): pass\ndef test_gnbd(): pass\ndef test_other(): assert False\n")
    monkeypatch.setattr(check_all, "BUILD", str(tmp_path))
    tally = Tally()
    check_all.machines(tally, "recv|gnbd", str(path))
    assert counts(tally) == (2, 0, 0)


def test_a_system_runs_in_all_tiers():
    chosen = selection(system="gnbd", release=True)
    assert chosen.unit == ["test_recv_core", "tests/cli/test_gnbd.sh"]
    assert chosen.asan == chosen.unit + chosen.simulations
    assert "tests/lab/test_gnbd_units.py" in chosen.lab and "tests/lab/test_dlm.py" not in chosen.lab
    assert "tests/vm/test_shared_storage.py" in chosen.vm and "tests/cli/test_gnbd_data.py" in chosen.python
    assert chosen.bench == ["bench/gnbd"]


def test_every_test_belongs_to_a_system():
    tests = map(short, tracked(r"^tests/.*/test_\w+\.(c|py|sh)$", r"^tests/sim/\w+\.sh$", r"^bench/[^./]+$"))
    assert [test for test in tests if not any(belongs(system, test) for system in SYSTEMS)] == []
