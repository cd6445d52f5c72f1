# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes screenshots of the web console on a cluster in the lab: healthy, with 1,024 services, with all failed,
and on empty nodes."""
import argparse
import contextlib
import os
import sys
from collections.abc import Iterable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from hawserlab import Lab, lab_cluster, lab_console  # noqa: E402
from hawserlab.lab_browser import Browser  # noqa: E402
from hawserlab.lab_console_client import Client  # noqa: E402
from hawserlab.lab_conf import (CLUSTER_CONF, LVS_SERVICE, URL, cluster_conf, raise_version, sample,  # noqa: E402
                                script_service)

SERVICES = ("postgres", "nfs-home", "mail", "intranet", "ldap", "backup")
SCREENS = ("overview", "services", "services/service:postgres", "nodes", "nodes/n2", "balancing", "storage",
           "configuration", "configuration/xml", "configuration/versions", "history", "settings",
           "balancing/lvs", "balancing/lvs/virtual/0", "balancing/lvs/global", "balancing/lvs/redundancy",
           "new", "new/web", "new/balancer", "new/fencing", "edit/service:postgres", "edit/node:n2",
           "new/replicated", "history/logs", "history/report")
STATE_SCREENS = SCREENS[:5]


class Camera:
    def __init__(self, browser: Browser, args: argparse.Namespace) -> None:
        self.browser = browser
        self.args = args

    def shoot(self, name: str) -> None:
        for width in self.args.widths:
            for scheme in self.args.schemes:
                self.browser.emulate(width, scheme)
                self.browser.driver.save_screenshot("%s/%s-%d-%s.png" % (self.args.folder, name, width, scheme))
        self.browser.emulate(1440)

    def tour(self, scene: str, screens: Iterable[str]) -> None:
        for screen in screens:
            self.browser.go(screen)
            self.shoot("%s-%s" % (scene, screen.replace("/", "-").replace(":", "-")))


def healthy(cluster: lab_cluster.Cluster, camera: Camera) -> None:
    """The cluster has been through one failover."""
    n1, n2, n3 = cluster.lab.nodes
    page = camera.browser
    n1.run("clusvcadm", "-r", "postgres", "-m", "n3")
    n3.crash()
    cluster.wait_service("service:postgres", away_from="n3", node=n1)
    cluster.wait_members()
    for service, node in (("lvs", n1), ("nfs-home", n2), ("mail", n2), ("intranet", n3), ("ldap", n3)):
        n1.run("clusvcadm", "-r", service, "-m", node.name)
    n1.run("fence_check")
    cluster.lab.clients[0].ask(URL, 60)
    camera.tour("healthy", SCREENS)
    page.go("services/service:postgres")
    page.click("Relocate")
    page.see("postgres moves", "dialog")
    camera.shoot("healthy-relocate")
    page.click("Cancel")
    page.go("configuration")
    page.click("Service postgres")
    page.fill("[name=recovery]", "restart")
    page.see("Draft: 1 change")
    camera.tour("draft", ("configuration", "configuration/review"))
    page.click("Discard")
    page.go("balancing/lvs/virtual/0")
    page.click("Delete", "[data-key=server2]")
    page.fill("[data-key=server0] [name=weight]", "4")
    camera.tour("draft", ["balancing/lvs/review"])
    page.click("Discard")


def large(cluster: lab_cluster.Cluster, camera: Camera) -> None:
    n1 = cluster.lab.nodes[0]
    more = "".join('<service name="app-%04d"/>\n' % k for k in range(1024 - len(SERVICES) - 1))
    small = raise_version(n1.read(CLUSTER_CONF))
    for text, total in ((small.replace("</rm>", more + "</rm>"), "1,024"), (raise_version(small), len(SERVICES) + 1)):
        n1.write("/etc/cluster/next.conf", text)
        n1.run("ccs_tool", "update", "/etc/cluster/next.conf", check=True)
        camera.browser.go("overview")
        camera.browser.see("All %s services run" % total)
        if text.count("app-"):
            camera.tour("large", STATE_SCREENS)


def failed(cluster: lab_cluster.Cluster, camera: Camera) -> None:
    """No service can stop, no real server answers, and a node cannot be fenced. Then quorum goes, then the console."""
    n1, n2, n3 = cluster.lab.nodes
    for web in cluster.lab.web:
        web.stop()
    for node in cluster.lab.nodes:
        for name in SERVICES:
            node.write("/etc/cluster/witness-" + name, "#!/bin/sh\nexit 1\n", 0o755)
    for name in SERVICES:
        cluster.wait_service("service:" + name, "failed")
    n3.bmc.stop()
    n3.crash()
    camera.browser.go("overview")
    camera.browser.see("n3 must be fenced")
    camera.tour("failed", STATE_SCREENS + ("balancing",))
    n2.crash()
    camera.browser.see("no quorum")
    camera.tour("inquorate", ("nodes", "overview"))
    n1.crash()
    camera.browser.see("is lost")
    camera.shoot("lost")


def empty(camera: Camera) -> None:
    """The assistant, up to a check that finds no fence device."""
    page = camera.browser
    with Lab(2, stage=lab_cluster.STAGE) as lab:
        first, second = lab_console.on_empty_nodes(lab, camera.args.page)
        page.login(first.url, "admin", lab_console.PASSWORD)
        page.see("in no cluster yet")
        camera.shoot("empty-overview")
        page.click("Join a cluster")
        page.click("Make a code")
        page.see("It is valid")
        camera.shoot("empty-join")
        page.go("setup/new")
        page.fill("[name=name]", "shop")
        page.fill("[name=code]", Client(second.port, "admin").ok("/api/consent", purpose="join")["code"])
        for k in (1, 2):
            for name, value in (("ipaddr", "10.77.2.10%d" % k), ("login", "admin"), ("passwd", "wrong")):
                page.fill("[data-key=node%d] [name=%s]" % (k, name), value)
        camera.shoot("empty-nodes")
        for press, text, name in (("Review", "to join", "review"), ("Write and check", "The check found", "check")):
            page.click(press)
            page.see(text)
            camera.shoot("empty-" + name)
        first.close()
        second.close()


SCENES = {"healthy": healthy, "large": large, "failed": failed}


def on_a_cluster(camera: Camera) -> None:
    services = "\n    ".join([LVS_SERVICE] + [script_service(s, "/etc/cluster/witness-" + s) for s in SERVICES])
    cluster = lab_cluster.make(3, cluster_conf(rm=services), sample(lab_cluster.TOP, "lvs.cf.sample"), scripts=SERVICES,
                               web=3, clients=1)
    with cluster.lab:
        cluster.start()
        with contextlib.closing(lab_console.start(cluster.lab.nodes[0], camera.args.page)) as console:
            camera.browser.driver.get(console.url)
            camera.browser.see("Log in")
            camera.shoot("login")
            camera.browser.login(console.url, "admin", lab_console.PASSWORD)
            camera.browser.see("Placement")
            for name in (name for name in SCENES if name in camera.args.scenes):
                SCENES[name](cluster, camera)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", help="where the PNG files go")
    parser.add_argument("--widths", nargs="+", type=int, default=[1440, 900, 390])
    parser.add_argument("--schemes", nargs="+", choices=["light", "dark"], default=["light", "dark"])
    parser.add_argument("--scenes", nargs="+", choices=["empty", *SCENES], default=["empty", *SCENES])
    parser.add_argument("--page", metavar="DIR", help="serve the page from this absolute path, not the built-in one")
    args = parser.parse_args()
    os.makedirs(args.folder, exist_ok=True)
    with contextlib.closing(Browser()) as browser:
        if "empty" in args.scenes:
            empty(Camera(browser, args))
        if set(args.scenes) & set(SCENES):
            on_a_cluster(Camera(browser, args))
        errors = browser.errors()
    if errors:
        sys.exit("screenshots: the page reported errors:\n" + "\n".join(errors))


if __name__ == "__main__":
    main()
