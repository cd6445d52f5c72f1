# SPDX-License-Identifier: GPL-2.0-or-later
"""Toolchains of platforms other than the host's, and builds of this tree with them."""
import dataclasses
import glob
import os
import shutil
from typing import Sequence

from . import vm_kernel, vm_packages

MULTIARCH = "x86_64-linux-gnu"
# A toolchain has its own version of these packages. A build must not fall back on the host's.
REPLACED = ("libc6", "libc6-dev", "linux-libc-dev", "libxml2", "libxml2-dev")
# The registration lasts as long as the user namespace (Linux 6.7), so the host's own stays as it is.
WITH_QEMU = ("mount -t binfmt_misc none /proc/sys/fs/binfmt_misc && "
             'cat /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register && exec "$@"')
# Tests change to other users. Only a process outside of the namespace may map more than one.
AS_ALL_USERS = """(until [ "$(readlink /proc/$$/ns/user)" != "$(readlink /proc/self/ns/user)" ]; do sleep 0.1; done
echo 0 0 65536 >/proc/$$/uid_map; echo 0 0 65536 >/proc/$$/gid_map) &
exec unshare --user --mount sh -c 'until grep -q . /proc/self/gid_map; do sleep 0.1; done; exec "$@"' sh "$@"
"""


@dataclasses.dataclass
class Toolchain:
    options: list[str]  # of configure
    runner: list[str] = dataclasses.field(default_factory=list)  # runs a command that starts the platform's programs


def _add_host_files(target: str, *patterns: str) -> None:
    replaced = {os.path.realpath(p) for p in vm_kernel.command(["dpkg", "-L", *REPLACED]).split()}
    os.makedirs(target)
    for path in (p for pattern in patterns for p in glob.glob(pattern)):
        link = os.path.join(target, os.path.basename(path))
        if os.path.realpath(path) in replaced:
            continue
        if os.path.isdir(path):
            shutil.copytree(path, link, dirs_exist_ok=True, ignore_dangling_symlinks=True)
        else:
            os.symlink(path, link)


def conda(name: str, packages: Sequence[str]) -> Toolchain:
    """Compiler, glibc, kernel headers and libxml2 are conda-forge's, at run time too. The rest is the host's."""
    if not shutil.which("micromamba"):
        raise vm_kernel.Missing("micromamba is not installed, so conda-forge's toolchains cannot be fetched")
    with vm_kernel.cached("toolchain-" + name) as home:
        shutil.rmtree(home, ignore_errors=True)
        vm_kernel.command(["micromamba", "create", "-qy", "-p", home, "-c", "conda-forge", *packages])
        _add_host_files(home + "/host/include", "/usr/include/*", "/usr/include/%s/*" % MULTIARCH)
        _add_host_files(home + "/host/lib", "/usr/lib/%s/*.so*" % MULTIARCH)
    glibc = home + "/x86_64-conda-linux-gnu/sysroot/lib64"
    return Toolchain([f"CC={home}/bin/x86_64-conda-linux-gnu-gcc", f"CPPFLAGS=-idirafter {home}/host/include",
                      f"XML_CFLAGS=-I{home}/include/libxml2 -idirafter {home}/include", f"XML_LIBS=-L{home}/lib -lxml2",
                      f"LDFLAGS=-L{home}/host/lib -Wl,--allow-shlib-undefined,--disable-new-dtags"
                      f",--dynamic-linker={glibc}/ld-linux-x86-64.so.2,-rpath={glibc}:{home}/lib:{home}/host/lib"])


def arm64() -> Toolchain:
    """Debian's cross compiler, and its libraries for arm64 in a folder."""
    vm_kernel.need("aarch64-linux-gnu-gcc", "qemu-aarch64-static", "mmdebstrap")
    libraries = ",".join(p for p in vm_packages.build_depends() if p.endswith("-dev"))
    with vm_kernel.cached("toolchain-arm64") as home:
        shutil.rmtree(home, ignore_errors=True)
        vm_kernel.command(["mmdebstrap", "--mode=root", "--variant=extract", "--arch=arm64", "--skip=check/qemu",
                           "--include=" + libraries, "bookworm", home])
        folder = home + "/usr/lib/aarch64-linux-gnu"
        for link in filter(os.path.islink, glob.glob(folder + "/*.so")):
            if (target := os.readlink(link)).startswith("/"):
                os.unlink(link)
                os.symlink(home + target, link)
        # qemu looks for every absolute path in this folder first.
        for name in ("etc", "var", "bin", "sbin", "usr/bin", "usr/sbin", "tmp", "run", "dev"):
            shutil.rmtree(home + "/" + name, ignore_errors=True)
    return Toolchain(["--host=aarch64-linux-gnu", "--build=" + MULTIARCH, "CC=aarch64-linux-gnu-gcc --sysroot=" + home,
                      "PKG_CONFIG_SYSROOT_DIR=" + home,
                      f"PKG_CONFIG_LIBDIR={folder}/pkgconfig:{home}/usr/share/pkgconfig"],
                     ["env", "QEMU_LD_PREFIX=" + home,
                      "sh", "-c", AS_ALL_USERS, "sh", "sh", "-c", WITH_QEMU, "sh"])


def configure(folder: str, *options: str) -> None:
    vm_kernel.command(["env", "CONFIG_SHELL=/bin/dash", "dash", vm_packages.TOP + "/configure", "-q", *options], folder)


def make(folder: str, *arguments: str, runner: Sequence[str] = ()) -> str:
    return vm_kernel.command([*runner, "env", "_G_HAVE_XSI_OPS=yes", "make", "-sk", "-j%d" % (os.cpu_count() or 1),
                              *arguments], folder, 5400)
