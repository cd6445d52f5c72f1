# SPDX-License-Identifier: GPL-2.0-or-later
"""What lvs_convert makes of keepalived's files, beside the real keepalived."""
import contextlib
import os
import shutil
import time

import pytest
from hawserlab import lab_lvs_net, wait_for
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_conf import LVS_CF, URL
from hawserpeers import peers_routers
from hawserpeers.peers_site import sh

pytestmark = [pytest.mark.needs("pulse", "lvs_convert"),
              pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1"),
              pytest.mark.skipif(not shutil.which("keepalived"), reason="keepalived is not installed")]
ROUTERS = ("r1", "r2")
CONF = """global_defs {
    script_user root
}
vrrp_script proxy {
    script "FOLDER/check"
}
vrrp_instance web {
    interface eth50
    virtual_router_id 9
    @r1 priority 150
    virtual_ipaddress {
        10.50.0.100
    }
    track_script {
        proxy
    }
    notify FOLDER/notify
}
"""


def write_scripts(site):
    for name, text in (("check", "test ! -e $own/dead"), ("notify", 'echo "$@" >$own/state')):
        (site.folder / name).write_text(f"#!/bin/sh\nown={site.folder}/$(ip netns identify | cut -d- -f2)\n{text}\n")
        (site.folder / name).chmod(0o755)


def start_pair(site, manager, files):
    site.conf.write_text(site.run("r1", "lvs_convert", "--to=lvs.cf", "--routers=10.50.0.1,10.50.0.2", *files).stdout)
    for router, file in zip(ROUTERS, files):
        start(site, manager, router, file)


def start(site, manager, router, file):
    own = site.folder / router
    if manager == "pulse":
        site.start_pulse(router)
    else:
        site.run(router, "keepalived", "-P", "-G", "-f", file, "-p", f"{own}/keepalived.pid", "-r", f"{own}/vrrp.pid")


def stop(site, manager, router):
    site.run(router, "kill", (site.folder / router / f"{manager}.pid").read_text().strip())


@pytest.mark.parametrize("manager", ("keepalived", "pulse"))
def test_same_faults_give_the_same_holder_and_notifications(tmp_path, manager):
    def seen():
        return [((tmp_path / r / "state").read_text(), "10.50.0.100/" in site.run(r, "ip", "addr").stdout)
                for r in ROUTERS]

    def expect(*states):
        wanted = [(f"INSTANCE web {state} {priority}\n", state == "MASTER")
                  for state, priority in zip(states, (150, 100))]
        wait_for(lambda: seen() == wanted, lambda: str(seen()), timeout=60)

    with lab_lvs_net.site(tmp_path) as site:
        write_scripts(site)
        for router in ROUTERS:
            (tmp_path / router / "state").touch()
            text = CONF.replace("FOLDER", str(tmp_path)).replace("@r1", "" if router == "r1" else "#")
            (tmp_path / router / "conf").write_text(text)
        start_pair(site, manager, [str(tmp_path / router / "conf") for router in ROUTERS])
        expect("MASTER", "BACKUP")
        (tmp_path / "r1/dead").touch()
        expect("FAULT", "MASTER")
        (tmp_path / "r2/dead").touch()
        expect("FAULT", "FAULT")
        (tmp_path / "r2/dead").unlink()
        expect("FAULT", "MASTER")
        (tmp_path / "r1/dead").unlink()
        expect("MASTER", "BACKUP")
        stop(site, manager, "r1")
        expect("STOP", "MASTER")


def test_guide_replaces_keepalived_and_no_request_fails():
    with contextlib.ExitStack() as cleanup:
        site = peers_routers.KeepalivedRouters(2, cleanup)
        site.prepare('notify /etc/keepalived/notify\nnotify_stop "/bin/systemctl stop app"', stage=STAGE)
        for node in site.nodes:
            node.write("/etc/keepalived/notify", '#!/bin/sh\necho "$3" >/run/vrrp-state\n', 0o755)
        site.lab.boot()
        active = wait_for(site.settled, "a master", timeout=120)
        [standby] = set(site.nodes) - {active}
        text = sh(active, f"lvs_convert --to=lvs.cf --routers={active.address()},{standby.address()}"
                  + 2 * f" {peers_routers.KEEPALIVED_CONF}")
        wait_for(lambda: site.lab.clients[0].ask(URL, 1)[0].ok, "the server")
        watch = site.lab.clients[0].watch(URL, interval=0.02, timeout=10)
        for node in (standby, active):
            node.write(LVS_CF, text)
            sh(node, "pulse -t; systemctl kill -s STOP keepalived; systemctl kill -s KILL keepalived;"
                     "systemctl disable --now keepalived")
        sh(active, "lvsd; systemctl enable --now pulse")
        sh(standby, "systemctl enable --now pulse")
        wait_for(lambda: "partner: standby, healthy" in sh(active, "pulse --status"), "the pair")
        watch.first_good_after(time.time())
        assert all(answer.ok for answer in watch.answers())
        watch.stop()
        sh(active, "systemctl stop app")
        wait_for(lambda: "MASTER" in standby.read("/run/vrrp-state"), "the takeover")
