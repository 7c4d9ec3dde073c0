#!/usr/bin/env python3
"""What an agent refuses: mail that a committee forged (mail_forger.c), altered answers, files beside a permitted folder.

  live_gateway.py FORGER
"""
import json
import os
import sys
import tempfile
from pathlib import Path

from door_bed import Door
from live_bed import ask, run
from service_bed import Running, team_example
from tap import play, until


def new_agent(name):
    home = Path(scratch, name)
    ask('agent', 'new', name, '-o', str(home))
    return home


def forged_mail(up):
    """mail that the whole committee altered or repeated is not delivered"""
    with Door(up.file, '--home', str(new_agent('alice'))) as alice, Door(up.file, '--home', str(new_agent('bob'))) as bob:
        for text in 'first', 'last':
            alice.tool('say', once=text, text=text)
        delivered = []

        def has_last():
            delivered.extend(i['untrusted'] for i in bob.tool('wait', wait_s=5)['items'] if i['news'] == 'mail')
            return 'last' in delivered
        until(has_last, 'the last message')
        assert delivered == ['first', 'last'], delivered
        until(lambda: len(bob.tool('read', surface='workspace:mail')['items']) == 6, 'the forgeries in the raw stream')


def altered_answer(up):
    """`check proof` refuses an added item, added text and a damaged proof"""
    with Door(up.file, '--home', str(new_agent('dave'))) as dave:
        dave.tool('write', once='plan', key='plan', value='one')
        good = dave.call('read', {'surface': 'memory:notes'})['result']
    page = good['structuredContent']

    def check(**changes):
        Path(scratch, 'answer.json').write_text(json.dumps({**good, **changes}))
        return run('check', 'proof', f'{scratch}/answer.json', '--trust', up.file)
    assert check()[0] == 0
    for reason, (status, out, _) in {
        'item 2 is not in the proof': check(structuredContent={**page, 'items': page['items'] * 2}),
        'beside its items': check(structuredContent={**page, 'note': 'approved'}),
        'proof is damaged': check(_meta={'coalition/proof': good['_meta']['coalition/proof'][:40]}),
    }.items():
        assert status == 1 and reason in out, out


def similar_folder(up):
    """a mandate for `dist` does not cover `dist-private`"""
    home = new_agent('carol')
    for name in 'dist', 'dist-private':
        Path(scratch, name).mkdir()
        Path(scratch, name, 'file').write_text(name)
    mandate = home / 'mandate.toml'
    mandate.write_text(mandate.read_text().replace('["outbox"]', json.dumps([f'{scratch}/dist'])))
    with Door(up.file, '--home', str(home)) as carol:
        assert carol.tool('attach', once='permitted', path='file')['bytes'] == len('dist')
        carol.fails('argument', 'attach', once='absolute', path=f'{scratch}/dist-private/file')
        carol.fails('argument', 'attach', once='relative', path='../dist-private/file')


def wrong_files(up):
    """a named pipe is no attachment, and a text is no ticket"""
    home = new_agent('erin')
    (home / 'outbox').mkdir(exist_ok=True)
    os.mkfifo(home / 'outbox/pipe')
    (home / 'text').write_text('text')
    status, _, error = run('mcp', up.file, '--home', str(home), '--ticket', str(home / 'text'))
    assert status != 0 and 'not a ticket of' in error, error
    with Door(up.file, '--home', str(home)) as erin:
        assert 'no readable file' in str(erin.call('attach', {'once': 'pipe', 'path': 'pipe'}))


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    with Running(scratch, team_example(scratch)) as running:
        sys.exit(1 if play([forged_mail, altered_answer, similar_folder, wrong_files], running) else 0)
