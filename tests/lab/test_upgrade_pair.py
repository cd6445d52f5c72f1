# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair under systemd is upgraded from the last release as the guide says, under bench/life's clients and judge."""
import pytest
from hawserlab import lab_release
from hawserlife import life_run, life_search, life_story
from hawserlife.life_admin import check_step

pytestmark = [pytest.mark.needs("rgmanager", "lvsd", "lib/systemd/system/hawser.target"),
              pytest.mark.skipif(not lab_release.is_in_history(lab_release.RELEASES[-1]),
                                 reason="the git history lacks the last release")]

STORY = """cluster nodes=2 released=1 spread=1 fstab=1
round
  then upgrade n2
round
  then relocate db n2
  then edit set rm/service[1] recovery relocate
round
  then upgrade n1
"""


def test_node_by_node_while_clients_write():
    lines = []
    story = life_story.parse(STORY, __file__, check_step)
    settings = life_search.Settings(known=[], limits=life_run.Limits(down=180, silence=180, look=60), echo=lines.append)
    ending = life_search.replay(story, settings)
    told = "\n".join(lines)
    assert not ending.failure and ending.story == story, told
    assert "n1# truncate -s 0 /etc/fstab" in told[:told.index("# clusvcadm --drain n2")], told
    assert "is down" not in told and "skipped" not in told, told
    assert [line.split(None, 1)[1] for line in lines if "runs the new release" in line] == [
        "SEEN: n2 runs the new release", "SEEN: n1 runs the new release"], told
