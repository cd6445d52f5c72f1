# SPDX-License-Identifier: GPL-2.0-or-later
"""A site that runs Debian's Pacemaker under systemd, with Hawser installed beside it."""
import contextlib
import os
import tempfile
from collections.abc import Iterator
from typing import Any

from . import lab_disk, lab_pacemaker, lab_postgres
from .lab_bmc import PASSWORD, USER
from .lab_cluster import STAGE
from .lab_conf import VIP
from .lab_lab import Lab
from .lab_pacemaker import pairs
from .lab_state import wait_for

DB_VIP = "10.77.0.201"
SLOW = 300
HEARTBEAT = 'class="ocf" provider="heartbeat" type="%s"'
WORKER = "#!/bin/sh\nwhile sleep 5; do :; done\n"
REPLICATION = "host replication postgres 10.77.0.0/24 trust"
ROLES = ('<op id="db-primary" name="monitor" interval="3s" timeout="120s" role="Promoted"/>'
         '<op id="db-promote" name="promote" interval="0s" timeout="120s"/>'
         '<op id="db-demote" name="demote" interval="0s" timeout="120s"/>'
         '<op id="db-notify" name="notify" interval="0s" timeout="120s"/>')
DATABASE = """<clone id="db-clone">%s%s</clone>%s"""
DATABASE_RULES = """<constraints>
<rsc_colocation id="db-ip-with-db" rsc="db-ip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="db-then-ip" first="db-clone" first-action="promote" then="db-ip" symmetrical="false"/>
<rsc_order id="demote-then-ip" first="db-clone" first-action="demote" then="db-ip" then-action="stop"
 symmetrical="false"/>
</constraints>"""
# crm_attribute of Pacemaker 2.1.5 misreads "-p -v -INFINITY", so Debian 12's pgsql cannot start without this.
PROMOTION_SCORES = """f=/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs
sed 's/crm_attribute -p /crm_attribute --promotion=$OCF_RESOURCE_INSTANCE /' $f >/run/shellfuncs
mount --bind /run/shellfuncs $f"""


def sh(node: Any, command: str, text: str | None = None) -> str:
    return str(node.run("sh", "-ec", command, text=text, timeout=SLOW, check=True).out.strip())


def primitive(name: str, agent: str, values: dict[str, str], interval_s: int = 10, more: str = "") -> str:
    operations = "".join(f'<op id="{name}-{op}" name="{op}" interval="{every}s" timeout="120s"/>'
                         for op, every in (("start", 0), ("stop", 0), ("monitor", interval_s)))
    return (f'<primitive id="{name}" {agent}>{pairs("instance_attributes", name, values)}'
            f"<operations>{operations}{more}</operations></primitive>")


def address(name: str, ip: str) -> str:
    return primitive(name, HEARTBEAT % "IPaddr2", {"ip": ip, "cidr_netmask": "24"})


def configure(lab: Any, sections: str) -> None:
    sh(lab.nodes[0], "cibadmin --modify --xml-pipe", f"<configuration>{sections}</configuration>")


def placement(lab: Any) -> dict[str, list[str]]:
    """The nodes of each resource once Pacemaker is at rest; "*" marks a promoted one."""
    def look() -> list[Any]:
        status = lab_pacemaker.idle_status(lab.nodes[0])
        return [] if status is None else [status]
    found: dict[str, list[str]] = {}
    sh(lab.nodes[0], "crm_resource --wait")
    for resource in wait_for(look, "Pacemaker to be idle", SLOW, 1)[0].iter("resource"):
        for node in resource.iter("node"):
            found.setdefault(resource.attrib["id"], []).append(
                node.attrib["name"] + "*" * (resource.get("role") == "Promoted"))
    return {name: sorted(nodes) for name, nodes in found.items() if not name.startswith("bmc-")}


@contextlib.contextmanager
def site(count: int) -> Iterator[Any]:
    """Runs the group "web" of a disk, an address and nginx, and a cloned "worker" that its agent knows by name."""
    lab_pacemaker.unpack()
    with tempfile.TemporaryDirectory() as folder:
        os.mkdir(folder + "/disk")
        with open(folder + "/disk/index.html", "w", encoding="ascii") as page:
            page.write("shop")
        with lab_disk.disk(folder + "/disk") as device, \
                Lab(count, stage=STAGE, show=[lab_pacemaker.ROOT], systemd=True) as lab:
            lab.add_client()
            lab_pacemaker.install_units(lab)
            for node in lab.nodes:
                node.write("/etc/worker", WORKER, 0o755)
            lab.boot()
            wait_for(lambda: lab_pacemaker.idle_status(lab.nodes[0]) is not None, "Pacemaker's leader", SLOW, 2)
            # The nodes share one machine, so its load must not throttle each of them.
            sh(lab.nodes[0], "crm_attribute -n load-threshold -v 10000%")
            devices = "".join(primitive("bmc-" + node.name, 'class="stonith" type="fence_ipmilan"', {
                "ip": node.bmc.address, "username": USER, "password": PASSWORD, "lanplus": "1",
                "pcmk_host_list": node.name}, 600) for node in lab.nodes)
            disk = primitive("pages", HEARTBEAT % "Filesystem", {"device": device, "directory": "/var/www/html",
                                                                 "fstype": "ext4"})
            server = primitive("nginx", 'class="systemd" type="nginx"', {})
            worker = primitive("worker", HEARTBEAT % "anything", {"binfile": "/etc/worker", "workdir": "/"})
            configure(lab, f'<resources>{devices}<group id="web">{disk}{address("web-ip", VIP)}{server}</group>'
                      f'<clone id="workers">{worker}</clone></resources><rsc_defaults>'
                      f'{pairs("meta_attributes", "all", {"resource-stickiness": "100"})}</rsc_defaults>')
            wait_for(lambda: len(placement(lab)) == 4, "Pacemaker to start its resources", SLOW, 1)
            yield lab


