# SPDX-License-Identifier: GPL-2.0-or-later
"""Packages on plain Debian, and how a cluster of two lives through boots, late networks and ends of daemons.

They belong to the release tier: HAWSER_VM_ROUNDS=1 runs them, and 10 repeats what chance may decide.
"""
import os

import pytest

GIVEN = int(os.environ.get("HAWSER_VM_ROUNDS", "0"))
ROUNDS = pytest.mark.parametrize("number", range(max(GIVEN, 1)))
pytestmark = pytest.mark.skipif(not GIVEN, reason="by hand: HAWSER_VM_ROUNDS=1 (a minute or two each)")
PIDS = "pidof corosync fenced rgmanager"
JOURNAL = "journalctl -b -u cman.service -o cat --no-pager"


def test_six_commands_make_a_cluster(cluster):
    assert cluster.fencer.log == []
    assert "web" in cluster.machines[0].sh("clustat").out


def test_units_without_work_are_not_failed(cluster):
    assert cluster.each("systemctl --failed --no-legend --plain") == ["", ""]


def test_systemd_leaves_a_resource_its_cgroup(cluster):
    said = cluster.owner().sh("systemctl daemon-reload && cat /proc/$(cat /run/web.pid)/cgroup").out
    assert "0::/system.slice/rgmanager.service/hawser-resources/script:web" in said.splitlines()


def test_logs_are_rotated(cluster):
    one = cluster.machines[0]
    one.sh("logrotate -f /etc/logrotate.d/hawser")
    one.sh("cman_tool status")
    for name in ("corosync", "ccsd", "fenced", "rgmanager"):
        one.sh("[ -e /var/log/cluster/%s.log.1 ]" % name)
        one.wait_for("! ls -l /proc/[0-9]*/fd 2>/dev/null | grep '/%s.log.1$'" % name)


@ROUNDS
def test_crash_of_ccsd_moves_nothing(cluster, number):
    cluster.nobody_fenced(cluster.machines[0].reboot)

    def crash():
        before = cluster.each(PIDS)
        cluster.machines[0].sh("old=$(pidof ccsd); kill -9 $old; until [ -n \"$(pidof ccsd)\" ]; do sleep 0.2; done")
        cluster.machines[0].wait_for("systemctl is-active ccsd.service && ccs_tool query /cluster/@name")
        cluster.machines[0].sh("systemctl restart ccsd.service")
        assert cluster.each(PIDS) == before
    cluster.nobody_fenced(crash)


def test_upgrade_leaves_the_services_alone(cluster):
    def upgrade():
        before = cluster.each(PIDS)
        cluster.each("dpkg -i /root/hawser_*.deb")
        assert cluster.each(PIDS) == before
    cluster.nobody_fenced(upgrade)


@ROUNDS
def test_reboot_of_both(cluster, number):
    def boot():
        for machine in cluster.machines:
            machine.reboot(wait=False)
        for machine in cluster.machines:
            machine.wait_up()
    cluster.nobody_fenced(boot)


@ROUNDS
def test_link_comes_late(cluster, number):
    one, two = cluster.machines

    def boot():
        two.reboot(wait=False)
        one.wait_for("cman_tool nodes -F name,type | grep -q 'n2 X'")
        two.cable(False)
        two.wait_up()
        two.wait_for(JOURNAL + " | grep 'Waiting with the join: .*no link'")
        two.cable(True)
    cluster.nobody_fenced(boot)


@ROUNDS
def test_address_comes_late(cluster, number):
    two = cluster.machines[1]

    def boot():
        two.sh("sed -i.kept 's/auto lo eth0/auto lo/' /etc/network/interfaces && sync")
        two.reboot()
        two.wait_for(JOURNAL + " | grep 'Waiting with the join: '")
        two.sh("mv /etc/network/interfaces.kept /etc/network/interfaces && ifup eth0")
    cluster.nobody_fenced(boot)


