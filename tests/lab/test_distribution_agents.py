# SPDX-License-Identifier: GPL-2.0-or-later
"""Services made of the distribution's own agents and programs: a web server and a database with a disk each, on four
nodes as in conf/samples/web-and-database.conf."""
import os
import re
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_lab import TOP
from hawserlab.lab_net import PUBLIC, address

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clustat")
WWW, DB = "service:www", "service:db"
WWW_IP, DB_IP = address(PUBLIC, 201), address(PUBLIC, 202)
# Checked every second: the agents propose ten and more.
CHECK = '<action name="status" depth="*" interval="1"/>'
# Only the watch on its process gets such a resource checked within a test.
DAILY = CHECK.replace('"1"', '"86400"')
SLOW = 180  # Tomcat on a busy machine

# Types of the original with Debian's programs and configurations: element, process.
TYPES = {
    "apache": ('<apache name="a" config_file="/etc/apache2/apache2.conf">%s</apache>', "apache2"),
    "postgres": ('<postgres-8 name="p">%s</postgres-8>', "postgres"),
    "named": ('<named name="n">%s</named>', "named"),
    "openldap": ('<openldap name="l" url_list="ldap:///">%s</openldap>', "slapd"),
    "samba": ('<samba name="s">%s</samba>', "smbd"),
    "tomcat": ('<tomcat-6 name="t">%s</tomcat-6>', "java"),
}

NGINX = """user www-data;
worker_processes 1;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events { worker_connections 64; }
http { access_log off; server { listen %s:80; root /var/lib/www; } }
""" % WWW_IP
MY_CNF = """[mysqld]
datadir=/var/lib/shop/data
socket=/run/mysqld/shop.sock
log_error=/var/log/mysql/shop.log
innodb_log_file_size=4M
innodb_buffer_pool_size=8M
innodb_data_file_path=ibdata1:4M:autoextend
innodb_flush_log_at_trx_commit=1
skip-name-resolve
"""
SCHEMA = """CREATE DATABASE shop;
CREATE TABLE shop.sold (n INT PRIMARY KEY) ENGINE=InnoDB;
CREATE USER app@'%' IDENTIFIED BY 'app';
GRANT ALL ON shop.* TO app@'%';
"""


def run(*argv, text=None):
    subprocess.run(argv, input=text, text=True, check=True, capture_output=True, timeout=120)


class Disk:
    """A disk that all nodes see: a loop device of the machine."""

    def __init__(self, folder, name, megabytes):
        self.image, self.mounted = "%s/%s.img" % (folder, name), "%s/%s" % (folder, name)
        with open(self.image, "wb") as f:
            f.truncate(megabytes << 20)
        run("mkfs.ext4", "-q", "-O", "^has_journal" if megabytes < 16 else "has_journal", self.image)
        self.device = subprocess.run(["losetup", "--find", "--show", self.image], text=True, check=True,
                                     capture_output=True).stdout.strip()

    def __enter__(self):
        os.mkdir(self.mounted)
        run("mount", self.device, self.mounted)
        return self.mounted

    def __exit__(self, *_exc):
        run("umount", self.mounted)

    def remove(self):
        run("losetup", "--detach", self.device)


def fill(www, database, folder):
    with www as top:
        with open(top + "/nginx.conf", "w", encoding="ascii") as f:
            f.write(NGINX)
        with open(top + "/index.html", "w", encoding="ascii") as f:
            f.write("here")
    conf = str(folder) + "/my.cnf"
    with open(conf, "w", encoding="ascii") as f:
        f.write(MY_CNF)
    with database as top:
        data = top + "/data"
        run("mariadb-install-db", "--defaults-file=" + conf, "--datadir=" + data, "--user=root", "--skip-test-db",
            "--auth-root-authentication-method=normal")
        run("mariadbd", "--defaults-file=" + conf, "--datadir=" + data, "--user=root", "--log-error=%s/log" % folder,
            "--bootstrap", text="FLUSH PRIVILEGES;\n" + SCHEMA)
        run("chown", "-R", "mysql:mysql", data)


def sample_domains(conf):
    """CONF with the sample's failover domains: n1 and n2 may run the web server, n3 and n4 the database."""
    domains = re.compile("<failoverdomains>.*</failoverdomains>", re.S)
    text = domains.search(lab_conf.sample(TOP, "samples/web-and-database.conf")).group(0)
    for number, name in enumerate(("web1", "web2", "db1", "db2"), 1):
        text = text.replace('"%s"' % name, '"n%d"' % number)
    return domains.sub(lambda _: text, conf)


