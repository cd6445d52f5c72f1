# SPDX-License-Identifier: GPL-2.0-or-later
"""Resource agents on a node whose pid 1 is systemd: umbrella units, and servers that systemctl has started."""
import pytest
from hawserlab import Lab, lab_cluster, wait_for

AGENTS = lab_cluster.STAGE + "/libexec/hawser/resource/"
UNITS = "/etc/systemd/system/"
PART = "[Unit]\nPartOf=db.service\n%s\n[Service]\n%s\n"
SLEEPER = "[Service]\nExecStart=/bin/sleep 1000\n"


@pytest.fixture(name="node", scope="module")
def one_node():
    with Lab(1, systemd=True) as lab:
        lab.boot()
        node = lab.nodes[0]
        wait_for(lambda: node.run("systemctl", "is-active", "multi-user.target").code == 0, "the boot", timeout=90)
        yield node


def sh(node, script):
    return node.run("sh", "-ec", script, timeout=90, check=True).out.strip()


def agent(node, program, **params):
    def do(action, code=0, says=""):
        done = node.run("env", *("OCF_RESKEY_%s=%s" % pair for pair in dict(params, name="r").items()),
                        AGENTS + program, action, timeout=90)
        assert done.code == code and says in done.err, (action, done)
        return done.out
    return do


def test_unit_includes_its_parts(node):
    units = {
        # Built like Debian's postgresql.service.
        "db.service": "[Unit]\nWants=db@a\\x2db.service job.service skipped.service\n"
                      "[Service]\nType=oneshot\nExecStart=/bin/true\nRemainAfterExit=on\n",
        "db@.service": PART % ("Before=db.service", "ExecStartPre=/bin/test ! -e /run/broken\nRestart=always\n"
                               "ExecStart=/run/server 1000\nExecStop=/bin/sleep 0.5"),
        "job.service": PART % ("", "Type=oneshot\nExecStart=/bin/true"),
        "skipped.service": PART % ("ConditionPathExists=/none", "ExecStart=/run/server 1000"),
    }
    for name, text in units.items():
        node.write(UNITS + name, text)
    sh(node, "ln -s /bin/sleep /run/server")
    do = agent(node, "hawser/systemd", unit="db")
    do("stop")
    watched = do("start").split()[-1]
    assert node.read(watched).strip() == sh(node, "pidof server")
    do("monitor")
    # A part that an operator has started is stopped too.
    sh(node, "systemctl start db@extra")
    do("stop")
    assert not node.pids_of("server") and not sh(node, "find /run/systemd/system -name '*hawser*'")
    do("monitor", 7)

    do("start")
    sh(node, "kill $(pidof server); while systemctl is-active 'db@a\\x2db'; do sleep 0.1; done")
    do("monitor", 1, "db@a\\x2db.service, a part of db.service, is ")
    do("stop")
    node.write("/run/broken", "")
    do("start", 1, "a part of db.service, is failed")
    do("stop")
    agent(node, "hawser/systemd", unit="not-installed")("stop")
    agent(node, "hawser/systemd", unit="not-installed")("validate-all", 5, "does not exist")
    do("validate-all")


def test_stop_leaves_no_process_of_a_target_or_of_a_kill_mode(node):
    node.write(UNITS + "shop.target", "[Unit]\nWants=workers.service shared.service optional.service\n")
    node.write(UNITS + "other.target", "[Unit]\nWants=shared.service\n")
    node.write(UNITS + "shared.service", SLEEPER)
    node.write(UNITS + "workers.service",
               "[Service]\nKillMode=process\nExecStart=/bin/sh -c '/run/worker 1000 & exec /run/worker 1000'\n")
    sh(node, "ln -s /bin/sleep /run/worker; systemctl start other.target")
    do = agent(node, "hawser/systemd", unit="shop.target")
    do("start")
    wait_for(lambda: len(node.pids_of("worker")) == 2, "both workers")
    do("stop")
    assert not node.pids_of("worker")
    sh(node, "systemctl is-active shared; systemctl stop shared")


