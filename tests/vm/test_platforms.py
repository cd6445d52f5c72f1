# SPDX-License-Identifier: GPL-2.0-or-later
"""The tree builds without a warning on other platforms, and its unit tests pass there."""
import os
import re

import pytest

from hawservm import Missing, vm_kernel, vm_platform

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="release tier: HAWSER_VM_ROUNDS=1 (compiles the tree for each platform)")


def build_and_test(folder, toolchain, *options):
    """Returns what readelf says of rgmanager."""
    vm_platform.configure(folder, "--enable-maintainer-mode", "CFLAGS=-O2", *toolchain.options, *options)
    vm_platform.make(folder, "install", "noinst_PROGRAMS=", "DESTDIR=%s/root" % folder)
    said = vm_platform.make(folder, "check-unit", runner=toolchain.runner)
    assert int(re.search(r"# PASS: +(\d+)", said).group(1)) > 50, said
    return vm_kernel.command(["readelf", "-hld", "-p", ".comment", "%s/root/usr/local/sbin/rgmanager" % folder])


def conda(name, *packages):
    try:
        return vm_platform.conda(name, packages)
    except Missing as error:
        return pytest.skip(str(error))


def test_glibc_and_compiler_of_rhel_9(tmp_path):
    program = build_and_test(tmp_path, conda("rhel9", "gcc_impl_linux-64=11", "sysroot_linux-64=2.34", "libxml2=2.9"))
    assert re.search(r"GCC: .* 11\.", program) and re.search(r"interpreter: \S+/toolchain-rhel9/", program)


def test_gcc_15_and_the_newest_libxml2(tmp_path):
    program = build_and_test(tmp_path, conda("gcc15", "gcc_impl_linux-64=15", "sysroot_linux-64", "libxml2-devel"))
    assert re.search(r"GCC: .* 15\.", program) and "[libxml2.so.2]" not in program


def test_arm64(tmp_path):
    assert "AArch64" in build_and_test(tmp_path, vm_platform.arm64())


def test_console_and_gnbd_can_be_left_out(tmp_path):
    vm_platform.configure(tmp_path, "--disable-console", "--disable-gnbd", "CFLAGS=-O0")
    vm_platform.make(tmp_path, "install", "DESTDIR=%s/root" % tmp_path)
    programs = os.listdir(tmp_path / "root/usr/local/sbin")
    assert "rgmanager" in programs and not [p for p in programs if "gnbd" in p or "console" in p]
