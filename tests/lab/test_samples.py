# SPDX-License-Identifier: GPL-2.0-or-later
"""Each sample of conf/samples on Debian's programs. Every machine crashes in turn while clients write, and nothing that
was acknowledged is lost. Only names, addresses, disk labels and the token differ from the sample."""
import contextlib
import glob
import itertools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import xml.etree.ElementTree as ElementTree

import pytest
from hawserlab import lab_cluster, lab_conf, lab_disk, wait_for
from hawserlab.lab_disk import run
from hawserlab.lab_lab import TOP
from hawserlab.lab_net import INSIDE
from hawserlab.lab_state import in_cgroup, in_netns
from hawserlab.lab_traffic import INSIDE_ROUTER

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "lvsd")
RELEASE = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
# The nodes of the lab share one kernel, so they cannot each mount a GFS2.
SAMPLES = sorted(os.path.basename(p) for p in glob.glob(TOP + "/conf/samples/*.conf")
                 if "<clusterfs " not in pathlib.Path(p).read_text("utf-8"))

# Type -> the account that owns the data, and the program's configuration.
SERVERS = {
    "nginx": ("www-data", """user www-data;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {{ }}
http {{ access_log off; server {{ listen 80; root {mount}/data; dav_methods PUT; autoindex on; }} }}
"""),
    "apache": ("www-data", "".join("LoadModule %s_module /usr/lib/apache2/modules/mod_%s.so\n" % (m, m)
                                   for m in ("mpm_prefork", "authz_core", "dav", "dav_fs", "status")) + """
ServerName web
Listen 80
User www-data
Group www-data
PidFile /run/apache2.pid
ErrorLog /var/log/apache2/error.log
DocumentRoot {mount}/data
DavLockDB {mount}/data/.locks
<Directory {mount}/data>
Dav On
</Directory>
<Location /server-status>
SetHandler server-status
Dav Off
</Location>
"""),
    "samba": ("nobody", "[global]\nmap to guest = bad user\n[shop]\npath = {mount}/data\nguest ok = 1\nwritable = 1\n"),
    "openldap": ("openldap", """include /etc/ldap/schema/core.schema
pidfile /run/slapd/slapd.pid
moduleload /usr/lib/ldap/back_mdb
database mdb
suffix "o=shop"
rootdn "o=shop"
rootpw app
directory {mount}/data
"""),
    "postgresql": ("postgres", "data_directory = '{mount}/data'\nhba_file = '{mount}/data/pg_hba.conf'\n"
                   "listen_addresses = '*'\nshared_buffers = 8MB\n"),
}
# Type -> shell commands of a client: write order {n}, and list all orders.
CURL, LDAP = "curl -fsS --noproxy '*' -m 3", "-x -H ldap://{ip} -D o=shop -w app"
SQL = "mariadb --no-defaults -h {ip} -uapp -papp -BN -e"
PUT = CURL + " -X PUT -d sold http://{ip}/order{n}"
CLIENTS = {
    "nginx": (PUT, CURL + " http://{ip}/"),
    "apache": (PUT, CURL + " -X PROPFIND -H 'Depth: 1' http://{ip}/"),
    "samba": ("smbclient -N //{ip}/shop -c 'put /etc/debian_version order{n}'", "smbclient -N //{ip}/shop -c ls"),
    "openldap": (r"printf 'dn: o=order{n},o=shop\nobjectClass: organization\n' | ldapadd " + LDAP,
                 "ldapsearch -b o=shop " + LDAP),
    "mysql": (SQL + " 'INSERT INTO shop.sold VALUES ({n})'", SQL + " 'SELECT CONCAT(\"order\", n) FROM shop.sold'"),
    "postgresql": (PUT.replace("{ip}", lab_conf.VIP), "%s %sorders" % (CURL, lab_conf.URL)),
}
# The middle tier, behind the router: python -c SHOP DATABASE-ADDRESS
SHOP = """import http.server, subprocess, sys
class Shop(http.server.BaseHTTPRequestHandler):
    def ask(self, sql):
        done = subprocess.run(["psql", "host=%s user=postgres connect_timeout=2" % sys.argv[1], "-Atc", sql],
                              capture_output=True, timeout=5)
        self.send_response(503 if done.returncode else 200)
        self.end_headers()
        self.wfile.write(done.stdout)
    def do_PUT(self):
        self.rfile.read(4)
        self.ask("INSERT INTO sold VALUES (%d)" % int(self.path[6:]))
    def do_GET(self):
        self.ask("SELECT 'order' || n FROM sold") if self.path == "/orders" else self.send_error(404)
http.server.ThreadingHTTPServer.server_bind = http.server.socketserver.TCPServer.server_bind
http.server.ThreadingHTTPServer(("", 80), Shop).serve_forever()
"""


def for_the_lab(text):
    for number, name in enumerate(re.findall(r'<clusternode name="(\w+)"', text), 1):
        text = text.replace('node name="%s"' % name, 'node name="n%d"' % number)
    # The database of three tiers is reached by the web servers, on the inside network.
    text = text.replace("192.0.2.20", "10.77.2.10").replace("192.0.2.", "10.77.3." if "<lvs " in text else "10.77.0.")
    text = text.replace("LABEL=", "LABEL=t%d-" % os.getpid()).replace("bmc-password", "bmc-pw-n1")
    return text.replace("<clusternodes>", '<totem token="1000"/><clusternodes>')


