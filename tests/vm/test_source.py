# SPDX-License-Identifier: GPL-2.0-or-later
"""A clone, built and installed as the README says, in an empty Debian. By hand: HAWSER_VM_ROUNDS=1."""
import os
import re

import pytest

from hawservm import Missing, Root, vm_debian, vm_kernel, vm_packages

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="by hand: HAWSER_VM_ROUNDS=1 (downloads a compiler, builds everything)")


def test_clone_installs_below_usr_local(tmp_path):
    clone, install = re.findall(r"^    (git clone .*|autoreconf .*)$", vm_packages.readme(), re.M)
    vm_kernel.command(["git", "clone", "-q", "--bare", "--no-local", vm_packages.TOP, str(tmp_path / "hawser.git")])
    try:
        debian = vm_debian.tree("source", ["git", "ca-certificates", "corosync", *vm_packages.build_depends()])
    except Missing as error:
        pytest.skip(str(error))
    root = Root(str(tmp_path), debian, {str(tmp_path / "hawser.git"): "/srv/hawser.git"})
    try:
        clone = clone.replace("URL", "file:///srv/hawser.git")
        root.sh("cd /root && %s && %s" % (clone, install.replace("sudo ", "")), 3000)
        assert root.sh("command -v clustat").out == "/usr/local/sbin/clustat\n"
        told = root.sh("clustat", check=False)
        assert told.code == 1 and "CMAN" in told.err, told
        assert "/etc/cluster/cluster.conf" in root.sh("ccs_tool create web; ls /etc/cluster/*").out
    finally:
        root.close()
