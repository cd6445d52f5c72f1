# SPDX-License-Identifier: GPL-2.0-or-later
"""Patroni on n1 and n2 of a lab, for comparison. etcd runs on n3 and never fails, which is Patroni's best case."""
import json
from typing import Any

from .lab_postgres import BIN, CLIENTS, SCHEMA, SLOW, query
from .lab_state import wait_for

PACKAGES = "patroni etcd-server python3-etcd"
# The minimums of Patroni's manual.
TIGHTEST = {"ttl": 20, "loop_wait": 1, "retry_timeout": 3, "synchronous_mode": True}
ETCD = """#!/bin/sh
exec etcd --data-dir /var/lib/lab-etcd --listen-client-urls http://{0}:2379 --advertise-client-urls http://{0}:2379
"""
PATRONI = """#!/bin/sh
install -d -o postgres /run/postgresql
exec runuser -u postgres -- patroni /etc/patroni.yml
"""


def settings(node: Any, etcd: Any, dcs: dict[str, Any], watchdogs: str) -> dict[str, Any]:
    def at(port: int) -> dict[str, str]:
        return dict.fromkeys(("listen", "connect_address"), "%s:%d" % (node.address(), port))
    watchdog = {"mode": "required", "driver": "testing", "device": watchdogs + "/" + node.name}
    return {
        "scope": "db", "name": node.name, "watchdog": watchdog if watchdogs else {"mode": "off"}, "restapi": at(8008),
        "etcd3": {"host": etcd.address() + ":2379"},
        "bootstrap": {"dcs": {"postgresql": {"use_pg_rewind": True}, **dcs}},
        "postgresql": {
            **at(5432), "bin_dir": BIN, "data_dir": "/var/lib/postgresql/patroni", "pgpass": "/tmp/pgpass",
            "parameters": {"shared_buffers": "16MB"}, "basebackup": {"checkpoint": "fast"},
            "pg_hba": ["local all all peer", CLIENTS, "host all,replication all 10.77.0.0/24 trust"],
            "authentication": {"superuser": {"username": "postgres"},
                               "replication": {"username": "copy", "password": "copy"}}}}


def ask(lab: Any, path: str, *more: str) -> str:
    url = "http://%s:8008/%s" % (lab.nodes[0].address(), path)
    return str(lab.nodes[2].run("curl", "-sf", "-m", "60", "--noproxy", "*", *more, url, timeout=SLOW).out)


def redundant_primary(lab: Any) -> Any:
    """The primary, if it has a synchronous standby."""
    members = json.loads(ask(lab, "cluster") or "{}").get("members", [])
    roles = {m["role"]: m["name"] for m in members if m["state"] in ("running", "streaming")}
    return set(roles) == {"leader", "sync_standby"} and lab.node(roles["leader"])


def wait_redundant(lab: Any) -> Any:
    """Waits for a synchronous standby, and returns the primary."""
    return wait_for(lambda: redundant_primary(lab),
                    lambda: "Patroni's synchronous standby:\n" + lab.nodes[0].log("boot.log")[-1000:],
                    timeout=SLOW, every=0.5)


def start(lab: Any, dcs: dict[str, Any] | None = None, watchdogs: str = "") -> None:
    """DCS replaces the tightest settings. WATCHDOGS is a folder with a FIFO for each node's watchdog."""
    *servers, etcd = lab.nodes
    etcd.write("/etc/rc.local", ETCD.format(etcd.address()), 0o755)
    for node in servers:
        node.write("/etc/patroni.yml", json.dumps(settings(node, etcd, dcs or TIGHTEST, watchdogs)))
        node.write("/etc/rc.local", PATRONI, 0o755)
    lab.boot()
    query(wait_redundant(lab), SCHEMA)


def switch_over(old: Any, new: Any) -> None:
    ask(old.lab, "switchover", "-d", json.dumps({"leader": old.name, "candidate": new.name}))
