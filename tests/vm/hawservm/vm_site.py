# SPDX-License-Identifier: GPL-2.0-or-later
"""Light machines as a cluster whose fence agent really asks QEMU for a guest's state, and really ends the guest."""
import pathlib
import time
from typing import Callable, Sequence

from . import vm_light
from .vm_machine import Machine

CONF = """<cluster name="shop" config_version="1"><totem token="%d" seqno_unchanged_const="2" join="500"/>
<fence_daemon post_join_delay="40"/>%s<clusternodes>%s</clusternodes><fencedevices>%s</fencedevices>
<rm preflight_interval="0"><service name="w"><script name="w" file="/run/service"/></service></rm></cluster>
"""
NODE = """<clusternode name="{0}" nodeid="{1}"><fence><method name="1"><device name="d"{2}/></method></fence>
</clusternode>"""
# The name makes it an agent for machines, with the action "status".
HYPERVISOR = '<fencedevice name="d" agent="/run/fence_virsh" ipaddr="host" login="root"/>'
AGENT = """#!/bin/sh
while IFS== read key value; do case $key in action) action=$value ;; port) port=$value ;; esac; done
job=%s/$port.$action.$(hostname | tr . -)-$$
echo >$job.ask || exit 1
until [ -s $job.done ]; do sleep 0.2; done
read code <$job.done; rm $job.done; exit $code
"""
SERVICE = """#!/bin/sh
case $1 in
start) touch /run/w; hostname >>%s/starts ;;
stop) rm -f /run/w ;;
status) [ -e /run/w ] ;;
esac
"""
PATH = "PATH=%s:$PATH\n" % vm_light.SBIN
JOIN = vm_light.JOIN.split("until", maxsplit=1)[0]


class Site:
    """The machines share FOLDER. The hypervisor works only inside of wait(), and switches nothing on."""

    def __init__(self, nodes: Sequence[Machine], folder: pathlib.Path, token_ms: int, *, device: str = HYPERVISOR,
                 more: str = "") -> None:
        self.nodes, self.folder = list(nodes), folder
        self.switched_off: list[str] = []
        listed = (NODE.format(n.address, n.number, ' port="%s"' % n.name * (device == HYPERVISOR)) for n in nodes)
        self.conf = CONF % (token_ms, more, "".join(listed), device)
        (folder / "starts").write_text("")

    def begin_join(self, node: Machine, then: str) -> int:
        node.write("/run/service", SERVICE % self.folder, 0o755)
        node.write("/run/fence_virsh", AGENT % self.folder, 0o755)
        node.write("/etc/cluster/cluster.conf", self.conf)
        logs = self.folder / ("log-" + node.name)
        logs.mkdir(exist_ok=True)
        return node.begin("hostname %s; mkdir -p /var/log/cluster; mount --bind %s /var/log/cluster%s%s"
                          % (node.address, logs, JOIN, then))

    def join(self, nodes: Sequence[Machine], then: str) -> None:
        for node, job in [(node, self.begin_join(node, then)) for node in nodes]:
            self.finish(node, job)

    def finish(self, node: Machine, job: int) -> str:
        self.wait(lambda: node.result(job, 0.05).code != 124, "a script on " + node.name)
        result = node.result(job)
        assert result.code == 0, result
        return result.out

    def sh(self, node: Machine, script: str) -> str:
        return self.finish(node, node.begin(PATH + script))

    def starts(self) -> list[Machine]:
        """The machines on which the service has started, in order."""
        by_address = {node.address: node for node in self.nodes}
        return [by_address[address] for address in (self.folder / "starts").read_text().split()]

    def wait(self, condition: Callable[[], object], what: str, limit: float = 600) -> None:
        end = time.monotonic() + limit
        while not condition():
            assert time.monotonic() < end, "waited in vain for %s; the logs are in %s" % (what, self.folder)
            for job in [path for path in self.folder.glob("*.ask") if path.stat().st_size]:
                job.unlink()
                job.with_suffix(".done").write_text("%d\n" % self._obey(*job.name.split(".")[:2]))
            time.sleep(0.05)

    def _obey(self, name: str, action: str) -> int:
        """Like fence_virsh, it reports a guest that has crashed as off."""
        node = next(n for n in self.nodes if n.name == name)
        if action == "status":
            return 0 if node.is_on() and "guest-panicked" not in str(node.qmp("query-status")) else 2
        if action == "off":
            self.switched_off.append(name)
            node.kill()
        return 0
