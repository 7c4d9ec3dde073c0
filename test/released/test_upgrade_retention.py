#!/usr/bin/env python3
"""Societies of 0.3.0 are upgraded after weeks of being off, and lose nothing. Speaks TAP.

  test_upgrade_retention.py PROGRAM CLOCK_SHIFT
"""
import contextlib
import json
import os
import sys
import tempfile
from pathlib import Path

import program
import team_bed
from builds import built, date_of
from clocks import DAY, clock_variables, set_clock
from tap import play, until

RELEASE, NEW = Path('f1e0b37b'), program.PROGRAM


def set_day(day):
    set_clock(os.environ['CLOCK_SHIFT'], day * DAY)


def do(team, *words):
    """The gateway stays that of the release. A call is repeated while the hosts start."""
    once = [] if words[0] in ('tasks', 'read') else ['--once', os.urandom(8).hex()]

    def attempt():
        ran = program.run('agent', 'do', 'ann', *words, *once, '--json', cwd=team.folder)
        return ran.status == 0 and json.loads(ran.out)
    return until(attempt, f'{words}')


def work(team, *options):
    task = do(team, 'post_task', 'A task', *options)['task']
    do(team, 'take_task', '--task', task)
    do(team, 'finish_task', task, '--result', 'A result')
    return task


def board_time_ms(team):
    return int(do(team, 'read', 'board:backlog')['items'][0]['at_ms'])


@contextlib.contextmanager
def stopped_society(*others):
    """Gives the team and its hosts 20 days after they were stopped. They start with this build."""
    date_of(RELEASE)
    team_bed.PROGRAM = built(RELEASE)
    program.use_program(team_bed.PROGRAM)
    set_day(0)
    with team_bed.running_team() as team:
        team.stack.callback(program.run, 'agent', 'stop', 'ann', cwd=team.folder)
        hosts = [team.founder, *map(team.host, others)]
        if others:
            team.founder.says('has taken trust')
        team.join('ann', '--days', 0)
        (team.folder / 'ann/outbox').mkdir(exist_ok=True)
        (team.folder / 'ann/outbox/log').write_text('A file')
        team.file = do(team, 'attach', 'log')['artifact']
        team.tasks = work(team), work(team, '--review')
        # The old board does not count an outage that begins within a second of a command.
        began = board_time_ms(team)
        until(lambda: board_time_ms(team) > began + 2000, 'the board to be idle')
        team.does('agent', 'stop', 'ann')
        for host in hosts:
            host.stop()
        set_day(20)
        team_bed.PROGRAM = NEW
        yield team, hosts


def check_nothing_is_lost(team):
    until(lambda: do(team, 'tasks', '--task', team.tasks[1])['minutes_left'] > 10**7, 'the limits to be lifted')
    assert [do(team, 'tasks', '--task', task)['state'] for task in team.tasks] == ['done', 'review']
    assert Path(team.folder, do(team, 'fetch', team.file)['path']).read_text() == 'A file'
    work(team)


def one_host():
    """one host neither deletes nor accepts as it starts, and the old gateway goes on"""
    with stopped_society() as (team, hosts):
        hosts[0].start()
        check_nothing_is_lost(team)


def three_hosts():
    """two of three hosts warn, archive, and let no time pass before the third is back"""
    with stopped_society('bea', 'cem') as (team, hosts):
        for host in hosts[:2]:
            host.start()
        team.founder.says('a host is older or away')
        assert 'A result' in next((team.folder / 'team/archive/tasks').iterdir()).read_text()
        hosts[2].start()
        check_nothing_is_lost(team)


with tempfile.NamedTemporaryFile() as clock:
    os.environ.update(clock_variables(clock.name, library=os.path.abspath(sys.argv[2])))
    sys.exit(1 if play([one_host, three_hosts]) else 0)
