# SPDX-License-Identifier: GPL-2.0-or-later
"""Every server type keeps one contract, with Debian's own programs."""
import collections
import copy
import glob
import os
import shlex
import shutil

import pytest
from hawserlab import Lab, lab_disk, wait_for
from hawserlab.lab_agents import IPS, NAMES, NOT_RUNNING, OCF, SLOW, Resource, cases, fresh_node, sh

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
def rebooted_node(lab):
    return fresh_node(lab)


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


@pytest.mark.parametrize("kind", cases(["tomcat"], []))
def test_the_package_of_rhel_has_no_catalina_sh(node, templates, kind):
    make_server(node, templates, kind, "a", NAMES["a"], "/var/a")
    a = Resource(node, kind, NAMES["a"], dict(config_file="/var/a/conf"), IPS["a"])
    sh(node, "mv /var/tomcat-a /var/rhel; install -d -g tomcat /var/lib/rhel/webapps; ln -s /var/lib/rhel/* /var/rhel")
    sh(node, "mkdir -p /var/rhel/bin; ln -s /usr/share/tomcat10/lib /var/rhel; "
       "ln -s /usr/share/tomcat10/bin/*.jar /var/rhel/bin; echo CATALINA_HOME=/var/rhel >>/var/a/conf")
    a.do("start")
    assert sh(node, "ps -o user= -C java") == "tomcat"
    assert [who_answers(node, kind, ip) for ip in IPS.values()] == ["a", ""]
    a.do("monitor")
    a.stop_twice()
    assert not node.pids_of("java")


@pytest.mark.parametrize("kind", cases(SERVERS, ["nginx", "postgres"]))
def test_server(node, templates, kind):
    program = SERVERS[kind].program
    folders = {"a": "/var/%s $x" % kind, "b": "/var/%s $x2" % kind}
    a, b = (make_server(node, templates, kind, who, NAMES[who], folders[who]) for who in "ab")
    other = bystander(node)
    a.stop_twice()
    a.do("validate-all")
    a.do("validate-all", 0 if kind in ("tomcat", "smb") else 5, OCF_RESKEY_config_file="/var/typo")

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


@pytest.mark.parametrize("kind", cases([kind for kind, server in SERVERS.items() if server.released],
                                       ["nginx", "mysql"]))
def test_server_of_an_earlier_release_is_found_and_stopped(node, templates, kind):
    folder = "/var/old-" + kind
    resource = make_server(node, templates, kind, "a", "old", folder)
    agent, params = SERVERS[kind].released.format(dir=folder, who="a", ip=IPS["a"]).split(" ", 1)
    sh(node, "mkdir -p /run/resource-agents; install -d -o openldap /run/slapd; install -d -o mysql /var/log/mysql; "
       "OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=%s-old %s %s%s start" % (kind, params, OCF, agent))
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
    "openldap": "slapd -u openldap -f {dir}/conf -h ldap:///",
}


@pytest.mark.parametrize("way", cases(BY_HAND, ["mysql", "openldap"]))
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


def start_postgres_by_hand(node, folder, listen):
    sh(node, "install -d -o postgres /run/postgresql; cd /; runuser -u postgres -- %s/pg_ctl -w -l /run/postgresql/log "
       "-D %s/data -o '-c config_file=%s/conf -h %s' start" % (PG, folder, folder, listen))
    return sh(node, "head -n 1 %s/data/postmaster.pid" % folder)


@pytest.mark.parametrize("kind", cases(["postgres", "mysql"], ["postgres"]))
def test_later_address_does_not_take_a_database_off_the_first(node, templates, kind):
    resource = make_server(node, templates, kind, "a", "a", "/var/late-" + kind)
    sh(node, "echo %s >>/var/late-%s/conf" % ("bind-address=127.0.0.1" if kind == "mysql" else
                                              "listen_addresses=localhost", kind))
    resource.do("start", OCF_RESKEY_RGMANAGER_ip=IPS["a"] + " 192.0.2.9")
    assert who_answers(node, kind, IPS["a"]) == "a"
    resource.do("stop")


@pytest.mark.parametrize("kind", cases(["postgres", "mysql"], ["mysql"]))
def test_wildcard_of_a_database_stays_for_a_later_address(node, templates, kind):
    resource = make_server(node, templates, kind, "a", "a", "/var/wild-" + kind)
    sh(node, 'echo "%s" >>/var/wild-%s/conf' % ("bind-address=0.0.0.0" if kind == "mysql" else
                                                "listen_addresses='*'", kind))
    resource.do("start", OCF_RESKEY_RGMANAGER_ip=IPS["a"] + " 192.0.2.9")
    assert who_answers(node, kind, IPS["b"]) == "a"
    resource.do("stop")


