# SPDX-License-Identifier: GPL-2.0-or-later
"""The site's cluster.conf: the first version, and whether an edited one still describes the site. No I/O."""
import collections
import os
import xml.etree.ElementTree as ElementTree
from typing import Hashable, Iterable, NamedTuple
from xml.etree.ElementTree import Element

from hawserlab import lab_conf, lab_postgres, lab_qnetd, lab_watchdog
from hawserlab.lab_net import MANAGEMENT, address

from . import life_spellings
from .life_spellings import address_of, mount_of, workload_of
from .life_story import Shape


class Workload(NamedTuple):
    """What clients use. It keeps its name whatever the file calls its service."""
    name: str
    address: str
    port: int
    program: str = ""


DB = Workload("db", "10.77.0.201", 5432, "postgres")
APP = Workload("app", "10.77.0.202", 8080, "life-app")
LVS = Workload("lvs", lab_conf.VIP, 80)
WEB = Workload("web", "10.77.0.205", 80, "nginx")
PROXY = Workload("proxy", "10.77.0.206", 8000, "haproxy")
WORKLOADS = {w.name: w for w in (DB, APP, LVS, WEB, PROXY)}

DISKS = ("db", "app", "spare")
DEVICE = "/etc/disks/%s"
MOUNTPOINTS = {"db": os.path.dirname(life_spellings.PG_DATA), "app": "/var/lib/life/app",
               "spare": "/var/lib/life/spare"}
SPARE_ADDRESSES = ("10.77.0.203", "10.77.0.204")
TOOL_SCRIPT = "/etc/life/tool"
LOCAL_SCRIPT = "/etc/life/local"  # n1 lacks it

# With any valid value of these, each workload can run and each node can be fenced.
HARMLESS = {"name", "domain", "recovery", "autostart", "priority", "ordered", "nofailback", "options", "force_unmount",
            "force_fsck", "self_fence", "quick_status", "sleeptime", "max_restarts", "restart_expire_time",
            "power_wait", "persistent_states", "maintenance", "log_level"}
NAMED_BY_FACT = ("clusternode", "altname", "action")


def parse(text: str) -> Element:
    """Comments stay: ccs_tool keeps a record in one."""
    return ElementTree.fromstring(text, ElementTree.XMLParser(target=ElementTree.TreeBuilder(insert_comments=True)))


def text_of(conf: Element) -> str:
    return ElementTree.tostring(conf, encoding="unicode") + "\n"


def bmc_device(number: int) -> Element:
    return parse(lab_conf.device("bmc-n%d" % number, number))


def spellings(shape: Shape) -> dict[str, str]:
    """The site's workloads, each with the spelling of its server."""
    found = {"db": "replicated" if shape.replicated else shape.db, "app": "script", "lvs": "native", "web": shape.web,
             "proxy": shape.proxy}
    return {name: spelling for name, spelling in found.items() if spelling != "none"}


def resources(shape: Shape, name: str) -> list[Element]:
    server = life_spellings.server(spellings(shape)[name], name)
    ip = life_spellings.address(shape.addresses, name, WORKLOADS[name].address)
    if name == "lvs":
        return [server]
    if name not in DISKS:
        return [ip, server]
    if name == "db" and shape.replicated:
        server.append(ip)
        return [server]
    disk = life_spellings.disk(shape.disks, name, DEVICE % name, MOUNTPOINTS[name])
    if name == "db" and disk.tag == "fs":
        disk.set("force_unmount", "1")
    if not shape.nested:
        return [disk, ip, server]
    disk.extend([ip, server])
    return [disk]


def first_service(shape: Shape, name: str) -> Element:
    service = Element("service", name=name, domain="last" if shape.spread and name in ("app", "proxy") else "first",
                      recovery="restart" if name in ("db", "proxy") else "relocate")
    if name == "db" and shape.replicated:
        service.set("replication", "sync")
    service.extend(resources(shape, name))
    return service


