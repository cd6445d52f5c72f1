# SPDX-License-Identifier: GPL-2.0-or-later
"""Work beside a running service, on its own node: a backup, a dump that fills the disk, apt and logrotate."""
import os

import pytest
from hawserlab import lab_conf, wait_for
from hawserlab.lab_agents import is_mounted, sh
from test_probes import DISK, IP, NGINX, booted_pair, is_active, problems, put  # noqa: F401

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
FILL = "mountpoint -q /var/my-data && ! head -c 300M /dev/zero >/var/my-data/dump"
WEB_FOLDERS = "mkdir -p /var/log/nginx /var/lib/nginx /var/log/apache2 /var/www/html"


def run_on_first(cluster, resources):
    for node in cluster.lab.nodes:
        sh(node, WEB_FOLDERS)
    done = put(cluster.lab.nodes[0], resources)
    assert done.code == 0, done
    cluster.wait_service("service:s", owner="n1")
    return cluster.lab.nodes


@pytest.mark.parametrize("mount, place", [("--bind -o ro /var/my-data", "/var/backup"),
                                          ("-t tmpfs none", "/var/my-data/tmp"),
                                          ("--rbind --make-rprivate /var", "/mnt/root")])
def test_a_mount_that_would_fail_the_stop_keeps_the_service_in_place(cluster, mount, place):
    n1, n2 = run_on_first(cluster, DISK + IP + '<bind-mount name="b" source="/var/my-data" mountpoint="/var/view"/>')
    assert "No problems" in problems(n2)
    sh(n1, "mkdir -p {0}; mount {1} {0}".format(place, mount))
    for command in ("-r s -m n2", "-r s", "-R s"):
        done = n2.run("clusvcadm", *command.split(), timeout=90)
        assert done.code and "a stop would fail" in done.err and "control: " + place in done.err, done
    assert "n1 could not stop s" in problems(n2)
    assert "service:s stays there" in sh(n2, "clusvcadm --drain n1")
    assert is_mounted(n1, "/var/my-data")
    sh(n1, "umount -R " + place)
    assert "could not stop" not in problems(n2)
    cluster.wait_service("service:s", owner="n2")


@pytest.mark.parametrize("server, stays", [(NGINX, True), ('<nginx name="web"/>', False)])
def test_a_full_disk_is_a_fault_and_keeps_what_may_be_a_database(cluster, server, stays):
    n1, n2 = run_on_first(cluster, DISK + IP + server)
    sh(n1, FILL)
    assert "fault: A disk of s is full" in problems(n2)
    done = n2.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90)
    assert (done.code and "/var/my-data is full" in done.err) if stays else not done.code, done
    if stays:
        sh(n2, "clusvcadm -R s && clusvcadm -r s -m n2 --force")
    assert "remedy: on n2: remove files" in problems(n1)
    sh(n2, "rm /var/my-data/dump")
    assert "No problems" in problems(n1)


@pytest.mark.parametrize("agent, unit, pid_file", [("apache", "apache2", "/run/apache2/apache2.pid"),
                                                   ("nginx", "nginx", "/run/nginx.pid")])
def test_the_packages_unit_and_logrotate_do_the_server_no_harm(cluster, agent, unit, pid_file):
    check = '<action name="monitor" depth="*" interval="1"/>'
    n1, _ = run_on_first(cluster, IP + '<%s name="web">%s</%s>' % (agent, check, agent))
    pid, log = n1.read(pid_file), "/var/log/%s/access.log" % unit
    logs = "/run/hawser-resources/%s-web/logs" % agent
    assert n1.run("systemctl", "restart", unit).code
    assert pid and n1.read(pid_file) == pid

    def is_logged():
        n1.run("curl", "-s", "--noproxy", "*", "http://%s/after" % lab_conf.VIP)
        return "/after" in n1.read(log)

    for count, old in enumerate((log + ".1", "/var/log/old"), 1):
        sh(n1, "mv {0} {1}; touch {0}".format(log, old))
        wait_for(is_logged, "a request in the new log", timeout=90)
        wait_for(lambda: "%s %s\n" % (sh(n1, "stat -c %i " + log).strip(), log) in n1.read(logs), "the next check")
        assert n1.log("rgmanager.log").count("reopens its logs") == count
    assert n1.read(pid_file) == pid

    if agent == "nginx":
        sh(n1, "/etc/init.d/nginx upgrade")
        wait_for(lambda: n1.run("test", "-e", "/proc/" + pid.strip()).code, "the end of the old master")
        wait_for(lambda: not n1.run("test", "-e", "/run/hawser-resources/nginx-runs-as-cluster-service").code,
                 "the guard of the new master")

    sh(n1, "clusvcadm -d s; systemctl start " + unit)
    assert is_active(n1, unit)
