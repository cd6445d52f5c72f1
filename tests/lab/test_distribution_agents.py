# SPDX-License-Identifier: GPL-2.0-or-later
"""Services made of the distribution's own agents and programs: a web server and a database with a disk each, on four
nodes as in conf/samples/web-and-database.conf."""
import re
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from hawserlab import lab_cluster, lab_conf, lab_disk, wait_for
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
    "postgres": ('<postgresql name="p">%s</postgresql>', "postgres"),
    "named": ('<named name="n">%s</named>', "named"),
    "openldap": ('<openldap name="l" url_list="ldap:///">%s</openldap>', "slapd"),
    "samba": ('<samba name="s">%s</samba>', "smbd"),
    "tomcat": ('<tomcat name="t">%s</tomcat>', "java"),
}
# The same programs by other elements.
OLDER = {"smb": ('<smb name="o">%s</smb>', "smbd"), "tomcat5": ('<tomcat-5 name="u">%s</tomcat-5>', "java")}

NGINX = """user www-data;
worker_processes 1;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events { worker_connections 64; }
http { access_log off; server { listen %s:80; root /var/lib/www; } }
""" % WWW_IP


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
    for name in ("www", "db"):
        (folder / name).mkdir()
    (folder / "www/nginx.conf").write_text(NGINX)
    (folder / "www/index.html").write_text("here")
    lab_disk.make_mysql(str(folder / "db"), "/var/lib/shop")
    with lab_disk.disk(str(folder / "www")) as www, lab_disk.disk(str(folder / "db")) as database:
        types = "".join('<service name="%s" autostart="0">%s</service>' % (name, element % DAILY)
                        for name, (element, _) in {**TYPES, **OLDER}.items())
        rm = """<service name="www" domain="web" recovery="restart">
      <ocf name="files" type="Filesystem" device="%s" directory="/var/lib/www" fstype="ext4">
        <ocf name="address" type="IPaddr2" ip="%s" cidr_netmask="24">%s</ocf>
        <nginx name="web" config_file="/var/lib/www/nginx.conf">%s</nginx>
      </ocf>
    </service>
    <service name="db" domain="db" recovery="relocate">
      <fs name="data" device="%s" mountpoint="/var/lib/shop" fstype="ext4" force_unmount="1" options="noatime"/>
      <ip address="%s/24" monitor_link="1"/>
      <mariadb name="shop" config_file="/etc/my.cnf" shutdown_wait="10">%s</mariadb>
    </service>
    %s""" % (www, WWW_IP, CHECK, DAILY, database, DB_IP, DAILY, types)
        cluster = lab_cluster.make(4, sample_domains(lab_conf.cluster_conf(4, rm=rm)), clients=1, boot_delay=1)
        with cluster.lab:
            for node in cluster.lab.nodes:
                node.write("/etc/my.cnf", lab_disk.MY_CNF % "/var/lib/shop")
                node.write("/etc/apache2/ports.conf", "Listen 127.0.0.1:80\n")
                node.write("/etc/default/tomcat10", 'JAVA_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx64m"\n')
            cluster.start()
            yield cluster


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


def test_killed_database_moves_and_leaves_nothing(cluster):
    owner = cluster.lab.node(cluster.wait_service(DB).owner)
    assert sql(owner, "INSERT INTO shop.sold VALUES (7)", SLOW) == ""
    owner.kill("mariadbd")
    cluster.wait_service(DB, away_from=owner.name)
    assert sql(owner, "SELECT n FROM shop.sold", SLOW) == "7\n"
    assert not owner.pids_of("mariadbd") and not owner.pids_of("mysqld_safe")
    assert "/var/lib/shop" not in owner.read("/proc/1/mounts")


def ask_all(cluster, option, nodes):
    """clusvcadm OPTION for every type at once, each on its node."""
    with ThreadPoolExecutor(len(nodes)) as pool:
        done = dict(zip(nodes, pool.map(lambda name: nodes[name].run("clusvcadm", option, name, timeout=SLOW), nodes)))
    assert all(d.code == 0 for d in done.values()), (done, cluster.report())


@pytest.mark.parametrize("types", [TYPES, OLDER], ids=["today", "older"])
def test_each_type_is_recovered_moves_and_leaves_nothing(cluster, types):
    nodes = cluster.lab.nodes
    ask_all(cluster, "-e", {name: nodes[i % len(nodes)] for i, name in enumerate(types)})
    owners = {name: cluster.lab.node(cluster.wait_service("service:" + name).owner) for name in types}
    before = {name: set(owners[name].pids_of(program)) for name, (_, program) in types.items()}
    assert all(before.values()), before
    for name, (_, program) in types.items():
        owners[name].kill(program, signal.SIGKILL)
    for name, (_, program) in types.items():
        wait_for(lambda n=owners[name], p=program, old=before[name]: set(n.pids_of(p)) - old,
                 lambda name=name: "%s to run again\n%s" % (name, cluster.report(owners[name])), timeout=SLOW)
        cluster.wait_service("service:" + name, owner=owners[name].name, timeout=SLOW)
    ask_all(cluster, "-r", owners)
    for name, (_, program) in types.items():
        assert cluster.wait_service("service:" + name).owner != owners[name].name
        assert not owners[name].pids_of(program), name
    ask_all(cluster, "-d", owners)