@pytest.fixture(name="cluster", scope="module")
def four_nodes(tmp_path_factory):
    folder = tmp_path_factory.mktemp("disks")
    os.chmod(folder, 0o755)
    disks = []
    try:
        disks += [Disk(folder, "www", 8)]
        disks += [Disk(folder, "db", 256)]
        fill(*disks, folder)
        types = "".join('<service name="%s" autostart="0">%s</service>' % (name, element % DAILY)
                        for name, (element, _) in TYPES.items())
        rm = """<service name="www" domain="web" recovery="restart">
      <ocf name="files" type="Filesystem" device="%s" directory="/var/lib/www" fstype="ext4">
        <ocf name="address" type="IPaddr2" ip="%s" cidr_netmask="24">%s</ocf>
        <nginx name="web" config_file="/var/lib/www/nginx.conf">%s</nginx>
      </ocf>
    </service>
    <service name="db" domain="db" recovery="relocate">
      <fs name="data" device="%s" mountpoint="/var/lib/shop" fstype="ext4" force_unmount="1" options="noatime"/>
      <ip address="%s/24" monitor_link="1"/>
      <mysql name="shop" config_file="/etc/my.cnf" shutdown_wait="10">%s</mysql>
    </service>
    %s""" % (disks[0].device, WWW_IP, CHECK, DAILY, disks[1].device, DB_IP, CHECK, types)
        cluster = lab_cluster.make(4, sample_domains(lab_conf.cluster_conf(4, rm=rm)), clients=1, boot_delay=1)
        with cluster.lab:
            for node in cluster.lab.nodes:
                node.write("/etc/my.cnf", MY_CNF)
                node.write("/etc/apache2/ports.conf", "Listen 127.0.0.1:80\n")
                node.write("/etc/default/tomcat10", 'JAVA_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx64m"\n')
            cluster.start()
            yield cluster
    finally:
        for disk in disks:
            disk.remove()


def says_here(cluster):
    return cluster.lab.clients[0].ask("http://%s/" % WWW_IP)[0].text == "here"


def sql(node, text, timeout=10):
    """The answer of the database at its floating address, None when there is none."""
    done = node.run("mariadb", "--no-defaults", "-h", DB_IP, "-uapp", "-papp", "--connect-timeout=2", "-BN", "-e", text,
                    timeout=timeout)
    return done.out if done.code == 0 else None


def test_web_server_is_checked_recovered_and_fails_over(cluster):
    owner = cluster.lab.node(cluster.wait_service(WWW).owner)
    assert says_here(cluster)
    before = set(owner.pids_of("nginx"))
    owner.kill("nginx", signal.SIGKILL)
    wait_for(lambda: owner.pids_of("nginx") and not before & set(owner.pids_of("nginx")) and says_here(cluster),
             lambda: "nginx to run again\n" + cluster.report(owner))
    assert cluster.wait_service(WWW).owner == owner.name
    owner.crash()
    rest = [n for n in cluster.lab.nodes if n is not owner]
    cluster.wait_service(WWW, away_from=owner.name, node=rest[0])
    wait_for(lambda: says_here(cluster), lambda: "the web server elsewhere\n" + cluster.report())
    cluster.recover()


def test_database_keeps_what_it_has_acknowledged(cluster):
    owner = cluster.lab.node(cluster.wait_service(DB).owner)
    client = next(n for n in cluster.lab.nodes if n is not owner)
    wait_for(lambda: sql(client, "SELECT 1") == "1\n", lambda: "the database\n" + cluster.report(owner))
    sold, stop = [], threading.Event()

    def sell():
        n = 0
        while not stop.is_set():
            n += 1
            if sql(client, "INSERT INTO shop.sold VALUES (%d)" % n) is not None:
                sold.append(n)

    writer = threading.Thread(target=sell)
    writer.start()
    try:
        wait_for(lambda: len(sold) >= 5, "the first orders")
        owner.crash()
        crash, before = time.monotonic(), len(sold)
        cluster.wait_service(DB, away_from=owner.name, node=client)
        wait_for(lambda: len(sold) >= before + 5, lambda: "orders after the crash\n" + cluster.report(client))
        print("orders again %.1f s after the crash" % (time.monotonic() - crash))
    finally:
        stop.set()
        writer.join()
    kept = {int(n) for n in sql(client, "SELECT n FROM shop.sold").split()}
    assert set(sold) <= kept, "acknowledged and lost: %s" % sorted(set(sold) - kept)
    cluster.recover()


def ask_all(cluster, option, nodes):
    """clusvcadm OPTION for every type at once, each on its node."""
    with ThreadPoolExecutor(len(TYPES)) as pool:
        done = dict(zip(TYPES, pool.map(lambda name: nodes[name].run("clusvcadm", option, name, timeout=SLOW), TYPES)))
    assert all(d.code == 0 for d in done.values()), (done, cluster.report())


def test_each_type_is_recovered_moves_and_leaves_nothing(cluster):
    nodes = cluster.lab.nodes
    ask_all(cluster, "-e", {name: nodes[i % len(nodes)] for i, name in enumerate(TYPES)})
    owners = {name: cluster.lab.node(cluster.wait_service("service:" + name).owner) for name in TYPES}
    before = {name: set(owners[name].pids_of(program)) for name, (_, program) in TYPES.items()}
    assert all(before.values()), before
    for name, (_, program) in TYPES.items():
        owners[name].kill(program, signal.SIGKILL)
    for name, (_, program) in TYPES.items():
        wait_for(lambda n=owners[name], p=program, old=before[name]: set(n.pids_of(p)) - old,
                 lambda name=name: "%s to run again\n%s" % (name, cluster.report(owners[name])), timeout=SLOW)
        cluster.wait_service("service:" + name, owner=owners[name].name, timeout=SLOW)
    ask_all(cluster, "-r", owners)
    for name, (_, program) in TYPES.items():
        assert cluster.wait_service("service:" + name).owner != owners[name].name
        assert not owners[name].pids_of(program), name
