# SPDX-License-Identifier: GPL-2.0-or-later
"""What a boot starts and mounts, and what a removed service leaves behind, with Debian's packages as apt has them."""
import os
import re

import pytest
from hawserlab import lab_cluster, lab_postgres, wait_for
from hawserlab.lab_agents import STAGE, is_mounted, sh
from hawserlab.lab_state import read_file
from test_probes import DISK, IP, SLEEPER, UNITS, booted_pair, is_active, problems, put  # noqa: F401

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
FORBID_N2 = ("ccs_tool set failoverdomain:routers restricted=1; "
             "ccs_tool remove failoverdomain:routers failoverdomainnode:n2")


def test_nothing_of_a_service_starts_at_boot(cluster):
    n1, n2 = cluster.lab.nodes
    database = "postgresql@" + lab_postgres.CLUSTER.replace("/", "-")
    for node in (n1, n2):
        sh(node, "rm -rf /etc/postgresql/*")
        lab_postgres.create(node)
        node.write("/etc/fstab", "/var/disk /var/my-data ext4 defaults 0 2\n/var/disk /mnt ext4 noauto 0 0\n"
                                 "/var/my-data/www /srv none bind 0 0\n")
        for name, folder in (("backup", "/var/my-data"), ("scan", "/mnt")):
            node.write(UNITS + name + ".service", "[Unit]\nRequiresMountsFor=%s\n" % folder + SLEEPER)
        node.write(UNITS + "shop.service", "[Unit]\nRequiresMountsFor=/var/my-data\n" + SLEEPER)
        node.write(UNITS + "shop.socket", "[Socket]\nListenStream=/run/shop\n[Install]\nWantedBy=sockets.target\n")
        node.write(UNITS + "own.service", SLEEPER)
        sh(node, "systemctl enable nginx postgresql shop shop.socket own backup scan")
    done = put(n1, DISK + IP + '<nginx name="web"/><postgresql name="db" config_file="%s"/>'
               '<systemd name="shop" unit="shop"/>' % lab_postgres.CONFIG)
    assert done.code == 0, done
    assert "at each boot" not in problems(n1)
    boots = n2.boots()
    sh(n2, "systemctl --no-block reboot")
    wait_for(lambda: n2.boots() > boots and n2.is_up() and is_active(n2, "hawser.target"), "the reboot", timeout=150)
    assert is_active(n2, "own")
    assert sh(n2, "systemctl show --value -p InactiveExitTimestampMonotonic nginx shop shop.socket /var/my-data "
                  "/mnt /srv backup scan " + database).split() == ["0"] * 9
    wait_for(lambda: n1.run("clusvcadm", "-r", "s", "-m", "n2", timeout=90).code == 0, "the move", timeout=120)
    assert is_active(n2, "shop.socket") and not is_mounted(n1, "/var/my-data")
    sh(n2, "systemctl start backup; systemctl stop backup")

    sh(n1, "ln -s disk /var/alias; echo /var/alias /media ext4 noauto 0 0 >/etc/fstab")
    n1.write(UNITS + "backup.service", "[Unit]\nRequiresMountsFor=/media\n" + SLEEPER)
    sh(n1, "systemctl daemon-reload")
    assert "/var/disk is mounted at each boot, since backup.service is enabled" in problems(n2)
    sh(n1, ": >/etc/fstab; systemctl daemon-reload")
    assert "at each boot" not in problems(n2)
    sh(n1, "systemctl disable hawser.target")
    assert "systemctl disable nginx.service" in problems(n2)


def reboot(node):
    boots = node.boots()
    sh(node, "systemctl --no-block reboot")
    wait_for(lambda: node.boots() > boots and node.is_up() and is_active(node, "multi-user.target"), "the reboot",
             timeout=150)


@pytest.mark.parametrize("file, is_same", [("haproxy.cfg", True), ("other.cfg", False)])
def test_a_package_does_not_serve_beside_its_program_under_anything(cluster, file, is_same):
    n1, n2 = cluster.lab.nodes
    for node in (n1, n2):
        sh(node, "mkdir -p /etc/haproxy /var/lib/haproxy/dev")
        for name, port in (("haproxy.cfg", 8080), ("other.cfg", 8081)):
            node.write("/etc/haproxy/" + name, "frontend f\n  mode http\n  bind :%d\n" % port)
    done = put(n1, IP + '<ocf name="proxy" type="anything" binfile="/usr/sbin/haproxy" pidfile="/run/proxy.pid" '
               'cmdline_options="-db  -f /etc/haproxy/%s"/>' % file)
    assert done.code == 0, done
    cluster.wait_service("service:s", owner="n1")
    sh(n1, "systemctl enable --now haproxy")
    assert ("on n1: systemctl disable --now haproxy" in problems(n2)) == is_same
    sh(n1, "systemctl disable --now haproxy")
    assert "haproxy" not in problems(n2)
    sh(n2, "systemctl enable --now haproxy")
    assert ("another program listens on port 8080: haproxy" in problems(n1)) == is_same
    reboot(n2)
    assert is_active(n2, "haproxy") != is_same


