# SPDX-License-Identifier: GPL-2.0-or-later
"""Fixtures of the VM tier: machines are started once, when the first test asks, and serve all tests."""
import contextlib
import os
import signal
import sys
import tempfile

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
sys.path.append(os.path.dirname(sys.path[0]) + "/lab")

# pylint: disable=wrong-import-position
from hawservm import Machine, Missing, Network, Root, vm_cluster, vm_debian, vm_kernel, vm_packages  # noqa: E402
# pylint: enable=wrong-import-position


def pytest_sessionstart(session):
    # SIGTERM must run the fixtures' ends, as SIGINT does.
    signal.signal(signal.SIGTERM, lambda *_: pytest.exit("SIGTERM"))


@pytest.fixture(name="network", scope="session")
def the_network():
    if os.geteuid() != 0:
        pytest.skip("the machines' network needs root")
    try:
        vm_kernel.kernel()
    except Missing as error:
        pytest.skip(str(error))
    network = Network()
    yield network
    network.close()


@pytest.fixture(name="boot", scope="session")
def a_machine_of_ones_own(network):
    """boot(NUMBER, disks=..., memory=...): a light machine for a test that would disturb others."""
    machines = []

    with tempfile.TemporaryDirectory(prefix="hawser-vm.") as folder:
        def boot(number, **more):
            machines.append(Machine(network, number, folder=folder, **more))
            return machines[-1].start()
        yield boot
        for machine in machines:
            machine.kill()


@pytest.fixture(name="machine", scope="session")
def a_light_machine(boot):
    """One light machine for all tests: who loads or makes something takes it away again."""
    return boot(1)


@pytest.fixture(name="pair", scope="session")
def two_light_machines(machine, boot):
    """The same machine and a second one beside it: 10.78.0.1 and 10.78.0.2 on eth0."""
    return machine, boot(2)


@pytest.fixture(name="sharing")
def two_light_machines_with_one_disk(boot, tmp_path):
    """Machines 4 and 5, for one test alone; both have the same /dev/vda."""
    disk = str(tmp_path / "disk")
    with open(disk, "wb") as f:
        f.truncate(400 << 20)
    machines = [boot(number, disks=[disk]) for number in (4, 5)]
    yield machines
    for machine in machines:
        machine.kill()


@pytest.fixture(name="machines", scope="session")
def machines_with_systemd(network):
    """machines(DEBS): two machines with Debian on their disks, and whoever pulls their plugs when fence_vm asks."""
    @contextlib.contextmanager
    def start(debs):
        base = vm_debian.image(vm_packages.depends(debs))
        with tempfile.TemporaryDirectory(prefix="hawser-vm.") as folder:
            machines = [vm_debian.Debian(network, n, folder=folder, base=base) for n in (1, 2)]
            fencer = vm_debian.Fencer(machines)
            try:
                for machine in machines:
                    machine.start(wait=False)
                for machine in machines:
                    machine.wait_up()
                yield vm_cluster.Cluster(machines, fencer, debs)
            finally:
                fencer.close()
                for machine in machines:
                    machine.kill()
    return start


@pytest.fixture(name="debs", scope="session")
def packages_of_this_tree():
    """Paths of our .deb files: those in the folder HAWSER_DEBS, else a build of this tree."""
    if os.environ.get("HAWSER_DEBS"):
        return vm_packages.files_in(os.environ["HAWSER_DEBS"])
    try:
        return vm_packages.packages()
    except Missing as error:
        pytest.skip(str(error))


@pytest.fixture(name="cluster", scope="module")
def a_cluster_from_packages(machines, debs):
    """n1 and n2, with one service."""
    with machines(debs) as cluster:
        cluster.set_up()
        yield cluster


@pytest.fixture(name="root")
def a_root(tmp_path, debs):
    """The machines' Debian without a machine, for what needs no kernel, with our packages in /debs."""
    if os.geteuid() != 0:
        pytest.skip("only root can make a root")
    lower = vm_debian.image(vm_packages.depends(debs))
    root = Root(str(tmp_path), lower, {os.path.dirname(debs[0]): "/debs"})
    # apt would look for what a package recommends, and there is no network.
    root.sh("rm -rf /var/lib/apt/lists/*")
    yield root
    root.close()
