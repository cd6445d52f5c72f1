# SPDX-License-Identifier: GPL-2.0-or-later
"""Sites whose workload is a web server, app.service, behind a floating address."""
import contextlib
import os
import sys
from collections.abc import Iterator

from hawserlab import LabError
from hawserlab.lab_conf import URL

from .peers_site import PACE_S, Answer, Answers, Site

STOP_TIMEOUT_S = 600
STOP_DELAY = "/run/app/stop-delay"  # holds the seconds that the next stop takes
UNIT = f"""[Service]
ExecStart={sys.executable} -BS {os.path.dirname(os.path.abspath(__file__))}/peers_server.py %s
ExecStop=/bin/sh -c '[ ! -e {STOP_DELAY} ] || xargs sleep <{STOP_DELAY}'
TimeoutStopSec={STOP_TIMEOUT_S}
RuntimeDirectory=app
"""


class WebSite(Site):
    def install_server(self, journal: str = "") -> None:
        for node in self.nodes:
            node.write("/lib/systemd/system/app.service", UNIT % journal)

    @contextlib.contextmanager
    def client(self) -> Iterator[Answers]:
        def answers() -> list[Answer]:
            if watch.process.poll() is not None:
                raise LabError("the client has ended (exit %d)" % watch.process.returncode)
            return [Answer(a.begin, a.end, a.text, a.text.split("/")[0]) for a in watch.answers() if a.ok]

        watch = self.lab.clients[0].watch(URL, interval=PACE_S, timeout=2)
        try:
            yield answers
        finally:
            watch.stop()
