# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair under systemd, beside Debian's dlm.service, lvmlockd and corosync: start, stop, refusal, log rotation."""
import os
import subprocess

import pytest
from hawserlab import lab_cluster, lab_conf, lab_disk, lab_dlm, lab_systemd, wait_for

pytestmark = pytest.mark.needs("rgmanager", "dlmd", "lib/systemd/system/hawser.target")
RELEASE = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")

ALL = "cman fenced dlm dlmd lvmlockd lvmlocks rgmanager corosync-notifyd"
DAEMONS = "corosync fenced dlmd lvmlockd rgmanager"
LVM_CONF = """global { use_lvmlockd = 1 activation = 0 }
devices { obtain_device_list_from_udev = 0 hints = "none" global_filter = ["a|^%s$|", "r|.*|"] }
"""
# A lab has no kernel modules. So dlm_controld is a stand-in, and /sys/kernel a folder in which tests make lock spaces.
STAND_IN = "[Service]\nType=simple\nExecStartPre=\nExecStart=\nExecStart=/bin/sleep infinity\n"
UNITS = {
    "sys-kernel-config.mount": "[Unit]\nConditionPathExists=/nowhere\n[Mount]\nWhat=none\nWhere=/sys/kernel/config\n",
    "kernel.service": "[Unit]\nDefaultDependencies=no\nBefore=sysinit.target\n[Service]\nType=oneshot\n"
                      "RemainAfterExit=yes\nExecStart=sh -c 'mount -t tmpfs none /sys/kernel && "
                      "mkdir -p /sys/kernel/config /sys/kernel/dlm /run/lvm /run/lock/lvm'\n",
    "corosync-notifyd.service": "[Unit]\nRequires=corosync.service\nAfter=corosync.service\n" + STAND_IN
                                + "[Install]\nWantedBy=multi-user.target\n",
}
# What the manuals of earlier releases had a site type.
TYPED = {
    "dlm.service": "[Unit]\nRequires=fenced.service\nAfter=fenced.service\nBefore=rgmanager.service\n",
    "lvmlockd.service": "[Unit]\nAfter=dlmd.service\n[Service]\nEnvironment=LD_LIBRARY_PATH=%s\n"
                        "BindReadOnlyPaths=/run/hawser/config:/sys/kernel/config\n" % lab_dlm.LIB,
}
JOIN_GROUP = """import ctypes, struct, sys
cpg, handle, name = ctypes.CDLL("libcpg.so.4"), ctypes.c_uint64(), sys.argv[1].encode()
assert cpg.cpg_initialize(ctypes.byref(handle), bytes(64)) == 1
assert cpg.cpg_join(handle, struct.pack("I128s", len(name), name)) == 1
sys.stdin.read()
"""


def sh(node, command):
    return node.run("sh", "-ec", command, timeout=80, check=True).out.strip()


def states(node, units=ALL):
    return set(node.run("systemctl", "is-active", *units.split()).out.split())


def pids(node, daemons=DAEMONS):
    return set(node.run("pidof", *daemons.split()).out.split())


def settle(node):
    wait_for(lambda: node.is_up() and states(node, "multi-user.target") == {"active"}
             and not node.run("systemctl", "--no-legend", "list-jobs").out,
             lambda: "the end of these jobs: " + node.run("systemctl", "list-jobs").out, timeout=90, every=0.3)


def prepare(node, device):
    node.write("/etc/lvm/lvm.conf", LVM_CONF % device)
    node.write("/etc/default/hawser", "LOCK_RELEASE_TIMEOUT=1\n")
    for name, text in UNITS.items():
        node.write(lab_systemd.UNITS + "/" + name, text)
    lab_systemd.enable(node, "kernel.service", "sysinit.target")
    lab_systemd.drop_in(node, "dlm.service", "00-stand-in", STAND_IN)
    for name in ("corosync", "corosync-qdevice", "corosync-notifyd", "dlm", "lvmlockd", "lvmlocks"):
        lab_systemd.enable(node, name + ".service")


