# SPDX-License-Identifier: GPL-2.0-or-later
"""What the nodes find, with Debian's packages as apt leaves them: ports, work by hand and maintenance mode."""
import os
import re

import pytest
from hawserlab import lab_cluster, lab_conf, lab_disk, lab_postgres, lab_systemd, wait_for
from hawserlab.lab_agents import is_mounted, sh

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
DISK = '<fs name="data" device="/var/disk" mountpoint="/var/my-data" fstype="ext4"/>'
IP = '<ip address="%s" sleeptime="0"/>' % lab_conf.VIP
NGINX = '<systemd name="web" unit="nginx"/>'
UNITS = "/etc/systemd/system/"
SLEEPER = "[Service]\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n"
SERVER = """#!/bin/sh
name=${0##*/}-srv
case $1 in
start) cp /bin/sleep /run/$name; setsid -f /run/$name 1000 >>%s 2>&1 ;;
stop) while pkill -x -r D,R,S $name; do sleep 0.1; done ;;
*) pgrep -x -r D,R,S $name ;;
esac
"""
LISTENER = """import socket, time
held = [socket.create_server(("", port)) for port in (80, 389, 445, 53, 3306, 5432)]
time.sleep(900)"""


@pytest.fixture(name="cluster")
def booted_pair(tmp_path):
    conf = lab_conf.cluster_conf(2, rm="", cman='<cman two_node="1" expected_votes="1"/>', token=5000,
                                 post_join_delay=90)
    with lab_disk.disk(str(tmp_path)) as device:
        cluster = lab_cluster.make(2, conf, boot_delay=1, systemd=True)
        with cluster.lab:
            for node in cluster.lab.nodes:
                node.write("/etc/fstab", "")
                for name in ("systemd-fstab", "postgresql"):
                    lab_systemd.add_generator(node, "/lib/systemd/system-generators/%s-generator" % name)
            cluster.start(timeout=150)
            for node in cluster.lab.nodes:
                sh(node, "cp -a %s /var/disk; mkdir /var/my-data" % device)
            yield cluster


def put(node, resources, more=""):
    node.write("/var/s.xml", '<service name="s" domain="routers" %s>%s</service>' % (more, resources))
    return node.run("ccs_tool", "put", "--wait", "/var/s.xml", timeout=120)


def problems(node):
    text = " ".join(node.run("clustat", "--survival", timeout=60).out.split())
    print(text)
    return text


def is_active(node, unit):
    return node.run("systemctl", "-q", "is-active", unit).code == 0


def test_ports_of_all_servers_and_spellings(cluster):
    n1, n2 = cluster.lab.nodes
    lab_postgres.create(n2)
    n2.run("systemd-run", "/usr/bin/python3", "-c", LISTENER, check=True)
    wait_for(lambda: ":5432" in sh(n2, "ss -ltn"), "the listener")
    servers = ["apache", "mysql", "openldap", "named", "samba"]
    n1.write("/var/never.xml", '<service name="never" autostart="0"/>')
    sh(n1, "ccs_tool put /var/never.xml")
    put(n1, IP + NGINX + '<ocf name="pg" type="pgsql"/><postgresql name="x" config_file="%s"/>' % lab_postgres.CONFIG +
        "".join('<%s name="x"/>' % kind for kind in servers), 'depend="service:never"')
    found = re.findall(r"(\w+):\w+: another program listens on port \d+: python3", problems(n1))
    assert set(found) == {"systemd", "ocf", "postgresql", *servers}


def test_a_new_service_waits_for_work_by_hand(cluster):
    n1, n2 = cluster.lab.nodes
    sh(n2, "mount /var/disk /mnt")
    assert put(n1, DISK).code != 0
    assert "on n2, unmount or remove it: umount /mnt" in problems(n1)
    sh(n2, "umount /mnt")
    cluster.wait_service("service:s", owner="n1")

    done = put(n1, '<ocf name="data" type="Filesystem" device="/var/disk" directory="/var/my-data" fstype="ext4"/>')
    assert done.code == 0, done
    sh(n2, "systemd-run -u writer -p StandardOutput=append:/var/my-data/rows sleep 900")
    assert "holds the data of a running process" in problems(n1)
    assert n1.run("clusvcadm", "-r", "s", "-m", "n2", "--force", timeout=90).code != 0
    assert is_active(n2, "writer") and not is_mounted(n2, "/var/my-data")


@pytest.mark.parametrize("pause, state", [(900, "auto-restart"), (0, "running")], ids=["pause", "slow-start"])
def test_a_server_that_systemd_restarts_still_holds_its_data(cluster, pause, state):
    n1, n2 = cluster.lab.nodes
    assert put(n1, DISK).code == 0
    cluster.wait_service("service:s", owner="n1")
    sh(n2, "touch /var/my-data/rows; systemd-run -u reader -p Restart=always -p RestartSec=900 cat /var/my-data/rows")
    assert "holds the data" not in problems(n1)

    n2.write("/var/server", "#!/bin/sh\nmkdir /run/first || exec sleep 900\nexec sleep 900 >>/var/my-data/rows\n",
             0o755)
    sh(n2, "systemd-run -u server -p Restart=always -p RestartSec=%d /var/server" % pause)
    wait_for(lambda: re.search(r"systemctl status \d+ names it", problems(n1)), "the writer")
    first = sh(n2, "systemctl show -p MainPID server")
    sh(n2, "systemctl kill server")
    wait_for(lambda: first not in (shown := sh(n2, "systemctl show -p MainPID,SubState server")) and state in shown,
             "the restart")
    text = problems(n1)
    assert "would not survive the loss of n1" in text and "systemctl stop server.service" in text
    move = n1.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90)
    assert move.code and "(systemd restarts server.service)" in " ".join((move.out + move.err).split()), move
    sh(n2, "mount --bind /bin/false /bin/systemctl")
    assert "would not survive the loss of n1" in problems(n1)
    sh(n2, "umount /bin/systemctl; systemctl stop server.service")
    assert "holds the data" not in problems(n1)