def unit_advice(node):
    """For each node, the command for a leftover and the one for its own server."""
    return {name: commands for name, *commands in re.findall(
        r"on (n.): (systemctl \w+ \S+); or, if it is this node's own server with its own data, (systemctl start \S+)",
        problems(node))}


def test_a_unit_that_stays_down_after_its_service_is_reported(cluster):
    n1, n2 = cluster.lab.nodes
    database = "postgresql@%s.service" % lab_postgres.CLUSTER.replace("/", "-")
    for node in (n1, n2):
        sh(node, "rm -rf /etc/postgresql/*")
        lab_postgres.create(node)
    sh(n1, "systemctl enable postgresql")
    sh(n2, "systemctl enable nginx")
    done = put(n1, IP + '<nginx name="web"/><postgresql name="db" config_file="%s"/>' % lab_postgres.CONFIG)
    assert done.code == 0, done
    assert not unit_advice(n1)
    # n2 boots by the file that still has the service.
    sh(n2, "systemctl stop hawser.target")
    sh(n1, "ccs_tool delservice s")
    reboot(n2)
    wait_for(lambda: len(unit_advice(n1)) == 2, "the warnings", timeout=60)
    sh(n2, "systemctl daemon-reload")
    found = unit_advice(n1)
    assert found == {"n1": ["systemctl mask " + database, "systemctl start " + database],
                     "n2": ["systemctl disable nginx.service", "systemctl start nginx.service"]}
    sh(n1, found["n1"][0])
    sh(n2, found["n2"][1])
    assert not unit_advice(n1)
    sh(n2, "systemctl stop nginx")
    assert not unit_advice(n1)


def test_the_units_of_a_removed_service_are_reported_when_it_has_stopped(cluster):
    n1, n2 = cluster.lab.nodes
    held_stop = "ExecStop=/bin/sh -c 'while test -e /run/hold; do sleep 0.1; done'\n"
    for node in (n1, n2):
        node.write(UNITS + "shop.service", SLEEPER.replace("[Install]", held_stop + "[Install]"))
        node.write(UNITS + "shop.timer", "[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target\n")
        sh(node, "systemctl enable shop shop.timer")
    assert put(n1, '<systemd name="shop" unit="shop"/>').code == 0
    cluster.wait_service("service:s", owner="n1")
    assert not unit_advice(n1)
    sh(n1, "ccs_tool maintenance on; ccs_tool delservice s")
    assert not unit_advice(n1) and is_active(n1, "shop")
    sh(n1, "touch /run/hold; setsid -f ccs_tool maintenance off")
    wait_for(lambda: n1.run("systemctl", "is-active", "shop").out == "deactivating\n", "the stop")
    assert not unit_advice(n1)
    sh(n1, "rm /run/hold")
    wait_for(lambda: len(unit_advice(n1)) == 2, "the warnings", timeout=60)
    assert "the same holds for 1 more" in problems(n1)
    sh(n1, unit_advice(n1)["n1"][0])
    sh(n2, "rm %sshop.*; systemctl daemon-reload" % UNITS)
    assert unit_advice(n1) == {"n1": ["systemctl disable shop.timer", "systemctl start shop.timer"]}


def test_a_node_that_left_the_domain_does_not_boot_with_the_unit(cluster):
    n1, n2 = cluster.lab.nodes
    for node in (n1, n2):
        for name in ("shop", "mail"):
            node.write(UNITS + name + ".service", SLEEPER)
        sh(node, "systemctl enable shop mail")
    assert put(n1, '<systemd name="shop" unit="shop"/>').code == 0
    cluster.wait_service("service:s", owner="n1")
    sh(n1, FORBID_N2)
    assert put(n1, '<systemd name="shop" unit="shop"/><systemd name="mail" unit="mail"/>').code == 0
    reboot(n2)
    # The service has never had mail on n2, so that one is the node's own.
    assert is_active(n1, "shop") and not is_active(n2, "shop") and is_active(n2, "mail")
    wait_for(lambda: "n2" in unit_advice(n1), "the warning after the boot", timeout=60)
    sh(n2, unit_advice(n1)["n2"][1])
    assert not unit_advice(n1)
    reboot(n2)
    assert is_active(n2, "shop")


