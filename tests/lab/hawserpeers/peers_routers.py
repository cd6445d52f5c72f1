# SPDX-License-Identifier: GPL-2.0-or-later
"""A floating address before a server that runs on both routers, under pulse and under keepalived."""
from typing import Any

from hawserlab import lab_systemd
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_conf import LVS_CF, VIP
from hawserlab.lab_state import run_checked

from .peers_site import Step, package_version, typed
from .peers_web import WebSite

FAIL_ONCE = "/run/fail-once"
CHECK = f"""#!/bin/sh
[ ! -e {FAIL_ONCE} ] || {{ rm {FAIL_ONCE}; exit 1; }}
[ -d /run/app ]
"""
KEEPALIVED_CONF = "/etc/keepalived/keepalived.conf"
CONF = f"""global_defs {{
    enable_script_security
    script_user root
}}
vrrp_script app {{
    script "/etc/keepalived/check"
    interval 2
    fall 2
    rise 2
}}
vrrp_instance web {{
    interface eth0
    virtual_router_id 9
    virtual_ipaddress {{
        {VIP}/24
    }}
    track_script {{
        app
    }}
    %s
}}
"""


class RouterSite(WebSite):
    fences = False
    stores_data = False
    unit: str

    def prepare(self, more: str = "", **options: Any) -> None:
        self.make_lab(systemd=True, **options)
        self.install_server()
        for node in self.nodes:
            node.write("/etc/keepalived/check", CHECK, 0o755)
            node.write(KEEPALIVED_CONF, CONF % more)
            lab_systemd.enable(node, "app.service")
            lab_systemd.enable(node, self.unit)

    def remedies(self) -> list[Step]:
        return [typed(node, "systemctl restart " + self.unit) for node in self.nodes if node.is_up()]


class HawserRouters(RouterSite):
    unit = "pulse.service"

    def start(self) -> None:
        self.prepare(stage=STAGE)
        routers = "--routers=" + ",".join(node.address() for node in self.nodes)
        files = [node.path(KEEPALIVED_CONF) for node in self.nodes]
        converted = run_checked([STAGE + "/sbin/lvs_convert", "--to=lvs.cf", routers, *files])
        for node in self.nodes:
            node.write(LVS_CF, converted)
        self.lab.boot()

    def settled(self) -> Any:
        said = {node: node.run("pulse", "--status").out for node in self.nodes}
        return next((n for n, text in said.items() if "state: active" in text and "partner: standby" in text), None)


class KeepalivedRouters(RouterSite):
    manager = "keepalived"
    packages = ("keepalived",)
    unit = "keepalived.service"

    def version(self) -> str:
        return package_version("keepalived")

    def start(self) -> None:
        self.prepare("notify /etc/keepalived/notify")
        for node in self.nodes:
            node.write("/etc/keepalived/notify", '#!/bin/sh\necho "$3" >/run/vrrp-state\n', 0o755)
        self.lab.boot()

    def settled(self) -> Any:
        states = {node.read("/run/vrrp-state").strip(): node for node in self.nodes}
        return "BACKUP" in states and states.get("MASTER")
