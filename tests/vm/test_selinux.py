# SPDX-License-Identifier: GPL-2.0-or-later
"""The SELinux module and the findings of cman_tool check. No kernel enforces a policy here."""
import os
import time

import pytest

from hawserlab.lab_cluster import STAGE
from hawservm import Root

SELINUX = STAGE + "/share/hawser/selinux"
# Debian's policy lacks RHEL's types for cluster managers, and its label for the old suite's fenced.
TYPES_OF_RHEL = "(type cluster_t)(type dlm_controld_t)" + "".join(
    "(type {0})(roletype object_r {0})(typeattributeset file_type ({0}))".format(name + "_t")
    for name in "fenced_exec cluster_exec cluster_conf cluster_tmpfs cluster_var_lib cluster_var_run".split())
OLD_LABEL = '(filecon "/usr/sbin/fenced" file (system_u object_r fenced_exec_t ((s0) (s0))))'
DENIAL = "type=AVC msg=audit(%d.123:45): avc:  denied  { write } for  pid=9 comm=%s scontext=system_u:system_r:%s:s0"


@pytest.fixture(name="host")
def copy_of_the_host(tmp_path):
    if os.geteuid():
        pytest.skip("needs root")
    host = Root(str(tmp_path), "/", {STAGE: "/media"})
    host.sh("rm -rf {0} && mkdir -p {0} && cp -a /media/. {0}".format(STAGE))
    yield host
    host.close()


def label(host, kind, paths):
    host.sh("python3 -c \"import os, sys; [os.setxattr(p, 'security.selinux', b'system_u:object_r:%s:s0') "
            "for p in sys.argv[1:]]\" %s" % (kind, paths))


def test_check_notices_labels_and_denials(host):
    def check():
        return host.sh(STAGE + "/sbin/cman_tool check", check=False).out

    assert "selinux" not in check()
    host.sh("mount -t tmpfs none /sys/fs && mkdir -p /sys/fs/selinux /var/log/audit && echo 1 >/sys/fs/selinux/enforce")
    label(host, "cluster_exec_t", "/usr/sbin/corosync %s/sbin/*" % STAGE)
    assert "the programs have the type" in check() and "denials are not known" in check()

    label(host, "fenced_exec_t", STAGE + "/sbin/fenced")
    records = [DENIAL % (1, "old", "fenced_t"), DENIAL % (time.time(), "fenced", "fenced_t"),
               DENIAL % (time.time(), "nginx", "httpd_t")]
    host.sh("echo '%s' >/var/log/audit/audit.log" % "\n".join(records))
    said = " ".join(check().split())
    assert "deny their work: fenced " in said and SELINUX + "/hawser-selinux install" in said
    assert "in the last hour: 1;" in said and "comm=fenced" in said


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1 (builds a policy)")
def test_labels_override_those_of_the_old_suite(host):
    def types():
        return host.sh("matchpathcon -n -m file /usr/sbin/{fenced,dlmd} /run/hawser{,-resources}/x "
                       "| cut -d: -f3").out.split()

    host.sh("apt-get update && apt-get -y install --no-install-recommends selinux-policy-default "
            "policycoreutils-python-utils setools", 900, online=True)
    host.sh("echo '%s' >/root/rhel.cil && semodule -i /root/rhel.cil" % (TYPES_OF_RHEL + OLD_LABEL), 900)
    host.sh("sed -i 's|%s/sbin|/usr/sbin|' %s/hawser-selinux" % (STAGE, SELINUX))
    before = types()
    assert before[0] == "fenced_exec_t"
    for _ in "installation", "upgrade":
        host.sh(SELINUX + "/hawser-selinux install", 900)
        assert types() == ["cluster_exec_t", "cluster_exec_t", "cluster_var_run_t", "hawser_resource_run_t"]
    for server, kind in ("smbd_t", "hawser_resource_run_t"), ("postgresql_t", "cluster_tmpfs_t"):
        assert kind in host.sh("sesearch -A -s %s -t %s -c file -p write /etc/selinux/default/policy/policy.*"
                               % (server, kind)).out
    host.sh(SELINUX + "/hawser-selinux remove", 900)
    assert types() == before