@ROUNDS
def test_services_stop_slowly(cluster, number):
    """Also the stop before the first start, which finds what may have been left."""
    def boot():
        cluster.each("echo 20 >/etc/cluster/slow; sync")
        cluster.owner().reboot()
    try:
        cluster.nobody_fenced(boot)
    finally:
        cluster.each("rm -f /etc/cluster/slow")


def test_stop_comes_back_when_all_has_stopped(cluster):
    two = cluster.machines[1]

    def stop():
        two.sh("systemctl stop hawser.target", 300)
        assert two.sh("pidof ccsd corosync cmand fenced rgmanager", check=False).out == ""
        two.sh("systemctl start hawser.target && pidof ccsd corosync cmand fenced rgmanager", 300)
    cluster.nobody_fenced(stop)


def test_refused_stop_can_be_followed_by_a_start(cluster):
    """fenced does not let corosync go; the unit has its corosync back afterwards."""
    two = cluster.machines[1]

    def refuse():
        two.sh("mkdir -p /run/systemd/system/cman.service.d && systemctl daemon-reload && cd /run/systemd/system && "
               "printf '[Service]\\nTimeoutStopSec=15\\n' >cman.service.d/short.conf && systemctl daemon-reload")
        pid = two.sh("pidof corosync").out
        two.sh("systemctl stop --job-mode=ignore-dependencies cman.service; systemctl is-failed cman.service", 300)
        two.sh("systemctl start cman.service || { journalctl -u cman.service -n 20 -o cat --no-pager; exit 1; }")
        assert two.sh("systemctl show -P MainPID cman.service").out == pid == two.sh("pidof corosync").out
        two.sh("rm -r /run/systemd/system/cman.service.d; systemctl daemon-reload")
    cluster.nobody_fenced(refuse)


def test_import_ends_after_its_file_system(cluster):
    """The unit that has imported is over. A program has unwritten data, and writes more while it is stopped."""
    one, two = cluster.machines
    one.sh("mkfs.ext4 -q /srv/disk 32M && systemctl start gnbd_serv && gnbd_export -e disk -d /srv/disk -c")
    two.sh("""modprobe nbd && systemd-run --wait gnbd_import -i n1 && mount -o _netdev /dev/gnbd/disk /mnt || exit 1
echo 0 >/proc/sys/vm/dirty_writeback_centisecs
systemd-run -p WorkingDirectory=/mnt sh -c 'trap "sleep 3; seq 100000 >last; exit" TERM; seq 200000 >file; sleep 1d'""")
    two.wait_for("grep -x 200000 /mnt/file")
    cluster.nobody_fenced(two.reboot)
    one.sh("""gnbd_export -r disk && e2fsck -fn /srv/disk && ! dumpe2fs -h /srv/disk | grep needs_recovery &&
[ "$(debugfs -R 'cat /file' /srv/disk)" = "$(seq 200000)" ] &&
[ "$(debugfs -R 'cat /last' /srv/disk)" = "$(seq 100000)" ]""")


@pytest.mark.parametrize("whom", ("main", "all"))
def test_unflushed_write_when_gnbd_serv_is_killed(cluster, whom):
    """gnbd_flush outlives the unit's main process. Without it, nobody can vouch for the write."""
    one, two = cluster.machines
    one.sh(f"truncate -s 8M /srv/{whom} && systemctl start gnbd_serv && gnbd_export -e {whom} -d /srv/{whom} -c")
    two.sh("modprobe nbd && gnbd_import -i n1")
    if whom == "all":  # it would race with the signal
        one.sh("kill -STOP $(pidof gnbd_flush)")
    two.sh(f"yes | dd of=/dev/gnbd/{whom} bs=4k count=1 iflag=fullblock oflag=direct")
    one.sh(f"systemctl kill -s KILL --kill-whom={whom} gnbd_serv")
    one.wait_for(f"gnbd_export -e {whom} -d /srv/{whom} -c")
    assert (two.sh(f"sync /dev/gnbd/{whom}", check=False).code == 0) == (whom == "main")
    two.sh(f"gnbd_import -O -r {whom}")
    one.sh(f"gnbd_export -O -r {whom} && systemctl stop gnbd_serv && ! pidof gnbd_flush")
