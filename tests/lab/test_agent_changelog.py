# SPDX-License-Identifier: GPL-2.0-or-later
"""Bugs that the changelog of resource-agents 4.12 lists as fixed, on our agents. test_agent_mounts.py has more."""
import os

import pytest
from hawserlab import Lab, lab_disk, lab_postgres
from hawserlab.lab_agents import IPS, NOT_RUNNING, Resource, fresh_node, sh

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
PROBE = dict(OCF_RESKEY_CRM_meta_interval=0)
LINK = "ip link add {0} type veth peer name {0}p; ip link set {0} up; ip link set {0}p up; ip address add {1} dev {0}"


@pytest.fixture(name="node", scope="module")
def one_node():
    with Lab(1) as lab:
        yield fresh_node(lab)


def address(node, text, **more):
    return Resource(node, "../ip", "a", dict(more, address=text, sleeptime="0"))


def test_whitespace_in_device_or_directory(node, tmp_path):
    with lab_disk.disk(str(tmp_path)) as device:
        sh(node, "cp -a %s '/var/my disk'" % device)
        disk = Resource(node, "fs", "a", dict(device="/var/my disk", mountpoint="/var/my data"))
        disk.do("start")
        disk.do("monitor", **PROBE)
        disk.stop_twice()
        sh(node, "mount '/var/my disk' /mnt")
        disk.do("monitor", 1, "was not released", **PROBE)
        sh(node, "umount /mnt")
        disk.do("monitor", NOT_RUNNING, **PROBE)


def test_unsanitized_ipv6_address(node):
    sh(node, LINK.format("six", "fd00:6::1/64 nodad"))
    ip = address(node, "FD00:0006:0:0::00A")
    ip.do("start")
    ip.do("monitor")
    ip.stop_twice()
    assert "fd00:6::a" not in sh(node, "ip address")


def test_stop_with_an_invalid_address(node):
    address(node, "10.77.0.300").do("stop")


def test_most_specific_network(node):
    sh(node, LINK.format("wide", "10.90.0.1/16") + ";" + LINK.format("narrow", "10.90.5.1/24"))
    address(node, "10.90.5.9").do("start")
    assert "10.90.5.9/24" in sh(node, "ip address show narrow")


def test_stop_after_the_interface_has_gone(node):
    sh(node, LINK.format("gone", "10.91.0.1/24"))
    ip = address(node, "10.91.0.9", prefer_interface="gone")
    ip.do("start")
    sh(node, "ip link del gone")
    ip.stop_twice()


@pytest.mark.parametrize("agent, params", [
    ("lvm", dict(vg_name="not-attached")),
    ("apache", dict(httpd="/not/installed")),
    ("openldap", dict(config_file="/on/the/shared/disk")),
    ("nfsclient", dict(directory="/not/mounted", clientspec="10.77.0.0/24", fsid="7")),
])
def test_first_probe_of_what_is_not_there(node, agent, params):
    Resource(node, agent, "a", params).do("monitor", NOT_RUNNING, **PROBE)


def test_nginx_whose_configuration_fails_its_check(node):
    node.write("/var/bad.conf", "events {} nonsense on;\n")
    server = Resource(node, "nginx", "a", dict(config_file="/var/bad.conf"))
    server.do("start", 1, "nonsense")
    server.do("monitor", 1, "was not stopped", **PROBE)
    server.stop_twice()


def test_apache_without_its_run_folder(node):
    sh(node, "rm -rf /run/apache2 /run/lock/apache2")
    server = Resource(node, "apache", "a", dict(config_file="/etc/apache2/apache2.conf"), IPS["a"])
    server.do("start")
    server.do("monitor", OCF_CHECK_LEVEL=10)
    server.stop_twice()


def test_postgres_with_another_port_and_several_socket_folders(node):
    lab_postgres.create(node)
    sh(node, "echo \"port = 5544\nunix_socket_directories = '/run/one, /run/two'\" >>" + lab_postgres.CONFIG)
    server = Resource(node, "postgres", "a", dict(config_file=lab_postgres.CONFIG), IPS["a"])
    server.do("start")
    server.do("monitor", OCF_CHECK_LEVEL=10)
    sh(node, "test -S /run/two/.s.PGSQL.5544")
    server.stop_twice()


def test_mysql_stops_although_its_validation_fails(node):
    node.write("/var/my.cnf", "[mysqld]\ndatadir=/var/my\nport=3399\nskip-grant-tables\ninnodb_log_file_size=8M\n")
    sh(node, "install -d -o mysql /var/my")
    server = Resource(node, "mysql", "a", dict(config_file="/var/my.cnf"), IPS["a"])
    server.do("start")
    sh(node, "rm /var/my.cnf")
    server.do("monitor", OCF_CHECK_LEVEL=10)
    server.stop_twice()
    assert not node.pids_of("mariadbd")
