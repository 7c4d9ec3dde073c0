#!/usr/bin/env python3
"""An agent that only uses `agent do` reads a backlog of 10,000 tasks offline. Speaks TAP."""
import json
import os

from door_bed import door_pid
from queue_bed import crash_gateway, files_with, set_mandate
from tap import PATIENCE, until
from team_bed import Team, play_in_team

TASKS = 10000


def call_once_and_crash(team: Team, last: str) -> None:
    """The newest task's text is in two files, the traces and the texts. A gateway that ends by itself saves anyway."""
    team.does('agent', 'do', 'bob', 'take_task', '--timeout', PATIENCE)
    until(lambda: sum(path.suffix != '.new' for path in files_with(team.folder / 'bob/state/copies', last)) >= 2, 'the saved texts')
    assert door_pid(team.folder / 'bob'), 'the texts were saved only when the gateway ended'
    crash_gateway(team, 'bob')


def read_offline(team: Team) -> None:
    team.founder.stop()
    for i in range(1, TASKS, 999):
        shown = team.ask('agent', 'do', 'bob', 'tasks', '--task', f'x-{i}', '--timeout', 1)
        assert shown['offline'] and f'Body {i}.' in shown['untrusted']['text'], shown
    team.does('agent', 'export', 'bob', '--offline', '-o', 'all.jsonl')
    assert (team.folder / 'all.jsonl').read_text().count('Body ') == TASKS
    (team.folder / 'all.jsonl').unlink()
    team.does('agent', 'stop', 'bob')
    team.founder.start()
    team.founder.says('ready')


def one_call(team: Team) -> None:
    """one call leaves every text on the disk, even if the gateway then crashes"""
    team.ask('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann')
    team.join('bob')
    set_mandate(team, 'bob')
    issues = [{'id': f'x-{i}', 'title': f'Task {i}', 'description': f'Body {i}. {os.urandom(400).hex()}', 'status': 'open'}
              for i in range(TASKS)]
    (team.folder / 'issues.jsonl').write_text(''.join(json.dumps(issue) + '\n' for issue in issues))
    team.does('agent', 'import', 'ann', 'issues.jsonl', '--yes')
    team.does('agent', 'do', 'ann', 'post_task', 'Deploy\n\nUse hunter2', '--timeout', PATIENCE)
    call_once_and_crash(team, 'hunter2')
    read_offline(team)


def erasure(team: Team) -> None:
    """the next call removes an erased text from the copy, and keeps the rest"""
    [row] = team.ask('agent', 'do', 'ann', 'tasks', '--query', 'hunter2', '--timeout', PATIENCE)['items']
    team.does('agent', 'erase', 'ann', row['task'], '--all', '--yes', '--timeout', PATIENCE)
    team.does('agent', 'do', 'bob', 'take_task', '--timeout', PATIENCE)
    until(lambda: not door_pid(team.folder / 'bob'), 'the gateway to end')
    assert not files_with(team.folder / 'bob', 'hunter2')
    read_offline(team)


play_in_team(one_call, erasure, go_on=False)
