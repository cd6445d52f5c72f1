# SPDX-License-Identifier: GPL-2.0-or-later
"""fence_nut against a real upsd on loopback. The test is the UPS's driver: dummy-ups switches nothing."""
import os
import re
import socket
import subprocess
import threading

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
AGENT = lab_cluster.STAGE + "/libexec/hawser/fence/fence_nut"
PASSWORD = 'a "b" #c'
pytestmark = pytest.mark.needs(AGENT)


class Driver(threading.Thread):
    """Speaks NUT's driver socket protocol to upsd."""

    def __init__(self, folder):
        super().__init__(daemon=True)
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind("%s/dummy-ups-rack" % folder)
        self.listener.listen()
        self.commands, self.obeys = [], True

    def run(self):
        connection, _ = self.listener.accept()
        self.connection = connection
        for line in connection.makefile():
            words = line.split()
            answer = "PONG\n" if words[0] == "PING" else ""
            if words[0] == "DUMPALL":
                answer = "".join("ADDCMD %sload.%s\n" % (o, w) for o in ("", "outlet.1.", "outlet.2.")
                                 for w in ("on", "off"))
                answer += 'SETINFO ups.status "OL"\nSETINFO outlet.1.status "on"\nDATAOK\nDUMPDONE\n'
            elif words[0] == "INSTCMD":
                self.commands.append(words[1])
                outlet, state = words[1].split("load.")
                if self.obeys:
                    value = state if outlet else {"on": "OL", "off": "OL OFF"}[state]
                    answer = 'SETINFO %sstatus "%s"\n' % (outlet or "ups.", value)
            connection.sendall(answer.encode())


@pytest.fixture(name="ups")
def ups_fixture(tmp_path_factory):
    folder = tmp_path_factory.mktemp("nut")
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    (folder / "ups.conf").write_text("[rack]\ndriver = dummy-ups\nport = none\n")
    (folder / "upsd.conf").write_text("LISTEN 127.0.0.1 %d\nSTATEPATH %s\n" % (port, folder))
    (folder / "upsd.users").write_text('[fence]\npassword = "a \\"b\\" \\#c"\ninstcmds = all\n')
    driver = Driver(folder)
    driver.start()

    def fence(**more):
        values = {"ipaddr": "127.0.0.1", "ipport": port, "login": "fence", "passwd": PASSWORD, "ups": "rack",
                  "port": 1, **more}
        return subprocess.run([AGENT], input="".join("%s=%s\n" % pair for pair in values.items()), text=True,
                              capture_output=True, timeout=60, check=False)

    driver.fence, driver.port = fence, port
    env = dict(os.environ, NUT_CONFPATH=str(folder), NUT_STATEPATH=str(folder), NUT_ALTPIDPATH=str(folder))
    with subprocess.Popen(["/lib/nut/upsd", "-F", "-u", "root"], env=env, stdin=subprocess.DEVNULL) as upsd:
        try:
            wait_for(lambda: fence(action="status").returncode == 0, "upsd to serve the UPS", timeout=30)
            yield driver
        finally:
            upsd.kill()


def test_an_outlet_and_the_whole_load(ups):
    assert ups.fence().stdout == "Success: Rebooted\n"
    assert ups.fence(port="all", action="off").stdout == "Success: Powered OFF\n"
    assert ups.fence(port="all", action="status").returncode == 2
    assert ups.commands == ["outlet.1.load.off", "outlet.1.load.on", "load.off"]


def test_the_sample(ups, tmp_path):
    text = lab_conf.sample(TOP, "samples/fencing/ups.conf").replace('"192.0.2.9"', '"127.0.0.1" ipport="%d"' % ups.port)
    (tmp_path / "cluster.conf").write_text(re.sub(r'passwd_script="[^"]*"', "passwd='%s'" % PASSWORD, text))
    subprocess.run([lab_cluster.STAGE + "/sbin/fence_node", "-e", "0", "n1"], timeout=60, check=True,
                   env={"HAWSER_CONF": str(tmp_path / "cluster.conf")})
    assert ups.commands == ["outlet.1.load.off", "outlet.1.load.on"]


def test_ok_is_not_believed(ups):
    ups.obeys = False
    got = ups.fence(action="off", power_timeout=1)
    assert got.returncode == 1 and "Timed out waiting to power OFF" in got.stderr
    assert ups.commands == ["outlet.1.load.off"]


def test_off_beside_a_source_of_power_needs_proof(ups):
    ups.connection.sendall(b'SETINFO ups.status "OB OFF"\n')
    wait_for(lambda: ups.fence(port="all", action="status").returncode == 2, "the new status", timeout=30)
    for action, voltage in (("off", b""), ("reboot", b'SETINFO output.voltage "230.0"\n')):
        ups.connection.sendall(voltage)
        got = ups.fence(port="all", action=action, power_timeout=1)
        assert got.returncode == 1 and "output.voltage" in got.stderr
    ups.connection.sendall(b'SETINFO output.voltage "0.0"\n')
    assert ups.fence(port="all", action="off").stdout == "Success: Already OFF\n"
    assert ups.commands == []


def test_refusals_switch_nothing(ups):
    for more, reason in (({"port": 2}, "VAR-NOT-SUPPORTED"), ({"passwd": "wrong-one"}, "upsd.users"),
                         ({"ups": "other"}, "upsc -l"), ({"port": "1 x"}, "parameter port")):
        got = ups.fence(action="off", **more)
        assert got.returncode == 1 and reason in got.stderr and "wrong-one" not in got.stderr
    assert ups.commands == []
