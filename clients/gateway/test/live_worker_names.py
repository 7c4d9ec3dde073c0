#!/usr/bin/env python3
"""Tasks, messages and reservations that are for one worker of a member, in a real society.

  MK_CLOCK_SHIFT=LIBRARY live_worker_names.py PROGRAM        Speaks TAP.
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from clocks import clock_variables, set_clock
from door_bed import Door, let_agent_answer
from program import run
from tap import play, until
from team_bed import Team


def client(team: Any, worker: str, name: str = 'bob') -> Door:
    return Door(None, '--home', str(team.folder / name), '--worker', worker)


def news(door: Door) -> list[Any]:
    rows = []
    while True:
        page = door.tool('wait', wait_s=0)
        rows += page['items']
        if not page['more']:
            return rows


def mail_until(door: Door, text: str) -> list[Any]:
    """The unread messages, up to one with that text."""
    rows: list[Any] = []

    def has_come() -> bool:
        rows.extend(row for row in news(door) if row['news'] == 'mail')
        return text in [row['untrusted'] for row in rows]
    until(has_come, text)
    return rows


def finish(door: Door, task: str) -> None:
    assert door.tool('take_task')['task'] == task
    door.tool('finish_task', task=task, result='Done')


def claims(door: Door) -> str:
    return str(door.tool('read', surface='board:claims', limit=50)['items'])


def kept(team: Any) -> None:
    """a kept or answered task goes to another worker only by its id, and waits again when that gives it back"""
    ann, web, api = team.ann, team.web, team.api
    let_agent_answer(team.folder / 'ann')
    for aside in {'keep': True}, {'question': 'Which table?'}:
        task = ann.tool('post_task', text='Migrate the orders', priority=0)['task']
        other = ann.tool('post_task', text='Correct the footer', priority=4)['task']
        web.tool('take_task')
        web.tool('update_task', task=task, **aside)
        if 'question' in aside:
            assert ann.tool('update_task', task=task, answer='orders')['assignee_label'] == 'web'
        assert 'assigned' not in [row['news'] for row in news(api)]
        finish(api, other)
        api.fails('not_found', 'take_task')
        before = claims(api)
        api.fails('not_found', 'take_task')
        assert claims(api) == before  # the board has told it that the task is not for it
        taken = api.tool('take_task', task=task)
        assert taken['assignee_label'] == 'web' and 'unfinished work' in taken['warning'], taken
        api.tool('finish_task', task=task, outcome='give_back')
        shown = ann.tool('tasks', task=task)
        assert shown['assignee_label'] == 'web' and 'for-worker' not in str(shown), shown
        ann.fails('not_found', 'take_task')
        web.tool('take_task')
        web.tool('finish_task', task=task, outcome='give_back')
        finish(ann, task)


def scripts(team: Any) -> None:
    """a task that a script keeps waits for its clone"""
    def do(clone: str, *words: str) -> Any:
        subprocess.run(['git', 'init', '-q', team.folder / clone], check=True)
        return json.loads(run('agent', 'do', team.folder / 'bob', *words, '--json', cwd=team.folder / clone).out)
    task, other = (team.ann.tool('post_task', text=text, priority=2)['task'] for text in ('Deploy', 'Tidy'))
    do('first', 'take_task', task)
    assert do('first', 'update_task', task, '--keep')['assignee_label'] == 'first'
    for clone, wanted in ('second', other), ('first', task):
        assert do(clone, 'take_task')['task'] == wanted
        do(clone, 'finish_task', wanted, '--result', 'Done')


def assigned(team: Any) -> None:
    """`assignee`, `hand_to`, `reviewer` and the filter take a worker's name"""
    ann, web, api = team.ann, team.web, team.api

    def listed(name: str) -> list[str]:
        return [row['task'] for row in ann.tool('tasks', assignee=name)['items']]
    task = ann.tool('post_task', text='Style the form', assignee='bob/api', tags=['css'])['task']
    assert (listed('bob/api'), listed('bob/web'), listed('bob')) == ([task], [], [task])
    ann.tool('update_task', task=task, assignee='Bob/web', add_tags=['form'])
    ann.tool('update_task', task=task, tags=['ui'])
    other = ann.tool('post_task', text='Correct the footer', priority=4)['task']
    finish(api, other)
    api.fails('not_found', 'take_task')
    assert web.tool('take_task')['tags']['untrusted'] == ['ui']
    web.fails('refused', 'update_task', task=task, hand_to='bob/web')
    web.tool('update_task', task=task, hand_to='bob/api')
    assert (listed('bob/api'), listed('bob/web')) == ([task], [])
    ann.tool('update_task', task=task, assignee='bob', reviewer='ann/main')
    shown = ann.tool('tasks', task=task)
    assert shown['reviewer'] == 'ann' and 'assignee_label' not in shown, shown
    ann.tool('review_task', task=task, verdict='cancel', text='Not needed')
    ann.fails('argument', 'post_task', text='Full', assignee='bob/web', tags=list('abcdefgh'))
    for name in 'cy/web', 'bob/', '/web', 'bob/a/b':
        ann.fails('not_found', 'post_task', text='Nobody', assignee=name)


