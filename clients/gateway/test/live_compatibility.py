#!/usr/bin/env python3
"""Where 0.2.0 and 0.3.0 disagree, an agent's mandate decides which one the gateway follows.

  live_compatibility.py PROGRAM        Speaks TAP.
"""
import asyncio
import contextlib
import itertools
import json
import sys
import tempfile
from pathlib import Path

from door_bed import Child, Door, WebDoor
from frame import on_terminal
from live_bed import ask, checked
from program import run
from service_bed import PYTHON_ENV, coalition_of, organism
from tap import PATIENCE, play, until

from coalition import Stale, aio

INFERRED = 'may = { say = "99/h", post_task = "99/h", take_task = "99/h", finish_task = "99/h" }\n'
AS_0_2, AS_0_3 = (f'{INFERRED}compatibility = "{release}"\n' for release in ('0.2', '0.3'))
NUMBERS = itertools.count()
WORKER = '''
import asyncio, sys
from coalition.aio import Agent
async def main(file, home, ref):
    async with Agent(file, home=home, timeout=60) as me, me.task(ref):
        print('working', flush=True)
        await asyncio.sleep(300)
asyncio.run(main(*sys.argv[1:]))
'''


def home_with(up, mandate):
    home = Path(up.dir).parent / f'agent{next(NUMBERS)}'
    ask('agent', 'new', home.name, '-o', str(home))
    (home / 'mandate.toml').write_text(mandate)
    return str(home)


def change(home, mandate):
    """Returns the gateway's status, for which it reads the mandate again."""
    Path(home, 'next').write_text(mandate)
    Path(home, 'next').replace(Path(home, 'mandate.toml'))
    return ask('agent', 'status', home)


def stored(up, task):
    return ask('board', 'show', up.file, 'board', '--task', task['id'], '-t', str(PATIENCE))


def choice(up):
    """the mandate's tools decide, the setting overrides them, and an invalid mandate changes nothing"""
    later = INFERRED.replace('say', 'review_task')
    with Door(up.file, '--home', home := home_with(up, INFERRED)) as door:
        door.tools()
        for mandate, release in (INFERRED, '0.2'), (AS_0_3, '0.3'), (later, '0.3'), (later + 'compatibility = "0.2"', '0.2'):
            assert change(home, mandate)['compatibility'] == release, mandate
        for mandate, advice in ((later + 'compatibility = "0.1"', 'write "0.2", "0.3" or "0.4"'), (later + 'compatibility = 0.4', 'with the quotes'),
                                ('[may]\ncompatibility = "0.4"', 'top of the file')):
            status = change(home, mandate)
            assert status['compatibility'] == '0.2' and advice in status['troubles'][0], status
        assert change(home, INFERRED + 'compatibility = "0.4"')['compatibility'] == '0.3'


def earlier_releases(up):
    """a directory keeps the rules of the release that served it, also once this one has left its own files"""
    def record(**keys):
        return json.dumps({'at': 1, 'tool': 'say', 'once': 'k', 'outcome': {'worker': 'bob'}, **keys}) + '\n'

    by_0_3, by_0_4 = record(caller=''), record(caller='', worker='')
    for files, mandate, expected in (({}, INFERRED, ('0.2', 'mixed')),
                                     ({'acts.jsonl': record()}, INFERRED, ('0.2', '0.3')),
                                     ({'door.log': ''}, INFERRED, ('0.3', '0.3')),
                                     ({'acts.jsonl': by_0_3}, INFERRED, ('0.3', '0.3')),
                                     ({'door.log': '', '.gitignore': '*'}, INFERRED, ('0.2', '0.4')),
                                     ({'door.log': '', 'acts.jsonl': by_0_3 + by_0_4}, INFERRED, ('0.2', 'mixed')),
                                     ({'acts.jsonl': by_0_4}, AS_0_3, ('0.3', '0.4'))):
        Path(home := home_with(up, mandate), '.gitignore').unlink()
        for name, text in files.items():
            Path(home, name).write_text(text)
        for _ in 'first start', 'second':
            with Door(up.file, '--home', home) as door:
                door.tool('post_task', text='Leaves a record')
                status = ask('agent', 'status', home)
            assert (status['compatibility'], status['worker_rules']) == expected, (files, status)
    with Door(up.file, '--home', home) as door:
        door.tools()
        assert [change(home, mandate)['worker_rules'] for mandate in (INFERRED, AS_0_3)] == ['0.4', '0.3']