def fill(content, server, mount):
    """What an administrator has put on the service's disk."""
    content.mkdir()
    if server.tag == "mysql":
        lab_disk.make_mysql(str(content), mount)
        return
    account, text = SERVERS[server.tag]
    conf, data = content / os.path.basename(server.get("config_file")), content / "data"
    data.mkdir(0o700 if server.tag == "postgresql" else 0o755)
    if server.tag == "openldap":
        conf.write_text(text.format(mount=content))
        run("slapadd", "-f", str(conf), text="dn: o=shop\nobjectClass: organization\n")
    conf.write_text(text.format(mount=mount))
    run("chown", "-R", account + ":", str(data))
    if server.tag == "postgresql":
        tools = max(glob.glob("/usr/lib/postgresql/*/bin"))
        run("runuser", "-u", account, "--", tools + "/initdb", "--no-sync", "--no-locale", "-A", "trust", str(data))
        run("runuser", "-u", account, "--", tools + "/postgres", "--single", "-D", str(data), "postgres",
            text="CREATE TABLE sold (n INT PRIMARY KEY)\n")
        (data / "pg_hba.conf").write_text("local all all trust\nhost all all 10.77.0.0/16 trust\n")


class Writer(threading.Thread):
    def __init__(self, lab, service):
        super().__init__(name=service.get("name"))
        self.lab = lab
        self.ip = service.find("ip").get("address").split("/")[0]
        self.write, self.read = CLIENTS[service[-1].tag]
        self.acknowledged, self.last, self.done = [], None, threading.Event()

    def ask(self, command, n=0):
        argv = ["timeout", "4", "sh", "-c", command.format(ip=self.ip, n=n)]
        self.last = subprocess.run(in_netns(self.lab.clients[0].ns, argv), capture_output=True, text=True, check=False)
        return self.last.returncode == 0

    def run(self):
        for n in itertools.count():
            if self.done.wait(0.1):
                return
            if self.ask(self.write, n):
                self.acknowledged.append(n)

    def stop(self):
        self.done.set()
        self.join()

    def lost(self):
        wait_for(lambda: self.ask(self.read), lambda: "the list of orders: %s" % (self.last,), timeout=60)
        return set(self.acknowledged) - {int(n) for n in re.findall(r"order(\d+)", self.last.stdout)}


def with_disks(conf):
    return ElementTree.fromstring(conf).findall("rm/service[fs]")


@pytest.fixture(name="cluster", params=[pytest.param(name, marks=() if name == "web-and-database.conf" else RELEASE)
                                        for name in SAMPLES])
def sample_cluster(request):
    conf = for_the_lab(lab_conf.sample(TOP, "samples/" + request.param))
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)
        for service in with_disks(conf):
            content, fs = folder / service.get("name"), service.find("fs")
            fill(content, service[-1], fs.get("mountpoint"))
            stack.enter_context(lab_disk.disk(str(content), fs.get("device").partition("=")[2]))
        cluster = lab_cluster.make(conf.count("<clusternode "), conf, lab_conf.sample(TOP, "lvs.cf.sample"), clients=1,
                                   boot_delay=1)
        lab = stack.enter_context(cluster.lab)
        for node in lab.nodes:
            boot = node.read("/etc/rc.local").replace("\n", "\nmount -t tmpfs -o mode=755 srv /srv || exit\n", 1)
            node.write("/etc/rc.local", boot, 0o755)
        for host in (11, 12, 13) if "<lvs " in conf else ():
            ns = lab.switch.attach("shop%d" % host, INSIDE, host, gateway=INSIDE_ROUTER)
            argv = in_cgroup(lab.helper_cgroup, in_netns(ns, [sys.executable, "-c", SHOP, "10.77.3.33"]))
            stack.callback(stack.enter_context(subprocess.Popen(argv, stderr=subprocess.DEVNULL)).kill)
        cluster.start()
        yield cluster


def all_are_served(cluster, writers):
    for name in re.findall(r'<service name="(\w+)"', cluster.conf):
        cluster.wait_service("service:" + name, timeout=30)
    for writer, count in [(w, len(w.acknowledged)) for w in writers]:
        wait_for(lambda: len(writer.acknowledged) >= count + 3,
                 lambda: "orders at %s: %s\n%s" % (writer.name, writer.last, cluster.report()), timeout=30)


def test_every_machine_crashes_and_no_order_is_lost(cluster):
    writers = [Writer(cluster.lab, service) for service in with_disks(cluster.conf)]
    with contextlib.ExitStack() as stack:
        for writer in writers:
            writer.start()
            stack.callback(writer.stop)
        all_are_served(cluster, writers)
        for node in cluster.lab.nodes:
            node.set_boot_delay(3600)
            crash = node.crash()
            wait_for(lambda: node.bmc.offs(crash) and node.bmc_says_on(), node.name + " to be fenced", timeout=30)
            all_are_served(cluster, writers)
            cluster.recover()
            all_are_served(cluster, writers)
    assert {w.name: w.lost() for w in writers} == {w.name: set() for w in writers}
