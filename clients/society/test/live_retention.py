#!/usr/bin/env python3
"""A society keeps its work through time, stores texts whole, and archives before it drops history.

  live_retention.py PROGRAM
"""
import json
import os
import pathlib
import re
import sys
import tempfile

from clocks import DAY, clock_variables, set_clock
from tap import play, until
from team_bed import Team

WARNING = "begun to move to the board's archive"


class SmallTeam(Team):
    """Its caps are small. They can only be set before the first start."""

    def ask(self, *words):
        answer = super().ask(*words)
        if words[:2] == ('society', 'new'):
            for role, line in ('board', 'results_mib = 1\n'), ('workspace', 'quota_mib = 1\n'):
                with open(self.folder / f'team/{role}.organism.toml', 'a') as f:
                    f.write(line)
            mandate = self.folder / 'team/mandate.toml'
            mandate.write_text(re.sub(r'"\d+/h"', '"9999/h"', mandate.read_text()))
        return answer

    def restart_on_day(self, day):
        self.founder.stop()
        set_clock(os.environ['CLOCK_SHIFT'], day * DAY)
        self.founder.start()
        self.founder.says('ready')

    def archived(self, *options):
        return [json.loads(line) for line in self.does('society', 'archive', 'team', *options, '--json').splitlines()]


def act(door, tool, **arguments):
    return door.tool(tool, once=os.urandom(8).hex(), **arguments)


def attach(team, door, name, content):
    (team.folder / 'ann/outbox').mkdir(exist_ok=True)
    (team.folder / 'ann/outbox' / name).write_bytes(content)
    return act(door, 'attach', path=name, public=True)['artifact']


def fetch(door, artifact):
    return pathlib.Path(act(door, 'fetch', artifact=artifact)['path']).read_bytes()


def work(door, task, **ending):
    act(door, 'take_task', task=task)
    act(door, 'finish_task', task=task, **ending)
    return task


def texts(team):
    """the next worker sees long reasons, their attachments, rejected results, advice and mail"""
    with team.door('ann') as ann, team.door('bob') as bob:
        posted = act(ann, 'post_task', text='Port the cache', review=True)
        task, patch = posted['task'], attach(team, ann, 'wip.patch', b'diff')
        said = ['é' * 700 + 'the end', 'first result', 'ü' * 1000, 'no image', 'use slim', 'semicolons']
        act(ann, 'say', text=said[5], cites=[posted['ref']])
        work(ann, task, outcome='give_back', result=said[0], attachments=[patch])
        work(ann, task, result=said[1])
        act(ann, 'review_task', task=task, verdict='redo', text=said[2])
        for _ in range(3):
            work(ann, task, outcome='failed', result=said[3])
        act(ann, 'review_task', task=task, verdict='redo', text=said[4])
        seen = str(act(bob, 'take_task', task=task))
        assert all(text in seen for text in [*said, patch]), seen
        act(bob, 'finish_task', task=task, result='second result')
        for text in 'thanks', 'an afterthought':
            act(ann, 'review_task', task=task, verdict='accept', text=text)
            assert text in str(bob.tool('tasks', task=task))


def time_passes(team):
    """after 40 days all work is there, with the attachments of a quota that is nearly full"""
    files = [os.urandom(250_000) for _ in range(3)]
    with team.door('ann') as ann:
        ids = [attach(team, ann, f'{i}.bin', content) for i, content in enumerate(files)]
        busy = act(ann, 'post_task', text='Makes the board slower to replay than the workspace')['task']
        for i in range(200):
            act(ann, 'update_task', task=busy, priority=i % 2)
        ready = act(ann, 'post_task', text='Some day', attachments=ids[:1])['task']
        done = work(ann, act(ann, 'post_task', text='Choose')['task'], result='SQLite', attachments=ids[1:2])
        waiting = work(ann, act(ann, 'post_task', text='Migrate', review=True)['task'], result='untested')
        act(ann, 'say', text='unread', to='bob', public=True)
    team.restart_on_day(40)
    with team.door('bob') as bob:
        until(lambda: 'error' not in bob.value('tasks'), 'new tickets')
        assert [bob.tool('tasks', task=task)['state'] for task in (ready, done, waiting)] == ['ready', 'done', 'review']
        assert [fetch(bob, artifact) for artifact in ids] == files
        news = str(bob.tool('wait'))
        assert 'unread' in news, news
    key = '--key', 'team/operator.key'
    team.does('tickets', 'request', 'team/coalition.toml', '--aud', 'board', '--days', 1, '-o', 'board.ticket', *key)
    team.does('board', 'accept', 'team/coalition.toml', 'board', '--task', waiting, *key, '--ticket', 'board.ticket')


def tasks_move(team):
    """the oldest tasks of a filling board move to the archive, where they can be read"""
    result = 'é' * 8000
    with team.door('bob') as bob:
        tasks = [work(bob, act(bob, 'post_task', text=f'Job {i}')['task'], result=result) for i in range(12)]
    until(lambda: f'{tasks[1]} done Job 1' in team.does('society', 'archive', 'team'), 'the archived tasks')
    assert f'Result by bob:\n{result}' in team.does('society', 'archive', 'team', '--task', tasks[1])
    assert 'first result' in str(team.archived())
    team.does('society', 'archive', 'team', '--task', tasks[-1], status=1)
    team.founder.says(WARNING)
    team.restart_on_day(40)


def mail_moves(team):
    """mail is archived long before its stream drops any; the restarted host has not repeated its warning"""
    with team.door('bob') as bob:
        for _ in range(70):
            act(bob, 'say', text='😀' * 4000, to='ann', public=True)
    mail = until(lambda: team.archived('--mail'), 'the archived mail')
    assert [m['index'] for m in mail] == list(range(1, len(mail) + 1)) and mail[-1]['text'] == '😀' * 4000
    assert 'Message by ann:\nunread' in team.does('society', 'archive', 'team', '--mail')
    assert sum(WARNING in m['text'] for m in mail) == 1


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    os.environ.update(clock_variables(f'{folder}/clock'))
    small = SmallTeam(pathlib.Path(folder))
    with small.stack:
        small.founder.says('ready')
        for member in 'ann', 'bob':
            small.join(member, '--days', 0)
        failed = play([texts, time_passes, tasks_move, mail_moves], small, go_on=True)
sys.exit(1 if failed else 0)
