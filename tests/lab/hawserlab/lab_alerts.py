# SPDX-License-Identifier: GPL-2.0-or-later
"""The shipped alert rules, evaluated by Prometheus's promtool."""
import json
import re
import subprocess
import tempfile

from .lab_lab import TOP
from .lab_state import LabError


def firing(metrics: str, job_label: str = "") -> list[dict[str, str]]:
    """The labels of each alert that fires when one node has given METRICS for an hour.

    JOB_LABEL: each value of this label is a cluster of its own."""
    series = []
    for line in metrics.splitlines() + ["up 1"]:
        if sample := re.fullmatch(r"(\w+)(?:\{(.*)\})? (\S+)", line):
            job = dict(re.findall(r'(\w+)="([^"]*)"', line)).get(job_label, "c")
            labels = ",".join(filter(None, [f'job="{job}",instance="n"', sample[2]]))
            series.append({"series": f"{sample[1]}{{{labels}}}", "values": f"{sample[3]}+0x60"})
    # promtool prints what it got in place of the empty result that is expected.
    test = {"rule_files": [TOP + "/console/alerts.yml"], "tests": [{
        "interval": "1m", "input_series": series,
        "promql_expr_test": [{"expr": 'ALERTS{alertstate="firing"}', "eval_time": "60m", "exp_samples": []}]}]}
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump(test, file)
        file.flush()
        done = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True, text=True, check=False)
    said = done.stdout + done.stderr
    found = [dict(re.findall(r'(\w+)="([^"]*)"', one)) for one in re.findall(r"\{[^{}]*alertname=[^{}]*\}", said)]
    if done.returncode and not found:
        raise LabError("promtool: " + said)
    return found
