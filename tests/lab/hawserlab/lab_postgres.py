# SPDX-License-Identifier: GPL-2.0-or-later
"""A replicated PostgreSQL service on lab nodes, set up as the guide says, and a client that writes to it."""
import collections
import concurrent.futures
import glob
import json
import os
import subprocess
import sys
import time
from typing import Any, Sequence

from . import lab_cluster
from .lab_conf import VIP, cluster_conf, raise_version
from .lab_state import LabError, in_cgroup, in_netns, read_file, wait_for

VERSION = max((path.split("/")[4] for path in glob.glob("/usr/lib/postgresql/*/bin/postgres")), key=float, default="")
BIN = "/usr/lib/postgresql/%s/bin" % VERSION
# The prefix of a later PostgreSQL for a major upgrade. Without it, pg_upgrade goes to the same version.
NEXT = os.environ.get("HAWSER_NEXT_POSTGRES", os.path.dirname(BIN))
CLUSTER = VERSION + "/hawser"
CONFIG = "/etc/postgresql/%s/postgresql.conf" % CLUSTER
DATA = "/var/lib/postgresql/" + CLUSTER
SERVICE = "service:db"
PASSWORD = "it's a:\\ $(secret) %s"
SCHEMA = "CREATE ROLE app LOGIN; CREATE TABLE written (id bigint); GRANT ALL ON written TO app"
CLIENTS = "host postgres app 10.77.0.0/24 trust"
SLOW = 120

Ack = collections.namedtuple("Ack", "row begin end")


def psql(statement: str) -> list[str]:
    return ["setpriv", "--reuid=postgres", BIN + "/psql", "-XqAt", "-c", statement]


def query(node: Any, statement: str, port: int = 5432) -> str:
    return str(node.run(*psql(statement), "-p", str(port), timeout=SLOW, check=True).out.strip())


def prepare(node: Any, role: str) -> None:
    others = [other.name for other in node.lab.nodes if other is not node]
    node.run("hawser-postgres", "--cluster", CLUSTER, role, *others, text=PASSWORD + "\n", timeout=SLOW, check=True)


def create(node: Any) -> None:
    """A new database, as Debian's package makes one."""
    node.run("pg_createcluster", "-p", "5432", "-o", "shared_buffers=16MB", *CLUSTER.split("/"), "--", "--no-sync",
             timeout=SLOW, check=True)
    node.run("sh", "-c", 'echo "$0" >>"$1"/pg_hba.conf', CLIENTS, os.path.dirname(CONFIG), check=True)


def add_next_version(node: Any) -> str:
    """Installs NEXT until the node's next boot, and returns its version."""
    version = str(node.run(NEXT + "/bin/postgres", "-V", check=True).out.split()[2].split(".")[0])
    if version != VERSION:
        node.run("sh", "-ec", f"""mkdir /run/upper /run/work; d=/usr/lib/postgresql
            mount -t overlay -o lowerdir=$d,upperdir=/run/upper,workdir=/run/work next $d
            ln -sfn {NEXT} $d/{version}""", check=True)
    return version


def install(nodes: Sequence[Any]) -> None:
    """The first node gets the table, and the others are prepared as standbys."""
    def one(node: Any) -> None:
        create(node)
        if node is nodes[0]:
            node.run("pg_ctlcluster", *CLUSTER.split("/"), "start", timeout=SLOW, check=True)
            query(node, SCHEMA)
        prepare(node, "primary" if node is nodes[0] else "standby")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(one, nodes))


def make(count: int = 2, token: int = 1000, **options: Any) -> Any:
    """A cluster without services, switched off."""
    pair = '<cman two_node="1" expected_votes="1"/>' if count == 2 else ""
    conf = cluster_conf(count, rm="", cman=pair, token=token, post_join_delay=30)
    return lab_cluster.make(count, conf, clients=1, **options)


def start(cluster: Any, mode: str = "sync", more: str = "", released: bool = False) -> None:
    """Boots, and adds the service and MORE. n1 is the primary; a RELEASED installation must be told so."""
    first = cluster.lab.nodes[0]
    cluster.start()
    install(cluster.lab.nodes)
    service = ('<service name="db" domain="routers" replication="%s"><postgresql name="main" config_file="%s">'
               '<ip address="%s/24" sleeptime="0"/></postgresql></service>' % (mode, CONFIG, VIP))
    first.write("/etc/cluster/new.conf", raise_version(cluster.conf).replace("</rm>", service + more + "</rm>"))
    first.run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=SLOW, check=True)
    first.run("clusvcadm", "-e", "db", *["-m", first.name, "--accept-loss"] * released, timeout=SLOW, check=True)
    wait_redundant(cluster)


def copies(cluster: Any) -> dict[str, Any]:
    """What clustat says of each running copy, by node name."""
    services = json.loads(cluster.said(None, "clustat", "--json") or "{}").get("services", [])
    return {service["owner"]: service["replica"] for service in services if "replica" in service}


def wait_redundant(cluster: Any) -> Any:
    """Waits until all other nodes stream from the primary and are in sync. Returns the primary."""
    def primary() -> Any:
        standbys = [copy for copy in copies(cluster).values() if copy["in_sync"] and "lag_bytes" in copy]
        return len(standbys) == len(cluster.lab.nodes) - 1 and cluster.owner(SERVICE)
    return wait_for(primary, lambda: "standbys in sync:\n" + cluster.report(), SLOW, 0.5)


class Writer:
    """Runs lab_writer.py on the lab's client."""

    def __init__(self, lab: Any, hosts: Sequence[str] = (VIP,), pace_s: float = 0) -> None:
        self.path = lab.folder + "/acknowledged"
        argv = ["env", "WRITER_PACE_S=%g" % pace_s, sys.executable, os.path.dirname(__file__) + "/lab_writer.py",
                *hosts]
        with open(self.path, "ab") as out:
            self.process = subprocess.Popen(in_cgroup(lab.helper_cgroup, in_netns(lab.clients[0].ns, argv)),
                                            stdin=subprocess.DEVNULL, stdout=out)

    def __enter__(self) -> "Writer":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def acks(self) -> list[Ack]:
        if self.process.poll() is not None:
            raise LabError("the writing client has ended (exit %d)" % self.process.returncode)
        lines = (line.split() for line in read_file(self.path).split("\n")[:-1])
        return [Ack(int(row), float(begin), float(end)) for row, begin, end in lines]

    def first_after(self, when: float) -> float:
        """When the first write that began after WHEN was acknowledged."""
        return float(min(wait_for(lambda: [ack.end for ack in self.acks() if ack.begin > when],
                                  "an acknowledged write", timeout=SLOW, every=0.25)))

    def longest_pause(self, since: float) -> float:
        """The longest time without an acknowledgement, from SINCE until writes work again."""
        self.first_after(time.time())
        ends = sorted(ack.end for ack in self.acks())
        return float(max(later - earlier for earlier, later in zip(ends, ends[1:]) if later > since))

    def verify(self, primary: Any) -> int:
        """Fails unless PRIMARY has each acknowledged row. Returns their number."""
        rows = {ack.row for ack in self.acks()}
        lost = rows - set(map(int, query(primary, "SELECT id FROM written").split()))
        if lost:
            raise LabError("%s lacks %d of %d acknowledged rows" % (primary.name, len(lost), len(rows)))
        return len(rows)