def at_a_shell(up):
    """a terminal shows only rules that are not the default, and `finish_task` says when it gave a task back unasked"""
    home = home_with(up, INFERRED.replace('say', 'hold'))
    with Door(up.file, '--home', home) as door:
        task = door.tool('post_task', text='From a shell')['task']
        assert 'compatibility' not in on_terminal('agent', 'status', home) and 'mixed' in run('agent', 'status', home).out
        for options, warns in ((), True), (('--outcome', 'give_back'), False), (('--result', 'Done'), False):
            assert run('agent', 'do', home, 'take_task', task, '--file', up.file).status == 0
            ran = run('agent', 'do', home, 'finish_task', task, '--file', up.file, *options)
            assert (ran.status, 'was given back' in ran.err, 'given back' in ran.out) == (0, warns, False), ran
        change(home, AS_0_3)
        assert 'worker_rules' in on_terminal('agent', 'status', home)


def answers(up):
    """0.2 keeps ids and pointers, and an empty result finishes a task; 0.3 shows names and refs, and gives it back"""
    with Door(up.file, '--home', home := home_with(up, INFERRED)) as door:
        name, peer = Path(home).name, door.tool('overview')['you']['peer']
        task = door.tool('post_task', text='Rotate the logs')['ref']
        message = door.tool('say', text='Yours', kind='handoff', to=name, cites=[task])['ref']
        change(home, AS_0_3)
        door.tool('take_task', task=task)
        assert door.tool('finish_task', task=task, result='')['state'] == 'ready'
        change(home, INFERRED)
        door.tool('take_task', task=task)
        assert (done := door.tool('finish_task', task=task, result=''))['state'] == 'done'

        def fields():
            said, result = (door.tool('verify', ref=ref)['items'][0]['untrusted'] for ref in (message, done['ref']))
            return said['to'], result['author'], result['cites'][0]

        to, author, cited = fields()
        assert (to, author) == (ask('stable-id', name)['member_id'], peer) and cited['clock'] > 0
        Path(home, 'answer').write_text(json.dumps(door.call('verify', {'ref': done['ref']})))
        checked('check', 'proof', f'{home}/answer', '--trust', up.file)
        assert ask('agent', 'do', home, 'verify', done['ref'], '--timeout', str(PATIENCE))['items'][0]['untrusted']['author'] == name
        change(home, AS_0_3)
        assert fields() == (name, name, task)


def tool_list(up):
    """titles and annotations are listed beside the arguments of 0.3, which only the setting hides"""
    def listed(door):
        return {tool['name'].removeprefix('coalition_'): tool for tool in door.rpc('tools/list')['result']['tools']}

    with Door(up.file, '--home', home := home_with(up, INFERRED)) as door, Door(up.file) as guest:
        inferred = listed(door)
        change(home, AS_0_2)
        exact = listed(door)
        for name, tool in *inferred.items(), *exact.items(), *listed(guest).items():
            assert tool['title'] and tool['annotations'] == {
                'readOnlyHint': f'{name} =' not in INFERRED, 'destructiveHint': False, 'idempotentHint': True, 'openWorldHint': True}
    assert 'tags' in inferred['take_task']['inputSchema']['properties']
    assert list(exact['take_task']['inputSchema']['properties']) == ['once', 'task', 'minutes']


def holder(up):
    """the error for another agent's task names the holder and the end of the claim"""
    with Door(up.file, '--home', home_with(up, AS_0_3)) as first, Door(up.file, '--home', home_with(up, INFERRED)) as second:
        task = first.tool('post_task', text='Mine')
        first.tool('take_task', task=task['ref'])
        held = stored(up, task)['state']['Held']
        assert second.fails('stale', 'take_task', task=task['ref'])['untrusted'] == (
            f'held: {held["by"]} has this task until {held["until_ms"]}, with fence 1')