def test_a_dry_run_sees_the_work_of_the_last_moment(cluster):
    n1, n2 = cluster.lab.nodes
    assert put(n1, DISK).code == 0
    sh(n1, "clusvcadm -d s")
    for _ in range(3):
        dry = n2.run("sh", "-c", "mount /var/disk /mnt && clusvcadm -e s --dry-run")
        assert dry.code == 250 and "is mounted on n2" in dry.out, dry
        sh(n2, "umount /mnt && clusvcadm -e s --dry-run")


def test_a_probe_spares_the_stop_of_what_does_not_run(cluster):
    n1, n2 = cluster.lab.nodes
    for node in (n1, n2):
        node.write("/var/noted", '#!/bin/sh\necho "$1 $OCF_RESKEY_CRM_meta_interval" >>/run/calls\n'
                   'exec /usr/lib/ocf/resource.d/heartbeat/Dummy "$1"\n', 0o755)
        sh(node, "mount --bind /var/noted /usr/lib/ocf/resource.d/heartbeat/Delay")
    sh(n2, "systemctl start nginx; touch /run/up")
    loaded = sh(n1, "systemctl show -p UnitsLoadTimestampMonotonic")
    put(n1, NGINX + '<ocf name="a" type="Delay" state="/run/up"/>', 'autostart="0"')
    wait_for(lambda: "stop" in sh(n2, "cat /run/calls") and not is_active(n2, "nginx"), "the stop on n2")
    assert sh(n1, "grep -v meta-data /run/calls") == "monitor 0"
    assert loaded and sh(n1, "systemctl show -p UnitsLoadTimestampMonotonic") == loaded


def test_the_distributions_nginx_agent_joins_a_running_service(cluster):
    n1 = cluster.lab.nodes[0]
    assert put(n1, IP).code == 0
    done = put(n1, IP + '<ocf name="web" type="nginx" configfile="/etc/nginx/nginx.conf"/>')
    assert done.code == 0, done


def test_maintenance_shows_what_runs_and_does_not_end_over_a_part(cluster):
    n1, n2 = cluster.lab.nodes
    sh(n1, "ccs_tool maintenance on")
    put(n1, DISK + '<ocf name="a" type="Dummy" state="/run/up"/>' + NGINX)
    sh(n2, "mount /var/disk /var/my-data; systemctl start nginx")
    done = n1.run("ccs_tool", "maintenance", "off", timeout=90)
    assert done.code and "only a part of service:s runs on n2" in done.err and "ocf:a is not active" in done.err, done
    assert "s runs in part on n2" in problems(n1)
    sh(n2, "touch /run/up")
    wait_for(lambda: "s runs on n2" in problems(n1), "the notice")
    sh(n1, "ccs_tool maintenance off")
    wait_for(lambda: "found running on n2" in n2.log("rgmanager.log"), "the takeover")


@pytest.mark.parametrize("resource, started_by", [("ocf", "cluster"), ("ocf", "unit"), ("native", "cluster")])
def test_systemd_does_not_bring_a_stopped_server_back(cluster, resource, started_by):
    n1 = cluster.lab.nodes[0]
    web = {"native": '<nginx name="web"/>', "ocf": '<ocf name="web" type="nginx" configfile="/etc/nginx/nginx.conf"/>'}

    def state():
        return sh(n1, "systemctl show --value -p SubState nginx").strip()

    # A unit that fails removes its PIDFile=, which the cluster's server has too.
    n1.write(UNITS + "nginx.service.d/override.conf",
             "[Unit]\nAssertPathExists=\n[Service]\nRestart=always\nRestartSec=900\n" +
             "PIDFile=\nExecStart=\nExecStart=/bin/false\n" * (started_by == "cluster"))
    sh(n1, "systemctl daemon-reload")
    if started_by == "unit":
        sh(n1, "ccs_tool maintenance on; systemctl start nginx")
    put(n1, web[resource])
    if started_by == "unit":
        sh(n1, "ccs_tool maintenance off --wait")
    cluster.wait_service("service:s", owner="n1")
    n1.run("systemctl", "start", "nginx")
    assert state() == {"cluster": "auto-restart", "unit": "running"}[started_by]
    sh(n1, "clusvcadm -d s")
    assert state() in ("dead", "failed")
    assert "nginx.service is stopped, since systemd would have restarted" in n1.log("rgmanager.log")


@pytest.mark.parametrize("resource, program", [
    ('<ocf name="web" type="nginx" configfile="/etc/nginx/nginx.conf"/>', r"ocf:web has the agent \S+/nginx"),
    ('<script name="web" file="/etc/init.d/nginx"/>', "script:web has the file /etc/init.d/nginx")],
    ids=["ocf", "script"])
def test_a_part_that_keeps_maintenance_on_is_named_with_its_remedy(cluster, resource, program):
    n1, n2 = cluster.lab.nodes
    sh(n1, "ccs_tool maintenance on")
    put(n1, IP + resource)
    sh(n2, "systemctl start nginx")
    assert n1.run("ccs_tool", "maintenance", "off", timeout=90).code
    text = problems(n1)
    assert re.search(program, text) and "on n2, start the rest or stop that part" in text
    sh(n2, "systemctl stop nginx")
    sh(n1, "ccs_tool maintenance off")
    cluster.wait_service("service:s", owner="n1")

    sh(n1, "ccs_tool maintenance on; nginx -s stop")
    wait_for(lambda: "s runs in part on n1" in problems(n1), "the notice")
    assert "--force" not in problems(n1)
    sh(n1, "ccs_tool maintenance off")


def test_the_check_before_an_upgrade_names_a_server_in_a_mount_point(cluster):
    n1, n2 = cluster.lab.nodes
    assert put(n1, DISK).code == 0
    for node in n1, n2:
        sh(node, "systemd-run -p StandardOutput=append:/var/my-data/log sleep 900")
        sh(node, "systemd-run -u writer -p StandardOutput=append:/var/my-data/rows /bin/python3 -m http.server 5432")
        wait_for(lambda node=node: ":5432" in sh(node, "ss -ltn"), "the server")
        sh(node, "cp $(command -v cmand) /var/newer; mount --bind /var/newer $(command -v cmand)")
    found = "keeps data in /var/my-data"
    wait_for(lambda: found in " ".join(n2.run("cman_tool", "check", "--upgrade").out.split()), "the fault on n2")
    said = " ".join(n1.run("cman_tool", "check", "--upgrade").out.split())
    assert found not in said and "listens on its port 5432 on n2 too" in said and "leave it if" not in said
    n1.write("/var/t.xml", '<service name="t" apart="s"/>')
    sh(n1, "ccs_tool put --wait /var/t.xml")
    assert "leave it if clustat" in " ".join(n1.run("cman_tool", "check", "--upgrade").out.split())
    sh(n2, "systemctl stop writer")
    assert "No other node answers" in " ".join(n1.run("cman_tool", "check", "--upgrade").out.split())


