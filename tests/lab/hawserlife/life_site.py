# SPDX-License-Identifier: GPL-2.0-or-later
"""Everything that one life runs on: a lab under systemd with one spare machine, disks, programs and clients."""
import contextlib
import functools
import os
import subprocess
import tempfile
from typing import Any

from hawserlab import (Lab, lab_backrest, lab_cluster, lab_conf, lab_disk, lab_postgres, lab_qnetd, lab_release,
                       lab_systemd, lab_watchdog)
from hawserlab.lab_lab import TOP
from hawserlab.lab_state import read_file, wait_for, write_file

from . import life_file, life_packages, life_spellings
from .life_clients import DatabaseClient, Log, Subscriber, WebClient
from .life_network import Network
from .life_story import Shape

HERE = os.path.dirname(os.path.abspath(__file__))
BOOT_SECONDS = 3  # a machine's self-test
WATCHDOG_WAIT = {"majority": 36, "qnetd": 120}  # seconds until a victim's watchdog has surely reset it
APP_SCRIPT = """#!/bin/sh
case $1 in
start) pgrep -x life-app >/dev/null || /etc/life/life_app.py %s ;;
stop)
    pkill -x life-app
    while pgrep -x life-app >/dev/null; do sleep 0.2; done
    ;;
status) pgrep -x life-app >/dev/null ;;
esac
""" % life_file.MOUNTPOINTS["app"]
ANSWERS = {"app": "n", "lvs": "web", "web": "nginx", "proxy": "haproxy"}  # how each begins
# A node that boots while this file is not empty lacks the addresses of corosync's links, as with a slow DHCP server.
NO_ADDRESSES = "/etc/life/no-addresses"
LATE_ADDRESSES = """[Unit]
DefaultDependencies=no
Before=sysinit.target
ConditionFileNotEmpty={flag}
[Service]
ExecStartPre=sh -c 'ip -4 address flush dev eth0; ip -4 address flush dev eth1'
ExecStart=sh -c 'while [ -s {flag} ]; do sleep 0.5; done; \
    ip address add {0}/24 dev eth0; ip address add {1}/24 dev eth1'
"""