@pytest.fixture(name="pair", scope="module")
def booted_pair(tmp_path_factory):
    """n1 has no drop-in of its own. n2 has the typed ones, so its lvmlockd uses dlmd beside dlm.service."""
    folder = tmp_path_factory.mktemp("units")
    (folder / "disk").mkdir()
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', token=10000, post_join_delay=90,
                                 rm=lab_conf.script_service("w", "/etc/cluster/witness-w", interval=10))
    with lab_disk.disk(str(folder / "disk")) as device:
        cluster = lab_cluster.make(2, conf, scripts=["w"], systemd=True)
        with cluster.lab:
            n1, n2 = cluster.lab.nodes
            program = lab_dlm.build(folder)
            for node in n1, n2:
                prepare(node, device)
                node.write(lab_dlm.PROGRAM, program, 0o755)
            for unit, text in TYPED.items():
                lab_systemd.drop_in(n2, unit, "override", text)
            cluster.start()
            settle(n1)
            settle(n2)
            cluster.after_boot = [(states(node), sh(node, "systemctl is-system-running || :")) for node in (n1, n2)]
            # At the boot, n2 may or may not have a lock space when n1 chooses.
            sh(n2, "systemctl stop lvmlocks lvmlockd")
            cluster.first_choice = sh(n1, "systemctl restart lvmlockd; grep -m1 libdlm /proc/$(pidof lvmlockd)/maps")
            sh(n2, "systemctl start lvmlockd lvmlocks")
            sh(n2, "vgcreate -y --shared data " + device)
            sh(n1, "systemctl restart lvmlockd lvmlocks")
            yield cluster


@pytest.fixture(name="nodes")
def nodes_that_stay_on(pair):
    yield pair.lab.nodes
    for node in pair.lab.nodes:
        sh(node, "rm -rf /sys/kernel/dlm/*; systemctl start hawser.target")
        settle(node)
        assert states(node) == {"active"}, sh(node, "systemctl --failed; journalctl -n 120 -o short-monotonic")
        assert "lvm_data" in sh(node, "dlm_tool ls")
        assert not node.bmc.offs()


def refused(node, verb, unit, reason):
    cursor = sh(node, "journalctl -n 0 --show-cursor").split()[-1]
    done = node.run("systemctl", verb, unit, timeout=80)
    assert done.code == 1 and "canceled" in done.err, done.err
    wait_for(lambda: reason in sh(node, "journalctl -u 'hawser-stop*' --after-cursor='%s'" % cursor), reason)
    settle(node)  # systemctl returns before the guards have started again


def test_every_enabled_unit_runs_after_the_boot(pair):
    assert pair.after_boot == [({"active"}, "running")] * 2
    assert states(pair.lab.nodes[0], "corosync corosync-qdevice") == {"inactive"}


def test_lvmlockd_takes_the_lock_manager_of_the_other_node(pair, nodes):
    assert lab_dlm.LIB not in pair.first_choice, "alone, it takes the kernel's"
    assert "members       1 2" in sh(nodes[0], "dlm_tool ls lvm_data")


@pytest.mark.parametrize("command", ["systemctl restart lvmlockd",
                                     "lvmlockctl --stop-lockspaces --wait 1; systemctl start hawser.target"])
def test_lock_spaces_that_were_left_are_started_again(nodes, command):
    sh(nodes[0], command)
    assert "members       1 2" in sh(nodes[0], "dlm_tool ls lvm_data")


@pytest.mark.parametrize("number", [0, pytest.param(1, marks=RELEASE)])
def test_a_stop_ends_everything(nodes, number):
    node = nodes[number]
    sh(node, "systemctl stop hawser.target")
    assert not pids(node) and states(node) == {"inactive"}


@pytest.mark.parametrize("number", [1, pytest.param(0, marks=RELEASE)])
def test_a_restart_replaces_every_daemon(nodes, number):
    node = nodes[number]
    before = pids(node)
    sh(node, "systemctl restart hawser.target")
    assert states(node) == {"active"} and not before & pids(node)


@pytest.mark.parametrize("number", [0, pytest.param(1, marks=RELEASE)])
def test_a_lock_space_of_the_kernel_fails_every_stop(nodes, number):
    node = nodes[number]
    before = pids(node, "corosync fenced")
    sh(node, "mkdir /sys/kernel/dlm/gfs")
    for verb, unit in ("stop", "hawser.target"), ("stop", "hawser.target"), ("stop", "cman"), ("restart", "fenced"):
        refused(node, verb, unit, "in use: gfs")
        assert states(node, "ccsd cman fenced dlm") == {"active"} and pids(node, "corosync fenced") == before


