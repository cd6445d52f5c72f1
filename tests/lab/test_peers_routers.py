# SPDX-License-Identifier: GPL-2.0-or-later
"""bench/peers as it is typed: one story, one side after the other. ./check --release plays all stories."""
import os
import shutil
import subprocess

import pytest
from hawserlab.lab_lab import TOP
from hawserpeers import peers_store


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
@pytest.mark.skipif(not shutil.which("keepalived"), reason="keepalived is not installed")
@pytest.mark.needs("pulse", "lvs_convert")
def test_both_pairs_of_routers_recover_from_a_crash(tmp_path):
    results = str(tmp_path / "results")
    for side in ("peer", "hawser"):
        done = subprocess.run([TOP + "/bench/peers", "--story", "router-crash", "--side", side, "--results", results],
                              capture_output=True, text=True, timeout=400)
        # The verdict depends on the machine's load.
        assert done.returncode == ("NEW FAULT" in done.stdout), done.stderr
        assert ("not compared" in done.stdout) == (side == "peer")
        [run] = peers_store.load(results)["router-crash"][side].runs
        assert run.outage_s > 0 and not run.steps_by_hand and not run.unrecovered