def test_a_disk_of_a_refused_update_is_not_mounted_beside_its_holder(cluster):
    n1, n2 = cluster.lab.nodes
    assert put(n1, IP).code == 0
    sh(n1, "mount /var/disk /mnt")
    put(n1, IP + DISK)
    for _ in range(2):  # each makes a new check, which also finds the service's own address
        problems(n2)
    sh(n1, "systemctl stop hawser.target")
    wait_for(lambda: "start hawser.target on n1" in " ".join(n2.run("clusvcadm", "--why", "s").out.split()), "the bar")
    assert not is_mounted(n2, "/var/my-data")
    sh(n1, "umount /mnt; systemctl start hawser.target")
    cluster.wait_service("service:s")


def test_a_mount_over_data_in_use_is_refused_and_never_made_unasked(cluster):
    n1, n2 = cluster.lab.nodes
    writer = '<systemd name="w" unit="writer"/>'
    for node in n1, n2:
        node.write(UNITS + "writer.service", "[Service]\nStandardOutput=append:/var/my-data/rows\n" + SLEEPER)
        sh(node, "systemctl daemon-reload")
    assert put(n1, writer).code == 0
    cluster.wait_service("service:s", owner="n1")
    for node in n1, n2:
        done = put(node, DISK + writer)
        assert done.code and "would hide data that is in use: on n1, process" in done.err, done
    assert "my-data" not in n1.read(lab_conf.CLUSTER_CONF)

    sh(n2, "ccs_tool put --force /var/s.xml")
    wait_for(lambda: "holds the data of a running process" in problems(n2), "the refusal")
    for node in n2, n1:
        sh(node, "systemctl stop hawser.target")
    for node in n1, n2:
        sh(node, "systemctl --no-block start hawser.target")
    wait_for(lambda: sh(n2, "clustat -x || :").count('rgmanager="1"') == 2, "both members")
    wait_for(lambda: "an operator on n1" in " ".join(n2.run("clusvcadm", "--why", "s").out.split()), "the bar")
    assert not is_mounted(n1, "/var/my-data") and not is_mounted(n2, "/var/my-data")
    sh(n2, "clusvcadm -e s")
    cluster.wait_service("service:s")


@pytest.mark.parametrize("database", [
    '<postgresql name="db" config_file="%s"/>' % lab_postgres.CONFIG,
    '<systemd name="db" unit="postgresql@%s"/>' % lab_postgres.CLUSTER.replace("/", "-")], ids=["native", "unit"])
def test_a_running_database_keeps_its_disk(cluster, database):
    n1, n2 = cluster.lab.nodes
    disk = DISK.replace("/var/my-data", "/var/lib/postgresql")
    sh(n1, "mount /var/disk /var/lib/postgresql; chown postgres /var/lib/postgresql; rm -rf /etc/postgresql/*")
    lab_postgres.create(n1)
    sh(n1, "umount /var/lib/postgresql; systemctl daemon-reload")
    put(n1, disk + database)
    cluster.wait_service("service:s", owner="n1")
    renamed = n1.read(lab_conf.CLUSTER_CONF).replace('name="s"', 'name="t"').replace("/var/lib/postgresql", "/mnt")
    n1.write("/var/renamed.conf", re.sub(r'config_version="\d+"', 'config_version="99"', renamed))
    refused = [put(n1, database), put(n2, disk.replace("postgresql", "postgres") + database),
               n1.run("ccs_tool", "update", "--dry-run", "/var/renamed.conf")]
    sh(n1, "clusvcadm -Z s")
    for done in *refused, put(n1, database):
        assert done.code and "would lose the disk in /var/lib/postgresql," in done.err, done
    put(n1, disk + IP + database)
    assert "was changed while it was frozen" in n2.run("clusvcadm", "-U", "s", "--dry-run").err
    sh(n1, "clusvcadm -U s")
    assert put(n1, disk.replace("postgresql", "postgresql/") + database + NGINX).code == 0
    split = re.sub("(<service name=.s.[^>]*>)(.*?)(<fs [^>]*>)", r'<service name="d">\3</service>\1\2',
                   n1.read(lab_conf.CLUSTER_CONF), flags=re.S)
    n1.write("/var/split.conf", re.sub(r'config_version="\d+"', 'config_version="99"', split))
    assert n1.run("ccs_tool", "update", "--dry-run", "/var/split.conf").code
    assert "would lose the disk" in put(n1, database).err
    assert put(n1, NGINX).code == 0


def test_no_survival_is_promised_while_an_update_is_applied(cluster):
    n1, n2 = cluster.lab.nodes
    for node in n1, n2:
        node.write("/var/slow", '#!/bin/sh\n[ $1 = start ] || exit 0\n'
                   'touch /run/begun; until [ -e /run/go ]; do sleep 0.1; done\n', 0o755)
    assert put(n1, IP).code == 0
    assert "under way" not in problems(n2)
    n1.write("/var/s.xml", n1.read("/var/s.xml").replace(IP, IP + '<script name="slow" file="/var/slow"/>'))
    sh(n1, "systemd-run $(command -v ccs_tool) put /var/s.xml")
    wait_for(lambda: n1.run("test", "-e", "/run/begun").code == 0, "the start")
    assert "an update is under way" in problems(n2)
    sh(n1, "touch /run/go")
    wait_for(lambda: "under way" not in problems(n2), "the verdict")


def test_a_mount_is_not_removed_unseen(cluster):
    n1, n2 = cluster.lab.nodes
    writer = '<systemd name="w" unit="writer"/>'
    for node in n1, n2:
        node.write(UNITS + "writer.service", "[Service]\nStandardOutput=append:/var/my-data/rows\n" + SLEEPER)
        sh(node, "systemctl daemon-reload")
    assert put(n1, DISK + writer).code == 0
    cluster.wait_service("service:s", owner="n1")
    sh(n1, "systemctl stop hawser-tasks")
    assert "n1 has not told whether a process keeps data there" in put(n2, writer).err
    sh(n1, "systemctl restart hawser-tasks")
    sh(n2, "systemctl stop rgmanager")
    assert "would lose the disk in /var/my-data, where process" in put(n2, writer).err
    assert is_mounted(n1, "/var/my-data")


