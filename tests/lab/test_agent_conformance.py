# SPDX-License-Identifier: GPL-2.0-or-later
"""Every server and storage type keeps one contract. The agents run in one node without rgmanager, so without cgroups.
SERVERS and MOUNTS are real. STORAGE runs the real agents on storage_fakes.sh: of lvm the metadata is real, and of
nfsclient the table of exports. These types meet their real drivers in tests/vm/test_catalogue.py."""
import collections
import contextlib
import glob
import os
import shlex
import shutil
import signal
import subprocess

import pytest
from hawserlab import Lab, lab_cluster, lab_disk, wait_for
from hawserlab.lab_net import PUBLIC, address

AGENTS = lab_cluster.STAGE + "/libexec/hawser/resource/hawser/"
SETUP = lab_cluster.STAGE + "/libexec/hawser/resource-setup/"
OCF = "/usr/lib/ocf/resource.d/heartbeat/"
SLOW = 180
NOT_RUNNING = 7
# The second name begins like the first, and both differ only in what a file name cannot hold.
NAMES = {"a": "it's \"a\" $(b) */", "b": "it's \"a\" $(b) *-"}
IPS = {"a": address(PUBLIC, 201), "b": address(PUBLIC, 202)}
PG = (sorted(glob.glob("/usr/lib/postgresql/*/bin")) or [""])[-1]

# Texts have {dir} (the resource's folder), {who} ("a" or "b") and {ip}. Both get the same port, pid file and
# socket. `ask` prints who answers at {ip}. `released` is how earlier releases had the distribution's agent start it.
Server = collections.namedtuple("Server", "program params files prepare ask released")
HTTP = "curl -sS -m 20 --noproxy '*' http://{ip}:%d/who"
SERVERS = {
    "apache": Server(
        "apache2", dict(server_root="{dir}", config_file="conf", httpd_options="-C 'Define who {who}'"),
        {"conf": """ServerName lab
            LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
            LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
            User www-data
            Group www-data
            StartServers 1
            ErrorLog /var/log/httpd.log
            PidFile /run/server.pid
            Include "{dir}/*.ports"
            DocumentRoot .
            """, "x.ports": "Listen 80\n", "who": "{who}"},
        ":", HTTP % 80, "apache OCF_RESKEY_configfile={dir}/conf OCF_RESKEY_options=-d{dir}"),
    "nginx": Server(
        "nginx", dict(config_file="{dir}/conf"),
        {"conf": "pid /run/server.pid; error_log /var/log/nginx.log; events {{ }}\n"
                 "http {{ access_log off; include *.site; include plain; }} # listen 1;\n", "plain": "gzip off;",
         "x.site": "server {{ listen 81 default_server; listen [::]:81; return 200 '{who}'; }}\n"
                   "server {{ return 200 'listen 80; }}'; }}"},
        ":", HTTP % 81, "nginx OCF_RESKEY_httpd=/usr/sbin/nginx OCF_RESKEY_configfile={dir}/conf"),
    "named": Server(
        "named", dict(config_file="{dir}/conf", named_options="-n 1"),
        {"conf": 'include "{dir}/options"; /* listen-on {{ any; */\n'
                 'zone "localhost" {{ type primary; file "/etc/bind/db.local"; }};',
         "options": 'options {{ directory "/var/cache/bind"; // }}\n hostname "{who}"; recursion no;\n'
                    'dnssec-validation no; listen-on {{ any; }}; }};'},
        ":", "host -W 2 -c CH -t TXT hostname.bind {ip} | sed -n 's/.*text \"\\(.\\)\"/\\1/p'",
        "named OCF_RESKEY_named_user=bind OCF_RESKEY_named_config={dir}/conf OCF_RESKEY_monitor_ip={ip}"),
    "openldap": Server(
        "slapd", dict(config_file="{dir}/conf", url_list="ldap:/// ldapi:///"),
        {"conf": "include /etc/ldap/schema/core.schema\npidfile /run/slapd/slapd.pid\nreferral ldap://{who}\n"},
        ":", "ldapsearch -x -H ldap://{ip} -s base -b '' ref | sed -n 's,^ref: ldap://,,p'",
        "slapd OCF_RESKEY_user=openldap OCF_RESKEY_group=openldap OCF_RESKEY_config={dir}/conf"),
    "samba": Server(
        "smbd", dict(config_file="{dir}/conf"),
        {"conf": "[global]\nmap to guest = bad user\nlock directory = /run/smb-{who}\nload printers = no\n"
                 "state directory = /run/smb-{who}\n[s]\npath = /var/share-{who}\nguest ok = yes\n"},
        "mkdir -p /var/share-{who} /run/samba; echo {who} >/var/share-{who}/who",
        "smbclient -U% //{ip}/s -c 'get who -' 2>/dev/null | grep -x .", None),
    # Its configuration is generated from the file systems of the service.
    "smb": Server(
        "smbd", dict(RGMANAGER_mounts="s\t/var/share-{who}"), {},
        "mkdir -p /var/share-{who} /run/samba; echo {who} >/var/share-{who}/who",
        "smbclient -U% //{ip}/s -c 'get who -' 2>/dev/null | grep -x .", None),
    "mysql": Server(
        "mariadbd", dict(config_file="{dir}/conf", mysqld_options="--report-host='{who}' --skip-syslog --nice=0"),
        {"conf": lab_disk.MY_CNF % "{dir}" + "report_host={who}\n"},
        "cp -a {templates}/mysql/data .", "mariadb --no-defaults -h {ip} -uapp -papp -BNe 'SELECT @@report_host'",
        "mysql OCF_RESKEY_config={dir}/conf OCF_RESKEY_datadir={dir}/data OCF_RESKEY_pid=/run/mysqld/mysql-old.pid"),
    "postgres": Server(
        "postgres", dict(config_file="{dir}/conf", postmaster_options="-D '{dir}/data'"),
        {"conf": "cluster_name={who}\nshared_buffers=1MB\nfsync=off\nmax_connections=8\nlisten_addresses='*'\n"
                 "hba_file='/etc/hba.conf'\n"},
        "cp -a {templates}/postgres data; printf 'local all all trust\\nhost all all all trust\\n' >/etc/hba.conf",
        "psql -h {ip} -U postgres -Atc 'SHOW cluster_name'",
        "pgsql OCF_RESKEY_config={dir}/conf OCF_RESKEY_pgdata={dir}/data OCF_RESKEY_socketdir=/run/postgresql "
        "OCF_RESKEY_pgctl=%s/pg_ctl" % PG),
    "tomcat": Server(
        "java", dict(config_file="{dir}/conf", catalina_base="/var/tomcat-{who}", tomcat_user="tomcat"),
        {"conf": 'JAVA_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx64m"\n',
         "server.xml": """<Server port="8005" shutdown="END"><Service name="C"><!-- <Connector port="1"/> -->
            <Connector port="8080"
                server="{who}"/><Engine name="C" defaultHost="h"><Host name="h"/></Engine></Service></Server>"""},
        "mkdir -p /var/tomcat-{who}/conf /var/tomcat-{who}/logs; cp server.xml /var/tomcat-{who}/conf; "
        "chown -R tomcat /var/tomcat-{who}",
        "curl -sI -m 20 --noproxy '*' http://{ip}:8080/ | sed -n 's/^Server: //p'",
        "tomcat OCF_RESKEY_catalina_home=/usr/share/tomcat10 OCF_RESKEY_catalina_base=/var/tomcat-{who} "
        "OCF_RESKEY_java_home=$(ls -d /usr/lib/jvm/java-* | head -n 1) OCF_RESKEY_tomcat_user=tomcat "
        "OCF_RESKEY_tomcat_name=tomcat-old "
        "OCF_RESKEY_java_opts=-XX:TieredStopAtLevel=1 WGET=true"),
}
# {device} is a block device, and the name of b's begins like a's. A tmpfs stands in for a file server's export.
MOUNTS = {
    "fs": dict(device="{device}"),
    "fs-by-label": dict(device="LABEL={label}", fstype="ext4", force_fsck="1"),
    "clusterfs": dict(device="{device}", fstype="ext4"),
    "netfs": dict(host="server", export="/{who}", fstype="tmpfs", options="size=1m"),
    "bind-mount": dict(source="/var/sources/{who}"),
}
# {n} is 1 for a and 10 for b. `active` succeeds while the node has the resource. `gone` removes its configuration.
Storage = collections.namedtuple("Storage", "needs params active gone")
STORAGE = {
    "lvm": Storage("/sbin/lvm", dict(vg_name="vg", lv_name="data{n}"),
                   "[ -e active/data{n} ] || lvs --noheadings -o lv_tags vg/data{n} | grep n1",
                   "sed -i /volume_list/d /etc/lvm/lvm.conf"),
    "drbd": Storage("/bin/sh", dict(resource="r{n}"), "[ -e active/r{n} ]", "rm /etc/storage.conf"),
    "mdraid": Storage(OCF + "mdraid", dict(md_dev="/dev/shm/md{n}", mdadm_conf="/etc/storage.conf", wait_for_udev="0"),
                      "[ -e active/md{n} ]", "rm /etc/storage.conf"),
    "iscsi": Storage(OCF + "iscsi", dict(portal="127.0.0.1:3260", target="iqn.2026-01.test:disk{n}", udev="no"),
                     "[ -e active/iqn.2026-01.test:disk{n} ]", ":"),
    "nfsclient": Storage("/usr/sbin/exportfs", dict(clientspec="10.77.0.0/24", directory="/run/export{n}"),
                         "exportfs -s | grep '^/run/export{n} '", "rm -r /run/export1"),
}
DISTRIBUTION = {"mdraid": "mdraid", "iscsi": "iscsi", "nfsclient": "exportfs", "nfsserver": "nfsserver"}
FAKED = ("grep lvm dmsetup drbdadm drbdsetup blkid mdadm iscsiadm exportfs rpc.nfsd rpcbind rpc.mountd pidof rpc.statd "
         "sm-notify modprobe")


