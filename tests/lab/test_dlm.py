# SPDX-License-Identifier: GPL-2.0-or-later
"""The lock manager on a real corosync, with real fencing."""
import errno
import json
import re
import signal
import subprocess
import sys

import pytest
from hawserlab import lab_cluster, lab_conf, lab_dlm, wait_for
from hawserlab.lab_lab import TOP
from hawserlab.lab_state import read_file

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "dlmd", "dlm_tool", "include/hawser/libdlm.h",
                               "lib/hawser/libdlm_lt.so")


def start_dlmd(cluster):
    """dlmd on each node, when that is in the fence domain."""
    for node in cluster.lab.nodes:
        wait_for(lambda node=node: node.is_up() and node.log("boot.log").count("boot script ends: 0") == node.boots(),
                 lambda node=node: "%s to boot: %s" % (node.name, node.log("boot.log")[-500:]), timeout=60)
        if not node.pids_of("dlmd"):
            node.run("dlmd", timeout=30, check=True)


@pytest.fixture(name="cluster", scope="module")
def dlm_cluster(tmp_path_factory):
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm="")
    cluster = lab_cluster.make(2, conf)
    program = lab_dlm.build(tmp_path_factory.mktemp("dlm"))
    with cluster.lab:
        for node in cluster.lab.nodes:
            node.write("/etc/hawser-lab/skip", "rgmanager\n")
            node.write(lab_dlm.PROGRAM, program, 0o755)
        cluster.lab.boot()
        yield cluster


@pytest.fixture(name="client")
def clients():
    made = []

    def make(node, space="s"):
        made.append(lab_dlm.Client(node, space))
        return made[-1]
    yield make
    for client in made:
        client.close()


def linked(node):
    return re.search(r"^node .* linked$", node.run("dlm_tool", "dump", check=True).out, re.M)


# Listens in dlmd's place, with a certificate and without the cluster's key.
KEYLESS = """import socket, ssl
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("/run/cert", "/run/key")
try:
    print(tls.wrap_socket(socket.create_server(("", 21065)).accept()[0], server_side=True).recv(99))
except ssl.SSLError as error:
    print(error.reason)
"""


def test_a_link_needs_the_clusters_key_and_comes_back(cluster):
    start_dlmd(cluster)
    n1, n2 = cluster.lab.nodes

    def restart(*options):
        n2.kill("dlmd", signal.SIGTERM)
        wait_for(lambda: not n2.pids_of("dlmd") and not linked(n1), "dlmd to end")
        n2.run("dlmd", *options, timeout=30, check=True)

    wait_for(lambda: linked(n1) and linked(n2), "a link")
    restart("--no-links")
    n2.run(*"openssl req -x509 -newkey ed25519 -nodes -subj /CN=n2 -keyout /run/key -out /run/cert".split(), check=True)
    assert n2.run(sys.executable, "-c", KEYLESS, check=True).out == "SSLV3_ALERT_HANDSHAKE_FAILURE\n"
    restart()
    wait_for(lambda: linked(n1) and linked(n2), "a new link")


def test_join_and_leave_report_what_they_did(cluster):
    start_dlmd(cluster)
    n1 = cluster.lab.nodes[0]
    n1.run("mkdir", "/run/hawser/dlmd.spaces", check=True)
    refused = n1.run("dlm_tool", "join", "tool", timeout=60)
    n1.run("rmdir", "/run/hawser/dlmd.spaces", check=True)
    assert refused.code == 255 and "cannot write" in refused.err
    assert "octal" in n1.run("dlm_tool", "join", "-m", "rw", "tool").err
    assert "is not in the lock space" in n1.run("dlm_tool", "leave", "tool").err
    for _ in range(2):
        n1.run("dlm_tool", "join", "tool", timeout=60, check=True)
    assert "stays in the lock space" in n1.run("dlm_tool", "joinleave", "tool", timeout=60, check=True).err
    n1.run("test", "-f", "/run/hawser/dlmd.spaces", check=True)
    assert n1.run("dlm_tool", "leave", "tool", timeout=60, check=True).out.endswith("done\n")
    assert "tool" not in n1.run("dlm_tool", "ls").out


def test_polling_ends_after_a_burst_of_remote_locks(cluster, client, tmp_path):
    start_dlmd(cluster)
    n1, n2 = cluster.lab.nodes
    wait_for(lambda: linked(n1) and linked(n2), "a link")
    for node in (n2, n1):  # the first user is the master
        client(node, "burst").lock(1, "NL", "r")
    n1.write("/var/lib/load", lab_dlm.build(tmp_path, TOP + "/bench/dlm_load.c"), 0o755)
    burst = n1.run("env", "LD_LIBRARY_PATH=" + lab_dlm.LIB, "/var/lib/load", "burst", "r", "1", "0.5", check=True)
    assert json.loads(burst.out)["failed"] == 0
    for pid in n1.pids_of("dlmd") + n2.pids_of("dlmd"):
        wait_for(lambda: "(dlmd) S " in read_file("/proc/%d/stat" % pid), "dlmd to sleep", timeout=10)


