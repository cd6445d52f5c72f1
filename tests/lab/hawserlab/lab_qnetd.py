# SPDX-License-Identifier: GPL-2.0-or-later
"""corosync-qnetd, the third vote of a pair. It runs in the namespace of the BMCs."""
import subprocess
from typing import Any

from .lab_state import in_cgroup, in_netns

ADDRESS = "10.77.2.101"
QDEVICE = '<qdevice host="%s" tls="off"/>' % ADDRESS


def start_qnetd(lab: Any) -> "subprocess.Popen[bytes]":
    argv = ["corosync-qnetd", "-f", "-s", "off", "-l", ADDRESS, "-S",
            "lock_file={0}/qnetd.pid,local_socket_file={0}/qnetd.sock".format(lab.folder)]
    return subprocess.Popen(in_cgroup(lab.helper_cgroup, in_netns(lab.bmc_ns, argv)),
                            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