def test_a_program_with_a_lock_fails_a_restart_and_the_node_serves_on(nodes):
    node = nodes[0]
    before = pids(node, "corosync fenced dlmd")
    client = lab_dlm.Client(node, "app")
    client.lock(1, "EX", "row")
    refused(node, "restart", "hawser.target", "in use: app")
    client.close()
    settle(node)
    assert states(node) == {"active"} and pids(node, "corosync fenced dlmd") == before
    assert states(node, "hawser-stop@dlmd hawser-stop@lvmlockd hawser-stop@lvmlocks") == {"active"}
    sh(node, "dlm_tool joinleave other")


@RELEASE
def test_an_active_shared_volume_fails_the_stop(nodes):
    node = nodes[0]
    sh(node, "lvcreate -an -Zn -Wn -L 4M -n lv data; lvchange -aey data/lv")
    refused(node, "stop", "hawser.target", "volumes of a shared group are active")
    assert states(node, "cman fenced dlmd lvmlockd lvmlocks") == {"active"}
    assert "locked by other host" in nodes[1].run("lvchange", "-aey", "data/lv", timeout=60).err
    sh(node, "lvchange -an data; systemctl stop hawser.target")
    assert not pids(node)


def test_a_service_that_cannot_be_stopped_fails_the_stop(pair, nodes):
    node, script = pair.lab.node(pair.wait_service("service:w").owner), "/etc/cluster/witness-w"
    sound = node.read(script)
    node.write(script, sound.replace("stop)", "stop) exit 1"), 0o755)
    refused(node, "stop", "hawser.target", "the stop of service:w has failed")
    assert node.read("/run/witness-w")
    node.write(script, sound, 0o755)
    sh(node, "systemctl start hawser.target")
    pair.wait_members()
    sh(node, "clusvcadm -d w; clusvcadm -e w; systemctl stop hawser.target")
    assert not node.read("/run/witness-w")


@RELEASE
def test_a_daemon_that_was_started_by_hand_fails_the_stop(nodes):
    node = nodes[0]
    sh(node, "systemctl stop rgmanager; rgmanager")
    refused(node, "stop", "hawser.target", "These still run: rgmanager")
    node.kill("rgmanager", 15)
    wait_for(lambda: not node.pids_of("rgmanager"), "rgmanager's end", timeout=60)


@RELEASE
def test_a_stop_interrupts_a_start_that_waits_for_the_link(nodes):
    node = nodes[0]
    sh(node, "systemctl stop hawser.target")
    node.cut()
    sh(node, "systemctl --no-block start hawser.target")
    wait_for(lambda: node.pids_of("cman_tool"), "the join")
    cursor = sh(node, "journalctl -n 0 --show-cursor").split()[-1]
    sh(node, "systemctl stop hawser.target")
    assert not pids(node, DAEMONS + " cman_tool")
    settle(node)
    node.mend()
    # A start that followed at once would take the verdict on the interrupted one.
    assert not sh(node, "journalctl --sync; journalctl -q -u hawser-start.service --after-cursor='%s'" % cursor)


@RELEASE
def test_a_start_that_joins_the_job_of_an_earlier_one_waits_for_the_daemons(nodes):
    node = nodes[0]
    sh(node, "systemctl stop hawser.target")
    node.cut()
    sh(node, "systemctl --no-block start hawser.target")
    wait_for(lambda: node.pids_of("cman_tool"), "the join")
    sh(node, "systemctl --no-block --job-mode=ignore-dependencies start hawser-start.service")
    wait_for(lambda: states(node, "hawser-start hawser.target") != {"inactive"}, "the early job")
    node.mend()
    settle(node)
    since = "systemctl show --value -p ActiveEnterTimestampMonotonic "
    assert int(sh(node, since + "hawser.target")) > int(sh(node, since + "rgmanager"))


@RELEASE
def test_lvmlockd_follows_a_node_that_uses_the_kernel(nodes):
    n1, n2 = nodes
    for node in nodes:
        sh(node, "systemctl stop lvmlocks lvmlockd")
    library = "systemctl restart lvmlockd; grep -m1 libdlm /proc/$(pidof lvmlockd)/maps"
    sh(n1, "systemctl disable --now dlm")
    assert lab_dlm.LIB in sh(n1, library)
    with subprocess.Popen(n2.command(["python3", "-c", JOIN_GROUP, "dlm:ls:lvm_global"]), stdin=subprocess.PIPE):
        wait_for(lambda: "lvm_global" in sh(n1, "corosync-cpgtool"), "the group of dlm_controld")
        assert lab_dlm.LIB not in sh(n1, library)
    sh(n1, "systemctl enable --now dlm")
    sh(n1, "systemctl stop dlmd")
    assert states(n1, "lvmlockd") == {"active"}, "on the kernel's lock manager it needs no dlmd"
    sh(n1, "systemctl start dlmd")
    for node in n2, n1:
        sh(node, "systemctl restart lvmlockd lvmlocks")