class Resource:
    def __init__(self, node, agent, name, params, ip=""):
        self.node = node
        self.command = [SETUP + agent, OCF + DISTRIBUTION[agent]] if agent in DISTRIBUTION else [AGENTS + agent]
        self.env = {"OCF_RESKEY_" + key: value for key, value in dict(params, name=name, RGMANAGER_ip=ip).items()}
        self.env["OCF_RESOURCE_INSTANCE"] = agent + "-" + name.replace("/", "-")
        self.env["OCF_ROOT"] = "/usr/lib/ocf"

    def argv(self, action, **more):
        return ["env", *("%s=%s" % pair for pair in {**self.env, **more}.items()), *self.command, action]

    def do(self, action, code=0, says="", **more):
        done = self.node.run(*self.argv(action, **more), timeout=SLOW)
        assert done.code == code and says in done.err, (action, done)
        return done.out

    def stop_twice(self):
        self.do("stop")
        self.do("stop")
        self.do("monitor", NOT_RUNNING)

    def interrupt_start(self, begun):
        """Ends the start as rgmanager does, as soon as BEGUN holds."""
        with subprocess.Popen(self.node.command(self.argv("start")), start_new_session=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as agent:
            while not begun() and agent.poll() is None:
                pass
            with contextlib.suppress(ProcessLookupError):
                os.killpg(agent.pid, signal.SIGKILL)


def sh(node, script):
    return node.run("sh", "-ec", script, timeout=SLOW / 2, check=True).out.strip()


@pytest.fixture(name="templates", scope="module")
def empty_databases(tmp_path_factory):
    folder = str(tmp_path_factory.mktemp("templates"))
    os.mkdir(folder + "/mysql")
    lab_disk.make_mysql(folder + "/mysql", "/nowhere")
    return folder


@pytest.fixture(name="lab", scope="module")
def one_node(templates):
    with Lab(1, show=[templates]) as lab:
        lab.boot()
        sh(lab.nodes[0], "install -d -o postgres /var/pg; runuser -u postgres -- %s/initdb -N -A trust -D /var/pg; "
           "cp -a /var/pg %s/postgres" % (PG, templates))
        yield lab


@pytest.fixture(name="node")
def fresh_node(lab):
    node = lab.nodes[0]
    node.crash()
    wait_for(lambda: not node.is_up(), "the node to go down")
    lab.boot()
    sh(node, "; ".join("ip address add %s/24 dev eth0" % ip for ip in IPS.values()))
    return node


def make_server(node, templates, kind, who, name, folder):
    server = SERVERS[kind]
    words = dict(dir=folder, who=who, ip=IPS[who], templates=templates)
    for file, text in server.files.items():
        node.write(folder + "/" + file, text.format(**words))
    sh(node, "mkdir -p %s; cd %s; %s" % (shlex.quote(folder), shlex.quote(folder), server.prepare.format(**words)))
    return Resource(node, kind, name, {key: value.format(**words) for key, value in server.params.items()}, IPS[who])


def who_answers(node, kind, ip):
    return node.run("sh", "-c", SERVERS[kind].ask.format(ip=ip), timeout=SLOW).out.strip()


def bystander(node):
    """The pid, inside the node, of a process that belongs to no resource."""
    return sh(node, "tail -f /dev/null & echo $!")


@pytest.mark.parametrize("kind", SERVERS)
def test_server(node, templates, kind):
    program = SERVERS[kind].program
    folders = {"a": "/var/%s $x" % kind, "b": "/var/%s $x2" % kind}
    a, b = (make_server(node, templates, kind, who, NAMES[who], folders[who]) for who in "ab")
    other = bystander(node)
    a.stop_twice()

    # Two of a kind, each on its own address.
    a.do("start")
    conf, = glob.glob(node.path("/run/hawser-smb.conf.*")) or [node.path(folders["a"] + "/conf")]
    of_a = set(node.pids_of(program))
    b.do("start")
    main_of_b = sh(node, "cut -d ' ' -f 1 " + b.do("monitor").split()[-1])
    a.do("start")
    assert [who_answers(node, kind, ip) for ip in (*IPS.values(), node.address())] == ["a", "b", ""]
    a.do("monitor", OCF_CHECK_LEVEL=10)

    # Without pid files and configuration, the server is still found and stopped.
    pid_files = sh(node, "find /run /var/%s* -name '*.pid' -exec grep -Lw %s {} + || :" % (kind, main_of_b)).split("\n")
    assert pid_files != [""]
    for path in pid_files:
        os.rename(node.path(path), node.path(path) + ".gone")
    os.rename(conf, conf + ".gone")
    a.do("monitor")
    a.stop_twice()
    assert not of_a & set(node.pids_of(program))
    assert who_answers(node, kind, IPS["a"]) == ""
    if kind not in ("tomcat", "smb"):  # Their files are optional.
        a.do("start", 5, "cannot be read")
    os.rename(conf + ".gone", conf)

    # Stale pid files name a bystander, or the neighbour.
    for stale in (other, main_of_b):
        for path in pid_files:
            node.write(path, stale + "\n", 0o666)
            shutil.chown(node.path(path), os.stat(os.path.dirname(node.path(path))).st_uid)
        a.do("monitor", NOT_RUNNING)
        a.do("stop")
    for path in pid_files:
        if os.path.exists(node.path(path)):
            node.write(path, main_of_b + "\n")
    a.do("start")
    assert who_answers(node, kind, IPS["a"]) == "a"

    # The main process dies, and leaves its children.
    sh(node, "kill -9 $(cut -d ' ' -f 1 %s)" % a.do("monitor").split()[-1])
    wait_for(lambda: node.run(*a.argv("monitor")).code == NOT_RUNNING, "the check to fail")
    a.stop_twice()

    before = set(node.pids_of(program))
    a.interrupt_start(lambda: set(node.pids_of(program)) - before and
                      glob.glob(node.path("/run/hawser-resources/*/mark"))[1:])
    a.stop_twice()

    assert who_answers(node, kind, IPS["b"]) == "b"
    sh(node, "kill -0 %s %s" % (other, main_of_b))
    b.stop_twice()
    assert not node.pids_of(program)


@pytest.mark.parametrize("kind", [kind for kind, server in SERVERS.items() if server.released])
def test_server_of_an_earlier_release_is_found_and_stopped(node, templates, kind):
    folder = "/var/old-" + kind
    resource = make_server(node, templates, kind, "a", "old", folder)
    agent, params = SERVERS[kind].released.format(dir=folder, who="a", ip=IPS["a"]).split(" ", 1)
    sh(node, "mkdir -p /run/resource-agents; install -d -o openldap /run/slapd; OCF_ROOT=/usr/lib/ocf "
       "OCF_RESOURCE_INSTANCE=%s-old %s %s%s start" % (kind, params, OCF, agent))
    if kind == "tomcat":
        wait_for(lambda: who_answers(node, kind, IPS["a"]), "Tomcat to answer", timeout=SLOW)
    before = set(node.pids_of(SERVERS[kind].program))
    Resource(node, kind, "ol", dict(config_file=folder + "/con", postmaster_options="-D /none")).stop_twice()
    resource.do("monitor", OCF_CHECK_LEVEL=10)
    resource.do("start")
    assert before & set(node.pids_of(SERVERS[kind].program))
    resource.stop_twice()
    assert not node.pids_of(SERVERS[kind].program) and not node.pids_of("mysqld_safe")


BY_HAND = {
    "mysql": "cd /; setsid -f mariadbd --defaults-file={dir}/conf --user=mysql",
    "mysql-safe": "cd /; setsid -f mariadbd-safe --defaults-file={dir}/conf --user=mysql",
    "openldap": "slapd -u openldap -f {dir}/conf -h ldap://127.0.0.1/",
}


@pytest.mark.parametrize("way", BY_HAND)
def test_server_that_an_operator_has_started_is_known_by_its_data(node, templates, way):
    kind = way.split("-")[0]
    program, folder = SERVERS[kind].program, "/var/hand-" + way
    resource = make_server(node, templates, kind, "a", "a", folder)
    other = make_server(node, templates, kind, "b", "b", folder + "2")
    for place in (folder, folder + "2") if kind == "openldap" else ():
        sh(node, "install -d -o openldap {0}/data; printf 'moduleload /usr/lib/ldap/back_mdb\\ndatabase mdb\\n"
           "suffix o=shop\\ndirectory {0}/data\\n' >>{0}/conf".format(place))
    sh(node, "install -d -o mysql /run/mysqld /var/log/mysql; install -d -o openldap /run/slapd; (%s) >/dev/null 2>&1"
       % BY_HAND[way].format(dir=folder))
    wait_for(lambda: program in sh(node, "ss -Hltp"), "the server to listen", timeout=SLOW)
    before = node.pids_of(program)
    other.stop_twice()
    resource.do("monitor", OCF_CHECK_LEVEL=10)
    resource.do("start")
    assert node.pids_of(program) == before
    # A server that hangs is killed, and mariadbd-safe would start it again.
    if way == "mysql-safe":
        sh(node, "kill -STOP $(pidof mariadbd)")
    resource.do("stop", OCF_RESKEY_shutdown_wait=1 if way == "mysql-safe" else 60)
    assert not node.pids_of(program) and not node.pids_of("mariadbd-safe")


def test_own_database_of_a_node_is_not_taken_for_one_whose_configuration_is_away(node):
    sh(node, "mkdir -p /var/lib/mysql; cp /bin/sleep /run/mariadbd; cd /var/lib/mysql; "
       "setsid -f /run/mariadbd 1000 >/dev/null 2>&1")
    wait_for(lambda: node.pids_of("mariadbd"), "the node's own server")
    node.write("/etc/including.cnf", "!include /srv/away/my.cnf\n")
    node.write("/etc/whole.cnf", "[mysqld]\n")
    for file in ("/srv/away/my.cnf", "/etc/including.cnf"):
        Resource(node, "mysql", "m", dict(config_file=file)).stop_twice()
    Resource(node, "mysql", "m", dict(config_file="/etc/whole.cnf")).do("monitor")


def test_database_without_a_free_connection_passes_its_check(node, templates):
    resource = make_server(node, templates, "mysql", "a", "busy", "/var/busy")
    resource.do("start", OCF_RESKEY_mysqld_options="--max-connections=10 --connect-timeout=600")
    sh(node, "/usr/bin/python3 -c %s >/dev/null" % shlex.quote("""import os, socket, time
held = []
while len(held) < 50 and (not held or b"Too many" not in held[-1].recv(200)):
    held.append(socket.create_connection(("%s", 3306)))
assert len(held) < 50
os.fork() or time.sleep(600)""" % IPS["a"]))
    resource.do("monitor", OCF_CHECK_LEVEL=10)


def test_reload_renews_the_copy_of_the_configuration(node, templates):
    resource = make_server(node, templates, "nginx", "a", "n", "/var/reloaded")
    resource.do("start")
    sh(node, "sed -i \"s/'a'/new/\" /var/reloaded/x.site; /run/hawser-resources/nginx-n/reload")
    wait_for(lambda: who_answers(node, "nginx", IPS["a"]) == "new", "the new configuration")


def test_failed_start_quotes_the_server(node, templates):
    for kind, says in (("apache", "Invalid command"), ("nginx", "unexpected"), ("postgres", "nonsense"),
                       ("mysql", "nonsense")):
        resource = make_server(node, templates, kind, "a", "bad", "/var/bad-" + kind)
        sh(node, "echo 'nonsense=1' >>/var/bad-%s/conf" % kind)
        done = node.run(*resource.argv("start"), timeout=SLOW)
        assert done.code and says in done.err.splitlines()[-1], done
        resource.stop_twice()


def test_data_folder_that_is_passed_over_is_named(node):
    node.write("/var/passed/my.cnf", "[mysqld]\ndatadir=/var/none\n[mariadb-%s]\ndatadir=/var/passed\n" %
               sh(node, "mariadbd --version | grep -oE '[0-9]+[.][0-9]+' | head -n 1"))
    mysql = Resource(node, "mysql", "m", dict(config_file="/var/passed/my.cnf"))
    mysql.do("start", 5, "datadir=/var/passed has no effect")
    node.write("/var/passed/PG_VERSION", "0\n")
    node.write("/var/passed/conf", "data_directory='/var/none'\n")
    postgres = Resource(node, "postgres", "p",
                        dict(config_file="/var/passed/conf", postmaster_options="-D /var/passed"))
    postgres.do("start", 1, "-D /var/passed has no effect")


def test_restored_backup_of_postgres_is_recovered_whole(node, templates):
    resource = make_server(node, templates, "postgres", "a", "p", "/var/restored")
    resource.do("start")
    # The copy of the table is older than the last checkpoint, so only backup_label tells where the recovery begins.
    sh(node, """cd /var/restored; export PGUSER=postgres; psql -v ON_ERROR_STOP=1 -Atq <<'END'
        CREATE TABLE t AS SELECT generate_series(1, 10) n;
        SELECT pg_backup_start('test', true);
        \\! cp -a data copy
        INSERT INTO t SELECT generate_series(11, 1000);
        CHECKPOINT;
        \\! cp -a data/global/pg_control copy/global
        \\o copy/backup_label
        SELECT labelfile FROM pg_backup_stop(false);
        \\! cp -a data/pg_wal copy\nEND""")
    resource.do("stop")
    sh(node, "cd /var/restored; rm -r data; mv copy data; sed -i '/^$/d' data/backup_label; chown -R postgres data")
    resource.do("start")
    assert sh(node, "psql -U postgres -Atc 'SELECT count(*) FROM t'") == "1000"


def test_postgres_starts_over_the_lock_files_of_a_crash(node, templates):
    resource = make_server(node, templates, "postgres", "a", "p", "/var/cut")
    # The server takes a thread of its own account for a running server.
    node.write("/run/thread.py", "import signal, threading\nthread = threading.Thread(target=signal.pause)\n"
               "thread.start()\nprint(thread.native_id, flush=True)\n")
    sh(node, "cd /; setpriv --reuid postgres /usr/bin/python3 /run/thread.py >/run/thread &")
    wait_for(lambda: node.read("/run/thread").endswith("\n"), "the thread")
    contents = ["", "\0" * 80, node.read("/run/thread")]
    for content in contents:
        node.write("/var/cut/data/postmaster.pid", content)
        sh(node, "install -d -o postgres /run/postgresql; cd /run/postgresql; : >.s.PGSQL.5432.lock; "
           "chown postgres .s.PGSQL.5432.lock /var/cut/data/postmaster.pid")
        resource.do("start", says="renamed")
        resource.do("stop")
    kept = sh(node, "ls /var/cut/data/postmaster.pid.stale*").split()
    assert sorted(map(node.read, kept)) == contents


@pytest.fixture(name="disks", scope="module")
def two_disks(tmp_path_factory):
    labels = {who: "hawser%d%s" % (os.getpid(), who) for who in "ab"}
    with lab_disk.disk(str(tmp_path_factory.mktemp("a")), labels["a"]) as one, \
            lab_disk.disk(str(tmp_path_factory.mktemp("b")), labels["b"]) as two:
        yield {"a": (one, labels["a"]), "b": (two, labels["b"])}


def make_mount(node, disks, kind, who, **more):
    """(the resource, its mount point as a word of the shell)"""
    device = "/run/disk 1" + "0" * (who == "b")
    sh(node, "mkdir -p /var/sources/%s; cp -a %s '%s'" % (who, disks[who][0], device))
    folder = "/run/it's \"$m\"" + "2" * (who == "b")
    params = {key: value.format(device=device, who=who, label=disks[who][1]) for key, value in MOUNTS[kind].items()}
    return Resource(node, "fs", NAMES[who], dict(params, mountpoint=folder + "/", **more)), shlex.quote(folder)


def is_mounted(node, folder):
    return node.run("sh", "-c", "mountpoint " + folder).code == 0


QUICK = dict(OCF_RESKEY_CRM_meta_timeout=1000)


@pytest.mark.parametrize("kind", MOUNTS)
def test_mount(node, disks, kind):
    (a, at_a), (b, at_b) = (make_mount(node, disks, kind, who, force_unmount="1") for who in "ab")
    a.stop_twice()
    b.do("start")
    sh(node, "cd %s; tail -f /dev/null >open & cd /var/sources/a; tail -f /dev/null &" % at_b)

    # Another file system on the mount point is neither started nor stopped.
    sh(node, "mkdir {0}; mount -t tmpfs other {0}".format(at_a))
    a.do("start", 1, "other (tmpfs) is mounted on")
    a.stop_twice()
    sh(node, "umount " + at_a)

    a.do("start")
    a.do("start")
    a.do("monitor", OCF_CHECK_LEVEL=20)
    a.do("stop", OCF_RESKEY_RGMANAGER_meta_refcnt=1)
    sh(node, "mount -o remount,bind,ro " + at_a)
    a.do("monitor", 1, "cannot be written", OCF_CHECK_LEVEL=20)
    a.do("monitor", OCF_CHECK_LEVEL=20, OCF_RESKEY_quick_status=1)
    a.do("monitor", OCF_CHECK_LEVEL=20, OCF_RESKEY_options="noatime,ro")

    # A mount that replaces it is not taken for it.
    sh(node, "umount {0}; mount -t tmpfs other {0}".format(at_a))
    a.do("monitor", NOT_RUNNING)
    sh(node, "umount " + at_a)
    a.do("start")

    # A mount of an earlier release has no record.
    sh(node, "rm /run/hawser-resources/*.mount")
    a.do("monitor")

    # Only its own users are ended, also when the device's name is gone.
    sh(node, "cd %s; mkfifo /run/never; cat /run/never &" % at_a)
    a.do("stop", 1, "(cat) uses it", OCF_RESKEY_force_unmount=0, **QUICK)
    sh(node, "mv '/run/disk 1' /run/away")
    a.stop_twice()
    assert not is_mounted(node, at_a) and not node.pids_of("cat")
    sh(node, "mv /run/away '/run/disk 1'")

    a.interrupt_start(lambda: node.pids_of("mount") or node.pids_of("fsck"))
    a.stop_twice()
    assert not is_mounted(node, at_a)

    assert is_mounted(node, at_b) and len(node.pids_of("tail")) == 2
    b.stop_twice()


def test_write_protected_device_starts_only_with_the_option_ro(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a")
    sh(node, "blockdev --setro '/run/disk 1'")
    try:
        a.do("start", 1, "read-only")
        a.do("start", 1, "read-only")
        a.stop_twice()
        a.do("start", OCF_RESKEY_options="ro")
        a.stop_twice()
    finally:
        sh(node, "blockdev --setrw '/run/disk 1'")
    assert not is_mounted(node, at_a)


def test_quotas_are_turned_on_or_reported_as_off(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", options="usrquota,grpquota")
    done = node.run(*a.argv("start"), timeout=SLOW)
    assert done.code == 0, done
    # A kernel without CONFIG_QFMT_V2 cannot turn them on.
    for kind in ("user", "group"):
        state = sh(node, "test -s {0}/aquota.{1}; quotaon -p --{1} {0} || :".format(at_a, kind))
        assert state.endswith("is off" if kind + " quotas on" in done.err else "is on"), (state, done)
    a.stop_twice()


def test_smb_resources_with_similar_names_keep_their_own_shares(node):
    sh(node, "mkdir -p /run/samba /var/share-a /var/share-b; echo a >/var/share-a/who; echo b >/var/share-b/who")
    a, b = (Resource(node, "smb", name, dict(RGMANAGER_mounts="s\t/var/share-" + who), IPS[who])
            for who, name in (("a", "x y"), ("b", "x$y")))
    a.do("start")
    b.do("start")
    assert [who_answers(node, "samba", ip) for ip in IPS.values()] == ["a", "b"]
    b.stop_twice()
    assert who_answers(node, "samba", IPS["a"]) == "a"


def test_stop_fails_while_the_device_is_in_use_anywhere(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    a.do("start")
    sh(node, "mkdir /run/look; mount --bind %s /run/look" % at_a)
    a.do("stop", 1, "is mounted on /run/look", **QUICK)
    a.do("start", 1, "is mounted on /run/look")
    sh(node, "cd /run/look; tail -f /dev/null & cd /; umount -l /run/look")
    a.do("stop", 1, "after a lazy unmount", **QUICK)
    node.kill("tail")
    a.do("start")
    sh(node, "unshare -m tail -f /dev/null &")
    wait_for(lambda: node.pids_of("tail"), "a second mount namespace")
    a.env["OCF_RESKEY_force_unmount"] = "0"
    # With self_fence, the node flushes its caches and reboots.
    sh(node, "mount -t tmpfs fakes /usr/local/sbin; cd /usr/local/sbin; for p in sync reboot; do "
       "printf '#!/bin/sh\\necho %s >>/run/called\\n' $p >$p; chmod +x $p; done")
    a.do("stop", 1, "in the mount namespace of process", OCF_RESKEY_self_fence=1, **QUICK)
    assert node.read("/run/called") == "sync\nreboot\n"
    assert "this node resets itself" in node.read("/var/log/cluster/rgmanager.log")
    # Not so for a mount that the cluster has not made since the boot.
    sh(node, "rm -r /run/called /run/hawser-resources")
    a.do("stop", 1, "in the mount namespace of process", OCF_RESKEY_self_fence=1, **QUICK)
    assert not node.read("/run/called")
    node.kill("tail")
    a.stop_twice()


def test_force_unmount_reaches_copies_in_other_mount_namespaces(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    a.do("start")
    containers = {
        "idle": "unshare -m",
        # Elsewhere, with a mount inside it.
        "moved": """unshare -m sh -c 'mkdir -p /run/view "$0/in"; mount --move "$0" /run/view
                 mount -t tmpfs in /run/view/in; exec "$@"' """ + at_a,
        "working": """unshare -m sh -c 'mount --move "$0" /run/view; cd /run/view; exec "$@"' """ + at_a,
        # The kernel locks the mounts that a user namespace inherits.
        "locked": "unshare -Urm",
    }
    for name, enter in containers.items():
        sh(node, "cd /; ln -s /bin/sleep /run/{0}; setsid -f {1} /run/{0} 1000 >/dev/null 2>&1".format(name, enter))
        wait_for(lambda name=name: node.pids_of(name), name)
    a.do("stop", says="is unmounted in the mount namespace of process")
    assert [name for name in containers if node.pids_of(name)] == ["idle", "moved"]
    assert not sh(node, "grep -l ' ext4 /run/disk\\| /run/view' /proc/[0-9]*/mountinfo || :")
    # A device that the cluster has not mounted is left to its container.
    sh(node, "cd /; unshare -m sh -c \"mount '/run/disk 1' /run/view; setsid -f sleep 1000\" >/dev/null 2>&1")
    a.do("stop", 1, "in the mount namespace of process", **QUICK)


def test_two_resources_share_a_device_only_if_rgmanager_says_so(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a")
    twin = Resource(node, "fs", "twin", dict(device="/run/disk 1", mountpoint="/run/twin"))
    shared = dict(QUICK, OCF_RESKEY_RGMANAGER_meta_shared_device=1)
    a.do("start")
    twin.do("start", 1, "unmount it there")
    twin.do("start", **shared)
    a.do("stop", **shared)
    assert not is_mounted(node, at_a) and is_mounted(node, "/run/twin")
    sh(node, "mkdir -p /run/look; mount --bind /run/twin /run/look")
    twin.do("stop", 1, "is mounted on /run/look", **shared)
    sh(node, "umount /run/look")
    twin.stop_twice()


def test_mount_is_stopped_when_its_name_has_passed_to_another_device(node, disks):
    """A snapshot takes a UUID over, or a disk returns under a new number."""
    a, at_a = make_mount(node, disks, "fs", "a")
    a.do("start")
    sh(node, "rm '/run/disk 1'; cp -a %s '/run/disk 1'" % disks["b"][0])
    a.do("monitor")
    a.do("start", 1, "in place of")
    a.stop_twice()
    assert not is_mounted(node, at_a)


def test_force_unmount_ends_a_process_that_has_only_a_socket_there(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    a.do("start")
    listen = ("import os, socket, sys; s = socket.socket(socket.AF_UNIX); s.bind(sys.argv[1]); "
              "s.set_inheritable(True); os.fork() or os.execlp(sys.argv[2], sys.argv[2], '1000')")
    sh(node, "cd /; ln -s /bin/sleep /run/inside; ln -s /bin/sleep /run/beside; rm -f {0}/socket; "
       "/usr/bin/python3 -c {1} {0}/socket /run/inside; /usr/bin/python3 -c {1} {0}.socket /run/beside"
       .format(at_a, shlex.quote(listen)))
    wait_for(lambda: node.pids_of("inside") and node.pids_of("beside"), "both processes")
    a.do("stop", 1, "(inside) uses it", OCF_RESKEY_force_unmount=0, **QUICK)
    a.stop_twice()
    assert not node.pids_of("inside") and node.pids_of("beside")


def test_mount_of_another_resource_inside_is_left_alone(node, disks):
    a, at_a = make_mount(node, disks, "fs", "a", force_unmount="1")
    inner = Resource(node, "fs", "inner", dict(source="/usr", mountpoint=shlex.split(at_a)[0] + "/in"))
    a.do("start")
    inner.do("start")
    a.do("stop", 1, "another resource is mounted", **QUICK)
    inner.do("monitor")
    inner.do("stop")
    sh(node, "mount -t tmpfs scratch %s/in" % at_a)
    a.stop_twice()


def test_stop_of_a_bind_mount_does_not_propagate_to_another_resource(node, disks):
    # Under systemd all mounts are shared.
    sh(node, "mkdir /run/top; mount -t tmpfs top /run/top; mount --make-shared /run/top")
    view = Resource(node, "fs", "view", dict(source="/run/top", mountpoint="/run/view", force_unmount="1"))
    other = Resource(node, "fs", "other", dict(device=disks["a"][0], mountpoint="/run/top/data"))
    view.do("start")
    other.do("start")
    view.do("stop", 1, "another resource is mounted on /run/top/data", **QUICK)
    other.do("monitor")
    other.stop_twice()
    view.stop_twice()


def install_fakes(node):
    with open(os.path.dirname(__file__) + "/storage_fakes.sh", encoding="ascii") as file:
        node.write("/var/fake/program", file.read(), 0o755)
    node.write("/etc/iscsi/iscsid.conf", "iscsid.startup = /bin/true\n")
    node.write("/etc/storage.conf", "ARRAY /dev/shm/md1 UUID=1\nARRAY /dev/shm/md10 UUID=2\n")
    sh(node, """cd /var/fake; rm -rf active hang hung ignore threads; mkdir active /run/export1 /run/export10
        truncate -s 8K md1 md10; mkdir -p /run/resource-agents; mount -t tmpfs fakes /usr/local/sbin
        for name in %s; do ln -s /var/fake/program /usr/local/sbin/$name; done""" % FAKED)


@pytest.mark.parametrize("kind", STORAGE)
def test_storage(node, tmp_path, kind):
    storage = STORAGE[kind]
    if not os.path.exists(storage.needs):
        pytest.skip("needs " + storage.needs)
    install_fakes(node)
    a, b = (Resource(node, kind, NAMES[who], {key: value.format(n=n) for key, value in storage.params.items()})
            for who, n in (("a", 1), ("b", 10)))

    def active():
        return [n for n in (1, 10) if node.run("sh", "-c", "cd /var/fake; " + storage.active.format(n=n)).code == 0]

    with lab_disk.volume_group(node, tmp_path) if kind == "lvm" else contextlib.nullcontext():
        a.stop_twice()
        b.do("start")
        a.do("monitor", NOT_RUNNING)
        a.do("start")
        a.do("start")
        a.do("monitor")
        assert active() == [1, 10]

        # These types have no pid files, and keep other records below /run.
        sh(node, "rm -rf /run/hawser-resources /run/resource-agents/*")
        a.stop_twice()
        assert active() == [10]

        node.write("/var/fake/hang", "")
        a.interrupt_start(lambda: os.path.exists(node.path("/var/fake/hung")))
        sh(node, "rm /var/fake/hang /var/fake/hung")
        a.stop_twice()
        assert active() == [10]

        a.do("start")
        sh(node, storage.gone)
        a.stop_twice()
        assert active() == [10]

        # The program reports a stop that has not happened.
        node.write("/var/fake/ignore", "")
        b.do("stop", 1)
        sh(node, "rm /var/fake/ignore; [ ! -e /var/fake/active/md10 ] || ln -s /var/fake/md10 /dev/shm/md10")
        b.stop_twice()
        assert active() == []


@pytest.mark.skipif(not os.path.exists("/sbin/lvm"), reason="needs the package lvm2")
def test_lvm_tags_in_real_metadata(node, tmp_path):
    install_fakes(node)
    node.write("/run/cman_tool", "#!/bin/sh\n[ $1 = status ] && echo 'Node name: n1' || printf 'M n1\\nM n2\\nX n3\\n'",
               0o755)
    sh(node, "mount --bind /run/cman_tool $(sed -n 's/^cman_tool=//p' %slvm)" % AGENTS)
    a = Resource(node, "lvm", "l", dict(vg_name="vg", lv_name="data1"))

    def tags():
        return sh(node, "lvs --noheadings --separator '|' -o vg_tags,lv_tags vg").split()

    with lab_disk.volume_group(node, tmp_path) as (first, _):
        sh(node, "lvchange --addtag n2 vg/data10")
        a.do("start", 1, "belongs to n2")
        sh(node, "lvchange --deltag n2 --addtag n3 vg/data10; vgchange --addtag n3 --addtag backup vg; "
           "sed -i 's/activation = 0/& system_id_source = \"uname\"/' /etc/lvm/lvm.conf; vgchange -y --systemid n3 vg")
        a.do("start", says="taken over from n3")
        assert tags() == ["backup|n1", "backup|"]
        a.do("stop")
        sh(node, "vgchange -y --systemid '' vg; vgchange --addtag n3 vg")
        node.write("/etc/lvm/lvm.conf", lab_disk.LVM_CONF % ('"a|^%s$|",' % first))
        a.do("start", says="disks of vg are missing")
        assert tags() == ["backup|n1", "backup|"]
        a.do("stop")
        assert tags() == ["backup|", "backup|"]


def test_deep_check_of_lvm_reads_no_missing_leg(node):
    legs = ["my--vg-data_rimage_0-missing_0_0", "my--vg-data_rimage_0", "my--vg-data_rmeta_0"]
    node.write("/var/fake/dmsetup", "#!/bin/sh\nprintf '%%s\\n' my--vg-data my--vg-a--b %s\n" % " ".join(legs), 0o755)
    sh(node, """mount -t tmpfs fakes /usr/local/sbin; cd /usr/local/sbin; cp /var/fake/dmsetup .; ln -s /bin/true lvm
        printf '#!/bin/sh\\n[ "$3" = /proc/misc ] || exec /bin/grep "$@"\\n' >grep
        printf '#!/bin/sh\\n[ -e "/run/${1##*/}" ]\\n' >dd; chmod +x grep dd
        touch /run/my--vg-data /run/my--vg-a--b""")
    group = Resource(node, "lvm", "l", dict(vg_name="my-vg"))
    group.do("monitor", OCF_CHECK_LEVEL=10)
    sh(node, "rm /run/my--vg-a--b")
    group.do("monitor", 1, "my--vg-a--b cannot be read", OCF_CHECK_LEVEL=10)


def test_nfsclient_refuses_a_path_with_a_blank(node):
    sh(node, "mkdir '/run/a b'")
    client = Resource(node, "nfsclient", "c", dict(clientspec="10.77.0.0/24", directory="/run/a b"))
    client.do("start", 6, "has a blank")


def test_iscsi_stop_fails_while_the_kernel_has_the_session(node):
    install_fakes(node)
    a = Resource(node, "iscsi", "i", {key: value.format(n=1) for key, value in STORAGE["iscsi"].params.items()})
    a.do("start")
    sh(node, "rm /etc/iscsi/iscsid.conf")
    a.do("stop", 1, "start iscsid")


def test_nfsexport_leaves_the_server_to_its_neighbour(node):
    install_fakes(node)
    a, b = (Resource(node, "nfsexport", NAMES[who], {}) for who in "ab")
    for resource in (a, b):
        resource.env["HAWSER_NFSD_THREADS"] = "/var/fake/threads"
    sh(node, "cd /var/fake; echo 0 >threads; : >hang")
    a.interrupt_start(lambda: os.path.exists(node.path("/var/fake/hung")))
    sh(node, "rm /var/fake/hang /var/fake/hung")
    a.do("stop")
    a.do("monitor", NOT_RUNNING)
    for resource, action in ((a, "start"), (b, "start"), (a, "stop"), (a, "stop"), (b, "monitor")):
        resource.do(action)


def test_nfsserver(node):
    """A node has one NFS server, so a second resource only gets a warning."""
    install_fakes(node)
    sh(node, """mount -t tmpfs fakes /proc/fs; mkdir /proc/fs/nfsd; ln -s /var/fake/threads /proc/fs/nfsd
        ln -sf /var/fake/program /etc/init.d/nfs-kernel-server; mkdir -p /var/lib/nfs; : >/var/fake/hang""")
    a, b = (Resource(node, "nfsserver", NAMES[who], dict(path="/run/export%d" % n)) for who, n in (("a", 1), ("b", 10)))
    a.interrupt_start(lambda: os.path.exists(node.path("/var/fake/hung")))
    sh(node, "rm /var/fake/hang /var/fake/hung")
    a.stop_twice()
    assert not is_mounted(node, "/var/lib/nfs")
    assert "<warning>" not in node.run(*a.argv("start"), timeout=SLOW, check=True).err
    a.do("monitor")
    b.do("start", says="lose their locks")
    sh(node, "rm -r /run/export1/.clumanager/nfs/*")
    a.stop_twice()
    assert not is_mounted(node, "/var/lib/nfs") and node.read("/var/fake/threads") == "0\n"


LIBVIRT = """getent passwd libvirt-qemu || useradd -r libvirt-qemu; mkdir -p /var/log/libvirt /etc/libvirt
printf '%s\\n' 'user="root"' 'group="root"' 'security_driver="none"' 'stdio_handler="file"' 'namespaces=[]' \\
    'cgroup_controllers=[]' >/etc/libvirt/qemu.conf
echo 'auth_unix_rw="none"' >/etc/libvirt/libvirtd.conf; libvirtd -d"""
GUEST = """<domain type="qemu"><!-- <name>not</name> --><name>%s</name><memory unit="MiB">8</memory>
<os><type arch="x86_64">hvm</type></os><features><tcg><tb-cache unit="MiB">8</tb-cache></tcg></features></domain>"""


@pytest.mark.skipif(not all(map(shutil.which, ("libvirtd", "virsh", "qemu-system-x86_64"))),
                    reason="needs the packages libvirt-daemon, libvirt-clients and qemu-system-x86")
def test_guest(node):
    names = ("it's $g, 1", "it's $g, 10")
    a, b = (Resource(node, "vm", name, dict(path="/none:/etc/guests", CRM_meta_timeout="2000")) for name in names)
    for name in names:
        node.write("/etc/guests/%s.xml" % name, GUEST % name.replace("'", "&apos;"))
    a.stop_twice()
    sh(node, LIBVIRT)
    node.run("virsh", "define", "/etc/guests/%s.xml" % names[0], timeout=SLOW, check=True)
    b.do("start")
    of_b = node.pids_of("qemu-system-x86_64")
    a.interrupt_start(lambda: glob.glob(node.path("/run/hawser-resources/*.lock"))[1:] and node.pids_of("virsh"))
    wait_for(lambda: node.run(*a.argv("stop"), timeout=SLOW).code == 0, "a stop within its short timeout", timeout=SLOW)
    assert node.pids_of("qemu-system-x86_64") == of_b and not node.pids_of("virsh")
    a.do("start", OCF_RESKEY_status_program="/bin/test 'a b' != c")
    a.do("monitor", 1, "status_program", OCF_RESKEY_status_program="/bin/test a = b", OCF_CHECK_LEVEL=10)
    sh(node, "rm -r /etc/guests /run/hawser-resources")
    a.do("monitor")
    a.do("stop", 1, "no_kill", OCF_RESKEY_no_kill=1)
    a.stop_twice()
    assert node.pids_of("qemu-system-x86_64") == of_b
    assert sh(node, "virsh list --all --persistent --name") == names[0]
    node.kill("libvirtd")
    b.do("monitor")
    b.do("stop", 1, "start libvirtd")
    a.stop_twice()


@pytest.mark.skipif(not all(map(shutil.which, ("libvirtd", "virsh", "qemu-system-x86_64", "swtpm_setup"))),
                    reason="needs the packages libvirt-daemon, libvirt-clients, qemu-system-x86 and swtpm-tools")
@pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_guest_keeps_its_tpm_state(node):
    tpm = '<devices><!-- <tpm> --><tpm model="tpm-tis"><backend\ntype="emulator" version="2.0"/></tpm></devices>'
    node.write("/etc/g.xml", (GUEST % "g").replace("</domain>", tpm + "</domain>"))
    # Keys and certificates take seconds to make, and swtpm starts without them.
    node.write("/run/setup", '#!/bin/sh\n[ "$1" != --print-capabilities ] || exec /run/swtpm_setup "$@"\n', 0o755)
    sh(node, "cp /usr/bin/swtpm_setup /run; mount --bind /run/setup /usr/bin/swtpm_setup")
    sh(node, LIBVIRT.replace("'namespaces=[]'", """'namespaces=[]' 'swtpm_user="root"' 'swtpm_group="root"'"""))
    guest = Resource(node, "vm", "g", dict(xmlfile="/etc/g.xml", CRM_meta_timeout="2000"))
    guest.do("start", says="put that folder on shared storage")
    uuid = sh(node, "virsh domuuid g")
    key = "/var/lib/libvirt/swtpm/%s/tpm2/key" % uuid
    node.write(key, "secret")
    guest.do("stop")
    guest.do("start")
    assert sh(node, "virsh domuuid g") == uuid and node.read(key) == "secret"
    guest.do("stop")
    # As an earlier release starts it. The guest is stopped, or powers itself off.
    sh(node, "sed -i 's,</domain>,<uuid>%s</uuid>&,' /etc/g.xml" % uuid)
    for by_itself in (False, True):
        sh(node, "virsh create /etc/g.xml")
        if by_itself:
            guest.do("monitor")
            sh(node, "virsh destroy g")
            assert not node.read(key)
        guest.do("stop")
        guest.do("start")
        assert node.read(key) == "secret"
        guest.do("stop")