def install_copies(lab: Any, agent: str) -> None:
    """As the guides of both agents do it. All copies end up stopped, and the first is the former primary."""
    first, cluster = lab.nodes[0], " ".join(lab_postgres.CLUSTER.split("/"))
    folder = os.path.dirname(lab_postgres.CONFIG)
    for node in lab.nodes:
        lab_postgres.create(node)
        sh(node, f"cd {folder}; echo manual >start.conf; echo '{REPLICATION}' >>pg_hba.conf; cat >>postgresql.conf",
           "listen_addresses = '*'\nwal_keep_size = 256MB\n"
           + "synchronous_standby_names = '*'\n" * (agent == "pgsqlms"))
    sh(first, f"pg_ctlcluster {cluster} start")
    lab_postgres.query(first, "SET synchronous_commit = local; " + lab_postgres.SCHEMA)
    for node in lab.nodes[1:]:
        sh(node, f"rm -r {lab_postgres.DATA}; setpriv --reuid=postgres --regid=postgres --clear-groups "
           f"pg_basebackup -h {first.name} -U postgres -c fast -N -D {lab_postgres.DATA}; "
           f"install -o postgres /dev/null {lab_postgres.DATA}/standby.signal; "
           f"pg_ctlcluster {cluster} start; pg_ctlcluster {cluster} stop")
    sh(first, f"pg_ctlcluster {cluster} stop")
    for node in lab.nodes if agent == "pgsqlms" else ():
        sh(node, f"cat >>{lab_postgres.DATA}/postgresql.auto.conf",
           f"primary_conninfo = 'host={DB_VIP} user=postgres application_name={node.name}'\n")
        sh(node, f"sed -i '1ihost replication postgres {DB_VIP}/32 reject\\n"
           f"host replication postgres {node.address()}/32 reject' {folder}/pg_hba.conf")


def add_database(lab: Any, agent: str) -> None:
    """A promotable PostgreSQL with synchronous commits, under the agent pgsql or pgsqlms."""
    install_copies(lab, agent)
    if agent == "pgsql":
        for node in lab.nodes:
            sh(node, PROMOTION_SCORES)
        values = {"pgctl": lab_postgres.BIN + "/pg_ctl", "psql": lab_postgres.BIN + "/psql",
                  "pgdata": lab_postgres.DATA, "config": lab_postgres.CONFIG, "rep_mode": "sync",
                  "master_ip": DB_VIP, "xlog_check_count": "1",
                  "node_list": " ".join(node.name for node in lab.nodes), "tmpdir": "/var/lib/postgresql/tmp",
                  "socketdir": "/run/postgresql"}
    else:
        values = {"bindir": lab_postgres.BIN, "pgdata": os.path.dirname(lab_postgres.CONFIG),
                  "datadir": lab_postgres.DATA, "pghost": "/var/run/postgresql"}
    meta = pairs("meta_attributes", "db-clone", {"promotable": "true", "notify": "true"})
    copies = DATABASE % (meta, primitive("db", HEARTBEAT % agent, values, 4, ROLES), address("db-ip", DB_VIP))
    configure(lab, f"<resources>{copies}</resources>{DATABASE_RULES}")
    wait_streaming(lab)


def wait_streaming(lab: Any) -> Any:
    """Until Pacemaker has a primary with a synchronous standby, from which all others stream. Returns the primary."""
    def primary() -> Any:
        node = next((lab.node(name[:-1]) for name in placement(lab).get("db", []) if name.endswith("*")), None)
        states = lab_postgres.query(node, "SELECT sync_state FROM pg_stat_replication").split() if node else []
        return len(states) == len(lab.nodes) - 1 and "sync" in states and node
    return wait_for(primary, lambda: "a primary with its standbys:\n" + sh(lab.nodes[0], "crm_mon -1Af"), SLOW, 2)