def test_unit_stops_within_the_stop_of_rgmanager(node):
    run = "/usr/bin/env OCF_RESKEY_name=r OCF_RESKEY_unit=app %shawser/systemd" % AGENTS
    node.write(UNITS + "app.service", "[Service]\nExecStart=/bin/sleep 1000\n")
    node.write("/run/systemd/system.control/rgmanager.service",
               "[Service]\nType=oneshot\nRemainAfterExit=on\nExecStart=/bin/true\nExecStop=%s stop\n" % run)
    sh(node, "systemctl daemon-reload")
    # A shutdown queues the stops of both.
    for stopped in ("rgmanager", "rgmanager app"):
        sh(node, "systemctl start rgmanager; %s start; timeout 60 systemctl stop %s" % (run, stopped))
        assert sh(node, "systemctl is-active app rgmanager || :").split() == ["inactive", "inactive"]


@pytest.mark.parametrize("needs, stopped", [("", "rgmanager back front"), ("Requires=back.service", "rgmanager")])
def test_units_stop_against_their_order_within_the_stop_of_rgmanager(node, needs, stopped):
    run = "/usr/bin/env OCF_RESKEY_name=r OCF_RESKEY_unit=%s " + AGENTS + "hawser/systemd %s"
    node.write(UNITS + "back.service", SLEEPER)
    node.write(UNITS + "front.service", "[Unit]\nAfter=back.service\n%s\n%s" % (needs, SLEEPER))
    node.write("/run/systemd/system.control/rgmanager.service",
               "[Service]\nType=oneshot\nRemainAfterExit=on\nExecStart=/bin/true\nTimeoutStopSec=30\n"
               "ExecStop=%s\nExecStop=%s\n" % (run % ("back", "stop"), run % ("front", "stop")))
    sh(node, "systemctl daemon-reload; systemctl start rgmanager; %s; %s; systemctl stop %s"
       % (run % ("front", "start"), run % ("back", "start"), stopped))
    assert sh(node, "systemctl is-active back front rgmanager || :").split() == ["inactive"] * 3


def test_socket_of_a_unit_stops_and_starts_with_it(node):
    node.write(UNITS + "woken.service", SLEEPER)
    node.write(UNITS + "woken.socket", "[Socket]\nListenStream=/run/woken\n")
    sh(node, "systemctl start woken.socket")
    do = agent(node, "hawser/systemd", unit="woken")
    for action, state in (("stop", "inactive"), ("stop", "inactive"), ("start", "active"), ("stop", "inactive")):
        do(action)
        assert sh(node, "systemctl is-active woken.socket woken || :").split() == [state] * 2


def test_check_takes_a_unit_that_an_operator_has_started(node):
    node.write(UNITS + "found.service", SLEEPER + "Restart=always\n")
    sh(node, "systemctl start found")
    do = agent(node, "hawser/systemd", unit="found")
    watched = do("monitor").split()[-1]
    assert node.read(watched).strip() == sh(node, "systemctl show --value -p MainPID found")
    assert sh(node, "systemctl show --value -p Restart found") == "no"
    do("stop")


def test_an_override_or_an_alias_hides_no_dead_unit(node):
    node.write(UNITS + "real.service", "[Unit]\nConditionPathExists=!/run/skip\n" + SLEEPER)
    node.write(UNITS + "real.service.d/override.conf", "[Service]\nRestart=always\nRestartSec=1h\n")
    sh(node, "ln -s real.service %salias.service; systemctl daemon-reload; systemctl start real" % UNITS)
    do = agent(node, "hawser/systemd", unit="alias")
    agent(node, "hawser/systemd", unit="alias", CRM_meta_interval=0)("monitor")
    sh(node, "systemctl kill real; while systemctl is-active real; do sleep 0.1; done")
    do("monitor", 1, "real.service is waiting for a restart")
    do("stop")
    do("start")
    assert sh(node, "systemctl show --value -p Restart real") == "no"
    do("stop")
    node.write("/run/skip", "")
    do("start", 1, "a condition does not hold")
    do("stop")


