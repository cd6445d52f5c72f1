# SPDX-License-Identifier: GPL-2.0-or-later
"""Two machines with systemd as a cluster that has one small web service."""
import os
import re
import shutil
from typing import Callable, Sequence

from . import vm_packages
from .vm_debian import INSIDE, Debian, Fencer

SERVICES = """  <rm>
    <service name="web" autostart="1" recovery="relocate">
      <ip address="10.78.0.100/24"/>
      <script name="web" file="/etc/cluster/web.sh"/>
    </service>
  </rm>
"""

# A stop takes as long as /etc/cluster/slow says.
WEB = """#!/bin/sh
case $1 in
start) [ -e /run/web.pid ] || { mkdir -p /srv/www; busybox httpd -f -p 80 -h /srv/www & echo $! >/run/web.pid; } ;;
stop)
    [ ! -e /etc/cluster/slow ] || sleep "$(cat /etc/cluster/slow)"
    [ ! -e /run/web.pid ] || kill "$(cat /run/web.pid)"
    rm -f /run/web.pid ;;
status) kill -0 "$(cat /run/web.pid)" ;;
esac
"""


def install_command() -> str:
    """As the README has it."""
    return re.findall(r"^    (apt install \./hawser_.*?) +#", vm_packages.readme(), re.M)[0]


class Cluster:
    """What tests ask of it."""

    def __init__(self, machines: Sequence[Debian], fencer: Fencer, debs: Sequence[str]) -> None:
        self.machines = list(machines)
        self.fencer = fencer
        self.debs = list(debs)

    def each(self, script: str, timeout: float = 300) -> list[str]:
        """Run it on both at once; what each has printed."""
        numbers = [m.begin(script) for m in self.machines]
        results = [m.result(n, timeout) for m, n in zip(self.machines, numbers)]
        for machine, result in zip(self.machines, results):
            assert result.code == 0, "%s: %s: exit %d: %s" % (machine.name, script, result.code,
                                                              result.out + result.err)
        return [r.out for r in results]

    def give(self, files: Sequence[str]) -> None:
        """Copy files of the host into /root of both."""
        for machine in self.machines:
            for path in files:
                shutil.copy(path, machine.folder)
        names = " ".join("%s/%s" % (INSIDE, os.path.basename(p)) for p in files)
        self.each("cp %s /root" % names)

    def set_up(self) -> None:
        """By hand, as every release allows. tests/lab/test_front_door.py has the README's way."""
        first, second = self.machines
        self.give(self.debs)
        self.each("cd /root && yes | bash -c '%s'" % install_command(), 900)
        first.sh("ccs_tool create -2 -n 2 -f fence_vm web && cman_tool keygen")
        first.write("/etc/cluster/web.sh", WEB, 0o755)
        first.write("/etc/cluster/cluster.conf", fill_in(first.sh("cat /etc/cluster/cluster.conf").out), 0o640)
        first.sh("tar -C /etc -cf %s/cluster.tar cluster" % INSIDE)
        shutil.copy(first.folder + "/cluster.tar", second.folder)
        second.sh("tar -C /etc -xpf %s/cluster.tar" % INSIDE)
        self.each("systemctl enable --now hawser.target", 900)
        self.wait_whole()

    def wait_whole(self) -> None:
        """Both are members and in the fence domain, and the service runs."""
        for machine in self.machines:
            machine.wait_for("clustat >/run/clustat; grep -c 'Online.*rgmanager' /run/clustat | grep -qx 2 && "
                             "grep -q 'web.*started' /run/clustat", 600)

    def owner(self) -> Debian:
        """Who runs the service."""
        name = self.machines[0].sh("clustat | sed -n 's/.*service:web *\\([^ ]*\\) .*/\\1/p'").out.strip()
        return next(m for m in self.machines if m.name == name)

    def nobody_fenced(self, during: Callable[[], None]) -> None:
        """Nobody's plug is pulled meanwhile, and the cluster is whole again after it."""
        before = list(self.fencer.log)
        during()
        self.wait_whole()
        assert self.fencer.log == before


def fill_in(text: str) -> str:
    """The file of `ccs_tool create` with names, plugs and the service."""
    for number in (1, 2):
        text = text.replace("NEEDNAME-%02d" % number, "n%d" % number)
        text = text.replace('ADDARGS=""', 'port="n%d"' % number, 1)
    text = text.replace(' ADDARGS=""', "")
    # Emulated machines answer late, and are started at the same time as the others only nearly.
    text = text.replace(' post_join_delay="60"', "")
    if "<fence_daemon" not in text:
        text = text.replace("<clusternodes>", "<fence_daemon/>\n  <clusternodes>")
    text = text.replace("<fence_daemon", '<totem token="10000"/>\n  <fence_daemon post_join_delay="30"')
    return re.sub(r"  <rm[ >].*</rm>\n|  <rm/>\n", lambda _: SERVICES, text, flags=re.S)