def first_version(shape: Shape, numbers: Iterable[int]) -> Element:
    """The file for the nodes with these NUMBERS."""
    numbers = list(numbers)
    watchdog = shape.fencing == "watchdog"
    nodes = "".join(
        '<clusternode name="n%d" nodeid="%d">%s<fence><method name="m"><device name="%s"/></method></fence>'
        "</clusternode>" % (k, k, '<altname name="n%d-priv"/>' % k if shape.links == 2 else "",
                            "watchdog" if watchdog else "bmc-n%d" % k) for k in numbers)
    devices = ('<fencedevice name="watchdog" agent="fence_watchdog" device="%s"/>' % lab_watchdog.DEVICE if watchdog
               else "".join(text_of(bmc_device(k)) for k in numbers))
    inside = [k for k in numbers if not shape.is_outside(k)]
    domains = "".join('<failoverdomain name="%s" ordered="1" nofailback="1"%s>%s</failoverdomain>' % (
        name, ' restricted="1"' * bool(shape.outside),
        "".join('<failoverdomainnode name="n%d" priority="%d"/>' % (k, rank) for rank, k in enumerate(order, 1)))
        for name, order in [("first", inside), ("last", inside[::-1])][:1 + shape.spread])
    quorum = {"two_node": '<cman two_node="1" expected_votes="1"/>', "qnetd": lab_qnetd.QDEVICE}.get(shape.quorum, "")
    conf = parse(
        f'<cluster name="life" config_version="1">{quorum}<totem token="{shape.token}"/>'
        f'<fence_daemon post_join_delay="{shape.join_delay}"/><clusternodes>{nodes}</clusternodes>'
        f'<fencedevices>{devices}</fencedevices><rm persistent_states="1"><failoverdomains>{domains}</failoverdomains>'
        "</rm></cluster>")
    conf.findall("rm")[0].extend(first_service(shape, name) for name in spellings(shape))
    ElementTree.indent(conf)
    return conf


def services_of(conf: Element, workload: str) -> list[Element]:
    return [service for service in conf.findall("rm/service") if workload in map(workload_of, service.iter())]


def service_of(conf: Element, workload: str) -> Element | None:
    return next(iter(services_of(conf, workload)), None)


def things_of(element: Element) -> set[str]:
    """What the kernel shows of the resources below ELEMENT, by the names of life_kernel."""
    things = set()
    for resource in element.findall(".//*"):
        things |= {"disk " + name for name in DISKS if mount_of(resource)[0] == DEVICE % name}
        if ip := address_of(resource):
            things.add("address " + ip)
        if name := workload_of(resource):
            things.add("server " + name if WORKLOADS[name].program else "address " + LVS.address)
        if resource.get("config_file") == lab_postgres.CONFIG:
            things.add("disk db")
    return things


def things_for(workload: str) -> set[str]:
    """All that WORKLOAD needs on one node."""
    found = WORKLOADS[workload]
    return {"address " + found.address, *["server " + workload] * bool(found.program),
            *["disk " + workload] * (workload in DISKS)}


def is_on_its_disk(service: Element, workload: str) -> bool:
    """The disk is written before the server, or is an <fs> beside it, which starts first by its type."""
    def is_disk(resource: Element) -> bool:
        return (mount_of(resource) == (DEVICE % workload, MOUNTPOINTS[workload])
                or workload == "db" and resource.get("config_file") == lab_postgres.CONFIG)

    def in_order(parent: Element) -> list[Element]:
        return [e for child in sorted(parent, key=lambda c: c.tag != "fs") for e in (child, *in_order(child))]

    return next(is_disk(e) for e in in_order(service) if is_disk(e) or workload_of(e) == workload)


def ties_to_its_disk(conf: Element, workload: str) -> bool:
    """Otherwise the file itself lets the server write to the node's own disk."""
    return workload not in DISKS or all(is_on_its_disk(service, workload) for service in services_of(conf, workload))


def asks_for(conf: Element, workload: str) -> bool:
    """One service has all that the client needs. Otherwise no tool can know that the client is to be served."""
    found = services_of(conf, workload)
    return len(found) == 1 and things_for(workload) <= things_of(found[0]) and ties_to_its_disk(conf, workload)


def recovers(conf: Element, workload: str) -> bool:
    """The file asks that the service starts by itself, also after a failure."""
    return all("disable" not in service.get("recovery", "") and service.get("autostart") not in ("0", "no")
               for service in services_of(conf, workload))