def test_a_dry_run_probes_the_new_definition(cluster):
    n1, n2 = cluster.lab.nodes
    assert put(n1, IP).code == 0
    cluster.wait_service("service:s", owner="n1")
    n2.write("/var/guard.xml", '<service name="s" domain="routers" guard="1">%s</service>' % IP)
    sh(n1, "systemctl stop dlmd")
    wait_for(lambda: "would be refused or fail on n1" in sh(n2, "ccs_tool put --dry-run /var/guard.xml"), "the warning")
    sh(n1, "systemctl start dlmd")
    assert "would be refused" not in sh(n2, "ccs_tool put --dry-run /var/guard.xml")


def test_a_server_keeps_the_disk_of_another_service_and_after_work_by_hand(cluster):
    n1, n2 = cluster.lab.nodes
    writer = '<systemd name="w" unit="writer"/>'
    for node in n1, n2:
        node.write(UNITS + "writer.service", "[Service]\nStandardOutput=append:/var/my-data/rows\n" + SLEEPER)
        sh(node, "systemctl daemon-reload")
    n1.write("/var/d.xml", '<service name="d" domain="routers">%s</service>' % DISK)
    sh(n1, "ccs_tool put --wait /var/d.xml")
    assert put(n1, writer, 'with="d" depend="service:d"').code == 0
    cluster.wait_service("service:s", owner="n1")
    typo = ("ccs_tool", "set", "service:d", "fs:data", "mountpoint=/var/my-date")
    for done in n2.run(*typo), put(n2, writer), put(n2, '<ocf name="x" type="Dummy"/>'):
        assert done.code and "service:s would lose the disk in /var/my-data, where process" in done.err, done

    def dry_run(services):
        text = re.sub("<service .*</service>", services, n1.read(lab_conf.CLUSTER_CONF), flags=re.S)
        n2.write("/var/next.conf", re.sub(r'config_version="\d+"', 'config_version="99"', text))
        return n2.run("ccs_tool", "update", "--dry-run", "/var/next.conf")
    for harmful in ('<service name="d" with="s">%s</service><service name="s">%s</service>',
                    '<service name="d">%s</service><service name="s" with="d"/><service name="t">%s</service>'):
        assert "would lose the disk" in dry_run(harmful % (DISK, writer)).err
    assert dry_run('<service name="t">%s</service><service name="s">%s</service>' % (DISK + writer, NGINX)).code == 0

    sh(n1, "ccs_tool maintenance on; systemctl stop writer")
    assert "A stopped server may have its data there" in n2.run(*typo).err
    sh(n1, "umount /var/my-data")
    sh(n2, "mount /var/disk /var/my-data; systemctl start writer")
    assert "keeps data on n2" in n1.run(*typo).err
    sh(n2, "systemctl stop writer; umount /var/my-data")
    n1.run(*typo, check=True)
    wait_for(lambda: "runs as it was defined before" in sh(n2, "clusvcadm --why d"), "the deferral")


def test_a_refusal_names_the_programs_that_lose_the_disk(cluster):
    n1, n2 = cluster.lab.nodes
    writer, idle = '<systemd name="w" unit="writer"/>', '<systemd name="i" unit="idle"/>'
    for node in n1, n2:
        node.write(UNITS + "writer.service", "[Service]\nStandardOutput=append:/var/my-data/rows\n" + SLEEPER)
        node.write(UNITS + "idle.service", SLEEPER)
        sh(node, "systemctl daemon-reload")
    assert put(n1, DISK + idle + writer).code == 0
    cluster.wait_service("service:s", owner="n1")
    sh(n1, "systemd-run -p StandardOutput=append:/var/my-data/by-hand sleep 1000")
    said = put(n2, idle + writer).err
    assert "systemd:i of service:s and systemd:w of service:s would lose the disk" in said, said
    assert "--force" not in said and "only end it" not in said, said
    text = n1.read(lab_conf.CLUSTER_CONF)
    text = re.sub("<service .*</service>", '<service name="s">%s</service><service name="t">%s</service>'
                  % (DISK + writer, idle), text, flags=re.S)
    n2.write("/var/next.conf", re.sub(r'config_version="\d+"', 'config_version="99"', text))
    said = n2.run("ccs_tool", "update", "--dry-run", "/var/next.conf").err
    assert "ccs_tool: systemd:i of service:s would lose" in said and "only end it" in said, said
    assert "--force" not in said and "clusvcadm -e service:s" in said, said


def test_a_server_that_was_restarted_by_hand_holds_no_other_program_on_its_disk(cluster):
    n1, n2 = cluster.lab.nodes
    db, app, idle = ('<script name="%s" file="/var/%s"><action name="status" interval="1"/></script>' % (name, name)
                     for name in ("db", "app", "idle"))
    for node in n1, n2:
        node.write("/var/db", SERVER % "/var/my-data/rows", 0o755)
        node.write("/var/app", SERVER % "/dev/null", 0o755)
        node.write("/var/idle", "#!/bin/sh\n", 0o755)
    assert put(n1, DISK + db + app + idle).code == 0
    cluster.wait_service("service:s", owner="n1")
    wait_for(lambda: "/run/db-srv" in sh(n1, "cat /run/hawser/programs/script:db || :"), "the record")

    def refusal(leaves, stays):
        text = re.sub("<service .*</service>", '<service name="s">%s</service><service name="t">%s</service>'
                      % (DISK + stays, leaves), n1.read(lab_conf.CLUSTER_CONF), flags=re.S)
        n2.write("/var/next.conf", re.sub(r'config_version="\d+"', 'config_version="99"', text))
        done = n2.run("ccs_tool", "update", "--dry-run", "/var/next.conf")
        return done.err if done.code else None
    # A resource that never had a process is no reason, nor is a process that the leaving one still has.
    sh(n1, "setsid -f /run/app-srv 1001 >>/var/my-data/more 2>&1")
    assert "script:app of service:s would lose the disk" in refusal(app, db + idle)
    sh(n1, "clusvcadm -Z s; /var/db stop; /var/db start; clusvcadm -U s")
    assert "script:app of service:s would lose the disk" in refusal(app, db + idle)
    sh(n1, "pkill -xf '/run/app-srv 1001'")
    assert refusal(app, db + idle) is None
    assert "script:idle of service:s would lose the disk" in refusal(idle, db + app), "it may have found it running"
    assert "script:db of service:s would lose the disk" in refusal(db, app + idle)

    # app may have started a unit or a container.
    for start, stop in (("systemd-run -u x -p StandardOutput=append:/var/my-data/more /run/db-srv 1001",
                         "systemctl stop x"),
                        ("unshare -m setsid -f /run/db-srv 1001 >>/var/my-data/more 2>&1",
                         "pkill -xf '/run/db-srv 1001'")):
        sh(n1, start)
        assert "script:app of service:s would lose the disk" in refusal(app, db + idle), start
        sh(n1, stop)
    sh(n1, "clusvcadm -Z s; /var/app stop; /var/app start; clusvcadm -U s")
    assert refusal(app, db + idle) is None
    sh(n1, "clusvcadm -d s")
    assert not sh(n1, "ls /run/hawser/programs")