def run_prerm(node, *arguments):
    script = read_file(lab_cluster.TOP + "/debian/hawser.prerm")
    node.write("/var/prerm", script.replace(" /lib/", " /usr/lib/").replace("/usr/", STAGE + "/"))
    return node.run("sh", "/var/prerm", *arguments)


def remove_package(node):
    return run_prerm(node, "remove")


@pytest.fixture(name="standby")
def standby_with_a_backup(cluster):
    n1, n2 = cluster.lab.nodes
    assert put(n1, DISK).code == 0
    cluster.wait_service("service:s", owner="n1")
    n2.write("/etc/fstab", "/var/alias /var/my-data/ ext4 defaults 0 0\n")
    n2.write(UNITS + "backup.service", "[Unit]\nRequiresMountsFor=/var/my-data\n" + SLEEPER)
    n2.write(UNITS + "own.service", SLEEPER)
    sh(n2, "ln -s disk /var/alias; systemctl enable backup own")
    return n2


@pytest.mark.parametrize("kind", ["fstab", "unit"])
def test_a_machine_that_has_left_mounts_no_disk(cluster, standby, kind):
    if kind == "unit":
        standby.write("/etc/fstab", "")
        standby.write(UNITS + r"var-my\x2ddata.mount", "[Mount]\nWhat=/var/disk\nWhere=/var/my-data\n")
    done = remove_package(standby)
    assert done.code and "/var/my-data" in done.err and is_active(standby, "rgmanager"), done
    sh(standby, "systemctl disable --now hawser.target")
    assert standby.run("systemctl", "start", "backup").code
    sh(standby, "find /etc/cluster /var/lib/hawser -mindepth 1 -delete; sed -i s/alias/disk/ /etc/fstab")
    reboot(standby)
    assert is_active(standby, "own") and not is_mounted(standby, "/var/my-data")

    sh(cluster.lab.nodes[0], "clusvcadm -d s")
    sh(standby, remove_package(standby).err.rpartition("hawser: ")[2])
    sh(standby, "systemctl start backup")
    assert is_mounted(standby, "/var/my-data") and remove_package(standby).code == 0


def test_a_downgrade_keeps_the_guard_of_the_disks(cluster, standby):
    generator = "/etc/systemd/system-generators/hawser-generator"
    sh(standby, "systemctl stop hawser.target")
    for node, version in (cluster.lab.nodes[0], "1.0.0"), (standby, "1.1.1"):
        sh(node, "rm " + generator)
        assert run_prerm(node, "upgrade", version).code == 0 and node.run("test", "-e", generator).code
    done = run_prerm(standby, "upgrade", "1.0.0")
    assert done.code == 0 and generator in done.err, done
    reboot(standby)
    assert is_active(standby, "own") and not is_mounted(standby, "/var/my-data")


@pytest.mark.parametrize("change", ["ccs_tool delservice s", FORBID_N2], ids=["removed", "forbidden"])
def test_the_disk_of_a_former_service_is_mounted_only_at_the_operators_word(cluster, standby, change):
    n1 = cluster.lab.nodes[0]
    warning = "the disk for /var/my-data no longer belongs to a service"
    assert warning not in problems(n1)
    sh(n1, change)
    wait_for(lambda: warning in problems(n1), "the warning")
    assert standby.run("systemctl", "start", "backup").code
    reboot(standby)
    assert is_active(standby, "own") and not is_mounted(standby, "/var/my-data") and remove_package(standby).code
    wait_for(lambda: warning in problems(n1), "the warning after the boot", timeout=60)

    n1.run("clusvcadm", "-d", "s", timeout=60)
    sh(standby, "mount /var/my-data")
    assert warning in problems(n1)
    sh(standby, "umount /var/my-data")
    assert standby.run("systemctl", "start", "backup").code
    assert "delete its lines in /etc/hawser-disks, run systemctl daemon-reload, and mount it; otherwise" in problems(n1)
    sh(standby, "sed -i /my-data/d /etc/hawser-disks; systemctl daemon-reload; systemctl start backup")
    assert is_mounted(standby, "/var/my-data") and warning not in problems(n1)


def test_the_owner_holds_what_an_update_takes_out_of_its_service(cluster):
    n1 = cluster.lab.nodes[0]
    for node in cluster.lab.nodes:
        node.write(UNITS + "shop.service", SLEEPER)
    assert put(n1, IP + DISK + '<systemd name="shop" unit="shop"/>').code == 0
    cluster.wait_service("service:s", owner="n1")
    sh(n1, "echo /var/disk /var/my-data ext4 defaults 0 0 >/etc/fstab; systemctl enable shop")
    assert "no longer belongs" not in problems(n1)
    assert put(n1, IP).code == 0
    wait_for(lambda: "the disk for /var/my-data no longer belongs" in problems(n1), "the warning")
    assert list(unit_advice(n1)) == ["n1"]
    reboot(n1)
    assert not is_mounted(n1, "/var/my-data")


