# SPDX-License-Identifier: GPL-2.0-or-later
"""The files for firewalld and systemd-sysusers, against the guide."""
import pathlib
import re
import subprocess
import xml.etree.ElementTree as ElementTree

TOP = pathlib.Path(__file__).resolve().parents[2]
GUIDE = (TOP / "doc/guide/ports-files-rights.md").read_text()
OF_OTHER_HOSTS = {("tcp", 5403), ("udp", 623)}


def test_the_firewalld_services_open_every_port_of_a_node():
    opened = set()
    for path in TOP.glob("conf/firewalld/*.xml"):
        for port in ElementTree.parse(path).iter("port"):
            ends = [int(end) for end in port.get("port").split("-")]
            opened |= {(port.get("protocol"), number) for number in range(ends[0], ends[-1] + 1)}
    rows = re.findall(r"^\| (TCP|UDP) (\d+)(?: and (\d+))?", GUIDE, re.M)
    listed = {(protocol.lower(), int(number)) for protocol, *numbers in rows for number in numbers if number}
    assert listed - opened == OF_OTHER_HOSTS


def test_sysusers_makes_the_group_of_every_role(tmp_path):
    (tmp_path / "etc").mkdir()
    subprocess.run(["systemd-sysusers", "--root", tmp_path, "-"], input=(TOP / "conf/hawser.sysusers").read_bytes(),
                   check=True, timeout=30)
    made = set(re.findall(r"^[\w-]+", (tmp_path / "etc/group").read_text(), re.M))
    assert made == {"hawser-console", *re.findall(r"^\| group `(.*?)`", GUIDE, re.M)}