def test_another_script_of_the_same_interpreter_is_no_restarted_server(cluster):
    n1, n2 = cluster.lab.nodes
    python, app = ('<script name="%s" file="/var/%s"><action name="status" interval="1"/></script>' % (name, name)
                   for name in ("python", "app"))
    for node in n1, n2:
        node.write("/var/python", SERVER % "/var/my-data/rows", 0o755)
        node.write("/var/app", SERVER % "/dev/null", 0o755)
    assert put(n1, DISK + python + app).code == 0
    wait_for(lambda: "python-srv 1000" in sh(n1, "cat /run/hawser/programs/script:python || :"), "the record")
    sh(n1, "clusvcadm -Z s; /var/python stop; /var/python start; clusvcadm -U s")
    text = re.sub("<service .*</service>", '<service name="s">%s</service><service name="t">%s</service>'
                  % (DISK + python, app), n1.read(lab_conf.CLUSTER_CONF), flags=re.S)
    n2.write("/var/next.conf", re.sub(r'config_version="\d+"', 'config_version="99"', text))
    sh(n2, "ccs_tool update --dry-run /var/next.conf")
    sh(n1, "setsid -f /run/python-srv 1001 >>/var/my-data/more 2>&1")
    assert "would lose the disk" in n2.run("ccs_tool", "update", "--dry-run", "/var/next.conf").err


def test_a_taken_port_and_a_wrong_type_are_seen_before_they_stop_the_service(cluster):
    n1, n2 = cluster.lab.nodes
    assert put(n1, DISK).code == 0
    cluster.wait_service("service:s", owner="n1")
    n1.run("systemd-run", "/usr/bin/python3", "-c", LISTENER, check=True)
    n2.write("/var/web.xml", n1.read("/var/s.xml").replace(DISK, DISK + NGINX))
    wait_for(lambda: "listens on port 80" in sh(n2, "ccs_tool put --dry-run /var/web.xml"), "the warning")
    sh(n1, "mkdir /run/bin; ln -s /bin/false /run/bin/mount.xfs; mount --bind /run/bin /usr/local/sbin")
    n2.write("/var/xfs.xml", n1.read("/var/s.xml").replace("ext4", "xfs"))
    wait_for(lambda: "holds ext4, not xfs" in sh(n2, "ccs_tool put --dry-run /var/xfs.xml"), "the wrong type")
    n2.write("/var/none.xml", n1.read("/var/s.xml").replace("/var/disk", "/dev/none"))
    said = " ".join(sh(n2, "ccs_tool put --dry-run /var/none.xml").split())
    assert said.count("fail on n1") == 1 and "/dev/none does not exist" in said, said
    n2.write("/var/typo.xml", n2.read("/var/web.xml").replace(NGINX, NGINX + '<systemd name="x" unit="typo"/>'))
    wait_for(lambda: "the unit typo is missing" in sh(n2, "ccs_tool put --dry-run /var/typo.xml"), "the second unit")
    sh(n1, "clusvcadm -Z s")
    wait_for(lambda: "listens on port 80" in sh(n2, "ccs_tool put --dry-run /var/web.xml"), "the deferred start")
    sh(n1, "clusvcadm -U s")
    done = put(n1, DISK.replace("ext4", "xfs"))
    assert "holds ext4, not xfs" in done.out + done.err and is_mounted(n1, "/var/my-data"), done


def test_a_database_keeps_the_address_that_it_listens_on(cluster):
    n1 = cluster.lab.nodes[0]
    database = '<postgresql name="db" %s>%s</postgresql>'
    put(n1, IP + database % ("", ""), 'autostart="0"')
    done = put(n1, database % ("", IP), 'autostart="0"')
    assert done.code and "would then no longer listen there" in done.err, done
    assert put(n1, database % ('postmaster_options="-c listen_addresses=*"', IP), 'autostart="0"').code == 0


def test_a_new_database_that_no_client_can_reach_is_a_problem(cluster):
    n1, n2 = cluster.lab.nodes
    for node in n1, n2:
        sh(node, "rm -rf /etc/postgresql/*")
        lab_postgres.create(node)
    database = '<postgresql name="db" config_file="%s" %%s>%%s</postgresql>' % lab_postgres.CONFIG
    assert put(n1, database % ("", IP)).code == 0
    wait_for(lambda: "listens only on localhost" in " ".join(n2.run("clustat", "--problems").out.split()), "it")
    assert "No client can reach s on n1" in problems(n2)
    assert put(n1, IP + database % ("", "")).code == 0
    assert "localhost" not in problems(n2)
    assert put(n1, database % ('postmaster_options="-c listen_addresses=*"', IP)).code == 0
    assert "localhost" not in problems(n2)

    sh(n1, "pg_conftool set listen_addresses localhost,%s; systemctl daemon-reload" % lab_conf.VIP)
    unit = '<systemd name="db" unit="postgresql@%s">%%s</systemd>' % lab_postgres.CLUSTER.replace("/", "-")
    assert put(n1, unit % IP).code == 0
    assert "listens only on localhost" in problems(n2)
    assert put(n1, IP + unit % "").code == 0
    assert lab_conf.VIP + ":5432" in sh(n1, "ss -ltn")


