# SPDX-License-Identifier: GPL-2.0-or-later
"""The site's cluster.conf: the first version, and whether an edited one still describes the site. No I/O."""
import collections
import xml.etree.ElementTree as ElementTree
from typing import Hashable, Iterable, NamedTuple
from xml.etree.ElementTree import Element

from hawserlab import lab_conf, lab_postgres, lab_qnetd, lab_watchdog
from hawserlab.lab_net import MANAGEMENT, address

from .life_story import Shape


class Workload(NamedTuple):
    """What clients use. It keeps its name whatever the file calls its service."""
    name: str
    address: str
    program: str = ""  # with a program it has a disk too


DB = Workload("db", "10.77.0.201", "postgres")
APP = Workload("app", "10.77.0.202", "life-app")
LVS = Workload("lvs", lab_conf.VIP)
WORKLOADS = {w.name: w for w in (DB, APP, LVS)}

DISKS = ("db", "app", "spare")
DEVICE = "/etc/disks/%s"
MOUNTPOINT = "/var/lib/life/%s"
SPARE_ADDRESSES = ("10.77.0.203", "10.77.0.204")
APP_SCRIPT = "/etc/life/app"
TOOL_SCRIPT = "/etc/life/tool"
LOCAL_SCRIPT = "/etc/life/local"  # n1 lacks it
PG_CONF = MOUNTPOINT % "db" + "/data/postgresql.conf"

# The element that stands for a workload in the file.
SERVERS = {"db": "postgres-8", "app": "script[@file='%s']" % APP_SCRIPT, "lvs": "lvs"}
CHECK = '<action name="status" depth="*" interval="5"/>'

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


def stack(shape: Shape, workload: Workload, options: str, server: str) -> str:
    fs = '<fs name="%s" device="%s" mountpoint="%s" fstype="ext4"%s' % (
        workload.name, DEVICE % workload.name, MOUNTPOINT % workload.name, options)
    rest = '<ip address="%s" sleeptime="0">%s</ip>%s' % (workload.address, CHECK, server)
    return "%s>%s</fs>" % (fs, rest) if shape.nested else "%s/>%s" % (fs, rest)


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
    domains = "".join('<failoverdomain name="%s" ordered="1" nofailback="1">%s</failoverdomain>' % (name, "".join(
        '<failoverdomainnode name="n%d" priority="%d"/>' % (k, rank) for rank, k in enumerate(order, 1)))
        for name, order in [("first", numbers), ("last", numbers[::-1])][:1 + shape.spread])
    quorum = {"two_node": '<cman two_node="1" expected_votes="1"/>', "qnetd": lab_qnetd.QDEVICE}.get(shape.quorum, "")
    db = stack(shape, DB, ' force_unmount="1"', '<postgres-8 name="db" config_file="%s"/>' % PG_CONF)
    if shape.replicated:
        db = '<postgres-8 name="db" config_file="%s"><ip address="%s" sleeptime="0">%s</ip></postgres-8>' % (
            lab_postgres.CONFIG, DB.address, CHECK)
    replication = ' replication="sync"' * shape.replicated
    app = stack(shape, APP, "", '<script name="app" file="%s">%s</script>' % (APP_SCRIPT, CHECK))
    conf = parse(
        f'<cluster name="life" config_version="1">{quorum}<totem token="{shape.token}"/>'
        f'<fence_daemon post_join_delay="{shape.join_delay}"/><clusternodes>{nodes}</clusternodes>'
        f'<fencedevices>{devices}</fencedevices><rm persistent_states="1"><failoverdomains>{domains}</failoverdomains>'
        f'<service name="db" domain="first" recovery="restart"{replication}>{db}</service>'
        f'<service name="app" domain="{"last" if shape.spread else "first"}" recovery="relocate">{app}</service>'
        f'<service name="lvs" domain="first" recovery="relocate"><lvs name="lvs" file="{lab_conf.LVS_CF}"/></service>'
        "</rm></cluster>")
    ElementTree.indent(conf)
    return conf