def one_worker(up):
    """one coroutine enters a task and may extend it; an exception gives the task back, and costs no attempt"""
    async def main():
        async with aio.Agent(up.file, home=home_with(up, INFERRED), timeout=PATIENCE) as me:
            ref = await me.post_task('Send the invoice')
            with contextlib.suppress(KeyError):
                async with contextlib.AsyncExitStack() as stack:
                    entered = []
                    for racers in 3, 1:
                        entered += await asyncio.gather(*(stack.enter_async_context(me.task(ref)) for _ in range(racers)),
                                                        return_exceptions=True)
                    task, = (task for task in entered if not isinstance(task, Stale))
                    await task.extend(20)
                    raise KeyError
            shown = await me.show_task(ref)
            assert shown.state == 'ready' and 'KeyError' not in json.dumps(shown.row), shown.row
    asyncio.run(main())


def dead_workers(up):
    """a claim is renewed while its worker lives and ends after it, though the gateway goes on; a shell's claim stays"""
    homes = [home_with(up, INFERRED) for _ in range(3)]
    with Door(up.file, '--home', homes[0]) as door, contextlib.ExitStack() as workers:
        *tasks, by_shell = (door.tool('post_task', text=str(i)) for i in range(4))
        ask('agent', 'do', homes[0], 'take_task', '--task', by_shell['ref'], '--timeout', str(PATIENCE))
        for home, task in zip(homes[:2], tasks):  # the first joins a gateway, and the second is its own
            workers.enter_context(Child(sys.executable, '-c', WORKER, up.file, home, task['ref'], env=PYTHON_ENV)).line()
        checked('agent', 'run', homes[2], '--file', up.file, '--background')
        workers.enter_context(Door(up.file, '--home', homes[2], lingers=True)).tool('take_task', task=tasks[2]['ref'])
        for task, first in [(task, stored(up, task)['state']['Held']['until_ms']) for task in tasks]:
            until(lambda: stored(up, task)['state']['Held']['until_ms'] > first + 1000, 'a renewal')
        workers.close()
        for task in tasks:
            until(lambda: door.tool('tasks', task=task['ref'])['state'] == 'ready', 'the claim to end')
        assert door.tool('tasks', task=by_shell['ref'])['state'] == 'held'
    checked('agent', 'stop', homes[2])


def deadline(up):
    """a claim is given back when its minutes are over, also after a restart"""
    with Door(up.file, '--home', home := home_with(up, INFERRED)) as door:
        task = door.tool('post_task', text='Slow')
        door.tool('take_task', task=task['ref'])
    journal = Path(home, 'acts.jsonl')
    record = json.loads(journal.read_text().splitlines()[-1])
    journal.write_text(json.dumps({**record, 'due': record['at'] + 2000}) + '\n')
    with Door(up.file, '--home', home):
        until(lambda: stored(up, task)['state'] == 'Open', 'the task to be given back')


def tokens(up):
    """an idempotency key outlasts a new token, and a change of the setting in either direction"""
    home = home_with(up, AS_0_3)
    token = Path(home, 'token')
    with WebDoor(up.file, '--home', home, token=str(token)) as door:
        first = door.tool('post_task', once='16', text='Pay')['ref']
        change(home, INFERRED)
        assert door.tool('post_task', once='16', text='Pay')['ref'] == first
        second = door.tool('post_task', once='17', text='Pay')['ref']
    token.unlink()
    with WebDoor(up.file, '--home', home, token=str(token)) as door:
        for mandate in INFERRED, AS_0_3:
            change(home, mandate)
            assert door.tool('post_task', once='17', text='Pay')['ref'] == second


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    with coalition_of(folder, [organism(folder, 'board', 'board', 'lease = "5s"')]) as running:
        sys.exit(1 if play([choice, earlier_releases, at_a_shell, answers, tool_list, holder, one_worker, dead_workers, deadline, tokens], running) else 0)