@pytest.mark.parametrize("server", [NGINX, '<nginx name="web"/>', '<apache name="web"/>'])
def test_a_web_server_keeps_the_disk_with_its_pages(cluster, server):
    n1, n2 = cluster.lab.nodes
    for node in n1, n2:
        sh(node, "mkdir -p /var/log/nginx /var/lib/nginx /var/log/apache2 /var/www/html")
    assert put(n1, DISK + IP + server).code == 0
    cluster.wait_service("service:s", owner="n1")
    sh(n1, "mkdir /var/my-data/more; ln -s /var/my-data/more /var/www/html/")
    assert "would lose the disk in /var/my-data, where process" in put(n2, IP + server).err
    sh(n1, "rm /var/www/html/more")
    if server == NGINX:
        sh(n1, "ln -s my-data '/var/our site'")
        for line in ("ssl_certificate /var/my-data/more;", "set $base /var/my-data; root $base/more;", "root /var;",
                     'root "/var/our site/more";', 'set $base "/var/our site"; root $base/more;'):
            n1.write("/etc/nginx/conf.d/more.conf", "server { %s }" % line)
            assert "would lose the disk" in put(n2, IP + server).err, line
        sh(n1, "rm /etc/nginx/conf.d/more.conf")
    assert put(n2, IP + server).code == 0 and not is_mounted(n1, "/var/my-data")


def test_the_correction_of_a_hung_start_spares_the_rest_of_the_service(cluster):
    n1, n2 = cluster.lab.nodes
    units = '<systemd name="w" unit="writer"/><systemd name="a" unit="%s"/>'

    def update(resources):
        n2.write("/var/s.xml", '<service name="s" domain="routers">%s</service>' % resources)
        return n2.run("ccs_tool", "put", "/var/s.xml", timeout=120)

    def wait_for_hang():
        wait_for(lambda: "activating" in n1.run("systemctl", "is-active", "hang").out, "the start")
    for node in n1, n2:
        node.write(UNITS + "writer.service", "[Service]\nStandardOutput=append:/var/my-data/rows\n" + SLEEPER)
        node.write(UNITS + "hang.service", "[Service]\nType=forking\nTimeoutStartSec=900\n" + SLEEPER)
        node.write(UNITS + "app.service", SLEEPER)
        sh(node, "systemctl daemon-reload")
    update(DISK + units % "hang")
    wait_for_hang()
    assert "would lose the disk" in update(units % "app").err
    update(DISK + units % "app")
    cluster.wait_service("service:s", owner="n1", timeout=120)
    writer = sh(n1, "systemctl show -p MainPID writer")

    update(DISK + units % "hang")
    wait_for_hang()
    update(DISK + units % "typo")
    wait_for(lambda: "rg.refused" in n1.log("rgmanager.log"), "the refusal", timeout=120)
    sh(n1, "ccs_tool maintenance on")
    update(DISK + units % "app")
    n1.run("ccs_tool", "maintenance", "off", timeout=120)
    wait_for(lambda: is_active(n1, "app"), "the correction", timeout=120)
    assert sh(n1, "systemctl show -p MainPID writer") == writer


READERS = {"nginx": NGINX, "argument": '<systemd name="r" unit="argument"/>',
           "settings": '<systemd name="r" unit="settings"/>', "script": '<script name="r" file="/var/reader"/>',
           "init": '<script name="r" file="/etc/init.d/apache2"/>', "samba": '<systemd name="r" unit="smbd"/>'}


@pytest.mark.parametrize("reader", READERS.values(), ids=list(READERS))
def test_files_that_a_service_only_reads_are_neither_covered_nor_taken_away(cluster, reader):
    n1, n2 = cluster.lab.nodes
    disk = DISK.replace("/var/my-data", "/var/www")
    for node in n1, n2:
        node.write(UNITS + "argument.service", "[Service]\nExecStart=/usr/bin/python3 -m http.server -d /var/www\n")
        node.write(UNITS + "settings.service", "[Service]\nEnvironment=CONFIG=/etc/site.yaml\n" + SLEEPER)
        node.write(UNITS + "idle.service", SLEEPER)
        node.write("/etc/site.yaml", "pages: '/var/www/html'\n")
        node.write("/var/reader", "#!/bin/sh\nexec start-stop-daemon --$1 $([ $1 != start ] || echo -bm) "
                   "-op /run/reader.pid -a /usr/bin/env -- PAGES=/var/www/html sleep 1000\n", 0o755)
        node.write("/etc/samba/smb.conf", "[pages]\npath = /var/www/Team Docs\n")
        sh(node, "cd /var; mkdir -p log/nginx lib/nginx log/apache2 log/samba lib/samba/private cache/samba www/html "
           "'www/Team Docs' /run/samba; systemctl daemon-reload")
    assert put(n1, IP + reader).code == 0
    cluster.wait_service("service:s", owner="n1")
    n2.write("/var/d.xml", '<service name="d">%s</service>' % disk)
    for done in n2.run("ccs_tool", "put", "/var/d.xml"), put(n2, disk + IP + reader):
        assert done.code and "reads the files in /var/www" in done.err, done
    sh(n1, "mount /var/disk /mnt; cp -a /var/www/. /mnt; umount /mnt")
    n2.run("ccs_tool", "put", "--force", "--wait", "/var/s.xml", timeout=120, check=True)
    assert is_mounted(n1, "/var/www")
    assert "would lose the disk in /var/www" in put(n2, IP + reader).err

    idle = '<systemd name="i" unit="idle"/>'
    assert put(n2, disk + IP + idle).code == 0
    sh(n1, "systemd-run -E BACKUP=/var/www sleep 1000")
    assert put(n2, IP + idle).code == 0