def test_libdlm_answers_as_with_the_kernel(cluster, tmp_path):
    """tests/vm/test_libdlm.py shows that the kernel's lock manager gives this output."""
    start_dlmd(cluster)
    n1 = cluster.lab.nodes[0]
    n1.write("/var/lib/api", lab_dlm.build(tmp_path, TOP + "/tests/lab/dlm_api.c", "-ldlm"), 0o755)
    got = n1.run("env", "LD_LIBRARY_PATH=" + lab_dlm.LIB, "/var/lib/api", timeout=120)
    assert got.out == read_file(TOP + "/tests/lab/dlm_api.expect"), got.err


# As the user nobody: opens connections until dlmd refuses, and says how many it has.
GREEDY = """import ctypes, os, resource, sys
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
lib = ctypes.CDLL(sys.argv[1], use_errno=True)
lib.dlm_open_lockspace.restype = ctypes.c_void_p
os.setuid(65534)
count = 0
while lib.dlm_open_lockspace(b"open"):
    count += 1
print(count, ctypes.get_errno(), flush=True)
sys.stdin.read()
"""


def test_one_user_cannot_take_all_connections(cluster, client):
    start_dlmd(cluster)
    n1 = cluster.lab.nodes[0]
    n1.run("dlm_tool", "join", "-m", "0666", "open", timeout=60, check=True)
    command = n1.command([sys.executable, "-c", GREEDY, lab_dlm.LIB + "/libdlm_lt.so.3"])
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as greedy:
        count, error = map(int, greedy.stdout.readline().split())
        assert 0 < count <= 1024 and error == errno.EMFILE
        client(n1, "open").lock(1, "EX", "r")


# As the user nobody, with two handles: asks for a lock that is taken, and reads no callback until libdlm refuses.
DEAF = """import ctypes, os, select, sys
lib = ctypes.CDLL(sys.argv[1], use_errno=True)
lib.dlm_open_lockspace.restype = ctypes.c_void_p
os.setuid(65534)
lksb, nothing = ctypes.create_string_buffer(32), ctypes.CDLL(None).getpid
first, second = (ctypes.c_void_p(lib.dlm_open_lockspace(b"deaf")) for _ in range(2))
def ask(handle, most):
    call = (handle, 5, lksb, 1, b"r", 1, 0, nothing, None, None, None)  # EX, LKF_NOQUEUE
    return next((n for n in range(most) if lib.dlm_ls_lock(*call)), most)
print(ask(first, 300000) + ask(second, 300000), ctypes.get_errno(), flush=True)
while not ask(second, 1):
    lib.dlm_dispatch(select.select([lib.dlm_ls_get_fd(second)], [], [])[0][0])
"""


def test_unread_callbacks_are_limited_for_each_user(cluster, client):
    start_dlmd(cluster)
    n1 = cluster.lab.nodes[0]
    client(n1, "deaf").lock(1, "EX", "r")
    n1.run("dlm_tool", "join", "-m", "0666", "deaf", timeout=60, check=True)
    got = n1.run(sys.executable, "-c", DEAF, lab_dlm.LIB + "/libdlm_lt.so.3", timeout=120, check=True)
    count, error = map(int, got.out.split())
    assert 524288 <= count < 530000 and error == errno.ENOLCK
    assert "user 65534 has" in n1.log("dlmd.log")


def test_a_dead_nodes_lock_is_granted_when_it_is_fenced(cluster, client):
    start_dlmd(cluster)
    n1, n2 = cluster.lab.nodes
    first, second = client(n1), client(n2)
    first.lock(1, "EX", "r")
    second.ask("lock 1 EX 0 r")
    first.wait("blocks 1")
    assert not [h for h in second.quiet() if h.startswith("done")]
    when = n1.crash()
    second.wait("done 1 0 .*", timeout=60)
    assert n1.bmc.offs(when), "granted before the holder's node was fenced"


def test_fence_ack_takes_a_node_id(cluster, client):
    start_dlmd(cluster)
    n1, n2 = cluster.lab.nodes
    waiter = client(n1, "ack")
    client(n2, "ack").lock(1, "EX", "r")
    waiter.ask("lock 1 EX 0 r")
    refused = n1.run("dlm_tool", "fence_ack", "2", text="absolutely\n")
    assert refused.code == 1 and "does not wait to be fenced" in refused.err
    n2.bmc.stop()
    n2.crash()
    wait_for(lambda: "could not fence" in n1.run("fence_tool", "ls").out, "a wait for fencing", timeout=60)
    late = n1.run("dlm_tool", "join", "-t", "1", "late", timeout=60)
    assert late.code == 255 and re.search(r"not running yet.*fenced.*no answer in time", late.err, re.S)
    asked = n1.run("dlm_tool", "fence_ack", "2", text="absolutely\n", check=True).out
    assert "node %s is switched off" % n2.name in asked
    waiter.wait("done 1 0 .*")