@pytest.mark.parametrize("slip", [("/var/disk", "/var/own"), ("/var/my-data", "/srv")], ids=["device", "mountpoint"])
def test_a_corrected_slip_leaves_a_nodes_own_disk_alone(cluster, slip):
    n1, n2 = cluster.lab.nodes
    n2.write("/etc/fstab", "/var/own /srv none bind 0 0\ntmpfs /srv/cache tmpfs defaults 0 0\n")
    sh(n2, "mkdir -p /var/own/cache; systemctl daemon-reload; systemctl start /srv/cache")
    put(n1, DISK.replace(*slip), 'autostart="0"')
    wait_for(lambda: "/var/own /srv " in n2.read("/etc/hawser-disks"), "the record")
    put(n1, DISK, 'autostart="0"')
    assert "no longer belongs" not in problems(n1)
    sh(n2, "systemctl stop /srv")
    assert "no longer belongs" not in problems(n1)
    reboot(n2)
    assert is_mounted(n2, "/srv") and is_mounted(n2, "/srv/cache")


def test_a_record_of_disks_that_cannot_be_written_is_reported(standby):
    assert "may mount" not in problems(standby)
    sh(standby, "mount --bind /etc/hawser-disks /etc/hawser-disks; echo /var/disk /mnt ext4 noauto >>/etc/fstab")
    assert "/etc/hawser-disks cannot be written" in problems(standby)
    sh(standby, "umount /etc/hawser-disks")
    assert "may mount" not in problems(standby) and standby.run("systemctl", "start", "/mnt").code


def test_a_boot_does_not_fail_at_a_mount_below_a_held_one(standby):
    standby.write("/etc/fstab", "/var/disk /mnt ext4 defaults 0 0\ntmpfs /mnt/cache tmpfs defaults 0 0\n")
    reboot(standby)
    assert is_active(standby, "local-fs.target") and not is_mounted(standby, "/mnt")


def test_systemd_checks_no_disk_of_a_service(cluster, standby):
    """The lab has no udev, so each unit that systemd's generator names is started by itself."""
    standby.write(UNITS + "systemd-fsck@.service", "[Service]\nType=oneshot\nExecStart=/bin/touch /run/checked\n")

    def is_checked(line, as_unit=False):
        standby.write("/etc/fstab", line + " ext4 defaults 0 2\n")
        # It leaves devices out where /sys is read-only.
        unit = sh(standby, "rm -rf /run/checked /run/made; mkdir /run/made; unshare -m sh -c 'mount -t tmpfs none /sys;"
                           " /lib/systemd/system-generators/systemd-fstab-generator /run/made /run/made /run/made'; "
                           "sed -n 's/^Requires=//p' /run/made/*.mount")
        assert unit.startswith("systemd-fsck@")
        if as_unit:
            sh(standby, ": >/etc/fstab; cp /run/made/*.mount " + UNITS)
        sh(standby, "systemctl daemon-reload; systemctl start '%s'" % unit)
        return standby.run("test", "-e", "/run/checked").code == 0

    for source in ("/dev/mapper/vg--0-data", "UUID=0a1b-2c3d", r'LABEL="my\040data"', "PARTLABEL=data"):
        assert not is_checked(source + " /var/my-data"), source
    assert is_checked("/dev/sdy /srv")
    assert not is_checked("/dev/sdz /var/my-data", as_unit=True)


def test_a_disabled_node_that_crashes_mounts_no_disk(standby):
    sh(standby, "systemctl disable hawser.target")
    boots = standby.boots()
    standby.kill("corosync")
    wait_for(lambda: standby.boots() > boots and standby.is_up() and standby.run("systemctl", "is-active", "own").out
             == "active\n", "the boot after the fencing", timeout=150)
    assert not is_mounted(standby, "/var/my-data") and standby.run("systemctl", "start", "backup").code


def test_a_machine_in_another_cluster_mounts_no_disk_of_the_first(standby):
    sh(standby, "systemctl disable --now hawser.target; find /etc/cluster /var/lib/hawser -mindepth 1 -delete")
    sh(standby, "ccs_tool create other && ccs_tool addnode -C -n 1 n2")
    sh(standby, "systemctl enable hawser.target; systemctl start ccsd; systemctl stop ccsd; systemctl daemon-reload")
    assert standby.run("systemctl", "start", "backup").code
    sh(standby, ": >/etc/fstab; systemctl start ccsd; systemctl stop ccsd; test ! -e /etc/hawser-disks")