@pytest.mark.parametrize("reader", [NGINX, READERS["argument"]], ids=["nginx", "argument"])
def test_a_start_covers_no_files_of_another_service(cluster, reader):
    n1, n2 = cluster.lab.nodes
    found = "holds files that service:s reads"
    for node in n1, n2:
        node.write(UNITS + "argument.service", "[Service]\nExecStart=/usr/bin/python3 -m http.server -d /var/www\n")
        sh(node, "cd /var; mkdir -p log/nginx lib/nginx www/html; systemctl daemon-reload")
    n1.write("/var/d.xml", '<service name="d" autostart="0">%s</service>' % DISK.replace("my-data", "www"))
    sh(n1, "ccs_tool put --wait /var/d.xml")
    assert put(n1, IP + reader).code == 0
    cluster.wait_service("service:s", owner="n1")
    assert "running on n2" in sh(n1, "clusvcadm -e d -m n1")
    assert "holds files that s reads" in problems(n2)
    assert "d has its disk there" in problems(n2)
    sh(n1, "clusvcadm -d s; clustat --survival; clusvcadm -e s -m n1")
    for service, node in ("d", "n1"), ("s", "n2"):
        done = n2.run("clusvcadm", "-r", service, "-m", node)
        assert done.code and found in done.out + done.err, done
    assert "running on n1" in sh(n2, "clusvcadm -d s && clusvcadm -e s")

    sh(n1, "clusvcadm -d d && clusvcadm --drain n2")
    done = n1.run("clusvcadm", "-e", "d")
    assert done.code and found in done.out + done.err, done
    assert "in its with=" in " ".join(n2.run("clusvcadm", "--why", "d").out.split())
    assert not is_mounted(n1, "/var/www")
    assert "service:d" in sh(n1, "clusvcadm -d s --dry-run")
    sh(n1, "clusvcadm -d s")
    cluster.wait_service("service:d", owner="n1")

    assert "d has its disk there" in sh(n1, "clusvcadm -e s 2>&1")
    assert "d hides the files of another service on n1" in problems(n2)
    sh(n1, "clusvcadm -d d && ! clusvcadm -e d && clusvcadm -r d -m n1 --force && clusvcadm -d d")
    assert put(n1, IP + reader, 'with="service:d" with_mode="soft"').code == 0
    sh(n1, "clusvcadm -e d")
    assert "s reads" not in problems(n2)


def test_a_failover_covers_no_files_of_another_service(cluster):
    n1, n2 = cluster.lab.nodes
    bind = '<bind-mount name="%s" source="%s" mountpoint="%s"/>'
    services = {"base": ("", bind % ("self", "/var/opt", "/var/opt")),
                "d": ('depend="service:base"', DISK + '<systemd name="i" unit="idle"/>'),
                "own": ("", bind % ("empty", "/etc/default", "/var/empty"))}
    for node in n1, n2:
        sh(node, "mkdir -p /etc/site.d /var/opt/a /var/my-data/a /var/empty")
        node.write(UNITS + "idle.service", SLEEPER)
        node.write("/etc/site.conf", "&include /etc/site.d\n")
        node.write("/etc/site.d/a.conf", "path = /var/my-data\npath = /var/opt\npath = /var/empty\n")
        node.write(UNITS + "site.service", "[Service]\nEnvironment=CONFIG=/etc/site.conf\n" + SLEEPER)
        sh(node, "systemctl daemon-reload")
    for name, parts in services.items():
        n1.write("/var/d.xml", '<service name="%s" autostart="0" %s>%s</service>' % (name, *parts))
        sh(n1, "ccs_tool put --wait /var/d.xml && clusvcadm -e %s -m n2" % name)
    assert put(n1, bind % ("b", "/etc/default", "/var/b") + '<systemd name="r" unit="site"/>').code == 0
    cluster.wait_service("service:s", owner="n1")
    said = problems(n1)
    assert "d does not start on n1" in said and "would not survive" in said
    sh(n2, "systemctl disable hawser.target")  # the fencing reboots n2, which must not rejoin
    n2.crash()
    for name in "base", "own":
        cluster.wait_service("service:" + name, owner="n1", timeout=120)
    # Each stop of the reader includes a fresh check, which finds no process that reads.
    n1.write(UNITS + "site.service", n1.read(UNITS + "site.service") + "[Service]\nExecStopPost=-env -u CONFIG "
             "sh -c '%s --survival >/var/checked 2>&1'\n" % sh(n1, "command -v clustat"))
    sh(n1, "systemctl daemon-reload && clusvcadm -R s")
    assert "d is waiting" in n1.read("/var/checked")
    sh(n1, "clusvcadm -Z s; systemctl stop site; ccs_tool set --wait rm health_interval=3; ! clustat --survival")
    sh(n1, "systemctl start site; clusvcadm -U s")
    sh(n1, "ccs_tool set --wait rm health_interval=2")
    assert "with --force" in " ".join(n1.run("clusvcadm", "--why", "d").out.split())
    assert not is_mounted(n1, "/var/my-data")
    sh(n1, "clusvcadm -r d --force && clusvcadm -R d")
    said = problems(n1)
    assert "/var/my-data covers files" in said and "/var/opt" not in said and "/var/empty" not in said


def test_no_move_stops_a_follower_that_would_not_start(cluster):
    n1, n2 = cluster.lab.nodes
    n1.write(UNITS + "idle.service", SLEEPER)
    n1.write("/var/f.xml", '<service name="f" with="service:s"><systemd name="i" unit="idle"/></service>')
    assert put(n1, IP).code == 0
    sh(n1, "systemctl daemon-reload && ccs_tool put --force --wait /var/f.xml")
    cluster.wait_service("service:f", owner="n1")
    done = n2.run("clusvcadm", "-r", "s")
    assert done.code and "idle" in done.out + done.err and is_active(n1, "idle"), done
    assert "running on n2" in sh(n2, "clusvcadm -r s --force")


def test_no_new_service_mounts_unseen_inside_the_disk_of_another(cluster):
    n1, n2 = cluster.lab.nodes
    for node in n1, n2:
        node.write(UNITS + "idle.service", SLEEPER)
        sh(node, "systemctl daemon-reload")
    assert put(n1, DISK + '<systemd name="i" unit="idle"/>').code == 0
    cluster.wait_service("service:s", owner="n1")
    sh(n1, "systemctl stop hawser-tasks")
    for folder, refused in ("/var/my-data/15", True), ("/var/other", False):
        n2.write("/var/d.xml", '<service name="d"><fs name="o" device="/dev/o" mountpoint="%s"/></service>' % folder)
        assert ("n1 has not told" in n2.run("ccs_tool", "put", "--dry-run", "/var/d.xml").err) == refused


