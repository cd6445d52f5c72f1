# SPDX-License-Identifier: GPL-2.0-or-later
"""corosync-qnetd, the third vote of a pair. It runs in the namespace of the BMCs."""
import subprocess
from typing import Any

from .lab_state import in_cgroup, in_netns

ADDRESS = "10.77.2.101"
QDEVICE = '<qdevice host="%s" tls="off"/>' % ADDRESS


def start_qnetd(lab: Any, address: str = ADDRESS, certificates: str = "") -> "subprocess.Popen[bytes]":
    """With CERTIFICATES, the folder of an NSS database, it requires TLS."""
    settings = "lock_file={0}.pid,local_socket_file={0}.sock".format(lab.folder + "/qnetd" + address.split(".")[-1])
    argv = ["corosync-qnetd", "-f", "-s", "req" if certificates else "off", "-l", address, "-S",
            settings + (certificates and ",nss_db_dir=" + certificates)]
    return subprocess.Popen(in_cgroup(lab.helper_cgroup, in_netns(lab.bmc_ns, argv)),
                            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
