# SPDX-License-Identifier: GPL-2.0-or-later
"""A service of a shared disk, an address and a systemd unit, under rgmanager and under Pacemaker."""
import abc
import os
import tempfile
from typing import Any

from hawserlab import lab_disk, lab_pacemaker, wait_for
from hawserlab.lab_bmc import PASSWORD, USER
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_conf import VIP
from hawserlab.lab_pacemaker import pairs
from hawserlab.lab_state import read_file

from . import peers_hawser
from .peers_site import COMMAND_S, Step, sh, typed
from .peers_web import STOP_TIMEOUT_S, WebSite

JOURNAL = "/var/data/journal"


def mounts_for_writing(mountinfo: str, device: int) -> bool:
    number = "%d:%d" % (os.major(device), os.minor(device))
    return any(words[2] == number and words[5].startswith("rw") for words in map(str.split, mountinfo.splitlines()))


class ServiceSite(WebSite):
    """The disk NAME belongs on /var/NAME. The service begins with the disk "data"."""

    def prepare(self, **options: Any) -> None:
        folder = self.cleanup.enter_context(tempfile.TemporaryDirectory())
        self.disks = {name: self.cleanup.enter_context(lab_disk.disk(tempfile.mkdtemp(dir=folder)))
                      for name in ("data", "extra")}
        self.make_lab(systemd=True, **options)
        self.install_server(JOURNAL)
        for node in self.nodes:
            for name in self.disks:
                os.makedirs(node.path("/var/" + name))

    def stored(self, active: Any) -> set[str]:
        return set(active.read(JOURNAL).split())

    def writers(self, disk: str) -> list[Any]:
        device = os.stat(self.disks[disk]).st_rdev
        return [node for node in self.nodes if mounts_for_writing(read_file("/proc/%s/mountinfo" % node.pid()), device)]

    def mounted_twice(self) -> bool:
        # The nodes are read one after the other, so one look could see both ends of a move.
        return any(all(len(self.writers(disk)) > 1 for _ in range(2)) for disk in self.disks)

    @abc.abstractmethod
    def define(self, *disks: str) -> None:
        """Adds the service, or changes it."""

    @abc.abstractmethod
    def move(self, target: Any) -> None:
        """Asks for a move, and waits until the manager is done."""


class HawserService(ServiceSite):
    packages = ("corosync",)

    def start(self) -> None:
        self.prepare(stage=STAGE)
        self.cluster = peers_hawser.start(self.lab)
        self.define("data")

    def define(self, *disks: str) -> None:
        mounts = "".join(f'<fs name="{name}" device="{self.disks[name]}" mountpoint="/var/{name}" fstype="ext4" '
                         'force_unmount="1"/>' for name in disks)
        peers_hawser.put(self.nodes[0], f'<service name="web" on_stop_failure="fence">{mounts}<ip address="{VIP}/24"/>'
                         '<systemd name="app" unit="app.service"/></service>')

    def move(self, target: Any) -> None:
        target.run("clusvcadm", "-r", "web", "-m", target.name, timeout=STOP_TIMEOUT_S + COMMAND_S)

    def settled(self) -> Any:
        return peers_hawser.settled(self.cluster, "web")

    def remedies(self) -> list[Step]:
        return peers_hawser.remedies(self.cluster, "web")


def primitive(name: str, agent: str, interval_s: int, timeout_s: int, **values: str) -> str:
    operations = "".join(f'<op id="{name}-{op}" name="{op}" interval="{every}s" timeout="{timeout_s}s"/>'
                         for op, every in (("start", 0), ("stop", 0), ("monitor", interval_s)))
    return (f'<primitive id="{name}" {agent}>{pairs("instance_attributes", name, values)}'
            f'<operations>{operations}</operations></primitive>')


class PacemakerService(ServiceSite):
    manager = "Pacemaker"
    packages = ("corosync", "resource-agents", "dbus")
    OCF = 'class="ocf" provider="heartbeat" type="%s"'

    def version(self) -> str:
        return sh(self.nodes[0], "pacemakerd --version").split()[1]

    def start(self) -> None:
        self.prepare(show=[STAGE, lab_pacemaker.ROOT])
        lab_pacemaker.install_units(self.lab)
        self.lab.boot()
        first = self.nodes[0]
        wait_for(lambda: lab_pacemaker.idle_status(first) is not None, "Pacemaker to elect a leader", COMMAND_S, 3)
        # The nodes share one machine, so its load must not throttle each of them.
        sh(first, "crm_attribute -n load-threshold -v 10000%")
        if self.count == 2:
            sh(first, "crm_attribute -n priority-fencing-delay -v 5s")
        devices = "".join(primitive("bmc-" + node.name, 'class="stonith" type="fence_ipmilan"', 60, 60, lanplus="1",
                                    ip=node.bmc.address, username=USER, password=PASSWORD, pcmk_host_list=node.name)
                          for node in self.nodes)
        defaults = pairs("meta_attributes", "all", {"resource-stickiness": "100"})
        sh(first, "cibadmin --modify --xml-pipe", f"<configuration><resources>{devices}{self.group('data')}</resources>"
           f"<rsc_defaults>{defaults}</rsc_defaults></configuration>")

    def group(self, *disks: str) -> str:
        return '<group id="web">%s</group>' % "".join([
            pairs("meta_attributes", "web", {"priority": "1"}),
            *(primitive(name, self.OCF % "Filesystem", 20, 60, device=self.disks[name], directory="/var/" + name,
                        fstype="ext4") for name in disks),
            primitive("address", self.OCF % "IPaddr2", 10, 20, ip=VIP, cidr_netmask="24"),
            primitive("app", 'class="systemd" type="app"', 10, STOP_TIMEOUT_S + 10)])

    def define(self, *disks: str) -> None:
        sh(self.nodes[0], "cibadmin --replace --scope resources --xml-pipe", self.group(*disks))

    def move(self, target: Any) -> None:
        sh(target, "crm_resource -r web --move -N " + target.name)
        target.run("crm_resource", "--wait", timeout=STOP_TIMEOUT_S + COMMAND_S)
        sh(target, "crm_resource -r web --clear")

    def settled(self) -> Any:
        status = lab_pacemaker.idle_status(self.nodes[0])
        owner = None if status is None else status.find(".//resource[@id='app'][@role='Started'][@failed='false']/node")
        return owner is not None and self.lab.node(owner.attrib["name"])

    def remedies(self) -> list[Step]:
        running = [node for node in self.nodes if node.is_up()]
        return [*(typed(node, "systemctl restart pacemaker") for node in running if not node.pids_of("pacemakerd")),
                typed(running[0], "crm_resource --cleanup")]
