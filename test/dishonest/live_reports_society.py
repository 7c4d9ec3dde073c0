#!/usr/bin/env python3
"""A society's `doctor` names a faulty host by its owner. Speaks TAP.

  live_reports_society.py PROGRAM DISHONEST
"""
import os
import re
from unittest.mock import patch

from dishonest_bed import DISHONEST
from program import run
from tap import Unanswered, until
from team_bed import Team, play_in_team


def named(team: Team) -> None:
    """the founder, a host and an agent are told who misses its turns, and how to remove it"""
    def is_told(folder: str) -> bool:
        run('agent', 'do', 'bob', 'say', 'hello', cwd=team.folder)
        said = ' '.join(run('doctor', folder, cwd=team.folder).out.split())
        if not re.search(r'eve \(\w+\) is linked, but missed.*society remove DIR eve --host', said):
            raise Unanswered(said)
        return True
    lies = team.folder / 'lies'
    os.environ['MISBEHAVIOUR'] = str(lies)
    with patch('team_bed.PROGRAM', DISHONEST):
        team.host('eve')
    team.host('carol')
    until(lambda: list(team.states(role='host').values()) == ['seated'] * 3, 'three hosts')
    until(lambda: team.board_at('carol')['ordering'] == 'simplex', 'Simplex')
    team.join('bob')
    lies.write_text('delays')
    for folder in 'bob', 'carol-host', 'team':
        until(lambda: is_told(folder), f'the warning in {folder}')


play_in_team(named)