def test_server_of_an_operator_must_listen_on_the_address_of_the_service(node, templates):
    resource = make_server(node, templates, "postgres", "a", "a", "/var/local-only")
    start_postgres_by_hand(node, "/var/local-only", "127.0.0.1")
    resource.do("monitor", OCF_RESKEY_RGMANAGER_ip="")
    resource.do("monitor", 1, "does not listen on " + IPS["a"])
    resource.do("start")
    assert who_answers(node, "postgres", IPS["a"]) == "a"
    resource.do("stop")
    pid = start_postgres_by_hand(node, "/var/local-only", IPS["a"])
    resource.do("start")
    assert node.read(resource.do("monitor").split()[-1]).split()[0] == pid
    resource.do("stop")


def test_postgres_on_a_hidden_folder_never_writes_to_the_mounted_one(node, templates):
    resource = make_server(node, templates, "postgres", "a", "a", "/var/covered")
    sh(node, "cp -a /var/covered /var/disk")
    start_postgres_by_hand(node, "/var/covered", "0.0.0.0")
    mount = Resource(node, "fs", "f", dict(source="/var/disk", mountpoint="/var/covered"))
    mount.do("start", 1, "(postgres) keeps data in /var/covered")
    before = sh(node, "mount --bind /var/disk /var/covered; cksum /var/disk/data/global/pg_control")
    resource.do("monitor", 1, "a mount hides")
    resource.stop_twice()
    assert not node.pids_of("postgres") and sh(node, "cksum /var/disk/data/global/pg_control") == before
    resource.do("start")
    resource.do("stop")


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


@pytest.mark.parametrize("kind, file, signal", [("nginx", "x.site", "HUP"), ("apache", "x.ports", "USR1")])
def test_a_check_completes_a_reload_by_the_servers_own_tools(node, templates, kind, file, signal):
    resource = make_server(node, templates, kind, "a", "n", "/var/reloaded-" + kind)
    resource.do("start")
    sh(node, "sed -i 's/8[01]/82/g' /var/reloaded-%s/%s" % (kind, file))
    copies = "cd /run/hawser-resources/%s-n/conf; cat httpd.conf* .hawser.conf*" % kind
    for _ in range(2):  # to read the copy is no reload
        resource.do("monitor")
        assert ":82" not in node.run("sh", "-c", copies).out
    sh(node, "kill -s %s $(cat /run/server.pid)" % signal)

    def listens_after_check(port):
        resource.do("monitor")
        return "%s:%d " % (IPS["a"], port) in sh(node, "ss -ltn")
    wait_for(lambda: listens_after_check(82), "the new port")

    sh(node, "sed -i 's/82/83/g' /var/reloaded-%s/%s" % (kind, file))
    sh(node, "kill -s %s $(cat /run/server.pid)" % signal)
    wait_for(lambda: listens_after_check(83), "the second reload")


def test_a_check_completes_a_reload_that_an_outdated_copy_has_failed(node, templates):
    resource = make_server(node, templates, "nginx", "a", "n", "/var/outdated")
    node.write("/var/outdated/y.site", "")
    resource.do("start")
    sh(node, "rm /var/outdated/y.site; sed -i \"s/'a'/new/\" /var/outdated/x.site; kill -s HUP $(cat /run/server.pid)")

    def is_loaded():
        resource.do("monitor")
        return who_answers(node, "nginx", IPS["a"]) == "new"
    wait_for(is_loaded, "the edit")


@pytest.mark.parametrize("kind, file, text, signal", [
    ("nginx", "y.site", "server { listen %d; }\n", "HUP"), ("apache", "y.ports", "Listen %d\n", "USR1")])
def test_a_port_that_a_reload_has_bound_on_the_wildcard_stays_there(node, templates, kind, file, text, signal):
    resource = make_server(node, templates, kind, "a", "n", "/var/new-port-" + kind)
    path = "/var/new-port-%s/%s" % (kind, file)
    node.write(path, "")
    resource.do("start")
    node.write(path, text % 86)
    sh(node, "kill -s %s $(cat /run/server.pid)" % signal)
    wait_for(lambda: ":86 " in sh(node, "ss -ltn"), "the first port")
    resource.do("monitor")
    node.write(path, text % 86 + text % 87)
    sh(node, "/run/hawser-resources/%s-n/reload" % kind)
    wait_for(lambda: node.run("curl", "-sI", "-m5", "http://%s:87/" % IPS["a"]).code == 0, "the second port")
    resource.do("monitor", OCF_CHECK_LEVEL=10)