def test_stop_includes_what_the_unit_has_set_going(node):
    node.write(UNITS + "main.service", "[Unit]\nWants=helper.service tick.timer older.service lent.service\n" + SLEEPER)
    node.write(UNITS + "borrower.service", "[Unit]\nRequires=lent.service\n" + SLEEPER)
    node.write(UNITS + "tick.timer", "[Timer]\nOnActiveSec=1h\n")
    for name in ("helper", "tick", "older", "lent"):
        node.write(UNITS + name + ".service", SLEEPER)
    sh(node, "systemctl start older")
    do = agent(node, "hawser/systemd", unit="main")
    do("start")
    sh(node, "systemctl start borrower tick")
    do("stop")
    states = sh(node, "systemctl is-active helper tick.timer tick older lent borrower").split()
    assert states == ["inactive"] * 3 + ["active"] * 3


def test_the_timeout_of_a_unit_extends_the_deadline(node):
    node.write(UNITS + "slow.service", SLEEPER + "ExecStop=/bin/sleep 2\nTimeoutStopSec=10min 5s\n")
    sh(node, "systemctl start slow")
    agent(node, "hawser/systemd", unit="slow", RGMANAGER_meta_deadline=1)("stop", 0, "allow 1815 s")
    assert sh(node, "systemctl is-active slow || :") == "inactive"


def test_unit_that_ran_before_the_mount_is_not_kept(node):
    node.write(UNITS + "early.service", SLEEPER + "Type=exec\nWorkingDirectory=/run/bare\n")
    sh(node, "mkdir /run/bare /run/disk; touch /run/bare/rows; systemctl start early")
    mount = agent(node, "hawser/fs", source="/run/disk", mountpoint="/run/bare")
    mount("start", 1, "(sleep) keeps data in /run/bare")
    sh(node, "rm /run/bare/rows")
    mount("start")
    # The times of unit and mount are compared in whole seconds.
    sh(node, "touch -d '1 second' /run/hawser-resources/fs-r.mount")
    do = agent(node, "hawser/systemd", unit="early", RGMANAGER_mounts="r\t/run/bare/")
    sh(node, "test /proc/$(cat %s)/cwd -ef /run/disk" % do("start").split()[-1])
    do("stop")
    mount("stop")


def test_the_state_of_a_unit_decides_its_stop(node):
    drop_in = "/run/systemd/system/app.service.d/50-hawser.conf"
    node.write(UNITS + "app.service", "[Service]\nExecStart=/bin/sleep 1000\n")
    node.write("/run/fake/systemctl", '#!/bin/sh\n[ "$1" != "$REFUSED" ] && exec /bin/systemctl "$@"\n', 0o755)
    run = ("unshare -m sh -c 'mount --bind /run/fake /usr/local/sbin && exec env OCF_RESKEY_name=r OCF_RESKEY_unit=app "
           "%shawser/systemd $0'" % AGENTS)
    sh(node, run + " start")
    assert node.run("sh", "-c", "REFUSED=stop %s stop" % run).code == 1 and "Restart=no" in node.read(drop_in)
    sh(node, "REFUSED=daemon-reload %s stop" % run)
    assert sh(node, "systemctl is-active app || :") == "inactive"


def test_stop_of_a_server_ends_the_unit_that_would_restart_it(node):
    node.write("/etc/db.cnf", "[mysqld]\ndatadir=/run/data\n")
    node.write(UNITS + "own.service", "[Service]\nWorkingDirectory=/run/data\nExecStart=/run/mariadbd 1000\n"
               "Type=exec\nRestart=always\nRestartSec=1h\n")
    sh(node, "mkdir /run/data; ln -s /bin/sleep /run/mariadbd; systemctl start own")
    do = agent(node, "hawser/mysql", config_file="/etc/db.cnf")
    do("monitor")
    sh(node, "kill -9 $(pidof mariadbd); until systemctl is-active own | grep -x activating; do sleep 0.1; done")
    do("stop")
    wait_for(lambda: node.run("systemctl", "is-active", "own").out.strip() in ("inactive", "failed"), "its end")