def allowed_nodes(conf: Element, service: Element) -> frozenset[str | None] | None:
    """None: all nodes."""
    return next((frozenset(node.get("name") for node in domain) for domain in conf.iter("failoverdomain")
                 if domain.get("name") == service.get("domain") and domain.get("restricted") == "1"), None)


def may_run(conf: Element, workload: str, node: str) -> bool:
    return any(node in (allowed_nodes(conf, service) or [node]) for service in services_of(conf, workload))


def corosync_can_reload(old: Element, new: Element) -> bool:
    """It adds and removes nodes and links while it runs. It changes neither a link's address nor a node's id."""
    def links(conf: Element) -> list[tuple[Hashable, str | None]]:
        return [((node.get("nodeid"), number), link.get("name")) for node in conf.iter("clusternode")
                for number, link in enumerate([node, *node.findall("altname")])]

    return all((link == other) == (name == other_name) for link, name in links(old) for other, other_name in links(new))


def settings(element: Element) -> frozenset[tuple[str, str]]:
    return frozenset((name, value) for name, value in element.attrib.items()
                     if (name not in HARMLESS or name == "name" and element.tag in NAMED_BY_FACT)
                     and (name, value) != ("votes", "1"))


def is_spare(resource: Element) -> bool:
    """A resource that works on every node, and that no workload needs."""
    found = dict(settings(resource))
    found.pop("fstype", None)
    device, folder = DEVICE % "spare", MOUNTPOINTS["spare"]
    return found in ({"device": device, "mountpoint": folder}, {"file": TOOL_SCRIPT},
                     {"type": "Filesystem", "device": device, "directory": folder},
                     *({"address": spare} for spare in SPARE_ADDRESSES))


def methods(conf: Element, node: Element) -> list[frozenset[tuple[str, str]]]:
    """The settings of each device that fences NODE, in order."""
    devices = {d.get("name"): settings(d) for d in conf.iter("fencedevice")}
    return [devices.get(use.get("name"), frozenset()) | settings(use) for use in node.findall("fence/method/device")]


def facts(conf: Element) -> "collections.Counter[Hashable]":
    """The file without names, order, harmless settings and spare resources."""
    found: list[Hashable] = [(e.tag, settings(e)) for path in ("rm", "rm/service", "rm//failoverdomain")
                             for e in conf.findall(path) if settings(e)]
    for service in conf.findall("rm/service"):
        for resource in (e for e in service.findall(".//*") if e.tag != "action" and not is_spare(e)):
            found.append((resource.tag, settings(resource), frozenset(map(settings, resource.findall("action")))))
        found += [("action", settings(a)) for e in service.iter() if e is service or is_spare(e)
                  for a in e.findall("action")]
        for element in service.iter():
            if name := workload_of(element):
                # Only in a replicated service does it matter whether the address stands below its server.
                anywhere = set() if service.get("replication") else {"address " + WORKLOADS[name].address}
                found.append((name, asks_for(conf, name), not things_of(element) - anywhere,
                              allowed_nodes(conf, service)))
    for node in conf.iter("clusternode"):
        found.append((settings(node), tuple(map(settings, node.findall("altname"))), tuple(methods(conf, node)),
                      tuple(child.tag for child in node if child.tag != "altname"), len(node.findall("fence/method"))))
    return collections.Counter(found)


def is_right(conf: Element, shape: Shape, numbers: Iterable[int]) -> bool:
    """Under this file each workload can run on each node. Any other file is a mistake, which lasts for one round."""
    return facts(conf) == facts(first_version(shape, numbers))


def fences_another_machine(conf: Element) -> bool:
    """A node's method names another node's BMC. No promise holds then."""
    bmcs = {address(MANAGEMENT, 100 + k): {"n%d" % k, str(k)} for k in range(1, 10)}
    return any(ipaddr in bmcs and not bmcs[ipaddr] & {node.get("name"), node.get("nodeid")}
               for node in conf.iter("clusternode") for ipaddr in (dict(d).get("ipaddr") for d in methods(conf, node)))
