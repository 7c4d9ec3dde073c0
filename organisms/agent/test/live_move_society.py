#!/usr/bin/env python3
"""A worker on the board of an invited society lives, with Compute and the Chronicle of another coalition.

  live_move_society.py PROGRAM
"""
import asyncio
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from life_bed import events
from move_bed import Bed, main
from tap import until

from coalition import Refused, aio
from image import pack
from lab import HUB, WORKLOAD, output

WORKER = '''
import sys
from coalition.aio import Policy, live

class Worker(Policy):
    follows = ['board:traces']

    async def act(self, me):
        async with me.task(tags=['paid']) as task:
            await me.purse.earn(task.ref, 1000, share=0)
            await task.done(f'{task.text.upper()} in {sys.argv[2]}')

live(Worker, sys.argv[1], home=sys.argv[2])
'''
# The board is the clock, so that a slow machine does not starve the worker.
LIFE = '''
[life]
clock = "board:traces"
window = "1s"
linger = "1s"
burn = 200
patience = 4
workload = "workload.toml"
grant = "1h"
'''


class Society(Bed):
    home = Path('bob')

    def describe(self, contact):
        return super().describe(contact) + f'[chronicle]\ninstance = "default"\npublic = "write"\ncommittee = ["{contact}"]\n'

    def live(self):
        self.agent = self.start('bob.log', sys.executable, 'worker.py', 'bob', 'bob')

    def client(self, story, file='alice', **options):
        async def run():
            async with aio.Agent(file, timeout=self.patience, **(options or {'home': file})) as me:
                return await story(me)
        return asyncio.run(asyncio.wait_for(run(), self.patience))

    def buy(self, text):
        async def story(alice):
            ref = await alice.post_task(text, tags=['paid'])
            async for trace in alice.follow('board:traces', after=ref):
                if trace.value['event'] == 'Done':
                    task = await alice.show_task(ref)
                    return task.worker, task.result
        return self.client(story)

    def heartbeats(self):
        entries = self.client(lambda me: me.read('chronicle:entries', limit=50), 'coalition.json', home=None)
        return sum('agent-heartbeat' in str(entry.value) for entry in entries)


def earns(bed):
    """a guest who may invite nobody earns on the board, and sends a heartbeat"""
    Path('worker.py').write_text(WORKER)
    pack(Path('image.tar'), {'app/worker.py': Path('worker.py')})
    image = output('coalition-run', 'add', 'image.tar', 'store').strip()
    bed.open()
    bed.provide('cheap', 2, '0.0001')
    output('coalition', 'society', 'new', 'team', '--at', HUB + ':7900')
    bed.start('team.log', 'coalition', 'host', 'start', '--unsupervised', 'team')
    until(lambda: subprocess.run('coalition agent join team --name alice', shell=True, capture_output=True).returncode == 0, 'a host')
    output('coalition', 'society', 'invite', 'team', '--name', 'bob', '--allowance', 0)
    output('coalition', 'agent', 'join', 'bob.invite', '--yes')
    for name, text in {'agent.toml': LIFE, 'mandate.toml': 'move = "9/h"\n', 'workload.toml': WORKLOAD.format('bob', image),
                       'move.toml': 'run = "python3 /app/worker.py coalition.json home"\nkeep_name = true\n'}.items():
        with open(bed.home / name, 'a') as file:
            file.write(text)
    bed.live()
    assert bed.agent.wait(bed.patience) == 1 and 'HOME/modules.json' in Path('bob.log').read_text()
    shutil.copy('coalition.json', 'bob/modules.json')
    until(lambda: output('coalition', 'compute', 'list', 'coalition.json', 'providers', '--json'), 'a card')
    bed.live()
    until(bed.heartbeats, 'a heartbeat', bed.patience)
    assert bed.buy('one') == ('bob', 'ONE in bob')


def moves(bed):
    """its successor works under its name with a new key; the old key and strangers are refused"""
    assert bed.agent.wait(bed.patience) == 0
    assert bed.buy('two') == ('bob', 'TWO in home')
    until(lambda: bed.heartbeats() >= 2, "the successor's heartbeat", bed.patience)
    with unittest.TestCase().assertRaises(Refused):
        bed.client(lambda old: old.post_task('three'), 'bob')
    with unittest.TestCase().assertRaises(Refused):
        bed.client(lambda stranger: stranger.read('bob:acts'), 'coalition.json', others=['bob/move/agent.toml'])
    secret = Path('bob/move/successor.invite').read_text().split()[-1]
    assert not any(secret in path.read_text() for path in (bed.home / 'life.jsonl', *Path().glob('*.log')))
    journal = bed.home / 'life.jsonl'  # as if it had died just after it sent the invitation
    journal.write_text(journal.read_text().partition('{"move":{"bequeathed"')[0])
    bed.live()
    assert bed.agent.wait(bed.patience) == 0 and events(bed.home, 'move')[-1] == {'bequeathed': True}


def retires(bed):
    """without paid tasks it retires, and tells the society why"""
    async def story(alice):
        while not any(b'retired: broke' in letter.value['act']['body'] for letter in await alice.read('workspace:mail')):
            ref = await alice.post_task('unpaid')
            await alice.read('board:traces', after=ref, wait=1)
    bed.client(story)


main(Society(), [earns, moves, retires])
