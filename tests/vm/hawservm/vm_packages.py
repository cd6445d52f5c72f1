# SPDX-License-Identifier: GPL-2.0-or-later
"""The Debian packages of this tree, built as a distribution builds them."""
import glob
import hashlib
import os
import re
import shutil
from typing import Callable

from . import vm_kernel

TOP = os.path.dirname(os.path.dirname(vm_kernel.HERE))


def _sources() -> list[str]:
    """What goes into the packages; tests do not."""
    found = []
    for folder, folders, names in os.walk(TOP):
        top = folder == TOP
        folders[:] = sorted(d for d in folders if not d.startswith(("build", "autom4te", "__pycache__"))
                            and not (top and d in (".git", "tests", "bench", "doc")))
        found += [os.path.join(folder, n) for n in sorted(names) if not (top and n in (
            "README.md", "HACKING.md", "demo", "check",
            "configure", "configure~", "config.h.in", "config.h.in~", "Makefile.in", "aclocal.m4"))]
    return found + [p for p in glob.glob(TOP + "/tests/**/*", recursive=True) if p.endswith((".mk", ".c", ".h", ".in"))]


def digest(paths: list[str]) -> str:
    """Changes with any of these files, and is the same in every worktree."""
    total = hashlib.sha256()
    for path in paths:
        with open(path, "rb") as f:
            total.update(path.removeprefix(TOP).encode() + b"\0" + hashlib.sha256(f.read()).digest())
    return total.hexdigest()[:16]


def _build(target: str, fill: Callable[[str], None]) -> None:
    """Have dpkg-buildpackage make packages in TARGET of the sources that FILL puts into a folder."""
    vm_kernel.need("dpkg-buildpackage", "dh", "fakeroot")
    # One folder for all: ccache knows a file by its path, too.
    with vm_kernel.cached("packages") as place:
        shutil.rmtree(place, ignore_errors=True)
        fill(place + "/source")
        vm_kernel.command(["env", "PATH=/usr/lib/ccache:" + os.environ["PATH"],
                           "CONFIG_SHELL=/bin/dash", "_G_HAVE_XSI_OPS=yes",
                           "DEB_BUILD_OPTIONS=nocheck parallel=%d" % (os.cpu_count() or 1),
                           "dpkg-buildpackage", "-b", "-uc", "-us", "--buildinfo-file=../hawser.buildinfo"],
                          place + "/source", 3000)
        shutil.rmtree(target, ignore_errors=True)
        os.makedirs(target)
        for path in files_in(place):
            shutil.move(path, target)
        shutil.rmtree(place)


def files_in(folder: str) -> list[str]:
    """The packages in a folder, without those of debug symbols."""
    return sorted(p for p in glob.glob(folder + "/*.deb") if "-dbgsym_" not in p)


def packages() -> list[str]:
    """Paths of the .deb files; built when the sources have changed."""
    def fill(folder: str) -> None:
        shutil.copytree(TOP, folder, symlinks=True, ignore=lambda folder, names: [
            n for n in names if n.startswith("build") or n in ("autom4te.cache", "__pycache__")
            or (folder == TOP and n in (".git", "configure"))])
    with vm_kernel.cached("debs") as home:
        mark = "%s/%s" % (home, digest(_sources()))
        if not os.path.exists(mark):
            _build(home, fill)
            with open(mark, "w", encoding="ascii"):
                pass
        return files_in(home)


def packages_of(revision: str) -> list[str]:
    """The same of an earlier commit."""
    vm_kernel.need("git")
    commit = vm_kernel.command(["git", "-C", TOP, "rev-parse", "--verify", revision + "^{commit}"]).strip()

    def fill(folder: str) -> None:
        os.makedirs(folder)
        vm_kernel.command(["sh", "-c", 'git -C "$1" archive "$2" | tar -x -C "$3"', "sh", TOP, commit, folder])
    with vm_kernel.cached("debs-" + commit[:12]) as home:
        if not files_in(home):
            _build(home, fill)
        return files_in(home)


def depends(files: list[str]) -> list[str]:
    """Names of the distribution's packages that these need."""
    own = {os.path.basename(f).split("_")[0] for f in files}
    text = "\n".join(vm_kernel.command(["dpkg-deb", "-f", f, "Pre-Depends", "Depends"]) for f in files)
    text = re.sub(r"(?m)^(Pre-)?Depends:|\([^)]*\)", "", text.replace("\n", ",\n"))
    names = {item.split("|")[0].strip().split(":")[0] for item in text.split(",")}
    return sorted(n for n in names - own if n)


def readme() -> str:
    """What an administrator reads first."""
    with open(os.path.join(TOP, "README.md"), encoding="utf-8") as f:
        return f.read()


def build_depends() -> list[str]:
    """What debian/control asks for before a build."""
    return vm_kernel.command(["bash", "-c", 'TOP=$1; . "$TOP/tests/house.sh"; house_packages build', "sh",
                              TOP]).split()