def service_of(conf: Element, workload: str) -> Element | None:
    return next((s for s in conf.findall("rm/service") if s.find(".//" + SERVERS[workload]) is not None), None)


def things_of(element: Element) -> set[str]:
    """What the kernel shows of the resources in ELEMENT, by the names of life_kernel."""
    things = {"disk " + name for name in DISKS if element.find(".//fs[@device='%s']" % (DEVICE % name)) is not None}
    things |= {"address %s" % ip.get("address") for ip in element.iter("ip")}
    if element.find(".//postgres-8[@config_file='%s']" % lab_postgres.CONFIG) is not None:
        things.add("disk db")
    for name, server in SERVERS.items():
        if element.find(".//" + server) is not None:
            things.add("server " + name if WORKLOADS[name].program else "address " + LVS.address)
    return things


def things_for(workload: str) -> set[str]:
    """All that WORKLOAD needs on one node."""
    found = WORKLOADS[workload]
    return {"address " + found.address} | ({"disk " + workload, "server " + workload} if found.program else set())


def ties_app_to_its_disk(conf: Element) -> bool:
    """Otherwise the file itself allows the application to write while its disk is elsewhere."""
    own = ".//fs[@device='%s'][@mountpoint='%s']" % (DEVICE % "app", MOUNTPOINT % "app")
    return all(service.find(own) is not None for service in conf.findall("rm/service")
               if service.find(".//" + SERVERS["app"]) is not None)


def settings(element: Element) -> frozenset[tuple[str, str]]:
    return frozenset((name, value) for name, value in element.attrib.items()
                     if (name not in HARMLESS or name == "name" and element.tag in NAMED_BY_FACT)
                     and (name, value) != ("votes", "1"))


def is_spare(resource: Element) -> bool:
    """A resource that works on every node, and that no workload needs."""
    found = dict(settings(resource))
    found.pop("fstype", None)
    return found in ({"device": DEVICE % "spare", "mountpoint": MOUNTPOINT % "spare"}, {"file": TOOL_SCRIPT},
                     *({"address": spare} for spare in SPARE_ADDRESSES))


def methods(conf: Element, node: Element) -> list[frozenset[tuple[str, str]]]:
    """The settings of each device that fences NODE, in order."""
    devices = {d.get("name"): settings(d) for d in conf.iter("fencedevice")}
    return [devices.get(use.get("name"), frozenset()) | settings(use) for use in node.findall("fence/method/device")]


def starts_db_before_its_address(service: Element) -> bool:
    """Its own configuration names only localhost, unless it is replicated. The validator warns of this order."""
    children = sorted(service, key=lambda child: {"fs": 0, "ip": 1, "script": 2}.get(child.tag, 3))
    order = [e.tag for child in children for e in child.iter()
             if e.tag == SERVERS["db"] or e.get("address") == DB.address]
    return order[:1] == [SERVERS["db"]]


def facts(conf: Element) -> "collections.Counter[Hashable]":
    """The file without names, order, harmless settings and spare resources."""
    found: list[Hashable] = [(e.tag, settings(e)) for path in ("rm", "rm/service", "rm//failoverdomain")
                             for e in conf.findall(path) if settings(e)]
    for service in conf.findall("rm/service"):
        for resource in (e for e in service.findall(".//*") if e.tag != "action" and not is_spare(e)):
            found.append((resource.tag, settings(resource), frozenset(map(settings, resource.findall("action")))))
        found += [("action", settings(a)) for e in service.iter() if e is service or is_spare(e)
                  for a in e.findall("action")]
        found += ["late address"] * starts_db_before_its_address(service)
        for name, server in SERVERS.items():
            for element in service.findall(".//" + server):
                found.append((name, things_for(name) <= things_of(service), not things_of(element)))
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