def test_a_new_script_that_hangs_on_every_verb_has_a_remedy(cluster):
    n1, n2 = cluster.lab.nodes

    def kill_stops():
        for node in n1, n2:
            node.run("sh", "-c", "kill $(pgrep -f ' stop$')")
        return n2.run("clustat", "-s", "s").out
    for node in n1, n2:
        node.write("/var/daemon", "#!/bin/sh\nwhile :; do sleep 1; done\n", 0o755)
    n1.write("/var/s.xml", '<service name="s"><script name="d" file="/var/daemon"/></service>')
    n1.run("ccs_tool", "put", "/var/s.xml", timeout=120)
    wait_for(lambda: "kill the agent" in " ".join(n2.run("clusvcadm", "--why", "s").out.split()), "advice", timeout=120)
    n1.run("ccs_tool", "set", "service:s", "script:d", "file=/bin/true", timeout=120)
    wait_for(lambda: "failed" in kill_stops(), "the failed stop")
    sh(n1, "systemd-run $(command -v clusvcadm) -d s --force")
    wait_for(lambda: "disabled" in kill_stops(), "the disable")
    sh(n1, "clusvcadm -e s")


def test_a_blocked_service_that_is_disabled_fails_no_other_update(cluster):
    n1 = cluster.lab.nodes[0]
    sh(n1, "systemd-run -p StandardOutput=append:/var/my-data/rows sleep 1000")
    n1.write("/var/d.xml", '<service name="d">%s</service>' % DISK)
    assert n1.run("ccs_tool", "put", "--wait", "/var/d.xml", timeout=120).code
    sh(n1, "clusvcadm -d d")
    assert put(n1, IP).code == 0


def test_the_mounts_that_rgmanager_tells_an_agent_are_no_data_of_its_program(cluster):
    n1 = cluster.lab.nodes[0]
    script = '<script name="r" file="/var/idle"/>'
    second = '<bind-mount name="b" source="/etc/default" mountpoint="/var/opt"/>'
    for node in cluster.lab.nodes:
        node.write("/var/idle", "#!/bin/sh\n[ $1 != start ] || sleep 1000 >/dev/null 2>&1 &\n", 0o755)
    assert put(n1, DISK + second + script).code == 0
    assert "my-data\n" in sh(n1, "cat /proc/$(pgrep -fx 'sleep 1000')/environ")
    n1.write("/var/s.xml", n1.read("/var/s.xml").replace(DISK + second, ""))
    sh(n1, "ccs_tool put --dry-run /var/s.xml")


def test_a_mount_without_a_device_is_guarded_like_a_disk(cluster):
    n1, n2 = cluster.lab.nodes
    writer = '<systemd name="w" unit="writer"/>'
    bind = '<bind-mount name="b" source="/var/opt" mountpoint="/var/my-data"/>'
    for node in n1, n2:
        node.write(UNITS + "writer.service", "[Service]\nStandardOutput=append:/var/my-data/rows\n" + SLEEPER)
        sh(node, "mkdir -p /var/opt; systemctl daemon-reload")
    assert put(n1, bind + writer).code == 0
    assert "would lose the disk in /var/my-data" in put(n2, writer).err
    assert put(n1, '<action name="status" interval="9"/>').code == 0
    assert put(n1, writer).code == 0
    share = '<netfs name="n" host="n2" export="/e" mountpoint="/var/my-data"/>'
    assert "would hide data" in put(n2, share + writer).err


@pytest.mark.parametrize("disk", ["a", "z"], ids=["disk-first", "reader-first"])
def test_a_cold_start_keeps_a_disk_and_a_reader_apart(cluster, disk):
    n1, n2 = cluster.lab.nodes
    for node in n1, n2:
        sh(node, "cd /var; mkdir -p log/nginx lib/nginx www/html")
    n1.write("/var/d.xml", '<service name="%s" domain="routers">%s</service>' % (disk, DISK.replace("my-data", "www")))
    if disk == "a":
        sh(n1, "ccs_tool put --wait /var/d.xml && clusvcadm -r a -m n2")
    assert put(n1, NGINX).code == 0
    if disk == "z":
        sh(n1, "ccs_tool put --force --wait /var/d.xml")
    cluster.wait_service("service:" + disk, owner="n2")
    for node in n1, n2:
        wait_for(lambda node=node: node.run("grep", "-q", "has its disk", "/var/lib/hawser/rgmanager.ledger").code == 0,
                 "the record")
    sh(n1, "mkfifo /var/gate")
    lab_systemd.drop_in(n1, "rgmanager.service", "late", "[Service]\nExecStartPre=/bin/cat /var/gate\n")
    for node in n1, n2:
        node.crash()
    cluster.lab.boot()
    wait_for(lambda: "a disk here would cover" in n2.log("rgmanager.log"), "n2 to wait for n1", timeout=60)
    sh(n1, ": >/var/gate")
    cluster.wait_members(timeout=150)
    assert {cluster.wait_service("service:" + name).owner for name in ("s", disk)} == {"n1", "n2"}


def test_a_reader_that_waits_keeps_its_node_through_an_update(cluster):
    n1 = cluster.lab.nodes[0]
    sh(n1, "cd /var; mkdir -p log/nginx lib/nginx www/html; clusvcadm --drain n2")
    n1.write("/var/base.xml", '<service name="base"/>')
    n1.write("/var/d.xml", '<service name="d" autostart="0">%s</service>' % DISK.replace("my-data", "www"))
    sh(n1, "ccs_tool put --wait /var/base.xml && ccs_tool put --wait /var/d.xml")
    assert put(n1, NGINX, 'depend="service:base"').code == 0
    sh(n1, "! clusvcadm -e d && clusvcadm -d base")
    cluster.wait_service("service:s", state="stopped")
    n1.run("ccs_tool", "set", "--wait", "rm", "health_interval=3", timeout=60)
    assert "holds files that" in problems(n1) and not is_mounted(n1, "/var/www")
    put(n1, NGINX, 'depend="service:d"')
    cluster.wait_service("service:s", owner="n1")
    assert is_mounted(n1, "/var/www")
