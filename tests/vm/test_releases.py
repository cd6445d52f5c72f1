# SPDX-License-Identifier: GPL-2.0-or-later
"""The README's commands, typed by a user with sudo in an empty root of each supported Debian release."""
import os
import re

import pytest

from hawserlab import lab_state
from hawservm import Missing, Root, vm_cluster, vm_debian, vm_kernel, vm_packages

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="by hand: HAWSER_VM_ROUNDS=1 (downloads a compiler, builds everything)")

RELEASES = {"bookworm": "12", "trixie": "13"}
# Below /tmp, which the lab's nodes cover with a tmpfs of their own.
TREE = "/tmp/work/hawser"
PREPARE = """set -e
useradd -m admin
echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
echo 'Defaults env_keep += DEBIAN_FRONTEND' >>/etc/sudoers.d/admin
echo 'APT::Get::Assume-Yes "true";' >/etc/apt/apt.conf.d/90yes
echo "127.0.0.1 localhost $(uname -n)" >/etc/hosts
mkdir -p {0} && tar -xf /srv/source.tar -C {0} && chown -R admin: {0}/..
""".format(TREE)
CLUSTER_PACKAGES = "pacemaker pacemaker-cli-utils fence-agents resource-agents sbd dlm-controld crmsh pcs"


@pytest.fixture(name="empty", params=RELEASES)
def an_empty_debian(request, tmp_path):
    """Debian's required packages and sudo, the user admin, and the files that git tracks."""
    if os.geteuid() != 0:
        pytest.skip("only root can make a root")
    try:
        debian = vm_debian.tree("empty", ["sudo"], request.param)
    except Missing as error:
        pytest.skip(str(error))
    (tmp_path / "srv").mkdir()
    vm_kernel.command(["bash", "-o", "pipefail", "-c", 'git ls-files -z | tar -c --null -T - -f "$0"',
                       str(tmp_path / "srv/source.tar")], vm_packages.TOP)
    # The root sees only this cgroup, so its demo cannot meet a demo of the host.
    lab = "root-%d" % os.getpid()
    request.addfinalizer(lambda: lab_state.remove_lab(lab))
    root = Root(str(tmp_path), debian, {str(tmp_path / "srv"): "/srv",
                                        lab_state.make_cgroup(lab, "root"): "/sys/fs/cgroup"})
    request.addfinalizer(root.close)
    assert root.sh(". /etc/os-release; echo $VERSION_ID").out.strip() == RELEASES[request.param]
    root.sh(PREPARE)
    return root


def typed(root, line, online=False):
    """The output of a line that admin types in the source tree."""
    done = root.sh("su - admin -w DEBIAN_FRONTEND <<'END'\ncd %s && { %s; } 2>&1 </dev/null\nEND" % (TREE, line), 7200,
                   check=False, online=online)
    if done.code:
        pytest.fail("%s: exit %d:\n%s%s" % (line, done.code, done.out[-20000:], done.err), pytrace=False)
    return done.out


def readme_line(pattern):
    return re.search(r"^    (%s)\s*(#.*)?$" % pattern, vm_packages.readme(), re.M)[1]


def test_packages_build_and_install_beside_pacemaker(empty):
    depends, build = readme_line(r"sudo apt-get build-dep .* && dpkg-buildpackage .*").split(" && ")
    typed(empty, "sudo apt-get update && " + depends, online=True)
    log = typed(empty, build)
    assert "PASS: tests/cli/test_gnbd.sh" in log and "PASS: tests/cli/test_gnbd_data.sh" in log, "they were skipped"

    conflicts = empty.sh("%s/tests/vm/file_conflicts.sh /root/theirs %s/../*.deb" % (TREE, TREE), 900, online=True)
    assert conflicts.out == ""
    ours = "cd %s/.. && %s" % (TREE, vm_cluster.install_command())
    theirs = "apt-get install --no-install-recommends " + CLUSTER_PACKAGES
    # Downloads alone use the host's network: a package may start a daemon.
    empty.sh("%s --download-only && %s --download-only --no-install-recommends" % (theirs, ours), 1800, online=True)
    empty.sh("%s && %s --no-install-recommends" % (theirs, ours), 1800)
    assert empty.sh("dpkg --audit").out == ""
    changed = empty.sh("dpkg --verify hawser pacemaker-common " + CLUSTER_PACKAGES, check=False).out.splitlines()
    assert [line for line in changed if not re.search("/usr/share/(doc|locale)/", line)] == []
    assert "/etc/cluster/cluster.conf" in empty.sh("ccs_tool create web; ls /etc/cluster/*").out


def test_demo_builds_what_it_runs(empty):
    assert "All of it held." in typed(empty, readme_line(r"sudo \./demo"), online=True)
    built = {os.path.basename(path) for path in empty.sh("find %s/build -type f -executable" % TREE).out.split()}
    assert "rgmanager" in built
    assert not built & {"hasim", "rg_test", "gnbd_serv", "dlmd", "qdiskd", "pulse", "hawser-console"}
