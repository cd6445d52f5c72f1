# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's PostgreSQL, nginx and HAProxy on a node's disk, with the units and generators of their packages."""
import os
import shutil
from typing import Any, NamedTuple

from hawserlab import LabError, lab_disk, lab_systemd

from . import life_file
from .life_spellings import HAPROXY_CONF, NGINX_CONF, PG_CLUSTER, PG_CONF, PG_DATA, PG_SCRIPT, PG_UNIT
from .life_story import Shape


class Package(NamedTuple):
    name: str  # apt enables the unit of this name
    unit: str  # the unit that runs the server
    config: str
    logrotate: str


PACKAGES = {"db": Package("postgresql", PG_UNIT, PG_CONF, "/etc/logrotate.d/postgresql-common"),
            "web": Package("nginx", "nginx.service", NGINX_CONF, "/etc/logrotate.d/nginx"),
            "proxy": Package("haproxy", "haproxy.service", HAPROXY_CONF, "/etc/logrotate.d/haproxy")}
GENERATORS = "/lib/systemd/system-generators/"
OVERRIDE = "[Service]\nRestart=always\nRestartSec=5\n"
FRONTEND = """
frontend life
    maxconn 100
    bind :%d
    http-request return status 200 content-type text/plain string haproxy
""" % life_file.PROXY.port
PG_FOLDER = os.path.dirname(PG_CONF)
PG_SETTINGS = f"""data_directory = '{PG_DATA}'
hba_file = '{PG_FOLDER}/pg_hba.conf'
ident_file = '{PG_FOLDER}/pg_ident.conf'
external_pid_file = '/var/run/postgresql/{PG_CLUSTER.replace("/", "-")}.pid'
unix_socket_directories = '/var/run/postgresql'
port = 5432
cluster_name = '{PG_CLUSTER}'
include_dir = 'conf.d'
shared_buffers = 8MB
max_wal_size = 64MB
min_wal_size = 32MB
"""
PG_ACCESS = "local all all peer\nhost all,replication all 10.77.0.0/24 trust\n"
# Debian's own init script reports the state of postgresql.service, which is active without any server.
PG_WRAPPER = f"""#!/bin/sh
control="pg_ctlcluster --skip-systemctl-redirect {PG_CLUSTER}"
case $1 in
start) $control status || $control start ;;
stop) ! $control status || $control stop ;;
status) $control status ;;
esac
"""


def used(shape: Shape) -> dict[str, Package]:
    """By workload. hawser-postgres sets up a replicated database, and takes it from its unit."""
    return {name: package for name, package in PACKAGES.items()
            if life_file.spellings(shape).get(name, "replicated") != "replicated"}


def install_postgresql(node: Any, shape: Shape, data: str) -> None:
    """The node's own data folder stays below the mount point, as after a copy of it to the shared disk."""
    for folder in ("/etc/postgresql", "/var/lib/postgresql"):
        lab_systemd.make_opaque(node.path(folder))
    listen = "" if shape.db == "native" else "listen_addresses = '*'\n"
    for name, text in (("postgresql", PG_SETTINGS + listen), ("pg_hba", PG_ACCESS), ("pg_ident", ""),
                       ("start", "auto\n")):
        node.write("%s/%s.conf" % (PG_FOLDER, name), text)
    os.mkdir(node.path(PG_FOLDER + "/conf.d"))
    node.write(PG_SCRIPT, PG_WRAPPER, 0o755)
    os.makedirs(node.path(os.path.dirname(PG_DATA)))
    lab_disk.run("cp", "-a", "--sparse=always", data, node.path(PG_DATA))
    lab_disk.run("chown", "-R", "postgres:", node.path("/etc/postgresql"))
    shutil.chown(node.path("/var/lib/postgresql"), "postgres", "postgres")
    lab_systemd.add_generator(node, GENERATORS + "postgresql-generator")


def install(node: Any, shape: Shape, data: str) -> None:
    """The node is off. DATA is a data folder of PostgreSQL."""
    packages = used(shape)
    for package in packages.values():
        if not os.path.exists("%s/%s.service" % (lab_systemd.UNITS, package.name)):
            raise LabError("%s is not installed: apt-get install %s" % (package.name, package.name))
        if shape.enabled or shape.is_outside(node.number):
            lab_systemd.enable(node, package.name + ".service")
        if shape.override:
            lab_systemd.drop_in(node, package.unit, "override", OVERRIDE)
    if "db" in packages:
        install_postgresql(node, shape, data)
    if "web" in packages:
        node.write("/var/www/html/index.html", "nginx\n")
    if "proxy" in packages:
        with open(HAPROXY_CONF, encoding="utf-8") as f:
            node.write(HAPROXY_CONF, f.read() + FRONTEND)
    node.write("/etc/fstab", "")
    if shape.fstab:
        lab_systemd.add_generator(node, GENERATORS + "systemd-fstab-generator")


def fstab(disks: list[str]) -> str:
    return "".join("%s %s ext4 noauto 0 0\n" % (life_file.DEVICE % name, life_file.MOUNTPOINTS[name]) for name in disks)
