# SPDX-License-Identifier: GPL-2.0-or-later
"""The ways to write one disk, address or server in cluster.conf. No I/O."""
from xml.etree.ElementTree import Element

from hawserlab import lab_conf, lab_postgres

PG_CLUSTER = lab_postgres.VERSION + "/main"
PG_CONF = "/etc/postgresql/%s/postgresql.conf" % PG_CLUSTER
PG_DATA = "/var/lib/postgresql/" + PG_CLUSTER
PG_UNIT = "postgresql@%s-main.service" % lab_postgres.VERSION
PG_SCRIPT = "/etc/life/postgresql"
APP_SCRIPT = "/etc/life/app"
NGINX_CONF = "/etc/nginx/nginx.conf"
HAPROXY_CONF = "/etc/haproxy/haproxy.cfg"

# Each spelling is a tag with attributes. The first attribute identifies the server.
SERVERS: dict[str, dict[str, tuple[str, dict[str, str]]]] = {
    "db": {"native": ("postgres-8", {"config_file": PG_CONF}),
           "replicated": ("postgres-8", {"config_file": lab_postgres.CONFIG}),
           "systemd": ("systemd", {"unit": PG_UNIT}),
           "ocf": ("ocf", {"pgdata": PG_DATA, "type": "pgsql", "config": PG_CONF, "socketdir": "/var/run/postgresql",
                           "pgctl": lab_postgres.BIN + "/pg_ctl", "psql": lab_postgres.BIN + "/psql"}),
           "script": ("script", {"file": PG_SCRIPT})},
    "web": {"native": ("nginx", {"config_file": NGINX_CONF}),
            "systemd": ("systemd", {"unit": "nginx.service"}),
            "ocf": ("ocf", {"configfile": NGINX_CONF, "type": "nginx", "httpd": "/usr/sbin/nginx"}),
            "script": ("script", {"file": "/etc/init.d/nginx"})},
    "proxy": {"systemd": ("systemd", {"unit": "haproxy.service"}),
              "ocf": ("ocf", {"cmdline_options": "-db -f " + HAPROXY_CONF, "type": "anything",
                              "binfile": "/usr/sbin/haproxy", "pidfile": "/run/life-haproxy.pid"}),
              "script": ("script", {"file": "/etc/init.d/haproxy"})},
    "app": {"script": ("script", {"file": APP_SCRIPT})},
    "lvs": {"native": ("lvs", {"file": lab_conf.LVS_CF})}}


def checked(resource: Element, seconds: int) -> Element:
    resource.append(Element("action", name="status", depth="*", interval=str(seconds)))
    return resource


def disk(spelling: str, name: str, device: str, mountpoint: str) -> Element:
    if spelling == "ocf":
        return Element("ocf", name=name + "-disk", type="Filesystem", device=device, directory=mountpoint,
                       fstype="ext4")
    return Element("fs", name=name, device=device, mountpoint=mountpoint, fstype="ext4")


def address(spelling: str, name: str, ip: str) -> Element:
    if spelling == "ocf":
        return checked(Element("ocf", name=name + "-address", type="IPaddr2", ip=ip, cidr_netmask="24"), 10)
    return checked(Element("ip", address=ip, sleeptime="0"), 5)


def server(spelling: str, workload: str) -> Element:
    """A native type keeps its default checks, since rgmanager watches its process."""
    tag, attributes = SERVERS[workload][spelling]
    resource = Element(tag, {"name": workload, **attributes})
    return resource if spelling in ("native", "replicated") else checked(resource, 5 if workload == "app" else 10)


def mount_of(resource: Element) -> tuple[str | None, str | None]:
    """The device and the mount point."""
    return resource.get("device"), resource.get("directory" if resource.tag == "ocf" else "mountpoint")


def address_of(resource: Element) -> str | None:
    return resource.get("ip" if resource.tag == "ocf" else "address")


def workload_of(resource: Element) -> str | None:
    """The workload whose server RESOURCE is."""
    return next((workload for workload, spellings in SERVERS.items() for tag, attributes in spellings.values()
                 if resource.tag == tag and next(iter(attributes.items())) in resource.items()), None)
