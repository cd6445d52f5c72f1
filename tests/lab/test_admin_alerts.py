# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair under systemd sends its problems by webhook, SMTP and sendmail. The receivers are on loopback."""
import email
import json
import os

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

pytestmark = [pytest.mark.needs("rgmanager", "lib/systemd/system/hawser.target"),
              pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")]

ALERTS = """<alerts delay="1"><webhook name="hook" url="http://127.0.0.1:8025/SECRET" token="SECRET"/>
<mail name="relay" to="ops@example.org" server="127.0.0.1:2525"/>
<mail name="local" to="root" severity="fault"/></alerts>"""
RECEIVER = r"""import http.server, json, socketserver, threading
def keep(name, data):
    with open("/run/" + name, "a") as f:
        print(json.dumps(data.decode()), file=f)
class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        assert (self.path, self.headers["Authorization"]) == ("/SECRET", "Bearer SECRET")
        keep("hook", self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()
class Relay(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                keep("relay", b"".join(iter(self.rfile.readline, b".\r\n")))
            self.wfile.write(b"250 ok\r\n")
threading.Thread(target=socketserver.TCPServer(("127.0.0.1", 2525), Relay).serve_forever).start()
socketserver.TCPServer(("127.0.0.1", 8025), Hook).serve_forever()
"""


def received(nodes, name):
    return [json.loads(line) for node in nodes for line in (node.read("/run/" + name) or "").splitlines()]


def titles(nodes):
    return [json.loads(text)["title"].partition("] ")[2] for text in received(nodes, "hook")]


def test_a_problem_is_sent_once_for_the_cluster():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', token=3000, post_join_delay=60,
                                 rm='<service name="w"/>')
    cluster = lab_cluster.make(2, conf, systemd=True)
    with cluster.lab as lab:
        nodes = n1, n2 = lab.nodes
        cluster.start()
        cluster.wait_service("service:w")
        for node in nodes:
            node.run("systemd-run", "-u", "receiver", "/usr/bin/python3", "-c", RECEIVER, check=True)
        n1.write("/etc/cluster/next.conf",
                 lab_conf.raise_version(n1.read(lab_conf.CLUSTER_CONF)).replace("</cluster>", ALERTS + "</cluster>"))
        assert "SECRET" not in n1.run("ccs_tool", "update", "/etc/cluster/next.conf", timeout=60, check=True).out
        wait_for(lambda: all(node.run("systemctl", "is-active", "hawser-alertd").out.strip() == "active"
                             for node in nodes), "the start of both daemons", timeout=60)
        n1.run("clusvcadm", "-Z", "w", check=True)
        wait_for(lambda: titles(nodes) and received(nodes, "relay"), "the alerts", timeout=60)
        mail, = map(email.message_from_string, received(nodes, "relay"))
        assert mail["Subject"].endswith("warning: w is frozen") and b"clusvcadm -U w" in mail.get_payload(decode=True)

        n1.run("systemctl", "restart", "hawser-alertd", check=True)
        n1.run("systemctl", "stop", "receiver", check=True)
        n1.run("clusvcadm", "-U", "w", check=True)
        wait_for(lambda: "cleared: w is frozen" in titles([n2]), "the other node's turn", timeout=60)
        assert titles(nodes) == ["warning: w is frozen", "cleared: w is frozen"]

        n2.run("sh", "-ec", "mkdir /run/sbin; printf '#!/bin/sh\\ncat >/run/mailed' >/run/sbin/sendmail;"
               "chmod +x /run/sbin/*; mount -t overlay -o lowerdir=/run/sbin:/usr/sbin none /usr/sbin", check=True)
        assert n2.run("clustat", "--test-alerts", check=True).out.count(": accepted") == 3
        assert "To: root" in n2.read("/run/mailed")
        assert "SECRET" not in n1.read("/var/log/cluster/alertd.log")