def messages(team: Any) -> None:
    """a message reaches the worker that it names, and says where to reply"""
    ann, web, api = team.ann, team.web, team.api
    for private in False, True:
        assert 'warning' not in api.tool('say', to='bob/web', text='May I?', public=not private)
        [asked] = mail_until(web, 'May I?')
        assert (asked['from'], asked['reply_to'], asked.get('private', False)) == ('bob', 'bob/api', private), asked
        web.tool('say', to=asked['reply_to'], text='Yes', cites=[asked['ref']])
        assert [row['untrusted'] for row in mail_until(api, 'Yes')] == ['Yes']
    ann.tool('say', to='bob/wbe', text='Misspelled')
    for door in web, api:
        assert [row['to_worker'] for row in mail_until(door, 'Misspelled')] == ['wbe']
    web.tool('say', text='Lunch')
    lunch = mail_until(ann, 'Lunch')[-1]
    assert lunch['reply_to'] == 'bob/web' and ann.tool('verify', ref=lunch['ref'])['items'][0]['untrusted']['act']['cites'] == []
    api.tool('say', text='Me too', cites=[lunch['ref']])
    assert 'reply_to' not in mail_until(ann, 'Me too')[-1]
    web.fails('refused', 'say', to='bob/api', kind='accept', text='It cites nothing')
    assert 'all of your workers' in api.tool('say', to='bob/wbe', text='Misspelled again')['warning']


def revoking(team: Any) -> None:
    """an admin ends a reservation of a vanished worker, and other members and models cannot"""
    team.does('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'boss', '--yes')
    with client(team, 'gone') as gone:
        gone.tool('hold', names=['a.c', 'b.c'], minutes=480)
    team.web.tool('hold', names=['c.c'])
    end = 'hold', 'a.c', '--minutes', 0, '--holder', 'bob/gone'
    assert "only an admin's agent" in team.does('agent', 'do', 'ann', *end, status=1)
    with client(team, 'model', 'boss') as model:
        model.fails('argument', 'hold', names=['a.c'], minutes=0, holder='bob')
        assert '"holder"' not in json.dumps(model.rpc('tools/list'))
    team.ann.fails('stale', 'hold', names=['a.c'])
    team.does('agent', 'do', 'boss', *end)
    team.ann.tool('hold', names=['a.c'])
    team.ann.fails('stale', 'hold', names=['b.c'])
    team.does('agent', 'do', 'bob', 'hold', '**', '--minutes', 0, '--holder', 'bob/gone')
    team.ann.tool('hold', names=['b.c'])
    team.ann.fails('stale', 'hold', names=['c.c'])
    with client(team, 'gone') as back:
        assert {row['name'] for row in news(back) if row['news'] == 'hold_lost'} == {'a.c', 'b.c'}


def renewing(team: Any) -> None:
    """a reservation without `minutes` lasts as long as its worker's claim is extended"""
    web = team.web

    def left() -> dict[str, int]:
        return {row['name']: row['minutes_left'] for row in web.tool('overview')['you']['holds']}
    task = team.ann.tool('post_task', text='A long one')['task']
    web.tool('take_task', task=task)
    web.tool('hold', names=['long.c', 'long.h'])
    web.tool('hold', names=['timed.c'], minutes=30)
    for minutes in range(8, 41, 8):
        set_clock(os.environ['CLOCK_SHIFT'], awake=60 * minutes)
        until(lambda: web.tool('tasks', task=task).get('minutes_left') == 10, 'the extension')
        until(lambda: left().get('long.c', 0) >= 10, 'the renewal')
    until(lambda: left().keys() == {'long.c', 'long.h'}, 'the end of the others')
    team.api.fails('stale', 'hold', names=['long.h'])
    web.tool('finish_task', task=task, result='Done')
    until(lambda: not left(), 'the release')


def main(folder: pathlib.Path) -> Any:
    os.environ.update(clock_variables(folder / 'clock'), GIT_CONFIG_GLOBAL=os.devnull)
    team: Any = Team(folder)
    with team.stack:
        team.founder.says('ready')
        for name in 'ann', 'bob':
            team.join(name)
        team.ann = team.stack.enter_context(client(team, 'main', 'ann'))
        team.web, team.api = (team.stack.enter_context(client(team, worker)) for worker in ('web', 'api'))
        return play([kept, scripts, assigned, messages, revoking, renewing], team, go_on=True)


if __name__ == '__main__':
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as directory:
        failed = main(pathlib.Path(directory))
    sys.exit(1 if failed else 0)