@pytest.mark.parametrize("listen, socket", [("[::]:81", "[::]:81 "), ("[::]:86 ipv6only=off", "*:86 ")])
def test_nginx_keeps_only_the_wildcard_that_it_has_bound(node, templates, listen, socket):
    resource = make_server(node, templates, "nginx", "a", "n", "/var/family")
    sh(node, "sed -i 's/listen ....:81;//' /var/family/x.site")
    node.write("/var/family/y.site", "")
    resource.do("start")
    node.write("/var/family/y.site", "server { listen %s; }\n" % listen)
    sh(node, "kill -s HUP $(cat /run/server.pid)")
    wait_for(lambda: socket in sh(node, "ss -ltn"), "the wildcard")
    sh(node, "sed -i \"s/'a'/new/\" /var/family/x.site; /run/hawser-resources/nginx-n/reload")
    wait_for(lambda: who_answers(node, "nginx", IPS["a"]) == "new", "the edit")


def test_a_copy_that_nginx_has_refused_gets_the_correction(node, templates):
    resource = make_server(node, templates, "nginx", "a", "n", "/var/refused")
    resource.do("start")
    sh(node, "sed -i 's/return/retrun/' /var/refused/x.site")
    done = node.run("/run/hawser-resources/nginx-n/reload", timeout=SLOW)
    assert done.code and "runs with the former one" in done.err, done
    sh(node, "sed -i \"s/retrun/return/; s/'a'/new/\" /var/refused/x.site")

    def is_loaded():
        resource.do("monitor")
        sh(node, "kill -s HUP $(cat /run/server.pid)")
        return who_answers(node, "nginx", IPS["a"]) == "new"
    wait_for(is_loaded, "the correction")


@pytest.mark.parametrize("site", ["Timeout 9\n", "Listen 84\nErrorLog /var/disabled/logs/log\n"])
def test_apache_survives_a_graceful_restart_without_a_site(node, templates, site):
    resource = make_server(node, templates, "apache", "a", "n", "/var/disabled")
    sh(node, "mkdir -p /var/disabled/logs")
    node.write("/var/disabled/y.ports", site)
    resource.do("start")
    first = sh(node, "stat -c %y /run/server.pid")
    sh(node, "rm -r /var/disabled/y.ports /var/disabled/logs; kill -s USR1 $(cat /run/server.pid)")
    wait_for(lambda: node.run("stat", "-c", "%y", "/run/server.pid").out != first, "the restart")
    resource.do("monitor", OCF_CHECK_LEVEL=10)


def test_apache_gets_the_arguments_of_its_envvars(node, templates):
    resource = make_server(node, templates, "apache", "a", "n", "/var/arguments")
    node.write("/var/arguments/envvars", "export APACHE_ARGUMENTS='-D PROD'\n")
    node.write("/var/arguments/y.ports", "<IfDefine PROD>\nListen 85\n</IfDefine>\n")
    resource.do("start")
    assert IPS["a"] + ":85 " in sh(node, "ss -ltn")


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


def test_smb_resources_with_similar_names_keep_their_own_shares(node):
    sh(node, "mkdir -p /run/samba /var/share-a /var/share-b; echo a >/var/share-a/who; echo b >/var/share-b/who")
    a, b = (Resource(node, "smb", name, dict(RGMANAGER_mounts="s\t/var/share-" + who), IPS[who])
            for who, name in (("a", "x y"), ("b", "x$y")))
    a.do("start")
    b.do("start")
    assert [who_answers(node, "samba", ip) for ip in IPS.values()] == ["a", "b"]
    b.stop_twice()
    assert who_answers(node, "samba", IPS["a"]) == "a"


@pytest.mark.parametrize("kind", cases(["postgres", "tomcat"], ["postgres"]))
def test_server_is_known_under_each_name_of_its_type(node, templates, kind):
    former, current = {"postgres": ("postgres-8", "postgresql"), "tomcat": ("tomcat-6", "tomcat")}[kind]
    old, other = (make_server(node, templates, kind, who, "a/1", "/var/named-%s-%s" % (kind, who)) for who in "ab")
    new = copy.copy(old)
    new.env = dict(old.env)
    old.env["OCF_RESOURCE_INSTANCE"] = former + "-a-1"
    new.env["OCF_RESOURCE_INSTANCE"] = other.env["OCF_RESOURCE_INSTANCE"] = current + "-a-1"
    for starter, stopper in ((old, new), (new, old)):
        watched = starter.do("start")
        if starter is old:
            other.stop_twice()  # The same name, with other data.
        assert stopper.do("monitor") == stopper.do("start") == watched
        stopper.stop_twice()
        assert not node.pids_of(SERVERS[kind].program) and not sh(node, "ls /run/hawser-resources")
