# SPDX-License-Identifier: GPL-2.0-or-later
"""The same programs on dlmd and on the kernel's lock manager."""
import os
import shutil
import subprocess

import pytest

from hawservm import vm_light

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
OURS = "LD_LIBRARY_PATH=%s/lib/hawser " % vm_light.STAGE

pytestmark = pytest.mark.skipif(not (shutil.which("dlm_controld") and os.path.exists("/usr/include/libdlm.h")),
                                reason="needs the packages dlm-controld and libdlm-dev")


def build(folder, source, library):
    program = str(folder / os.path.basename(source)[:-2])
    subprocess.run(["gcc", "-O1", "-Wall", "-Werror", "-o", program, TESTS + source, library], check=True)
    return program


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_programs_see_no_difference(sharing, tmp_path):
    node = sharing[0]
    vm_light.form(sharing, "dlmd -N || exit 1" + vm_light.KERNEL_DLM)
    api = build(tmp_path, "/lab/dlm_api.c", "-ldlm")
    with open(TESTS + "/lab/dlm_api.expect", encoding="ascii") as f:
        assert [node.sh(prefix + api, 300).out for prefix in ("", OURS)] == [f.read()] * 2
    seeds = 20 * int(os.environ.get("HAWSER_VM_ROUNDS", "1"))
    command = "%s 1 %d 100" % (build(tmp_path, "/vm/dlm_random.c", "-ldlm_lt"), seeds)
    kernel, ours = (node.sh(prefix + command, 300).out.split("seed ") for prefix in ("", OURS))
    assert len(kernel) > seeds
    for wanted, got in zip(kernel, ours, strict=True):
        assert got == wanted