class Site:
    """The machines are off when it is made. STACK removes it."""

    def __init__(self, stack: contextlib.ExitStack, shape: Shape) -> None:
        self.shape = shape
        self.workloads = list(life_file.spellings(shape))
        self.watchdog_wait = WATCHDOG_WAIT.get(shape.quorum, 0) if shape.fencing == "watchdog" else 0
        self.stage = os.path.realpath(lab_cluster.STAGE)
        self.first_stage = lab_release.stage_of(lab_release.RELEASES[-1]) if shape.released else self.stage
        self.devices = {name: stack.enter_context(lab_disk.disk(contents().name + "/" + name))
                        for name in life_file.DISKS if name != "db" or not shape.replicated}
        self.archive = stack.enter_context(lab_backrest.repository())
        self.lab = stack.enter_context(Lab(shape.nodes + 1, stage=lab_release.INSTALLED, systemd=True,
                                           show=[self.stage, self.first_stage, self.archive], boot_delay=BOOT_SECONDS))
        self.network = Network(self.lab, shape.links)
        self.members = self.lab.nodes[:shape.nodes]
        self.conf = life_file.first_version(shape, self.numbers())  # what the administrator has sent last
        key = os.urandom(256)
        for node in self.lab.nodes:
            self.install(node, self.first_stage if node in self.members else self.stage)
        if shape.replicated:
            self.prepare_copies()
        for node in self.members:
            lab_cluster.Cluster.prepare(node, life_file.text_of(self.conf), key)
        if shape.fencing == "watchdog":
            stack.enter_context(lab_watchdog.watchdogs(self.lab))
        self.qnetd: "subprocess.Popen[bytes] | None" = None
        self.start_qnetd()
        stack.callback(self.stop_qnetd)
        self.lab.add_web(3)
        client = self.lab.add_client()
        self.database = DatabaseClient(client, *(("app", "written") if shape.replicated else ("postgres", "sold")))
        stack.callback(self.database.stop)
        self.subscriber = Subscriber(client)
        stack.callback(self.subscriber.over.set)
        self.clients: dict[str, Log] = {"db": self.database}
        for workload in (life_file.WORKLOADS[name] for name in self.workloads if name in ANSWERS):
            web = WebClient(client, "http://%s:%d/" % (workload.address, workload.port), ANSWERS[workload.name])
            self.clients[workload.name] = web
            stack.callback(web.stop)

    def start_qnetd(self) -> None:
        if self.shape.quorum == "qnetd" and not self.qnetd:
            self.qnetd = lab_qnetd.start_qnetd(self.lab)

    def stop_qnetd(self) -> None:
        qnetd, self.qnetd = self.qnetd, None
        if qnetd:
            qnetd.kill()
            qnetd.wait()

    def install(self, node: Any, stage: str) -> None:
        lab_release.install(node, stage)
        life_packages.install(node, self.shape, contents().name + "/db/main")
        node.write(NO_ADDRESSES, "")
        node.write(lab_systemd.UNITS + "/late-addresses.service",
                   LATE_ADDRESSES.format(node.address(0), node.address(1), flag=NO_ADDRESSES))
        lab_systemd.enable(node, "late-addresses.service", "sysinit.target")
        node.set_off_delay(self.shape.off_delay)
        node.write(lab_conf.LVS_CF, lab_conf.sample(TOP, "lvs.cf.sample"))
        node.write("/etc/life/life_app.py", read_file(HERE + "/life_app.py"), 0o755)
        node.write(life_spellings.APP_SCRIPT, APP_SCRIPT, 0o755)
        for script in [life_file.TOOL_SCRIPT] + ([life_file.LOCAL_SCRIPT] if node.number > 1 else []):
            node.write(script, "#!/bin/sh\n", 0o755)
        os.makedirs(node.path(os.path.dirname(life_file.DEVICE)))
        for name, device in self.devices.items():
            os.symlink(device, node.path(life_file.DEVICE % name))
            os.makedirs(node.path(life_file.MOUNTPOINTS[name]), exist_ok=True)

    def prepare_copies(self) -> None:
        """Small segments of WAL give the archive many files at little cost."""
        self.lab.nodes[0].write("/etc/postgresql-common/createcluster.d/life.conf",
                                "initdb_options = '--wal-segsize=1'\n")
        self.lab.boot()
        lab_postgres.install(self.lab.nodes)
        for node in self.lab.nodes:
            lab_backrest.configure(node, self.archive, self.archive + "/away", "archive_timeout = 10")
            node.crash()
        wait_for(lambda: not any(node.pid() for node in self.lab.nodes), "the prepared machines to go down")

    def domain(self) -> list[Any]:
        """The members that may run the workloads."""
        return [node for node in self.members if not self.shape.is_outside(node.number)]

    def votes(self) -> dict[str, int]:
        nodes = {node.get("name"): node for node in self.conf.iter("clusternode")}
        return {n.name: int(nodes[n.name].get("votes", 1)) if n.name in nodes else 0 for n in self.members}

    def numbers(self) -> list[int]:
        return [node.number for node in self.members]

    def file_is_right(self) -> bool:
        return life_file.is_right(self.conf, self.shape, self.numbers())


@functools.cache
def contents() -> "tempfile.TemporaryDirectory[str]":
    """A folder for each disk. They are made once for all lives of a process."""
    folder = tempfile.TemporaryDirectory(prefix="hawser-life.")
    os.chmod(folder.name, 0o755)
    for name in life_file.DISKS:
        os.mkdir(folder.name + "/" + name)
        write_file("%s/%s/is-%s-data" % (folder.name, name, name), "")
    lab_disk.make_postgres(folder.name + "/db")
    os.rename(folder.name + "/db/data", folder.name + "/db/main")
    return folder