@RELEASE
def test_a_reboot_releases_a_shared_volume_and_fences_nobody(nodes):
    node = nodes[0]
    boots = node.boots()
    sh(node, "lvcreate -an -Zn -Wn -L 4M -n held data; lvchange -aey data/held; systemctl --no-block reboot")
    wait_for(lambda: node.boots() > boots, "the reboot", timeout=80)
    settle(node)


def test_logs_are_rotated(nodes):
    node = nodes[0]
    before = pids(node)
    node.write("/etc/rotate.conf", "create\ninclude %s/share/hawser/hawser.logrotate\n" % lab_cluster.STAGE)
    sh(node, "echo line >/var/log/cluster/corosync-qdevice.log; logrotate -f -s /run/rotate.state /etc/rotate.conf")
    assert sh(node, "cd /var/log/cluster; zcat corosync-qdevice.log.1.gz; cat corosync-qdevice.log") == "line"
    assert "fenced.log.1" in sh(node, "ls /var/log/cluster")
    wait_for(lambda: ".log.1" not in node.run("sh", "-c", "ls -l /proc/[0-9]*/fd | grep -v rgmanager.log").out,
             "every daemon to close its rotated log")
    assert pids(node) == before


def test_a_machine_with_plain_corosync_is_left_alone():
    cluster = lab_cluster.make(1, lab_conf.cluster_conf(1, rm=""), systemd=True)
    with cluster.lab:
        node = cluster.lab.nodes[0]
        prepare(node, "/nowhere")
        for unit in "hawser.target", "corosync-qdevice.service", "lvmlocks.service":
            os.unlink(node.path(lab_systemd.LOCAL_UNITS + "/multi-user.target.wants/" + unit))
        node.write("/etc/corosync/corosync.conf", "totem {\nversion: 2\ncluster_name: plain\n}\n"
                   "nodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n")
        node.boot()
        settle(node)
        units = "corosync corosync-notifyd dlm lvmlockd"
        before = sh(node, "systemctl show -P MainPID " + units)
        assert states(node, units) == {"active"} and not pids(node, "ccsd fenced dlmd")
        assert lab_dlm.LIB not in sh(node, "cat /proc/$(pidof lvmlockd)/maps")
        # What the removal of the package does.
        sh(node, "systemctl stop hawser.target; systemctl stop cman fenced dlmd rgmanager hawser-stop")
        assert sh(node, "systemctl show -P MainPID " + units) == before


def test_dlm_controld_waits_while_the_peer_is_neither_seen_nor_fenced():
    conf = lab_conf.cluster_conf(2, rm="", cman='<cman two_node="1" expected_votes="1"/>', token=10000,
                                 post_join_delay=300)
    cluster = lab_cluster.make(2, conf, systemd=True)
    with cluster.lab:
        n1, n2 = cluster.lab.nodes
        for node in n1, n2:
            prepare(node, "/nowhere")
            node.write("/etc/default/hawser", "CMAN_PEER_TIMEOUT=1\n")
            for unit in "lvmlockd.service", "lvmlocks.service":
                os.unlink(node.path(lab_systemd.LOCAL_UNITS + "/multi-user.target.wants/" + unit))
        n1.boot()
        wait_for(lambda: "dlm_controld waits for quorum" in n1.run("journalctl", "-u", "dlm").out, "the wait", 90)
        wait_for(lambda: "start waits for quorum" in n1.run("clusvcadm", "--why", "w").err, "the tools to name it")
        assert "see fence_tool ls on n1; the start then goes on" in n1.run("clustat", "--problems").out
        assert states(n1, "dlm") == {"activating"}
        sh(n1, "systemctl stop hawser.target")
        settle(n1)
        assert not pids(n1)
        sh(n1, "systemctl --no-block start hawser.target")
        n2.boot()
        for node in n1, n2:
            wait_for(lambda node=node: states(node, "dlm rgmanager") == {"active"}, "the start of " + node.name, 90)
            assert not node.bmc.offs()
